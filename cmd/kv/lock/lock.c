/* lock: runs commands while a lock or a lease is held, and implements the other commands on leases. */
#include "lib/base/cli/duration.h"
#include "lib/base/err.h"
#include "cmd/kv/command/command.h"
#include "cmd/kv/lock/min_hold.h"
#include "cmd/kv/lock/run.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

/* --- One request --- */

/* Prints the error and exits. */
[[noreturn]]
static void refuse(const struct command *c, uint64_t code, const char *text)
{
	warn("cannot %s '%s': %s", c->name, c->about, text);
	finish(command_exit(code));
}

static void ask(struct command *c, struct request *r)
{
	const struct wire_line *answer = command_ask(c, r);
	char text[CLIENT_TEXT_BYTES];
	uint64_t id;

	if (!client_is_ok(answer, r->type))
		refuse(c, command_code(c, answer, text), text);
	if (c->index && client_number(answer, "index", &id))
		printf("%ju\n", (uintmax_t)id);
}

/* Sends a request about the lease that the operand names. */
static void ask_about(struct command *c, struct request r)
{
	c->about = c->operand[0];
	lease_put_name(&r, c->about, lease_given_id(c, c->about));
	ask(c, &r);
}

void command_keep(struct command *c)
{
	ask_about(c, (struct request){ .type = "keep" });
}

void command_release(struct command *c)
{
	ask_about(c, (struct request){ .type = "release", .once = true });
}

/* Reads the lock's key, whose value is the name of the holder's lease.  Returns false if the lock is free. */
static bool read_holder(struct command *c, const char *lock, char name[static LEASE_NAME_BYTES_MAX + 1])
{
	struct request r = { .type = "read" };
	const struct wire_line *answer;
	struct wire_value value;

	request_string(&r, "key", lock);
	answer = command_ask(c, &r);
	if (client_is_error(answer, WIRE_NO_KEY))
		return false;
	value = client_field(command_require(c, answer, r.type), "value");
	if (!wire_string(&value, name, LEASE_NAME_BYTES_MAX))
		die(EXIT_NO, "'%s' is not a lock: its value is %.*s", lock, (int)value.json.len, value.json.p);
	return true;
}

void command_leader(struct command *c)
{
	char name[LEASE_NAME_BYTES_MAX + 1];

	c->about = c->operand[0];
	if (!read_holder(c, c->about, name))
		die(EXIT_NO, "'%s' has no holder", c->about);
	min_hold_resolve(c, c->about, name);
	puts(name);
}

/* --- Acquiring and releasing --- */

/* What is held while a command runs. */
struct holding {
	struct command *c;
	struct lease lease;
	struct min_hold min_hold;
	bool started;                   /* the command was started under this lease */
	bool elect;                     /* acquire the lock again after losing it */

	/* While the lease is acquired */
	uint64_t limit_ns;              /* the end of --wait */
	uint64_t give_up_ns;            /* when to leave the queue of the lock */
	uint64_t told_ns;               /* first_ns of the last request whose silence was reported */
	uint64_t held_ns;               /* since when the lease is held but not sure; UINT64_MAX: it is not */
};

/* True while the lease cannot have expired. */
static bool is_in_time(const struct lease *l)
{
	return run_now_ns() < lease_limit(l).kill_ns;
}

