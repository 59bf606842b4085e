/* credentials: see credentials.h */
#include "cmd/netfault/realtime/tls/openssl/credentials.h"
#include "lib/base/err.h"
#include "lib/base/os/allocator.h"

#include <openssl/err.h>
#include <openssl/x509v3.h>
#include <pthread.h>

const char *tls_unavailable(void)
{
	return nullptr;
}

/* --- The context --- */

static bool configure(SSL_CTX *context)
{
	SSL_CTX_set_verify(context, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, nullptr);
	SSL_CTX_set_cert_verify_callback(context, tls_stream_verify, nullptr);
	/* A resumed session would skip the verification, and a renegotiation could change the identity. */
	SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
	SSL_CTX_set_options(context, SSL_OP_NO_TICKET | SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_COMPRESSION);
	/* Each write then makes one record, which bounds the sink. */
	SSL_CTX_set_mode(context, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_RELEASE_BUFFERS);
	if (SSL_CTX_get_min_proto_version(context) < TLS1_2_VERSION && !SSL_CTX_set_min_proto_version(context, TLS1_2_VERSION))
		return false;
	return SSL_CTX_set_num_tickets(context, 0);
}

/* A file without a chain gets one from an authority's file.  It omits the root, which the other side has. */
static STACK_OF(X509) *choose_chain(const struct tls_credentials *c)
{
	STACK_OF(X509) *chain = nullptr;

	if (sk_X509_num(c->own) > 1)
		return X509_chain_up_ref(c->own);
	for (enum tls_authority a = 0; a < TLS_AUTHORITIES && sk_X509_num(chain) < 2; a++) {
		chain_free(chain);
		authority_verify(&c->authority[a], sk_X509_value(c->own, 0), nullptr, (struct requirements){}, &chain);
	}
	if (sk_X509_num(chain) > 1 && X509_self_signed(sk_X509_value(chain, sk_X509_num(chain) - 1), 0) == 1)
		X509_free(sk_X509_pop(chain));
	return chain;
}

static bool create_context(struct tls_credentials *c, struct buf *why)
{
	X509 *certificate = sk_X509_value(c->own, 0);
	EVP_PKEY *key = pem_parse_key(&c->summary.file[NET_TLS_KEY], certificate, why);
	STACK_OF(X509) *chain;
	bool is_usable;

	if (!key) {
		if (sk_X509_num(c->own) > 1 && X509_check_ca(certificate))
			buf_printf(why, ": '%s' starts with an authority, so put the own certificate first", c->summary.file[NET_TLS_CERTIFICATE].path);
		return false;
	}
	chain = choose_chain(c);
	X509_free(sk_X509_shift(chain));
	ERR_clear_error();
	c->context = SSL_CTX_new(TLS_method());
	is_usable = c->context && configure(c->context) && SSL_CTX_use_cert_and_key(c->context, certificate, key, chain, 1);
	if (!is_usable)
		buf_printf(why, "cannot use the certificate in '%s': %s", c->summary.file[NET_TLS_CERTIFICATE].path, tls_pop_reason());
	chain_free(chain);
	EVP_PKEY_free(key);
	return is_usable;
}

/* --- The files --- */

static void warn_of_revoked_names(const struct tls_file *file, struct flaws *flaws)
{
	struct revocations misplaced = {};
	size_t line_number;

	(void)revocations_parse(&misplaced, (struct wire_text){ file->text.at, file->text.len }, &line_number);
	if (misplaced.names)
		flaws_add(flaws, FLAW_WARNING, "a 'revoked' line has no effect in '%s': it revokes only a client, and only "
			     "in the file of the clients' authority", file->path);
	revocations_release(&misplaced);
}

