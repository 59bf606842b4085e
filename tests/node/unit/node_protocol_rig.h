/*
 * node_protocol_rig: a scripted consensus protocol for node n1 of the cluster n1, n2, n3.
 *
 * The protocol decides nothing.  A test sets the leader, the commit index and the confirmed reads in `core`, and each
 * step reports them.  The protocol stores proposals as entries, and knows two messages: `append` and `vote`.
 */
#ifndef TESTS_NODE_PROTOCOL_RIG_H
#define TESTS_NODE_PROTOCOL_RIG_H

#include "tests/node/unit/node_env_rig.h"

#include <inttypes.h>

static struct {
	/* The script. */
	struct stepped step;
	struct members members;
	enum refusal refusal;           /* of every proposal, read and change */
	uint64_t lag[MEMBERS_MAX];      /* by how many committed entries each follower is behind */
	uint64_t silent_ns[MEMBERS_MAX];        /* for how long each follower has not replied */

	/* What the protocol has received. */
	unsigned events[EVENT_PEER_RECEIVING + 1];
	unsigned messages;              /* those that consensus_admits has let through */
	uint64_t persisted, round, request, loaded_commit;
	char name[WIRE_NAME_BYTES_MAX + 1];     /* of the last join, leave or transfer */
} core;

/* --- Entries: {"index":7,"command":...} --- */

static inline struct wire_text entry_record(uint64_t index, struct wire_text command)
{
	return json_text("{'index':%" PRIu64 ",'command':%.*s}", index, (int)command.len, command.p);
}

static inline bool core_entry_of(struct wire_text json, uint64_t *index, struct wire_text *command)
{
	struct wire_walk w = { json.p, json.p + json.len };

	if (!WIRE_TAKE(&w, "{\"index\":") || !wire_take_u64(&w, index) || !WIRE_TAKE(&w, ",\"command\":"))
		return false;
	*command = (struct wire_text){ w.p, (size_t)(w.end - w.p) - 1 };
	return true;
}

/* Appends the next entry, and returns its index. */
static inline uint64_t append_entry(struct wire_text command)
{
	uint64_t index = storage_last_index(node.storage) + 1;
	struct wire_text head = json_text("{'index':%" PRIu64 ",'command':", index);
	struct store_part parts[] = { { head.p, head.len }, { command.p, command.len }, { "}", 1 } };

	storage_append_entry(node.storage, index, parts, 3, 1);
	return index;
}

/* --- Events --- */

static inline void core_receive(const struct wire_line *line, struct outcome *outcome)
{
	bool is_vote = wire_text_is(line->type, "vote");

	outcome->unknown = !is_vote && !wire_text_is(line->type, "append");
	if (outcome->unknown || !consensus_admits(node.consensus, line, false, !is_vote))
		return;
	core.messages++;
	if (!is_vote)
		return;
	storage_append_text(node.storage, json_text("{'vote':true}"));
	consensus_vote_recorded(node.consensus);
}

/* Handles the events that only a leader accepts. */
static inline void core_lead(const struct event *event, struct outcome *outcome)
{
	outcome->refused = core.step.leads ? core.refusal : REFUSED_NOT_LEADER;
	if (outcome->refused)
		return;
	if (event->kind == EVENT_PROPOSE) {
		outcome->number = storage_last_index(node.storage) + 1;
		for (size_t i = 0; i < event->commands.count; i++)
			append_entry(event->commands.text[i]);
	} else if (event->kind == EVENT_READ) {
		outcome->number = ++core.round;
	} else {
		snprintf(core.name, sizeof(core.name), "%s", event->name);
	}
}

static inline void core_report(void)
{
	struct stepped *step = &core.step;

	consensus_progressed(node.consensus, &(struct progress){
		.term = step->epoch, .proposer = "", .commit = step->commit, .leads = step->leads,
		.caught_up = *step->leader != '\0',
	});
	consensus_stepped(node.consensus, step);
	step->reads_confirmed = step->read_index = step->reads_lost = 0;
	step->config_changed = step->transfer_failed = false;
}

