/*
 * The witness tells the conductor what a node does to its state, in order with the node's output:
 *
 *     !applied INDEX POSITION COMMAND-HASH ANSWER-HASH STATE-HASH RAN COMMAND-BYTES COMMAND{ANSWER}
 *     !loaded INDEX STATE-HASH       the state is that of a snapshot
 *     !opened LAST                   the directory is read, and its log ends at this index
 *     !transfers NAME                the leader starts to hand over to a node that a request has named
 *     !yields NAME                   the leader starts to hand over to this node, because its own links are too slow
 *     !repeats NAME-HASH             the pages of one transfer of registers have a name twice
 *     !queued HASH                   a message waits in a lane, and may leave in fragments
 *     !joined HASH                   fragments have formed a message
 *
 * Each command of a batch has its own line, with POSITION from 0 on. A packed write appears as a request without a msg_id.
 * RAN is 0 if the request's session kept it from running. The texts are left out if the conductor has them. A --machine
 * program answers later, so its entries have no answer here. The answer to a tick gets the field `expired`, which lists the
 * keys that the tick has deleted.
 */
#include "lib/core/flow/lane.h"
#include "lib/node/keys/batch.h"
#include "lib/node/keys/memory.h"
#include "lib/node/keys/session.h"
#include "lib/node/consensus/state.h"
#include "cmd/paxos-node/instance.h"
#include "lib/node/startup/load.h"
#include "lib/node/startup/notify.h"
#include "tests/node/search/virtual/virtual.h"

#include <inttypes.h>
#include <sys/param.h>

WRAP(load_begin);
WRAP(kv_apply_batch);
WRAP(notify_ready);
WRAP(consensus_step);
WRAP(consensus_give_way);
WRAP(consensus_watch_transfer);
WRAP(paxos_pages_receive);
WRAP(session_enter_stamped);
WRAP(flow_lane_push);
WRAP(flow_receiver_next);
WRAP(outbox_discard);
WRAP(outbox_free);
WRAP(huge_pages_grow);
WRAP(huge_pages_stop);

static struct node *node;
static const struct machine *machine;
static bool entered;
static bool is_own_transfer;            /* a transfer that starts now has no request of its own */
static uint64_t last_gap;

static uint64_t state_hash(void *m)
{
	return machine->store ? kv_fingerprint(machine->store(m)) : 0;
}

static void peek_output(void)
{
	struct wire_text ready = outbox_ready(node->outbox);

	link_peek(ready.p, ready.len);
}

static void tell_applied(uint64_t state, uint64_t index, uint32_t position, struct wire_text command, const struct buf *answer)
{
	size_t answer_len = machine->store ? answer->len : 0;

	peek_output();
	buf_printf(&output, "!applied %" PRIu64 " %u %" PRIu64 " %" PRIu64 " %" PRIu64 " %d %zu ", index, position,
		   hash_bytes(command.p, command.len), hash_bytes(answer->at, answer_len), state, entered,
		   command.len);
	if (index > order.known) {
		buf_add(&output, command.p, command.len);
		buf_putc(&output, '{');
		buf_add(&output, answer->at, answer_len);
		if (expired_keys.len)
			buf_printf(&output, ",\"expired\":[%.*s]", (int)expired_keys.len, expired_keys.at);
		buf_putc(&output, '}');
	}
	buf_putc(&output, '\n');
	entered = false;
	expired_keys.len = 0;
}

static bool apply(void *m, uint64_t index, struct wire_text command, struct buf *answer)
{
	bool answered = machine->apply(m, index, command, answer);

	tell_applied(state_hash(m), index, 0, command, answer);
	return answered;
}

static bool pass_over(void *m, uint64_t index, struct wire_text command, struct buf *answer)
{
	bool answered = machine->pass_over(m, index, command, answer);

	tell_applied(state_hash(m), index, 0, command, answer);
	return answered;
}

struct watched_batch {
	struct kv *kv;
	uint64_t index;
	struct batch commands;
	const struct buf *reply;
	const struct kv_observer *observer;
};

static void report_batched_command(void *context, uint32_t position, struct wire_text reply)
{
	struct watched_batch *watched = context;
	struct batch_command command;
	struct buf text = {};

	batch_next(&watched->commands, &command, &text);
	if (command.write.key.len) {
		batch_put_request(&text, &command.write);
		command.body = (struct wire_text){ text.at, text.len };
	}
	tell_applied(kv_fingerprint(watched->kv), watched->index, position, command.body, watched->reply);
	buf_release(&text);
	if (watched->observer)
		watched->observer->applied(watched->observer->context, position, reply);
}

void wrap_kv_apply_batch(struct kv *kv, uint64_t index, struct batch *batch, struct buf *reply, const struct kv_observer *observer)
{
	struct watched_batch watched = { kv, index, *batch, reply, observer };

	real_kv_apply_batch(kv, index, batch, reply, &(struct kv_observer){ report_batched_command, &watched });
}

static void loaded(void *m, uint64_t index)
{
	machine->loaded(m, index);
	peek_output();
	buf_printf(&output, "!loaded %" PRIu64 " %" PRIu64 "\n", index, state_hash(m));
}

