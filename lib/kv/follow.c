/* follow: see follow.h */
#include "lib/kv/follow.h"
#include "lib/base/err.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>

#define MS_NS UINT64_C(1000000)

enum {
	FOR_MS = 10000,                 /* a node forgets a watch that is not asked for so long */
	PIECE_BYTES = 256 << 10,        /* of events, after which it is asked for again: the node sends no more than 1 MiB ahead */
	EARLY_MAX = 1024,               /* events that wait for an earlier one */
	REPEATS_MAX = 4,                /* by then a node has replied with an error: --request-timeout */
};

/* Between questions; for an answer; between tries. */
static const uint64_t ASK_NS = 500 * MS_NS, PATIENCE_NS = 1000 * MS_NS, PAUSE_NS = 50 * MS_NS;

void follow_init(struct follow *f, struct command *c, struct wire_text filter, uint64_t from)
{
	*f = (struct follow){ .command = c, .filter = filter, .reader = -1, .index = from };
}

/* --- Hearing --- */

/* Until there is something to read, or the time is over. */
static void await(struct follow *f, int fd, uint64_t until_ns)
{
	struct pollfd p[2] = { { .fd = fd, .events = POLLIN }, { .fd = f->reader } };
	uint64_t now = monotonic_ns(), left = until_ns > now ? earlier(until_ns - now, ASK_NS) : 0;
	int ready;

	flush_output();
	ready = poll(p, 2, (int)((left + MS_NS - 1) / MS_NS));
	if (ready > 0 && p[0].revents)
		f->arrived_ns = monotonic_ns();
	if (ready <= 0 || !p[1].revents)
		return;
	raise(SIGPIPE);
	die(EXIT_SYSTEM, "cannot write 'stdout': %s", strerror(EPIPE));
}

/* When it is time to ask, or an answer has not come: it may be behind a long line that still arrives. */
static uint64_t due(const struct follow *f)
{
	uint64_t last = f->asked_ns > f->arrived_ns ? f->asked_ns : f->arrived_ns;

	return f->asked_ns ? last + (f->old ? f->command->timeout_ns : PATIENCE_NS) : f->heard_ns + ASK_NS;
}

/* As client_hear; 0 also when it is due. */
static int hear(struct follow *f, struct wire_line *line, uint64_t deadline_ns)
{
	struct client *client = &f->command->client;
	int rc;

	while (!(rc = client_hear(client, line, 0)) && monotonic_ns() < earlier(deadline_ns, due(f)))
		await(f, client->link.in, earlier(deadline_ns, due(f)));
	return rc;
}

bool follow_number(const struct wire_line *line, const char *name, uint64_t *number)
{
	struct wire_value value = client_field(line, name);

	return wire_u64(&value, number);
}

/* Lines can be reordered.  An event that is ahead of its turn waits here, at its number. */
static struct buf early[EARLY_MAX], taken;

static bool keep_early(struct follow *f, const struct wire_line *line, uint64_t next)
{
	uint64_t id, number;

	if (!follow_number(line, "number", &number) || number < next || !follow_number(line, "watch", &id) || id != f->id)
		return false;
	if (number - f->events <= EARLY_MAX) {
		buf_clear(&early[number % EARLY_MAX], 0);
		buf_add(&early[number % EARLY_MAX], line->body.p, line->body.len);
	}
	f->heard_ns = 0;        /* the reply to the next question shows whether an event is lost */
	return true;
}

/* A position means nothing in another cluster, even if that one has reached it. */
static void check_cluster(struct follow *f, const struct wire_line *answer)
{
	uint64_t ours = f->cluster_id;

	if (follow_number(answer, "cluster_id", &f->cluster_id) && ours && f->cluster_id != ours)
		die(EXIT_SYSTEM, "cannot %s any more: '%.*s' belongs to another cluster: events may be missing",
		    f->command->name, (int)answer->src.len, answer->src.p);
}

/* --- Nodes of release 0.1.0 --- */

static void check_alive(struct follow *f, const struct wire_line *status)
{
	struct wire_value field = client_field(status, "counters");
	uint64_t lines;

	if (field.kind != WIRE_OTHER || *field.json.p != '{' ||
	    !follow_number(&(struct wire_line){ .body = field.json }, "lines", &lines))
		return;
	if (lines < f->lines)
		die(EXIT_SYSTEM, "cannot %s any more: '%s' was restarted: events may be missing", f->command->name, f->node);
	f->lines = lines;
}

