/*
 * backup: the file that `kv backup` writes and --restore reads (faultline-log(5)).
 *
 *     CRC {"backup":1,"protocol":"raft","state":"keys","number":72,"index":90,"made":"2026-12-24T03:00:00Z",...}
 *     CRC {"key":"x","value":1,"index":2}             the state, as in a snapshot
 *     CRC {"instance":"x","accepted":...}             registers, as in a log of Paxos
 *     CRC {"end":true,"lines":4}
 *
 * Invariants: a file is whole or refused, for the last record counts the others, and each has its checksum.  `number` is drawn
 * for each backup, and is that of every cluster that begins from it: whose nodes have another, or none, are strangers.
 *
 * Nothing here opens a file or prints; what is wrong is a clause with the place.
 */
#ifndef LOG_BACKUP_H
#define LOG_BACKUP_H

#include "lib/base/json/wire.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { BACKUP_VERSION = 1 };

struct backup_head {
	uint64_t version;               /* of another one only this is read */
	char protocol[16];              /* "raft", "paxos" */
	bool program;                   /* the state is that of a program (--machine), not keys */
	uint64_t number, index;         /* index: of the last entry that the state includes */
};

struct backup_reader;
struct backup_reader *backup_new(void);
void backup_free(struct backup_reader *);

/* The next bytes of the file. */
void backup_feed(struct backup_reader *, const char *, size_t);
/*
 * The next record of the state; the header, which comes first, is in backup_head by then.  False: more has to be fed, or
 * something is wrong.  Valid until the next feed.
 */
bool backup_next(struct backup_reader *, struct wire_text *json);
/* NULL until the header was read. */
const struct backup_head *backup_head(const struct backup_reader *);
/* NULL, or `line 17, byte 2043: the checksum does not match`; ended: no more bytes come. */
const char *backup_wrong(struct backup_reader *, bool ended);
/* Feeds the bytes, skips their records, and returns what backup_wrong does. */
const char *backup_check(struct backup_reader *, const char *bytes, size_t len, bool ended);

#endif
