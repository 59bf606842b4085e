/* external_snapshot: the state of the program and of its sessions, written to a snapshot and loaded from one. */
#include "lib/json/scan.h"
#include "lib/node/external_inside.h"

#include <assert.h>
#include <sodium.h>

/* --- Snapshots --- */

void external_ask_snapshot(struct external *e)
{
	e->snapshots++;
	buf_puts(program_out(e->program), "{\"snapshot\":true}\n");
	external_ask(e, (struct waiting){ .kind = WAIT_SNAPSHOT });
}

void external_take_snapshot(struct external *e, struct wire_text value)
{
	struct wire_text state = external_texts_snapshot(&e->texts, value);

	e->snapshots--;
	if (e->snapshot != SNAPSHOT_ASKED || e->snapshots)
		return;         /* it was abandoned */
	if (!state.p) {
		e->snapshot = SNAPSHOT_NONE;
		return;
	}
	e->snapshot = SNAPSHOT_HERE;
	buf_puts(&e->snapshot_lines, "{\"state\":");
	buf_add(&e->snapshot_lines, state.p, state.len);
	buf_puts(&e->snapshot_lines, "}\n");
	sessions_sort(&e->sessions);
	sessions_write_head(&e->sessions, &e->snapshot_lines);
	for (const struct session *s = e->sessions.oldest; s; s = s->newer)
		session_write(&e->sessions, s, &e->snapshot_lines);
	external_texts_forget(&e->texts);
}

void external_snapshot_begin(void *m)
{
	struct external *e = m;

	assert(e->snapshot == SNAPSHOT_OFF);
	e->snapshot = SNAPSHOT_ASKED;
	/* One was asked for and abandoned, and no command came since: its answer is this one's. */
	if (e->queue.count && external_queue_last(&e->queue)->kind == WAIT_SNAPSHOT)
		return;
	external_ask_snapshot(e);
}

/* Whole lines. */
static void hand_out(struct buf *from, size_t bytes, struct buf *to)
{
	size_t at = bytes < from->len ? bytes : from->len - 1;
	const char *newline = memchr(from->at + at, '\n', from->len - at);

	assert(newline);
	at = (size_t)(newline + 1 - from->at);
	buf_add(to, from->at, at);
	buf_drop(from, at);
}

enum machine_more external_snapshot_next(void *m, size_t bytes, struct buf *lines)
{
	struct external *e = m;

	assert(e->snapshot != SNAPSHOT_OFF);
	if (e->snapshot == SNAPSHOT_ASKED)
		return MACHINE_WAIT;
	if (e->snapshot == SNAPSHOT_NONE) {
		e->snapshot = SNAPSHOT_OFF;
		return MACHINE_NONE;
	}
	hand_out(&e->snapshot_lines, bytes, lines);
	if (e->snapshot_lines.len)
		return MACHINE_MORE;
	buf_release(&e->snapshot_lines);
	e->snapshot = SNAPSHOT_OFF;
	return MACHINE_END;
}

void external_snapshot_abandon(void *m)
{
	struct external *e = m;

	buf_release(&e->snapshot_lines);
	e->snapshot = SNAPSHOT_OFF;
}

/* --- Loading --- */

void external_init_sessions(struct external *e)
{
	static const struct session_words words[] = {
		SESSION_WORDS(APPLY_OK, "\"result\":"),
		SESSION_WORDS(SESSION_TOO_LONG, ""),
		SESSION_WORDS(PASSED_OVER, "\"passed_over\":true"),
		{ { 0 }, { 0 } },
	};
	uint8_t seed[sizeof(e->sessions.seed)];

	randombytes_buf(seed, sizeof(seed));
	sessions_init(&e->sessions, words, seed);
}

void external_reset(void *m)
{
	struct external *e = m;

	if (e->asked) {
		program_stop(e->program, false);
		e->program = program_start(&e->options);
	}
	e->asked = e->hung = false;
	e->last_answered = 0;
	external_queue_clear(&e->queue);
	checks_forget(&e->checks);
	e->command_bytes = e->in_sessions = e->snapshots = 0;
	sessions_release(&e->sessions);
	external_init_sessions(e);
	buf_release(&e->restore);
	external_snapshot_abandon(e);
}

bool external_load(void *m, const char *line, size_t len)
{
	struct external *e = m;
	struct wire_text text = { line, len }, state;
	struct json_scan scan;
	uint64_t last;

	if (json_scan(&scan, line, len, NULL, 0, NULL))
		return false;
	state = external_texts_state(&e->texts, text);
	if (!state.p)
		return *line == '{' && session_load_line(&e->sessions, text, &last);
	if (e->restore.len)
		return false;
	buf_add(&e->restore, state.p, state.len);
	return true;
}

void external_loaded(void *m, uint64_t index)
{
	struct external *e = m;
	struct buf *out = program_out(e->program);

	if (!e->restore.len)
		program_die(e->program, "the snapshot holds no state for it: it is another machine's");
	buf_puts(out, "{\"restore\":");
	buf_add(out, e->restore.at, e->restore.len);
	buf_puts(out, ",\"index\":");
	buf_u64(out, index);
	buf_puts(out, "}\n");
	buf_release(&e->restore);
	program_restores(e->program);
	external_ask(e, (struct waiting){ .kind = WAIT_RESTORE });
}
