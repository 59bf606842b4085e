/* follow: see follow.h */
#include "lib/kv/follow.h"
#include "lib/base/err.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>

enum {
	FOR_MS = 10000,                 /* a node forgets a watch that is not renewed for this long */
	PIECE_BYTES = 256 << 10,        /* renew after this many bytes: a node sends at most 1 MiB ahead */
	REPEATS_MAX = 4,                /* by then a node has replied with an error: --request-timeout */
};

/* The interval between renewals, the wait for a reply, and the pause between tries. */
static const uint64_t ASK_NS = 500 * MS_NS, PATIENCE_NS = 1000 * MS_NS, PAUSE_NS = 50 * MS_NS;
/* The interval between renewals before `stop`, and the wait for another node's reply after an error. */
static const uint64_t STOP_NS = 5 * MS_NS, OTHERS_NS = 100 * MS_NS;

void follow_init(struct follow *f, struct command *c, uint64_t from)
{
	*f = (struct follow){ .command = c, .reader = -1, .index = from };
	f->retry = (struct retry){ .clock = monotonic_ns, .pause_ns = PAUSE_NS, .pause_max_ns = PAUSE_NS };
}

void follow_release(struct follow *f)
{
	for (size_t i = 0; i < FOLLOW_EARLY_MAX; i++)
		buf_release(&f->early[i]);
	buf_release(&f->taken);
	buf_release(&f->filter.members);
}

static bool is_waiting(const struct follow *f)
{
	return f->retry.state == RETRY_WAITING;
}

/* Sends a request, as client_send does, and starts the timer for its reply. */
static uint64_t post(struct follow *f, struct request *r, uint64_t msg_id, uint64_t deadline_ns)
{
	msg_id = client_send(&f->command->client, r, msg_id, earlier(deadline_ns, monotonic_ns() + PATIENCE_NS));
	buf_release(&r->members);
	f->retry.patience_ns = f->old ? f->command->timeout_ns : PATIENCE_NS;
	retry_start(&f->retry);
	return msg_id;
}

/* Schedules the next renewal.  Only its reply can show that `stop` is reached, so then it is due sooner. */
static void rest(struct follow *f)
{
	retry_rest(&f->retry, monotonic_ns() + (f->stop ? STOP_NS : ASK_NS));
}

/* --- Receiving --- */

/* Waits briefly for input, and exits if stdout has lost its reader. */
static void await(struct follow *f, int fd, uint64_t until_ns)
{
	struct pollfd p[2] = { { .fd = fd, .events = POLLIN }, { .fd = f->reader } };
	uint64_t now = monotonic_ns(), left = until_ns > now ? earlier(until_ns - now, ASK_NS) : 0;
	int ready;

	flush_output();
	ready = poll(p, 2, (int)((left + MS_NS - 1) / MS_NS));
	if (ready > 0 && p[0].revents && is_waiting(f))
		retry_start(&f->retry);         /* the reply may follow a long line that is still arriving */
	if (ready <= 0 || !p[1].revents)
		return;
	raise(SIGPIPE);
	die(EXIT_SYSTEM, "cannot write 'stdout': %s", strerror(EPIPE));
}

/* As client_hear; 0 also when the timer is due. */
static int hear(struct follow *f, struct wire_line *line, uint64_t deadline_ns)
{
	struct client *client = &f->command->client;
	int rc;

	while (!(rc = client_hear(client, line, 0)) && monotonic_ns() < earlier(deadline_ns, f->retry.due_ns))
		await(f, client->link.in, earlier(deadline_ns, f->retry.due_ns));
	return rc;
}

static bool keep_early(struct follow *f, const struct wire_line *line, uint64_t next)
{
	uint64_t id, number;

	if (!client_number(line, "number", &number) || number < next || !client_number(line, "watch", &id) ||
	    id != f->id)
		return false;
	if (number - f->events <= FOLLOW_EARLY_MAX) {
		buf_clear(&f->early[number % FOLLOW_EARLY_MAX], 0);
		buf_add(&f->early[number % FOLLOW_EARLY_MAX], line->body.p, line->body.len);
	}
	if (!is_waiting(f))
		retry_rest(&f->retry, 0);       /* the reply to the next renewal shows whether an event is lost */
	return true;
}

/* A position means nothing in another cluster, even if that one has reached it. */
static void check_cluster(struct follow *f, const struct wire_line *answer)
{
	uint64_t ours = f->cluster_id;

	if (client_number(answer, "cluster_id", &f->cluster_id) && ours && f->cluster_id != ours)
		die(EXIT_SYSTEM, "cannot continue to %s: '%.*s' belongs to another cluster: events may be missing",
		    f->command->name, (int)answer->src.len, answer->src.p);
}

