/*
 * evidence: decides whether a leader has all that the intact records of a damaged directory prove committed.
 *
 * A leader of the same cluster has every committed entry, unless the disks of a majority were rolled back.  The damaged
 * directory may then have the only copy.  So the leader must pass four checks:
 *
 * 1. It has reached the highest index that a record or a snapshot shows as committed.
 * 2. Its lineage does not contradict the last intact one of the log or of a snapshot (lineage.c).
 * 3. It has the same commands in the *sample*, which is the committed part of the last 32 entries.  That helps if the damage
 *    has hit the lineage.  The leader reports only the entries that its log still holds:
 *
 *        {"type":"status","sample":FIRST_INDEX}
 *        {"type":"status_ok",...,"sample":[CHECKSUM,null,...],"lineage":[...]}
 *
 * 4. Some peer has the value of each of the last 32 chosen Paxos registers.  A quorum has accepted it, but maybe not the leader.
 *    The reply has a bit for each register whose value the peer has.  A long value has the checksum 0, which matches any value.
 *    A confirmed register has the name null, which leaves room for the next ones.
 *
 *        {"type":"status","sample_registers":[NAME,CHECKSUM,...]}
 *        {"type":"status_ok",...,"sample_registers":BITS}
 *
 * If every record of the cluster id is lost, only equal commands in the sample show that the data belongs to the leader's cluster.
 *
 * A hole may hide a later term, or the replacement of an entry.  No conclusion relies on the absence of such records, so a
 * leader fails a check only after a rollback.
 */
#include "lib/base/clock.h"
#include "lib/base/err.h"
#include "lib/node/consensus/restore_id.h"
#include "lib/node/consensus/state.h"
#include "lib/node/kit/fatal.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

enum { SAMPLE_ENTRIES = 32, REQUEST_BYTES = 8 << 10 };
enum { COMMAND_BYTES_MAX = 128 << 10, REGISTER_BYTES_MAX = 4 << 10 };   /* that are parsed; a reply must not stall its sender */

struct sampled_entry {
	uint32_t checksum;
	bool is_present, is_data;
	bool precedes_hole;
	bool is_committed;              /* a commit record follows it, with no hole between them */
};

struct sampled_register {
	struct buf name;                /* as JSON; empty: the place is unused */
	uint32_t checksum;
};

struct evidence {
	const struct protocol *protocol;
	void (*record)(void *, struct wire_text);
	void *ctx;

	uint64_t cluster_id, restore_id;        /* from the last intact record of each; 0 if there is none */
	uint64_t snapshot, committed, last;     /* the highest indexes; `last` is that of an entry */
	bool has_data;                          /* the log has an intact command or register */
	bool has_snapshot_record;               /* that is intact */
	bool is_denied;                         /* the user may not read some file, which may be intact */
	struct lineage_remains lineage;
	struct sampled_entry sample[SAMPLE_ENTRIES];
	struct sampled_register registers[SAMPLE_ENTRIES];      /* a ring */
	size_t next_register;
	uint64_t unconfirmed;                   /* a bit for each of them that no peer has reported */

	bool sample_differs;                    /* in any reply, because a leader may later compact those entries */
};

/* A network may reformat JSON on its way to a follower.  Returns 0 if the value is longer than `most`, or has a huge number. */
static uint32_t canonical_checksum(struct wire_text value, size_t most)
{
	size_t flags = JSON_DECODE_ANY | JSON_DECODE_INT_AS_REAL | JSON_ALLOW_NUL;
	json_t *json = value.len <= most ? json_loadb(value.p, value.len, flags, nullptr) : nullptr;
	char *text = json ? json_dumps(json, JSON_ENCODE_ANY | JSON_COMPACT | JSON_SORT_KEYS) : nullptr;
	uint32_t checksum = text ? store_crc32c(text, strlen(text)) : 0;

	free(text);
	json_decref(json);
	return checksum;
}

static uint32_t checksum_of(struct wire_text command)
{
	uint32_t checksum = canonical_checksum(command, COMMAND_BYTES_MAX);

	return checksum ? checksum : store_crc32c(command.p, command.len);
}

