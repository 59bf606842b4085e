/*
 * Mistakes in a node's directory (mistake.h), and how the operator undoes them.
 *
 * The node's own files wait in NAME.own. The operator puts them back only if they are not older than what the node has
 * acknowledged: an older copy would be a rollback, which rollback.c covers.
 */
#include "tests/node/search/mistake.h"

#include "lib/base/err.h"

#include <errno.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

static bool has_returned_late;          /* a directory has come back after the re-admission of its node */

static const char *own_path(const struct node *n)
{
	return text_of("%s.own", n->name);
}

static const char *path_in(const char *directory, const char *name)
{
	return text_of("%s/%s", directory, name);
}

static void move_directory(const char *from, const char *to)
{
	directory_remove(to);
	if (rename(from, to) && errno != ENOENT)
		die(EXIT_SYSTEM, "cannot rename '%s': %s", from, strerror(errno));
}

static uint64_t hash_of_file(const char *path)
{
	struct buf text = directory_read_file(path);
	uint64_t hash = hash_bytes(text.at, text.len);

	buf_release(&text);
	return hash;
}

static uint64_t hash_of_manifest(const struct node *n)
{
	return hash_of_file(path_in(n->name, "manifest"));
}

static bool copy_is_unchanged(const struct node *n, const struct copied_file *copy)
{
	return hash_of_file(path_in(n->name, copy->name)) == copy->hash;
}

bool mistake_copy_remains(const struct node *n, const struct copied_file *copy)
{
	glob_t files = directory_files(n->name, text_of("%s{,.foreign*}", copy->name));
	bool remains = false;

	for (size_t i = 0; i < files.gl_pathc; i++)
		remains |= hash_of_file(files.gl_pathv[i]) == copy->hash;
	globfree(&files);
	return remains;
}

/* --- Making a mistake --- */

static bool has_plain_directory(const struct node *n)
{
	const struct mistake *m = mistake_of(n);

	return m->directory == DIRECTORY_IS_RIGHT && !m->stored_list && n->history == history && !n->damaged && !n->rejoins &&
	       !n->deleted && !n->retiring && !n->gone;
}

/* Returns nullptr if there is no such directory with data. */
static const char *source_directory(const struct node *n, const struct node *source, bool is_foreign)
{
	if (is_foreign)
		return source->bit & other_cluster_nodes() ? other_cluster_directory(source) : nullptr;
	return source != n && has_plain_directory(source) && source->flushed ? source->name : nullptr;
}

static void begin_mistake(struct node *n, uint64_t off_ns, enum directory_mistake kind, bool is_foreign)
{
	struct mistake *m = mistake_of(n);

	if (off_ns)
		mistake_stop(n, off_ns);
	directory_forget_journal(n);
	m->directory = kind;
	m->is_foreign = is_foreign;
	m->has_overwritten = false;
	m->has_served = n->pid;
	m->life = n->pid ? n->life : 0;
	m->copies = 0;
	m->entries = history->top;
	m->before = *n;
}

/* A snapshot from before the cluster's id has only an empty state, which is the same in every cluster. */
static bool is_founding_snapshot(const char *path)
{
	return strstr(path, ".snapshot") && !directory_file_has(path, "\"cluster") && !directory_file_has(path, "\"key\"");
}

static void copy_file(struct node *n, const char *from)
{
	struct mistake *m = mistake_of(n);
	const char *name = strrchr(from, '/') + 1, *to = path_in(n->name, name);
	bool exists = !access(to, F_OK);
	bool has_data = strcmp(name, "manifest") && directory_file_has(from, "{") && !is_founding_snapshot(from);

	tell("%s is copied %s %s", from, exists ? "over" : "to", to);
	directory_copy_file(from, to);
	m->has_overwritten |= exists;
	MUST_RESERVE(m->copy, m->copy_room, m->copies + 1);
	m->copy[m->copies++] = (struct copied_file){
		.name = name,
		.hash = hash_of_file(to),
		.must_remain = m->is_foreign && has_data && !(exists && n->pid),
	};
}

