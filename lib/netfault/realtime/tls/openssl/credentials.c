/* credentials: see credentials.h */
#include "lib/netfault/realtime/tls/openssl/credentials.h"
#include "lib/base/err.h"
#include "lib/base/path.h"

#include <openssl/err.h>

const char *tls_unavailable(void)
{
	return NULL;
}

const char *tls_pop_reason(void)
{
	const unsigned long error = ERR_peek_error();
	const char *reason = ERR_SYSTEM_ERROR(error) ? strerror(ERR_GET_REASON(error)) : ERR_reason_error_string(error);

	ERR_clear_error();
	return reason ? reason : "unknown error";
}

/* The default would prompt at the terminal. */
static int refuse_passphrase(char *passphrase, int room, int encrypts, void *unused)
{
	(void)passphrase;
	(void)room;
	(void)encrypts;
	(void)unused;
	return -1;
}

static bool configure(SSL_CTX *context)
{
	SSL_CTX_set_verify(context, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, NULL);
	/* A resumed session would skip the verification, and a renegotiation could change the identity. */
	SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
	SSL_CTX_set_options(context, SSL_OP_NO_TICKET | SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_COMPRESSION);
	/* Each write then makes one record, which bounds the sink. */
	SSL_CTX_set_mode(context, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_RELEASE_BUFFERS);
	SSL_CTX_set_default_passwd_cb(context, refuse_passphrase);
	if (SSL_CTX_get_min_proto_version(context) < TLS1_2_VERSION && !SSL_CTX_set_min_proto_version(context, TLS1_2_VERSION))
		return false;
	return SSL_CTX_set_num_tickets(context, 0);
}

/*
 * Without a chain in the own file, OpenSSL would build one from the authority's at each handshake.  This does it once,
 * and omits the root, which the other side has.  Errors are ignored, because the clock may still be wrong after a boot.
 */
static void complete_chain(SSL_CTX *context)
{
	STACK_OF(X509) *chain = NULL;

	SSL_CTX_get0_chain_certs(context, &chain);
	if (sk_X509_num(chain) <= 0)
		SSL_CTX_build_cert_chain(context, SSL_BUILD_CHAIN_FLAG_NO_ROOT | SSL_BUILD_CHAIN_FLAG_IGNORE_ERROR);
	SSL_CTX_set_mode(context, SSL_MODE_NO_AUTO_CHAIN);
	ERR_clear_error();
}

static SSL_CTX *new_context(const char *own, const char *authority, struct buf *why)
{
	SSL_CTX *context;

	ERR_clear_error();
	context = SSL_CTX_new(TLS_method());
	if (!context || !configure(context)) {
		buf_puts(why, "cannot set up OpenSSL");
	} else if (SSL_CTX_use_certificate_chain_file(context, own) != 1) {
		buf_printf(why, "cannot read a certificate from '%s'", own);
	} else if (SSL_CTX_use_PrivateKey_file(context, own, SSL_FILETYPE_PEM) != 1 || SSL_CTX_check_private_key(context) != 1) {
		buf_printf(why, "cannot read the certificate's unencrypted key from '%s'", own);
	} else if (SSL_CTX_load_verify_file(context, authority) != 1) {
		buf_printf(why, "cannot read a certificate authority from '%s'", authority);
	} else {
		complete_chain(context);
		return context;
	}
	buf_printf(why, ": %s", tls_pop_reason());
	SSL_CTX_free(context);
	return NULL;
}

struct tls_credentials *tls_credentials_load(const char *path, struct buf *why)
{
	static const char *const files[TLS_AUTHORITIES] = { [TLS_HOSTS] = "hosts.pem", [TLS_CLIENTS] = "clients.pem" };
	struct tls_credentials *c = must_calloc(1, sizeof(*c));
	bool is_valid = true;

	/* An exit handler would free the library under the thread that runs the handshakes. */
	OPENSSL_init_ssl(OPENSSL_INIT_NO_ATEXIT, NULL);
	for (enum tls_authority a = 0; a < TLS_AUTHORITIES && is_valid; a++) {
		struct buf authority = { 0 };

		buf_printf(&authority, "%.*s%s%c", (int)(path_name(path) - path), path, files[a], '\0');
		c->context[a] = new_context(path, authority.at, why);
		is_valid = c->context[a] && (a != TLS_CLIENTS || revocations_load(&c->revocations, authority.at, why));
		buf_release(&authority);
	}
	if (is_valid)
		return c;
	tls_credentials_free(c);
	return NULL;
}

void tls_credentials_free(struct tls_credentials *c)
{
	if (!c)
		return;
	for (enum tls_authority a = 0; a < TLS_AUTHORITIES; a++)
		SSL_CTX_free(c->context[a]);
	revocations_release(&c->revocations);
	free(c);
}

static const X509 *own_certificate(const struct tls_credentials *c)
{
	return SSL_CTX_get0_certificate(c->context[TLS_HOSTS]);
}

const char *tls_credentials_check_dates(const struct tls_credentials *c)
{
	if (X509_cmp_current_time(X509_get0_notAfter(own_certificate(c))) <= 0)
		return "has expired";
	return X509_cmp_current_time(X509_get0_notBefore(own_certificate(c))) >= 0 ? "is not valid yet" : NULL;
}

bool tls_credentials_share_certificate(const struct tls_credentials *a, const struct tls_credentials *b)
{
	return !X509_cmp(own_certificate(a), own_certificate(b));
}

const struct revocations *tls_credentials_revocations(const struct tls_credentials *c)
{
	return &c->revocations;
}
