/*
 * state_log: see state_log.h, and LOG MESSAGES in faultline-cluster(7) for the lines.
 *
 * The log only observes.  It compares each step of the core with the step before, and takes the reason from the input
 * of the step.  It sends nothing and uses no random numbers, so a run is the same with --quiet.
 *
 * Each kind of line has its own rate limit.  Over the limit, the newest line of the kind is held.  All held lines are
 * printed, oldest first, as soon as any kind may print.  So lines keep their order, and the final state always shows.
 */
#include "lib/node/state_log.h"
#include "lib/base/clock.h"
#include "lib/base/err.h"
#include "lib/node/runtime.h"

#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

#define SECOND UINT64_C(1000000000)
#define SECONDS(ns) ((double)(ns) / 1e9)
#define LOG(n, kind, ...) buf_printf(start_line(n, kind), __VA_ARGS__)
static const uint64_t INTERVAL_NS = 5 * SECOND, SLOW_NS = SECOND / 2, CALM_NS = 2 * SECOND;
enum { KINDS = 16, BURST = 10 };

struct state_log {
	struct line {
		const char *kind;
		struct buf text;
		uint64_t at_ns, count, full_ns; /* count: lines not printed; full_ns: when a burst is allowed */
	} line[KINDS];                          /* the newest first */
	uint64_t term, turn_ns, resumed_ns;     /* the times of the last turn, and of the last turn after a pause */
	char leader[WIRE_NAME_BYTES_MAX + 1];   /* the last known leader, or "" */
	uint64_t leader_term, leader_ns;        /* its term, and since when it is known */
	bool has_leader, leader_down, raised;   /* leader_down: by peer_down; raised: the election has a term */
	bool vacant, electing, failing, lost;   /* what was logged of the current outage */
	uint64_t asked_ns, outage_ns;           /* since when votes are awaited, and since when no leader is known */
	struct members members;                 /* as last logged; a set of members has one bit per position */
	uint64_t replied_ns[MEMBERS_MAX];
	bool replaying;                         /* the configurations of the loaded log are not all committed */
	uint64_t snapshots, flushes;            /* the node's counters, as last seen */
	uint64_t watches_canceled;              /* likewise */
	uint64_t slow_ns, slowest_ns;           /* when a flush was last slow; the longest one, or 0 if none is */
	uint64_t due_ns;                        /* when the held lines are examined again */
};

static const struct consensus_view *view(const struct node *n)
{
	return consensus_view(n->consensus);
}

static void print_held(struct node *n, bool due)
{
	struct line *line = n->state_log->line;
	uint64_t now = n->env.now_ns, most = now + (BURST - 1) * INTERVAL_NS;

	for (int i = 0; i < KINDS && line[i].count; i++)
		due |= line[i].full_ns <= most;
	for (int i = KINDS - 1; due && i >= 0; i--) {
		if (!line[i].count)
			continue;
		if (line[i].count > 1 || now - line[i].at_ns >= SECOND / 10)
			buf_printf(&line[i].text, " (%.1f s ago; %" PRIu64 " similar lines suppressed)",
				   SECONDS(now - line[i].at_ns), line[i].count - 1);
		warn("%.*s", (int)line[i].text.len, line[i].text.at);
		line[i].count = 0;
		line[i].full_ns = MIN(MAX(line[i].full_ns, now), most) + INTERVAL_NS;
	}
	n->state_log->due_ns = line->count ? now + SECOND : UINT64_MAX;
}

static struct buf *start_line(struct node *n, const char *kind)
{
	struct state_log *l = n->state_log;
	struct line *line = l->line, old;
	size_t at = 0;

	print_held(n, false);
	while (at < KINDS - 1 && line[at].kind && strcmp(line[at].kind, kind) != 0)
		at++;
	old = line[at];
	memmove(line + 1, line, at * sizeof(*line));
	*line = (struct line){ kind, old.text, n->env.now_ns, old.count + 1, old.full_ns };
	line->text.len = 0;
	buf_printf(&line->text, "node '%s' %s %" PRIu64 ": %s: ", n->env.id, n->env.options->protocol->term_name, l->term, kind);
	return &line->text;
}

