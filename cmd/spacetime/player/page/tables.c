/* tables: see tables.h.  draw.js draws the same tables in the HTML player. */
#include "cmd/spacetime/player/page/tables.h"

#include <math.h>

enum {
	NAME_WIDTH = 44,
	NAME_WIDTH_MAX = 120,
	HEAD_HEIGHT = 44,
	ROW_HEIGHT = 50,
	FOOT_HEIGHT = 36,
	CELL_HEIGHT = 36,
	CELL_PITCH = (TABLE_WIDTH - NAME_WIDTH) / SCENE_LOG_COLUMNS,
	REGISTER_COLUMNS = 3,
	REGISTER_PITCH = (TABLE_WIDTH - NAME_WIDTH) / REGISTER_COLUMNS,
};

double table_height(const struct layout *l)
{
	return HEAD_HEIGHT + l->node_count * ROW_HEIGHT + FOOT_HEIGHT;
}

double table_overhang(const struct film *f)
{
	double widest = NAME_WIDTH;

	for (int row = 0; row < f->layout->node_count; row++)
		widest = fmax(widest, film_text_width("bold", f->scene->process[f->layout->node[row]].name));
	return ceil(fmin(widest, NAME_WIDTH_MAX)) - NAME_WIDTH;
}

static double column_x(uint64_t column, int pitch)
{
	return NAME_WIDTH + ((double)column + 0.5) * pitch;
}

static double row_y(const struct layout *l, int process)
{
	int row = 0;

	while (row < l->node_count && l->node[row] != process)
		row++;
	return HEAD_HEIGHT + row * ROW_HEIGHT;
}

static void write_empty_rows(const struct film *f, int columns, int pitch)
{
	for (int row = 0; row < f->layout->node_count; row++) {
		int y = HEAD_HEIGHT + row * ROW_HEIGHT;

		film_text(f, "bold right", NAME_WIDTH - 4, y + 23, NAME_WIDTH_MAX, f->scene->process[f->layout->node[row]].name);
		for (int column = 0; column < columns; column++)
			fprintf(f->out, "<rect class='unknown' x='%d' y='%d' width='%d' height='%d' rx='4'/>", NAME_WIDTH + column * pitch + 3,
				y + 1, pitch - 6, CELL_HEIGHT - 2);
	}
}

static void write_heading(const struct film *f, uint64_t column, int pitch, const char *text)
{
	film_text(f, "small muted", column_x(column, pitch), HEAD_HEIGHT - 7, pitch, text);
}

static void write_legend(const struct film *f, int line, const char *text)
{
	film_text(f, "small muted left", NAME_WIDTH + 2, table_height(f->layout) - FOOT_HEIGHT + 11 + 15 * line, TABLE_WIDTH, text);
}

static void write_box(const struct film *f, const struct fact *fact, int pitch, const char *classes, double y, const char *text)
{
	char marked[2 * SCENE_TEXT_BYTES_MAX];

	snprintf(marked, sizeof marked, "%s%s", text, fact->value.is_unproven ? "?" : "");
	film_box(f, fact->value.is_unproven ? "hollow dashed" : "solid", 0, pitch - 4, CELL_HEIGHT, 4);
	film_text(f, classes, 0, y, pitch - 6, marked);
}

/* A table shows one range of indexes, or one register, at a time.  Each fact of this kind selects such a view. */
static void write_views(const struct film *f, enum fact_kind kind, void (*write_view)(const struct film *, const struct fact *))
{
	for (size_t i = 0; i < f->scene->fact_count; i++) {
		const struct fact *view = &f->scene->fact[i];

		if (view->kind == kind && film_open_fact(f, view, 0, 0, 0)) {
			write_view(f, view);
			film_close(f);
		}
	}
}

/* --- Logs --- */

