/* state: builds the state of a salvage from a snapshot and the chosen entries. */
#include "lib/base/clock.h"
#include "lib/base/err.h"
#include "lib/base/path.h"
#include "lib/format/log/regular.h"
#include "lib/node/kit/mismatch_record.h"
#include "lib/node/keys/batch.h"
#include "lib/node/salvage/job.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>

enum { REPLY_KEEP_BYTES = 1 << 16 };

/* The other kind of state machine would ignore every command, and the backup would be empty. */
static void require_kind(const struct job *job, bool is_program)
{
	if (is_program && !job->options->machine)
		die(EXIT_USAGE, "the directories hold the state of an external state machine: add the cluster's --machine");
	if (!is_program && job->options->machine)
		die(EXIT_USAGE, "the directories hold keys and values, which cannot be used with --machine");
}

/* --- The snapshot --- */

struct snapshot_reader {
	struct job *job;
	uint64_t index, lines;
	bool is_program;
};

static int check_line(void *ctx, const char *json, size_t len, const char **why)
{
	struct snapshot_reader *r = ctx;
	struct wire_walk w = { json, json + len };

	meter_add(&r->job->meter, len);
	r->is_program |= WIRE_TAKE(&w, "{\"state\":");
	if (r->lines++)
		return 0;
	r->job->base_header.len = 0;
	buf_add(&r->job->base_header, json, len);
	*why = WIRE_TAKE(&w, "{\"last_included_index\":") ? store_snapshot_misnamed(json, len, r->index) :
		"the first record is not a snapshot's header";
	return *why ? STORE_ECORRUPT : 0;
}

/*
 * A cluster with a restore id may have inherited the snapshot of a former one.  Its id or its manifest then dates from a later
 * index.  All sources belong to one cluster, but some may have lost its ids.
 */
static bool is_foreign(const struct sources *all, const struct source *source, uint64_t index, const struct buf *header)
{
	uint64_t label = store_snapshot_label(header->at, header->len);
	bool has_id = false, has_restore_id = false;

	for (const struct source *s = all->source; s < all->source + all->count; s++) {
		if (!label || label == s->cluster_id || label == s->restore_id)
			return false;
		has_id |= identity_is_id(s->cluster_id);
		has_restore_id |= s->restore_id != 0;
	}
	return has_id && (!has_restore_id || index > later(source->inherited, source->facts->manifest_snapshot));
}

/* The list with the highest serial number is the newest.  The record of another cluster has no effect, as at a start. */
static bool is_outvoted(const struct sources *all, const struct source *source)
{
	struct mismatch_record newest = {}, record;

	for (const struct source *s = all->source; s < all->source + all->count; s++) {
		char *path = path_of(s->path, MISMATCH_FILE_NAME);

		if (mismatch_record_read(regular_open(AT_FDCWD, path, O_RDONLY), &record) && record.serial > newest.serial &&
		    (record.cluster_id == s->cluster_id || !identity_is_id(s->cluster_id)))
			newest = record;
		free(path);
	}
	return outvoted_list_has_member(&newest.outvoted, source->name);
}

/* Every check of a snapshot's file belongs here.  Keeps its header in the job. */
static bool is_intact(struct job *job, struct source *source, uint64_t index)
{
	struct snapshot_reader reader = { .job = job, .index = index };
	struct store_report report;
	int rc = remains_read_snapshot(source->files, index, check_line, &reader, &report);

	if (rc == STORE_ECORRUPT) {
		warn("%s", report.text);
		return false;
	}
	sources_check(rc, &report);
	if (!reader.lines)
		return false;
	if (is_foreign(&job->sources, source, index, &job->base_header)) {
		sources_warn_foreign(source, index);
		return false;
	}
	if (is_outvoted(&job->sources, source)) {
		warn("ignoring the snapshot at index %" PRIu64 " in '%s', because node '%s' is outvoted; to use it anyway, delete each "
		     "directory's file '" MISMATCH_FILE_NAME "'", index, source->path, source->name);
		return false;
	}
	require_kind(job, reader.is_program);
	return true;
}

static int load_line(void *ctx, const char *json, size_t len, const char **why)
{
	struct snapshot_reader *r = ctx;

	meter_add(&r->job->meter, len);
	if (!r->lines++ || r->job->machine->load(r->job->machine_state, json, len))
		return 0;
	*why = "the state machine cannot load this record";
	return STORE_ECORRUPT;
}

static bool load(struct job *job, struct source *source, uint64_t index)
{
	struct snapshot_reader reader = { .job = job, .index = index };
	struct store_report report;

	job->machine->reset(job->machine_state);
	if (remains_read_snapshot(source->files, index, load_line, &reader, &report)) {
		warn("%s", report.text);
		return false;
	}
	job->machine->loaded(job->machine_state, index);
	return true;
}

/* Returns the highest index of a snapshot file below the limit, or 0. */
static uint64_t newest_below(const struct sources *all, uint64_t limit)
{
	uint64_t newest = 0;

	for (const struct source *s = all->source; s < all->source + all->count; s++)
		for (size_t i = 0; i < s->facts->snapshots; i++)
			if (s->facts->snapshot[i] < limit)
				newest = later(newest, s->facts->snapshot[i]);
	return newest;
}