/* --- The directory --- */

static uint64_t first_sampled(const struct evidence *e)
{
	return e->last < SAMPLE_ENTRIES ? 1 : e->last - SAMPLE_ENTRIES + 1;
}

static void read_entry(struct evidence *e, uint64_t index, struct wire_text command)
{
	e->has_data |= command_is_data(command);
	if (index >= first_sampled(e) && index <= e->last)
		e->sample[index - first_sampled(e)] = (struct sampled_entry){
			.checksum = checksum_of(command), .is_present = true, .is_data = command_is_data(command),
		};
}

/* A received snapshot replaces the entries up to its index without a record. */
static void read_commit(struct evidence *e, uint64_t index)
{
	e->committed = later(e->committed, index);
	for (uint64_t at = later(first_sampled(e), e->snapshot + 1); at <= earlier(index, e->last); at++) {
		struct sampled_entry *entry = &e->sample[at - first_sampled(e)];

		entry->is_committed |= entry->is_present && !entry->precedes_hole;
	}
}

static void read_register(struct evidence *e, struct wire_text json)
{
	enum { INSTANCE, CHOSEN, VALUE, FIELDS };
	struct sampled_register *next = &e->registers[e->next_register];
	struct wire_value field[FIELDS];

	e->has_data = true;
	wire_body(WIRE_NAMES("instance", "chosen", "value"), json, field);
	if (!wire_true(&field[CHOSEN]) || field[VALUE].kind == WIRE_ABSENT)
		return;
	for (size_t i = 0; i < SAMPLE_ENTRIES && e->registers[i].name.len; i++)
		if (wire_text_is(field[INSTANCE].json, e->registers[i].name.at))
			return;
	next->name.len = 0;
	buf_add(&next->name, field[INSTANCE].json.p, field[INSTANCE].json.len);
	buf_putc(&next->name, '\0');
	next->checksum = canonical_checksum(field[VALUE].json, REGISTER_BYTES_MAX);
	e->unconfirmed |= UINT64_C(1) << e->next_register;
	e->next_register = (e->next_register + 1) % SAMPLE_ENTRIES;
}

/* A directory that has founded a new cluster still has the records of the former one. */
static void read_cluster_id(struct evidence *e, uint64_t id, uint64_t inherited)
{
	if (identity_is_id(id) || inherited)
		e->cluster_id = id;
}

static void read_record(void *ctx, struct wire_text json, struct store_pos pos)
{
	struct evidence *e = ctx;
	struct wire_walk w = { json.p, json.p + json.len };
	struct wire_text command;
	uint64_t number, inherited;

	(void)pos;
	e->record(e->ctx, json);
	lineage_remains_record(&e->lineage, json);
	if (e->protocol->entry_of(json, &number, &command))
		read_entry(e, number, command);
	else if ((WIRE_TAKE(&w, "{\"commit\":") || WIRE_TAKE(&w, "{\"chosen\":")) && wire_take_u64(&w, &number))
		read_commit(e, number);
	else if (WIRE_TAKE(&w, "{\"instance\":"))
		read_register(e, json);
	else if (identity_parse(json, &number, &inherited))
		read_cluster_id(e, number, inherited);
	else if (restore_id_parse(json, &number))
		e->restore_id = number;
	else if (WIRE_TAKE(&w, LINEAGE_RECORD_BEGIN))
		e->cluster_id = e->lineage.cluster_id;
}

static void read_hole(void *ctx, const struct remains_hole *hole)
{
	struct evidence *e = ctx;

	lineage_remains_hole(&e->lineage, hole);
	for (size_t i = 0; i < SAMPLE_ENTRIES; i++)
		e->sample[i].precedes_hole = true;
}

static void read_snapshot_header(void *ctx, struct wire_text json)
{
	struct evidence *e = ctx;
	struct wire_value field[2];

	e->record(e->ctx, json);
	wire_body(WIRE_NAMES("cluster_id", "cluster"), json, field);
	wire_u64(&field[0], &e->cluster_id);
	wire_u64(&field[1], &e->restore_id);
}