void wrap_load_begin(struct node *n, const struct machine *original, void *state)
{
	static struct machine watched;

	watched = *original;
	if (original->apply) {
		node = n;
		machine = original;
		watched.apply = apply;
		watched.pass_over = machine->pass_over ? pass_over : nullptr;
		watched.loaded = loaded;
	}
	real_load_begin(n, &watched, state);
}

void wrap_notify_ready(const struct node_env *env)
{
	buf_printf(&output, "!opened %" PRIu64 "\n", storage_last_index(env->node->storage));
}

/* Paxos also accepts slots beyond the end of the log. The node does not track when these are flushed. */
static void note_gaps(const struct consensus *c)
{
	const struct gaps *g = strcmp(c->protocol->name, "paxos") ? nullptr : &((const struct paxos_driver *)c->driver)->slots.gaps;

	if (g && g->count > g->first && g->gap[g->count - 1].slot > last_gap)
		last_gap = g->gap[g->count - 1].slot;
}

/* Calls within consensus.c are not wrapped, so this misses the steps of consensus_propose. */
const struct outcome *wrap_consensus_step(struct consensus *c, const struct event *e)
{
	const struct outcome *outcome = real_consensus_step(c, e);

	note_gaps(c);
	/* A process that is about to exit may lead, commit or acknowledge entries after its last witness_report. */
	report.led |= c->view.leads;
	report.commit = c->view.commit;
	report.log_bytes = c->env->counters->flushed_bytes + storage_pending_bytes(c->storage);
	if (e->kind == EVENT_PERSISTED) {
		report.persisted = MAX(report.persisted, MAX(e->index, last_gap));
		report.durable_bytes = c->env->counters->flushed_bytes;
	}
	if (e->kind == EVENT_TRANSFER && *e->name && !outcome->refused && !is_own_transfer)
		buf_printf(&output, "!transfers %s\n", e->name);
	return outcome;
}

bool wrap_consensus_give_way(struct consensus *c, const char *name)
{
	bool has_started;

	is_own_transfer = true;
	has_started = real_consensus_give_way(c, name);
	is_own_transfer = false;
	if (has_started)
		buf_printf(&output, "!yields %s\n", name);
	return has_started;
}

/* The end of a drain continues a transfer that has been reported already. */
void wrap_consensus_watch_transfer(struct consensus *c)
{
	is_own_transfer = true;
	real_consensus_watch_transfer(c);
	is_own_transfer = false;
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
enum paxos_page wrap_paxos_pages_receive(struct paxos_pages *pages, const struct paxos_message *m)
{
	enum paxos_page page = real_paxos_pages_receive(pages, m);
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

void wrap_flow_lane_push(struct flow_lane *lane, const struct flow_message *m, uint64_t open_gate, uint64_t now_ns)
{
	buf_printf(&output, "!queued %" PRIu64 "\n", hash_bytes(m->text, m->len));
	real_flow_lane_push(lane, m, open_gate, now_ns);
}

bool wrap_flow_receiver_next(struct flow_receiver *receiver, struct flow_delivery *out)
{
	bool delivers = real_flow_receiver_next(receiver, out);

	if (delivers && out->kind == FLOW_COMPLETE)
		buf_printf(&output, "!joined %" PRIu64 "\n", hash_bytes(out->text, out->len));
	return delivers;
}

/* After a signal, a node drops the output that its reader has not taken. */
void wrap_outbox_discard(struct outbox *outbox)
{
	real_outbox_discard(outbox);
	link_peek(nullptr, 0);
}

/* No report may read the modules after this. */
void wrap_outbox_free(struct outbox *outbox)
{
	real_outbox_free(outbox);
	link_peek(nullptr, 0);
	node = nullptr;
}

void witness_report(void)
{
	const struct consensus_view *view;
	uint64_t persisted;

	if (!node || !node->serving)
		return;
	view = consensus_view(node->consensus);
	persisted = storage_persisted(node->storage);
	report.serves = true;
	report.state_bytes = report.register_bytes = consensus_registers(node->consensus).memory_bytes;
	if (apply_keys(node->apply))
		report.state_bytes += kv_memory(apply_keys(node->apply)).state;
	report.scrubs = node->counters.scrubs;
	report.repaired = node->counters.repairs;
	report.scrubbing = storage_has_requested_scrub(node->storage);
	report.repairs = apply_pending_repair(node->apply);
	report.rejoins = node->env.is_rejoining;
	report.leads = view_can_propose(view);
	report.hands_over = view->leads && !report.leads;
	report.commit = view->commit;
	report.persisted = MAX(persisted, last_gap);
	report.snapshot = apply_snapshot_status(node->apply).index;
	report.id = view->cluster_id;
	report.epoch = view->epoch;
	report.flushed = MIN(persisted, view->commit);
}

/* Huge pages for a long log would only slow each start down. */
void wrap_huge_pages_grow(struct huge_pages *pages, const struct node_options *options)
{
	(void)pages, (void)options;
}

void wrap_huge_pages_stop(struct huge_pages *pages)
{
	pages->until_index = 0;
}
