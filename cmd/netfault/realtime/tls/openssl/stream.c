/* stream: one connection with OpenSSL.  See ../tls.h. */
#include "cmd/netfault/realtime/tls/openssl/credentials.h"
#include "lib/base/err.h"
#include "cmd/netfault/realtime/tls/openssl/holder.h"
#include "cmd/netfault/realtime/tls/openssl/sink.h"

#include <assert.h>
#include <errno.h>
#include <limits.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <openssl/err.h>
#include <openssl/x509v3.h>
#include <sys/socket.h>
#include <unistd.h>

struct tls_stream {
	struct tls_credentials *credentials;    /* a reference until tls_confirm, because a reload may replace them */
	SSL *ssl;                       /* nullptr before the first step, so a silent caller costs little */
	enum tls_authority authority;
	int fd;
	char *server;
	const char *error;
	bool has_ended;                 /* close_notify has arrived */
	struct sink sink;
	size_t encrypted;               /* the bytes at the start of the next write whose record is in the sink already */
};

struct tls_stream *tls_stream_new(struct tls_credentials *c, enum tls_authority authority, int fd, const char *server)
{
	struct tls_stream *s = must_calloc(1, sizeof(*s));

	*s = (struct tls_stream){ .credentials = tls_credentials_retain(c), .authority = authority, .fd = fd, .sink.fd = fd };
	s->server = server ? must_strdup(server) : nullptr;
	return s;
}

void tls_stream_free(struct tls_stream *s)
{
	if (!s)
		return;
	SSL_free(s->ssl);
	tls_credentials_release(s->credentials);
	sink_release(&s->sink);
	free(s->server);
	free(s);
}

const char *tls_error(const struct tls_stream *s)
{
	return s->error;
}

/* --- The handshake --- */

/* The socket is read without read-ahead, so the data that follows the handshake stays in it. */
static bool start(struct tls_stream *s)
{
	s->ssl = SSL_new(s->credentials->context);
	if (!s->ssl || !SSL_set_fd(s->ssl, s->fd) || !SSL_set_app_data(s->ssl, s))
		return false;
	if (!s->server) {
		SSL_set_accept_state(s->ssl);
		return true;
	}
	SSL_set_connect_state(s->ssl);
	/* A proxy may route by SNI. */
	if (!SSL_set_tlsext_host_name(s->ssl, s->server))
		return false;
	if (s->credentials->is_client)
		return true;
	SSL_set_hostflags(s->ssl, X509_CHECK_FLAG_ALWAYS_CHECK_SUBJECT);
	return X509_VERIFY_PARAM_set1_host(SSL_get0_param(s->ssl), s->server, 0);
}

int tls_stream_verify(X509_STORE_CTX *check, void *unused)
{
	const struct tls_stream *s = SSL_get_app_data(X509_STORE_CTX_get_ex_data(check, SSL_get_ex_data_X509_STORE_CTX_idx()));

	(void)unused;
	if (!s->credentials || !authority_verify_prepared(&s->credentials->authority[s->authority], check))
		return false;
	if (!s->credentials->is_client || holder_serves_name(X509_STORE_CTX_get0_cert(check), s->server))
		return true;
	X509_STORE_CTX_set_error(check, X509_V_ERR_HOSTNAME_MISMATCH);
	return false;
}

static const char *describe_verification(const struct tls_stream *s, long result)
{
	if (result == X509_V_ERR_HOSTNAME_MISMATCH)
		return "the certificate was issued to another name";
	if (!authority_is_unknown(result))
		return X509_verify_cert_error_string(result);
	if (s->authority == TLS_HOSTS)
		return "the certificate was not signed by the hosts' authority (hosts.pem or hosts-authority)";
	return "the certificate was not signed by the clients' authority (clients.pem or clients-authority)";
}

enum tls_progress tls_handshake(struct tls_stream *s)
{
	int result;

	ERR_clear_error();
	if (!s->ssl && !start(s)) {
		s->error = tls_pop_reason();
		return TLS_FAILED;
	}
	result = SSL_get_error(s->ssl, SSL_do_handshake(s->ssl));
	if (result == SSL_ERROR_NONE)
		return TLS_DONE;
	if (result == SSL_ERROR_WANT_READ)
		return TLS_WANTS_READ;
	if (result == SSL_ERROR_WANT_WRITE)
		return TLS_WANTS_WRITE;
	if (SSL_get_verify_result(s->ssl) != X509_V_OK)
		s->error = describe_verification(s, SSL_get_verify_result(s->ssl));
	else if (result == SSL_ERROR_SSL && ERR_GET_REASON(ERR_peek_error()) != SSL_R_UNEXPECTED_EOF_WHILE_READING)
		s->error = tls_pop_reason();
	return TLS_FAILED;
}

static int verify_again(const struct tls_stream *s, const struct tls_credentials *current, int purpose)
{
	const struct requirements required = { .purpose = purpose, .checks_dates = true };

	return authority_verify(&current->authority[s->authority], SSL_get0_peer_certificate(s->ssl), SSL_get_peer_cert_chain(s->ssl),
				required, nullptr);
}

