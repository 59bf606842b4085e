/*
 * backup: the file that `kv backup` writes and --restore reads (faultline-log(5)).
 *
 *     CRC {"backup":1,"protocol":"raft","state":"keys","number":72,"index":90,"made":"2026-12-24T03:00:00Z",...}
 *     CRC {"key":"x","value":1,"index":2}             the state, as in a snapshot
 *     CRC {"instance":"x","accepted":...}             registers, as in a log of Paxos
 *     CRC {"end":true,"lines":4}
 *
 * Invariants: an incomplete file is refused, because each record has a checksum and the last one counts the others.
 * `number` is random for each backup, and identifies every cluster restored from it. A node with another number, or
 * none, belongs to a different cluster.
 *
 * This module does no I/O. An error is returned as a clause with its position.
 */
#ifndef LOG_BACKUP_H
#define LOG_BACKUP_H

#include "lib/base/json/wire.h"

#include <stddef.h>
#include <stdint.h>

enum { BACKUP_VERSION = 1 };

struct backup_head {
	uint64_t version;               /* for another version, no other field is read */
	char protocol[16];              /* "raft", "paxos" */
	bool program;                   /* the state is that of a program (--machine), not keys */
	uint64_t number, index;         /* index: of the last entry that the state includes */
};

struct backup_reader;
struct backup_reader *backup_new(void);
void backup_free(struct backup_reader *);

/* Supplies the next bytes of the file. */
void backup_feed(struct backup_reader *, const char *, size_t);
/*
 * Returns the next record after the header, which is valid until the next feed. backup_head is set by then. Returns
 * false if more bytes are needed or there is an error.
 */
bool backup_next(struct backup_reader *, struct wire_text *json);
/* Marks the record that backup_next has just returned as wrong.  `why` is a constant.  Read no further record. */
void backup_reject(struct backup_reader *, const char *why);
/* nullptr until the header was read. */
const struct backup_head *backup_head(const struct backup_reader *);
/* Returns nullptr, or an error such as `line 17, byte 2043: the checksum does not match`. `ended`: the file has ended. */
const char *backup_wrong(struct backup_reader *, bool ended);
/* Feeds the bytes, skips their records, and returns what backup_wrong does. */
const char *backup_check(struct backup_reader *, const char *bytes, size_t len, bool ended);

#endif
