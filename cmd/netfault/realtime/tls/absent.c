/* absent: replaces the directory openssl in a build without OpenSSL.  No credentials can exist, and so no stream. */
#include "cmd/netfault/realtime/tls/tls.h"

#ifdef WITHOUT_TLS
#pragma GCC diagnostic ignored "-Wunused-parameter"

const char *tls_unavailable(void)
{
	return "this netfault was built without OpenSSL: use a build with it, or carry the connection with socat";
}

struct tls_credentials *tls_credentials_load(const struct net_tls *options, unsigned set, const struct tls_credentials *former,
					     struct buf *why)
{
	buf_puts(why, tls_unavailable());
	return nullptr;
}

struct tls_credentials *tls_credentials_load_client(const struct net_tls *options, const struct tls_credentials *former, struct buf *why)
{
	return tls_credentials_load(options, 0, nullptr, why);
}

struct tls_credentials *tls_credentials_retain(struct tls_credentials *credentials)
{
	abort();
}

void tls_credentials_release(struct tls_credentials *credentials)
{
}

const struct tls_summary *tls_summary(const struct tls_credentials *credentials)
{
	abort();
}

struct tls_stream *tls_stream_new(struct tls_credentials *credentials, enum tls_authority authority, int fd, const char *server)
{
	abort();
}

void tls_stream_free(struct tls_stream *stream)
{
}

enum tls_progress tls_handshake(struct tls_stream *stream)
{
	abort();
}

bool tls_confirm(struct tls_stream *stream, const struct tls_credentials *credentials)
{
	abort();
}

const char *tls_error(const struct tls_stream *stream)
{
	abort();
}

void tls_identify(const struct tls_stream *stream, struct tls_identity *identity)
{
	abort();
}

bool tls_is_revoked(const struct tls_stream *stream, const struct tls_credentials *credentials)
{
	abort();
}

bool tls_has_name(const struct tls_stream *stream, const char *name)
{
	abort();
}

ssize_t tls_read(struct tls_stream *stream, char *bytes, size_t len)
{
	abort();
}

size_t tls_write(struct tls_stream *stream, const char *bytes, size_t len)
{
	abort();
}

void tls_shutdown(struct tls_stream *stream)
{
	abort();
}
#endif