static bool load_any_copy(struct job *job, uint64_t index)
{
	for (struct source *s = job->sources.source; s < job->sources.source + job->sources.count; s++) {
		for (size_t i = 0; i < s->facts->snapshots; i++) {
			if (s->facts->snapshot[i] != index || !is_intact(job, s, index) || !load(job, s, index))
				continue;
			job->base_source = s;
			job->base_index = job->answered = job->final = index;
			job->has_decisions = job->machine->has_version_3 && job->machine->has_version_3(job->machine_state);
			return true;
		}
	}
	return false;
}

void salvage_load_base(struct job *job)
{
	uint64_t index = newest_below(&job->sources, UINT64_MAX);

	if (index)
		meter_start(&job->meter, "loading a snapshot", 0);
	for (; index; index = newest_below(&job->sources, index))
		if (load_any_copy(job, index))
			return;
	job->base_header.len = 0;
	job->machine->reset(job->machine_state);
}

/* --- The decisions on a program's commands --- */

static bool is_skipped(const struct job *job, uint64_t index)
{
	for (size_t i = 0; i < job->skipped_count; i++)
		if (job->skipped[i] == index)
			return true;
	return false;
}

static void skip(struct job *job, uint64_t index)
{
	MUST_RESERVE(job->skipped, job->skipped_room, job->skipped_count + 1);
	job->skipped[job->skipped_count++] = index;
}

/* True for a client's request to the store, and for a batch of them.  A read with a session is logged too. */
static bool is_store_command(const struct wire_value *type)
{
	const struct request_row *row = &request_rows[request_id_of_value(type)];

	return (row->is_of_store && row->sender != SENDER_LEADER) || wire_is(type, "batch");
}

bool salvage_is_from_client(struct wire_text command)
{
	struct wire_value type;
	struct batch batch;

	if (batch_parse(command, &batch))
		return true;
	if (!machine_entry_is_object(command))
		return false;
	wire_body(WIRE_NAMES("type"), command, &type);
	return is_store_command(&type) || wire_is(&type, "apply");
}

void salvage_inspect_entry(struct job *job, uint64_t index, struct wire_text command)
{
	enum { TYPE, UPTO, INDEX, FIELDS };
	struct wire_value field[FIELDS];
	uint64_t number;

	if (!machine_entry_is_object(command)) {
		job->has_decisions = true;
		return;
	}
	wire_body(WIRE_NAMES("type", "upto", "index"), command, field);
	if (is_store_command(&field[TYPE])) {
		require_kind(job, false);
	} else if (wire_is(&field[TYPE], "apply")) {
		require_kind(job, true);
		if (!job->has_decisions)
			job->final = index;
	} else if (wire_is(&field[TYPE], "answered") && wire_u64(&field[UPTO], &number)) {
		job->has_decisions = true;
		job->final = later(job->final, earlier(number, index - 1));
		job->answered = later(job->answered, earlier(number, index - 1));
	} else if (wire_is(&field[TYPE], "passed_over") && wire_u64(&field[INDEX], &number)) {
		job->has_decisions = true;
		if (number > job->answered && number < index)
			skip(job, number);
	}
}

/* --- The entries --- */

/* An `answered` entry changes no state.  It would only make the machine compare replies through a running node. */
static bool is_answered_entry(struct wire_text command)
{
	struct wire_value type;

	if (!machine_entry_is_object(command))
		return false;
	wire_body(WIRE_NAMES("type"), command, &type);
	return wire_is(&type, "answered");
}

/* Returns false if a program hangs or crashes. */
static bool apply(struct job *job, uint64_t index, struct wire_text command, struct buf *reply)
{
	const struct machine *machine = job->machine;
	struct kv *store = machine->store ? machine->store(job->machine_state) : nullptr;
	struct batch batch;

	buf_clear(reply, REPLY_KEEP_BYTES);
	if (store && kv_version(store) >= BATCH_VERSION && batch_parse(command, &batch)) {
		kv_apply_batch(store, index, &batch, reply, nullptr);
		return true;
	}
	if (!store && is_answered_entry(command))
		return true;
	if (!store && is_skipped(job, index))
		return machine->pass_over(job->machine_state, index, command, reply);
	return machine->apply(job->machine_state, index, command, reply);
}

/* Returns 0, or the index at which the program has failed. */
static uint64_t apply_all(struct job *job, struct buf *reply)
{
	uint64_t index = job->base_index + 1;

	meter_start(&job->meter, "applying the entries", job->last - job->base_index);
	for (size_t i = 0; i < job->stretches; i++) {
		const struct stretch *s = &job->stretch[i];

		for (; index <= s->last; index++) {
			if (!apply(job, index, source_entry(&job->sources, s->copy.source, s->copy.pos, index), reply))
				return index;
			meter_add(&job->meter, 1);
		}
	}
	return 0;
}

void salvage_apply_entries(struct job *job)
{
	struct buf reply = {};
	uint64_t failed;

	while ((failed = apply_all(job, &reply))) {
		if (failed <= job->final || is_skipped(job, failed))
			die(EXIT_SYSTEM, "the state machine fails at command %" PRIu64 ", which the cluster has completed: "
			    "check --machine and --machine-timeout", failed);
		warn("skipping command %" PRIu64 ", which was never acknowledged: the state machine hangs or crashes on it", failed);
		skip(job, failed);
		if (!job->base_source)
			job->machine->reset(job->machine_state);
		else if (!load(job, job->base_source, job->base_index))
			die_silently(EXIT_SYSTEM);
	}
	buf_release(&reply);
}