/* why: the connection is lost; NULL: it is silent. */
__attribute__((noreturn))
static void die_of_old(const struct follow *f, const char *why)
{
	if (why)
		die(EXIT_SYSTEM, "cannot %s any more: %s: events may be missing", f->command->name, why);
	die(EXIT_SYSTEM, "cannot %s any more: no answer from '%s' within %s: events may be missing", f->command->name, f->node,
	    f->command->timeout);
}

/* --- The beginning of a watch --- */

enum begun { BEGUN, REFUSED, UNHEARD };

static enum begun take_refusal(struct follow *f, const struct wire_line *answer)
{
	struct client *client = &f->command->client;
	char text[COMMAND_TEXT_BYTES];
	uint64_t code, first;

	code = command_code(f->command, answer, text);
	if (client_may_ask_again(code)) {
		snprintf(client->answered, sizeof(client->answered), "%.200s", text);
		client->why = client->answered;
		return UNHEARD;
	}
	if (code != WIRE_ABORT)
		finish(command_expect(f->command, answer, "watch_ok"));
	if (follow_number(answer, "next", &first))
		die(EXIT_SYSTEM, "cannot %s from index %ju on: the cluster has not reached this index",
		    f->command->name, (uintmax_t)f->index);
	if (follow_number(answer, "index", &first) && (!f->forgotten || first < f->forgotten))
		f->forgotten = first;
	return REFUSED;
}

static enum begun take_beginning(struct follow *f, const struct wire_line *answer)
{
	uint64_t index;

	if (!client_is(answer, "watch_ok"))
		return take_refusal(f, answer);
	check_cluster(f, answer);
	f->old = !follow_number(answer, "index", &index);
	if (f->old && f->index)
		return REFUSED;
	if (!f->old && !f->index)
		f->index = index;
	f->start = f->index;
	memcpy(f->node, answer->src.p, answer->src.len);
	f->node[answer->src.len] = '\0';
	f->lines = f->bytes = 0;
	f->heard_ns = f->old ? 0 : monotonic_ns();      /* 0: its status is asked for at once, to know it again */
	f->asked_ns = f->since_ns = f->forgotten = 0;
	return BEGUN;
}

/* Asks for the watch: for a new one, or once more for that which there is. */
static bool ask(struct follow *f, const char *to, uint64_t deadline_ns)
{
	struct client *client = &f->command->client;
	uint64_t last = client->msg_id, id;
	struct buf b = { 0 };

	buf_add(&b, f->filter.p, f->filter.len);
	buf_printf(&b, ",\"for\":%d", FOR_MS);
	if (f->index)
		buf_printf(&b, ",\"from\":%ju", (uintmax_t)f->start);
	if (f->id)
		client->msg_id = f->id - 1;
	id = client_post(client, to, &(struct request){ .type = "watch", .members = { b.at, b.len } }, deadline_ns);
	if (f->id)
		client->msg_id = last;
	buf_release(&b);
	f->asked_ns = monotonic_ns();
	f->id = id;
	return id;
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
		rc = ask(f, to, earlier(deadline_ns, monotonic_ns() + PATIENCE_NS)) ? 1 : -1;
		while (rc == 1 && (rc = hear(f, &line, deadline_ns)) == 1 && !client_is_reply(&line, f->id))
			keep_early(f, &line, f->events + 1);
	}
	f->repeats += !rc && f->repeats < REPEATS_MAX;
	begun = rc == 1 ? take_beginning(f, &line) : UNHEARD;
	if (begun != BEGUN)
		f->id = 0;
	return begun;
}

/* The members, as some node names them: a copy of its status, to be released. */
static struct buf ask_members(struct follow *f, uint64_t deadline_ns)
{
	struct client *client = &f->command->client;
	uint64_t id = client_post(client, client->to, &(struct request){ .type = "status" }, deadline_ns);
	struct wire_line line;
	struct buf copy = { 0 };

	f->asked_ns = monotonic_ns();
	while (id && !copy.len && hear(f, &line, deadline_ns) == 1)
		if (client_is_reply(&line, id))
			buf_add(&copy, line.body.p, line.body.len);
	return copy;
}

