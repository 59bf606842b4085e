/* reload: see reload.h */
#include "lib/netfault/realtime/reload.h"
#include "lib/netfault/realtime/ends/accepted.h"

/* The certificate in use may have expired.  That must not prevent a change of the rules, or a revocation. */
static struct tls_credentials *load_credentials(const struct tls_credentials *current, const char *path, struct buf *why)
{
	struct tls_credentials *loaded = tls_credentials_load(path, why);
	const char *dates = loaded ? tls_credentials_check_dates(loaded) : NULL;

	if (!dates || tls_credentials_share_certificate(loaded, current))
		return loaded;
	buf_printf(why, "the certificate in '%s' %s", path, dates);
	tls_credentials_free(loaded);
	return NULL;
}

static void use_credentials(struct acceptor *a, struct tls_credentials *loaded)
{
	const struct revocations *revocations = tls_credentials_revocations(loaded);

	tls_credentials_free(a->ports->negotiations.credentials);
	a->ports->negotiations.credentials = loaded;
	slots_evict_revoked(a->slots, revocations);
	background_kill_revoked(a->relays->background, revocations);
	acceptor_forget_errors(a);
}

const char *reload_files(struct reload *r)
{
	struct acceptor *a = r->acceptor;
	struct restrictions *rights = a->clients->restrictions;
	const struct net_real_time *o = &a->ports->run->options->real_time;
	const bool had_rules = rights->checksum;
	struct tls_credentials *loaded = NULL;
	const char *fault;

	r->why.len = 0;
	if (o->certificate && !(loaded = load_credentials(a->ports->negotiations.credentials, o->certificate, &r->why))) {
		buf_putc(&r->why, '\0');
		return r->why.at;
	}
	fault = o->rights ? restrictions_load(rights) : NULL;
	if (fault) {
		tls_credentials_free(loaded);
		return fault;
	}
	accepted_update_rights(a->clients, !had_rules && rights->checksum);
	relays_update(a->relays);
	if (loaded)
		use_credentials(a, loaded);
	probation_reload(r->probation);
	host_report_update(r->report);
	return NULL;
}
