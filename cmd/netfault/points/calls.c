/* calls: see calls.h. */
#include "cmd/netfault/points/calls.h"
#include "lib/base/err.h"
#include "lib/base/path.h"
#include "lib/base/visible.h"
#include "lib/format/plan/plan.h"

#include <stdlib.h>

enum { PATH_SHOWN_BYTES = 128 };

/* --- Descriptions --- */

/* Copies the end of a path, with a question mark for each character that cannot be shown. */
static char *copy_path(char *to, const char *path)
{
	const char *end = path + strlen(path);

	if (end - path > PATH_SHOWN_BYTES)
		to = stpcpy(to, "...");
	while (path < end) {
		const char *start = path;
		const uint32_t c = visible_next(&path, end);

		if (end - start > PATH_SHOWN_BYTES)
			continue;
		if (c == VISIBLE_NONE || visible_steers(c))
			*to++ = '?';
		else
			to = mempcpy(to, start, (size_t)(path - start));
	}
	*to = '\0';
	return to;
}

static void describe_call(char text[CALL_TEXT_BYTES], const struct file_call *c)
{
	char *end = stpcpy(text, plan_call_name[c->type]);

	end = stpcpy(end, c->type == FAULT_CALL_SEND ? ", with unflushed writes to " : " ");
	end = copy_path(end, *c->path ? c->path : "of all files");
	if (*c->new_path)
		copy_path(stpcpy(end, " to "), c->new_path);
}

static size_t place_of(const struct file_call *c)
{
	return (size_t)c->process % CALLS_PROCESSES_MAX;
}

const struct past_call *calls_previous(const struct host_calls *h, const struct file_call *c)
{
	const struct past_call *own = &h->last[place_of(c)];

	return own->process == c->process ? own : &h->last[h->latest];
}

struct point_text calls_describe(const struct host_calls *h, const struct file_call *c, enum fault_moment moment, bool fails)
{
	const char *when = fails && moment == FAULT_BEFORE ? "instead of" : plan_moment_name[moment];
	const struct past_call *previous = calls_previous(h, c);
	char call[CALL_TEXT_BYTES];
	struct point_text text;

	describe_call(call, c);
	if (moment == FAULT_AFTER || !previous->id)
		snprintf(text.s, sizeof(text.s), "%s %s", when, call);
	else
		snprintf(text.s, sizeof(text.s), "%s %s, %s %s", calls_find_flush(h, previous->id) ? "during" : "after", previous->text,
			 when, call);
	return text;
}

struct point_text calls_describe_stall(const struct file_call *c, enum fault_moment moment)
{
	struct point_text text;
	char *end = text.s + sprintf(text.s, "%s %s%s", plan_moment_name[moment], c->caller->call_name, *c->path ? " " : "");

	end = copy_path(end, c->path);
	if (*c->new_path)
		end = copy_path(stpcpy(end, " to "), c->new_path);
	end += sprintf(end, ", in thread %d (", c->caller->thread);
	end = copy_path(end, c->caller->thread_name);
	sprintf(end, ") of process %d", c->process);
	return text;
}

/* --- Unflushed writes --- */

static void add_use(struct file_uses *list, const struct file_call *c)
{
	MUST_RESERVE(list->use, list->room, list->count + 1);
	list->use[list->count++] = (struct file_use){ must_strdup(c->path), c->id, c->at_ns };
}

static void remove_use(struct file_uses *list, size_t i)
{
	free(list->use[i].path);
	memmove(list->use + i, list->use + i + 1, (--list->count - i) * sizeof(*list->use));
}

/* Removes a file, or all files for an empty path, unless it was written after this call. */
static void remove_unflushed(struct host_calls *h, const char *path, uint64_t id)
{
	for (size_t i = h->unflushed.count; i-- > 0;) {
		if (h->unflushed.use[i].id > id || (*path && strcmp(h->unflushed.use[i].path, path) != 0))
			continue;
		remove_use(&h->unflushed, i);
		if (*path)
			return;
	}
}

static void add_write(struct host_calls *h, const struct file_call *c)
{
	remove_unflushed(h, c->path, c->id);
	if (h->unflushed.count == CALLS_UNFLUSHED_MAX)
		remove_use(&h->unflushed, 0);
	add_use(&h->unflushed, c);
}

static void add_rename(struct host_calls *h, const struct file_call *c)
{
	remove_unflushed(h, c->new_path, c->id);
	for (size_t i = 0; i < h->unflushed.count; i++) {
		char *old = h->unflushed.use[i].path;
		const char *rest = path_below(old, c->path);

		if (!rest)
			continue;
		h->unflushed.use[i].path = strcmp(rest, ".") != 0 ? path_of(c->new_path, rest) : must_strdup(c->new_path);
		free(old);
	}
}

void calls_add(struct host_calls *h, const struct file_call *c)
{
	struct past_call *last = &h->last[place_of(c)];

	h->last_ns[c->type] = c->at_ns;
	h->has_sent = c->type == FAULT_CALL_SEND;
	if (h->has_sent)
		return;
	h->latest = place_of(c);
	*last = (struct past_call){ .id = c->id, .process = c->process, .kind = c->kind };
	describe_call(last->text, c);
	if (c->type == FAULT_CALL_WRITE)
		add_write(h, c);
	else if (c->type == FAULT_CALL_FLUSH)
		add_use(&h->flushing, c);
	else if (c->type == FAULT_CALL_UNLINK)
		remove_unflushed(h, c->path, c->id);
	else if (c->type == FAULT_CALL_RENAME)
		add_rename(h, c);
}

bool calls_is_unflushed(const struct host_calls *h, const char *path)
{
	for (size_t i = h->unflushed.count; i-- > 0;)
		if (!strcmp(h->unflushed.use[i].path, path))
			return true;
	return false;
}

const struct file_use *calls_find_flush(const struct host_calls *h, uint64_t id)
{
	for (size_t i = 0; i < h->flushing.count; i++)
		if (h->flushing.use[i].id == id)
			return &h->flushing.use[i];
	return nullptr;
}

void calls_end_flush(struct host_calls *h, const struct file_use *flush, bool has_succeeded)
{
	if (has_succeeded)
		remove_unflushed(h, flush->path, flush->id);
	remove_use(&h->flushing, (size_t)(flush - h->flushing.use));
}

/* --- The end of the processes --- */

static void release_uses(struct file_uses *list)
{
	for (size_t i = 0; i < list->count; i++)
		free(list->use[i].path);
	free(list->use);
	*list = (struct file_uses){};
}

/* The next simtime numbers its calls from 1 again. */
void calls_forget_processes(struct host_calls *h)
{
	release_uses(&h->flushing);
	memset(h->last, 0, sizeof(h->last));
	h->has_sent = false;
	for (size_t i = 0; i < h->unflushed.count; i++)
		h->unflushed.use[i].id = 0;
}

void calls_release(struct host_calls *h)
{
	calls_forget_processes(h);
	release_uses(&h->unflushed);
}