/* One node does not go back so far: another may.  UNHEARD: there are some who have not said. */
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
		die(EXIT_SYSTEM, "cannot %s from index %ju on: the nodes remember changes from %ju on", f->command->name,
		    (uintmax_t)f->index, (uintmax_t)f->forgotten);
	die(EXIT_SYSTEM, "cannot %s from index %ju on: the nodes are of release 0.1.0, which does not know this", f->command->name,
	    (uintmax_t)f->index);
}

/* Nobody answers.  One that had begun waits for as long as it takes. */
static void bear(struct follow *f)
{
	struct command *c = f->command;
	uint64_t now = monotonic_ns();

	if (!c->addresses && c->client.link.in < 0)
		command_no_answer(c, c->client.why);
	link_close(&c->client.link);
	if (!f->since_ns)
		f->since_ns = now;
	if (f->node[0] && f->since_ns != UINT64_MAX && now - f->since_ns >= c->timeout_ns) {
		warn("no answer from %s within %s: %s goes on once there is one", c->servers, c->timeout, c->name);
		f->since_ns = UINT64_MAX;       /* told */
	}
	await(f, -1, now + PAUSE_NS);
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
			bear(f);
	}
	return f->id;
}

void follow_leave(struct follow *f)
{
	static const struct request all = { .type = "unwatch" };

	if (f->id && !client_post(&f->command->client, f->node, &all, monotonic_ns() + ASK_NS))
		link_close(&f->command->client.link);
	f->id = 0;
}

/* --- Events --- */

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
		f->id = 0;      /* another watch goes on */
		return false;
	}
	if (event->index > f->index) {
		f->index = event->index;
		f->told = 0;
	}
	f->told++;
	event->key = field[2];
	event->value = field[3];
	event->before = field[4];
	return true;
}

/* The node still has the watch, and has sent all before this index. */
static void take_answer(struct follow *f, const struct wire_line *answer)
{
	uint64_t index, events, start;

	check_cluster(f, answer);
	if (!client_is(answer, "watch_ok") || !follow_number(answer, "index", &index) ||
	    !follow_number(answer, "events", &events) || events > f->events || index < f->index ||
	    (follow_number(answer, "start", &start) && start != f->start)) {
		f->id = 0;
		return;
	}
	if (index > f->index) {
		f->index = index;
		f->told = 0;
	}
	f->heard_ns = monotonic_ns();
	f->asked_ns = f->bytes = f->repeats = 0;
}

static bool take(struct follow *f, const struct wire_line *line, struct follow_event *event)
{
	if (client_is(line, "event"))
		return !keep_early(f, line, f->events + 2) && take_event(f, line, event);
	if (f->old && client_is(line, "status_ok")) {
		check_alive(f, line);
		f->heard_ns = monotonic_ns();
		f->asked_ns = 0;
	} else if (client_is_reply(line, f->id)) {
		take_answer(f, line);
	}
	return false;
}

static void ask_again(struct follow *f)
{
	static const struct request status = { .type = "status" };
	uint64_t deadline_ns = monotonic_ns() + PATIENCE_NS;

	if (f->old && !client_post(&f->command->client, f->node, &status, deadline_ns))
		die_of_old(f, f->command->client.why);
	if (!f->old && !ask(f, f->node, deadline_ns))
		f->id = 0;
	f->asked_ns = monotonic_ns();
}

bool follow_next(struct follow *f, struct follow_event *event, uint64_t deadline_ns)
{
	struct wire_line line;

	while (follow_begin(f, deadline_ns)) {
		struct buf *next = &early[(f->events + 1) % EARLY_MAX];
		int rc;

		buf_release(&taken);
		taken = *next;
		*next = (struct buf){ 0 };
		if (taken.len && take_event(f, &(struct wire_line){ .body = { taken.at, taken.len } }, event))
			return true;
		if (f->id && !f->asked_ns && (f->bytes >= PIECE_BYTES || monotonic_ns() >= due(f)))
			ask_again(f);
		rc = f->id ? hear(f, &line, deadline_ns) : 0;
		if (rc == 1 && take(f, &line, event))
			return true;
		if (rc == 0 && monotonic_ns() >= deadline_ns)
			return false;
		if (rc == 1 || (rc == 0 && !f->asked_ns))
			continue;
		if (f->old)
			die_of_old(f, rc ? f->command->client.why : NULL);
		link_close(&f->command->client.link);
		f->id = 0;
	}
	return false;
}
