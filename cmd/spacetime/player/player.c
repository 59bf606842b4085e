/*
 * player: see player.h.
 *
 * The diagram's model selects the processes and remembers the messages in flight, so both views show the same ones.  A lane of that
 * model is the process with the same number in the scene.
 */
#include "cmd/spacetime/player/player.h"
#include "lib/base/err.h"
#include "cmd/spacetime/player/page/animation.h"
#include "cmd/spacetime/player/page/html.h"
#include "cmd/spacetime/player/scene/pace.h"
#include "cmd/spacetime/player/transits.h"

#include <assert.h>
#include <signal.h>

static_assert((int)SPACETIME_LANES_MAX == (int)SCENE_PROCESSES_MAX, "each lane is a process");

static const struct limits {
	size_t steps, facts;
} limits[] = {
	[PLAYER_HTML] = { 150000, 600000 },
	[PLAYER_SVG] = { 1000, 4000 },
};

struct player {
	enum player_format format;
	uint64_t from_ns, to_ns, last_ns;
	size_t initial_facts;
	struct spacetime *model;
	struct scene scene;
	struct derivation derivation;
	struct faults faults;
	struct transits transits;
};

struct player *player_new(const struct spacetime_options *options, enum player_format format)
{
	struct player *p = must_calloc(1, sizeof *p);
	struct spacetime_options unlimited = *options;

	unlimited.events_max = UINT64_MAX;
	p->format = format;
	p->from_ns = options->from_ns;
	p->to_ns = options->to_ns;
	p->model = spacetime_new(&unlimited);
	p->scene.key_labels = &p->model->flights.labels;
	p->derivation.scene = &p->scene;
	p->faults = (struct faults){ .model = p->model, .nodes = &p->derivation };
	p->transits = (struct transits){ p->model, &p->scene, &p->derivation, &p->faults };
	return p;
}

void player_free(struct player *p)
{
	faults_release(&p->faults);
	derive_release(&p->derivation);
	scene_release(&p->scene);
	spacetime_free(p->model);
	free(p);
}

const struct spacetime *player_model(const struct player *p)
{
	return p->model;
}

/* --- Processes --- */

static void add_node(struct player *p, struct wire_text name)
{
	derive_add_node(&p->derivation, name, transits_process(&p->transits, names_lane(p->model, name)));
}

static void add_header(struct player *p, const struct trace_event *e)
{
	char name[WIRE_NAME_BYTES_MAX + 1];

	spacetime_add(p->model, e);
	for (size_t i = 0; trace_header_string(e, "nodes", i, name, sizeof name); i++)
		add_node(p, wire_text_of(name));
}

/* A fault sends SIGKILL.  Any other requested exit is the end of the run, and the final state stays visible. */
static void add_death(struct player *p, const struct trace_event *e)
{
	if (e->asked && e->signal != SIGKILL)
		return;
	derive_death(&p->derivation, e->node);
	faults_add_event(&p->faults, e);
}

static void add_connection_event(struct player *p, const struct trace_event *e)
{
	const char *verb = "connects";

	if (!names_shown(p->model, e->src) || !names_shown(p->model, e->dest))
		return;
	if (e->kind != TRACE_CONNECT)
		verb = e->kind == TRACE_CLOSE ? "closes its connection" : "resets its connection";
	scene_caption(&p->scene, 0, WEIGHT_MINOR, "%.*s %s to %.*s.", (int)e->src.len, e->src.p, verb, (int)e->dest.len, e->dest.p);
}

static void add_file_fault(struct player *p, const struct trace_event *e)
{
	const struct replica *node = derive_find_node(&p->derivation, e->node);
	struct buf sentence = {};

	if (!node || node->process == SCENE_HIDDEN)
		return;
	if (e->kind == TRACE_DAMAGE) {
		buf_puts(&sentence, "Damage on ");
		trace_describe_damage(&sentence, e);
	} else {
		buf_puts(&sentence, trace_is_stall(e) ? "A " : "Crash point: ");
		trace_describe_trigger(&sentence, e);
	}
	scene_caption(&p->scene, node->process, WEIGHT_MAJOR, "%.*s.", (int)sentence.len, sentence.at);
	buf_release(&sentence);
}