/* Ends the lease.  Returns true if the nodes confirm that it existed until then.  A reply sets the lease's code. */
static bool release(struct holding *h)
{
	struct lease *l = &h->lease;
	struct request r = { .type = "release", .once = true };
	uint64_t deadline_ns = monotonic_ns() + earlier(h->c->timeout_ns, l->ttl_ns);
	const struct wire_line *answer;
	char ttl[DURATION_BYTES];
	bool forgotten, confirmed;

	/* A name that a user has chosen may be that of another holder's lease by now, and a store below version 3 ignores the id. */
	if (!l->lock && (!l->id || !is_in_time(l)))
		return false;
	lease_put_name(&r, l->name, l->id);
	answer = client_ask(l->client, &r, deadline_ns);
	forgotten = answer && client_is_forgotten(answer);
	/* Retry in a new session.  Error 20 is then no loss: the first request may have ended the lease. */
	if (forgotten)
		answer = client_ask(l->client, &r, deadline_ns);
	buf_release(&r.members);
	if (!answer) {
		duration_write(ttl, l->ttl_ns);
		warn("cannot release '%s': no reply from %s; the lease expires in %s", h->c->about, h->c->servers, ttl);
		return false;
	}
	confirmed = client_is_ok(answer, r.type);
	l->code = forgotten || confirmed ? 0 : command_code(h->c, answer, l->text);
	min_hold_end(&h->min_hold, h->c, h->started);
	return confirmed;
}

/*
 * Releases the lease after its command has exited.  Returns true if the lease has outlived the command.
 * If kv is late, as after SIGSTOP, only a confirmed release proves that.
 */
static bool release_after_command(struct holding *h)
{
	struct lease *l = &h->lease;
	bool in_time = is_in_time(l);

	l->code = 0;
	if (release(h))
		return true;
	/* A lease that is gone before its time was ended by another client.  Later it may just have expired. */
	if (l->code == WIRE_NO_KEY && is_in_time(l))
		l->state = LEASE_REFUSED;
	return in_time && l->state != LEASE_REFUSED;
}

/* With --min-hold, most hosts are expected not to get the lock, and cron would mail the message. */
[[noreturn]]
static void exit_held(const struct command *c, const char *holder)
{
	if (c->min_hold_ns && !isatty(STDERR_FILENO))
		finish(c->conflict_status);
	die(c->conflict_status, "'%s' is held by '%s'", c->about, holder);
}

/* --wait is over: leaves the queue and exits, unless the lock has just become ours. */
static void give_up(struct holding *h)
{
	char holder[LEASE_NAME_BYTES_MAX + 1];
	bool held = read_holder(h->c, h->c->about, holder);

	if (held && !strcmp(holder, h->lease.name)) {
		/* The read may have discarded the watch's event, so renew now, with a new range of msg_ids. */
		request_restart(&h->lease.request);
		h->lease.retry.due_ns = 0;
		h->give_up_ns = run_now_ns() + h->c->timeout_ns;
		return;
	}
	release(h);
	if (held)
		exit_held(h->c, holder);
	die(h->c->conflict_status, "'%s' was held by another client", h->c->about);
}

/* Reports a request without a reply within -t.  That is fatal, except in the queue or in an election within --wait. */
static void check_silence(struct holding *h)
{
	const struct lease *l = &h->lease;
	const char *why = *l->text ? l->text : l->client->why;
	enum wire_reason reason = *l->text ? l->reason : client_why_reason(l->client);
	uint64_t now = run_now_ns();

	command_allow_start(h->c, reason);
	if (!l->first_ns || now < l->first_ns + h->c->timeout_ns)
		return;
	if ((l->state == LEASE_ASKED && !h->elect) || (l->state != LEASE_WAITS && now >= h->limit_ns))
		command_give_up(h->c, why, reason);
	if (l->first_ns != h->told_ns)
		command_warn_silence(h->c, why, "; retrying");
	h->told_ns = l->first_ns;
}

/* Releases a lease that is held for the time of -t without becoming sure. */
static void check_slow_replies(struct holding *h)
{
	struct lease *l = &h->lease;

	if (l->state == LEASE_HELD || l->state == LEASE_WAITS)  /* an expiry does not restart the count */
		h->held_ns = l->state == LEASE_HELD ? earlier(h->held_ns, run_now_ns()) : UINT64_MAX;
	if (l->state != LEASE_HELD || l->sure_ns <= h->held_ns || l->sure_ns - h->held_ns < h->c->timeout_ns)
		return;
	warn("cannot renew '%s': replies take longer than a third of --ttl", h->c->about);
	release(h);
	if (!l->lock || run_now_ns() >= h->limit_ns)
		finish(EXIT_SYSTEM);
	h->held_ns = UINT64_MAX;
	l->state = LEASE_REFUSED;
}

