/*
 * The directory of a running node, or a file in it, is deleted or replaced by a copy. The node's descriptors still work,
 * but a restart would lose what it writes through them. Within a second, the node must therefore exit if it has lost the
 * directory, and start to repair a file.
 */
#include "lib/base/err.h"
#include "tests/node/search/judge.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

static void move(const char *from, const char *to)
{
	if (rename(from, to))
		die(EXIT_SYSTEM, "cannot rename '%s': %s", from, strerror(errno));
}

static bool has_records(const char *segment)
{
	return directory_file_has(segment, "{");
}

/* Returns the path that the node has to miss. An emptied directory is whole again once its segments are dropped. */
static const char *delete_directory(const struct node *n, enum deletion how)
{
	const char *aside = text_of("%s.aside", n->name), *segment = directory_segment(n, 0);

	if (segment && !has_records(segment))
		segment = directory_segment(n, 1);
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
	return how == DELETE_CONTENTS ? segment : n->name;
}

/* Returns the path, or nullptr if there is no such file. */
static const char *delete_file(const struct node *n, enum deletion how, uint64_t file)
{
	const char *path = how == DELETE_SNAPSHOT ? directory_snapshot_path(n, n->report.snapshot) :
		directory_segment(n, file);

	/* An equal copy of a full segment is harmless. */
	if (!path || access(path, F_OK) || (how == REPLACE_SEGMENT && directory_file_has(path, "{\"next\":")))
		return nullptr;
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
	if (set.in_memory || !n->pid || !n->applied || n->damaged || n->rejoins || n->history != history ||
	    !operator_may_lose(n))
		return;
	n->deleted_no_records = (how == DELETE_SEGMENT || how == REPLACE_SEGMENT) && directory_segment(n, file) &&
				!has_records(directory_segment(n, file));
	n->deleted = how < DELETE_SEGMENT ? delete_directory(n, how) : delete_file(n, how, file);
	if (!n->deleted)
		return;
	tell("%s is deleted or replaced", n->deleted);
	n->deleted_ns = world.now_ns;
	repair_note_damage(n);
	n->must_refuse = false;
	n->damaged_ns = NEVER;
}

static bool is_snapshot(const char *path)
{
	return strstr(path, ".snapshot");
}

/* Meanwhile the node may have written the snapshot again or a newer one, or may have dropped the segment. */
bool deletion_is_pending(const struct node *n)
{
	if (!n->deleted)
		return false;
	if (is_snapshot(n->deleted))
		return directory_snapshot(n) < strtoull(strchr(n->deleted, '/') + 1, nullptr, 10);
	return !strstr(n->deleted, ".log") || !directory_has_dropped(n, n->deleted);
}

/* The node looks between two flushes. Writing a snapshot again can take any time if it is slow or finds no room. */
static bool is_overdue(const struct node *n)
{
	uint64_t since_ns = n->deleted_ns > n->stalled_ns ? n->deleted_ns : n->stalled_ns;

	if (is_snapshot(n->deleted) && (set.disk_us > 15000 || plan_knob("SNAPSHOT_SLICE_BYTES", 0) || set.machine ||
					space_may_lack()))
		return false;
	return world.now_ns > since_ns + SECOND + 2000 * set.disk_us && !n->gone && !n->may_end;
}

void deletion_judge(const struct node *n, const struct report *report)
{
	const char *what;
	bool acknowledges;

	if (!n->deleted || world.now_ns <= n->deleted_ns + SECOND || (report->repairs && strchr(n->deleted, '/')))
		return;
	acknowledges = report->persisted > n->report.persisted && !is_snapshot(n->deleted);
	if ((!acknowledges && (report->exits || !is_overdue(n))) || !deletion_is_pending(n))
		return;
	what = is_snapshot(n->deleted) ? "snapshot" : strstr(n->deleted, ".log") ? "segment" : "directory";
	found(text_of("a node %s without its %s", acknowledges ? "acknowledges entries" : "continues", what), "%s",
	      n->deleted);
	run_end();
}
