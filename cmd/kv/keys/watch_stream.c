/* watch_stream: see watch_stream.h */
#include "cmd/kv/keys/watch_stream.h"
#include "lib/base/err.h"
#include "cmd/kv/command/shards.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>

enum {
	FOR_MS = 10000,                 /* a node forgets a watch that is not renewed for this long */
	PIECE_BYTES = 256 << 10,        /* renew after this many bytes: a node sends at most 1 MiB ahead */
	REPEATS_MAX = 4,                /* by then a node has replied with an error: --request-timeout */
	REFUSALS_MAX = 10,              /* of consecutive renewals, by a busy node */
};

/* The interval between renewals, the wait for a reply, and the pause between tries. */
static const uint64_t RENEW_NS = 500 * MS_NS, PATIENCE_NS = 1000 * MS_NS, PAUSE_NS = 50 * MS_NS;
/* The interval between renewals before `stop`, and the wait for another node's reply after an error. */
static const uint64_t STOP_NS = 5 * MS_NS, OTHERS_NS = 100 * MS_NS;

void watch_stream_init(struct watch_stream *w, struct command *c, uint64_t from)
{
	*w = (struct watch_stream){ .command = c, .reader = -1, .index = from };
	w->retry = (struct retry){ .clock = monotonic_ns, .patience_ns = PATIENCE_NS, .pause_ns = PAUSE_NS, .pause_max_ns = PAUSE_NS };
}

void watch_stream_release(struct watch_stream *w)
{
	for (size_t i = 0; i < WATCH_EARLY_MAX; i++)
		buf_release(&w->early[i]);
	buf_release(&w->current);
	buf_release(&w->filter.members);
}

static bool is_waiting(const struct watch_stream *w)
{
	return w->retry.state == RETRY_WAITING;
}

/* Sends a request, as client_send does, and starts the timer for its reply. */
static uint64_t send_request(struct watch_stream *w, struct request *r, uint64_t msg_id, uint64_t deadline_ns)
{
	msg_id = client_send(&w->command->client, r, msg_id, earlier(deadline_ns, monotonic_ns() + PATIENCE_NS));
	buf_release(&r->members);
	retry_start(&w->retry);
	return msg_id;
}

/* Schedules the next renewal.  Only its reply can show that `stop` is reached, so then it is due sooner. */
static void schedule_renewal(struct watch_stream *w)
{
	retry_rest(&w->retry, monotonic_ns() + (w->stop ? STOP_NS : RENEW_NS));
}

/* --- Receiving --- */

/* Waits briefly for input, and exits if stdout has lost its reader. */
static void poll_input(struct watch_stream *w, int fd, uint64_t until_ns)
{
	struct pollfd p[2] = { { .fd = fd, .events = POLLIN }, { .fd = w->reader } };
	uint64_t now = monotonic_ns(), left = until_ns > now ? earlier(until_ns - now, RENEW_NS) : 0;
	int ready;

	flush_output();
	ready = poll(p, 2, (int)((left + MS_NS - 1) / MS_NS));
	if (ready > 0 && p[0].revents && is_waiting(w))
		retry_start(&w->retry);         /* the reply may follow a long line that is still arriving */
	if (ready <= 0 || !p[1].revents)
		return;
	raise(SIGPIPE);
	die(EXIT_SYSTEM, "cannot write 'stdout': %s", strerror(EPIPE));
}

/* As client_hear; 0 also when the timer is due. */
static int receive(struct watch_stream *w, struct wire_line *line, uint64_t deadline_ns)
{
	struct client *client = &w->command->client;
	int rc;

	while (!(rc = client_hear(client, line, 0)) && monotonic_ns() < earlier(deadline_ns, w->retry.due_ns))
		poll_input(w, client->link.in, earlier(deadline_ns, w->retry.due_ns));
	return rc;
}

static bool buffer_early(struct watch_stream *w, const struct wire_line *line)
{
	uint64_t id, number = wire_line_number(WIRE_NAMES("number"), line);

	if (number <= w->events || !client_number(line, "watch", &id) || id != w->id)
		return false;
	if (number - w->events <= WATCH_EARLY_MAX) {
		buf_clear(&w->early[number % WATCH_EARLY_MAX], 0);
		buf_add(&w->early[number % WATCH_EARLY_MAX], line->body.p, line->body.len);
	}
	if (!is_waiting(w))
		retry_rest(&w->retry, 0);       /* the reply to the next renewal shows whether an event is lost */
	return true;
}

