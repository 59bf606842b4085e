/*
 * passed: all nodes alike skip ("pass over") a command that the --machine program never answers.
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
 * A log of release 0.1.0 has neither entry, yet clients got replies.  So skipping needs more evidence if neither such
 * an entry nor the version 3 mark precedes the command, and no client waits for it here.  The command gets several
 * timeouts, or a second try after a crash.  Then the leader logs
 *
 *     {"type":"stuck","index":8,"node":"n1"}
 *
 * and transfers its leadership.  The next leader has an answer, or skips the command because it has failed on two
 * nodes.
 */
#include "lib/base/err.h"
#include "lib/node/inside.h"

#include <inttypes.h>
#include <stdlib.h>

enum {
	LOOKS_A_TURN = 8192,            /* entries scanned per turn */
	OLD_PATIENCE = 4,               /* times --machine-timeout */
	HAND_OVER_ATTEMPTS = 8,         /* after these, assume that no other voter can lead */
	SILENT_ENTRIES_MAX = 4096,      /* without a decision; beyond that, assume that an older release leads */
};

enum { TYPE, UPTO, INDEX, NODE };       /* fields of an entry */

/* --- Decisions in the log --- */

static bool is_passed(const struct node *n, uint64_t index)
{
	for (size_t i = 0; i < n->passed_count; i++)
		if (n->passed[i] == index)
			return true;
	return false;
}

/* Rolls back: the program restarts from the newest snapshot and replays the log from there. */
static void roll_back(struct node *n)
{
	queue_release(&n->untold);
	n->stuck = n->hangs = 0;
	n->failure.failed = n->failure.retry = false;
	node_snapshot_again(n);
}

static void pass_over(struct node *n, uint64_t index)
{
	size_t kept = 0;

	if (index <= n->answered || index > n->looked || is_passed(n, index))
		return;
	for (size_t i = 0; i < n->passed_count; i++)
		if (n->passed[i] > n->snapshot_index)
			n->passed[kept++] = n->passed[i];
	MUST_RESERVE(n->passed, n->passed_room, kept + 1);
	n->passed[kept] = index;
	n->passed_count = kept + 1;
	request_passed_over(n, index);
	if (n->given < index && !n->stuck)
		return;                 /* not tried here, as after a restart */
	warn("the machine does not answer command %" PRIu64 ": it is passed over", index);
	roll_back(n);
}

static void tell(struct node *n)
{
	struct waiting *w;

	while ((w = queue_front(&n->untold)) && w->key <= n->answered) {
		request_applied(n, w->key, waiting_body(w));
		queue_pop(&n->untold);
	}
}

static void look_at(struct node *n, uint64_t index, struct wire_text text)
{
	struct wire_value field[4];
	uint64_t number;

	if (!machine_entry_is_object(text)) {
		if (!n->decided)
			n->decided = index;
		return;
	}
	wire_body(WIRE_NAMES("type", "upto", "index", "node"), text, field);
	if (wire_is(&field[TYPE], "apply")) {
		n->last_command = index;
		if (!n->decided)
			n->undecided = index;
	} else if (wire_is(&field[TYPE], "answered") && wire_u64(&field[UPTO], &number)) {
		n->decided = index;
		if (number > n->answered)
			n->answered = number;
	} else if (wire_is(&field[TYPE], "passed_over") && wire_u64(&field[INDEX], &number)) {
		n->decided = index;
		pass_over(n, number);
	} else if (wire_is(&field[TYPE], "stuck") && wire_u64(&field[INDEX], &number)) {
		if (wire_is(&field[NODE], n->id))
			n->failure.own = number;
		else
			n->failure.other = number;
	}
}

bool passed_apply(struct node *n, uint64_t index)
{
	struct wire_text command = node_entry(n, index);

	checksum_add(n, index, command);
	if (is_passed(n, index))
		return n->machine->pass_over(n->m, index, command, &n->answer);
	return n->machine->apply(n->m, index, command, &n->answer);
}

void passed_look(struct node *n)
{
	if (!n->options->machine) {
		n->looked = n->commit;
		return;
	}
	for (int budget = LOOKS_A_TURN; budget && n->looked < n->commit; budget--) {
		uint64_t index = n->looked + 1;

		look_at(n, index, node_entry(n, index));
		n->looked = index;
	}
	/* A program that has failed, or hangs in lockstep, gets one more try if others have the answer. */
	if (n->failure.retry || ((n->options->lockstep || n->failure.failed) && n->stuck && n->stuck <= n->answered))
		roll_back(n);
	tell(n);
	if (n->commit)
		node_snapshot_turn(n);  /* before the program gets more commands, which would be undecided */
}

void passed_loaded(struct node *n, uint64_t index)
{
	queue_release(&n->untold);
	n->passed_count = 0;
	n->stuck = 0;
	n->looked = n->last_command = n->answered = index;      /* later entries are scanned again */
	n->decided = n->machine == &external_machine && external_machine_has_version_3(n->m) ? index : 0;
	n->undecided = 0;
	n->failure = (struct machine_failure){ 0 };
}

/* --- Answers --- */

void passed_applied(struct node *n, uint64_t index, struct wire_text inside)
{
	n->hangs = 0;
	if (!n->options->machine || index <= n->answered)
		request_applied(n, index, inside);
	else if (n->pending.count)
		queue_push(&n->untold, index, &(struct origin){ .src = TEXT("") }, inside);
}

