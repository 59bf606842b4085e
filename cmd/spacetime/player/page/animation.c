/* animation: see animation.h.  draw.js draws the same stage in the HTML player. */
#include "cmd/spacetime/player/page/animation.h"
#include "lib/base/err.h"
#include "lib/base/svg.h"
#include "cmd/spacetime/player/page/assets.h"
#include "cmd/spacetime/player/page/tables.h"
#include "cmd/spacetime/player/scene/pace.h"

#include <math.h>
#include <stdlib.h>

enum { MARGIN = 14, TITLE_HEIGHT = 36, CAPTION_HEIGHT = 90, TIME_WIDTH = 84, NODE_NAME_WIDTH = 70, FINAL_PAUSE_MS = 4000 };

static void write_facts(const struct film *f, enum fact_kind kind, void (*write_fact)(const struct film *, const struct fact *))
{
	for (size_t i = 0; i < f->scene->fact_count; i++)
		if (f->scene->fact[i].kind == kind && f->scene->fact[i].value.text[0])
			write_fact(f, &f->scene->fact[i]);
}

/* --- Links --- */

static void write_links(const struct film *f)
{
	fputs("<path class='link' d='", f->out);
	for (int i = 0; i < f->layout->node_count; i++) {
		for (int k = 0; k < i; k++) {
			const struct process *a = &f->scene->process[f->layout->node[i]], *b = &f->scene->process[f->layout->node[k]];

			fprintf(f->out, "M%.0f %.0fL%.0f %.0f", a->x, a->y, b->x, b->y);
		}
	}
	fputs("'/>\n", f->out);
}

/* Each direction is marked on the sender's half of the link. */
static void write_link_fault(const struct film *f, const struct fact *link)
{
	const struct process *from = &f->scene->process[link->process], *to = &f->scene->process[link->key];
	double half = hypot(to->x - from->x, to->y - from->y) / 2, degrees = atan2(to->y - from->y, to->x - from->x) * 180 / M_PI;

	if (!film_open_fact(f, link, from->x, from->y, 0))
		return;
	if (!from->is_node || !to->is_node)
		fprintf(f->out, "<path class='link' d='M0 0L%.0f %.0f'/>", to->x - from->x, to->y - from->y);
	fprintf(f->out, "<path class='%s' transform='rotate(%s)'", link->value.text[0], svg_num(degrees).s);
	if (!strcmp(link->value.text[0], "cut"))
		fprintf(f->out, " d='M%.0f -18v36'/>", half - 4);
	else
		fprintf(f->out, " d='M0 0H%.0f'/>", half);
	film_close(f);
}

/* --- Processes --- */

static void write_node(const struct film *f, const struct process *node, const char *style, const char *state, const char *epoch)
{
	bool is_long = film_text_width("large", node->name) > NODE_NAME_WIDTH;

	fprintf(f->out, "<circle class='%s' r='%d'/>", style, LAYOUT_NODE_RADIUS);
	film_text(f, is_long ? "small bold" : "large bold", 0, state ? -10 : 5, NODE_NAME_WIDTH, node->name);
	film_text(f, "small", 0, 7, 88, state);
	film_text(f, "small", 0, 22, 84, epoch);
}

static void write_process(const struct film *f, const struct process *p)
{
	film_open(f, p->x, p->y, 0);
	if (p->is_node) {
		write_node(f, p, "hollow", nullptr, nullptr);
	} else {
		film_box(f, "hollow", -14, 94, 28, 4);
		film_text(f, "", 0, 5, 90, p->name);
	}
	film_close(f);
}

static void write_role(const struct film *f, const struct fact *role)
{
	const struct process *node = &f->scene->process[role->process];
	const char *name = role->value.text[0], *style = "hollow";

	if (!film_open_fact(f, role, node->x, node->y, role->value.colour))
		return;
	if (!strcmp(name, "leader") || !strcmp(name, "proposer"))
		style = "solid";
	else if (strstr(name, "candidate"))
		style = "hollow dashed";
	fprintf(f->out, "<circle class='background' r='%d'/>", LAYOUT_NODE_RADIUS + 3);
	write_node(f, node, style, name, role->value.text[1]);
	film_close(f);
}

/* While the view lasts, its register's roles cover those of the log. */
static void write_register_view(const struct film *f, const struct fact *view)
{
	if (!film_open_fact(f, view, 0, 0, 0))
		return;
	for (int i = 0; i < f->layout->node_count; i++)
		write_process(f, &f->scene->process[f->layout->node[i]]);
	for (size_t i = 0; i < f->scene->fact_count; i++) {
		const struct fact *role = &f->scene->fact[i];

		if (role->kind == FACT_REGISTER_ROLE && role->key == view->value.number && role->value.text[0] && facts_overlap(role, view))
			write_role(f, role);
	}
	film_close(f);
}