/* A position means nothing in another cluster, even if that one has reached it. */
static void check_cluster(struct watch_stream *w, const struct wire_line *answer)
{
	uint64_t ours = w->cluster_id;

	if (client_number(answer, "cluster_id", &w->cluster_id) && ours && w->cluster_id != ours)
		die(EXIT_SYSTEM, "cannot continue to %s: '%.*s' belongs to another cluster: events may be missing",
		    w->command->name, (int)answer->src.len, answer->src.p);
}

/* --- Starting a watch --- */

enum start_result { STARTED, REFUSED, NO_REPLY };

static enum start_result handle_refusal(struct watch_stream *w, const struct wire_line *answer)
{
	uint64_t first;

	if (client_must_retry(&w->command->client, answer))
		return NO_REPLY;
	if (!client_is_error(answer, WIRE_ABORT))
		finish(command_expect(w->command, answer, "watch"));
	if (client_number(answer, "next", &first))
		die(EXIT_SYSTEM, "cannot %s from index %ju: the cluster has not reached this index",
		    w->command->name, (uintmax_t)w->index);
	if (client_number(answer, "index", &first) && (!w->forgotten || first < w->forgotten))
		w->forgotten = first;
	return REFUSED;
}

static enum start_result handle_start(struct watch_stream *w, const struct wire_line *answer)
{
	uint64_t index;

	if (!client_is(answer, "watch_ok"))
		return handle_refusal(w, answer);
	check_cluster(w, answer);
	if (!client_number(answer, "index", &index))
		command_strange(w->command, answer);
	if (!w->index)
		w->index = index;
	w->start = w->index;
	memcpy(w->node, answer->src.p, answer->src.len);
	w->node[answer->src.len] = '\0';
	w->bytes = w->refusals = 0;
	w->since_ns = w->forgotten = 0;
	schedule_renewal(w);
	return STARTED;
}

/* Requests a new watch, or renews the current one with the same msg_id. */
static bool request_watch(struct watch_stream *w, const char *to, uint64_t deadline_ns)
{
	struct request r = { .type = "watch", .to = to };

	buf_add(&r.members, w->filter.members.at, w->filter.members.len);
	request_number(&r, "for", FOR_MS);
	if (w->index)
		request_number(&r, "from", w->start);
	w->id = send_request(w, &r, w->id, deadline_ns);
	return w->id;
}

/* On a broadcast network, a node that is not a member refuses a watch before the members can accept it. */
static enum start_result await_others(struct watch_stream *w, uint64_t deadline_ns)
{
	struct wire_line line;

	deadline_ns = earlier(deadline_ns, monotonic_ns() + OTHERS_NS);
	while (receive(w, &line, deadline_ns) == 1) {
		if (client_is_reply(&line, w->id) && client_is(&line, "watch_ok"))
			return handle_start(w, &line);
		buffer_early(w, &line);
	}
	return NO_REPLY;
}

/* A silent node may only be slow.  So after each silence the request is repeated once more before we move on. */
static enum start_result start_at(struct watch_stream *w, const char *to, uint64_t deadline_ns)
{
	enum start_result result;
	struct wire_line line;
	int rc = 0;

	w->id = 0;
	w->start = w->index;
	w->events = w->delivered;
	for (unsigned i = 0; !rc && i <= w->repeats && monotonic_ns() < deadline_ns; i++) {
		rc = request_watch(w, to, deadline_ns) ? 1 : -1;
		while (rc == 1 && (rc = receive(w, &line, deadline_ns)) == 1 && !client_is_reply(&line, w->id))
			buffer_early(w, &line);
	}
	w->repeats += !rc && w->repeats < REPEATS_MAX;
	result = rc == 1 ? handle_start(w, &line) : NO_REPLY;
	if (rc == 1 && result == NO_REPLY && !strcmp(to, "*"))
		result = await_others(w, deadline_ns);
	if (result != STARTED)
		w->id = 0;
	return result;
}

/* Returns a copy of any node's status, which lists the members.  The caller releases it. */
static struct buf request_members(struct watch_stream *w, uint64_t deadline_ns)
{
	uint64_t id = send_request(w, &(struct request){ .type = "status" }, 0, deadline_ns);
	struct wire_line line;
	struct buf copy = {};

	while (id && !copy.len && receive(w, &line, deadline_ns) == 1)
		if (client_is_reply(&line, id))
			buf_add(&copy, line.body.p, line.body.len);
	return copy;
}

