/* session: see session.h */
#include "cmd/kv-redis/commands/session.h"
#include "lib/base/err.h"
#include "cmd/kv-redis/commands/listing.h"
#include "cmd/kv-redis/commands/script/scripts.h"
#include "cmd/kv-redis/protocol/allowance.h"

#include <assert.h>
#include <stdlib.h>

enum { KEPT_BYTES = 8 << 10, KEPT_ARGUMENTS = 256 };

static const char REFUSED[] = "TRYAGAIN the command was not executed: an earlier command of this connection failed";

/* One command can have 16 MiB of these, so all sessions share them. */
static struct resp_arguments arguments;

void redis_session_init(struct redis_session *s, uint64_t id, struct call_statistics *statistics, struct scripts *scripts)
{
	*s = (struct redis_session){ .id = id, .statistics = statistics, .scripts = scripts, .state.protocol = 2 };
}

void redis_session_release(struct redis_session *s)
{
	resp_release(&s->parser);
	watch_set_clear(&s->watches);
	listing_free(s->listing);
	buf_release(&s->replies);
}

size_t redis_session_bytes(const struct redis_session *s)
{
	return s->parser.queue.len + s->parser.line.len + s->watches.text.len + listing_bytes(s->listing) +
	       s->replies.len + s->subscriber.bytes;
}

static size_t spare(const struct buf *b)
{
	return b->room - b->len;
}

size_t redis_session_spare_bytes(const struct redis_session *s)
{
	return spare(&s->parser.queue) + spare(&s->parser.line) + spare(&s->replies);
}

/* A sixteenth stays free, so that a growing buffer is not copied for each addition. */
static void shrink(struct buf *b)
{
	if (!b->len)
		buf_release(b);
	else if (spare(b) > b->len / 8)
		buf_resize(b, b->len + b->len / 16);
}

void redis_session_shrink(struct redis_session *s)
{
	shrink(&s->parser.queue);
	shrink(&s->parser.line);
	shrink(&s->replies);
}

size_t redis_session_pending(const struct redis_session *s)
{
	return s->state.quit ? 0 : s->parser.commands - s->state.executed;
}

void redis_session_refuse_received(struct redis_session *s)
{
	s->refused_until = s->parser.commands;
}

bool redis_session_outlasts_outage(const struct redis_session *s, const struct call *c)
{
	return c->command->flags & CALL_SUBSCRIPTION && !s->input_ended;
}

void redis_session_push(struct redis_session *s, struct wire_text message)
{
	size_t tentative = s->replies.len - s->final_bytes;
	char *place = buf_room(&s->replies, message.len) - tentative;

	if (tentative)
		memmove(place + message.len, place, tentative);
	memcpy(place, message.p, message.len);
	s->replies.len += message.len;
	s->final_bytes += message.len;
}

void redis_session_sent(struct redis_session *s, size_t bytes)
{
	assert(bytes <= s->final_bytes);
	buf_drop(&s->replies, bytes);
	s->final_bytes -= bytes;
	if (!s->replies.len)
		buf_clear(&s->replies, KEPT_BYTES);
}

/* --- One command --- */

/* Reads the draft's next command.  Returns the offset after it. */
static size_t peek(struct redis_session *s, struct call *c)
{
	size_t end = resp_read(&s->parser, s->draft.next, &arguments);

	*c = (struct call){
		.argv = arguments.at, .argc = arguments.count, .state = &s->draft, .out = &s->replies,
		.reply_start = s->replies.len, .client_id = s->id, .parser = &s->parser, .watches = &s->watches,
		.statistics = s->statistics, .scripts = s->scripts,
	};
	return end;
}

static void advance(struct redis_session *s, size_t end)
{
	s->draft.next = end;
	s->draft.executed++;
}

static bool is_exec(const struct call *c)
{
	return c->command && c->command->run == redis_exec;
}

static bool is_refused(const struct redis_session *s)
{
	return s->draft.executed < s->refused_until;
}

/* Returns the flags for the work that the command does now.  In a MULTI, the EXEC does all the work. */
static unsigned effective_flags(const struct call *c)
{
	const struct call_multi *multi = &c->state->multi;

	/* No run can undo the end of a subscription. */
	if (c->state->is_subscribed && c->command->run == redis_reset)
		return CALL_STEPPED;
	if (!multi->open)
		return c->command->flags;
	return is_exec(c) && !multi->failed ? multi->flags | CALL_READS : 0;
}

/* Returns an upper bound of the command's store operations, apart from those for timers and undeclared keys. */
static size_t count_operations(const struct call *c)
{
	const struct redis_command *command = c->command;
	size_t keys;

	if (is_exec(c))
		return c->state->multi.operations + c->watches->count;
	if (command->flags & CALL_SCRIPT_KEYS)
		return 2 * call_script_keys(c->argv, c->argc);
	if (!command->first_key)
		return 0;
	keys = (call_keys_end(command, c->argc) - 1) / (size_t)command->key_step;
	return command->flags & CALL_READS && command->flags & CALL_WRITES ? 2 * keys : keys;
}

static void reject(struct call *c, const char *why)
{
	if (is_exec(c)) {
		resp_put_error(c->out, "EXECABORT Transaction discarded because of: %s", why);
		redis_multi_end(c->state);
		return;
	}
	resp_put_error(c->out, "ERR %s", why);
	c->state->multi.failed = c->state->multi.open;
	c->state->watch_failed |= call_is_watch(c) && c->argc > 1;
}

