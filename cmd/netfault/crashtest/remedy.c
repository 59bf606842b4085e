/* remedy: see remedy.h. */
#include "cmd/netfault/crashtest/remedy.h"
#include "lib/base/path.h"
#include "cmd/netfault/sandbox/scratch.h"


/* The calls cannot prove that the program has a buffer. */
#define BUFFER_HINT "; if the program buffers its output, empty the buffer before the fsync"

enum { BUFFER_BYTES_MIN = 4096 };

/* --- Finding calls --- */

static const struct program_call no_call = { .path = "", .new_path = "" };

/* A rename is a call on its new path. */
static bool is_call(const struct program_call *c, enum fault_call type, const char *path)
{
	return c->type == type && !strcmp(type == FAULT_CALL_RENAME ? c->new_path : c->path, path);
}

static bool changes_data(const struct program_call *c, const char *path)
{
	return is_call(c, FAULT_CALL_WRITE, path) || is_call(c, FAULT_CALL_TRUNCATE, path);
}

static bool changes_directory(const struct program_call *c)
{
	return c->type != FAULT_CALL_FLUSH && c->type != FAULT_CALL_MODE && !c->is_elsewhere && !c->crosses_devices;
}

const struct program_call *remedy_last_change(const struct program_call *call, size_t count)
{
	while (count && !changes_directory(&call[count - 1]))
		count--;
	return count ? &call[count - 1] : &no_call;
}

/* Returns the first call after the point that has this path.  A chmod counts only if no change of the data follows it. */
static const struct program_call *next_call_on(const struct crash_evidence *e, const char *path)
{
	const struct program_call *chmod = nullptr;

	for (const struct program_call *c = e->call + e->before; c < e->call + e->calls; c++) {
		if (is_call(c, FAULT_CALL_MODE, path))
			chmod = c;
		else if (!strcmp(c->path, path) || !strcmp(c->new_path, path))
			return chmod && !changes_data(c, path) ? chmod : c;
	}
	return chmod ? chmod : &no_call;
}

/* Returns the last rename to this path, or to a directory above it, unless the file was changed afterwards. */
static const struct program_call *find_rename(const struct crash_evidence *e, const char *path)
{
	for (const struct program_call *c = e->call + e->before; c-- > e->call;) {
		if (c->type != FAULT_CALL_FLUSH && c->type != FAULT_CALL_MODE && !strcmp(c->path, path))
			return nullptr;
		if (c->type == FAULT_CALL_RENAME && !c->crosses_devices && path_below(path, c->new_path))
			return c;
	}
	return nullptr;
}

/* Returns the failed rename that the program is replacing by a copy to this path, or nullptr. */
static const struct program_call *find_failed_rename(const struct crash_evidence *e, const char *path)
{
	for (const struct program_call *c = e->call + e->before; c-- > e->call;)
		if (c->type == FAULT_CALL_RENAME && path_below(path, c->new_path))
			return c->crosses_devices ? c : nullptr;
	return nullptr;
}

/* A file's last flush, and the writes after it. */
struct late_writes {
	const struct program_call *flush, *first;
	size_t count;                   /* 0 without a flush */
};

/* Searches the calls before `end`, and follows renames. */
static struct late_writes find_late_writes(const struct crash_evidence *e, const struct program_call *end, const char *path)
{
	struct late_writes late = {};

	for (const struct program_call *c = end; c-- > e->call && !is_call(c, FAULT_CALL_CREATE, path);) {
		if (is_call(c, FAULT_CALL_FLUSH, path) || is_call(c, FAULT_CALL_FLUSH, "")) {
			late.flush = c;
			return late;
		}
		if (is_call(c, FAULT_CALL_WRITE, path)) {
			late.first = c;
			late.count++;
		}
		if (is_call(c, FAULT_CALL_RENAME, path))
			path = c->path;
	}
	return (struct late_writes){};
}

/* A buffer delays one write of the flushing thread.  The flush then finds nothing new, or follows the write of a full buffer. */
static bool suggests_buffer(const struct crash_evidence *e, struct late_writes late)
{
	if (late.count != 1 || late.first->thread != late.flush->thread || late.first->is_during_flush)
		return false;
	for (const struct program_call *c = late.flush; c-- > e->call && !is_call(c, FAULT_CALL_FLUSH, late.flush->path);) {
		if (is_call(c, FAULT_CALL_CREATE, late.flush->path) || is_call(c, FAULT_CALL_TRUNCATE, late.flush->path))
			break;
		if (is_call(c, FAULT_CALL_WRITE, late.flush->path))
			return c->bytes >= BUFFER_BYTES_MIN;
	}
	return true;
}