static void find_last_index(void *ctx, struct wire_text json, struct store_pos pos)
{
	struct evidence *e = ctx;
	struct wire_text command;
	uint64_t index;

	(void)pos;
	if (e->protocol->entry_of(json, &index, &command))
		e->last = later(e->last, index);
}

struct evidence *evidence_read(struct remains *files, const struct protocol *protocol, void (*record)(void *, struct wire_text),
			       void *ctx)
{
	const struct remains_facts *facts = remains_facts(files);
	struct evidence *e = must_calloc(1, sizeof(*e));
	struct store_report report;

	*e = (struct evidence){ .protocol = protocol, .record = record, .ctx = ctx };
	e->snapshot = e->committed = facts->newest_snapshot;
	e->has_snapshot_record = remains_read_headers(files, read_snapshot_header, e);
	node_check(remains_survey(files, &(struct remains_visitor){ .record = find_last_index, .ctx = e }, &report), &report);
	node_check(remains_visit(files, &(struct remains_visitor){ .record = read_record, .hole = read_hole, .ctx = e }, &report), &report);
	lineage_remains_snapshots(&e->lineage, files);
	e->is_denied = facts->is_denied;
	if (e->lineage.cluster_id != e->cluster_id)
		e->lineage.list.count = 0;
	return e;
}

void evidence_free(struct evidence *e)
{
	for (size_t i = 0; i < SAMPLE_ENTRIES; i++)
		buf_release(&e->registers[i].name);
	free(e);
}

uint64_t evidence_cluster_id(const struct evidence *e)
{
	return e->cluster_id;
}

/* --- The request and its reply --- */

void evidence_put_request(const struct evidence *e, struct buf *body)
{
	wire_put_unless_zero(body, "sample", first_sampled(e));
	if (!e->unconfirmed)
		return;
	buf_puts(body, ",\"sample_registers\":[");
	for (size_t i = 0; e->unconfirmed >> i && body->len < REQUEST_BYTES; i++)
		buf_printf(body, "%s%s,%" PRIu32, i ? "," : "", e->unconfirmed >> i & 1 ? e->registers[i].name.at : "null",
			   e->registers[i].checksum);
	buf_putc(body, ']');
}

static uint64_t find_registers(struct consensus *c, const struct wire_value *list)
{
	struct wire_value name, item;
	uint64_t found = 0, checksum;
	struct wire_walk walk;

	if (!c->protocol->register_value || list->kind != WIRE_OTHER || !wire_walk_init(&walk, list->json))
		return 0;
	for (size_t i = 0; i < SAMPLE_ENTRIES && wire_walk_next(&walk, &name) && wire_walk_next(&walk, &item); i++) {
		struct wire_text value = c->protocol->register_value(c->driver, &name);

		/* A network that reformats JSON may have lengthened the same value. */
		if (value.p && wire_u64(&item, &checksum) && (!checksum || checksum == canonical_checksum(value, 8 * (size_t)REGISTER_BYTES_MAX)))
			found |= UINT64_C(1) << i;
	}
	return found;
}

void consensus_put_evidence_reply(struct consensus *c, struct wire_text src, struct wire_text request, struct buf *reply)
{
	enum { SAMPLE, REGISTERS, FIELDS };
	char name[WIRE_NAME_BYTES_MAX + 1];
	struct wire_value field[FIELDS];
	uint64_t first, bytes = 0;
	bool is_member;

	wire_body(WIRE_NAMES("sample", "sample_registers"), request, field);
	if (!wire_u64(&field[SAMPLE], &first))
		return;
	snprintf(name, sizeof(name), "%.*s", (int)src.len, src.p);
	is_member = consensus_membership(c, name) != NOT_A_MEMBER;
	if (field[REGISTERS].kind != WIRE_ABSENT)
		buf_printf(reply, ",\"sample_registers\":%" PRIu64, is_member ? find_registers(c, &field[REGISTERS]) : 0);
	if (!is_member || !c->view.leads)
		return;
	consensus_put_lineage(c, reply);
	buf_puts(reply, ",\"sample\":[");
	for (uint64_t index = first; index < first + SAMPLE_ENTRIES && index <= c->view.commit && bytes < NODE_STAGE_BYTES; index++) {
		struct wire_text command = {};

		if (index >= storage_first_index(c->storage) && index <= storage_last_index(c->storage))
			command = storage_entry_if_intact(c->storage, index);
		buf_puts(reply, index > first ? "," : "");
		if (command.p)
			buf_u64(reply, checksum_of(command));
		else
			buf_puts(reply, "null");
		bytes += command.len;
	}
	buf_putc(reply, ']');
}