/* Each fact of this kind selects a register, or none. */
static void write_register_roles(const struct film *f, enum fact_kind kind)
{
	for (size_t i = 0; i < f->scene->fact_count; i++)
		if (f->scene->fact[i].kind == kind && f->scene->fact[i].value.number > 0)
			write_register_view(f, &f->scene->fact[i]);
}

static void write_status(const struct film *f, const struct fact *status)
{
	const struct process *node = &f->scene->process[status->process];

	if (!film_open_fact(f, status, node->x, node->y, 0))
		return;
	if (status->value.number) {
		write_node(f, node, "down", status->value.text[0], nullptr);
	} else {
		film_box(f, "down", -LAYOUT_NODE_RADIUS - 3, 56, 14, 4);
		film_text(f, "", 0, 8 - LAYOUT_NODE_RADIUS, 60, status->value.text[0]);
	}
	film_close(f);
}

/* --- Messages --- */

static struct interval moving_interval(const struct film *f, const struct transit *t)
{
	uint32_t last_step = (uint32_t)f->scene->step_count - 1;

	return film_steps(f, t->sent, t->ended == SCENE_NEVER ? last_step : t->ended);
}

static struct interval visible_interval(const struct film *f, const struct transit *t)
{
	struct interval visible = moving_interval(f, t);

	if (t->loss)
		visible.until_ms += PACE_LOSS_MS;
	return visible;
}

static void write_trail(const struct film *f, const struct transit *t)
{
	if (!film_open_during(f, visible_interval(f, t), 0, 0, 0))
		return;
	film_trail(f, t->is_heartbeat ? "trail faint" : "trail", moving_interval(f, t), layout_route(f->scene, t));
	film_close(f);
}

/* The arrowhead stands where the route leaves the message's box, until a cross replaces it. */
static void write_arrowhead(const struct film *f, const struct transit *t, double width, double height)
{
	struct route r = layout_route(f->scene, t);
	double angle = atan2(r.y2 - r.y1, r.x2 - r.x1);
	double distance = 0.5 / fmax(fabs(cos(angle)) / width, fabs(sin(angle)) / height);

	if (t->loss && !film_open_during(f, moving_interval(f, t), 0, 0, 0))
		return;
	fprintf(f->out, "<path class='direction' d='M-4 -1H8L4 -6L20 0L4 6L8 1H-4Z' transform='rotate(%s) translate(%s)'/>",
		svg_num(angle * 180 / M_PI).s, svg_num(distance).s);
	if (t->loss)
		film_close(f);
}

static void write_transit(const struct film *f, const struct transit *t)
{
	struct interval moving = moving_interval(f, t), visible = visible_interval(f, t);
	const char *style = t->is_reply ? "hollow" : "solid";
	double width = 14 + round(0.11 * svg_width(t->label, strlen(t->label)));

	if (!film_open_during(f, visible, 0, 0, t->colour))
		return;
	film_move(f, moving, layout_route(f->scene, t));
	if (t->is_heartbeat) {
		write_arrowhead(f, t, 12, 12);
		film_box(f, style, -6, 12, 12, 6);
	} else {
		write_arrowhead(f, t, width, 20);
		film_box(f, style, -10, width, 20, 10);
		film_text(f, "small", 0, 4, 2 * width + 10, t->label);
	}
	if (film_open_during(f, (struct interval){ moving.until_ms, visible.until_ms }, 0, 0, 0)) {
		fprintf(f->out, "<path class='cross' d='M%.0f -8l16 16m0 -16l-16 16'/>", t->is_heartbeat ? -8 : width / 2 - 6);
		film_close(f);
	}
	film_close(f);
}

static void write_stage(const struct film *f, bool shows_registers, bool shows_logs)
{
	write_links(f);
	write_facts(f, FACT_LINK, write_link_fault);
	for (size_t i = 0; i < f->scene->transit_count; i++)
		write_trail(f, &f->scene->transit[i]);
	for (int i = 0; i < f->scene->process_count; i++)
		write_process(f, &f->scene->process[i]);
	if (shows_logs || !shows_registers)
		write_facts(f, FACT_ROLE, write_role);
	if (shows_registers)
		write_register_roles(f, shows_logs ? FACT_ROLE_VIEW : FACT_ACTIVE_REGISTER);
	write_facts(f, FACT_STATUS, write_status);
	for (size_t i = 0; i < f->scene->transit_count; i++)
		write_transit(f, &f->scene->transit[i]);
}

/* --- The lines below the stage --- */

static double line_width(const struct film *f)
{
	return f->layout->width + table_overhang(f) + TABLE_WIDTH - MARGIN;
}