/* True if the last of the calls before `end` that concern the file's data is its flush. */
static bool ends_with_flush(const struct crash_evidence *e, const struct program_call *end, const char *path)
{
	for (const struct program_call *c = end; c-- > e->call && !changes_data(c, path);)
		if (is_call(c, FAULT_CALL_FLUSH, path))
			return true;
	return false;
}

/* A report does not name the source of a link, so this assumes the file that was written last. */
static const char *find_link_source(const struct crash_evidence *e, const struct program_call *link)
{
	for (const struct program_call *c = link; c-- > e->call;)
		if (c->type == FAULT_CALL_WRITE)
			return c->path;
	return link->path;
}

/* --- Texts --- */

static const char *deadline_of(const struct crash_evidence *e)
{
	return e->is_premature ? "before reporting success" : "before the changes that depend on it";
}

static const char *await_write(const char *path)
{
	return scratch_text("a flush covers only the writes that have returned: wait for the write to '%s' (await, join) before the fsync", path);
}

/* Returns nullptr unless the calls before `end` flush the file, but too early. */
static const char *flush_later(const struct crash_evidence *e, const struct program_call *end, const char *path, const char *deadline)
{
	const struct late_writes late = find_late_writes(e, end, path);

	if (late.count && late.first->is_during_flush)
		return await_write(path);
	if (e->has_mappings && (late.count || ends_with_flush(e, end, path)))
		return scratch_text("'%s' is changed after its flush: msync or fsync after the last store or write, %s", path, deadline);
	if (!late.count)
		return nullptr;
	return scratch_text("'%s' is written after its fsync: fsync after the last write, %s%s", path, deadline,
			    suggests_buffer(e, late) ? BUFFER_HINT : "");
}

static const char *rename_on_one_device(const struct program_call *rename)
{
	return scratch_text("the rename of '%s' to '%s' has failed across file systems, so the program copies: "
			    "create the temporary file in '%s', or " CROSS_DEVICE_HINT,
			    rename->path, rename->new_path, dirname(scratch_text("%s", rename->new_path)));
}

/* --- A kill --- */

/* Returns the later rename to this path or above it, unless the program creates the path before. */
static const struct program_call *find_replacement(const struct crash_evidence *e, const char *path)
{
	for (const struct program_call *c = e->call + e->before; c < e->call + e->calls && !is_call(c, FAULT_CALL_CREATE, path); c++)
		if (c->type == FAULT_CALL_RENAME && path_below(path, c->new_path))
			return c;
	return nullptr;
}

/* True if the program writes to the path after the point, which it does not for a new link. */
static bool is_rewritten(const struct crash_evidence *e, const char *path)
{
	for (const struct program_call *c = e->call + e->before; c < e->call + e->calls; c++)
		if (changes_data(c, path))
			return true;
	return false;
}

static const char *remedy_for_removal(const struct crash_evidence *e, const struct program_call *last)
{
	const struct program_call *replacement = find_replacement(e, last->path);
	const bool is_recreated = is_call(next_call_on(e, last->path), FAULT_CALL_CREATE, last->path);
	const char *preparation = "";

	if ((replacement && replacement->is_directory) || (is_recreated && last->is_directory))
		return scratch_text("a rename cannot replace a directory that has files: exchange the new directory with '%s' "
				    "(RENAME_EXCHANGE), or make that a symbolic link and rename a new link to it",
				    replacement ? replacement->new_path : last->path);
	if (!replacement && !is_recreated)
		return nullptr;
	if (!replacement)
		preparation = is_rewritten(e, last->path) ? "write and fsync a temporary file; " : "create the new one under a temporary name; ";
	return scratch_text("do not remove '%s' first: %sa rename replaces it atomically%s", last->path, preparation,
			    last->type == FAULT_CALL_RENAME ? ", and a hard link keeps the old file" : "");
}

