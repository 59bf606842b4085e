/* salvage: see salvage.h.  This file orders the stages, and has the protocol's rules choose the entries. */
#include "lib/base/err.h"
#include "lib/node/salvage/job.h"

#include <assert.h>

/* --- Showing the logs to the rules --- */

struct visit {
	struct job *job;
	struct source *source;
};

static void visit_record(void *ctx, struct wire_text json, struct store_pos pos)
{
	struct visit *v = ctx;

	lineage_remains_record(&v->source->lineage, json);
	if (!v->job->rules->record(v->job->rules_state, v->source, json, pos))
		die(EXIT_USAGE, "'%s' does not belong to a %s", v->source->path, err_tool_name());
}

static void visit_hole(void *ctx, const struct remains_hole *hole)
{
	struct visit *v = ctx;

	lineage_remains_hole(&v->source->lineage, hole);
	v->job->rules->hole(v->job->rules_state, v->source, hole);
}

static void visit_advanced(void *ctx, uint64_t bytes)
{
	meter_add(&((struct visit *)ctx)->job->meter, bytes);
}

static void visit_logs(struct job *job)
{
	struct visit visit = { .job = job };
	struct remains_visitor visitor = { visit_record, visit_hole, visit_advanced, &visit };
	struct store_report report;
	uint64_t bytes = 0;

	for (size_t i = 0; i < job->sources.count; i++)
		bytes += job->sources.source[i].facts->log_bytes;
	meter_start(&job->meter, "indexing the logs", bytes);
	for (size_t i = 0; i < job->sources.count; i++) {
		visit.source = &job->sources.source[i];
		sources_check(remains_visit(visit.source->files, &visitor, &report), &report);
		lineage_remains_snapshots(&visit.source->lineage, visit.source->files);
	}
}

/* --- Choosing the entries --- */

/* A network may have reformatted the JSON. */
static bool is_same_command(struct wire_text a, struct wire_text b)
{
	enum { FLAGS = JSON_ALLOW_NUL | JSON_DECODE_INT_AS_REAL };
	json_t *one, *other;
	bool is_same;

	if (wire_text_equal(a, b))
		return true;
	one = json_loadb(a.p, a.len, FLAGS, nullptr);
	other = json_loadb(b.p, b.len, FLAGS, nullptr);
	is_same = json_equal(one, other);
	json_decref(one);
	json_decref(other);
	return is_same;
}

/* A client's command at the same index shows that directories belong to one cluster.  Any two clusters may share other entries. */
static void settle_doubts(struct sources *all, const struct salvage_choice *choice, struct wire_text command)
{
	size_t doubtful = 0;

	for (size_t i = 0; i < choice->copies; i++)
		doubtful += choice->copy[i].source->is_doubtful;
	if (!doubtful || doubtful == choice->copies || !salvage_is_from_client(command))
		return;
	for (size_t i = 0; i < choice->copies; i++)
		sources_confirm(all, choice->copy[i].source);
}

/* Returns false if the copies differ.  That exposes a foreign directory whose ids are lost, or that never had any. */
static bool take_entry(struct job *job, const struct salvage_choice *choice)
{
	const struct salvage_copy *copy = choice->copy;
	uint64_t index = job->last + 1;
	struct wire_text command = source_entry(&job->sources, copy->source, copy->pos, index);

	for (size_t i = 1; i < choice->copies; i++) {
		assert(copy[i].source != copy->source);
		if (is_same_command(command, source_entry(&job->sources, copy[i].source, copy[i].pos, index)))
			continue;
		warn("'%s' and '%s' have different commands at index %ju: they may belong to different clusters",
		     copy->source->path, copy[i].source->path, (uintmax_t)index);
		job->contradicted = index;
		return false;
	}
	settle_doubts(&job->sources, choice, command);
	job->rules->entry(job->rules_state, index, command);
	salvage_inspect_entry(job, index, command);
	meter_add(&job->meter, command.len);
	job->last = index;
	return true;
}

static void add_stretch(struct job *job, struct salvage_copy copy)
{
	MUST_RESERVE(job->stretch, job->stretch_room, job->stretches + 1);
	if (job->stretches && !memcmp(&job->stretch[job->stretches - 1].copy, &copy, sizeof(copy)))
		job->stretches--;
	job->stretch[job->stretches++] = (struct stretch){ copy, job->last };
}

static bool has_doubts(const struct sources *all)
{
	for (size_t i = 0; i < all->count; i++)
		if (all->source[i].is_doubtful)
			return true;
	return false;
}

static void choose_entries(struct job *job)
{
	struct salvage_base base = { job->base_index, { job->base_header.at, job->base_header.len } };
	struct salvage_choice choice;

	meter_start(&job->meter, "comparing the entries", 0);
	job->rules->begin(job->rules_state, &base);
	job->last = base.index;
	while (!job->contradicted && job->rules->choose(job->rules_state, job->last + 1, &choice)) {
		assert(choice.copies > 0 && choice.last > job->last);
		/* A doubtful directory's copies may start in the middle of the choice, and must be compared. */
		if (has_doubts(&job->sources))
			choice.last = job->last + 1;
		while (job->last < choice.last && take_entry(job, &choice))
			;
		add_stretch(job, choice.copy[0]);
	}
	job->rules->conclude(job->rules_state, job->last, &job->verdict);
}

/* --- The stages --- */

static void release(struct job *job)
{
	job->rules->close(job->rules_state);
	sources_close(&job->sources);
	buf_release(&job->base_header);
	buf_release(&job->verdict.lost_register);
	free(job->stretch);
	free(job->skipped);
	free(job);
}

void salvage_run(const struct node_options *options, const struct machine *machine, void *machine_state)
{
	struct job *job = must_calloc(1, sizeof(*job));

	job->options = options;
	job->machine = machine;
	job->machine_state = machine_state;
	job->rules = options->protocol->salvage;
	sources_open(&job->sources, options);
	job->rules_state = job->rules->open(&job->sources, options);
	visit_logs(job);
	salvage_load_base(job);
	choose_entries(job);
	salvage_judge(job);
	salvage_apply_entries(job);
	salvage_write_backup(job);
	salvage_advise(job);
	release(job);
}
