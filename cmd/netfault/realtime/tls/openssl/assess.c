/* assess: predicts how the other side of a connection will treat the own certificate, by the verifier that handshakes use. */
#include "cmd/netfault/realtime/tls/openssl/credentials.h"
#include "cmd/netfault/realtime/tls/openssl/dates.h"
#include "cmd/netfault/realtime/tls/openssl/holder.h"

#include <openssl/x509v3.h>
#include <sys/socket.h>
#include <unistd.h>

/* Tools renew a certificate after half or two thirds of its life, so a warning in the last quarter means that they have failed. */
enum { NOTICE_SECONDS_MAX = 30 * 86400, LIFE_PER_NOTICE = 4 };
enum { HANDSHAKE_TURNS_MAX = 100 };

#define NOT_VALID "the certificate in '%s' is not valid here: "

struct period {
	int64_t start, renewal, end;
};

static const char *own_path(const struct tls_credentials *c)
{
	return c->summary.file[NET_TLS_CERTIFICATE].path;
}

static int verify_own(const struct tls_credentials *c, enum tls_authority a, struct requirements r, STACK_OF(X509) **chain)
{
	return authority_verify(&c->authority[a], sk_X509_value(c->own, 0), c->own, r, chain);
}

/* --- Dates --- */

static struct period period_of(const X509 *certificate)
{
	const int64_t start = date_of(X509_get0_notBefore(certificate)), end = date_of(X509_get0_notAfter(certificate));
	const int64_t notice = (end - start) / LIFE_PER_NOTICE;

	return (struct period){ start, end - (notice < NOTICE_SECONDS_MAX ? notice : NOTICE_SECONDS_MAX), end };
}

/* Returns the period in which all certificates are valid, in the chain that suits that time best. */
static struct period period_of_chain(const struct tls_credentials *c, enum tls_authority a, int64_t time)
{
	struct period all = period_of(sk_X509_value(c->own, 0));
	STACK_OF(X509) *chain;

	verify_own(c, a, (struct requirements){ .time = time }, &chain);
	for (int i = 1; i < sk_X509_num(chain); i++) {
		const struct period one = period_of(sk_X509_value(chain, i));

		all.start = one.start > all.start ? one.start : all.start;
		all.renewal = one.renewal < all.renewal ? one.renewal : all.renewal;
		all.end = one.end < all.end ? one.end : all.end;
	}
	chain_free(chain);
	return all;
}

/* Returns the period in which some certificate is valid.  There must be one. */
static struct period period_of_any(STACK_OF(X509) *certificates)
{
	struct period any = period_of(sk_X509_value(certificates, 0));

	for (int i = 1; i < sk_X509_num(certificates); i++) {
		const struct period one = period_of(sk_X509_value(certificates, i));

		any.start = one.start < any.start ? one.start : any.start;
		any.renewal = one.renewal > any.renewal ? one.renewal : any.renewal;
		any.end = one.end > any.end ? one.end : any.end;
	}
	return any;
}

static void add_period(struct tls_summary *s, enum flaw_kind kind, const char *path, const char *what, struct period p)
{
	struct flaw *soon;

	flaws_add(&s->flaws, kind, NOT_VALID "%s is not yet valid (until %s)", path, what, date_text(p.start).s)->until = p.start;
	flaws_add(&s->flaws, kind, NOT_VALID "%s has expired (on %s)", path, what, date_text(p.end).s)->from = p.end;
	soon = flaws_add(&s->flaws, FLAW_WARNING, "the certificate in '%s' must be renewed soon: %s expires on %s",
			    path, what, date_text(p.end).s);
	soon->from = p.renewal;
	soon->until = p.end;
	s->renewal_time = p.renewal < s->renewal_time ? p.renewal : s->renewal_time;
	s->expiry_time = p.end < s->expiry_time ? p.end : s->expiry_time;
}

/* An authority may be present both in its old and in its renewed version. */
static void assess_dates(struct tls_credentials *c, enum tls_authority a)
{
	const struct period own = period_of(sk_X509_value(c->own, 0));
	struct period chain = period_of_chain(c, a, own.end - 1);
	bool is_own_date;

	chain.start = period_of_chain(c, a, 0).start;
	is_own_date = chain.start > time(nullptr) ? chain.start == own.start : chain.end == own.end;
	add_period(&c->summary, FLAW_DATES, own_path(c), is_own_date ? "certificate" : "an authority in its chain", chain);
}

/* These may be spare copies, which the verifier does not need. */
static void warn_of_expired_authorities(struct tls_summary *s, STACK_OF(X509) *certificates, const char *path)
{
	for (int i = 0; i < sk_X509_num(certificates); i++) {
		const X509 *certificate = sk_X509_value(certificates, i);
		const int64_t end = period_of(certificate).end;
		char name[256];

		if (end >= s->expiry_time)
			continue;
		X509_NAME_oneline(X509_get_subject_name(certificate), name, sizeof(name));
		flaws_add(&s->flaws, FLAW_WARNING, "the authority '%s' in '%s' has expired (on %s): a chain that needs this copy is refused",
			  name, path, date_text(end).s)->from = end;
	}
}

