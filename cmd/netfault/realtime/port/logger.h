/*
 * logger: runs the queue of standard error (lib/base/os/log_queue.h) in the event loop.
 *
 * The commands of --background write to a pipe that leads to this queue, so they do not block on a stalled log either.
 */
#ifndef NETFAULT_REALTIME_PORT_LOGGER_H
#define NETFAULT_REALTIME_PORT_LOGGER_H

#include "cmd/netfault/realtime/port/watch.h"
#include "lib/base/buf.h"

struct logger {
	uv_loop_t *loop;
	struct timer *retry;
	int command_output;             /* the pipe's write end, or stderr itself if there is no queue */
	struct watch *commands;         /* the pipe's read end, or nullptr */
	struct buf partial;             /* an incomplete line from the pipe */
};

void logger_open(struct logger *, uv_loop_t *, bool has_commands);
void logger_end_turn(struct logger *);
/* Call after the commands have exited.  The queue stays open. */
void logger_close(struct logger *);

#endif