/* The choices that include this file. The files are sorted, and those of one kind are adjacent. */
static unsigned choices_of(const glob_t *files, size_t i)
{
	const char *path = files->gl_pathv[i];
	const char *next = i + 1 < files->gl_pathc ? files->gl_pathv[i + 1] : "";
	unsigned choices = COPY_ALL_SEGMENTS;

	if (strstr(path, "/manifest"))
		return COPY_MANIFEST;
	if (strstr(path, ".snapshot"))
		return strstr(next, ".snapshot") ? COPY_OLDER_SNAPSHOTS : COPY_NEWEST_SNAPSHOT;
	if (i == 0)
		choices |= COPY_OLDEST_SEGMENT;
	if (directory_file_has(path, "{") && !(strstr(next, ".log") && directory_file_has(next, "{")))
		choices |= COPY_NEWEST_SEGMENT;
	return choices;
}

static void copy_chosen_files(struct node *n, const char *from, unsigned choice)
{
	glob_t files = directory_files(from, DATA_FILES);

	mkdir(n->name, 0700);
	for (size_t i = 0; i < files.gl_pathc; i++)
		if (choices_of(&files, i) & choice)
			copy_file(n, files.gl_pathv[i]);
}

static void save_own_files(const struct node *n)
{
	glob_t files = directory_files(n->name, DATA_FILES);

	directory_remove(own_path(n));
	mkdir(own_path(n), 0700);
	for (size_t i = 0; i < files.gl_pathc; i++)
		directory_copy_file(files.gl_pathv[i], path_in(own_path(n), strrchr(files.gl_pathv[i], '/') + 1));
}

void mistake_copy_files(struct node *n, uint64_t off_ns, const struct node *source, bool is_foreign, unsigned choice)
{
	const char *from = source_directory(n, source, is_foreign);
	bool only_adds = !(choice & ~(COPY_NEWEST_SNAPSHOT | COPY_OLDER_SNAPSHOTS));

	if (!from || !has_plain_directory(n))
		return;
	/* What a copy overwrites under a running node is lost. */
	if (!off_ns && (!n->report.serves || !n->flushed || (!only_adds && !operator_may_lose(n))))
		return;
	begin_mistake(n, off_ns, FILES_ARE_COPIED, is_foreign);
	save_own_files(n);
	copy_chosen_files(n, from, choice);
	if (!mistake_of(n)->copies) {
		mistake_of(n)->directory = DIRECTORY_IS_RIGHT;
		return;
	}
	mistake_of(n)->manifest_hash = hash_of_manifest(n);
	repair_note_damage(n);
	n->must_refuse = false;
	n->damaged_ns = NEVER;
}

static void set_directory_aside(struct node *n, uint64_t off_ns, bool is_foreign)
{
	begin_mistake(n, off_ns, DIRECTORY_IS_REPLACED, is_foreign);
	move_directory(n->name, own_path(n));
	repair_note_damage(n);
	n->must_refuse = false;
	n->damaged_ns = NEVER;
}

void mistake_replace_directory(struct node *n, uint64_t off_ns, const struct node *source, bool is_foreign)
{
	const char *from = source_directory(n, source, is_foreign);

	if (!from || !has_plain_directory(n) || (!off_ns && !n->report.serves))
		return;
	set_directory_aside(n, off_ns, is_foreign);
	copy_chosen_files(n, from, COPY_EVERYTHING);
}

void mistake_swap_directories(struct node *n, uint64_t off_ns, struct node *other)
{
	if (!source_directory(n, other, false) || !source_directory(other, n, false))
		return;
	set_directory_aside(n, off_ns, false);
	set_directory_aside(other, off_ns, false);
	copy_chosen_files(n, own_path(other), COPY_EVERYTHING);
	copy_chosen_files(other, own_path(n), COPY_EVERYTHING);
}

bool mistake_leaves_survivor(const struct node *n)
{
	EACH_NODE(other, world.first & members() & ~n->bit)
		if (!other->lost && other->flushed && other->history == history)
			return true;
	return false;
}

void mistake_unmount(struct node *n, uint64_t off_ns)
{
	if (!has_plain_directory(n) || n->lost || !n->flushed || !operator_is_founded() || !mistake_leaves_survivor(n))
		return;
	mistake_stop(n, off_ns);
	begin_mistake(n, 0, DIRECTORY_IS_UNMOUNTED, false);
	move_directory(n->name, own_path(n));
	tell("%s has an empty directory", n->name);
	/* That call also forgets the mistakes. */
	struct mistake mistake = *mistake_of(n);

	operator_forget_directory(n);
	*mistake_of(n) = mistake;
}

/* --- Undoing it --- */

