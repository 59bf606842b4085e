/* schedule: see maelstrom.h. Decides when the phases change, when operations start, and when requests time out. */
#include "cmd/netfault/maelstrom/inside.h"
#include "cmd/netfault/account/effect.h"
#include "cmd/netfault/kit/settings.h"

static const uint64_t setup_ns = 20000000000;   /* for all nodes to accept the setup */
static const uint64_t chained_retry_ns = 20000000000;   /* a chain may leave the nodes no time without faults */
static const uint64_t recovery_ns = 15000000000;        /* a strict run waits this long for its probes and final reads */

static bool is_loading(const struct maelstrom *m)
{
	return m->phase == PHASE_LOAD || m->phase == PHASE_RETRY;
}

/* Only a strict run waits long enough to expect all final reads of a store.  A follower may refuse them all. */
static void check_final_reads(struct maelstrom *m)
{
	for (const struct op *op = m->client; op < m->client + m->options.nodes; op++)
		if (m->workload->has_unread(m, op) && (op->keys_read ? m->options.strict : !op->refusals))
			maelstrom_warn(m, WARN_GAP, "no final read", "%s %s after the load, so its state is not checked: "
				       "look for the cause in its log", node_of(m, op), op->keys_read ? "stopped serving reads" : "served no read");
}

/* The history can hide such a failure, because final reads may follow it. */
static void check_probes(struct maelstrom *m)
{
	for (const struct op *op = m->client; op < m->client + m->options.nodes; op++)
		if (op->repeats >= PROBE_REPEATS_MAX)
			maelstrom_warn(m, WARN_GAP, "no recovery", "%s kept failing a '%s' request after the faults, although it served "
				       "others: look for the cause in its log", node_of(m, op), op->kind->f);
}

static void enter(struct maelstrom *m, enum phase phase)
{
	if (is_probing(m))
		check_probes(m);
	if (m->phase == PHASE_LAST && m->workload->has_unread)
		check_final_reads(m);
	if (is_loading(m))
		m->count.spent_ns += m->now_ns - m->since_ns;
	m->phase = phase;
	m->since_ns = m->now_ns;
	if (phase == PHASE_LOAD)
		arrivals_init(&m->arrivals, m->now_ns, &m->options);
}

static void expire_requests(struct maelstrom *m)
{
	if (m->now_ns < m->late_ns)
		return;
	m->late_ns = NEVER;
	for (uint32_t i = 0; i < m->clients; i++) {
		struct op *op = &m->client[i];

		if (op->in_flight && m->now_ns >= op->sent_ns + m->options.timeout_ns)
			maelstrom_abandon(m, op);
		else if (op->in_flight)
			m->late_ns = least(m->late_ns, op->sent_ns + m->options.timeout_ns);
	}
}

/* True if the node still needs the setup message, a probe or its final read. Its first client sends all of them. */
static bool needs_request(const struct maelstrom *m, size_t node)
{
	const struct op *op = &m->client[node];

	if (op->set_up && is_probing(m))
		return op->probed != EFFECT_BOTH || op->probes < PROBES_MIN || op->again;
	if (!op->set_up || m->phase != PHASE_LAST)
		return !op->set_up;
	if (m->workload->has_unread)
		return m->workload->has_unread(m, op);
	return m->workload->last && !op->done;
}

static void send_node_requests(struct maelstrom *m)
{
	for (struct op *op = m->client; op < m->client + m->options.nodes; op++) {
		if (!needs_request(m, op->node) || op->in_flight || m->now_ns < op->free_ns)
			continue;
		if (op->set_up)
			maelstrom_start_op(m, op, m->now_ns, !is_probing(m));
		else
			maelstrom_send(m, op, true);
	}
}

static bool any_needs_request(const struct maelstrom *m)
{
	for (size_t i = 0; i < m->options.nodes; i++)
		if (needs_request(m, i))
			return true;
	return false;
}

static bool ends_with_chain(const struct maelstrom *m)
{
	return m->options.chained && !m->options.timed;
}

/* Returns the time at which the load phase or the retry phase ends at the latest. */
static uint64_t load_ends_ns(const struct maelstrom *m)
{
	if (m->phase == PHASE_RETRY)
		return m->since_ns + later(m->options.rest_ns, m->options.chained ? chained_retry_ns : 0);
	if (ends_with_chain(m))
		return m->recovered ? m->now_ns : NEVER;
	return m->since_ns + m->options.time_ns;
}

static bool all_kinds_served(const struct maelstrom *m)
{
	const struct kind *k = m->kind;

	while (k->f && k->served)
		k++;
	return !k->f && m->count.ops;
}

/* Faults, or a slow start, can keep a correct program from serving anything. The retry phase prevents that verdict. */
static bool load_is_over(const struct maelstrom *m)
{
	if (m->phase == PHASE_RETRY && (!m->options.retries || m->options.only || all_kinds_served(m)))
		return true;
	return m->now_ns >= load_ends_ns(m) || (m->options.ops && m->count.ops >= m->options.ops);
}

/*
 * Returns an idle client whose node has accepted the setup, or nullptr if there is none. The arrival selects a node
 * and one of its clients. The other clients of that node come next, and then those of the other nodes.
 */