/* Appends the text and the names to the newest line, unless the set is empty. */
static void put_names(struct state_log *l, const char *text, uint64_t set)
{
	for (; set; set &= set - 1, text = ", ")
		buf_printf(&l->line->text, "%s'%s'", text, l->members.member[__builtin_ctzll(set)].name);
}

/* The voters that have replied since that time.  This node always counts. */
static uint64_t voters_since(const struct node *n, uint64_t since_ns)
{
	const struct member *m = n->state_log->members.member;
	uint64_t set = 0;

	for (uint32_t i = 0; i < n->state_log->members.count; i++)
		if (m[i].voter && (n->state_log->replied_ns[i] >= since_ns || !strcmp(m[i].name, n->env.id)))
			set |= UINT64_C(1) << i;
	return set;
}

static void log_member(struct node *n, const char *kind, const char *name, const char *reason)
{
	LOG(n, kind, "'%s' %s", name, reason);
	put_names(n->state_log, "; voters: ", voters_since(n, 0));
}

static void watch_members(struct node *n)
{
	struct state_log *l = n->state_log;
	struct members was = l->members;
	bool belonged = members_find(&was, n->env.id);      /* to a joiner, only its own admission is news */

	consensus_members(n->consensus, &l->members);
	for (uint32_t i = 0; i < l->members.count; i++) {
		const struct member *m = &l->members.member[i], *old = members_find(&was, m->name);

		l->replied_ns[i] = n->env.now_ns;
		if (!belonged && strcmp(m->name, n->env.id) != 0)
			continue;
		if (!old)
			log_member(n, "member added", m->name, m->voter ? "joined as a voter" : "joined as a learner");
		else if (m->voter && !old->voter)
			log_member(n, "member promoted", m->name, "has caught up");
		else if (!m->voter && old->voter)
			log_member(n, "member demoted", m->name,
				   m->incarnation != old->incarnation ? "has a new directory" : "is not an acceptor");
	}
	for (uint32_t i = 0; belonged && i < was.count; i++)
		if (!members_find(&l->members, was.member[i].name))
			log_member(n, "member removed", was.member[i].name, "left the cluster");
}

/* A node that leads, follows or campaigns has a turn at least once per election timeout. */
static bool was_paused(const struct node *n)
{
	return n->env.now_ns - n->state_log->turn_ns > n->env.options->election_max_ns + n->env.options->heartbeat_ns;
}

/* Logs why this node has no leader, by the voters that have replied since that time. */
static void watch_quorum(struct node *n, uint64_t since_ns)
{
	struct state_log *l = n->state_log;
	uint64_t voters = voters_since(n, 0), heard = voters_since(n, since_ns);
	bool lost = view(n)->leads || !consensus_is_quorum(n->consensus, heard, voters);

	l->asked_ns = n->env.now_ns;
	if (l->lost || (!lost && l->failing))
		return;
	l->lost = lost;
	l->failing = true;
	LOG(n, lost ? "quorum lost" : "no leader", lost ? "too few voters are reachable" : "elections keep failing");
	put_names(l, "; no reply from ", voters & ~heard);
}

/* The other causes, such as a lack of memory, have their own warning. */
static const char *transfer_cause(const struct node *n)
{
	if (n->signal)
		return " before shutdown";
	if (consensus_transfers_for_disk(n->consensus))
		return " because the disk is stalled";
	return consensus_transfers_on_request(n->consensus) ? " on request" : "";
}