/* Requests a new lease.  For a lock, each lease gets a new name. */
static void begin(struct holding *h)
{
	struct lease *l = &h->lease;

	if (l->state == LEASE_REFUSED && l->code == WIRE_PRECONDITION)
		release(h);             /* the old lease, so that the next holder need not wait */
	else
		min_hold_end(&h->min_hold, h->c, h->started);
	h->min_hold = (struct min_hold){};
	h->started = false;
	if (l->lock)
		lease_make_name(l->name);
	else
		snprintf(l->name, sizeof l->name, "%s", h->c->about);
	lease_begin(l, &h->c->client);
	h->give_up_ns = h->limit_ns;
}

/* Takes one step from a sure lease to the command: waits for an earlier holder's --min-hold, or places its own. */
static void prepare(struct holding *h)
{
	struct lease *l = &h->lease;
	bool replied = min_hold_step(&h->min_hold, h->c, l);
	const char *why = l->client->why;
	enum wire_reason reason = client_why_reason(l->client);
	const uint64_t poll_ns = 100 * MS_NS;
	struct lease refused = *l;

	h->held_ns = UINT64_MAX;
	if (l->state == LEASE_REFUSED && l->code != WIRE_PRECONDITION) {
		release(h);
		refuse(h->c, refused.code, refused.text);
	}
	if (replied && !*h->min_hold.blocker)
		return;
	if (run_now_ns() >= h->limit_ns) {
		release(h);
		if (!replied)
			command_give_up(h->c, why, reason);
		exit_held(h->c, h->min_hold.blocker);
	}
	run_wait(-1, earlier(earlier(run_now_ns() + poll_ns, h->limit_ns), l->retry.due_ns));
}

/* Returns when the lease is held and sure and the command may start, or exits. */
static void acquire(struct holding *h)
{
	struct lease *l = &h->lease;

	h->limit_ns = h->c->wait_ns == UINT64_MAX ? UINT64_MAX : run_now_ns() + h->c->wait_ns;
	h->held_ns = UINT64_MAX;
	begin(h);
	for (;;) {
		lease_go_on(l, h->c);
		if (run_signal()) {
			run_leave_signals();    /* a second signal kills kv immediately */
			if (l->client->link.in >= 0)
				release(h);
			run_exit_alike(run_signal());
		}
		if (lease_is_sure(l) && h->min_hold.next == MIN_HOLD_READY)
			return;
		if (lease_is_sure(l) && !l->first_ns) {         /* a step would discard the reply to a renewal */
			prepare(h);
			continue;
		}
		if (l->state == LEASE_REFUSED && l->code != WIRE_NO_KEY && l->code != WIRE_PRECONDITION)
			refuse(h->c, l->code, l->text);
		check_slow_replies(h);
		if (l->state == LEASE_REFUSED)
			begin(h);       /* it has ended, perhaps while kv was stopped: join the queue again */
		check_silence(h);
		if (l->state == LEASE_WAITS && run_now_ns() >= h->give_up_ns)
			give_up(h);
		run_wait(l->client->link.in,
			 earlier(l->retry.due_ns, l->state == LEASE_WAITS ? h->give_up_ns : UINT64_MAX));
	}
}

/* --- The command --- */

static void set_environment(const struct holding *h)
{
	char token[32], id[32];

	snprintf(id, sizeof id, "%ju", (uintmax_t)h->lease.id);
	snprintf(token, sizeof token, "%ju", (uintmax_t)h->lease.token);
	if ((h->lease.lock && setenv("FAULTLINE_TOKEN", token, true)) || setenv("FAULTLINE_LEASE", h->lease.name, true) ||
	    setenv("FAULTLINE_LEASE_ID", id, true) ||
	    (h->c->addresses && setenv("FAULTLINE_SERVER", h->c->servers, true)))
		die(EXIT_SYSTEM, "cannot set the environment: %s", strerror(errno));
}

