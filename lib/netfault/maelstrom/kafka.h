/*
 * kafka: the checker's model of the logs in the kafka workload.
 *
 * The clients (kafka.c) report what they sent and read. logs.c stores and checks it.
 */
#ifndef MAELSTROM_KAFKA_H
#define MAELSTROM_KAFKA_H

#include "lib/netfault/maelstrom/inside.h"

struct kafka_message {
	int64_t log, value, offset;     /* offset: -1 while unknown */
	uint64_t process;               /* the sender */
	bool acknowledged, failed, seen;
};

/* A gap in a poll: the node returned offset `before` as the next one after offset `after`. */
struct kafka_gap {
	int64_t log, after, before;
	uint32_t node;
};

/* A client's position in a log. moved: the last poll returned a message. */
struct place {
	int64_t log, next;
	bool moved;
};

struct reader {
	struct place *place;
	size_t places, room;
};

struct kafka {
	struct kafka_message *message;  /* by value */
	size_t messages, message_room;
	struct kafka_gap *gap;
	size_t gaps, gap_room;
	struct { int64_t sent, committed; } *log;       /* committed: the highest requested commit, plus 1 */
	size_t logs, log_room;
	int64_t *open;                  /* logs that messages are sent to */
	struct reader *reader;          /* by client */
	size_t readers;
};

/* Add a log, or a message for a log, and return its number. */
int64_t kafka_log(struct kafka *);
int64_t kafka_message(struct kafka *, int64_t log, uint64_t process);

void kafka_acknowledge(struct maelstrom *, int64_t message, int64_t offset);
/* Records a message that a poll returned, and advances the position. */
void kafka_read(struct maelstrom *, uint32_t node, struct place *, int64_t offset, int64_t message);

/* Call after the final reads, in which each node's first client reads all logs from the start. */
enum maelstrom_verdict kafka_judge(struct maelstrom *, struct buf *why);

#endif
