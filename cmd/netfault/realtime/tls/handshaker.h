/*
 * handshaker: the thread that computes the steps of TLS handshakes, each of which would stall the event loop for milliseconds.
 * It is not part of libuv's pool, where a slow lookup of a name could delay it.
 *
 * Invariant: a submitted step, its stream and its socket belong to the thread until handshaker_collect returns the step.
 */
#ifndef NETFAULT_REALTIME_TLS_HANDSHAKER_H
#define NETFAULT_REALTIME_TLS_HANDSHAKER_H

#include "lib/core/kit/linked.h"
#include "cmd/netfault/realtime/tls/tls.h"

#include <pthread.h>
#include <uv.h>

/* The most urgent comes first.  Finishing a handshake frees memory, so that precedes starting one. */
enum handshaker_urgency { HANDSHAKER_PEER, HANDSHAKER_STARTED, HANDSHAKER_NEW, HANDSHAKER_URGENCIES };

struct handshaker_step {
	struct linked_node link;
	struct tls_stream *stream;
	enum tls_progress result;
	void *owner;
};

struct handshaker {
	pthread_t thread;
	uv_async_t wake;
	pthread_mutex_t lock;           /* for the following fields */
	pthread_cond_t has_work;
	struct linked_queue waiting[HANDSHAKER_URGENCIES], done;
	bool is_stopping;
};

/* The loop calls `on_done`, with the owner as its handle's data, when there are steps to collect.  Exits on failure. */
void handshaker_start(struct handshaker *, uv_loop_t *, uv_async_cb on_done, void *owner);
void handshaker_submit(struct handshaker *, struct handshaker_step *, enum handshaker_urgency);
/* Returns a finished step, or nullptr. */
struct handshaker_step *handshaker_collect(struct handshaker *);
/* Ends the thread.  The remaining steps fail, and must still be collected. */
void handshaker_stop(struct handshaker *);

#endif
