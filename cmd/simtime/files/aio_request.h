/* aio_request: checks and performs one request of io_submit. */
#ifndef SIMTIME_AIO_REQUEST_H
#define SIMTIME_AIO_REQUEST_H

#include "cmd/simtime/files/aio_context.h"

/*
 * Performs the request whose iocb the thread has at `at`, and fills in its completion.  Returns 0, or the negative
 * error of io_submit.  An error of the transfer itself is the result of the completion's event.
 */
[[nodiscard]]
long aio_request_perform(struct thread *, uint64_t at, struct aio_completion *);

#endif