/* Tries each member, because another one may keep older changes.  NO_REPLY: some members did not reply. */
static enum start_result start_elsewhere(struct watch_stream *w, uint64_t deadline_ns)
{
	static const char *const names[] = { "voters", "learners", nullptr };
	struct buf status = request_members(w, earlier(deadline_ns, monotonic_ns() + PATIENCE_NS));
	struct wire_line line = { .body = { status.at, status.len } };
	enum start_result all = status.len ? REFUSED : NO_REPLY;
	char name[WIRE_NAME_BYTES_MAX + 1];
	struct wire_value list[2] = {}, item;
	struct wire_walk walk;

	if (status.len)
		wire_fields(names, line.body, list);
	for (size_t i = 0; i < 2; i++) {
		bool more = list[i].kind && wire_walk_init(&walk, list[i].json);

		while (more && all != STARTED && wire_walk_next(&walk, &item)) {
			enum start_result result = !wire_string(&item, name, WIRE_NAME_BYTES_MAX) ? REFUSED :
				start_at(w, name, deadline_ns);

			all = result == REFUSED ? all : result;
		}
	}
	buf_release(&status);
	return all;
}

[[noreturn]]
static void die_refused(const struct watch_stream *w)
{
	if (w->forgotten)
		die(EXIT_SYSTEM, "cannot %s from index %ju: the oldest available index is %ju", w->command->name,
		    (uintmax_t)w->index, (uintmax_t)w->forgotten);
	die(EXIT_SYSTEM, "cannot %s from index %ju: the nodes refuse it", w->command->name,
	    (uintmax_t)w->index);
}

/* Pauses after a silence.  A watch that has started once waits indefinitely. */
static void back_off(struct watch_stream *w)
{
	struct command *c = w->command;
	uint64_t now = monotonic_ns();

	if (link_is_gone(&c->client.link))
		command_no_answer(c);
	retry_fail(&w->retry, true);
	retry_end(&w->retry, &c->client.link);
	if (!w->since_ns)
		w->since_ns = now;
	if (w->node[0] && w->since_ns != UINT64_MAX && now - w->since_ns >= c->timeout_ns) {
		warn("no reply from %s within %s: %s keeps retrying", c->servers, c->timeout, c->name);
		w->since_ns = UINT64_MAX;       /* the warning is printed */
	}
	poll_input(w, -1, w->retry.due_ns);
}

bool watch_stream_start(struct watch_stream *w, uint64_t deadline_ns)
{
	uint64_t refused_ns = 0;

	while (!w->id && monotonic_ns() < deadline_ns) {
		enum start_result result = start_at(w, w->command->client.to, deadline_ns);

		if (result == REFUSED && !refused_ns)
			refused_ns = monotonic_ns();
		if (result == REFUSED && !w->command->to)
			result = start_elsewhere(w, deadline_ns);
		if (result == REFUSED ||
		    (result == NO_REPLY && refused_ns && monotonic_ns() - refused_ns >= w->command->timeout_ns))
			die_refused(w);
		if (result == NO_REPLY)
			back_off(w);
		deadline_ns = client_deadline(&w->command->client, deadline_ns);
	}
	return w->id;
}

void watch_stream_suspend(struct watch_stream *w)
{
	struct request all = { .type = "unwatch", .to = w->node };

	if (w->id && !client_send(&w->command->client, &all, 0, monotonic_ns() + RENEW_NS))
		link_close(&w->command->client.link);
	w->id = 0;
}

/* A second connection leaves the watch in place.  A suspended watch would need changes that the nodes may have discarded. */
bool watch_stream_stop_at_present(struct watch_stream *w)
{
	uint64_t deadline_ns = monotonic_ns() + w->command->timeout_ns;
	struct watch_stream *probe;

	if (!w->command->addresses)
		return false;
	probe = must_malloc(sizeof(*probe));
	watch_stream_init(probe, shards_open_command(w->command, w->command->to), 0);
	buf_add(&probe->filter.members, w->filter.members.at, w->filter.members.len);
	/* Another node may be silent. */
	if (w->id)
		start_at(probe, w->node, deadline_ns);
	w->stop = watch_stream_start(probe, deadline_ns) ? probe->index : 0;
	watch_stream_suspend(probe);
	shards_close_command(probe->command);
	watch_stream_release(probe);
	free(probe);
	if (w->stop && w->id && !is_waiting(w))
		schedule_renewal(w);
	return w->stop;
}

/* --- Events --- */

/* All changes before this index have been delivered. */
static void advance(struct watch_stream *w, uint64_t index)
{
	if (index > w->index) {
		w->index = index;
		w->delivered = 0;
	}
}

