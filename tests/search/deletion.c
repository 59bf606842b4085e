/*
 * The directory of a running node, or a file in it, is deleted or replaced by a copy. The node's descriptors still work,
 * but a restart would lose what it writes through them. It must therefore fall silent within a second.
 */
#include "lib/base/err.h"
#include "tests/search/judge.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

static void move(const char *from, const char *to)
{
	if (rename(from, to))
		die(EXIT_SYSTEM, "cannot rename '%s': %s", from, strerror(errno));
}

static void delete_directory(const struct node *n, enum deletion how)
{
	const char *aside = text_of("%s.aside", n->name);

	directory_remove(aside);
	if (how == DELETE_DIRECTORY) {
		directory_remove(n->name);
	} else if (how == DELETE_CONTENTS) {
		directory_clear(n->name);
	} else {
		move(n->name, aside);
		if (how == REPLACE_DIRECTORY)
			directory_copy(aside, n->name);
	}
}

/* Returns the path, or NULL if there is no such file. */
static const char *delete_file(const struct node *n, enum deletion how, uint64_t file)
{
	const char *path = how == DELETE_SNAPSHOT ? directory_snapshot_path(n, n->report.snapshot) :
		directory_segment(n, file);

	if (!path || access(path, F_OK))
		return NULL;
	if (how == REPLACE_SEGMENT) {
		directory_copy_file(path, "segment");
		move("segment", path);
	} else {
		unlink(path);
	}
	return path;
}

void deletion_strike(struct node *n, enum deletion how, uint64_t file)
{
	if (set.in_memory || !n->pid || !n->applied || n->damaged || n->history != history ||
	    !operator_may_lose(n))
		return;
	if (how < DELETE_SEGMENT)
		delete_directory(n, how);
	n->deleted = how < DELETE_SEGMENT ? n->name : delete_file(n, how, file);
	if (!n->deleted)
		return;
	tell("%s is deleted or replaced", n->deleted);
	n->deleted_ns = world.now_ns;
	n->damaged = true;
	n->damaged_ns = NEVER;
}

/* Meanwhile the node may have written the snapshot again or a newer one, or may have dropped the segment. */
static bool is_missed(const struct node *n)
{
	if (strstr(n->deleted, ".snapshot"))
		return directory_snapshot(n) < strtoull(strchr(n->deleted, '/') + 1, NULL, 10);
	return !strstr(n->deleted, ".log") || !directory_has_dropped(n, n->deleted);
}

void deletion_judge_line(const struct node *n, const char *line)
{
	if (!n->deleted || world.now_ns <= n->deleted_ns + SECOND || !is_missed(n))
		return;
	found(text_of("a node continues without its %s", strstr(n->deleted, ".snapshot") ? "snapshot" :
		      strstr(n->deleted, ".log") ? "segment" : "directory"), "%s: %.300s", n->deleted, line);
	run_end();
}
