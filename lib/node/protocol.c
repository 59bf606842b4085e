/* protocol: passes each call of a protocol's driver to the modules that it concerns.  protocol.h describes the calls. */
#include "lib/base/err.h"
#include "lib/node/keys/batch.h"
#include "lib/node/runtime.h"

#include <assert.h>
#include <inttypes.h>

uint64_t node_now(const struct node *node)
{
	return node->env.now_ns;
}

const char *node_id(const struct node *node)
{
	return node->env.id;
}

uint64_t node_seed(const struct node *node)
{
	return env_seed(&node->env);
}

uint64_t node_directory_seed(const struct node *node)
{
	return env_seed_at_now(&node->env);
}

void node_progressed(struct node *node, const struct progress *progress)
{
	consensus_progressed(node->consensus, progress);
}

void node_stepped(struct node *node, const struct stepped *step)
{
	consensus_stepped(node->consensus, step);
}

/* --- Records and entries --- */

bool node_fresh(const struct node *node)
{
	return store_fresh(storage_store(node->storage));
}

struct store_pos node_record(struct node *node, const struct store_part *parts, size_t count)
{
	return storage_append_record(node->storage, parts, count);
}

void node_record_number(struct node *node, const char *begin, uint64_t number, const char *end)
{
	storage_append_number(node->storage, begin, number, end);
}

void node_vote_recorded(struct node *node)
{
	consensus_vote_recorded(node->consensus);
}

bool node_disk_is_stuck(const struct node *node)
{
	return storage_is_stuck(node->storage);
}

uint64_t node_records(const struct node *node)
{
	return storage_records(node->storage);
}

uint64_t node_records_durable(const struct node *node)
{
	return storage_records_durable(node->storage);
}

struct store_pos node_next_position(const struct node *node)
{
	return store_next_position(storage_store(node->storage));
}

/* A follower must store the leader's entries unchanged, so its own --no-batch cannot keep a batch out of its log. */
static void warn_of_batch(struct node *node, uint64_t index, struct wire_text command)
{
	if (!node->env.options->no_batch || node->warned_of_batch || batch_count(command) == 1)
		return;
	node->warned_of_batch = true;
	warn("log entry %" PRIu64 " is a batch from a leader without --no-batch: set that option on every node", index);
}

void node_append(struct node *node, uint64_t index, const struct store_part *parts, size_t count, size_t command)
{
	warn_of_batch(node, index, (struct wire_text){ parts[command].p, parts[command].len });
	storage_append_entry(node->storage, index, parts, count, command);
}

void node_loaded(struct node *node, uint64_t index, struct wire_text command, struct store_pos pos)
{
	consensus_entry_loaded(node->consensus, index, command);
	storage_load_entry(node->storage, index, command, pos);
}

void node_place(struct node *node, uint64_t index, struct wire_text command, struct store_pos pos)
{
	if (node->serving) {
		warn_of_batch(node, index, command);
		storage_place_entry(node->storage, index, command, pos);
		return;
	}
	consensus_entry_loaded(node->consensus, index, command);
	apply_entry_unloaded(node->apply, index);
	storage_load_placed_entry(node->storage, index, command, pos);
}

void node_proposal_replaced(struct node *node, uint64_t index)
{
	assert(index > apply_index(node->apply));
	requests_entry_replaced(node->requests, index);
}

void node_truncate(struct node *node, uint64_t from)
{
	if (node->loading)
		apply_entry_unloaded(node->apply, from);
	else
		assert(from > apply_index(node->apply));
	storage_truncate(node->storage, from);
	consensus_truncated(node->consensus, from);
	requests_truncated(node->requests, from);
}

void node_reset(struct node *node, uint64_t index)
{
	storage_reset(node->storage, index);
	requests_truncated(node->requests, index + 1);
}

struct wire_text node_entry(struct node *node, uint64_t index)
{
	return storage_entry_if_intact(node->storage, index);
}

bool node_log_fits(const struct node *node, size_t bytes)
{
	return space_log_fits(node->space, bytes);
}

bool node_register_fits(struct node *node, size_t bytes)
{
	return space_register_fits(node->space, bytes);
}

bool node_admit_register(struct node *node, size_t bytes, bool grows)
{
	return space_admit_register(node->space, bytes, grows);
}

bool node_register_fits_quorum(const struct node *node, size_t len)
{
	return space_register_fits_quorum(node->space, len);
}

bool node_may_send_register(const struct node *node, const char *peer, size_t len)
{
	return space_may_send_register(node->space, peer, len);
}

bool node_may_move_register(const struct node *node, struct store_pos record, size_t bytes)
{
	return space_may_move_register(node->space, record, bytes);
}

bool node_claim_register_move(struct node *node)
{
	return space_take_register_move(node->space);
}

/* --- The cluster and its versions --- */

bool node_knows(struct node *node, const struct wire_line *line, bool blank, bool from_leader)
{
	return consensus_admits(node->consensus, line, blank, from_leader);
}

bool node_postpones_founding(const struct node *node)
{
	return consensus_postpones_founding(node->consensus);
}

