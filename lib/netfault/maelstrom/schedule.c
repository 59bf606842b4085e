/* schedule: see maelstrom.h. Decides when the phases change, when operations start, and when requests time out. */
#include "lib/netfault/maelstrom/inside.h"
#include "lib/netfault/net.h"

static const uint64_t tell_ns = 20000000000;    /* for all nodes to accept the setup */

static void enter(struct maelstrom *m, enum phase phase)
{
	if (m->phase == PHASE_LOAD)
		m->count.spent_ns = m->now_ns - m->since_ns;
	m->phase = phase;
	m->since_ns = m->now_ns;
	if (phase == PHASE_LOAD)
		arrival_init(&m->arrival, m->now_ns, m->options.rate, false, 0);
}

static void give_up_late(struct maelstrom *m)
{
	if (m->now_ns < m->late_ns)
		return;
	m->late_ns = NEVER;
	for (uint32_t i = 0; i < m->clients; i++) {
		struct op *op = &m->client[i];

		if (op->asking && m->now_ns >= op->asked_ns + m->options.timeout_ns)
			maelstrom_give_up(m, op);
		else if (op->asking)
			m->late_ns = least(m->late_ns, op->asked_ns + m->options.timeout_ns);
	}
}

/* True if the node still needs the setup message or its final read. Its first client sends both. */
static bool wants(const struct maelstrom *m, size_t node)
{
	return !m->told[node] || (m->phase == PHASE_LAST && m->workload->last && !m->read[node]);
}

static void ask_nodes(struct maelstrom *m)
{
	for (uint32_t i = 0; i < m->options.nodes; i++) {
		if (!wants(m, i) || m->client[i].asking || m->now_ns < m->client[i].free_ns)
			continue;
		if (m->told[i])
			maelstrom_begin(m, i, m->now_ns, true);
		else
			maelstrom_ask(m, i, true);
	}
}

static bool somebody_wants(const struct maelstrom *m)
{
	for (size_t i = 0; i < m->options.nodes; i++)
		if (wants(m, i))
			return true;
	return false;
}

static bool load_is_over(const struct maelstrom *m)
{
	return m->now_ns >= m->since_ns + m->options.time_ns || (m->options.ops && m->count.ops >= m->options.ops);
}

/* Returns the next idle client whose node has accepted the setup, or m->clients if there is none. */
static uint32_t idle_client(const struct maelstrom *m)
{
	for (uint32_t i = 0; i < m->clients && m->asking < m->clients; i++) {
		uint32_t client = (m->next + i) % m->clients;

		if (!m->client[client].asking && m->told[m->client[client].node])
			return client;
	}
	return m->clients;
}

static void load(struct maelstrom *m)
{
	uint32_t client;

	while (m->arrival.next_ns <= m->now_ns && !load_is_over(m) && (client = idle_client(m)) < m->clients) {
		maelstrom_begin(m, client, m->arrival.next_ns, false);
		arrival_advance(&m->arrival);
		m->next = client + 1;
	}
}

/* Final reads are retried for the length of the rest phase plus one timeout. */
static bool phase_is_over(const struct maelstrom *m)
{
	switch (m->phase) {
	case PHASE_TELL:
		return !somebody_wants(m);
	case PHASE_LOAD:
		return load_is_over(m);
	case PHASE_REST:
		return !m->asking && (!m->workload->last || m->now_ns >= m->since_ns + m->options.rest_ns);
	case PHASE_LAST:
		return !somebody_wants(m) || (!m->asking && m->now_ns >= m->since_ns + m->options.rest_ns + m->options.timeout_ns);
	default:
		return false;
	}
}

static void step(struct maelstrom *m)
{
	if (m->phase == PHASE_TELL && m->now_ns >= m->since_ns + tell_ns)
		maelstrom_untold(m);
	while (phase_is_over(m) && !*m->wrong)
		enter(m, m->phase + 1);
	if (*m->wrong)
		enter(m, PHASE_OVER);
	if (m->phase == PHASE_OVER)
		return;
	ask_nodes(m);
	if (m->phase == PHASE_LOAD)
		load(m);
}

void maelstrom_turn(struct maelstrom *m, uint64_t now_ns, struct buf *lines)
{
	m->now_ns = now_ns;
	if (m->since_ns == NEVER)
		m->since_ns = now_ns;
	if (m->phase != PHASE_OVER) {
		give_up_late(m);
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
	if (m->since_ns == NEVER || *m->wrong || phase_is_over(m))
		return m->now_ns;
	if (m->phase == PHASE_TELL) {
		due = least(due, m->since_ns + tell_ns);
	} else if (m->phase == PHASE_LOAD) {
		due = least(due, m->since_ns + m->options.time_ns);
		if (idle_client(m) < m->clients)
			due = least(due, m->arrival.next_ns);
	} else if (m->phase == PHASE_REST && m->now_ns < m->since_ns + m->options.rest_ns) {
		due = least(due, m->since_ns + m->options.rest_ns);
	}
	for (uint32_t i = 0; i < m->options.nodes; i++)
		if (wants(m, i) && !m->client[i].asking)
			due = least(due, m->client[i].free_ns);
	return later(due, m->now_ns);
}

bool maelstrom_rests(const struct maelstrom *m)
{
	return m->phase >= PHASE_REST;
}

bool maelstrom_over(const struct maelstrom *m)
{
	return m->phase == PHASE_OVER;
}
