/* faults: see faults.h. */
#include "cmd/spacetime/player/faults.h"
#include "lib/base/err.h"
#include "lib/format/plan/plan.h"

#include <stdlib.h>

struct active_fault {
	size_t span;                    /* in the model */
	struct fault_order order;
	struct link_set links;
	struct linked_node node;
};

/* --- Links --- */

static void match_links(struct faults *f, struct active_fault *fault)
{
	if (f->model->span[fault->span].kind != SPAN_FAULT)
		return;
	links_remove(&f->links, &fault->links);
	link_set_find(&fault->links, &fault->order, f->model, f->nodes);
	links_add(&f->links, &fault->links);
}

void faults_publish_links(struct faults *f)
{
	struct active_fault *fault;

	/* This happens at most once per process. */
	if (f->matched_lanes != f->model->lanes) {
		f->matched_lanes = f->model->lanes;
		LINKED_EACH(fault, &f->active, node)
			match_links(f, fault);
	}
	links_publish(&f->links, f->model, f->nodes->scene);
}

static bool reaches_majority(const struct faults *f, const struct replica *r)
{
	uint32_t reachable = 0;

	for (uint32_t i = 0; i < r->ledger->member_count; i++) {
		int peer = r->ledger->member[i]->process;

		reachable += peer == SCENE_HIDDEN || f->links.cut[r->process][peer] == 0;
	}
	return 2 * reachable > r->ledger->member_count;
}

void faults_explain_lost_entries(struct faults *f, struct wire_text sender)
{
	struct replica *r = derive_find_node(f->nodes, sender);

	if (!r || r->process == SCENE_HIDDEN || r->role != ROLE_LEADER || r->last_index <= r->commit)
		return;
	if (f->explained_index[r->process] == r->last_index || reaches_majority(f, r))
		return;
	f->explained_index[r->process] = r->last_index;
	scene_caption(r->scene, r->process, WEIGHT_MAJOR, "%s is cut off from the majority, and has not committed entry %ju (%s).", r->name,
		      (uintmax_t)r->last_index, replica_summary(r, r->last_index));
}

/* --- Processes, and the list of faults --- */

static void add_to_list(struct buf *list, const struct lane *lane, const char *label)
{
	if (list->len)
		buf_puts(list, "; ");
	if (lane)
		buf_printf(list, "%s ", lane->name);
	buf_puts(list, label);
}

static void publish_processes(const struct faults *f)
{
	struct fact_value status[SCENE_PROCESSES_MAX] = {}, all = {};
	struct scene *s = f->nodes->scene;
	struct buf list = {};
	struct active_fault *fault;

	LINKED_EACH(fault, &f->active, node) {
		const struct span *span = &f->model->span[fault->span];

		add_to_list(&list, span->lane, span->label);
		if (list.len > SCENE_TEXT_BYTES_MAX)
			break;
	}
	for (int i = 0; i < f->model->lanes; i++) {
		if (f->pauses[i] > 0)
			status[i].text[0] = "paused";
		if (f->death[i]) {
			status[i] = (struct fact_value){ .text = { f->death[i] }, .number = 1 };
			add_to_list(&list, &f->model->lane[i], f->death[i]);
		}
		scene_set(s, FACT_STATUS, i, 0, status[i]);
	}
	if (list.len)
		all.text[0] = scene_excerpt(s, (struct wire_text){ list.at, list.len }, SCENE_TEXT_BYTES_MAX);
	scene_set(s, FACT_FAULTS, 0, 0, all);
	buf_release(&list);
}

/* --- Events --- */

static void caption_span(const struct faults *f, const struct span *span, const char *verb)
{
	scene_caption(f->nodes->scene, 0, WEIGHT_MAJOR, "A fault %s: %s%s%s.", verb, span->lane ? span->lane->name : "",
		      span->lane ? " " : "", span->label);
}

