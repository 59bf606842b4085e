/* forward_receive: parses the messages of forwarding, and drops duplicates.  Its entry is requests_receive_forward. */
#ifndef NODE_REQUESTS_FORWARD_RECEIVE_H
#define NODE_REQUESTS_FORWARD_RECEIVE_H

/* The numbers of the requests that other processes have forwarded in the last epoch that this node has led. */
struct forward_history;

struct forward_history *forward_history_new(void);
void forward_history_clear(struct forward_history *);
void forward_history_free(struct forward_history *);

#endif