/* Returns why the other side is refused, or nullptr.  The handshake has checked only the purpose that it needs itself. */
static const char *find_refusal(const struct tls_stream *s, const struct tls_credentials *current)
{
	int error = X509_V_OK;

	/* The system's configuration may allow ciphers without certificates. */
	if (!SSL_get0_peer_certificate(s->ssl))
		return "no certificate was presented";
	if (s->credentials != current)
		error = verify_again(s, current, s->server ? X509_PURPOSE_SSL_SERVER : X509_PURPOSE_SSL_CLIENT);
	if (error)
		return describe_verification(s, error);
	if (s->authority == TLS_CLIENTS)
		return nullptr;
	if (!s->server && verify_again(s, current, X509_PURPOSE_SSL_SERVER))
		return "the certificate's purposes exclude a server, so it is not a host's";
	return tls_is_revoked(s, current) ? "the certificate is revoked" : nullptr;
}

bool tls_confirm(struct tls_stream *s, const struct tls_credentials *current)
{
	s->error = find_refusal(s, current);
	tls_credentials_release(s->credentials);
	s->credentials = nullptr;
	SSL_set0_wbio(s->ssl, sink_new_bio(&s->sink));
	return !s->error;
}

/* --- The other side --- */

void tls_identify(const struct tls_stream *s, struct tls_identity *identity)
{
	holder_identify(SSL_get0_verified_chain(s->ssl), identity);
}

bool tls_is_revoked(const struct tls_stream *s, const struct tls_credentials *current)
{
	struct tls_identity identity;

	tls_identify(s, &identity);
	return revocations_cover(&current->summary.revocations[s->authority], &identity);
}

bool tls_has_name(const struct tls_stream *s, const char *name)
{
	return holder_has_name(SSL_get0_peer_certificate(s->ssl), name);
}

/* --- Data --- */

/*
 * Decrypts in place, from TLS_READ_SLACK on to the start of the buffer.  OpenSSL holds less than one record from earlier
 * calls, so the plaintext never reaches the unread ciphertext.  Returns the length of the plaintext.
 */
static size_t decrypt(struct tls_stream *s, char *bytes, size_t len)
{
	BIO *input = BIO_new_mem_buf(bytes + TLS_READ_SLACK, (int)len);
	size_t done = 0, got;
	int result;

	if (!input)
		die_of_memory(len);
	BIO_set_mem_eof_return(input, -1);
	SSL_set0_rbio(s->ssl, input);
	ERR_clear_error();
	while (SSL_read_ex(s->ssl, bytes + done, len + TLS_READ_SLACK - done, &got))
		done += got;
	assert(done < len + TLS_READ_SLACK);
	result = SSL_get_error(s->ssl, 0);
	if (result == SSL_ERROR_WANT_READ && !BIO_pending(input))
		return done;
	if (result == SSL_ERROR_ZERO_RETURN)
		s->has_ended = true;
	else
		s->error = tls_pop_reason();
	/* The socket then stays readable, so that the caller comes back for the end. */
	if (done)
		shutdown(s->fd, SHUT_RD);
	return done;
}

/* OpenSSL never sees the end of the TCP stream.  It would treat that as fatal, and send no outstanding replies. */
ssize_t tls_read(struct tls_stream *s, char *bytes, size_t len)
{
	if (!s->has_ended && !s->error) {
		const ssize_t got = read(s->fd, bytes + TLS_READ_SLACK, len);

		if (got <= 0)
			return got;
		len = decrypt(s, bytes, (size_t)got);
		if (len)
			return (ssize_t)len;
	}
	errno = s->error ? EPROTO : EAGAIN;
	return s->has_ended ? 0 : -1;
}

/* A record counts as written only once the socket has all of it, so that the caller comes back for the rest. */
size_t tls_write(struct tls_stream *s, const char *bytes, size_t len)
{
	size_t done = 0;

	assert(len >= s->encrypted);
	ERR_clear_error();
	while (!s->error) {
		if (!sink_flush(&s->sink))
			return done;
		done += s->encrypted;
		s->encrypted = 0;
		if (done == len)
			return done;
		s->sink.has_more = len - done > SSL3_RT_MAX_PLAIN_LENGTH;
		if (!SSL_write_ex(s->ssl, bytes + done, len - done, &s->encrypted))
			s->error = tls_pop_reason();
		s->sink.has_more = false;
	}
	errno = EPROTO;
	return done;
}

void tls_shutdown(struct tls_stream *s)
{
	if (!s->ssl || s->error || s->sink.error || !SSL_is_init_finished(s->ssl))
		return;
	/* The limit on unsent bytes must not keep the alert from following the last reply. */
	setsockopt(s->fd, IPPROTO_TCP, TCP_NOTSENT_LOWAT, &(int){ INT_MAX }, sizeof(int));
	ERR_clear_error();
	SSL_shutdown(s->ssl);
}