static bool has_changed_members_since(uint64_t entries)
{
	for (uint64_t at = entries + 1; at <= history->top; at++)
		if (has_type(history->entry[at].command, "config"))
			return true;
	return false;
}

static bool has_left_since(const struct node *n, uint64_t entries)
{
	for (uint64_t at = entries + 1; at <= history->top; at++) {
		const struct entry *e = &history->entry[at];

		if (n->bit & (e[-1].voters | e[-1].learners) & ~(e->voters | e->learners))
			return true;
	}
	return false;
}

/* The node has its own files again, as they were when it last ran on them. */
static void note_own_directory(struct node *n)
{
	const struct node *before = &mistake_of(n)->before;

	if (n->history != history || mistake_of(n)->directory == DIRECTORY_IS_UNMOUNTED) {
		n->history = history;
		n->flushed = before->flushed;
		n->settled = before->settled;
		n->incarnation = before->incarnation;
		n->announced = before->announced;
		n->admitted = before->admitted;
		n->met = before->met;
		n->lost = before->lost;
		n->owed = before->owed;
	}
	n->damaged = n->rejoins = false;
	mistake_of(n)->stored_list = 0;
}

/*
 * The volume is mounted again. If the cluster has re-admitted the node meanwhile, the directory is an older incarnation, which
 * needs a re-admission of its own. That happens once per run: a majority of such directories would be a rollback.
 * An older incarnation without the cluster's id cannot be told from a node of another new cluster, so it does not return.
 */
static void remount(struct node *n)
{
	const struct mistake *m = mistake_of(n);
	bool is_late = has_changed_members_since(m->entries);

	if (is_late && (n->lost || has_returned_late || m->before.report.id <= 1 || !operator_may_lose(n)))
		return;
	tell("%s has its directory again", n->name);
	move_directory(own_path(n), n->name);
	note_own_directory(n);
	if (!is_late)
		return;
	has_returned_late = n->lost = n->owed = true;
	n->incarnation = n->announced;
	n->admitted = 0;
}

static void put_back_own_files(struct node *n)
{
	const struct mistake *m = mistake_of(n);

	for (const struct copied_file *copy = m->copy; copy < m->copy + m->copies; copy++) {
		const char *path = path_in(n->name, copy->name);

		unlink(path);
		rename(path_in(own_path(n), copy->name), path);
	}
	note_own_directory(n);
}

/* The node has run with the copies. It may depend on a peer's snapshot, and what they have overwritten is damage. */
static void remove_foreign_files(struct node *n)
{
	const struct mistake *m = mistake_of(n);

	for (const struct copied_file *copy = m->copy; copy < m->copy + m->copies; copy++)
		if ((m->is_foreign || strstr(copy->name, ".log")) && copy_is_unchanged(n, copy))
			unlink(path_in(n->name, copy->name));
	n->damaged = m->has_overwritten;
}

static void undo_copy(struct node *n, uint64_t off_ns)
{
	const struct mistake *m = mistake_of(n);
	/* A start can accept a peer's snapshot, and then end before it serves. */
	bool has_accepted = m->has_served || (!m->is_foreign && hash_of_manifest(n) != m->manifest_hash);

	if (m->has_served && (is_stranger(n) || (m->life && m->has_overwritten))) {
		repair_replace_directory(n, off_ns);
	} else if (is_stranger(n)) {
		move_directory(own_path(n), n->name);
		note_own_directory(n);
	} else if (has_accepted) {
		remove_foreign_files(n);
	} else {
		put_back_own_files(n);
	}
}

void mistake_undo_directory(struct node *n, uint64_t off_ns)
{
	struct mistake *m = mistake_of(n);

	mistake_judge_files(n);
	if (m->directory != DIRECTORY_IS_RIGHT && !n->retiring && has_left_since(n, m->entries))
		operator_wipe(n, off_ns);
	switch (m->directory) {
	case DIRECTORY_IS_RIGHT:
		return;
	case FILES_ARE_COPIED:
		undo_copy(n, off_ns);
		break;
	case DIRECTORY_IS_REPLACED:
		move_directory(own_path(n), n->name);
		note_own_directory(n);
		break;
	case DIRECTORY_IS_UNMOUNTED:
		remount(n);
		break;
	}
	directory_forget_journal(n);
	m->directory = DIRECTORY_IS_RIGHT;
	m->copies = 0;
}
