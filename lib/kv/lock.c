/*
 * lock: commands that run while a lock or a lease is held, and what else there is to do with leases.
 */
#include "lib/base/duration.h"
#include "lib/base/err.h"
#include "lib/kv/command.h"
#include "lib/kv/follow.h"
#include "lib/kv/lease.h"
#include "lib/kv/run.h"
#include "lib/base/value.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* --- One request --- */

/* Says why not, and gives the status. */
static enum exit_status refuse(const struct command *c, uint64_t code, const char *text)
{
	/* What a node of an older release says.  Others have their reasons. */
	const char *hint = code == WIRE_NOT_SUPPORTED && !strcmp(text, "no such request") ? ": all nodes have to be upgraded first" : "";

	warn("cannot %s '%s': %s%s", c->name, c->about, text, hint);
	return command_exit(code);
}

static enum exit_status ask(struct command *c, const char *type, struct buf *members, bool once, const char *expected)
{
	const struct request r = { .type = type, .members = { members->at, members->len }, .once = once };
	struct wire_line answer;
	char text[COMMAND_TEXT_BYTES];
	uint64_t id;

	command_ask(c, &r, &answer);
	buf_release(members);
	if (!client_is(&answer, expected))
		return refuse(c, command_code(c, &answer, text), text);
	if (c->index && follow_number(&answer, "index", &id))
		printf("%ju\n", (uintmax_t)id);
	return EXIT_DONE;
}

enum exit_status command_keep(struct command *c)
{
	struct buf b = { 0 };

	c->about = c->operand[0];
	lease_put_name(&b, c->about, lease_given_id(c, c->about));
	return ask(c, "keep", &b, false, "keep_ok");
}

enum exit_status command_release(struct command *c)
{
	struct buf b = { 0 };

	c->about = c->operand[0];
	lease_put_name(&b, c->about, lease_given_id(c, c->about));
	return ask(c, "release", &b, true, "release_ok");
}

/* The value of a lock's key, which is the name of the lease that holds it; false if nobody does. */
static bool read_holder(struct command *c, const char *lock, char name[static LEASE_NAME_BYTES_MAX + 1])
{
	struct wire_line answer;
	struct wire_value value;
	struct buf b = { 0 };
	struct request r = { .type = "read" };

	buf_puts(&b, "\"key\":");
	value_put(&b, lock, false);
	r.members = (struct wire_text){ b.at, b.len };
	command_ask(c, &r, &answer);
	buf_release(&b);
	if (client_is_error(&answer, WIRE_NO_KEY))
		return false;
	if (!client_is(&answer, "read_ok"))
		finish(command_expect(c, &answer, "read_ok"));
	value = client_field(&answer, "value");
	if (!wire_string(&value, name, LEASE_NAME_BYTES_MAX))
		die(EXIT_NO, "'%s' is no lock: its value is %.*s", lock, (int)value.json.len, value.json.p);
	return true;
}

enum exit_status command_leader(struct command *c)
{
	char name[LEASE_NAME_BYTES_MAX + 1];

	c->about = c->operand[0];
	if (!read_holder(c, c->about, name)) {
		warn("nobody leads '%s'", c->about);
		return EXIT_NO;
	}
	puts(name);
	return EXIT_DONE;
}

/* --- To have it --- */

/* What is held while a command runs. */
struct holding {
	struct command *c;
	struct lease lease;
	bool elect;                     /* what fails is tried again */
};

