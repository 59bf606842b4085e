/*
 * messages: selects a few messages from the trace of a report, each with its outcome and its reply.
 *
 * kvload's history does not name its clients, and has its own clock.  So this module also finds an operation's
 * request in the trace.
 */
#ifndef REPORT_MESSAGES_H
#define REPORT_MESSAGES_H

#include "cmd/netfault/report/report.h"

enum { MESSAGES_MAX = 256, MESSAGE_TEXT_BYTES = 240, MESSAGE_WORD_BYTES = WIRE_NAME_BYTES_MAX + 1 };

struct message {
	char src[MESSAGE_WORD_BYTES], dest[MESSAGE_WORD_BYTES];
	char body[MESSAGE_TEXT_BYTES], reply[MESSAGE_TEXT_BYTES];       /* excerpts; `reply` is empty if none was sent */
	char lost[MESSAGE_WORD_BYTES];  /* the reason, or empty */
	uint64_t seq, msg_id;
	uint64_t sent_ns, delivered_ns, replied_ns;
	bool is_request;                /* its sender is a client */
	bool unserved;                  /* a request other than status or list, without a reply or with error 0, 11 or 13 */
	bool delivered, duplicated;
	bool overtaken;                 /* it arrived after a later one of the selected messages on its link */
};

/* The last messages that were selected, in the order of sending. */
struct messages {
	struct message message[MESSAGES_MAX];
	size_t count;
};

/* All conditions must hold.  Replies to clients and the messages to and from `net` are never selected. */
struct message_filter {
	uint64_t until_ns;              /* 0: to the end of the trace */
	bool only_requests, only_first; /* from a client; with msg_id 1 */
	bool only_changes;              /* not a read, a status request or an error */
	const char *dest;               /* or nullptr */
	struct wire_text key;           /* JSON; empty: any */
	const struct report_history *invoke;    /* the operation that the request must match, or nullptr */
};

/* The caller frees the result. */
struct messages *messages_read(const struct report *, struct message_filter);
/* Appends one line. */
void messages_put(struct buf *, const struct message *);

/* Finds the request of the operation with these events.  `end` has no file if the operation never completed. */
bool messages_find_request(const struct report *, const struct report_history *start, const struct report_history *end,
			   struct message *found);
/* Sets `base_ns` from the first requests of the last load.  Returns false if the trace has none of them. */
bool messages_align(struct report *);

#endif
