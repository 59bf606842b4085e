/* stream: one connection with OpenSSL.  See ../tls.h. */
#include "lib/netfault/realtime/tls/openssl/credentials.h"
#include "lib/base/err.h"
#include "lib/netfault/realtime/tls/openssl/sink.h"

#include <assert.h>
#include <ctype.h>
#include <errno.h>
#include <limits.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <openssl/err.h>
#include <openssl/x509v3.h>
#include <sys/socket.h>
#include <unistd.h>

struct tls_stream {
	SSL_CTX *context;               /* a reference of its own, because a reload may free the credentials */
	SSL *ssl;                       /* NULL before the first step, so a silent caller costs little */
	enum tls_authority authority;
	int fd;
	char *server;
	const char *error;
	bool has_ended;                 /* close_notify has arrived */
	struct sink sink;
	size_t encrypted;               /* the bytes at the start of the next write whose record is in the sink already */
};

struct tls_stream *tls_stream_new(const struct tls_credentials *c, enum tls_authority authority, int fd, const char *server)
{
	struct tls_stream *s = must_calloc(1, sizeof(*s));

	*s = (struct tls_stream){ .context = c->context[authority], .authority = authority, .fd = fd, .sink.fd = fd };
	s->server = server ? must_strdup(server) : NULL;
	SSL_CTX_up_ref(s->context);
	return s;
}

void tls_stream_free(struct tls_stream *s)
{
	if (!s)
		return;
	SSL_free(s->ssl);
	SSL_CTX_free(s->context);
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
	s->ssl = SSL_new(s->context);
	if (!s->ssl || !SSL_set_fd(s->ssl, s->fd))
		return false;
	if (!s->server) {
		SSL_set_accept_state(s->ssl);
		return true;
	}
	SSL_set_connect_state(s->ssl);
	SSL_set_hostflags(s->ssl, X509_CHECK_FLAG_ALWAYS_CHECK_SUBJECT);
	/* A proxy between the hosts may route by SNI. */
	return SSL_set_tlsext_host_name(s->ssl, s->server) && X509_VERIFY_PARAM_set1_host(SSL_get0_param(s->ssl), s->server, 0);
}

static const char *describe_verification(const struct tls_stream *s, long result)
{
	switch (result) {
	case X509_V_ERR_HOSTNAME_MISMATCH:
		return "the certificate was issued to another name";
	case X509_V_ERR_CERT_SIGNATURE_FAILURE:
	case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
	case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
	case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
		if (s->authority == TLS_HOSTS)
			return "the certificate was not signed by the authority in hosts.pem";
		return "the certificate was not signed by the authority in clients.pem";
	default:
		return X509_verify_cert_error_string(result);
	}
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

static void verify_again(struct tls_stream *s, const SSL_CTX *context)
{
	X509_STORE_CTX *check = X509_STORE_CTX_new();
	X509 *certificate = SSL_get0_peer_certificate(s->ssl);

	if (!check || !X509_STORE_CTX_init(check, SSL_CTX_get_cert_store(context), certificate, SSL_get_peer_cert_chain(s->ssl)) ||
	    !X509_STORE_CTX_set_default(check, s->server ? "ssl_server" : "ssl_client"))
		s->error = tls_pop_reason();
	else if (X509_verify_cert(check) != 1)
		s->error = describe_verification(s, X509_STORE_CTX_get_error(check));
	X509_STORE_CTX_free(check);
}

bool tls_confirm(struct tls_stream *s, const struct tls_credentials *current)
{
	ERR_clear_error();
	/* The system's configuration may allow ciphers without certificates. */
	if (!SSL_get0_peer_certificate(s->ssl))
		s->error = "no certificate was presented";
	else if (s->context != current->context[s->authority])
		verify_again(s, current->context[s->authority]);
	SSL_set0_wbio(s->ssl, sink_new_bio(&s->sink));
	return !s->error;
}

/* --- The other side's names --- */

/* A missing, repeated or overlong common name contains a '?' too. */
static void read_common_name(const X509 *certificate, char name[static WIRE_NAME_BYTES_MAX + 1])
{
	const X509_NAME *subject = X509_get_subject_name(certificate);
	const int at = X509_NAME_get_index_by_NID(subject, NID_commonName, -1);
	unsigned char *text = NULL;
	int len = 0;

	if (at >= 0 && X509_NAME_get_index_by_NID(subject, NID_commonName, at) < 0)
		len = ASN1_STRING_to_UTF8(&text, X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, at)));
	memset(name, 0, WIRE_NAME_BYTES_MAX + 1);
	*name = '?';
	for (int i = 0; i < len && len <= WIRE_NAME_BYTES_MAX; i++)
		name[i] = (char)(isalnum(text[i]) || (i && memchr("._-", text[i], 3)) ? text[i] : '?');
	OPENSSL_free(text);
}

void tls_identify(const struct tls_stream *s, struct tls_identity *identity)
{
	const X509 *certificate = SSL_get0_peer_certificate(s->ssl);
	unsigned char *key = NULL;
	const int len = i2d_X509_PUBKEY(X509_get_X509_PUBKEY(certificate), &key);

	/* After a failure, the hash must match no exemption, not even that of zeros. */
	if (len <= 0 || !SHA256(key, (size_t)len, identity->key_hash))
		memset(identity->key_hash, UCHAR_MAX, sizeof(identity->key_hash));
	OPENSSL_free(key);
	read_common_name(certificate, identity->name);
}

static bool is_dns_name(const GENERAL_NAME *entry, const char *name)
{
	return entry->type == GEN_DNS && (size_t)ASN1_STRING_length(entry->d.dNSName) == strlen(name) &&
	       !memcmp(ASN1_STRING_get0_data(entry->d.dNSName), name, strlen(name));
}

bool tls_has_name(const struct tls_stream *s, const char *name)
{
	const X509 *certificate = SSL_get0_peer_certificate(s->ssl);
	GENERAL_NAMES *others = X509_get_ext_d2i(certificate, NID_subject_alt_name, NULL, NULL);
	char common[WIRE_NAME_BYTES_MAX + 1];
	bool found;

	read_common_name(certificate, common);
	found = !strchr(common, '?') && !strcmp(common, name);
	for (int i = 0; i < sk_GENERAL_NAME_num(others) && !found; i++)
		found = is_dns_name(sk_GENERAL_NAME_value(others, i), name);
	GENERAL_NAMES_free(others);
	return found;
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
