/*
 * transcript: the history of a run, written as it happens (faultline-history(5)).
 *
 *     {"process":3,"type":"invoke","f":"cas","key":"x","value":[1,2],"time":NANOSECONDS}
 *     {"process":3,"type":"fail","f":"cas","key":"x","value":[1,2],"code":22,"time":NANOSECONDS}
 *
 * Real-time order is line order: who calls says so before the request leaves, and after the answer came.  Lines are
 * kept in memory and go out in large pieces; a piece need not end with a line.
 */
#ifndef KVLOAD_TRANSCRIPT_H
#define KVLOAD_TRANSCRIPT_H

#include "lib/format/history_line.h"
#include "cmd/kvload/answer.h"
#include "cmd/kvload/workload.h"

#include <stdio.h>

struct transcript {
	const char *path;
	int fd;
	int why;                        /* errno of the first write that failed, after which no more is written */
	struct buf text;
	bool shared;
	uint32_t place;                 /* if not 0, lines name it as their clock, because each load has its own times */
	char host[256];                 /* if shared, invocations name it as their client */
};

/*
 * Exits on an error.  With `place`, loads may share the file: each line is appended immediately, and only a load that
 * is alone empties the file.  Each load gets its own place, from 0, which selects its processes and values.
 */
void transcript_open(struct transcript *, const char *path, uint32_t *place);

/* The answer: what a read or a transaction that is ok has given, or the error; NULL where there is none to tell. */
void transcript_add(struct transcript *, const struct workload *, const struct op *, uint64_t process,
		    enum history_line_type, const struct answer *, uint64_t time);

/* Both functions write the buffered lines, and set `why` on an error. */
void transcript_flush(struct transcript *);
void transcript_close(struct transcript *);

/* Reads a shared history while its loads may still append to it. */
struct transcript_reader {
	FILE *file;
	char *line;
	size_t room;
};

/* Returns false unless the history is a regular file that can be read. */
bool transcript_reader_open(struct transcript_reader *, const struct transcript *);
/* Finds the next acknowledged publish.  Returns false at the end of the file, or after an error. */
bool transcript_next_publish(struct transcript_reader *, uint64_t *key, uint64_t *position);
void transcript_reader_close(struct transcript_reader *);

#endif
