/* transits: see transits.h. */
#include "cmd/spacetime/player/transits.h"
#include "lib/base/err.h"
#include "lib/base/utf8.h"
#include "cmd/spacetime/player/label.h"
#include "cmd/spacetime/player/page/html.h"

enum { ERROR_TEXT_BYTES = 80 };

int transits_process(const struct transits *view, const struct lane *lane)
{
	return lane ? (int)(lane - view->model->lane) : SCENE_HIDDEN;
}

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
static void show_copy(const struct transits *view, struct message *m, struct copy *copy)
{
	struct transit t = { .sent = (uint32_t)view->scene->step_count };
	int old_lanes = view->model->lanes;
	struct fieldset body;

	if (!spacetime_selects(view->model, m))
		return;
	t.src = transits_process(view, names_lane_made(view->model, m->src));
	t.dest = transits_process(view, names_lane_made(view->model, m->dest));
	if (t.src == SCENE_HIDDEN || t.dest == SCENE_HIDDEN)
		return;
	if (view->model->lanes > old_lanes)
		faults_publish_links(view->faults);
	parse_body(&body, m);
	label_transit(view->scene, &t, m, &body);
	set_json(&t, wire_text_of(m->hover));
	copy->transit = scene_add_transit(view->scene, t);
	copy->is_shown = true;
}

static const char *label_of(const struct transits *view, const struct message *m, const struct copy *copy)
{
	return copy->is_shown ? view->scene->transit[copy->transit].label : m->body.type;
}

static void caption_send(const struct transits *view, const struct message *m, const struct fieldset *body)
{
	struct scene *s = view->scene;
	const struct copy *copy = &m->copy[0];
	bool has_client = !derive_find_node(view->derivation, m->src) || !derive_find_node(view->derivation, m->dest);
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
		scene_caption(s, 0, weight, "%s sends “%s” to %s.", m->src.p, label_of(view, m, copy), m->dest.p);
}

void transits_add_send(const struct transits *view, const struct trace_event *e)
{
	struct message *m = flights_add(&view->model->flights, e);
	struct fieldset body;

	if (!m)
		return;
	m->is_json = e->message.len > 0;
	m->hover = copy_line(m->is_json ? e->message : e->text);
	parse_body(&body, m);
	derive_sent(view->derivation, m->src, m->dest, &body);
	if (!scene_has_started(view->scene))
		return;
	show_copy(view, m, &m->copy[0]);
	caption_send(view, m, &body);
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

static void add_delivery(const struct transits *view, const struct message *m, const struct copy *copy)
{
	struct replica *dest = derive_find_node(view->derivation, m->dest);
	struct fieldset body;

	parse_body(&body, m);
	if (dest && copy->corrupt)
		campaign_corrupted(dest);
	else if (dest)
		campaign_delivered(derive_find_node(view->derivation, m->src), dest, &body);
	derive_delivered(view->derivation, m->src, m->dest, &body);
	if (copy->is_shown)
		scene_end_transit(view->scene, copy->transit, nullptr);
	if (view->scene->has_changed)
		scene_caption(view->scene, 0, WEIGHT_MESSAGE, "%s receives “%s” from %s.", m->dest.p, label_of(view, m, copy), m->src.p);
}

/* A message that was in flight when the run ended is not lost. */
static void add_loss(const struct transits *view, const struct message *m, const struct copy *copy)
{
	struct replica *dest = derive_find_node(view->derivation, m->dest);
	struct fieldset body;

	if (!strcmp(copy->why, "asleep"))
		return;
	parse_body(&body, m);
	if (dest)
		campaign_lost(derive_find_node(view->derivation, m->src), dest, &body, explain_loss(copy->why));
	if (!copy->is_shown)
		return;
	scene_end_transit(view->scene, copy->transit, scene_text(view->scene, "%s", copy->why));
	scene_caption(view->scene, 0, WEIGHT_MESSAGE, "“%s” from %s to %s is lost %s.", label_of(view, m, copy), m->src.p, m->dest.p,
		      explain_loss(copy->why));
	if (m->body.entries > 0)
		faults_explain_lost_entries(view->faults, m->src);
}

static void add_corruption(const struct transits *view, const struct message *m, const struct copy *copy, struct wire_text text)
{
	struct transit *t;

	if (!copy->is_shown)
		return;
	t = &view->scene->transit[copy->transit];
	scene_caption(view->scene, 0, WEIGHT_MINOR, "The network corrupts “%s” from %s to %s.", t->label, m->src.p, m->dest.p);
	t->label = scene_text(view->scene, "corrupt %s", t->label);
	set_json(t, text);
}

static void add_duplicate(const struct transits *view, struct message *m)
{
	if (!m->copy[0].is_shown || m->copy[1].is_shown)
		return;
	show_copy(view, m, &m->copy[1]);
	scene_caption(view->scene, 0, WEIGHT_MINOR, "The network duplicates “%s” from %s to %s.", label_of(view, m, &m->copy[0]), m->src.p,
		      m->dest.p);
}

void transits_add_fate(const struct transits *view, const struct trace_event *e)
{
	struct message *m = flights_find(&view->model->flights, e);
	const struct copy *copy;

	if (!m)
		return;
	copy = message_fate(m, e);
	if (e->kind == TRACE_DUPLICATE)
		add_duplicate(view, m);
	else if (copy && e->kind == TRACE_CORRUPT)
		add_corruption(view, m, copy, e->text);
	else if (copy && e->kind == TRACE_DELIVER)
		add_delivery(view, m, copy);
	else if (copy)
		add_loss(view, m, copy);
	flights_settle(&view->model->flights, m);
}

static void show_in_flight(struct message *m, void *view)
{
	for (unsigned i = 0; i < m->copies; i++)
		if (m->copy[i].fate == UNDER_WAY)
			show_copy(view, m, &m->copy[i]);
}

void transits_show_in_flight(struct transits *view)
{
	flights_each(&view->model->flights, show_in_flight, view);
}
