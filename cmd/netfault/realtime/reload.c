/* reload: see reload.h */
#include "cmd/netfault/realtime/reload.h"
#include "cmd/netfault/realtime/ends/accepted.h"

/*
 * A defect that the credentials in use have too must not prevent a change of the rules, or a revocation.  Without peers, a
 * defect that affects only peers does not either.
 */
static struct tls_credentials *load_credentials(const struct ports *ports, struct buf *why)
{
	const struct tls_credentials *current = ports->negotiations.credentials;
	struct tls_credentials *loaded = tls_credentials_load(&ports->run->options->real_time.tls, TLS_ALL_FILES, current, why);
	const enum flaw_kind least = ports->peers.first ? FLAW_PEERS : FLAW_DATES;
	const struct flaw *defect;

	if (!loaded)
		return nullptr;
	defect = flaws_first(&tls_summary(loaded)->flaws, least, &tls_summary(current)->flaws);
	if (!defect)
		return loaded;
	buf_puts(why, defect->text);
	tls_credentials_release(loaded);
	return nullptr;
}

void reload_log_flaws(struct reload *r)
{
	flaws_log(&tls_summary(r->acceptor->ports->negotiations.credentials)->flaws, &r->logged);
}

static uint64_t kept_checksum(const struct revocations *list)
{
	return list->kept ? (uint64_t)list->kept->names_checksum << 32 | list->kept->serials_checksum : 0;
}

/* A renewal keeps the revocations that a file has dropped, and a reload ends them. */
static void log_dropped_revocations(const struct tls_summary *former, const struct tls_summary *loaded)
{
	for (enum tls_authority a = 0; a < TLS_AUTHORITIES; a++) {
		const struct revocations *before = &former->revocations[a], *now = &loaded->revocations[a];
		const char *path = loaded->file[tls_file_of(a)].path;
		const bool is_reload = !now->kept;

		if (kept_checksum(now) && kept_checksum(now) != kept_checksum(before))
			warn("'%s' lacks %zu of its former revocations: they stay in force until a reload or a restart", path,
			     revocations_count(now->kept));
		if (is_reload && (kept_checksum(before) || (before->serials && !now->serials)))
			warn("the revocations that are missing from '%s' have ended: those certificates are valid again", path);
	}
}

void reload_use_credentials(struct reload *r, struct tls_credentials *loaded)
{
	struct acceptor *a = r->acceptor;
	const struct revocations *revocations = &tls_summary(loaded)->revocations[TLS_CLIENTS];

	log_dropped_revocations(tls_summary(a->ports->negotiations.credentials), tls_summary(loaded));
	tls_credentials_release(a->ports->negotiations.credentials);
	a->ports->negotiations.credentials = loaded;
	reload_log_flaws(r);
	slots_evict_revoked(a->slots, revocations);
	background_kill_revoked(a->relays->background, revocations);
	accepted_update_peers(a->clients);
	peers_drop_revoked(a->clients->peers);
	acceptor_forget_errors(a);
}

const char *reload_files(struct reload *r)
{
	struct acceptor *a = r->acceptor;
	struct restrictions *rights = a->clients->restrictions;
	const struct net_real_time *o = &a->ports->run->options->real_time;
	const bool had_rules = rights->checksum;
	struct tls_credentials *loaded = nullptr;
	const char *fault;

	r->why.len = 0;
	if (a->ports->negotiations.credentials && !(loaded = load_credentials(a->ports, &r->why))) {
		buf_putc(&r->why, '\0');
		return r->why.at;
	}
	fault = o->rights ? restrictions_load(rights) : nullptr;
	if (fault) {
		tls_credentials_release(loaded);
		return fault;
	}
	accepted_update_rights(a->clients, !had_rules && rights->checksum);
	relays_update(a->relays);
	if (loaded)
		reload_use_credentials(r, loaded);
	probation_reload(r->probation);
	host_report_update(r->report);
	return nullptr;
}

void reload_close(struct reload *r)
{
	buf_release(&r->why);
	buf_release(&r->logged);
}