/* False: the lease may have ended before the command.  If kv is late, as after SIGSTOP, only release_ok rules that out. */
static bool release(struct holding *h)
{
	struct lease *l = &h->lease;
	struct wire_line answer;
	struct buf b = { 0 };
	struct request r = { .type = "release", .once = true };
	uint64_t deadline_ns = monotonic_ns() + earlier(h->c->timeout_ns, l->ttl_ns);
	char ttl[DURATION_BYTES];
	bool answered, forgotten, in_time = run_now_ns() < lease_limit(l).kill_ns;

	/* A name that a user has chosen may be that of another holder's lease by now, and older nodes ignore the id. */
	if (!l->lock && (!l->id || !in_time))
		return in_time;
	lease_put_name(&b, l->name, l->id);
	r.members = (struct wire_text){ b.at, b.len };
	answered = client_ask(l->client, &r, deadline_ns, &answer);
	forgotten = answered && client_is_forgotten(&answer);
	/* Retry in a new session.  Error 20 is then no loss: the first request may have ended the lease. */
	answered = forgotten ? client_ask(l->client, &r, deadline_ns, &answer) : answered;
	if (answered) {
		l->code = forgotten || client_is(&answer, "release_ok") ? 0 : command_code(h->c, &answer, l->text);
		/* A late release finds that the lease has expired, but the command ended in time. */
		if (l->code == WIRE_NO_KEY && run_now_ns() < lease_limit(l).kill_ns)
			l->state = LEASE_REFUSED;
	} else {
		duration_write(ttl, l->ttl_ns);
		warn("no answer from %s: '%s' is free in %s", h->c->servers, h->c->about, ttl);
	}
	buf_release(&b);
	return in_time ? l->state != LEASE_REFUSED : answered && client_is(&answer, "release_ok");
}

/* Another has it, and nobody waits for it any longer: false.  True: we got it meanwhile. */
static bool is_ours(struct holding *h)
{
	char holder[LEASE_NAME_BYTES_MAX + 1];
	bool held = read_holder(h->c, h->c->about, holder);

	if (held && !strcmp(holder, h->lease.name))
		return true;
	release(h);
	if (held)
		warn("'%s' is held by '%s'", h->c->about, holder);
	else
		warn("'%s' was held until a moment ago", h->c->about);
	return false;
}

/* A command that was not begun in time fails; who waits in the queue already, or stands for election, goes on. */
static void tell_no_answer(const struct holding *h, bool may_wait)
{
	const char *why = *h->lease.text ? h->lease.text : h->lease.client->why;

	if ((h->lease.state == LEASE_ASKED && !h->elect) || (h->lease.state != LEASE_WAITS && !may_wait))
		command_no_answer(h->c, why);
	warn("no answer from %s within %s%s%s: trying on", h->c->servers, h->c->timeout, why ? ": " : "", why ? why : "");
}

/* Each lease of a lock has a name of its own. */
static void begin(struct holding *h)
{
	struct lease *l = &h->lease;

	if (l->state == LEASE_REFUSED && l->code == WIRE_PRECONDITION)
		release(h);             /* the lease before: the next holder need not wait until it expires */
	if (l->lock)
		lease_make_name(l->name);
	else
		snprintf(l->name, sizeof l->name, "%s", h->c->about);
	lease_begin(l, &h->c->client);
}