static void write_faults(const struct film *f, const struct fact *faults)
{
	if (!film_open_fact(f, faults, 0, 0, 0))
		return;
	film_text(f, "muted left", 0, 66, TIME_WIDTH, "Faults:");
	film_text(f, "left", TIME_WIDTH, 66, line_width(f) - TIME_WIDTH, faults->value.text[0]);
	film_close(f);
}

/* From 10 s on, milliseconds with two decimals are too wide for the column. */
static void write_time(const struct film *f, uint64_t at_ns)
{
	double ms = (double)at_ns / 1e6;
	char time[48];

	if (ms < 10000)
		snprintf(time, sizeof time, "%s ms", svg_num(ms).s);
	else
		snprintf(time, sizeof time, "%.7g s", ms / 1000);
	film_text(f, "muted left", 0, 24, TIME_WIDTH, time);
}

/* A long sentence gets smaller letters before it is cut. */
static void write_sentence(const struct film *f, double y, const char *sentence)
{
	const double room = line_width(f) - TIME_WIDTH;

	film_text(f, film_text_width("large", sentence) > room ? "left" : "large left", TIME_WIDTH, y, room, sentence);
}

/* A second sentence gets its own line. */
static void write_caption(const struct film *f, const char *caption)
{
	char *first = must_strdup(caption), *stop = strstr(first, ". ");

	if (stop)
		stop[1] = '\0';
	write_sentence(f, 24, first);
	if (stop)
		write_sentence(f, 45, stop + 2);
	free(first);
}

/* Each major caption stays until the next one. */
static void write_captions(const struct film *f)
{
	uint32_t until = SCENE_NEVER;

	for (uint32_t i = (uint32_t)f->scene->step_count; i-- > 0;) {
		const struct step *step = &f->scene->step[i];

		if (step->weight < WEIGHT_MAJOR || !film_open_during(f, film_steps(f, i, until), 0, 0, 0))
			continue;
		write_time(f, step->at_ns);
		write_caption(f, step->caption);
		film_close(f);
		until = i;
	}
}

static void write_progress_bar(const struct film *f)
{
	fprintf(f->out, "<rect class='solid' y='76' width='%.0f' height='3'>", line_width(f));
	fprintf(f->out, "<animate attributeName='width' from='0' to='%.0f' dur='%.0fms' repeatCount='indefinite'/></rect>\n", line_width(f),
		f->duration_ms);
}

/* --- The document --- */

static bool has_fact(const struct scene *s, enum fact_kind kind, uint32_t first_step)
{
	for (size_t i = 0; i < s->fact_count; i++)
		if (s->fact[i].kind == kind && s->fact[i].from >= first_step)
			return true;
	return false;
}

static void write_head(const struct film *f, double width, double height)
{
	fprintf(f->out, "<svg xmlns='http://www.w3.org/2000/svg' class='scene' role='img' width='%.0f' height='%.0f' viewBox='0 0 %.0f %.0f'>\n",
		width, height, width, height);
	fputs("<title>", f->out);
	svg_text(f->out, f->scene->title, strlen(f->scene->title));
	fprintf(f->out, "</title>\n<style>\n%s</style>\n<rect class='background' width='100%%' height='100%%'/>\n", player_scene_style);
	film_text(f, "large bold left", MARGIN, 24, 0.88 * line_width(f), f->scene->title);
}

void animation_write(const struct scene *s, const struct layout *l, FILE *out)
{
	const struct film f = { s, l, out, s->step[s->step_count - 1].play_ms + FINAL_PAUSE_MS };
	/* Registers have no leader, so an idle log and its roles would only distract from them. */
	bool shows_registers = has_fact(s, FACT_REGISTER, 1), shows_logs = has_fact(s, FACT_CELL, shows_registers ? 1 : 0);
	double tables_height = (shows_registers + shows_logs) * table_height(l), height = fmax(l->height, tables_height);
	double table_x = l->width + table_overhang(&f), table_y = TITLE_HEIGHT + round((height - tables_height) / 2);

	write_head(&f, line_width(&f) + 2 * MARGIN, TITLE_HEIGHT + height + CAPTION_HEIGHT);
	if (shows_registers) {
		film_open(&f, table_x, table_y, 0);
		table_write_registers(&f);
		film_close(&f);
		table_y += table_height(l);
	}
	if (shows_logs) {
		film_open(&f, table_x, table_y, 0);
		table_write_logs(&f);
		film_close(&f);
	}
	film_open(&f, tables_height > 0 ? 0 : TABLE_WIDTH / 2.0, TITLE_HEIGHT, 0);
	write_stage(&f, shows_registers, shows_logs);
	film_close(&f);
	film_open(&f, MARGIN, TITLE_HEIGHT + height, 0);
	write_captions(&f);
	write_facts(&f, FACT_FAULTS, write_faults);
	write_progress_bar(&f);
	film_close(&f);
	fputs("</svg>\n", out);
}
