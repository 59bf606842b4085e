/*
 * The witness tells the conductor what a node does to its state, in order with the node's output:
 *
 *     !applied INDEX COMMAND-HASH ANSWER-HASH STATE-HASH RAN COMMAND-BYTES COMMAND{ANSWER}
 *     !loaded INDEX STATE-HASH       the state is that of a snapshot
 *     !opened LAST                   the directory is read, and its log ends at this index
 *     !transfers NAME                the leader starts to hand over to a node that a request has named
 *     !repeats NAME-HASH             the pages of one transfer of registers have a name twice
 *
 * RAN is 0 if the request's session kept it from running. The texts are left out if the conductor has them. A --machine
 * program answers later, so its entries have no answer here.
 */
#include "lib/node/keys/session.h"
#include "lib/node/inside.h"
#include "lib/node/paxos/inside.h"
#include "tests/search/virtual/virtual.h"

#include <inttypes.h>
#include <sys/param.h>

WRAP(load_begin);
WRAP(notify_ready);
WRAP(driver_event);
WRAP(paxos_pages_take);
WRAP(session_enter_stamped);
WRAP(buf_release);
WRAP(heap_grow);
WRAP(heap_settle);

static struct node *node;
static const struct machine *machine;
static bool entered;
static uint64_t last_gap;

static uint64_t state_hash(void *m)
{
	return machine->store ? kv_fingerprint(machine->store(m)) : 0;
}

static void tell_applied(void *m, uint64_t index, struct wire_text command, const struct buf *answer)
{
	size_t answer_len = machine->store ? answer->len : 0;

	link_peek(node->out.at, node->out.len);
	buf_printf(&output, "!applied %" PRIu64 " %" PRIu64 " %" PRIu64 " %" PRIu64 " %d %zu ", index,
		   hash_bytes(command.p, command.len), hash_bytes(answer->at, answer_len), state_hash(m), entered,
		   command.len);
	if (index > order.known) {
		buf_add(&output, command.p, command.len);
		buf_putc(&output, '{');
		buf_add(&output, answer->at, answer_len);
		buf_putc(&output, '}');
	}
	buf_putc(&output, '\n');
	entered = false;
}

static bool apply(void *m, uint64_t index, struct wire_text command, struct buf *answer)
{
	bool answered = machine->apply(m, index, command, answer);

	tell_applied(m, index, command, answer);
	return answered;
}

static bool pass_over(void *m, uint64_t index, struct wire_text command, struct buf *answer)
{
	bool answered = machine->pass_over(m, index, command, answer);

	tell_applied(m, index, command, answer);
	return answered;
}

static void loaded(void *m, uint64_t index)
{
	machine->loaded(m, index);
	link_peek(node->out.at, node->out.len);
	buf_printf(&output, "!loaded %" PRIu64 " %" PRIu64 "\n", index, state_hash(m));
}

void wrap_load_begin(struct node *n)
{
	static struct machine watched;

	if (n->machine->apply) {
		node = n;
		machine = n->machine;
		watched = *machine;
		watched.apply = apply;
		watched.pass_over = machine->pass_over ? pass_over : NULL;
		watched.loaded = loaded;
		n->machine = &watched;
	}
	real_load_begin(n);
}

void wrap_notify_ready(const struct node *n)
{
	buf_printf(&output, "!opened %" PRIu64 "\n", n->log.last);
}

/* Paxos also accepts slots beyond the end of the log. The node does not track when these are flushed. */
static void note_gaps(const struct node *n)
{
	const struct gaps *g = strcmp(n->protocol->name, "paxos") ? NULL : &((const struct paxos_driver *)n->p)->gaps;

	if (g && g->count > g->first && g->gap[g->count - 1].slot > last_gap)
		last_gap = g->gap[g->count - 1].slot;
}

const struct outcome *wrap_driver_event(struct node *n, const struct event *e)
{
	const struct outcome *outcome = real_driver_event(n, e);

	note_gaps(n);
	/* A process that is about to exit may lead, commit or acknowledge entries after its last witness_report. */
	report.led |= n->leads;
	report.commit = n->commit;
	report.log_bytes = n->count.flushed_bytes + store_pending(n->store);
	if (e->kind == EVENT_PERSISTED) {
		report.persisted = MAX(report.persisted, MAX(e->index, last_gap));
		report.durable_bytes = n->count.flushed_bytes;
	}
	if (e->kind == EVENT_TRANSFER && *e->name && !outcome->refused)
		buf_printf(&output, "!transfers %s\n", e->name);
	return outcome;
}

/* The hashes of the names that a transfer has had so far. */
static struct buf *names_of(const struct paxos_pages *pages)
{
	static struct { const struct paxos_pages *pages; struct buf names; } all[2 * (PAXOS_MEMBERS_MAX + 1)];
	size_t i = 0;

	while (all[i].pages && all[i].pages != pages)
		i++;
	all[i].pages = pages;
	return &all[i].names;
}

/* Pages that repeat one register have skipped another, which the other nodes would almost always hide. */
enum paxos_page wrap_paxos_pages_take(struct paxos_pages *pages, const struct paxos_message *m)
{
	enum paxos_page page = real_paxos_pages_take(pages, m);
	struct buf *names = names_of(pages);

	if (page == PAXOS_PAGE_STRAY || (page == PAXOS_PAGE_MORE && !*pages->after))
		return page;
	if (!m->after || !*m->after)
		names->len = 0;
	for (uint32_t i = 0; i < m->count; i++) {
		uint64_t name = hash_bytes(m->registers[i].instance, strlen(m->registers[i].instance));

		if (names->len && memmem(names->at, names->len, &name, sizeof(name)))
			buf_printf(&output, "!repeats %" PRIu64 "\n", name);
		buf_add(names, &name, sizeof(name));
	}
	return page;
}

enum session_verdict wrap_session_enter_stamped(struct sessions *all, uint64_t index, const char *id, uint64_t seq,
						uint64_t stamp, struct session **session)
{
	enum session_verdict verdict = real_session_enter_stamped(all, index, id, seq, stamp, session);

	entered = verdict == SESSION_APPLY;
	return verdict;
}

/* After a signal, a node drops the output that its reader has not taken. */
void wrap_buf_release(struct buf *b)
{
	real_buf_release(b);
	if (node && b == &node->out)
		link_peek(NULL, 0);
}

void witness_report(void)
{
	if (!node || !node->open)
		return;
	report.leads = driver_leads(node);
	report.hands_over = node->leads && !report.leads;
	report.commit = node->commit;
	report.persisted = MAX(node->persisted, last_gap);
	report.snapshot = node->snapshot_index;
	report.id = node->identity.id;
	report.epoch = node->epoch;
	report.flushed = node->persisted < node->commit ? node->persisted : node->commit;
}

/* Huge pages for a long log would only slow each start down. */
void wrap_heap_grow(struct heap *heap)
{
	(void)heap;
}

void wrap_heap_settle(struct heap *heap)
{
	heap->upto = 0;
}
