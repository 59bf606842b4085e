/*
 * kafka: what is known of the logs of the workload of that name, and what must not be.
 *
 * Its clients (kafka.c) say what was sent and read; logs.c keeps it and judges.
 */
#ifndef MAELSTROM_KAFKA_H
#define MAELSTROM_KAFKA_H

#include "lib/netfault/maelstrom/inside.h"

struct kafka_message {
	int64_t log, value, offset;     /* offset: -1 while nobody knows it */
	uint64_t process;               /* who sent it */
	bool acknowledged, failed, seen;
};

/* A node gave the message at `before` as the next after the offset `after`. */
struct kafka_gap {
	int64_t log, after, before;
	uint32_t node;
};

/* Where somebody reads on; moved: his last poll brought something. */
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
	struct { int64_t sent, committed; } *log;       /* committed: the offset behind the highest that was to be */
	size_t logs, log_room;
	int64_t *open;                  /* logs that messages are sent to */
	struct reader *reader;          /* by client */
	size_t readers;
};

/* A new log, or a message for one: its number. */
int64_t kafka_log(struct kafka *);
int64_t kafka_message(struct kafka *, int64_t log, uint64_t process);

void kafka_acknowledge(struct maelstrom *, int64_t message, int64_t offset);
/* A node gives this as the next at a place, which moves on. */
void kafka_read(struct maelstrom *, uint32_t node, struct place *, int64_t offset, int64_t message);

/* After the last reads, by the first client of each node, of all logs from their beginnings. */
enum maelstrom_verdict kafka_judge(struct maelstrom *, struct buf *why);

#endif