const char *remedy_for_kill(const struct crash_evidence *e)
{
	const struct program_call *last = remedy_last_change(e->call, e->before);
	const char *path = last->type == FAULT_CALL_RENAME ? last->new_path : last->path;
	const struct program_call *failed = find_failed_rename(e, path), *next = next_call_on(e, path);

	if (e->is_premature)
		return "report success only after the change is written and flushed";
	if (last == &no_call)
		return nullptr;
	if (failed)
		return rename_on_one_device(failed);
	if (last->type == FAULT_CALL_RENAME && changes_data(next, path))
		return scratch_text("'%s' is written after the rename: finish the writes, and fsync '%s' before the rename%s", path, last->path,
				    next->thread == last->thread ? BUFFER_HINT : "");
	if (next->type == FAULT_CALL_MODE)
		return scratch_text("set the mode of '%s' before the file gets that name: when you create it, or before a rename", path);
	if (last->type == FAULT_CALL_UNLINK || last->type == FAULT_CALL_RENAME)
		return remedy_for_removal(e, last);
	if (changes_data(next, path))
		return scratch_text("do not write '%s' in place: write a temporary file, fsync it, and rename it to '%s'", path, path);
	return nullptr;
}

/* --- A power failure --- */

static const char *flush_before_rename(const struct crash_evidence *e, const struct program_call *rename, const char *path)
{
	const char *old = scratch_text("%s%s", rename->path, path + strlen(rename->new_path));
	const char *deadline = scratch_text("before the rename to '%s'", rename->new_path);
	const char *later = flush_later(e, rename, old, deadline);

	if (later)
		return later;
	if (strcmp(rename->new_path, path) != 0)
		return scratch_text("fsync the files in '%s' %s, including '%s'", rename->path, deadline, path_below(path, rename->new_path));
	return scratch_text("fsync '%s' %s", old, deadline);
}

static const char *flush_before_link(const struct crash_evidence *e, const struct program_call *link)
{
	const char *later = flush_later(e, link, find_link_source(e, link), scratch_text("before linking it to '%s'", link->path));

	return later ? later : scratch_text("fsync the file before linking it to '%s'", link->path);
}

static const char *remedy_for_data(const struct crash_evidence *e, struct state_loss loss)
{
	const char *path = loss.path;
	const struct program_call *rename = find_rename(e, path), *last = remedy_last_change(e->call, e->before);
	const char *later = flush_later(e, e->call + e->before, path, deadline_of(e));

	if (rename)
		return flush_before_rename(e, rename, path);
	/* Only a link has data at its creation. */
	if (is_call(last, FAULT_CALL_CREATE, path))
		return flush_before_link(e, last);
	if (!e->is_premature && changes_data(last, path) && loss.written_ns < last->at_ns)
		return scratch_text("a later write to '%s' can reach the disk before an earlier one: fsync '%s' between the writes", path, path);
	if (!e->is_premature && changes_data(last, path))
		return scratch_text("a write is not atomic: let the recovery detect a partial one, or replace '%s' by fsync and rename", path);
	if (later && !is_call(next_call_on(e, path), FAULT_CALL_FLUSH, path))
		return later;
	return scratch_text("fsync '%s' %s", path, deadline_of(e));
}

static const char *remedy_for_name(const struct crash_evidence *e, struct state_loss loss)
{
	const char *directory = dirname(scratch_text("%s", loss.path)), *change = "creation of";
	const struct program_call *rename = find_rename(e, loss.path);

	if (rename && strcmp(rename->new_path, loss.path) != 0)
		return scratch_text("fsync the directory '%s%s' before the rename to '%s'", rename->path, directory + strlen(rename->new_path),
				    rename->new_path);
	if (rename)
		change = "rename to";
	else if (loss.change != UNSYNCED_CREATE)
		change = loss.change == UNSYNCED_REMOVE ? "removal of" : "rename to";
	return scratch_text("fsync the directory '%s' after the %s '%s', and %s", directory, change, loss.path, deadline_of(e));
}

static const char *remedy_for_mode(const struct crash_evidence *e, const char *path)
{
	for (const struct program_call *c = e->call + e->before; c-- > e->call && !is_call(c, FAULT_CALL_MODE, path);)
		if (is_call(c, FAULT_CALL_RENAME, path))
			return scratch_text("fsync '%s' after the chmod, and before the rename to '%s'; fdatasync does not store a mode", c->path, path);
	return scratch_text("fsync '%s' after the chmod, and %s; fdatasync does not store a mode", path, deadline_of(e));
}

const char *remedy_for_loss(const struct crash_evidence *e, struct state_loss loss)
{
	if (loss.change == UNSYNCED_MODE)
		return remedy_for_mode(e, loss.path);
	return state_loss_is_data(loss) ? remedy_for_data(e, loss) : remedy_for_name(e, loss);
}