static bool handle_event(struct watch_stream *w, const struct wire_line *line, struct watch_event *event)
{
	struct wire_value field[7];
	uint64_t id, number, start;
	bool has_number;

	wire_line_body(WIRE_NAMES("watch", "index", "key", "value", "before", "number", "start"), line, field);
	if (!wire_u64(&field[0], &id) || id != w->id || !wire_u64(&field[1], &event->index) || !field[2].kind)
		return false;
	has_number = wire_u64(&field[5], &number);
	if (has_number && number > w->events + 1 && buffer_early(w, line))
		return false;
	w->bytes += line->body.len;
	if (has_number && number <= w->events)
		return false;   /* already delivered, so a gap among these events does not matter */
	w->events++;
	if (!has_number || number != w->events || event->index < w->index || (wire_u64(&field[6], &start) && start != w->start)) {
		w->id = 0;      /* a new watch resumes */
		return false;
	}
	advance(w, event->index);
	w->delivered++;
	event->key = field[2];
	event->value = field[3];
	event->before = field[4];
	return true;
}

/*
 * True if the node has refused a renewal only because its queue is full.  The watch continues there, and a new one would
 * add to the load and take a second place.  A node that stays that busy is left like any other that fails.
 */
static bool is_node_busy(struct watch_stream *w, const struct wire_line *answer)
{
	return wire_reason_of(answer) == REASON_BUSY && ++w->refusals <= REFUSALS_MAX;
}

/* A renewal's reply confirms that the node has sent all events before its index. */
static void handle_renewal(struct watch_stream *w, const struct wire_line *answer)
{
	uint64_t index, events, start;

	if (is_node_busy(w, answer)) {
		retry_rest(&w->retry, monotonic_ns() + RENEW_NS);
		w->bytes = 0;
		return;
	}
	check_cluster(w, answer);
	if (!client_is(answer, "watch_ok") || !client_number(answer, "index", &index) ||
	    !client_number(answer, "events", &events) || events > w->events || index < w->index ||
	    (client_number(answer, "start", &start) && start != w->start)) {
		w->id = 0;
		return;
	}
	advance(w, index);
	schedule_renewal(w);
	w->bytes = w->repeats = w->refusals = 0;
}

/* On a broadcast network every node starts the watch.  The first one keeps it, and the others' watches are ended. */
static void dismiss(struct watch_stream *w, const struct wire_line *line)
{
	char node[WIRE_NAME_BYTES_MAX + 1];
	struct request r = { .type = "unwatch", .to = node };

	if (!client_is(line, "watch_ok") || !client_is_reply(line, w->id))
		return;
	snprintf(node, sizeof(node), "%.*s", (int)line->src.len, line->src.p);
	request_number(&r, "watch", w->id);
	if (!client_send(&w->command->client, &r, 0, monotonic_ns() + RENEW_NS))
		w->id = 0;
	buf_release(&r.members);
}

/* True if a node other than the watch's sent the line.  A router's error about a renewal has the src "net". */
static bool is_from_other(const struct watch_stream *w, const struct wire_line *line)
{
	return !wire_text_is(line->src, w->node) && !wire_text_is(line->src, "net");
}

static bool handle_line(struct watch_stream *w, const struct wire_line *line, struct watch_event *event)
{
	if (is_from_other(w, line)) {
		dismiss(w, line);
		return false;
	}
	if (client_is(line, "event"))
		return handle_event(w, line, event);
	if (client_is_reply(line, w->id))
		handle_renewal(w, line);
	return false;
}

/* Delivers the next event from the reorder buffer, if it is there. */
static bool deliver_early(struct watch_stream *w, struct watch_event *event)
{
	struct buf *next = &w->early[(w->events + 1) % WATCH_EARLY_MAX];

	buf_release(&w->current);
	w->current = *next;
	*next = (struct buf){};
	return w->current.len &&
	       handle_event(w, &(struct wire_line){ .body = { w->current.at, w->current.len } }, event);
}

bool watch_stream_next(struct watch_stream *w, struct watch_event *event, uint64_t deadline_ns)
{
	struct wire_line line;

	while ((!w->stop || w->index < w->stop) && watch_stream_start(w, deadline_ns)) {
		int rc;

		if (deliver_early(w, event))
			return true;
		if (w->id && !is_waiting(w) && (w->bytes >= PIECE_BYTES || monotonic_ns() >= w->retry.due_ns))
			request_watch(w, w->node, UINT64_MAX);
		rc = w->id ? receive(w, &line, deadline_ns) : 0;
		if (rc == 1 && handle_line(w, &line, event))
			return true;
		if (rc == 0 && monotonic_ns() >= deadline_ns)
			return false;
		if (rc == 1 || (rc == 0 && !is_waiting(w)))
			continue;
		link_close(&w->command->client.link);
		w->id = 0;
	}
	return false;
}