/* --- Nodes of release 0.1.0 --- */

static void check_alive(struct follow *f, const struct wire_line *status)
{
	struct wire_value field = client_field(status, "counters");
	uint64_t lines;

	if (field.kind != WIRE_OTHER || *field.json.p != '{' ||
	    !client_number(&(struct wire_line){ .body = field.json }, "lines", &lines))
		return;
	if (lines < f->lines)
		die(EXIT_SYSTEM, "cannot continue to %s: '%s' was restarted: events may be missing",
		    f->command->name, f->node);
	f->lines = lines;
}

/* why: the reason that the connection was lost, or NULL if the node is silent. */
__attribute__((noreturn))
static void die_of_old(const struct follow *f, const char *why)
{
	if (why)
		die(EXIT_SYSTEM, "cannot continue to %s: %s: events may be missing", f->command->name, why);
	die(EXIT_SYSTEM, "cannot continue to %s: no reply from '%s' within %s: events may be missing",
	    f->command->name, f->node, f->command->timeout);
}

/* --- Starting a watch --- */

enum begun { BEGUN, REFUSED, UNHEARD };

static enum begun take_refusal(struct follow *f, const struct wire_line *answer)
{
	uint64_t first;

	if (client_must_retry(&f->command->client, answer))
		return UNHEARD;
	if (!client_is_error(answer, WIRE_ABORT))
		finish(command_expect(f->command, answer, "watch"));
	if (client_number(answer, "next", &first))
		die(EXIT_SYSTEM, "cannot %s from index %ju: the cluster has not reached this index",
		    f->command->name, (uintmax_t)f->index);
	if (client_number(answer, "index", &first) && (!f->forgotten || first < f->forgotten))
		f->forgotten = first;
	return REFUSED;
}

static enum begun take_beginning(struct follow *f, const struct wire_line *answer)
{
	uint64_t index;

	if (!client_is(answer, "watch_ok"))
		return take_refusal(f, answer);
	check_cluster(f, answer);
	f->old = !client_number(answer, "index", &index);
	if (f->old && f->index)
		return REFUSED;
	if (!f->old && !f->index)
		f->index = index;
	f->start = f->index;
	memcpy(f->node, answer->src.p, answer->src.len);
	f->node[answer->src.len] = '\0';
	f->lines = f->bytes = 0;
	f->since_ns = f->forgotten = 0;
	/* An old node is asked for its status immediately, so that a restart is noticed. */
	if (f->old)
		retry_rest(&f->retry, 0);
	else
		rest(f);
	return BEGUN;
}

/* Requests a new watch, or renews the current one with the same msg_id. */
static bool ask(struct follow *f, const char *to, uint64_t deadline_ns)
{
	struct request r = { .type = "watch", .to = to };

	buf_add(&r.members, f->filter.members.at, f->filter.members.len);
	request_number(&r, "for", FOR_MS);
	if (f->index)
		request_number(&r, "from", f->start);
	f->id = post(f, &r, f->id, deadline_ns);
	return f->id;
}

/* On a broadcast network, a node that is not a member refuses a watch before the members can accept it. */
static enum begun await_others(struct follow *f, uint64_t deadline_ns)
{
	struct wire_line line;

	deadline_ns = earlier(deadline_ns, monotonic_ns() + OTHERS_NS);
	while (hear(f, &line, deadline_ns) == 1) {
		if (client_is_reply(&line, f->id) && client_is(&line, "watch_ok"))
			return take_beginning(f, &line);
		keep_early(f, &line, f->events + 1);
	}
	return UNHEARD;
}

/* A silent node may only be slow.  So after each silence the request is repeated once more before we move on. */
static enum begun begin_at(struct follow *f, const char *to, uint64_t deadline_ns)
{
	enum begun begun;
	struct wire_line line;
	int rc = 0;

	f->id = 0;
	f->old = false;
	f->start = f->index;
	f->events = f->told;
	for (unsigned i = 0; !rc && i <= f->repeats && monotonic_ns() < deadline_ns; i++) {
		rc = ask(f, to, deadline_ns) ? 1 : -1;
		while (rc == 1 && (rc = hear(f, &line, deadline_ns)) == 1 && !client_is_reply(&line, f->id))
			keep_early(f, &line, f->events + 1);
	}
	f->repeats += !rc && f->repeats < REPEATS_MAX;
	begun = rc == 1 ? take_beginning(f, &line) : UNHEARD;
	if (rc == 1 && begun == UNHEARD && !strcmp(to, "*"))
		begun = await_others(f, deadline_ns);
	if (begun != BEGUN)
		f->id = 0;
	return begun;
}

