/* multi: MULTI, EXEC, DISCARD and UNWATCH.  session.c queues the commands in between, and step.c runs WATCH. */
#include "cmd/kv-redis/commands/script/scripts.h"
#include "cmd/kv-redis/protocol/allowance.h"

#include <stdlib.h>

void redis_multi_end(struct call_state *state)
{
	state->multi = (struct call_multi){};
	state->watching = state->watch_failed = false;
}

void redis_multi(struct call *c)
{
	if (c->state->multi.open) {
		resp_put_error(c->out, "ERR MULTI calls can not be nested");
		return;
	}
	c->state->multi = (struct call_multi){ .open = true, .first = c->state->next };
	resp_put_status(c->out, "OK");
}

void redis_discard(struct call *c)
{
	if (!c->state->multi.open) {
		resp_put_error(c->out, "ERR DISCARD without MULTI");
		return;
	}
	redis_multi_end(c->state);
	resp_put_status(c->out, "OK");
}

void redis_watch_in_multi(struct call *c)
{
	resp_put_error(c->out, "ERR WATCH inside MULTI is not allowed");
}

void redis_unwatch(struct call *c)
{
	c->state->watching = c->state->watch_failed = false;
	resp_put_status(c->out, "OK");
}

static bool is_discarded(struct call *c)
{
	return call_reply_is_too_long(c) || c->scripts->progress.abort;
}

static void run_queue(const struct call *exec, struct call_multi multi)
{
	struct resp_arguments arguments = {};
	char error[CALL_ERROR_BYTES];
	struct call c = *exec;

	c.context = CALL_IN_EXEC;
	resp_put_array(c.out, multi.count);
	for (size_t offset = multi.first, left = multi.count; left && !is_discarded(&c); ) {
		size_t reply_bytes = c.out->len;

		offset = resp_read(c.parser, offset, &arguments);
		c.argv = arguments.at;
		c.argc = arguments.count;
		/* A queued SELECT can make a key too long. */
		if (!call_resolve(&c, error))
			call_refuse(&c, "%s", error);
		else if (c.command->flags & CALL_UNQUEUED)
			continue;
		else
			c.command->run(&c);
		/* The next reply may be as long. */
		allowance_take(c.out->len - reply_bytes);
		left--;
	}
	free(arguments.at);
}

/* Returns false if a watched key is known to have changed.  Otherwise the commit checks the keys. */
static bool guard_watched_keys(struct call *c)
{
	if (c->state->watch_failed)
		return false;
	if (!c->state->watching)
		return true;
	if (c->watches->broken || watch_set_is_changed(c->watches, c->view))
		return false;
	view_guard(c->view, c->watches, c->watches->count);
	return true;
}

void redis_exec(struct call *c)
{
	if (!c->state->multi.open) {
		resp_put_error(c->out, "ERR EXEC without MULTI");
		return;
	}
	if (c->state->multi.failed)
		resp_put_error(c->out, "EXECABORT Transaction discarded because of previous errors.");
	else if (guard_watched_keys(c))
		run_queue(c, c->state->multi);
	else
		resp_put_null_array(c->out, c->state->protocol);
	redis_multi_end(c->state);
}
