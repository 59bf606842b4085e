/* crash: the state that the models and the undo share while they process a journal. */
#ifndef UNSYNCED_CRASH_H
#define UNSYNCED_CRASH_H

#include "lib/format/unsynced/inside.h"
#include "lib/base/err.h"
#include "lib/core/kit/memory.h"

#include <glob.h>

/* Each file, and the names as a whole, lose everything, nothing or a random part. */
enum mood { LOSE, KEEP, MIX };

/* A unit of a file that a DATA or RANGE record touches. */
struct touch {
	uint64_t at;
	const struct record *r;
	uint64_t kept_ns;               /* in the unit's first touch: its records up to this time survive */
	bool stored;                    /* untraced writes have changed the unit between this record and its next */
};

/* A file or directory that the journal mentions. */
struct file {
	uint64_t dev, ino;              /* at present; ino 0: it does not exist */
	uint64_t flushed_ns, names_ns;  /* its data, and the names in it, are durable up to these times */
	uint64_t attributes_ns;         /* the same for its mode */
	struct entry *first, *last;     /* its entries, linked by `next` */
	bool shared;                    /* others write it too */
	bool examined;                  /* by crash_prepare */
	char *exposed_path;             /* its present path, if it has unflushed data; otherwise nullptr */
	struct stat present;            /* of such a file */
	struct file *next_exposed;
	bool failed;                    /* the writes whose flush has failed have been undone */
	bool restored;                  /* the undo has given it a name */
	struct file *older, *next_in_bucket;

	/* A model chooses the length, and kept_ns for each unit. */
	uint64_t size, unit;
	struct touch *touch;            /* by offset, and then by time */
	size_t touches;

	/* For the list of losses. */
	char *old_path;                 /* before the undo; nullptr: it had no name */
	uint64_t old_size;
	struct unsynced_range lost, regrown;    /* by lost writes, and by a lost truncation */
	uint64_t name_lost_ns;          /* the time of its first lost change to a name, or 0 */
	uint64_t mode_lost_ns;          /* the same for its mode */
	bool listed;

	/* For the ext4 model. */
	uint64_t first_size;
	size_t *change, changes;        /* the indexes of the steps that change its data or length */
	struct replayed *replayed;
};

struct entry {
	const struct record *r;
	struct file *file, *dir, *to_dir;
	struct entry *next;
	size_t moves;                   /* the number of moves up to this entry, including its own */
	uint64_t size;                  /* for the ext4 model: the length after a SIZE or CUT */
	bool is_lost;                   /* a change to names or to a mode that is to be undone */
};

/* A call, and the time at which it takes effect. */
struct step { const struct entry *e; uint64_t ns; };

struct crash {
	const char *directory;
	glob_t nodes;                   /* the journal directories of all nodes */
	const struct unsynced_loss *loss;
	bool ext4;
	enum unsynced_extreme extreme;
	uint64_t draws, undone;
	int why;                        /* the first errno */
	struct memory memory;
	struct entry *entry;
	size_t entries;
	struct file *files, *exposed;
	struct file **bucket;           /* for crash_read: a hash table of the files, by inode number */
	size_t buckets;
	uint64_t durable_ns;            /* all records up to this time are durable */
	uint64_t began_ns;              /* the journal has no earlier records */
	uint64_t commit_ns;             /* ext4: the changes to names after this time are lost */
	struct step *step;
	size_t steps;
	/* Each rename and removal, by the program and then by the undo.  A removal is a move to saved.N. */
	struct move { const char *from, *to; size_t from_length; } *move;
	size_t moves, moves_room;
	/* The directories that have another mode until the end of the undo. */
	struct unlocked { dev_t dev; ino_t ino; mode_t mode; int fd; } *unlocked;
	size_t unlocked_count, unlocked_room;
};

#define CRASH_NEW(memory, array, count) \
	(MEMORY_NEW(memory, array, count) ? (void)0 : die_of_memory((count) * sizeof(*(array))))

static inline bool entry_is_part(const struct entry *e)
{
	return e->r->kind == RECORD_DATA && e->r->flags & DATA_PART;
}

/* Creates the entries and files, in the crash's memory. */
void crash_read(struct crash *, const struct journal_head *);
/* True if the ext4 model decides this loss. */
bool crash_uses_ext4(const struct unsynced_loss *);
/* Call after crash_read.  Finds the files that have unflushed data. */
void crash_prepare(struct crash *);
/* Chooses what is lost, and changes no file.  It can be repeated with other draws. */
void crash_decide(struct crash *, uint64_t now_ns);
void crash_release(struct crash *);
/* `part` is UNSYNCED_DATA or UNSYNCED_NAMES. */
enum mood crash_mood(struct crash *, enum unsynced_extreme part);
/* Chooses a number from `least`, which loses most, to `most`. */
uint64_t crash_choose(struct crash *, enum mood, uint64_t least, uint64_t most);
/* Notes an errno value, or 0, and returns true for 0.  A change that the present names do not allow to undo is kept. */
bool crash_check(struct crash *, int why);

void posix_decide(struct crash *, struct file *);
void ext4_prepare(struct crash *);
/* Decides for all files, and sets commit_ns.  It can be repeated with other draws. */
void ext4_decide(struct crash *, uint64_t now_ns);

/* Lists the file's touches by its records after a time.  The path is its present one, or nullptr. */
void touch_list(struct crash *, struct file *, const char *path, uint64_t unit, uint64_t after_ns);
/* Returns the index of the first touch of the unit after that of touch k. */
size_t touch_next_unit(const struct file *, size_t k);
/* Restores what a DATA record has saved of the unit in `bytes`. */
void touch_undo(const struct touch *, uint64_t unit, char *bytes);
/* Turns the present contents of the unit whose first touch is k into the chosen version. */
void undo_unit(const struct file *, size_t k, char *bytes);
bool undo_changes_unit(const struct file *, size_t k);
void undo_data(struct crash *, struct file *, const char *path, const struct stat *);

/* Undoes the writes whose flush has failed. */
void undo_failed(struct crash *);

/* Adds the moves of the program's entry. */
void undo_track(struct crash *, struct entry *);
/* Finds the present path of a name that existed just after the entry. */
void undo_follow(const struct crash *, const struct entry *, const char *then, char path[PATH_MAX]);
/* Finds a present path of the file.  Returns false if it has none. */
bool undo_find(const struct crash *, const struct file *, char path[PATH_MAX]);
/* The same for its newest link outside the journal's directory. */
bool undo_find_name(const struct crash *, const struct file *, char path[PATH_MAX]);
/* True if the path is in the journal's directory, so the program has removed the file. */
bool undo_is_saved(const struct crash *, const char *path);
void undo_names(struct crash *);

/* Lets this user change a directory, or all that the journal needs, until modes_lock_all. */
void modes_unlock(struct crash *, const char *directory);
void modes_unlock_all(struct crash *);
void modes_lock_all(struct crash *);
void modes_decide(struct crash *, enum mood);
/* Call after undo_names. */
void modes_undo(struct crash *);

/* Call these before the undo, before the undo of each file's data, and after the undo. */
void losses_begin(struct crash *);
void losses_note_data(const struct crash *, struct file *, int fd);
void losses_list(struct crash *);

#endif
