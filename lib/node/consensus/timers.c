/*
 * timers: elections and leadership while a flush delays messages.
 *
 *     {"type":"flushing"}
 *
 * A vote must be durable before it is sent, so a flush that outlasts the election timeout would void every election.
 * A node whose vote waits for the disk therefore sends `flushing` to all members, repeatedly.  The sender and each
 * receiver postpone their next election by one timeout.  With fast disks nothing is sent and no timer changes.
 *
 * A slow minority must not delay the others.  So a node with a fast disk ignores the notices at first, if the voters that
 * send none could elect a leader.  Some of those may be down, so it obeys the notices that continue for longer.
 *
 * A disk that is busy for far longer than usual is hung.  Its node stops sending `flushing`, starts no election, and
 * transfers leadership if it leads.  Until then, the other nodes can commit without the leader's disk.  A leader therefore
 * transfers earlier only if it has to hold new writes back, although a quorum has stored all entries.  If all disks are slow,
 * the quorum is still busy then, and the leader stays.
 *
 * An outvoted or slow node (successor.h) lets the others start an election first.  It must still be electable, because its log may be the longest.
 *
 * None of this affects safety: it only delays ticks.
 */
#include "lib/base/clock.h"
#include "lib/base/err.h"
#include "lib/node/consensus/state.h"

#include <stdio.h>

enum { NOTICES_PER_TIMEOUT = 4, IGNORED_TIMEOUTS = 3, EXCUSED_TIMEOUTS = 3, HELD_TIMEOUTS = 4, DEFERRED_TIMEOUTS = 3 };

static bool lets_others_campaign(const struct consensus *c)
{
	return c->hooks->is_outvoted(c->env->node, c->env->id) || (c->view.gave_way_ns && consensus_is_slow(c, c->env->id));
}

uint64_t consensus_tick_ns(const struct consensus *c)
{
	uint64_t tick_ns = later(c->view.tick_ns, c->timers.postponed_until_ns);

	if (c->view.leads)
		return c->view.tick_ns;
	if (storage_is_stuck(c->storage))
		return UINT64_MAX;
	if (tick_ns != UINT64_MAX && lets_others_campaign(c))
		return later(tick_ns, c->started_ns) + DEFERRED_TIMEOUTS * c->env->options->election_max_ns;
	return tick_ns;
}

/* --- Votes that wait for the disk --- */

static bool vote_is_durable(const struct consensus *c)
{
	return storage_records_durable(c->storage) >= c->timers.vote_records;
}

static void schedule_notice(struct consensus *c)
{
	c->timers.notice_ns = c->env->now_ns + c->env->options->election_min_ns / NOTICES_PER_TIMEOUT;
}

void consensus_vote_recorded(struct consensus *c)
{
	if (vote_is_durable(c))
		schedule_notice(c);
	c->timers.vote_records = storage_records(c->storage);
}

void timers_note_candidate(struct consensus *c, struct wire_text name)
{
	snprintf(c->timers.candidate, sizeof(c->timers.candidate), "%.*s", (int)name.len, name.p);
}

/* The timeout is random, or all nodes would start their next election at the same moment. */
static void postpone_election(struct consensus *c)
{
	const struct node_options *options = c->env->options;
	uint64_t earliest_ns = c->env->now_ns + options->election_min_ns;
	uint64_t range_ns = options->election_max_ns - options->election_min_ns + 1;

	if (earliest_ns > c->timers.postponed_until_ns)
		c->timers.postponed_until_ns = earliest_ns + env_seed_at_now(c->env) % range_ns;
}

/* Adds the notice to its series.  Returns true if the voters that have sent none are a quorum. */
static bool note_sender(struct consensus *c, struct wire_text name)
{
	struct notice_series *series = &c->timers.received;
	struct standing standing;
	uint64_t voters = 0;

	if (!series->last_ns || c->env->now_ns - series->last_ns > IGNORED_TIMEOUTS * c->env->options->election_max_ns)
		*series = (struct notice_series){ .first_ns = c->env->now_ns };
	series->last_ns = c->env->now_ns;
	consensus_standing(c, &standing);
	for (uint32_t i = 0; i < standing.members.count; i++) {
		voters |= (uint64_t)standing.members.member[i].voter << i;
		series->senders |= (uint64_t)wire_text_is(name, standing.members.member[i].name) << i;
	}
	return consensus_is_quorum(c, voters & ~series->senders, voters);
}

