/* The fields that tie a fault of a plan to a call. */
#include "lib/format/plan/inside.h"
#include "lib/core/fault/aimed.h"

#include <fnmatch.h>

const char *const plan_moment_name[FAULT_MOMENTS] = { "before", "during", "after" };
const char *const plan_call_name[FAULT_CALLS] = {
	[FAULT_CALL_WRITE] = "write", [FAULT_CALL_FLUSH] = "flush", [FAULT_CALL_CREATE] = "create",
	[FAULT_CALL_RENAME] = "rename", [FAULT_CALL_UNLINK] = "unlink", [FAULT_CALL_TRUNCATE] = "truncate",
	[FAULT_CALL_SEND] = "send", [FAULT_CALL_MODE] = "chmod", [FAULT_CALL_READ] = "read", [FAULT_CALL_OPEN] = "open",
	[FAULT_CALL_CLOSE] = "close", [FAULT_CALL_STAT] = "stat", [FAULT_CALL_SEEK] = "seek", [FAULT_CALL_LOCK] = "lock",
	[FAULT_CALL_MAP] = "map", [FAULT_CALL_UNMAP] = "unmap", [FAULT_CALL_WAIT] = "wait", [FAULT_CALL_WAKE] = "wake",
	[FAULT_CALL_SPAWN] = "spawn",
};

static int parse_call(struct fault_order *o, enum fault_moment moment, struct wire_text value, struct plan_error *e)
{
	const bool is_stall = o->kind == FAULT_ORDER_STALL;
	struct fault_trigger *t = &o->trigger;

	if (t->call)
		return plan_wrong(e, "a fault can have only one of before, during and after");
	t->moment = moment;
	for (enum fault_call call = FAULT_CALL_WRITE; call <= (is_stall ? FAULT_CALL_SPAWN : FAULT_CALL_SEND); call++)
		if (wire_text_is(value, plan_call_name[call]))
			t->call = call;
	if (t->call)
		return 0;
	if (is_stall)
		return plan_wrong(e, "%s '%.*s': must be read, write, flush, open, create, close, stat, seek, lock, map, unmap, rename, "
				  "unlink, truncate, chmod, send, wait, wake or spawn", plan_moment_name[moment], SHOWN(value));
	return plan_wrong(e, "%s '%.*s': must be write, flush, create, rename, unlink, truncate or send", plan_moment_name[moment],
			  SHOWN(value));
}

int plan_copy_text(char *to, size_t bytes_max, const char *name, struct wire_text value, struct plan_error *e)
{
	if (!value.len || value.len > bytes_max)
		return plan_wrong(e, "%s '%.*s': must have 1 to %zu bytes", name, SHOWN(value), bytes_max);
	memcpy(to, value.p, value.len);
	to[value.len] = '\0';
	return 0;
}

int plan_trigger_field(struct fault_order *o, const char *name, struct wire_text value, struct plan_error *e)
{
	struct fault_trigger *t = &o->trigger;

	for (enum fault_moment moment = FAULT_BEFORE; moment < FAULT_MOMENTS; moment++)
		if (!strcmp(name, plan_moment_name[moment]))
			return parse_call(o, moment, value, e);
	if (!strcmp(name, "file"))
		return plan_copy_text(t->file, FAULT_FILE_BYTES_MAX, name, value, e);
	return plan_copy_text(t->host, FAULT_HOST_BYTES_MAX, name, value, e);
}

static int check_stall(const struct fault_order *o, struct plan_error *e)
{
	if (o->trigger.call && o->trigger.call != FAULT_CALL_ANY && !o->stall_ns)
		return plan_wrong(e, "delay is missing: the time for which the thread stalls, as \"20ms\"");
	if (o->trigger.skipped && !fault_is_single_stall(o))
		return plan_wrong(e, "nth selects a single call: it needs before or after, and excludes for");
	return 0;
}

int plan_trigger_check(const struct fault_order *o, struct plan_error *e)
{
	const struct fault_trigger *t = &o->trigger;

	if (o->kind == FAULT_ORDER_STALL)
		return check_stall(o, e);
	if (t->call == FAULT_CALL_SEND && t->moment != FAULT_AFTER)
		return plan_wrong(e, "%s 'send': a fault can start only after a send", plan_moment_name[t->moment]);
	if (!fault_is_single_error(o))
		return 0;
	if (t->call == FAULT_CALL_SEND)
		return plan_wrong(e, "a disk error cannot fail a send: add the field for, to start a lasting fault");
	if (o->disk.delay_ns || (o->disk.only_flush && t->call != FAULT_CALL_FLUSH) || *t->host)
		return plan_wrong(e, "the error of a single call takes no delay, only or host: add the field for, to start a lasting fault");
	return 0;
}

void plan_print_text(struct buf *b, const char *name, const char *text)
{
	if (!*text)
		return;
	buf_printf(b, ",\"%s\":", name);
	wire_put_string(b, text, strlen(text));
}

void plan_trigger_print(struct buf *b, const struct fault_trigger *t)
{
	if (t->call != FAULT_CALL_ANY)
		plan_print_text(b, plan_moment_name[t->moment], plan_call_name[t->call]);
	plan_print_text(b, "file", t->file);
	if (t->skipped)
		buf_printf(b, ",\"nth\":%ju", (uintmax_t)t->skipped + 1);
	plan_print_text(b, "host", t->host);
}

bool plan_file_matches(const char *pattern, const char *path)
{
	if (!strncmp(pattern, "./", 2))
		return !fnmatch(pattern + 2, path, 0);
	for (; *path; path += *path == '/') {
		if (!fnmatch(pattern, path, 0))
			return true;
		path = strchrnul(path, '/');
	}
	return false;
}