/* True if a client may have a reply to this command although the log does not record that. */
static bool may_have_reply(struct node *n, uint64_t index)
{
	return index <= n->undecided && !request_waits(n, index);
}

bool node_hangs(struct node *n, uint64_t index)
{
	if (index <= n->answered)
		return false;
	if (n->loop && may_have_reply(n, index) && ++n->hangs < OLD_PATIENCE)
		return true;
	n->stuck = index;
	if (n->loop)
		loop_again(n);
	else
		n->given = index - 1;
	return true;
}

enum machine_verdict node_failed(struct node *n, uint64_t index)
{
	struct machine_failure *f = &n->failure;

	if (index <= n->answered) {
		warn("the machine failed at or after command %" PRIu64 ", which can no longer be skipped", index);
		return MACHINE_FATAL;
	}
	n->stuck = index;
	n->given = n->applied;
	f->failed = true;
	f->retry = may_have_reply(n, index) && f->retried != index;
	if (f->retry)
		f->retried = index;
	n->again = true;
	if (n->loop)
		loop_again(n);
	return f->retry ? MACHINE_RETRIES : MACHINE_WAITS;
}

/* --- Deciding --- */

/* Closes the object and proposes it.  Returns its index, or 0 if it was refused and must be proposed again. */
static uint64_t propose(struct node *n, struct buf *text)
{
	uint64_t index;

	buf_putc(text, '}');
	index = driver_propose(n, &(struct wire_text){ text->at, text->len }, 1);
	buf_release(text);
	return index;
}

/* Proposes `answered`, with checks for the newly answered commands: those from after + 1 to `upto`. */
static uint64_t say_answered(struct node *n, uint64_t after, uint64_t upto)
{
	struct buf text = { 0 };

	buf_printf(&text, "{\"type\":\"answered\",\"upto\":%" PRIu64, upto);
	n->machine->put_checks(n->m, after, upto, &text);
	return propose(n, &text);
}

/* The leader decides nothing more until this entry is committed. */
static void say_verdict(struct node *n, bool is_final)
{
	struct buf text = { 0 };
	uint64_t index;

	buf_printf(&text, "{\"type\":\"%s\",\"index\":%" PRIu64, is_final ? "passed_over" : "stuck", n->stuck);
	if (!is_final) {
		buf_puts(&text, ",\"node\":");
		wire_put_string(&text, n->id, n->id_len);
	}
	index = propose(n, &text);
	if (index)
		n->decides_after = index;
}

static bool has_other_voters(struct node *n)
{
	struct members all;

	n->protocol->members(n->p, &all);
	for (uint32_t i = 0; i < all.count; i++)
		if (all.member[i].voter && strcmp(all.member[i].name, n->id) != 0)
			return true;
	return false;
}

/* Skips the command, unless a client may have its reply and another node's program may still answer it. */
static void decide_stuck(struct node *n)
{
	struct machine_failure *f = &n->failure;
	bool is_final = !may_have_reply(n, n->stuck) || f->other == n->stuck || !has_other_voters(n);

	if (is_final || f->own != n->stuck) {
		say_verdict(n, is_final);
	} else if (n->now_ns >= f->next_ns && f->attempts == HAND_OVER_ATTEMPTS) {
		say_verdict(n, true);
	} else if (n->now_ns >= f->next_ns) {
		f->attempts++;
		f->next_ns = n->now_ns + 2 * n->options->election_max_ns;
		driver_event(n, &(struct event){ .kind = EVENT_TRANSFER, .name = "" });
	}
}

void passed_turn(struct node *n)
{
	uint64_t done = n->applied < n->last_command ? n->applied : n->last_command, index;

	if (!n->options->machine || n->failure.retry)
		return;
	/* A late answer would be late at each replay too, so it counts only if a client may have it. */
	if (n->stuck && !n->failure.failed && n->applied >= n->stuck &&
	    (n->stuck <= n->answered || n->stuck <= n->undecided || !external_machine_has_version_3(n->m)))
		n->stuck = 0;
	if ((!n->stuck && done <= n->answered) || !driver_leads(n))
		return;
	if (n->reign != n->epoch) {
		index = say_answered(n, n->answered, n->answered);
		if (!index)
			return;
		n->reign = n->epoch;
		n->decides_after = index;
		n->said = n->answered;
		n->failure.attempts = 0;
	}
	if (n->looked < n->decides_after)
		return;
	if (n->stuck)
		decide_stuck(n);
	else if (done > n->said && say_answered(n, n->said, done))
		n->said = done;
}

/* --- Snapshots --- */

bool passed_settled(const struct node *n)
{
	/* In lockstep, a hung program has received more than n->given shows, and may still execute it. */
	return !n->options->machine || (!n->stuck && n->answered >= (n->given < n->last_command ? n->given : n->last_command));
}

uint64_t passed_limit(const struct node *n)
{
	uint64_t heard = n->decided > n->answered ? n->decided : n->answered;
	bool waits = n->options->machine && n->looked - heard < SILENT_ENTRIES_MAX && !passed_settled(n) && node_snapshot_due(n);

	if (waits)
		return n->given;
	/* A program that reads ahead could crash on a new command before it answers a decided one, which is fatal. */
	return n->applied < n->answered ? n->answered : n->looked;
}

void passed_release(struct node *n)
{
	queue_release(&n->untold);
	free(n->passed);
}