void timers_receive_flushing(struct consensus *c, const struct wire_line *line)
{
	const struct node_options *options = c->env->options;

	if (!consensus_admits(c, line, false, false))
		return;
	if (!note_sender(c, line->src) || !storage_is_faster_than(c->storage, options->election_min_ns / NOTICES_PER_TIMEOUT) ||
	    c->env->now_ns - c->timers.received.first_ns >= IGNORED_TIMEOUTS * options->election_max_ns)
		postpone_election(c);
}

static void send_notices(struct consensus *c)
{
	static const char notice[] = "\"type\":\"flushing\"";
	struct standing standing;

	consensus_standing(c, &standing);
	for (uint32_t i = 0; i < standing.members.count; i++)
		if (!env_is_self(c->env, standing.members.member[i].name))
			outbox_send(c->outbox, standing.members.member[i].name, notice);
	if (*c->timers.candidate && !members_find(&standing.members, c->timers.candidate))
		outbox_send(c->outbox, c->timers.candidate, notice);
	schedule_notice(c);
	postpone_election(c);
}

/* --- Replies that wait in the input --- */

/* The replies may be behind large requests.  As for a long message in transit, this only keeps the leader from stepping down. */
void consensus_excuse_silence(struct consensus *c)
{
	const struct node_options *options = c->env->options;
	struct standing standing;

	/* In virtual time, periodic input can arrive exactly at each heartbeat. */
	if (c->env->now_ns > c->view.tick_ns)
		c->view.backlogged_ns = c->env->now_ns;
	consensus_standing(c, &standing);
	for (uint32_t i = 0; i < standing.members.count; i++) {
		uint64_t silent_ns = c->env->now_ns - standing.heard_ns[i];

		if (standing.match[i] && silent_ns >= options->election_min_ns && silent_ns < EXCUSED_TIMEOUTS * options->election_max_ns)
			consensus_step(c, &(struct event){
				.kind = EVENT_PEER_RECEIVING,
				.fragment = { .peer = standing.members.member[i].name, .lanes = 1U << LANE_ENTRIES },
			});
	}
}

/* --- A turn --- */

/* `since_ns` is the start of the operation that hangs. */
static void transfer_from_hung_disk(struct consensus *c, uint64_t since_ns)
{
	if (!c->view.leads || view_hands_over(&c->view) || c->env->now_ns < c->timers.transfer_ns)
		return;
	c->timers.transfer_ns = c->env->now_ns + 2 * c->env->options->election_max_ns;
	if (!consensus_transfer(c, ""))
		return;
	if (c->timers.logged_flush_ns != since_ns)
		warn("node '%s' is transferring leadership: its disk has not completed a flush for %.1f s",
		     c->env->id, (double)(c->env->now_ns - since_ns) / 1e9);
	c->timers.logged_flush_ns = since_ns;
}

void consensus_watch_disk(struct consensus *c)
{
	if (c->env->now_ns >= consensus_watch_disk_ns(c))
		send_notices(c);
	if (storage_is_hung(c->storage))
		transfer_from_hung_disk(c, storage_busy_since_ns(c->storage));
}

void consensus_watch_held_writes(struct consensus *c, uint64_t since_ns)
{
	struct timers *t = &c->timers;

	if (!c->view.leads || since_ns == UINT64_MAX) {
		t->quorum_idle_ns = 0;
		return;
	}
	/* The leader's own entries, such as the expiry of a lease, do not end the wait. */
	if (t->quorum_idle_ns < since_ns || !t->quorum_idle_ns)
		t->quorum_idle_ns = c->view.commit >= storage_last_index(c->storage) ? c->env->now_ns : 0;
	if (t->quorum_idle_ns && c->env->now_ns - t->quorum_idle_ns >= HELD_TIMEOUTS * c->env->options->election_max_ns)
		transfer_from_hung_disk(c, since_ns);
}

bool consensus_transfers_for_disk(const struct consensus *c)
{
	return c->env->now_ns < c->timers.transfer_ns;
}

uint64_t consensus_watch_disk_ns(const struct consensus *c)
{
	if (vote_is_durable(c) || *c->view.leader || storage_is_hung(c->storage))
		return UINT64_MAX;
	return c->timers.notice_ns;
}