/* Returns a copy of any node's status, which lists the members.  The caller releases it. */
static struct buf ask_members(struct follow *f, uint64_t deadline_ns)
{
	uint64_t id = post(f, &(struct request){ .type = "status" }, 0, deadline_ns);
	struct wire_line line;
	struct buf copy = { 0 };

	while (id && !copy.len && hear(f, &line, deadline_ns) == 1)
		if (client_is_reply(&line, id))
			buf_add(&copy, line.body.p, line.body.len);
	return copy;
}

/* Tries each member, because another one may keep older changes.  UNHEARD: some members did not reply. */
static enum begun begin_elsewhere(struct follow *f, uint64_t deadline_ns)
{
	static const char *const names[] = { "voters", "learners", NULL };
	struct buf status = ask_members(f, earlier(deadline_ns, monotonic_ns() + PATIENCE_NS));
	struct wire_line line = { .body = { status.at, status.len } };
	enum begun all = status.len ? REFUSED : UNHEARD;
	char name[WIRE_NAME_BYTES_MAX + 1];
	struct wire_value list[2] = { { 0 } }, item;
	struct wire_walk walk;

	if (status.len)
		wire_fields(names, line.body, list);
	for (size_t i = 0; i < 2; i++) {
		bool more = list[i].kind && wire_walk_init(&walk, list[i].json);

		while (more && all != BEGUN && wire_walk_next(&walk, &item)) {
			enum begun begun = !wire_string(&item, name, WIRE_NAME_BYTES_MAX) ? REFUSED :
				begin_at(f, name, deadline_ns);

			all = begun == REFUSED ? all : begun;
		}
	}
	buf_release(&status);
	return all;
}

__attribute__((noreturn))
static void die_refused(const struct follow *f)
{
	if (f->forgotten)
		die(EXIT_SYSTEM, "cannot %s from index %ju: the oldest available index is %ju", f->command->name,
		    (uintmax_t)f->index, (uintmax_t)f->forgotten);
	die(EXIT_SYSTEM, "cannot %s from index %ju: the nodes are too old for this: upgrade them", f->command->name,
	    (uintmax_t)f->index);
}

/* Pauses after a silence.  A watch that has started once waits indefinitely. */
static void back_off(struct follow *f)
{
	struct command *c = f->command;
	uint64_t now = monotonic_ns();

	if (link_is_gone(&c->client.link))
		command_no_answer(c, c->client.why);
	retry_fail(&f->retry, true);
	retry_end(&f->retry, &c->client.link);
	if (!f->since_ns)
		f->since_ns = now;
	if (f->node[0] && f->since_ns != UINT64_MAX && now - f->since_ns >= c->timeout_ns) {
		warn("no reply from %s within %s: %s keeps retrying", c->servers, c->timeout, c->name);
		f->since_ns = UINT64_MAX;       /* the warning is printed */
	}
	await(f, -1, f->retry.due_ns);
}

bool follow_begin(struct follow *f, uint64_t deadline_ns)
{
	uint64_t refused_ns = 0;

	while (!f->id && monotonic_ns() < deadline_ns) {
		enum begun begun = begin_at(f, f->command->client.to, deadline_ns);

		if (begun == REFUSED && !refused_ns)
			refused_ns = monotonic_ns();
		if (begun == REFUSED && !f->command->to)
			begun = begin_elsewhere(f, deadline_ns);
		if (begun == REFUSED || (begun == UNHEARD && refused_ns && monotonic_ns() - refused_ns >= f->command->timeout_ns))
			die_refused(f);
		if (begun == UNHEARD)
			back_off(f);
	}
	return f->id;
}

void follow_leave(struct follow *f)
{
	struct request all = { .type = "unwatch", .to = f->node };

	if (f->id && !client_send(&f->command->client, &all, 0, monotonic_ns() + ASK_NS))
		link_close(&f->command->client.link);
	f->id = 0;
}

/* --- Events --- */

/* All changes before this index have been delivered. */
static void advance(struct follow *f, uint64_t index)
{
	if (index > f->index) {
		f->index = index;
		f->told = 0;
	}
}

