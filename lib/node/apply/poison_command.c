/*
 * poison_command: all nodes alike skip a command that the --machine program never answers.
 *
 * A program that hangs or crashes on a command does so on every node and at every start.  Two kinds of log entry, which
 * only the leader's runtime proposes, decide the fate of commands:
 *
 *     {"type":"answered","upto":7}         the program answered all commands up to 7: they are final
 *     {"type":"passed_over","index":8}     the program does not answer command 8: it takes effect on no node
 *
 * Rules:
 * 1. The first decision on a command counts: an `answered` command is never skipped.  A program that fails on such a
 *    command is slow or broken on this node alone, and the node exits.
 * 2. A client gets its reply only once the command is `answered`.  So no leader, past or present, has replied to a
 *    skipped command or to those after it, and they can be rolled back.
 * 3. A node that ran a skipped command, with or without an answer, restarts its program from the newest snapshot and
 *    replays the log without it.  A snapshot is taken only where all earlier commands are `answered`.
 * 4. A leader decides nothing until it has seen all decisions of earlier leaders: it first logs an `answered` that adds
 *    nothing, and waits for that to commit.  It waits in the same way after a `passed_over`.
 *
 * Only the log stores these decisions.  Entries are scanned when they commit, ahead of the program, so after a restart
 * a skipped command is not tried again.
 *
 * The start of a stored log may have commands without decisions: see poison_old.h.
 */
#include "lib/base/clock.h"
#include "lib/base/err.h"
#include "lib/node/apply/state.h"

#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>

enum {
	SCANS_PER_TURN = 8192,          /* entries */
	SILENT_ENTRIES_MAX = 4096,      /* without a decision; beyond that, assume that the log has none */
};

enum { TYPE, UPTO, INDEX, NODE };       /* fields of an entry */

static bool runs_program(const struct apply *a)
{
	return a->env->options->machine != nullptr;
}

static bool has_version_3(const struct apply *a)
{
	return a->machine->has_version_3 && a->machine->has_version_3(a->machine_state);
}

/* --- Decisions in the log --- */

bool poison_is_skipped(const struct apply *a, uint64_t index)
{
	for (size_t i = 0; i < a->poison.skipped_count; i++)
		if (a->poison.skipped[i] == index)
			return true;
	return false;
}

/* The program restarts from the newest snapshot and replays the log from there. */
static void roll_back(struct apply *a)
{
	struct poison *poison = &a->poison;

	queue_release(&poison->held_replies);
	poison->stuck = poison->old.timeouts = 0;
	poison->failure.crashed = poison->failure.restart = false;
	snapshot_roll_back(a);
}

static void skip(struct apply *a, uint64_t index)
{
	struct poison *poison = &a->poison;
	size_t kept = 0;

	if (index <= poison->final || index > poison->scanned || poison_is_skipped(a, index))
		return;
	for (size_t i = 0; i < poison->skipped_count; i++)
		if (poison->skipped[i] > a->snapshots.index)
			poison->skipped[kept++] = poison->skipped[i];
	MUST_RESERVE(poison->skipped, poison->skipped_room, kept + 1);
	poison->skipped[kept] = index;
	poison->skipped_count = kept + 1;
	a->hooks->command_skipped(a->env->node, index);
	if (a->submitted < index && !poison->stuck)
		return;                 /* not tried here, as after a restart */
	warn("skipping command %" PRIu64 ": the state machine hangs or crashes on it", index);
	roll_back(a);
}

