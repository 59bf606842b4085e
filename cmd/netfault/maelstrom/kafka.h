/*
 * kafka: the checker's model of the logs in the kafka workload.
 *
 * The clients (kafka.c) report what they sent and read. logs.c stores and checks it.
 */
#ifndef MAELSTROM_KAFKA_H
#define MAELSTROM_KAFKA_H

#include "lib/core/stream/stream.h"
#include "cmd/netfault/maelstrom/inside.h"

struct kafka_log {
	struct stream stream;           /* its operations are invoke lines */
	int64_t sent;                   /* how many messages were sent to it */
	int64_t end;                    /* the highest offset known before the final reads, plus 1 */
	int64_t committed;              /* the highest requested commit, plus 1 */
	bool has_commit;                /* a commit above offset 1 was acknowledged; 0 and 1 may stand for no commit */
};

/* A client's position in a log. moved: the last poll returned a message. */
struct place {
	int64_t log, next;
	bool moved;
};

struct reader {
	struct place *place;
	size_t places, room;
	bool last;                      /* the places are those of the final read: place i is in log i */
	uint64_t failed_commits;        /* only in a node's first reader: at that node, since its last successful commit */
};

struct kafka {
	struct memory memory;           /* of the streams */
	uint64_t messages;
	struct kafka_log *log;
	size_t logs, log_room;
	int64_t *open;                  /* logs that messages are sent to */
	struct reader *reader;          /* by client */
	uint64_t chances;               /* how often the committed offset of a log with `has_commit` was requested */
	bool listed;                    /* a list has had a commit */
};

/* Add a log, or a message for the operation's log, and return its number. As in Maelstrom, messages start at 1. */
int64_t kafka_log(struct kafka *);
int64_t kafka_message(struct maelstrom *, const struct op *);
/* Returns nullptr if no client has sent the value to the log. */
struct stream_message *kafka_find(const struct kafka *, int64_t log, uint64_t value);

/* Records the offset at which a send or a poll has shown a message. */
void kafka_place(struct maelstrom *, const struct op *, int64_t log, struct stream_message *, int64_t offset);
/* Records a message that a poll returned, and advances the position. */
void kafka_read(struct maelstrom *, const struct op *, struct place *, int64_t offset,
		const struct wire_value *message);
/* Records the committed offset that a node listed, and moves the position there. */
void kafka_list(struct maelstrom *, const struct op *, struct place *, int64_t offset);

/* Call after the final reads, in which each node's first client reads all logs from the start. */
void kafka_check(struct maelstrom *, struct buf *why);

#endif
