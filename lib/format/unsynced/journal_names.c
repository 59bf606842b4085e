/* journal_names: records creations, removals and renames, and keeps each removed file until its removal is flushed. */
#include "lib/format/unsynced/writer.h"
#include "lib/base/err.h"

#include <unistd.h>

/* The unflushed changes to names. */
static struct name {
	dev_t dev;
	ino_t dir, to_dir;
	uint64_t saved;
	ino_t saved_ino;                /* of the file, if saved.N is its only link; or 0 */
} *name;
static size_t names, names_room;

bool journal_has_names(void)
{
	return names > 0;
}

/* Removes the saved files, whose inode numbers can then be reused. */
void journal_flush_names(const struct flush *x)
{
	size_t kept = 0;

	for (size_t i = 0; i < names; i++) {
		const struct name n = name[i];

		if (x->dev && (n.dev != x->dev || (n.dir != x->ino && n.to_dir != x->ino))) {
			name[kept++] = n;
			continue;
		}
		if (n.saved_ino)
			journal_put_freed(n.dev, n.saved_ino, 0);
		if (n.saved)
			unlink(journal_saved_path(journal_directory, n.saved).text);
	}
	names = kept;
}

void journal_save(struct naming *n)
{
	const struct journal_path path = journal_saved_path(journal_directory, journal_head->last_saved + 1);

	if (!n->to.there || n->kind == RECORD_SWAPPED)
		return;
	n->saved = ++journal_head->last_saved;
	if (!S_ISDIR(n->to.st.st_mode) && journal_link(n->to.path, path.text))
		unlink(path.text);
}

/* Follows the file that has lost its name in the last change. */
static void track_saved(const struct stat *old, struct name *change)
{
	struct stat st = { 0 };

	lstat(journal_saved_path(journal_directory, change->saved).text, &st);
	if (old->st_nlink == 1 && st.st_ino == old->st_ino && st.st_dev == old->st_dev)
		change->saved_ino = old->st_ino;
	else if (old->st_nlink == 1)
		journal_put_freed(old->st_dev, old->st_ino, change->saved);
	/* A file that could not be saved cannot come back.  A disk may always be up to date, so all changes stay. */
	if (st.st_ino)
		return;
	journal_note_gap(GAP_UNREADABLE);
	journal_flush(&(struct flush){ 0 });
}

void journal_named(const struct naming *n, bool succeeded)
{
	const struct place *from = &n->from, *to = &n->to;
	struct attributes lost = attributes_of(&to->st);
	struct stat st = from->st;

	lost.tag = n->tag;
	/* A rename between two links of one file changes nothing. */
	if (!succeeded || (n->kind == RECORD_MADE && lstat(to->path, &st)) ||
	    (n->kind == RECORD_RENAMED && to->there && to->st.st_ino == st.st_ino)) {
		if (n->saved)
			unlink(journal_saved_path(journal_directory, n->saved).text);
		return;
	}
	if (n->kind == RECORD_MADE && !n->linked)
		journal_fresh(&st);
	if (n->kind == RECORD_RENAMED && n->saved)
		journal_renew_image(st.st_dev, st.st_ino);
	if (n->saved)
		journal_put_paths((struct record){ RECORD_PATH, .dev = to->dev, .ino = to->st.st_ino },
				  to->path, "", lost);
	journal_put_paths((struct record){ n->kind, .dev = to->dev, .ino = st.st_ino, .dir = from->dir, .to_dir = to->dir,
					   .span = (uint64_t)st.st_size, .saved = n->saved,
					   .flags = n->linked ? MADE_LINK : 0 }, to->path, from->path, lost);
	MUST_RESERVE(name, names_room, names + 1);
	name[names++] = (struct name){ to->dev, from->dir, to->dir, n->saved, 0 };
	if (n->saved && !S_ISDIR(to->st.st_mode))
		track_saved(&to->st, &name[names - 1]);
}