/* Takes the order. */
static void start_fault(struct faults *f, size_t span_index, const struct fault_order *order)
{
	const struct span *span = &f->model->span[span_index];
	struct active_fault *fault = must_calloc(1, sizeof *fault);

	*fault = (struct active_fault){ .span = span_index, .order = *order };
	linked_queue_append(&f->active, &fault->node);
	f->of_span[span_index] = fault;
	match_links(f, fault);
	if (span->kind == SPAN_PAUSE)
		f->pauses[span->lane - f->model->lane]++;
	caption_span(f, span, "starts");
}

static void delete_fault(struct faults *f, struct active_fault *fault)
{
	linked_queue_remove(&f->active, &fault->node);
	f->of_span[fault->span] = nullptr;
	fault_order_release(&fault->order);
	free(fault);
}

static void end_fault(struct faults *f, struct active_fault *fault)
{
	const struct span *span = &f->model->span[fault->span];

	links_remove(&f->links, &fault->links);
	if (span->kind == SPAN_PAUSE)
		f->pauses[span->lane - f->model->lane]--;
	caption_span(f, span, "ends");
	delete_fault(f, fault);
}

static void add_new_faults(struct faults *f, const struct trace_event *e, size_t first_span)
{
	for (size_t i = first_span; i < f->model->spans; i++) {
		struct fault_order order;
		struct plan_error error;

		MUST_RESERVE(f->of_span, f->span_room, i + 1);
		f->of_span[i] = nullptr;
		if (span_kind_in(f->model->span[i].kind, SPANS_OF_NODE | 1U << SPAN_FAULT) &&
		    plan_parse(&order, e->fault.p, e->fault.len, true, &error) == 0)
			start_fault(f, i, &order);
	}
}

static void remove_ended_faults(struct faults *f, uint32_t first_ended)
{
	const struct span_list *ended = &f->model->fault_spans.ended;

	for (uint32_t i = first_ended; i < ended->count; i++)
		if (f->of_span[ended->span[i]])
			end_fault(f, f->of_span[ended->span[i]]);
}

static void record_death(struct faults *f, const struct replica *node, const struct trace_event *e)
{
	struct scene *s = node->scene;
	const char **death = &f->death[node->process];

	if (e->asked) {
		*death = f->model->kills ? "killed" : "crashed";
		scene_caption(s, node->process, WEIGHT_MAJOR, "%s %s.", node->name, f->model->kills ? "is killed" : "crashes");
	} else if (e->signal) {
		*death = "died";
		scene_caption(s, node->process, WEIGHT_MAJOR, "%s dies of signal %d.", node->name, e->signal);
	} else {
		*death = "exited";
		scene_caption(s, node->process, WEIGHT_MAJOR, "%s exits with status %d.", node->name, e->status);
	}
}

static void record_start_or_death(struct faults *f, const struct trace_event *e)
{
	const struct replica *node = derive_find_node(f->nodes, e->node);

	if (!node || node->process == SCENE_HIDDEN)
		return;
	if (e->kind == TRACE_DEATH) {
		record_death(f, node, e);
	} else if (f->death[node->process]) {
		f->death[node->process] = nullptr;
		scene_caption(node->scene, node->process, WEIGHT_MAJOR, "%s restarts.", node->name);
	}
}

void faults_add_event(struct faults *f, const struct trace_event *e)
{
	size_t first_span = f->model->spans;
	uint32_t first_ended = f->model->fault_spans.ended.count;

	spacetime_add(f->model, e);
	if (e->kind == TRACE_FAULT)
		add_new_faults(f, e, first_span);
	else
		record_start_or_death(f, e);
	remove_ended_faults(f, first_ended);
	publish_processes(f);
	if (e->kind == TRACE_FAULT)
		faults_publish_links(f);
}

void faults_release(struct faults *f)
{
	struct active_fault *fault, *next;

	for (fault = LINKED_FIRST(&f->active, struct active_fault, node); fault; fault = next) {
		next = LINKED_NEXT(fault, node);
		delete_fault(f, fault);
	}
	free(f->of_span);
}
