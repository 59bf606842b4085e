/*
 * sink: OpenSSL's output after the handshake.  It writes to the socket, and keeps what does not fit.
 *
 * Invariant: OpenSSL never sees a write that blocks or fails.  SSL_read may write the reply to a KeyUpdate.  That would stop
 * the reading on a full socket, and be fatal after a partly written record.
 */
#ifndef NETFAULT_REALTIME_TLS_OPENSSL_SINK_H
#define NETFAULT_REALTIME_TLS_OPENSSL_SINK_H

#include "lib/base/buf.h"

#include <openssl/bio.h>

struct sink {
	int fd;
	int error;                      /* the errno of a failed write; all later output is dropped */
	bool has_more;                  /* another record follows immediately, so TCP may send both in one segment */
	struct buf unsent;
};

/* The sink must outlive the result.  Call only on the event loop's thread. */
BIO *sink_new_bio(struct sink *);
/* Returns false, with errno set, unless the socket has taken all output. */
bool sink_flush(struct sink *);
void sink_release(struct sink *);

#endif
