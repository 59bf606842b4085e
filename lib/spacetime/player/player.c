/*
 * player: see player.h.
 *
 * The diagram's model selects the processes and remembers the messages in flight, so both views show the same ones.  A lane of that
 * model is the process with the same number in the scene.
 */
#include "lib/spacetime/player/player.h"
#include "lib/base/err.h"
#include "lib/base/utf8.h"
#include "lib/spacetime/player/faults.h"
#include "lib/spacetime/player/label.h"
#include "lib/spacetime/player/page/animation.h"
#include "lib/spacetime/player/page/html.h"
#include "lib/spacetime/player/scene/pace.h"

#include <assert.h>
#include <signal.h>

static_assert((int)SPACETIME_LANES_MAX == (int)SCENE_PROCESSES_MAX, "each lane is a process");

enum { ERROR_TEXT_BYTES = 80 };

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
	p->derivation.scene = &p->scene;
	p->faults = (struct faults){ .model = p->model, .nodes = &p->derivation };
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

static bool has_started(const struct player *p)
{
	return p->scene.step_count > 0;
}

/* --- Processes --- */

static int process_of(const struct player *p, const struct lane *lane)
{
	return lane ? (int)(lane - p->model->lane) : SCENE_HIDDEN;
}

static void add_node(struct player *p, struct wire_text name)
{
	derive_add_node(&p->derivation, name, process_of(p, names_lane(p->model, name)));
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

/* --- Messages --- */

static void parse_body(struct fieldset *body, const struct message *m)
{
	struct fieldset envelope;

	body->count = 0;
	if (!m->is_json)
		return;
	fieldset_parse(&envelope, wire_text_of(m->hover));
	fieldset_parse(body, fieldset_get(&envelope, "body").json);
}

/* Returns a string in which each NUL is replaced. */
static char *copy_line(struct wire_text line)
{
	char *copy = must_calloc(line.len + 1, 1);

	for (size_t i = 0; i < line.len; i++)
		copy[i] = (char)(line.p[i] ? line.p[i] : '.');
	return copy;
}

static void set_json(struct transit *t, struct wire_text line)
{
	free(t->json);
	t->json_bytes = line.len;
	t->json = copy_line((struct wire_text){ line.p, utf8_prefix(line.p, line.len, HTML_MESSAGE_BYTES_MAX) });
}

/* Adds one copy of the message to the scene, if it is selected. */
static void show_copy(struct player *p, struct message *m, struct copy *copy)
{
	struct transit t = { .sent = (uint32_t)p->scene.step_count };
	int old_lanes = p->model->lanes;
	struct fieldset body;

	if (!spacetime_selects(p->model, m))
		return;
	t.src = process_of(p, names_lane_made(p->model, m->src));
	t.dest = process_of(p, names_lane_made(p->model, m->dest));
	if (t.src == SCENE_HIDDEN || t.dest == SCENE_HIDDEN)
		return;
	if (p->model->lanes > old_lanes)
		faults_publish_links(&p->faults);
	parse_body(&body, m);
	label_transit(&p->scene, &t, m, &body);
	set_json(&t, wire_text_of(m->hover));
	copy->transit = scene_add_transit(&p->scene, t);
	copy->is_shown = true;
}

static const char *label_of(const struct player *p, const struct message *m, const struct copy *copy)
{
	return copy->is_shown ? p->scene.transit[copy->transit].label : m->body.type;
}

static void caption_send(struct player *p, const struct message *m, const struct fieldset *body)
{
	struct scene *s = &p->scene;
	const struct copy *copy = &m->copy[0];
	bool has_client = !derive_find_node(&p->derivation, m->src) || !derive_find_node(&p->derivation, m->dest);
	enum weight weight = copy->is_shown && has_client ? WEIGHT_MAJOR : WEIGHT_MESSAGE;

	if (!s->has_changed)
		return;
	/* A pre-vote changes no term and no log, so playback does not wait for a hidden one. */
	if (m->body.pre_vote && !copy->is_shown && s->next.weight == WEIGHT_MAJOR)
		s->next.weight = WEIGHT_MINOR;
	if (copy->is_shown && fieldset_has_type(body, "error") && fieldset_has(body, "text"))
		scene_caption(s, 0, weight, "%s sends an error to %s: %s.", m->src.p, m->dest.p,
			      scene_excerpt(s, fieldset_unquote(fieldset_get(body, "text")), ERROR_TEXT_BYTES));
	else
		scene_caption(s, 0, weight, "%s sends “%s” to %s.", m->src.p, label_of(p, m, copy), m->dest.p);
}

static void add_send(struct player *p, const struct trace_event *e)
{
	struct message *m = flights_add(&p->model->flights, e);
	struct fieldset body;

	if (!m)
		return;
	m->is_json = e->message.len > 0;
	m->hover = copy_line(m->is_json ? e->message : e->text);
	parse_body(&body, m);
	derive_sent(&p->derivation, m->src, m->dest, &body);
	if (!has_started(p))
		return;
	show_copy(p, m, &m->copy[0]);
	caption_send(p, m, &body);
}

static const char *explain_loss(const char *why)
{
	static const char *const reasons[][2] = {
		{ "loss", "at random" },
		{ "burst", "in a burst" },
		{ "rate", "because the link is overloaded" },
		{ "partition", "in the partition" },
		{ "down", "because the node is down" },
		{ "queue", "because a queue is full" },
		{ "nobody", "because no process has that name" },
	};

	for (size_t i = 0; i < sizeof reasons / sizeof *reasons; i++)
		if (!strcmp(why, reasons[i][0]))
			return reasons[i][1];
	return "for another reason";
}

static void add_delivery(struct player *p, const struct message *m, const struct copy *copy)
{
	struct fieldset body;

	parse_body(&body, m);
	derive_delivered(&p->derivation, m->src, m->dest, &body);
	if (copy->is_shown)
		scene_end_transit(&p->scene, copy->transit, NULL);
	if (p->scene.has_changed)
		scene_caption(&p->scene, 0, WEIGHT_MESSAGE, "%s receives “%s” from %s.", m->dest.p, label_of(p, m, copy), m->src.p);
}

/* A message that was in flight when the run ended is not lost. */
static void add_loss(struct player *p, const struct message *m, const struct copy *copy)
{
	if (!copy->is_shown || !strcmp(copy->why, "asleep"))
		return;
	scene_end_transit(&p->scene, copy->transit, scene_text(&p->scene, "%s", copy->why));
	scene_caption(&p->scene, 0, WEIGHT_MESSAGE, "“%s” from %s to %s is lost %s.", label_of(p, m, copy), m->src.p, m->dest.p,
		      explain_loss(copy->why));
	if (m->body.entries > 0)
		faults_explain_lost_entries(&p->faults, m->src);
}

static void add_corruption(struct player *p, const struct message *m, const struct copy *copy, struct wire_text text)
{
	struct transit *t;

	if (!copy->is_shown)
		return;
	t = &p->scene.transit[copy->transit];
	scene_caption(&p->scene, 0, WEIGHT_MINOR, "The network corrupts “%s” from %s to %s.", t->label, m->src.p, m->dest.p);
	t->label = scene_text(&p->scene, "corrupt %s", t->label);
	set_json(t, text);
}

static void add_duplicate(struct player *p, struct message *m)
{
	if (!m->copy[0].is_shown || m->copy[1].is_shown)
		return;
	show_copy(p, m, &m->copy[1]);
	scene_caption(&p->scene, 0, WEIGHT_MINOR, "The network duplicates “%s” from %s to %s.", label_of(p, m, &m->copy[0]), m->src.p,
		      m->dest.p);
}

static void add_fate(struct player *p, const struct trace_event *e)
{
	struct message *m = flights_find(&p->model->flights, e);
	const struct copy *copy;

	if (!m)
		return;
	copy = message_fate(m, e);
	if (e->kind == TRACE_DUPLICATE)
		add_duplicate(p, m);
	else if (copy && e->kind == TRACE_CORRUPT)
		add_corruption(p, m, copy, e->text);
	else if (copy && e->kind == TRACE_DELIVER)
		add_delivery(p, m, copy);
	else if (copy)
		add_loss(p, m, copy);
	flights_settle(&p->model->flights, m);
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

/* --- The trace --- */

static void show_in_flight(struct message *m, void *player)
{
	for (unsigned i = 0; i < m->copies; i++)
		if (m->copy[i].fate == UNDER_WAY)
			show_copy(player, m, &m->copy[i]);
}

static void start_scene(struct player *p, uint64_t at_ns)
{
	flights_each(&p->model->flights, show_in_flight, p);
	scene_start(&p->scene, at_ns);
	p->initial_facts = p->scene.fact_count;
}

static void add_event(struct player *p, const struct trace_event *e)
{
	switch (e->kind) {
	case TRACE_SEND:
		add_send(p, e);
		break;
	case TRACE_DUPLICATE:
	case TRACE_CORRUPT:
	case TRACE_DELIVER:
	case TRACE_DROP:
		add_fate(p, e);
		break;
	case TRACE_DEATH:
		add_death(p, e);
		break;
	case TRACE_FAULT:
	case TRACE_START:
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
	if (e->at > p->last_ns)
		p->last_ns = e->at;
	if (e->at > p->to_ns)
		return true;
	if (!has_started(p) && e->at >= p->from_ns)
		start_scene(p, p->from_ns);
	scene_begin_event(&p->scene, e->at);
	add_event(p, e);
	scene_end_event(&p->scene);
	if (p->scene.step_count > limit->steps + 1)
		*excess = (struct player_excess){ limit->steps, e->at, "events" };
	else if (has_started(p) && p->scene.fact_count - p->initial_facts > limit->facts)
		*excess = (struct player_excess){ limit->facts, e->at, "changes of state" };
	else
		return true;
	return false;
}

static void finish_scene(struct player *p)
{
	struct scene *s = &p->scene;
	bool is_cut = p->to_ns < p->last_ns;

	if (!has_started(p))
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
