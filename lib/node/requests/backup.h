/* backup: serves the state as a backup file.  backup.c has the rules. */
#ifndef NODE_BACKUP_H
#define NODE_BACKUP_H

#include "lib/node/kit/queue.h"

/* A file that is handed out: `head`, the bytes from .. upto of a snapshot, `tail`. */
struct backup {
	uint64_t number, read_ns;       /* when it was last read from */
	int fd;
	struct buf head, tail;
	uint64_t from, upto, lines, checked;    /* lines: before the last record; checked: bytes given to `reader` */
	struct backup_reader *reader;
};
enum { BACKUPS_MAX = 4 };

void backup_take(struct node *, const struct origin *, struct wire_text body);
/* All that was committed before it is applied, or need not be. */
void backup_begin(struct node *, const struct origin *, bool stale);
void backup_turn(struct node *);
uint64_t backup_deadline(struct node *);
void backup_expire(struct node *);
void backup_release(struct node *);

#endif