static bool take_event(struct follow *f, const struct wire_line *line, struct follow_event *event)
{
	static const char *const names[] = { "watch", "index", "key", "value", "before", "number", "start", NULL };
	struct wire_value field[7];
	uint64_t id, number, start;

	wire_fields(names, line->body, field);
	if (!wire_u64(&field[0], &id) || id != f->id || !wire_u64(&field[1], &event->index) || !field[2].kind)
		return false;
	f->bytes += line->body.len;
	if (wire_u64(&field[5], &number) && number <= f->events)
		return false;   /* already delivered, so a gap among these events does not matter */
	f->events++;
	if (!f->old && (!wire_u64(&field[5], &number) || number != f->events || event->index < f->index ||
			(wire_u64(&field[6], &start) && start != f->start))) {
		f->id = 0;      /* a new watch resumes */
		return false;
	}
	advance(f, event->index);
	f->told++;
	event->key = field[2];
	event->value = field[3];
	event->before = field[4];
	return true;
}

/* A renewal's reply confirms that the node has sent all events before its index. */
static void take_answer(struct follow *f, const struct wire_line *answer)
{
	uint64_t index, events, start;

	check_cluster(f, answer);
	if (!client_is(answer, "watch_ok") || !client_number(answer, "index", &index) ||
	    !client_number(answer, "events", &events) || events > f->events || index < f->index ||
	    (client_number(answer, "start", &start) && start != f->start)) {
		f->id = 0;
		return;
	}
	advance(f, index);
	rest(f);
	f->bytes = f->repeats = 0;
}

/* On a broadcast network every node starts the watch.  The first one keeps it, and the others' watches are ended. */
static void dismiss(struct follow *f, const struct wire_line *line)
{
	char node[WIRE_NAME_BYTES_MAX + 1];
	struct request r = { .type = "unwatch", .to = node };

	if (!client_is(line, "watch_ok") || !client_is_reply(line, f->id))
		return;
	snprintf(node, sizeof(node), "%.*s", (int)line->src.len, line->src.p);
	request_number(&r, "watch", f->id);
	if (!client_send(&f->command->client, &r, 0, monotonic_ns() + ASK_NS))
		f->id = 0;
	buf_release(&r.members);
}

/* True if a node other than the watch's sent the line.  A router's error about a renewal has the src "net". */
static bool is_from_other(const struct follow *f, const struct wire_line *line)
{
	return !wire_text_is(line->src, f->node) && !wire_text_is(line->src, "net");
}

static bool take(struct follow *f, const struct wire_line *line, struct follow_event *event)
{
	if (is_from_other(f, line)) {
		dismiss(f, line);
		return false;
	}
	if (client_is(line, "event"))
		return !keep_early(f, line, f->events + 2) && take_event(f, line, event);
	if (f->old && client_is(line, "status_ok")) {
		check_alive(f, line);
		retry_rest(&f->retry, monotonic_ns() + ASK_NS);
	} else if (client_is_reply(line, f->id)) {
		take_answer(f, line);
	}
	return false;
}

static void renew(struct follow *f)
{
	if (!f->old)
		ask(f, f->node, UINT64_MAX);
	else if (!post(f, &(struct request){ .type = "status", .to = f->node }, 0, UINT64_MAX))
		die_of_old(f, f->command->client.why);
}

/* Takes the next event from the reorder buffer, if it is there. */
static bool take_early(struct follow *f, struct follow_event *event)
{
	struct buf *next = &f->early[(f->events + 1) % FOLLOW_EARLY_MAX];

	buf_release(&f->taken);
	f->taken = *next;
	*next = (struct buf){ 0 };
	return f->taken.len && take_event(f, &(struct wire_line){ .body = { f->taken.at, f->taken.len } }, event);
}

bool follow_next(struct follow *f, struct follow_event *event, uint64_t deadline_ns)
{
	struct wire_line line;

	while ((!f->stop || f->index < f->stop) && follow_begin(f, deadline_ns)) {
		int rc;

		if (take_early(f, event))
			return true;
		if (f->id && !is_waiting(f) && (f->bytes >= PIECE_BYTES || monotonic_ns() >= f->retry.due_ns))
			renew(f);
		rc = f->id ? hear(f, &line, deadline_ns) : 0;
		if (rc == 1 && take(f, &line, event))
			return true;
		if (rc == 0 && monotonic_ns() >= deadline_ns)
			return false;
		if (rc == 1 || (rc == 0 && !is_waiting(f)))
			continue;
		if (f->old)
			die_of_old(f, rc ? f->command->client.why : NULL);
		link_close(&f->command->client.link);
		f->id = 0;
	}
	return false;
}
