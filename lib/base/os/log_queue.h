/*
 * log_queue: keeps a server from blocking on its standard error.
 *
 * After log_queue_open, the lines of err_write that stderr does not accept wait in a queue, in order.  Above the
 * queue's limit, whole lines are dropped, and a line with their number takes their place.  faultline(7) states the limits.
 *
 * There is no thread: the server's event loop calls log_queue_flush.  A forked child has no queue until it opens its own.
 */
#ifndef BASE_OS_LOG_QUEUE_H
#define BASE_OS_LOG_QUEUE_H

/* Returns false, and does nothing, if stderr is a file or if the process runs in virtual time. */
bool log_queue_open(void);

/* Writes what stderr accepts now.  Returns the milliseconds until the next call is due, or -1 if the queue is empty. */
int log_queue_flush(void);

/* Writes the queue, however long that takes. */
void log_queue_drain(void);

/*
 * Writes the queue, but gives up if stderr accepts nothing for some seconds.  Later lines block, as without a queue.
 * exit calls this function.  Call it before raising a fatal signal.
 */
void log_queue_close(void);

#endif