static void log_step_down(struct node *n, const struct stepped *s)
{
	const struct member *self = members_find(&n->state_log->members, n->env.id);
	struct buf *b = start_line(n, "stepped down");

	if (s->commit > view(n)->commit && !*s->leader && !(self && self->voter)) {
		buf_puts(b, self ? "this node is not a voter" : "this node was removed from the cluster");
	} else if (s->cause == EVENT_TICK && was_paused(n)) {
		buf_printf(b, "this process did not run for %.1f s", SECONDS(n->env.now_ns - n->state_log->turn_ns));
	} else if (s->cause == EVENT_TICK) {
		buf_printf(b, "no quorum has replied for %.1f s", SECONDS(n->env.options->election_max_ns));
		watch_quorum(n, n->env.now_ns - n->env.options->election_max_ns);
	} else if (s->cause == EVENT_RESIGN && view(n)->draining) {
		buf_puts(b, "its links are too slow to deliver the waiting writes to a successor");
	} else if (s->cause == EVENT_RESIGN) {
		buf_printf(b, "the round trip to a quorum exceeds %.1f s", SECONDS(n->env.options->election_max_ns));
	} else if (view(n)->transferring && apply_is_outvoted(n->apply)) {
		buf_puts(b, "leadership was transferred because this node is outvoted");
	} else if (view(n)->transferring && consensus_is_slow(n->consensus, n->env.id)) {
		buf_puts(b, "leadership was transferred to a node with faster links");
	} else if (requests_transfers_for_priority(n->requests)) {
		buf_puts(b, "leadership was transferred to a node with a higher priority");
	} else if (view(n)->transferring) {
		buf_printf(b, "leadership was transferred%s", transfer_cause(n));
	} else {
		buf_printf(b, "'%s' reported a higher %s", s->peer, n->env.options->protocol->term_name);
	}
}

/* Logs the start of an election, or the loss of the leader at a node that starts none. */
static void log_vacancy(struct node *n, const char *kind, const struct stepped *s, uint64_t term_before)
{
	const struct state_log *l = n->state_log;

	if (!l->electing && s->cause == EVENT_MESSAGE)
		LOG(n, kind, "leader '%s' handed over to this node", s->peer);
	else if (!l->electing && !*l->leader)
		LOG(n, kind, "this node has %s", l->members.count == 1 ? "no peers" : "not heard from a leader yet");
	else if (l->electing || term_before != l->leader_term || !strcmp(l->leader, n->env.id))
		LOG(n, kind, "%s %" PRIu64 " has no known leader", n->env.options->protocol->term_name, term_before);
	else
		LOG(n, kind, l->leader_down ? "the network reported leader '%s' as down" :
		    "no heartbeat from leader '%s'", l->leader);
}

/* Repeated pre-votes and the vote that follows them count as one election. */
static void watch_election(struct node *n, const struct stepped *s, uint64_t term_before)
{
	struct state_log *l = n->state_log;
	bool campaigns = s->candidate || (s->leads && !view(n)->leads), gone = l->has_leader && !*s->leader;
	bool overdue = s->cause == EVENT_TICK && !*s->leader && !l->electing && !l->vacant &&
		       n->env.now_ns - l->outage_ns > 4 * n->env.options->election_max_ns;

	l->outage_ns = gone && !l->lost ? n->env.now_ns : l->outage_ns;
	l->leader_down |= gone && s->cause == EVENT_PEER_DOWN;
	if (view(n)->leads && !s->leads) {
		log_step_down(n, s);
	} else if (campaigns && (!l->electing || (l->raised && l->term > term_before))) {
		log_vacancy(n, "election started", s, term_before);
		l->asked_ns = l->electing ? l->asked_ns : n->env.now_ns;
		l->electing = true;
	} else if ((gone ? s->cause != EVENT_MESSAGE : overdue) && members_find(&l->members, n->env.id)) {
		log_vacancy(n, "no leader", s, term_before);
		l->vacant = true;
	}
	l->raised |= campaigns && l->term > term_before;
	if (s->candidate && s->cause == EVENT_TICK && n->env.now_ns - l->asked_ns >= 2 * n->env.options->election_max_ns)
		watch_quorum(n, l->asked_ns);
}

static void watch_leader(struct node *n, const struct stepped *s)
{
	struct state_log *l = n->state_log;
	bool same = !*l->leader || !strcmp(l->leader, s->leader);

	if (!l->has_leader || !same || l->term != l->leader_term) {
		if (!same)
			LOG(n, "leader elected", "'%s' won the election and replaces '%s'", s->leader, l->leader);
		else if (s->leads || l->term != l->leader_term)
			LOG(n, "leader elected", "'%s' won the election", s->leader);
		else
			LOG(n, "leader found", "'%s' is still the leader", s->leader);
		memcpy(l->leader, s->leader, strlen(s->leader) + 1);
		l->leader_term = l->term;
		l->leader_ns = n->env.now_ns;
		l->vacant = l->electing = l->raised = l->failing = l->leader_down = false;
	}
	/* With flexible quorums, an election can succeed although too few acceptors are left for writes. */
	if (l->lost && (!s->flexible || n->env.now_ns - l->leader_ns > 3 * n->env.options->election_max_ns)) {
		l->lost = false;
		LOG(n, "quorum regained", "'%s' is the leader after an outage of %.1f s", l->leader,
		    SECONDS(l->leader_ns - l->outage_ns));
	}
}

