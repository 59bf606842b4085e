/* faults: see faults.h. */
#include "lib/spacetime/player/faults.h"
#include "lib/base/err.h"
#include "lib/core/fault/inside.h"
#include "lib/format/plan/plan.h"

struct active_fault {
	size_t span;                    /* in the model */
	struct fault_order order;
};

/* --- Links --- */

/* Returns a network with only this partition or isolation, or NULL if the order is invalid.  `names` must outlive it. */
static struct fault_net *build_network(const struct faults *f, const struct fault_order *order, const char **names)
{
	struct fault_options options = { .nodes = names, .node_count = f->nodes->names.count, .calm_ns = FAULT_NEVER };
	size_t count = 0, bad;
	struct fault_net *net;
	struct fault_out out;
	const char *why;

	for (; count < options.node_count; count++)
		names[count] = f->nodes->node[count]->name;
	for (const char *rest = order->nodes; *rest; rest += strspn(rest, ",|")) {
		struct wire_text name = { rest, strcspn(rest, ",|") };

		if (!derive_find_node(f->nodes, name))
			names[count++] = scene_excerpt(f->nodes->scene, name, WIRE_NAME_BYTES_MAX);
		rest += name.len;
	}
	if (count > FAULT_NODES_MAX)
		return NULL;
	options.clients_known = names + options.node_count;
	options.clients_known_count = count - options.node_count;
	net = fault_net_new(&options, &bad, &why);
	if (net && fault_net_order(net, 0, order, &out)) {
		fault_net_free(net);
		return NULL;
	}
	return net;
}

/* With --tcp, the name "client" stands for all connections. */
static int find_end(const struct fault_net *net, const struct lane *lane)
{
	int end = fault_net_end(net, lane->name, lane->name_len);

	return end >= 0 || lane->kind == LANE_NODE ? end : fault_net_end(net, "client", strlen("client"));
}

static void add_cut_links(const struct faults *f, const struct fault_order *order, struct link_set *links)
{
	const char **names = must_calloc(f->nodes->names.count + strlen(order->nodes) + 1, sizeof *names);
	struct fault_net *net = build_network(f, order, names);
	int end[SCENE_PROCESSES_MAX], count = f->model->lanes;

	if (net) {
		for (int i = 0; i < count; i++)
			end[i] = find_end(net, &f->model->lane[i]);
		for (int from = 0; from < count; from++)
			for (int to = 0; to < count; to++)
				links->row[from] |= (uint64_t)fault_net_cut(net, end[from], end[to]) << to;
		fault_net_free(net);
	}
	free(names);
}

static void add_matching_links(const struct spacetime *model, const struct fault_order *order, struct link_set *links)
{
	struct fault_pattern pattern = { .open = false };

	if (!fault_pattern_read(&pattern, order->nodes))
		return;
	for (int from = 0; from < model->lanes; from++) {
		for (int to = 0; to < model->lanes; to++) {
			const struct lane *a = &model->lane[from], *b = &model->lane[to];

			if (a != b && fault_pattern_matches(&pattern, a->name, a->name_len, a->kind == LANE_NODE, b->name, b->name_len,
							    b->kind == LANE_NODE))
				links->row[from] |= UINT64_C(1) << to;
		}
	}
}

void faults_publish_links(struct faults *f)
{
	static const struct fact_value working, is_cut = { .text = { "cut" } }, is_faulty = { .text = { "faulty" } };
	struct link_set cut = { { 0 } }, faulty = { { 0 } };

	for (size_t i = 0; i < f->count; i++) {
		const struct fault_order *order = &f->active[i].order;

		if (f->model->span[f->active[i].span].kind != SPAN_FAULT || !order->nodes)
			continue;
		if (order->kind == FAULT_ORDER_LINK)
			add_matching_links(f->model, order, order->settings.loss.p >= 1 ? &cut : &faulty);
		else if (f->nodes->names.count > 0)
			add_cut_links(f, order, &cut);
	}
	f->cut = cut;
	for (int from = 0; from < f->model->lanes; from++) {
		for (int to = 0; to < f->model->lanes; to++) {
			struct fact_value state = working;

			if (f->model->lane[from].kind != LANE_NODE && f->model->lane[to].kind != LANE_NODE)
				continue;
			if (cut.row[from] >> to & 1)
				state = is_cut;
			else if (faulty.row[from] >> to & 1)
				state = is_faulty;
			scene_set(f->nodes->scene, FACT_LINK, from, (uint64_t)to, state);
		}
	}
}

static bool reaches_majority(const struct faults *f, const struct replica *r)
{
	uint32_t reachable = 0;

	for (uint32_t i = 0; i < r->ledger->member_count; i++) {
		int peer = r->ledger->member[i]->process;

		reachable += peer == SCENE_HIDDEN || !(f->cut.row[r->process] >> peer & 1);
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
	struct fact_value status[SCENE_PROCESSES_MAX] = { 0 }, all = { 0 };
	struct scene *s = f->nodes->scene;
	struct buf list = { 0 };

	for (size_t i = 0; i < f->count; i++) {
		const struct span *span = &f->model->span[f->active[i].span];

		add_to_list(&list, span->lane, span->label);
		if (span->lane && span->kind == SPAN_PAUSE)
			status[span->lane - f->model->lane].text[0] = "paused";
	}
	for (int i = 0; i < f->model->lanes; i++) {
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

static void add_new_faults(struct faults *f, const struct trace_event *e, size_t first_span)
{
	for (size_t i = first_span; i < f->model->spans; i++) {
		struct active_fault fault = { .span = i };
		struct plan_error error;

		if (!span_kind_in(f->model->span[i].kind, SPANS_OF_NODE | 1U << SPAN_FAULT) ||
		    plan_parse(&fault.order, e->fault.p, e->fault.len, true, &error))
			continue;
		MUST_RESERVE(f->active, f->room, f->count + 1);
		f->active[f->count++] = fault;
		caption_span(f, &f->model->span[i], "starts");
	}
}

static void remove_ended_faults(struct faults *f)
{
	size_t kept = 0;

	for (size_t i = 0; i < f->count; i++) {
		const struct span *span = &f->model->span[f->active[i].span];

		if (span->to == UINT64_MAX) {
			f->active[kept++] = f->active[i];
			continue;
		}
		caption_span(f, span, "ends");
		fault_order_release(&f->active[i].order);
	}
	f->count = kept;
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
		f->death[node->process] = NULL;
		scene_caption(node->scene, node->process, WEIGHT_MAJOR, "%s restarts.", node->name);
	}
}

void faults_add_event(struct faults *f, const struct trace_event *e)
{
	size_t first_span = f->model->spans;

	spacetime_add(f->model, e);
	if (e->kind == TRACE_FAULT)
		add_new_faults(f, e, first_span);
	else
		record_start_or_death(f, e);
	remove_ended_faults(f);
	publish_processes(f);
	if (e->kind == TRACE_FAULT)
		faults_publish_links(f);
}

void faults_release(struct faults *f)
{
	for (size_t i = 0; i < f->count; i++)
		fault_order_release(&f->active[i].order);
	free(f->active);
}