static void scan_entry(struct apply *a, uint64_t index, struct wire_text text)
{
	struct poison *poison = &a->poison;
	struct wire_value field[4];
	uint64_t number;

	if (!machine_entry_is_object(text)) {
		if (!poison->last_decision)
			poison->last_decision = index;
		return;
	}
	wire_body(WIRE_NAMES("type", "upto", "index", "node"), text, field);
	if (wire_is(&field[TYPE], "apply")) {
		poison->last_command = index;
		if (!poison->last_decision)
			poison->old.last = index;
	} else if (wire_is(&field[TYPE], "answered") && wire_u64(&field[UPTO], &number)) {
		poison->last_decision = index;
		/* A decision covers only earlier entries.  Otherwise uncommitted ones could be submitted. */
		poison->final = later(poison->final, earlier(number, index - 1));
	} else if (wire_is(&field[TYPE], "passed_over") && wire_u64(&field[INDEX], &number)) {
		poison->last_decision = index;
		skip(a, number);
	} else if (wire_is(&field[TYPE], "stuck") && wire_u64(&field[INDEX], &number)) {
		if (wire_is(&field[NODE], a->env->id))
			poison->old.stuck_here = number;
		else
			poison->old.stuck_elsewhere = number;
	}
}

static void report_final_replies(struct apply *a)
{
	struct queue *held = &a->poison.held_replies;
	struct waiting *w;

	while ((w = queue_front(held)) && w->key <= a->poison.final) {
		a->hooks->reply_ready(a->env->node, w->key, 0, waiting_body(w));
		queue_pop(held);
	}
}

void poison_scan(struct apply *a)
{
	struct poison *poison = &a->poison;
	bool cannot_reply;

	if (!runs_program(a)) {
		poison->scanned = a->view->commit;
		return;
	}
	for (int budget = SCANS_PER_TURN; budget && poison->scanned < a->view->commit; budget--) {
		uint64_t index = poison->scanned + 1;

		scan_entry(a, index, storage_entry(a->storage, index));
		poison->scanned = index;
	}
	/* A program that has crashed, or hangs in lockstep, gets one more try if others have the answer. */
	cannot_reply = a->env->options->lockstep || poison->failure.crashed;
	if (poison->failure.restart || (cannot_reply && poison->stuck && poison->stuck <= poison->final))
		roll_back(a);
	report_final_replies(a);
}

void poison_reset(struct apply *a, uint64_t index)
{
	struct poison *poison = &a->poison;

	queue_release(&poison->held_replies);
	poison->skipped_count = 0;
	poison->stuck = 0;
	poison->scanned = poison->last_command = poison->final = index; /* later entries are scanned again */
	poison->last_decision = has_version_3(a) ? index : 0;
	poison->old = (struct poison_old){ .timeouts = poison->old.timeouts };
	poison->failure = (struct poison_failure){};
}

void poison_release(struct apply *a)
{
	queue_release(&a->poison.held_replies);
	free(a->poison.skipped);
}

/* --- The program's replies and failures --- */

void poison_report_reply(struct apply *a, uint64_t index, struct wire_text fields)
{
	a->poison.old.timeouts = 0;
	if (!runs_program(a) || index <= a->poison.final)
		a->hooks->reply_ready(a->env->node, index, 0, fields);
	else if (a->hooks->any_write_waits(a->env->node))
		queue_push(&a->poison.held_replies, index, &(struct origin){ .src = TEXT("") }, fields);
}

bool apply_machine_hangs(struct apply *a, uint64_t index)
{
	if (index <= a->poison.final)
		return false;
	if (poison_old_extends_timeout(a, index))
		return true;
	a->poison.stuck = index;
	/* In lockstep the machine is not polled again, so the command counts as not submitted. */
	if (a->env->real_time)
		env_wake(a->env);
	else
		a->submitted = index - 1;
	return true;
}

enum machine_verdict apply_machine_failed(struct apply *a, uint64_t index)
{
	struct poison_failure *failure = &a->poison.failure;

	if (index <= a->poison.final) {
		warn("the state machine failed at or after command %" PRIu64 ", which can no longer be skipped", index);
		return MACHINE_FATAL;
	}
	a->poison.stuck = index;
	a->submitted = a->applied;
	failure->crashed = true;
	failure->restart = poison_old_retries(a, index);
	env_repeat_turn(a->env);
	env_wake(a->env);
	return failure->restart ? MACHINE_RETRIES : MACHINE_WAITS;
}