bool node_started_empty(const struct node *node)
{
	return consensus_started_empty(node->consensus);
}

bool node_knows_of_data(const struct node *node)
{
	return consensus_knows_of_data(node->consensus);
}

bool node_may_have_later_members(const struct node *node)
{
	return consensus_may_have_later_members(node->consensus);
}

bool node_has_other_initial_members(const struct node *node)
{
	return consensus_has_other_initial_members(node->consensus);
}

bool node_was_outsider(const struct node *node)
{
	return consensus_was_outsider(node->consensus);
}

uint64_t node_cluster_id(const struct node *node)
{
	return consensus_view(node->consensus)->cluster_id;
}

void node_new_cluster(struct node *node)
{
	consensus_found_cluster(node->consensus, env_random_id(&node->env), storage_last_index(node->storage));
}

void node_put_greeting(const struct node *node, struct buf *message)
{
	consensus_put_greeting(node->consensus, message);
}

bool node_may_send_snapshot(struct node *node, const char *peer)
{
	return requests_may_send_snapshot(node->requests) && consensus_may_send_snapshot(node->consensus, peer) &&
	       space_may_send_snapshot(node->space, peer);
}

void node_marked(struct node *node, struct wire_text mark)
{
	consensus_record_mark(node->consensus, mark);
}

/* --- Lineage --- */

uint64_t node_lineage_start(const struct node *node)
{
	return consensus_lineage_start(node->consensus);
}

bool node_lineage_is_due(const struct node *node, uint64_t heard_ns)
{
	return node->env.now_ns >= heard_ns + node->env.options->election_min_ns;
}

void node_put_lineage(struct node *node, struct buf *message)
{
	consensus_put_lineage(node->consensus, message);
}

bool node_lineage_agrees(struct node *node, const struct wire_line *line, const struct lineage_sender *sender)
{
	return consensus_lineage_agrees(node->consensus, line, sender, apply_snapshot_status(node->apply).receiving);
}

bool node_has_command(struct node *node, uint64_t index, struct wire_text command)
{
	return consensus_has_command(node->consensus, index, command);
}

void node_diverged(struct node *node, const struct lineage_sender *sender, uint64_t index)
{
	consensus_diverged(node->consensus, sender, index);
}

void node_report_lost_entries(const char *follower)
{
	warn("node '%s' has lost entries that it acknowledged, probably because its directory is an old copy: "
	     "restart it with a directory that has only an empty file named rejoining", follower);
}

/* --- Messages and replies --- */

struct buf *node_send(struct node *node, const char *dest, bool after_persist)
{
	return outbox_begin(node->outbox, dest, after_persist);
}

void node_send_end(struct node *node, const struct shipment *shipment)
{
	if (shipment)
		outbox_ship(node->outbox, shipment);
	else
		outbox_end(node->outbox);
}

void node_send_end_commit_notice(struct node *node)
{
	outbox_end_commit_notice(node->outbox);
}

struct flow_transit node_in_transit(const struct node *node, const char *peer, enum lane lane, uint64_t subject,
				    uint64_t position)
{
	return outbox_in_transit(node->outbox, peer, lane, subject, position);
}

void node_transfer(struct node *node, const struct transfer *transfer)
{
	outbox_transfer(node->outbox, transfer);
}

void node_cancel_after(struct node *node, const char *peer, enum lane lane, uint64_t subject, uint64_t end)
{
	outbox_cancel_after(node->outbox, peer, lane, subject, end);
}

bool node_may_send_entries(struct node *node, const char *peer)
{
	return consensus_may_send_entries(node->consensus, peer) && space_may_send_entries(node->space, peer);
}

bool node_may_fetch_entries(const struct node *node)
{
	return space_may_fetch_entries(node->space);
}

void node_answer(struct node *node, uint64_t number, struct wire_text inside)
{
	requests_protocol_reply(node->requests, number, inside);
}

bool node_requests_progress(struct node *node)
{
	return requests_protocol_progresses(node->requests);
}

void node_refuse(struct node *node, uint64_t number, enum wire_code code, const char *text)
{
	requests_protocol_error(node->requests, number, (struct wire_failure){ code, REASON_NONE, text });
}

void node_refuse_busy(struct node *node, uint64_t number, const char *text)
{
	requests_protocol_error(node->requests, number, (struct wire_failure){ WIRE_UNAVAILABLE, REASON_BUSY, text });
}

/* --- Snapshots in chunks --- */

uint64_t node_send_chunk(struct node *node, struct buf *message, uint64_t index, uint64_t offset)
{
	return apply_put_chunk(node->apply, message, index, offset);
}

void node_snapshot_heard(struct node *node, const char *peer)
{
	apply_learner_replied(node->apply, peer);
}

uint32_t node_take_chunk(struct node *node, const struct wire_value *data)
{
	return apply_decode_chunk(node->apply, data);
}

struct wire_text node_chunk_header(const struct node *node)
{
	return apply_chunk_header(node->apply);
}

bool node_snapshot_receive(struct node *node, uint64_t index, uint64_t offset, bool done)
{
	return apply_store_chunk(node->apply, index, offset, done);
}
