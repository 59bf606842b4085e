/* remedy: see remedy.h. */
#include "lib/netfault/crashtest/remedy.h"
#include "lib/base/path.h"
#include "lib/netfault/lockstep/lockstep.h"

#include <libgen.h>

static bool is_call(const struct program_call *c, enum fault_call type, const char *path)
{
	return c && c->type == type && !strcmp(type == FAULT_CALL_RENAME ? c->new_path : c->path, path);
}

static const struct program_call *last_call(const struct crash_evidence *e)
{
	return e->point->calls ? &e->call[e->point->calls - 1] : NULL;
}

static const char *replace_atomically(const char *path)
{
	return scratch_text("do not write '%s' in place: write a temporary file, fsync it, and rename it to '%s'", path, path);
}

static const char *deadline_of(const struct crash_evidence *e)
{
	return e->is_premature ? "before reporting success" : "before the changes that depend on it";
}

const char *remedy_for_kill(const struct crash_evidence *e)
{
	const struct program_call *last = last_call(e);

	if (e->is_premature)
		return "report success only after the change is written and flushed";
	if (!last)
		return NULL;
	if (last->type == FAULT_CALL_UNLINK || last->type == FAULT_CALL_RENAME) {
		if (is_call(e->next, FAULT_CALL_RENAME, last->path) || is_call(e->next, FAULT_CALL_CREATE, last->path))
			return scratch_text("do not remove '%s' first: a rename replaces it atomically", last->path);
	} else if (is_call(e->next, FAULT_CALL_WRITE, last->path) || is_call(e->next, FAULT_CALL_TRUNCATE, last->path)) {
		return replace_atomically(last->path);
	}
	return NULL;
}

/* Returns the last rename to this path, or to a directory above it, unless the file was changed afterwards. */
static const struct program_call *find_rename(const struct crash_evidence *e, const char *path)
{
	for (size_t i = e->point->calls; i-- > 0 && (e->call[i].type == FAULT_CALL_FLUSH || strcmp(e->call[i].path, path) != 0);)
		if (e->call[i].type == FAULT_CALL_RENAME && path_below(path, e->call[i].new_path))
			return &e->call[i];
	return NULL;
}

static const char *remedy_for_data(const struct crash_evidence *e, const char *path)
{
	const struct program_call *rename = find_rename(e, path);

	if (rename && !strcmp(rename->new_path, path))
		return scratch_text("fsync '%s' before the rename to '%s'", rename->path, path);
	if (rename)
		return scratch_text("fsync the files in '%s' before the rename to '%s'", rename->path, rename->new_path);
	/* Only a link has data at its creation. */
	if (is_call(last_call(e), FAULT_CALL_CREATE, path))
		return scratch_text("fsync the file before linking it to '%s'", path);
	if (!e->is_premature && is_call(last_call(e), FAULT_CALL_WRITE, path))
		return scratch_text("a write is not atomic: let the recovery detect a partial one, or replace '%s' by fsync and rename", path);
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

const char *remedy_for_loss(const struct crash_evidence *e, struct state_loss loss)
{
	return state_loss_is_data(loss) ? remedy_for_data(e, loss.path) : remedy_for_name(e, loss);
}