static void add_flush(struct player *p, const struct trace_event *e)
{
	const struct replica *node = derive_find_node(&p->derivation, e->node);
	struct wire_text file = flush_file(e);

	if (node && node->process != SCENE_HIDDEN && e->result == TRACE_FLUSH_FAILED)
		scene_caption(&p->scene, node->process, WEIGHT_MAJOR, "%s fails to flush %.*s.", node->name, (int)file.len, file.p);
}

/* --- The trace --- */

static void start_scene(struct player *p, uint64_t at_ns)
{
	transits_show_in_flight(&p->transits);
	scene_start(&p->scene, at_ns);
	p->initial_facts = p->scene.fact_count;
}

static void add_event(struct player *p, const struct trace_event *e)
{
	switch (e->kind) {
	case TRACE_SEND:
		transits_add_send(&p->transits, e);
		break;
	case TRACE_DUPLICATE:
	case TRACE_CORRUPT:
	case TRACE_DELIVER:
	case TRACE_DROP:
		transits_add_fate(&p->transits, e);
		break;
	case TRACE_DEATH:
		add_death(p, e);
		break;
	case TRACE_START:
		derive_start(&p->derivation, e->node);
		faults_add_event(&p->faults, e);
		break;
	case TRACE_FAULT:
		faults_add_event(&p->faults, e);
		break;
	case TRACE_PEER:
		spacetime_add(p->model, e);
		add_node(p, e->node);
		break;
	case TRACE_CONNECT:
	case TRACE_CLOSE:
	case TRACE_RESET:
		add_connection_event(p, e);
		break;
	case TRACE_TRIGGER:
	case TRACE_DAMAGE:
		add_file_fault(p, e);
		break;
	case TRACE_FLUSH:
		add_flush(p, e);
		break;
	case TRACE_HEADER:
	case TRACE_END:
	case TRACE_READY:
	case TRACE_OTHER:
		break;
	}
}

bool player_add(struct player *p, const struct trace_event *e, struct player_excess *excess)
{
	const struct limits *limit = &limits[p->format];

	if (e->kind == TRACE_HEADER) {
		add_header(p, e);
		return true;
	}
	if (e->kind == TRACE_SEND) {
		names_note(p->model, e->src);
		names_note(p->model, e->dest);
	}
	if (e->at > p->last_ns)
		p->last_ns = e->at;
	if (e->at > p->to_ns)
		return true;
	if (!scene_has_started(&p->scene) && e->at >= p->from_ns)
		start_scene(p, p->from_ns);
	scene_begin_event(&p->scene, e->at);
	add_event(p, e);
	scene_end_event(&p->scene);
	if (p->scene.step_count > limit->steps + 1)
		*excess = (struct player_excess){ limit->steps, e->at, "events" };
	else if (scene_has_started(&p->scene) && p->scene.fact_count - p->initial_facts > limit->facts)
		*excess = (struct player_excess){ limit->facts, e->at, "changes of state" };
	else
		return true;
	return false;
}

static void finish_scene(struct player *p)
{
	struct scene *s = &p->scene;
	bool is_cut = p->to_ns < p->last_ns;

	if (!scene_has_started(&p->scene))
		start_scene(p, p->from_ns < p->last_ns ? p->from_ns : p->last_ns);
	scene_begin_event(s, is_cut ? p->to_ns : p->last_ns);
	scene_caption(s, 0, WEIGHT_MINOR, "The %s ends.", is_cut ? "selection" : "trace");
	scene_end_event(s);
	s->title = p->model->o.title;
	if (!s->title)
		s->title = scene_text(s, "Seed %ju: %s", (uintmax_t)p->model->seed, p->model->command);
	s->process_count = p->model->lanes;
	s->omitted_processes = p->model->lanes_left_out;
	for (int i = 0; i < s->process_count; i++) {
		const struct lane *lane = &p->model->lane[i];

		s->process[i] = (struct process){ .name = lane->name, .order = lane->order, .is_node = lane->kind == LANE_NODE };
	}
	pace_steps(s);
}

void player_write(struct player *p, FILE *out)
{
	struct layout layout;

	finish_scene(p);
	layout_place(&layout, &p->scene);
	if (p->format == PLAYER_HTML)
		html_write(&p->scene, &layout, out);
	else
		animation_write(&p->scene, &layout, out);
}