/* A mark of trust or rejection overrides the purposes. */
static bool can_vouch_for_clients(X509 *anchor)
{
	const int mark = X509_check_trust(anchor, X509_TRUST_SSL_CLIENT, X509_TRUST_NO_SS_COMPAT);

	if (mark != X509_TRUST_UNTRUSTED)
		return mark == X509_TRUST_TRUSTED;
	return X509_check_purpose(anchor, X509_PURPOSE_SSL_CLIENT, X509_check_ca(anchor) != 0);
}

static void assess_clients_authority(struct tls_credentials *c)
{
	const struct authority *clients = &c->authority[TLS_CLIENTS];
	STACK_OF(X509) *usable = sk_X509_dup(clients->anchors);
	bool any_is_revoked = false;

	for (int i = sk_X509_num(usable) - 1; i >= 0; i--) {
		const struct tls_identity anchor = { .serial_tag = { anchor_tag(sk_X509_value(usable, i)) } };
		const bool is_revoked = revocations_cover(&c->summary.revocations[TLS_CLIENTS], &anchor);

		any_is_revoked |= is_revoked;
		if (is_revoked || !can_vouch_for_clients(sk_X509_value(usable, i)))
			sk_X509_delete(usable, i);
	}
	if (sk_X509_num(usable) > 0)
		add_period(&c->summary, FLAW_UNUSABLE_PART, clients->path, "the clients' authority", period_of_any(usable));
	else
		flaws_add(&c->summary.flaws, FLAW_UNUSABLE_PART, "no client can connect, because each certificate in '%s' is not an "
			  "authority's, lacks the purpose clientAuth, or is revoked", clients->path)->is_revocation = any_is_revoked;
	sk_X509_free(usable);
	warn_of_expired_authorities(&c->summary, clients->links, clients->path);
}

/* --- Trust, names and purposes --- */

/* The certificate is then not one of faultline-certs, whose chains are always complete. */
static bool has_separate_key(const struct tls_credentials *c)
{
	return strcmp(own_path(c), c->summary.file[NET_TLS_KEY].path) != 0;
}

/* A host that only the system's roots vouch for can serve clients, so it may run. */
static bool assess_trust(struct tls_credentials *c, enum tls_authority a, struct buf *why)
{
	const int error = verify_own(c, a, (struct requirements){}, nullptr);

	if (!error)
		return true;
	if (!verify_own(c, a, (struct requirements){ .trusts_system = true }, nullptr)) {
		flaws_add(&c->summary.flaws, a == TLS_HOSTS ? FLAW_PEERS : FLAW_WARNING, NOT_VALID "it was not signed by the "
			     "authority in '%s', and hosts do not trust the system's roots", own_path(c), c->authority[a].path);
		return true;
	}
	if (authority_is_unknown(error))
		buf_printf(why, NOT_VALID "it was not signed by the authority in '%s'%s", own_path(c), c->authority[a].path,
			   has_separate_key(c) ? ", or the file lacks an intermediate authority" : "");
	else
		buf_printf(why, NOT_VALID "%s", own_path(c), X509_verify_cert_error_string(error));
	return false;
}

static bool assess_name(struct tls_credentials *c, const char *name, struct buf *why)
{
	X509 *certificate = sk_X509_value(c->own, 0);

	if (X509_check_host(certificate, name, 0, X509_CHECK_FLAG_ALWAYS_CHECK_SUBJECT, nullptr) != 1) {
		buf_printf(why, NOT_VALID "it was not issued to '%s'", own_path(c), name);
		return false;
	}
	if (!holder_has_name(certificate, name))
		flaws_add(&c->summary.flaws, FLAW_PEERS, NOT_VALID "a wildcard or a repeated common name never identifies a "
			     "host that connects to another: add the DNS name '%s'", own_path(c), name);
	return true;
}

static void assess_purpose(struct tls_credentials *c, int purpose, enum flaw_kind kind, const char *role)
{
	const struct requirements required = { .purpose = purpose, .security_level = SSL_CTX_get_security_level(c->context) };
	const int error = verify_own(c, TLS_HOSTS, required, nullptr);

	if (error == X509_V_ERR_INVALID_PURPOSE)
		flaws_add(&c->summary.flaws, kind, NOT_VALID "its purposes, or those of its authority, exclude a %s: a host needs both "
			     "serverAuth and clientAuth", own_path(c), role);
	else if (error && !authority_is_unknown(error))
		flaws_add(&c->summary.flaws, FLAW_PEERS, NOT_VALID "%s", own_path(c), X509_verify_cert_error_string(error));
}