/* --- The checks --- */

void evidence_receive_registers(struct evidence *e, const struct wire_line *status)
{
	if (!identity_is_id(e->cluster_id) || e->cluster_id == node_sender(status))
		e->unconfirmed &= ~wire_line_number(WIRE_NAMES("sample_registers"), status);
}

struct sample_counts { unsigned same_data, different, different_committed; };

static struct sample_counts compare_sample(const struct evidence *e, const struct wire_value *theirs)
{
	struct sample_counts counts = {};
	struct wire_value item;
	struct wire_walk walk;
	uint64_t checksum;

	if (theirs->kind != WIRE_OTHER || !wire_walk_init(&walk, theirs->json))
		return counts;
	for (const struct sampled_entry *entry = e->sample; entry < e->sample + SAMPLE_ENTRIES && wire_walk_next(&walk, &item); entry++) {
		if (!entry->is_present || !wire_u64(&item, &checksum))
			continue;
		counts.same_data += checksum == entry->checksum && entry->is_data;
		counts.different += checksum != entry->checksum;
		counts.different_committed += checksum != entry->checksum && entry->is_committed;
	}
	return counts;
}

/* For a directory without a cluster id. */
static bool is_same_cluster(const struct evidence *e, const struct wire_line *status, struct sample_counts counts)
{
	/* Without a later command, the snapshot of a restored node is the backup, which the restore id identifies. */
	if (!e->has_data && (!e->has_snapshot_record || e->restore_id))
		return true;
	/* The directory of a cluster that was founded without an id (identity.c) need never have had one. */
	return !counts.different && (counts.same_data || node_sender(status) % 2 == 0);
}

static bool has_shorter_or_other_log(const struct evidence *e, const struct wire_line *status)
{
	struct lineage_list theirs;

	if (!lineage_parse_message(status, &theirs))
		return false;
	return lineage_reach(&theirs) < e->committed ||
	       lineage_fork_divides(lineage_find_fork(&e->lineage.list, &theirs), e->committed, later(e->last, e->committed));
}

const char *evidence_check(struct evidence *e, const struct wire_line *status)
{
	enum { COMMIT_INDEX, CLUSTER, SAMPLE, FIELDS };
	struct sample_counts counts;
	struct wire_value field[FIELDS];
	uint64_t commit = 0, restore_id = 0;

	if (consensus_stated_release(status) != RELEASE_SUPPORTED)
		return CONSENSUS_REFUSED_RELEASE;
	wire_line_body(WIRE_NAMES("commit_index", "cluster", "sample"), status, field);
	wire_u64(&field[COMMIT_INDEX], &commit);
	wire_u64(&field[CLUSTER], &restore_id);
	counts = compare_sample(e, &field[SAMPLE]);
	if (identity_is_id(e->cluster_id) ? e->cluster_id != node_sender(status) : e->restore_id && e->restore_id != restore_id)
		return "belongs to another cluster";
	if (!identity_is_id(e->cluster_id) && e->is_denied)
		return "cannot be checked until this user may read the node's files: correct their owner or mode";
	if (!identity_is_id(e->cluster_id) && !is_same_cluster(e, status, counts))
		return "may belong to another cluster, because this directory has lost its cluster id";
	e->sample_differs |= counts.different_committed > 0;
	/* A status has the index that clients see, which is at least that of the log. */
	if (commit < e->committed || e->sample_differs || has_shorter_or_other_log(e, status))
		return "lacks entries that this directory shows as committed, probably because the disks of a majority were rolled back";
	return e->unconfirmed ? "and the other reachable nodes lack a register that this directory shows as chosen" : nullptr;
}