static struct op *idle_client(const struct maelstrom *m)
{
	uint64_t bits = fault_bits(m->arrivals.choices, 0), nodes = m->options.nodes, each = m->options.clients;

	for (uint64_t i = 0; i < m->clients && m->in_flight < m->clients; i++) {
		uint64_t node = ((bits & UINT32_MAX) + i / each) % nodes;
		uint64_t client = ((bits >> 32) + i) % each * nodes + node;

		if (!m->client[client].in_flight && m->client[node].set_up)
			return &m->client[client];
	}
	return nullptr;
}

/* An operation that `only` leaves out is still generated, so that the later ones keep their keys and values. */
static void leave_out(struct maelstrom *m, struct op *op)
{
	op->last = false;
	op->invoke.len = 0;
	m->workload->generate(m, op);
	if (m->workload->handle_failure)
		m->workload->handle_failure(m, op, false);
	op->next = nullptr;
	m->request.len = 0;
}

static void load(struct maelstrom *m)
{
	struct op *op;

	while (m->arrivals.next_ns <= m->now_ns && !load_is_over(m) && (op = idle_client(m))) {
		m->random = m->arrivals.choices;
		m->random_index = 1;
		if (m->arrivals.selected)
			maelstrom_start_op(m, op, m->arrivals.next_ns, false);
		else
			leave_out(m, op);
		arrivals_advance(&m->arrivals);
	}
}

static uint64_t store_reads_end_ns(const struct maelstrom *m)
{
	return m->since_ns + later(m->options.timeout_ns, m->options.strict ? recovery_ns : 0);
}

/* Final reads are retried for the length of the rest phase plus one timeout. Those of a store have their own limit. */
static bool phase_is_over(const struct maelstrom *m)
{
	switch (m->phase) {
	case PHASE_SETUP:
		return !any_needs_request(m);
	case PHASE_LOAD:
	case PHASE_RETRY:
		return load_is_over(m);
	case PHASE_PROBE:
	case PHASE_STORE_PROBE:
		return !is_probing(m) || !any_needs_request(m) || m->now_ns >= m->since_ns + later(recovery_ns, 3 * m->options.timeout_ns);
	case PHASE_REST:
		/* After the recovery from a chain, a reply that is still missing is not worth waiting for. */
		if (!m->workload->last)
			return !m->in_flight || ends_with_chain(m);
		return !m->in_flight && m->now_ns >= m->since_ns + m->options.rest_ns;
	case PHASE_LAST:
		if (m->workload->has_unread && m->now_ns >= store_reads_end_ns(m))
			return true;
		return !any_needs_request(m) ||
		       (!m->in_flight && m->now_ns >= m->since_ns + m->options.rest_ns + m->options.timeout_ns);
	default:
		return false;
	}
}

static void step(struct maelstrom *m)
{
	if (m->phase == PHASE_SETUP && m->now_ns >= m->since_ns + setup_ns)
		for (const struct op *op = m->client; op < m->client + m->options.nodes; op++)
			if (!op->set_up)
				maelstrom_unserved(m, op->kind, "%s did not accept the topology", node_of(m, op));
	while (phase_is_over(m) && !*m->violation)
		enter(m, m->phase + 1);
	if (*m->violation)
		enter(m, PHASE_OVER);
	if (m->phase == PHASE_OVER)
		return;
	send_node_requests(m);
	if (is_loading(m))
		load(m);
}

void maelstrom_turn(struct maelstrom *m, uint64_t now_ns, struct buf *lines)
{
	m->now_ns = now_ns;
	if (m->since_ns == NEVER)
		m->since_ns = now_ns;
	if (m->phase != PHASE_OVER) {
		expire_requests(m);
		step(m);
	}
	buf_add(lines, m->out.at, m->out.len);
	buf_clear(&m->out, 1 << 16);
}

uint64_t maelstrom_due(const struct maelstrom *m)
{
	uint64_t due = m->late_ns;

	if (m->phase == PHASE_OVER)
		return NEVER;
	if (m->since_ns == NEVER || *m->violation || phase_is_over(m))
		return m->now_ns;
	if (m->phase == PHASE_SETUP) {
		due = least(due, m->since_ns + setup_ns);
	} else if (is_loading(m)) {
		due = least(due, load_ends_ns(m));
		if (idle_client(m))
			due = least(due, m->arrivals.next_ns);
	} else if (m->phase == PHASE_REST && m->now_ns < m->since_ns + m->options.rest_ns) {
		due = least(due, m->since_ns + m->options.rest_ns);
	} else if (m->phase == PHASE_LAST && m->workload->has_unread) {
		due = least(due, store_reads_end_ns(m));
	}
	for (uint32_t i = 0; i < m->options.nodes; i++)
		if (needs_request(m, i) && !m->client[i].in_flight)
			due = least(due, m->client[i].free_ns);
	return later(due, m->now_ns);
}

void maelstrom_recovered(struct maelstrom *m)
{
	m->recovered = true;
}

bool maelstrom_rests(const struct maelstrom *m)
{
	return m->phase >= PHASE_RETRY;
}

bool maelstrom_over(const struct maelstrom *m)
{
	return m->phase == PHASE_OVER;
}