void state_log_step(struct node *n, const struct stepped *s)
{
	struct state_log *l = n->state_log;
	const struct member *peer;
	struct standing is;
	uint64_t term_before = l ? l->term : 0;

	if (n->env.options->quiet)
		return;
	if (!l) {
		consensus_standing(n->consensus, &is);
		l = n->state_log = must_malloc(sizeof(*l));
		*l = (struct state_log){ .members = is.members, .replaying = true, .outage_ns = n->env.now_ns };
		l->leader_term = *s->leader ? 0 : s->term;
	}
	l->term = *s->leader ? s->epoch : s->term;
	if (s->is_reply && (peer = members_find(&l->members, s->peer)))
		l->replied_ns[peer - l->members.member] = n->env.now_ns;
	for (; l->snapshots < n->counters.snapshots_installed; l->snapshots++)
		LOG(n, "snapshot installed", "this node was behind the sender's log and is now at index %" PRIu64,
		    apply_visible_index(n->apply, apply_index(n->apply)));
	/* The members that an outsider was started with have never been its cluster's. */
	if (consensus_is_outsider(n->consensus))
		l->members.count = 0;
	else if (l->replaying ? !s->config_pending : s->config_changed)
		watch_members(n);
	l->replaying &= s->config_pending;
	/* When the whole cluster stops, the others exit while the leader still tries to hand over.  That is not an outage. */
	if (!n->signal || (s->cause != EVENT_TICK && s->cause != EVENT_PEER_DOWN))
		watch_election(n, s, term_before);
	if (*s->leader)
		watch_leader(n, s);
	l->has_leader = *s->leader != '\0';
}

static void log_watch_limit(struct node *n)
{
	struct watch_usage usage = requests_watch_usage(n->requests);

	n->state_log->watches_canceled = n->counters.watches_canceled;
	LOG(n, "watch limit reached", "canceled a watch of '%s' (%" PRIu64 " in total): the node holds %zu of at most %zu watches, "
	    "in %zu of at most %zu bytes", usage.last_canceled, n->counters.watches_canceled, usage.count, usage.count_max,
	    usage.bytes, usage.bytes_max);
}

void state_log_turn(struct node *n)
{
	struct state_log *l = n->state_log;
	bool done, busy = storage_is_busy(n->storage);
	uint64_t took_ns;

	if (!l)
		return;
	done = l->flushes != n->counters.flushes;
	/* A pause of the process is not the disk's fault.  A node with a hung disk has no timer, and seems paused. */
	if (was_paused(n) && !l->slowest_ns)
		l->resumed_ns = n->env.now_ns;
	took_ns = n->env.now_ns - later(storage_busy_since_ns(n->storage), l->resumed_ns);
	l->turn_ns = n->env.now_ns;
	l->flushes = n->counters.flushes;
	if ((busy || done) && took_ns >= SLOW_NS) {
		if (!l->slowest_ns)
			LOG(n, "slow disk", "a flush has taken %.1f s%s", SECONDS(took_ns), busy ? " so far" : "");
		l->slow_ns = n->env.now_ns;
		l->slowest_ns = MAX(took_ns, l->slowest_ns);
	} else if (l->slowest_ns && ((done && took_ns < SLOW_NS / 2) || n->env.now_ns - l->slow_ns >= CALM_NS)) {
		LOG(n, "disk recovered", "flushes are no longer slow; the slowest took %.1f s", SECONDS(l->slowest_ns));
		l->slowest_ns = 0;
	}
	if (l->watches_canceled != n->counters.watches_canceled)
		log_watch_limit(n);
	print_held(n, false);
}

uint64_t state_log_deadline(const struct node *n)
{
	return n->state_log ? n->state_log->due_ns : UINT64_MAX;
}

void state_log_close(struct node *n)
{
	if (n->state_log)
		print_held(n, true);
	for (int i = 0; n->state_log && i < KINDS; i++)
		buf_release(&n->state_log->line[i].text);
	free(n->state_log);
}