static void assess_client(struct tls_credentials *c)
{
	if (verify_own(c, TLS_CLIENTS, (struct requirements){ .purpose = X509_PURPOSE_SSL_CLIENT }, nullptr) == X509_V_ERR_INVALID_PURPOSE)
		flaws_add(&c->summary.flaws, FLAW_WARNING, NOT_VALID "its purposes exclude a client: it needs clientAuth", own_path(c));
}

/* Returns why two hosts with these files fail to connect, or nullptr.  The sockets do not block, so the two sides take turns. */
static const char *shake_hands(struct tls_stream *const side[2])
{
	size_t done = 0;

	for (size_t turn = 0; turn < HANDSHAKE_TURNS_MAX; turn++) {
		const enum tls_progress progress = tls_handshake(side[turn % 2]);

		if (progress == TLS_FAILED)
			return tls_error(side[turn % 2]) ? tls_error(side[turn % 2]) : "the connection has ended";
		done = progress == TLS_DONE ? done + 1 : 0;
		if (done == 2)
			return nullptr;
	}
	return "it does not finish";
}

/* This finds what the verifier cannot, such as a type of key for which TLS has no cipher. */
static void assess_handshake(struct tls_credentials *c, const char *name)
{
	struct tls_stream *outgoing, *incoming;
	const char *error;
	int fd[2];

	if (flaws_first(&c->summary.flaws, FLAW_PEERS, nullptr) || socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, fd))
		return;
	outgoing = tls_stream_new(c, TLS_HOSTS, fd[0], name);
	incoming = tls_stream_new(c, TLS_HOSTS, fd[1], nullptr);
	error = shake_hands((struct tls_stream *[]){ outgoing, incoming });
	if (error)
		flaws_add(&c->summary.flaws, FLAW_PEERS, NOT_VALID "a handshake with it fails: %s", own_path(c), error);
	tls_stream_free(outgoing);
	tls_stream_free(incoming);
	close(fd[0]);
	close(fd[1]);
}

/* --- The two roles --- */

/* A subordinate authority whose purposes exclude a server cannot issue a host's certificate. */
static bool is_related(X509 *of_hosts, X509 *of_clients)
{
	return EVP_PKEY_eq(X509_get0_pubkey(of_hosts), X509_get0_pubkey(of_clients)) == 1 || authority_has_issued(of_clients, of_hosts) ||
	       (authority_has_issued(of_hosts, of_clients) && X509_check_purpose(of_clients, X509_PURPOSE_SSL_SERVER, 1));
}

static bool any_is_related(STACK_OF(X509) *of_hosts, STACK_OF(X509) *of_clients)
{
	for (int h = 0; h < sk_X509_num(of_hosts); h++)
		for (int i = 0; i < sk_X509_num(of_clients); i++)
			if (is_related(sk_X509_value(of_hosts, h), sk_X509_value(of_clients, i)))
				return true;
	return false;
}

static void assess_roles(struct tls_credentials *c, STACK_OF(X509) *chain)
{
	const struct authority *hosts = &c->authority[TLS_HOSTS], *clients = &c->authority[TLS_CLIENTS];

	if (any_is_related(hosts->all, clients->all) || any_is_related(chain, clients->all))
		flaws_add(&c->summary.flaws, FLAW_SHARED_AUTHORITY, "a client can act as a host, because one authority can issue "
			     "certificates for both '%s' and '%s': issue them from separate intermediate authorities, and put only that "
			     "intermediate, without its root, in each file", hosts->path, clients->path);
}

static void assess_host(struct tls_credentials *c, const char *name)
{
	struct tls_identity own;
	STACK_OF(X509) *chain;

	assess_purpose(c, X509_PURPOSE_SSL_SERVER, FLAW_PURPOSE, "server");
	assess_purpose(c, X509_PURPOSE_SSL_CLIENT, FLAW_PEERS, "client");
	assess_clients_authority(c);
	verify_own(c, TLS_HOSTS, (struct requirements){}, &chain);
	holder_identify(chain, &own);
	if (revocations_cover(&c->summary.revocations[TLS_HOSTS], &own))
		flaws_add(&c->summary.flaws, FLAW_PEERS, NOT_VALID "a list in '%s' revokes it", own_path(c),
			     c->authority[TLS_HOSTS].path)->is_revocation = true;
	assess_roles(c, chain);
	chain_free(chain);
	assess_handshake(c, name);
}

bool tls_assess(struct tls_credentials *c, const char *name, struct buf *why)
{
	const enum tls_authority issuer = tls_is_client(name) ? TLS_CLIENTS : TLS_HOSTS;
	const bool is_host = name && issuer == TLS_HOSTS;

	if ((name && !assess_trust(c, issuer, why)) || (is_host && !assess_name(c, name, why)))
		return false;
	c->summary.renewal_time = c->summary.expiry_time = INT64_MAX;
	assess_dates(c, issuer);
	c->summary.own_expiry_time = c->summary.expiry_time;
	warn_of_expired_authorities(&c->summary, c->own, own_path(c));
	if (is_host)
		assess_host(c, name);
	else if (name)
		assess_client(c);
	return true;
}