static void enqueue(struct call *c)
{
	struct call_multi *multi = &c->state->multi;

	if (c->command->flags & CALL_STEPPED) {
		resp_put_error(c->out, "ERR Command not allowed inside a transaction: '%s' is not atomic", c->command->name);
		multi->failed = true;
		return;
	}
	if (!multi->failed && c->state->next - multi->first > REDIS_MULTI_BYTES_MAX) {
		resp_put_error(c->out, "ERR the commands of a transaction have at most %d MiB", REDIS_MULTI_BYTES_MAX >> 20);
		multi->failed = true;
		return;
	}
	multi->count++;
	multi->operations += count_operations(c);
	multi->flags |= c->command->flags;
	resp_put_status(c->out, "QUEUED");
}

/* Replies with an error in place of a command that needs the store. */
static void fail(struct call *c, const char *error)
{
	resp_put_error(c->out, "%s", error);
	if (is_exec(c))
		redis_multi_end(c->state);
	c->state->watch_failed |= call_is_watch(c);
}

/* --- Runs --- */

/* One operation is reserved for the turn. */
static bool fits(const struct redis_run *run, const struct call *c)
{
	const struct view *view = run->view;

	if (!view || progress_ends_round(&c->scripts->progress) || allowance_is_exceeded())
		return false;
	return !view->operations || view->operations + count_operations(c) < run->operations_max;
}

static void execute(struct redis_session *s, struct redis_run *run, struct call *c, unsigned flags)
{
	c->view = run->view;
	c->command->run(c);
	if (!(flags & CALL_USES_STORE))
		return;
	run->store_commands++;
	run->may_have_changed |= flags & CALL_WRITES;
	if (s->scripts->progress.abort && !s->scripts->progress.run.is_stale) {
		s->aborted.number = s->draft.executed - 1;
		free(s->aborted.error);
		s->aborted.error = must_strdup(s->scripts->progress.abort);
	}
}

/* A round always stops here.  Its runs must agree, and the verdict can expire between them. */
static bool must_await_health(struct redis_session *s, const struct redis_run *run, const struct call *c)
{
	return redis_info_needs_health(c) && (run->view || !health_is_known(&s->statistics->health));
}

/* Returns false if the command must wait for another run. */
static bool run_next(struct redis_session *s, struct redis_run *run)
{
	char why[CALL_ERROR_BYTES];
	const char *error = nullptr;
	struct call c;
	size_t end = peek(s, &c);
	bool is_valid = call_resolve(&c, why);
	unsigned flags = is_valid ? effective_flags(&c) : 0;

	if (flags & CALL_USES_STORE && is_refused(s) && !redis_session_outlasts_outage(s, &c))
		error = REFUSED;
	else if (s->aborted.error && s->aborted.number == s->draft.executed)
		error = s->aborted.error;
	else if (flags & run->error_flags && !(flags & CALL_STEPPED))
		error = run->error;
	s->is_at_step = !error && flags & CALL_STEPPED;
	s->awaits_health = is_valid && c.command->run == redis_info && must_await_health(s, run, &c);
	if (s->is_at_step || s->awaits_health || (!error && flags & CALL_USES_STORE && !fits(run, &c)))
		return false;

	advance(s, end);
	if (!is_valid) {
		reject(&c, why);
	} else if (error) {
		fail(&c, error);
	} else if (s->draft.multi.open && !(c.command->flags & CALL_UNQUEUED)) {
		enqueue(&c);
	} else {
		execute(s, run, &c, flags);
	}
	return true;
}

static void begin_run(struct redis_session *s)
{
	s->draft = s->state;
	s->replies.len = s->final_bytes;
}

void redis_session_run(struct redis_session *s, struct redis_run *run)
{
	begin_run(s);
	s->is_at_step = s->awaits_health = false;
	while (run->commands < run->commands_max && run->input_bytes < run->input_bytes_max &&
	       run->reply_bytes < run->reply_bytes_max && s->draft.next < s->parser.complete && !s->draft.quit &&
	       run_next(s, run)) {
		run->commands++;
		run->input_bytes = s->draft.next - s->state.next;
		run->reply_bytes = s->replies.len - s->final_bytes;
	}
}

bool redis_session_begin_direct(struct redis_session *s)
{
	begin_run(s);
	return !s->draft.multi.open && !s->draft.is_subscribed && !is_refused(s);
}

const struct resp_arguments *redis_session_take(struct redis_session *s)
{
	advance(s, resp_read(&s->parser, s->draft.next, &arguments));
	return &arguments;
}

void redis_session_begin_step(struct redis_session *s, struct call *c)
{
	char why[CALL_ERROR_BYTES];
	bool is_valid;

	assert(s->is_at_step);
	begin_run(s);
	advance(s, peek(s, c));
	is_valid = call_resolve(c, why);
	assert(is_valid && effective_flags(c) & CALL_STEPPED);
}

void redis_session_accept(struct redis_session *s)
{
	struct call_state *state = &s->state;
	size_t needed;

	s->statistics->commands += s->draft.executed - state->executed;
	*state = s->draft;
	free(s->aborted.error);
	s->aborted.error = nullptr;
	s->final_bytes = s->replies.len;
	if (!state->watching)
		watch_set_clear(&s->watches);
	needed = state->multi.open && !state->multi.failed ? state->multi.first : state->next;
	resp_drop(&s->parser, needed);
	state->next -= needed;
	state->multi.first = 0;
	if (arguments.room > KEPT_ARGUMENTS) {
		free(arguments.at);
		arguments = (struct resp_arguments){};
	}
}
