/*
 * negotiation: a TLS handshake in progress.  The event loop waits for the socket, and the handshaker computes each step.
 * The other side gets 10 s in all.  The time in the handshaker's queue does not count.
 *
 * Invariant: a negotiation either waits for its socket or has a submitted step.  If it is canceled during a step,
 * it is freed when the step returns.  A success is always confirmed with the current credentials.
 */
#ifndef NETFAULT_REALTIME_PORT_NEGOTIATION_H
#define NETFAULT_REALTIME_PORT_NEGOTIATION_H

#include "lib/base/os/address.h"
#include "cmd/netfault/kit/settings.h"
#include "cmd/netfault/realtime/port/channel.h"
#include "cmd/netfault/realtime/tls/handshaker.h"

struct negotiations {
	uv_loop_t *loop;
	struct tls_credentials *credentials;    /* nullptr: the run has no TLS */
	struct handshaker handshaker;
	size_t count, peak;             /* the peak since the heap was last trimmed */
};

struct negotiation;

/*
 * Gets the socket after a success.  After a failure its `tls` is nullptr, and `error` is the reason, or nullptr if the other side
 * has only disconnected.  The negotiation is freed in either case.
 */
typedef void negotiation_done(void *owner, struct socket, const char *error);

/* Returns why this run cannot use the address, or nullptr. */
const char *negotiation_obstacle(const struct address *, const struct net_options *);

/* Only checks the files, and prints the flaws.  Returns the exit status of "Checking the files" in faultline-routing(7). */
enum exit_status negotiations_check(const struct net_tls *);
/* Loads the files, if there is a certificate.  Exits on failure. */
void negotiations_open(struct negotiations *, uv_loop_t *, const struct net_tls *);
/* All negotiations must have ended or been canceled. */
void negotiations_close(struct negotiations *);

/* Takes ownership of a connected socket.  `server` is as for tls_stream_new. */
struct negotiation *negotiation_start(struct negotiations *, int fd, enum tls_authority, const char *server, negotiation_done *,
				      void *owner);
/* Closes the socket without a callback, and sets the pointer to nullptr.  It may be nullptr already. */
void negotiation_cancel(struct negotiation **);
/* Returns how long it has waited for the other side in all. */
uint64_t negotiation_waited_ms(const struct negotiation *);

#endif