static void write_cell(const struct film *f, const struct fact *cell, uint64_t first)
{
	const struct fact_value *v = &cell->value;

	if (!v->text[0] || cell->key < first || cell->key >= first + SCENE_LOG_COLUMNS)
		return;
	if (!film_open_fact(f, cell, column_x(cell->key - first, CELL_PITCH), row_y(f->layout, cell->process), v->colour))
		return;
	write_box(f, cell, CELL_PITCH, "small bold", 15, v->text[0]);
	film_text(f, "small", 0, 29, CELL_PITCH - 6, v->text[1] ? v->text[1] : "?");
	film_close(f);
}

static void write_commit_point(const struct film *f, const struct fact *commit, uint64_t first)
{
	uint64_t count = commit->value.number - first + 1;

	if (commit->value.number < first || !film_open_fact(f, commit, NAME_WIDTH, row_y(f->layout, commit->process), 0))
		return;
	if (count <= SCENE_LOG_COLUMNS)
		fprintf(f->out, "<path class='commit' d='M3 41H%dv-9'/>", (int)count * CELL_PITCH - 1);
	else
		fprintf(f->out, "<path class='commit' d='M3 41H%d'/>", SCENE_LOG_COLUMNS * CELL_PITCH - 1);
	film_close(f);
}

static void write_log_view(const struct film *f, const struct fact *view)
{
	uint64_t first = view->value.number - SCENE_LOG_COLUMNS + 1;

	for (uint64_t column = 0; column < SCENE_LOG_COLUMNS; column++) {
		char index[24];

		snprintf(index, sizeof index, "%ju", (uintmax_t)(first + column));
		write_heading(f, column, CELL_PITCH, index);
	}
	for (size_t i = 0; i < f->scene->fact_count; i++) {
		const struct fact *fact = &f->scene->fact[i];

		if (fact->kind == FACT_CELL && facts_overlap(fact, view))
			write_cell(f, fact, first);
		else if (fact->kind == FACT_COMMIT && facts_overlap(fact, view))
			write_commit_point(f, fact, first);
	}
}

void table_write_logs(const struct film *f)
{
	film_text(f, "bold left", NAME_WIDTH + 2, 16, TABLE_WIDTH, "Logs");
	write_empty_rows(f, SCENE_LOG_COLUMNS, CELL_PITCH);
	write_legend(f, 0, "A cell has its term or ballot, and its command. Underlined: committed.");
	write_legend(f, 1, "Dashed: may have changed. Dotted: empty or unknown.");
	write_views(f, FACT_LAST_COLUMN, write_log_view);
}

/* --- Registers --- */

static void write_acceptor(const struct film *f, const struct fact *fact)
{
	const unsigned colour[REGISTER_COLUMNS] = { (unsigned)fact->value.number, fact->value.colour, 0 };

	for (unsigned column = 0; column < REGISTER_COLUMNS; column++) {
		const char *text = fact->value.text[column];

		if (text && film_open_fact(f, fact, column_x(column, REGISTER_PITCH), row_y(f->layout, fact->process), colour[column])) {
			write_box(f, fact, REGISTER_PITCH, "", 23, text);
			film_close(f);
		}
	}
}

static void write_register_view(const struct film *f, const struct fact *view)
{
	char title[SCENE_TEXT_BYTES_MAX];

	snprintf(title, sizeof title, "Register %s", view->value.text[0]);
	film_text(f, "bold left", NAME_WIDTH + 2, 16, TABLE_WIDTH - 2 * NAME_WIDTH, title);
	for (size_t i = 0; i < f->scene->fact_count; i++) {
		const struct fact *fact = &f->scene->fact[i];

		if (fact->kind == FACT_REGISTER && fact->key == view->value.number && facts_overlap(fact, view))
			write_acceptor(f, fact);
	}
}

void table_write_registers(const struct film *f)
{
	write_heading(f, 0, REGISTER_PITCH, "promised ballot");
	write_heading(f, 1, REGISTER_PITCH, "accepted");
	write_heading(f, 2, REGISTER_PITCH, "knows as chosen");
	write_empty_rows(f, REGISTER_COLUMNS, REGISTER_PITCH);
	write_legend(f, 0, "Dashed: may have changed. Dotted: empty or unknown.");
	write_views(f, FACT_ACTIVE_REGISTER, write_register_view);
}