static void tell_loss(const struct holding *h, const struct run *run)
{
	const struct lease *l = &h->lease;

	if (run->unguarded)
		warn("'%s' is lost: the process kv-guard has died", h->c->about);
	else if (l->state == LEASE_REFUSED)
		warn("'%s' is lost: %s", h->c->about,
		     l->code == WIRE_NO_KEY ? "another client has released its lease" : l->text);
	else if (l->first_ns)
		warn("'%s' is lost: no reply from %s", h->c->about, h->c->servers);
	else
		warn("'%s' is lost: its lease was not renewed in time", h->c->about);
}

/* cron mails output, but not an exit status. */
static void tell_failure(const char *program, int status)
{
	if (WIFSIGNALED(status))
		warn("'%s' was killed by signal %d", program, WTERMSIG(status));
	else if (WEXITSTATUS(status))
		warn("'%s' exited with status %d", program, WEXITSTATUS(status));
}

/* A closed standard error must not replace the command's exit status with SIGPIPE. */
static void report_leftovers(const char *program)
{
	void (*previous)(int) = signal(SIGPIPE, SIG_IGN);

	warn("killed the processes that '%s' left running", program);
	signal(SIGPIPE, previous);
}

/* Runs the command while the lease is held.  False: the lease was lost, and the command is dead. */
static bool run(struct holding *h, char **argv, int *status)
{
	struct lease *l = &h->lease;
	struct run run;
	uint64_t told_ns = l->sure_ns;
	bool kept;

	set_environment(h);
	h->started = true;
	run_start(&run, argv, lease_limit(l));
	for (;;) {
		bool held = l->state == LEASE_HELD;

		run_wait(held ? l->client->link.in : -1, held ? l->retry.due_ns : UINT64_MAX);
		if (run_has_ended(&run))
			break;
		if (held)
			lease_go_on(l, h->c);
		if (l->state == LEASE_REFUSED && !run.cut)
			run_kill(&run);
		if (l->sure_ns != told_ns)
			run_extend(lease_limit(l));
		told_ns = l->sure_ns;
	}
	*status = run.status;
	if (h->c->min_hold_ns && !run.cut)
		tell_failure(*argv, run.status);
	kept = !run.cut && release_after_command(h);
	run_dismiss(&run, kept);
	if (run.killed_leftovers && !run.cut)
		report_leftovers(*argv);
	if (kept)
		return true;
	tell_loss(h, &run);
	if (run.cut && (l->state == LEASE_HELD ? !l->first_ns : l->code == WIRE_PRECONDITION))
		release(h);             /* the lease may still exist; spare the next holder the wait */
	return false;
}

[[noreturn]]
static void hold(struct command *c, const char *lock, bool elect)
{
	struct holding h = { .c = c, .elect = elect, .lease = { .lock = lock, .ttl_ns = c->ttl_ns } };
	int status;

	c->about = c->operand[0];
	run_catch_signals();
	do {
		acquire(&h);
		if (run(&h, c->operand + 1, &status))
			run_exit_alike(status);
	} while (elect && !run_signal());
	finish(EXIT_SYSTEM);
}

void command_lock(struct command *c)
{
	hold(c, c->operand[0], false);
}

void command_elect(struct command *c)
{
	hold(c, c->operand[0], true);
}

void command_lease(struct command *c)
{
	struct request r = { .type = "lease", .once = true };

	c->about = c->operand[0];
	if (strlen(c->about) > LEASE_NAME_BYTES_MAX)
		die_usage("lease '%s': a name has at most %d bytes", c->about, LEASE_NAME_BYTES_MAX);
	if (c->operands > 1 && c->index)
		die_usage("lease takes --index or a command, not both: a command gets the id in FAULTLINE_LEASE_ID");
	if (c->operands > 1)
		hold(c, nullptr, false);
	lease_put_begin(&r, c->about, nullptr, c->ttl_ns);
	ask(c, &r);
}