static inline void core_event(void *driver, const struct event *event, struct outcome *outcome)
{
	(void)driver;
	core.events[event->kind]++;
	switch (event->kind) {
	case EVENT_MESSAGE:
		core_receive(event->line, outcome);
		break;
	case EVENT_PROPOSE:
	case EVENT_READ:
	case EVENT_JOIN:
	case EVENT_LEAVE:
	case EVENT_TRANSFER:
		core_lead(event, outcome);
		break;
	case EVENT_PERSISTED:
		core.persisted = event->index;
		break;
	case EVENT_INSTALLED:
		if (event->snapshot.index > storage_last_index(node.storage))
			storage_reset(node.storage, event->snapshot.index);
		break;
	case EVENT_ROTATED:
		storage_append_number(node.storage, "{\"epoch\":", core.step.epoch, "}");
		break;
	case EVENT_REQUEST:
		core.request = event->request.number;
		break;
	default:
		break;
	}
	core_report();
}

/* --- Loading and queries --- */

static inline void *core_open(struct node *n, const struct node_options *o, const struct members *initial, const char **why)
{
	(void)n, (void)o, (void)why;
	memset(&core, 0, sizeof(core));
	core.step = (struct stepped){ .leader = "", .peer = "", .deadline_ns = UINT64_MAX };
	core.members = *initial;
	return &core;
}

static inline void core_close(void *driver)
{
	(void)driver;
}

static inline const char *core_load_snapshot(void *driver, struct wire_text header, uint64_t bytes)
{
	(void)driver, (void)header, (void)bytes;
	return nullptr;
}

static inline const char *core_load_record(void *driver, struct wire_text json, struct store_pos pos)
{
	struct wire_text command;
	uint64_t index;

	(void)driver;
	if (core_entry_of(json, &index, &command) && index > storage_last_index(node.storage))
		storage_load_entry(node.storage, index, command, pos);
	return nullptr;
}

static inline void core_load_commit(void *driver, uint64_t index)
{
	(void)driver;
	core.step.commit = core.loaded_commit = index;
}

static inline bool core_same_cluster(void *driver, bool from_member, bool from_leader)
{
	(void)driver, (void)from_member, (void)from_leader;
	return false;
}

static inline bool core_snapshot_header(void *driver, uint64_t index, struct buf *header)
{
	(void)driver;
	buf_printf(header, "\"last_included_index\":%" PRIu64, index);
	return true;
}

static inline void core_members(void *driver, struct members *members)
{
	(void)driver;
	*members = core.members;
}

/* The followers of a leader are responsive and have all committed entries, unless the script says otherwise. */
static inline void core_standing(void *driver, struct standing *standing)
{
	(void)driver;
	standing->role = core.step.leads ? IS_LEADER : IS_FOLLOWER;
	standing->members = core.members;
	for (uint32_t i = 0; core.step.leads && i < core.members.count; i++) {
		standing->match[i] = core.step.commit - core.lag[i] + 1;
		standing->complete[i] = core.step.commit - core.lag[i];
		standing->heard_ns[i] = node.env.now_ns - core.silent_ns[i];
	}
}

static inline const char *core_unheard(void *driver, size_t position)
{
	(void)driver, (void)position;
	return nullptr;
}

static const struct protocol scripted_protocol = {
	.name = "raft", .term_name = "term", .record_end = "}", .own_requests = { "register" },
	.open = core_open, .close = core_close, .event = core_event, .entry_of = core_entry_of,
	.load_snapshot = core_load_snapshot, .load_record = core_load_record, .load_commit = core_load_commit,
	.same_cluster = core_same_cluster, .unheard = core_unheard, .snapshot_header = core_snapshot_header,
	.members = core_members, .standing = core_standing,
};

/* --- The script: each of these functions makes one step --- */

static inline void tick(void)
{
	consensus_step(node.consensus, &(struct event){ .kind = EVENT_TICK });
}

/* Starts the next epoch.  With "", its leader is not known. */
static inline void elect(const char *leader)
{
	core.step.epoch++;
	core.step.leader = leader;
	core.step.leads = env_is_self(&node.env, leader);
	tick();
}

static inline void commit(uint64_t index)
{
	core.step.commit = index;
	tick();
}

static inline void commit_all(void)
{
	commit(storage_last_index(node.storage));
}

/* A quorum confirms the last round. */
static inline void confirm_round(uint64_t read_index)
{
	core.step.reads_confirmed = core.round;
	core.step.read_index = read_index;
	tick();
}

#endif
