/* crash: the state that crash.c, undo_data.c and undo_names.c share while they undo a journal. */
#ifndef UNSYNCED_CRASH_H
#define UNSYNCED_CRASH_H

#include "lib/format/unsynced/inside.h"
#include "lib/core/kit/memory.h"

#include <glob.h>

/* Each file, and the names as a whole, lose everything, nothing or a random part. */
enum mood { LOSE, KEEP, MIX };

/* A file or directory that the journal mentions. */
struct file {
	uint64_t dev, ino;              /* at present; ino 0: it does not exist */
	uint64_t flushed_ns, names_ns;  /* its data, and the names in it, are durable up to these times */
	struct entry *first, *last;     /* its entries, linked by `next` */
	bool done, shared;              /* done: its data has been undone; shared: others write it too */
	bool restored;                  /* the undo has given it a name */
	struct file *older;
};

struct entry {
	const struct record *r;
	struct file *file, *dir, *to_dir;
	struct entry *next;
	size_t moves;                   /* the number of moves up to this entry, including its own */
};

struct crash {
	const char *directory;
	glob_t nodes;                   /* the journal directories of all nodes */
	const struct unsynced_loss *loss;
	bool ext4;
	uint64_t draws, undone;
	int why;                        /* the first errno */
	struct memory memory;
	struct entry *entry;
	size_t entries;
	struct file *files;
	uint64_t durable_ns;            /* all records up to this time are durable */
	uint64_t commit_ns;             /* all records after this time are lost */
	/* Each rename and removal, by the program and then by the undo.  A removal is a move to saved.N. */
	struct move { const char *from, *to; } *move;
	size_t moves, moves_room;
};

enum mood crash_mood(struct crash *);
/* Chooses a number from `least`, which loses most, to `most`. */
uint64_t crash_choose(struct crash *, enum mood, uint64_t least, uint64_t most);
/* Notes an errno value, or 0, and returns true for 0.  A change that the present names do not allow to undo is kept. */
bool crash_check(struct crash *, int why);

void undo_data(struct crash *, struct file *, const char *path);

/* Adds the moves of the program's entry. */
void undo_track(struct crash *, struct entry *);
/* Finds a present path of the file.  Returns false if it has none. */
bool undo_find(const struct crash *, const struct file *, char path[PATH_MAX]);
void undo_names(struct crash *);

#endif