bool apply_is_stuck(const struct apply *a)
{
	return a->poison.stuck != 0;
}

/* --- Deciding --- */

/* Closes the object and proposes it.  Returns its index, or 0 if it was refused and must be proposed again. */
static uint64_t propose(struct apply *a, struct buf *text)
{
	uint64_t index;

	buf_putc(text, '}');
	index = consensus_propose(a->consensus, &(struct wire_text){ text->at, text->len }, 1);
	buf_release(text);
	return index;
}

/* Proposes `answered`, with checks for the newly answered commands: those from after + 1 to `upto`. */
static uint64_t propose_answered(struct apply *a, uint64_t after, uint64_t upto)
{
	struct buf text = {};

	assert(after <= upto);
	buf_printf(&text, "{\"type\":\"answered\",\"upto\":%" PRIu64, upto);
	a->machine->put_checks(a->machine_state, after, upto, &text);
	return propose(a, &text);
}

/* The leader decides nothing more until this entry is committed. */
static void propose_verdict(struct apply *a, bool skips)
{
	struct buf text = {};
	uint64_t index;

	buf_printf(&text, "{\"type\":\"%s\",\"index\":%" PRIu64, skips ? "passed_over" : "stuck", a->poison.stuck);
	if (!skips) {
		buf_puts(&text, ",\"node\":");
		wire_put_string(&text, a->env->id, a->env->id_len);
	}
	index = propose(a, &text);
	if (index)
		a->poison.barrier = index;
}

/* Skips the command, unless a client may have its reply and another node's program may still answer it. */
static void decide_stuck(struct apply *a)
{
	enum poison_verdict verdict = poison_old_decide(a, a->poison.stuck);

	if (verdict != POISON_WAIT)
		propose_verdict(a, verdict == POISON_SKIP);
}

/* Rule 4.  Returns false if the protocol refuses the entry. */
static bool start_deciding(struct apply *a)
{
	struct poison *poison = &a->poison;
	uint64_t index = propose_answered(a, poison->final, poison->final);

	if (!index)
		return false;
	poison->deciding_epoch = a->view->epoch;
	poison->barrier = index;
	poison->proposed_final = poison->final;
	poison->old.transfers = 0;
	return true;
}

void poison_decide(struct apply *a)
{
	struct poison *poison = &a->poison;
	uint64_t replied = earlier(a->applied, poison->last_command);

	if (!runs_program(a) || poison->failure.restart)
		return;
	/* A late answer would be late at each replay too, so it counts only if a client may have it. */
	if (poison->stuck && !poison->failure.crashed && a->applied >= poison->stuck &&
	    (poison->stuck <= poison->final || poison->stuck <= poison->old.last || !has_version_3(a)))
		poison->stuck = 0;
	if ((!poison->stuck && replied <= poison->final) || !view_can_propose(a->view))
		return;
	if (poison->deciding_epoch != a->view->epoch && !start_deciding(a))
		return;
	if (poison->scanned < poison->barrier)
		return;
	if (poison->stuck)
		decide_stuck(a);
	else if (replied > poison->proposed_final && propose_answered(a, poison->proposed_final, replied))
		poison->proposed_final = replied;
}

/* --- Limits on submitting and on snapshots --- */

/* In lockstep, a hung program has received more than `submitted` shows, and may still execute it. */
bool poison_state_is_final(const struct apply *a)
{
	const struct poison *poison = &a->poison;

	return !runs_program(a) || (!poison->stuck && poison->final >= earlier(a->submitted, poison->last_command));
}

bool poison_expects_decision(const struct apply *a)
{
	const struct poison *poison = &a->poison;

	return !poison_state_is_final(a) &&
	       poison->scanned - later(poison->last_decision, poison->final) < SILENT_ENTRIES_MAX;
}

/* A program that reads ahead could crash on a new command before it answers a final one, which is fatal. */
uint64_t poison_submit_limit(const struct apply *a)
{
	return a->applied < a->poison.final ? a->poison.final : a->poison.scanned;
}