static bool parse_revoked_names(const struct tls_file *file, struct revocations *revocations, struct buf *why)
{
	size_t line_number;
	const char *fault = revocations_parse(revocations, (struct wire_text){ file->text.at, file->text.len }, &line_number);

	if (fault)
		buf_printf(why, "%s:%zu: %s%s", file->path, line_number, fault,
			   strlen(file->text.at) == file->text.len ? "" : "; if you have appended DER or UTF-16, convert it to PEM first");
	return !fault;
}

static bool parse_certificate(struct tls_credentials *c, struct buf *why)
{
	const struct tls_file *file = &c->summary.file[NET_TLS_CERTIFICATE];

	if (strstr(file->text.at, "-----BEGIN " PEM_STRING_X509_CRL))
		flaws_add(&c->summary.flaws, FLAW_WARNING, "a revocation list has no effect in '%s': append it to the file of its authority",
			  file->path);
	c->own = pem_parse_certificates(file, &c->summary.flaws, why);
	return c->own;
}

/* A client does not use the lists of its own authority. */
static bool parse_authority(struct tls_credentials *c, enum tls_authority a, struct buf *why)
{
	const struct tls_file *file = &c->summary.file[tls_file_of(a)];

	authority_init(&c->authority[a], file->path, pem_parse_certificates(file, &c->summary.flaws, why));
	if (!c->authority[a].all)
		return false;
	return (c->is_client && a == TLS_CLIENTS) || lists_read(&c->authority[a], file, &c->summary.revocations[a], &c->summary.flaws, why);
}

static bool parse_files(struct tls_credentials *c, struct buf *why)
{
	struct tls_summary *s = &c->summary;

	if (!parse_certificate(c, why) || !parse_authority(c, TLS_HOSTS, why) || !parse_authority(c, TLS_CLIENTS, why))
		return false;
	if (c->is_client)
		return true;
	if (strcmp(s->file[NET_TLS_HOSTS].text.at, s->file[NET_TLS_CLIENTS].text.at) != 0)
		warn_of_revoked_names(&s->file[NET_TLS_HOSTS], &s->flaws);
	warn_of_revoked_names(&s->file[NET_TLS_CERTIFICATE], &s->flaws);
	return parse_revoked_names(&s->file[NET_TLS_CLIENTS], &s->revocations[TLS_CLIENTS], why);
}

static STACK_OF(X509) *unite(STACK_OF(X509) *current, STACK_OF(X509) *older)
{
	const int flags = X509_ADD_FLAG_UP_REF | X509_ADD_FLAG_NO_DUP;
	STACK_OF(X509) *all = sk_X509_new_null();

	if (!all || !X509_add_certs(all, current, flags) || !X509_add_certs(all, older, flags))
		die_of_memory(sizeof(void *));
	return all;
}

static int compare_keys(const X509 *a, const X509 *b)
{
	return EVP_PKEY_eq(X509_get0_pubkey(a), X509_get0_pubkey(b)) != 1;
}

/* Returns those of `older` that equal none of `current`, without references of their own.  `older` may be nullptr. */
static STACK_OF(X509) *subtract(STACK_OF(X509) *older, STACK_OF(X509) *current, int (*compare)(const X509 *, const X509 *))
{
	STACK_OF(X509) *rest = sk_X509_new_null();

	for (int i = 0; i < sk_X509_num(older); i++) {
		int k = 0;

		while (k < sk_X509_num(current) && compare(sk_X509_value(older, i), sk_X509_value(current, k)))
			k++;
		if (k == sk_X509_num(current) && !X509_add_cert(rest, sk_X509_value(older, i), X509_ADD_FLAG_DEFAULT))
			die_of_memory(sizeof(void *));
	}
	return rest;
}

/*
 * The file's version of an issuer replaces the former ones, which could otherwise excuse its revocation.  A certificate that has
 * left the file is the anchor only of open connections, so even a reload checks it against all former issuers.
 */