/* True: it is held.  False: the end, with *status. */
static bool acquire(struct holding *h, enum exit_status *status)
{
	struct lease *l = &h->lease;
	const uint64_t limit_ns = h->c->wait_ns == UINT64_MAX ? UINT64_MAX : run_now_ns() + h->c->wait_ns;
	uint64_t give_up_ns = limit_ns, told_ns = 0, held_ns = UINT64_MAX;

	begin(h);
	for (;;) {
		lease_go_on(l, h->c);
		if (lease_is_sure(l))
			return true;
		if (run_signal()) {
			run_leave_signals();    /* a second one ends us at once */
			if (l->client->link.in >= 0)
				release(h);
			*status = run_end_alike(run_signal());
			return false;
		}
		if (l->state == LEASE_REFUSED && l->code != WIRE_NO_KEY && l->code != WIRE_PRECONDITION) {
			*status = refuse(h->c, l->code, l->text);
			return false;
		}
		if (l->state == LEASE_HELD || l->state == LEASE_WAITS)  /* an expiry does not restart the count */
			held_ns = l->state == LEASE_HELD ? earlier(held_ns, run_now_ns()) : UINT64_MAX;
		if (l->state == LEASE_HELD && l->sure_ns > held_ns && l->sure_ns - held_ns >= h->c->timeout_ns) {
			warn("cannot keep '%s': replies take longer than a third of --ttl", h->c->about);
			release(h);
			if (!l->lock || run_now_ns() >= limit_ns)
				finish(EXIT_SYSTEM);
			held_ns = UINT64_MAX;
			l->state = LEASE_REFUSED;
		}
		if (l->state == LEASE_REFUSED) {
			begin(h);       /* it has ended, perhaps while kv was stopped: join the queue again */
			give_up_ns = limit_ns;
		}
		if (l->first_ns && (l->first_ns != told_ns || (l->state != LEASE_WAITS && run_now_ns() >= limit_ns)) &&
		    run_now_ns() >= l->first_ns + h->c->timeout_ns) {
			tell_no_answer(h, run_now_ns() < limit_ns);
			told_ns = l->first_ns;
		}
		if (l->state == LEASE_WAITS && run_now_ns() >= give_up_ns) {
			if (!is_ours(h)) {
				*status = EXIT_NO;
				return false;
			}
			l->next_ns = 0;         /* the read may have discarded the watch's event */
			give_up_ns = run_now_ns() + h->c->timeout_ns;
		}
		run_wait(l->client->link.in, l->state == LEASE_WAITS ? earlier(l->next_ns, give_up_ns) : l->next_ns);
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

static void tell_loss(const struct holding *h)
{
	const struct lease *l = &h->lease;

	if (l->state == LEASE_REFUSED)
		warn("'%s' is lost: %s", h->c->about, l->code == WIRE_NO_KEY ? "somebody else has ended its lease" : l->text);
	else if (l->first_ns)
		warn("'%s' is lost: no answer from %s", h->c->about, h->c->servers);
	else
		warn("'%s' is lost: it was not kept in time", h->c->about);
}

/* Runs it while the lease is held.  False: that was lost, and the command is dead. */
static bool run(struct holding *h, char **argv, int *status)
{
	struct lease *l = &h->lease;
	struct run run;
	uint64_t told_ns = l->sure_ns;

	set_environment(h);
	run_start(&run, argv, lease_limit(l));
	for (;;) {
		run_wait(l->client->link.in, l->state == LEASE_HELD ? earlier(l->next_ns, run.next_ns) : run.next_ns);
		if (run_has_ended(&run))
			break;
		if (l->state == LEASE_HELD)
			lease_go_on(l, h->c);
		if (l->state == LEASE_REFUSED && !run.cut)
			run_kill(&run);
		if (l->sure_ns != told_ns)
			run_extend(&run, lease_limit(l));
		told_ns = l->sure_ns;
	}
	*status = run.status;
	if (!run.cut && release(h))
		return true;
	tell_loss(h);
	if (run.cut && (l->state == LEASE_HELD ? !l->first_ns : l->code == WIRE_PRECONDITION))
		release(h);             /* the nodes may have it yet: the next need not wait for the end of its time */
	return false;
}

static enum exit_status hold(struct command *c, const char *lock, bool elect)
{
	struct holding h = { .c = c, .elect = elect, .lease = { .lock = lock, .ttl_ns = c->ttl_ns } };
	enum exit_status no;
	int status;

	run_catch_signals();
	do {
		if (!acquire(&h, &no))
			return no;
		if (run(&h, c->operand + 1, &status))
			return run_end_alike(status);
	} while (elect && !run_signal());
	return EXIT_SYSTEM;
}

enum exit_status command_lock(struct command *c)
{
	c->about = c->operand[0];
	return hold(c, c->about, false);
}

enum exit_status command_elect(struct command *c)
{
	c->about = c->operand[0];
	return hold(c, c->about, true);
}

enum exit_status command_lease(struct command *c)
{
	struct buf b = { 0 };

	c->about = c->operand[0];
	if (strlen(c->about) > LEASE_NAME_BYTES_MAX)
		die_usage("lease '%s': a name has at most %d bytes", c->about, LEASE_NAME_BYTES_MAX);
	if (c->operands > 1 && c->index)
		die_usage("lease takes --index or a command, not both: the command has the id in FAULTLINE_LEASE_ID");
	if (c->operands > 1)
		return hold(c, NULL, false);
	lease_put_begin(&b, c->about, NULL, c->ttl_ns);
	buf_puts(&b, ",\"new\":true");
	return ask(c, "lease", &b, true, "lease_ok");
}
