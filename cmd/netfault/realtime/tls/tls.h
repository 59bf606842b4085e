/*
 * tls: mutual TLS on sockets that do not block.  The directory openssl implements it, or absent.c in a build without OpenSSL.
 *
 * Invariant: between two calls, a stream holds no input that could be decrypted.  So the socket's readiness is the stream's.
 * Only tls_handshake may run on another thread, and nothing else may use its stream meanwhile.
 */
#ifndef NETFAULT_REALTIME_TLS_TLS_H
#define NETFAULT_REALTIME_TLS_TLS_H

#include "cmd/netfault/realtime/tls/files.h"
#include "cmd/netfault/realtime/tls/flaws.h"
#include "cmd/netfault/realtime/tls/revocations.h"

#include <sys/types.h>

enum { TLS_READ_SLACK = (16 << 10) + 1 };       /* more than the plaintext of one record */

/* The certificate authority that must have issued the other side's certificate. */
enum tls_authority { TLS_HOSTS, TLS_CLIENTS, TLS_AUTHORITIES };
enum tls_progress { TLS_DONE, TLS_WANTS_READ, TLS_WANTS_WRITE, TLS_FAILED };

/* The part of the credentials that needs no OpenSSL types, for the other modules. */
struct tls_summary {
	struct tls_file file[NET_TLS_FILES];
	struct flaws flaws;
	struct revocations revocations[TLS_AUTHORITIES];
	int64_t renewal_time, expiry_time;      /* the earliest in the own chain and the clients' authority, as Unix times */
	int64_t own_expiry_time;                /* in the own chain alone */
};

static inline enum net_tls_file tls_file_of(enum tls_authority a)
{
	return a == TLS_HOSTS ? NET_TLS_HOSTS : NET_TLS_CLIENTS;
}

struct tls_credentials;
struct tls_stream;

/* Returns nullptr, or why this build has no TLS. */
const char *tls_unavailable(void);

/* A client's certificate is checked under this name, which no host can have. */
static inline bool tls_is_client(const char *name)
{
	return name && !strcmp(name, "client");
}

/*
 * Reads the files in `set`, and takes the others from `former`.  Its revocations stay in force, unless all files are read.
 * Returns nullptr and appends to `why` if the files are unusable.  It may run on any thread.
 */
struct tls_credentials *tls_credentials_load(const struct net_tls *, unsigned set, const struct tls_credentials *former,
					     struct buf *why);
/* The same for a client that is about to connect.  It omits the clients' authority and the search for flaws. */
struct tls_credentials *tls_credentials_load_client(const struct net_tls *, const struct tls_credentials *former, struct buf *why);
/* These two count references, on one thread only.  The second accepts nullptr. */
struct tls_credentials *tls_credentials_retain(struct tls_credentials *);
void tls_credentials_release(struct tls_credentials *);
const struct tls_summary *tls_summary(const struct tls_credentials *);

/* `server` is the name that an outgoing connection requires, or nullptr for an accepted one.  The caller keeps the socket. */
struct tls_stream *tls_stream_new(struct tls_credentials *, enum tls_authority, int fd, const char *server);
void tls_stream_free(struct tls_stream *);      /* accepts nullptr */
enum tls_progress tls_handshake(struct tls_stream *);
/*
 * Call before any data.  If the credentials were replaced meanwhile, verifies the certificate again with these.
 * Also refuses a host whose certificate is revoked, or is not valid for a server.
 */
bool tls_confirm(struct tls_stream *, const struct tls_credentials *);
/* Returns the reason for a failure in TLS itself, or nullptr if the connection has only ended. */
const char *tls_error(const struct tls_stream *);

void tls_identify(const struct tls_stream *, struct tls_identity *);
bool tls_is_revoked(const struct tls_stream *, const struct tls_credentials *);
/* True if the other side's common name, or one of its DNS names, is this in any case. */
bool tls_has_name(const struct tls_stream *, const char *name);

/* Like read, but it may use and return up to TLS_READ_SLACK bytes more than `len`.  A failure in TLS is EPROTO. */
ssize_t tls_read(struct tls_stream *, char *bytes, size_t len);
/* Like write_some.  After EAGAIN, the next call must start with the bytes that were not written. */
size_t tls_write(struct tls_stream *, const char *bytes, size_t len);
/* Sends close_notify, if the stream is intact and the socket has room. */
void tls_shutdown(struct tls_stream *);

#endif