static void complete_revocations(struct tls_credentials *c, enum tls_authority a, const struct tls_credentials *former, bool is_renewal)
{
	struct revocations *revocations = &c->summary.revocations[a];
	STACK_OF(X509) *current = c->authority[a].all;
	STACK_OF(X509) *departed = subtract(former ? former->known[a] : nullptr, current, X509_cmp);
	STACK_OF(X509) *former_issuers = subtract(is_renewal ? former->issuers[a] : nullptr, current, compare_keys);

	c->known[a] = unite(current, departed);
	c->issuers[a] = unite(current, former_issuers);
	revocations_finish(revocations);
	if (is_renewal)
		revocations_keep(revocations, &former->summary.revocations[a]);
	lists_revoke_anchors(c->known[a], c->issuers[a], revocations);
	lists_revoke_anchors(departed, c->known[a], revocations);
	sk_X509_free(departed);
	sk_X509_free(former_issuers);
}

/* --- The credentials --- */

/* OpenSSL needs many times the size of a revocation list to parse it, so a renewal and a reload take turns. */
static bool parse_in_turn(struct tls_credentials *c, struct buf *why)
{
	static pthread_mutex_t parsing = PTHREAD_MUTEX_INITIALIZER;
	bool is_usable;

	pthread_mutex_lock(&parsing);
	is_usable = tls_files_can_parse(c->summary.file, why) && parse_files(c, why) && create_context(c, why);
	allocator_trim();
	pthread_mutex_unlock(&parsing);
	return is_usable;
}

static struct tls_credentials *credentials_new(const struct net_tls *o)
{
	struct tls_credentials *c = must_calloc(1, sizeof(*c));

	c->references = 1;
	c->is_client = tls_is_client(o->name);
	/* An exit handler would free the library under the thread that runs the handshakes. */
	OPENSSL_init_ssl(OPENSSL_INIT_NO_ATEXIT, nullptr);
	return c;
}

struct tls_credentials *tls_credentials_load(const struct net_tls *o, unsigned set, const struct tls_credentials *former,
					     struct buf *why)
{
	struct tls_credentials *c = credentials_new(o);
	const bool is_usable = tls_files_read(c->summary.file, o, set, former ? former->summary.file : nullptr, why) &&
			       parse_in_turn(c, why);

	for (enum tls_authority a = 0; is_usable && a < TLS_AUTHORITIES; a++)
		complete_revocations(c, a, former, former && set != TLS_ALL_FILES);
	if (is_usable && tls_assess(c, o->name, why))
		return c;
	tls_credentials_release(c);
	return nullptr;
}

struct tls_credentials *tls_credentials_load_client(const struct net_tls *o, const struct tls_credentials *former, struct buf *why)
{
	static const struct tls_file empty[NET_TLS_FILES];
	struct tls_credentials *c = credentials_new(o);

	if (tls_files_read(c->summary.file, o, TLS_ALL_FILES & ~(1U << NET_TLS_CLIENTS), empty, why) && parse_certificate(c, why) &&
	    parse_authority(c, TLS_HOSTS, why) && create_context(c, why)) {
		complete_revocations(c, TLS_HOSTS, former, former != nullptr);
		return c;
	}
	tls_credentials_release(c);
	return nullptr;
}

struct tls_credentials *tls_credentials_retain(struct tls_credentials *c)
{
	c->references++;
	return c;
}

void tls_credentials_release(struct tls_credentials *c)
{
	if (!c || --c->references)
		return;
	for (enum tls_authority a = 0; a < TLS_AUTHORITIES; a++) {
		authority_release(&c->authority[a]);
		chain_free(c->known[a]);
		chain_free(c->issuers[a]);
		revocations_release(&c->summary.revocations[a]);
	}
	SSL_CTX_free(c->context);
	chain_free(c->own);
	flaws_release(&c->summary.flaws);
	tls_files_release(c->summary.file);
	free(c);
}

const struct tls_summary *tls_summary(const struct tls_credentials *c)
{
	return &c->summary;
}
