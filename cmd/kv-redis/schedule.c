/* schedule: decides when the commands of the ready connections run, in a round or as steps. */
#include "cmd/kv-redis/server_inside.h"
#include "cmd/kv-redis/process/stop_signal.h"

#include <poll.h>

static const uint64_t STEPS_MIN_NS = MS_NS;
/* A longer pause between two commands ends the gathering of a round. */
static const uint64_t GATHER_GAP_NS = MS_NS / 10, GATHER_NS_MAX = 5 * MS_NS;

/* During an outage, the command that has waited longest sets the deadline, whichever request is sent. */
static void note_oldest_wait(struct server *s)
{
	if (s->ready.first)
		s->backend->waiting_since_ns = LINKED_FIRST(&s->ready, struct redis_connection, ready_link)->ready_ns;
}

/*
 * Group commit.  Busy clients would otherwise form two groups that alternate, each with its own flush: those that arrive
 * during a round, and those that return after it.  The wait is never longer than the round before it.
 */
void schedule_gather(struct server *s)
{
	struct pollfd events = { .fd = s->epoll, .events = POLLIN };
	const struct timespec gap = link_timespec(GATHER_GAP_NS);

	while (s->ready_count && s->ready_count < s->gather.ready_count && monotonic_ns() < s->gather.until_ns &&
	       ppoll(&events, 1, &gap, nullptr) > 0)
		server_handle_events(s);
}

static void plan_gathering(struct server *s, uint64_t round_start_ns)
{
	uint64_t now_ns = monotonic_ns();

	if (s->round.changed_ns < round_start_ns)
		return;
	/* The count includes the round's members, which are still in the queue. */
	server_handle_events(s);
	s->gather.ready_count = s->ready_count;
	s->gather.until_ns = now_ns + earlier(now_ns - round_start_ns, GATHER_NS_MAX);
}

static void execute_round(struct server *s, uint64_t start_ns)
{
	struct redis_connection *members[ROUND_COMMANDS_MAX], *c;
	struct round *r = &s->round;
	size_t count = 0;

	LINKED_EACH(c, &s->ready, ready_link) {
		if (c->session.is_at_step || count == ROUND_COMMANDS_MAX)
			continue;
		c->is_executing = true;
		members[count] = c;
		r->members[count++].session = &c->session;
	}
	if (!count)
		return;
	r->count = count;
	note_oldest_wait(s);
	s->gather.ready_count = 0;
	round_execute(r);
	/* The input may end after this round, and the subscriber should still see what it has published. */
	if (s->stdio && s->stdio->session.subscriber.count)
		pubsub_catch_up(&s->pubsub, s->backend);
	plan_gathering(s, start_ns);
	/* A connection that got no share keeps its place in the queue. */
	for (size_t i = 0; i < count; i++) {
		members[i]->is_executing = false;
		if (r->members[i].commands)
			server_set_ready(s, members[i], false);
		server_update(s, members[i]);
	}
}

/*
 * Runs one step for the connections that wait for one now, in the order of the queue.  Steps get as much time as the
 * last round took, so that neither kind of command delays the other for long.
 */
void schedule_steps(struct server *s, uint64_t round_ns)
{
	struct redis_connection *waiting[ROUND_COMMANDS_MAX], *c;
	struct redis_session *sessions[ROUND_COMMANDS_MAX];
	uint64_t until_ns;
	size_t count = 0;

	LINKED_EACH(c, &s->ready, ready_link) {
		if (!c->session.is_at_step || count == ROUND_COMMANDS_MAX)
			continue;
		c->is_executing = true;
		sessions[count] = &c->session;
		waiting[count++] = c;
	}
	if (!count)
		return;
	note_oldest_wait(s);
	stepper_begin_pass(&s->stepper, sessions, count);
	until_ns = monotonic_ns() + later(round_ns, STEPS_MIN_NS);
	for (size_t i = 0; i < count; i++) {
		c = waiting[i];
		note_oldest_wait(s);
		if (stepper_run(&s->stepper, &c->session, i == 0 || monotonic_ns() < until_ns))
			server_set_ready(s, c, false);
		c->is_executing = false;
		server_update(s, c);
	}
}

/* Subscribers get the last round's messages while the cluster commits this round, or at once if there is no such wait. */
void schedule_execute(struct server *s)
{
	struct link *link = &s->backend->client.link;
	uint64_t start_ns = monotonic_ns();

	if (topics_has_notified(&s->pubsub.topics))
		link->hook_due_ns = 0;
	execute_round(s, start_ns);
	if (!link->hook_due_ns)
		server_send_messages(s);
	if (!stop_signal)
		schedule_steps(s, monotonic_ns() - start_ns);
}
