/*
 * tls: mutual TLS on sockets that do not block.  The directory openssl implements it, or absent.c in a build without OpenSSL.
 *
 * Invariant: between two calls, a stream holds no input that could be decrypted.  So the socket's readiness is the stream's.
 * Only tls_handshake may run on another thread, and nothing else may use its stream meanwhile.
 */
#ifndef NETFAULT_REALTIME_TLS_TLS_H
#define NETFAULT_REALTIME_TLS_TLS_H

#include "lib/netfault/realtime/tls/revocations.h"

#include <sys/types.h>

enum { TLS_READ_SLACK = (16 << 10) + 1 };       /* more than the plaintext of one record */

/* The certificate authority that must have issued the other side's certificate. */
enum tls_authority { TLS_HOSTS, TLS_CLIENTS, TLS_AUTHORITIES };
enum tls_progress { TLS_DONE, TLS_WANTS_READ, TLS_WANTS_WRITE, TLS_FAILED };

struct tls_credentials;
struct tls_stream;

/* Returns NULL, or why this build has no TLS. */
const char *tls_unavailable(void);

/* Loads a key with its chain, and hosts.pem and clients.pem from its directory.  Returns NULL and appends to `why` on failure. */
struct tls_credentials *tls_credentials_load(const char *path, struct buf *why);
/* Existing streams are not affected.  Accepts NULL. */
void tls_credentials_free(struct tls_credentials *);
/* Returns NULL if the own certificate is valid now, and else "has expired" or "is not valid yet". */
const char *tls_credentials_check_dates(const struct tls_credentials *);
bool tls_credentials_share_certificate(const struct tls_credentials *, const struct tls_credentials *);
const struct revocations *tls_credentials_revocations(const struct tls_credentials *);

/* `server` is the name that an outgoing connection requires, or NULL for an accepted one.  The caller keeps the socket. */
struct tls_stream *tls_stream_new(const struct tls_credentials *, enum tls_authority, int fd, const char *server);
void tls_stream_free(struct tls_stream *);      /* accepts NULL */
enum tls_progress tls_handshake(struct tls_stream *);
/* Call before any data.  If the credentials were replaced meanwhile, verifies the certificate again with these. */
bool tls_confirm(struct tls_stream *, const struct tls_credentials *);
/* Returns the reason for a failure in TLS itself, or NULL if the connection has only ended. */
const char *tls_error(const struct tls_stream *);

void tls_identify(const struct tls_stream *, struct tls_identity *);
/* True if the other side's common name, or one of its DNS names, is exactly this. */
bool tls_has_name(const struct tls_stream *, const char *name);

/* Like read, but it may use and return up to TLS_READ_SLACK bytes more than `len`.  A failure in TLS is EPROTO. */
ssize_t tls_read(struct tls_stream *, char *bytes, size_t len);
/* Like write_some.  After EAGAIN, the next call must start with the bytes that were not written. */
size_t tls_write(struct tls_stream *, const char *bytes, size_t len);
/* Sends close_notify, if the stream is intact and the socket has room. */
void tls_shutdown(struct tls_stream *);

#endif
