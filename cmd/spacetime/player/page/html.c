/* html: see html.h. */
#include "cmd/spacetime/player/page/html.h"
#include "lib/base/err.h"
#include "lib/base/utf8.h"
#include "lib/base/visible.h"
#include "lib/format/trace/trace.h"
#include "cmd/spacetime/player/page/assets.h"
#include "cmd/spacetime/player/scene/pace.h"

#include <assert.h>
#include <sys/param.h>

/* These keep a page small enough to open quickly. */
enum { ALL_MESSAGES_BYTES_MAX = 16 << 20, EARLIER_ENTRIES_MAX = 5000 };

/* No '<' is written, so the text cannot end the script element. */
static void write_text(FILE *out, const char *text, size_t len)
{
	const char *end = text + len;

	putc('"', out);
	while (text < end) {
		const char *start = text;
		uint32_t c = visible_next(&text, end);

		if (c == '"' || c == '\\')
			putc_unlocked('\\', out);
		if (c == '<' || c == '\n' || c == '\r' || c == '\t')
			fprintf(out, "\\u%04x", c);
		else if (c == VISIBLE_NONE || visible_steers(c))
			fputs("\\ufffd", out);
		else
			while (start < text)
				putc_unlocked(*start++, out);
	}
	putc('"', out);
}

static void write_string(FILE *out, const char *text, const char *suffix)
{
	if (text)
		write_text(out, text, strlen(text));
	else
		fputs("null", out);
	fputs(suffix, out);
}

/* --- Pieces --- */

/* The texts are borrowed from the scene. */
struct pieces {
	struct wire_text *text;
	uint32_t room;
	struct index index;
	struct memory memory;
};

static uint32_t number_piece(struct pieces *pieces, struct wire_text text)
{
	uint64_t hash = trace_link_hash((struct trace_link){ .src = text });
	uint32_t i;

	for (struct index_probe probe = index_probe(&pieces->index, hash); index_next(&probe, &i);)
		if (wire_text_equal(pieces->text[i], text))
			return i;
	i = pieces->index.count;
	if (!MEMORY_RESERVE(&pieces->memory, pieces->text, pieces->room, i + 1) || !index_add(&pieces->index, &pieces->memory, hash, i))
		die_of_memory(i * sizeof text);
	pieces->text[i] = text;
	return i;
}

/* Splits a message before each of its fields. */
static void write_message(FILE *out, struct pieces *pieces, const char *json, size_t len)
{
	const char *end = json + len, *next;

	putc('[', out);
	for (const char *start = json; start < end; start = next) {
		next = memmem(start + 1, (size_t)(end - start - 1), ",\"", 2);
		if (!next)
			next = end;
		fprintf(out, "%s%u", start > json ? "," : "", number_piece(pieces, (struct wire_text){ start, (size_t)(next - start) }));
	}
	putc(']', out);
}

static void write_pieces(FILE *out, const struct pieces *pieces)
{
	for (uint32_t i = 0; i < pieces->index.count; i++) {
		fputs(i ? "," : "", out);
		write_text(out, pieces->text[i].p, pieces->text[i].len);
	}
}

/* --- The scene --- */

/* Returns the length at which each message is cut. */
static size_t choose_message_bytes(const struct scene *s)
{
	for (size_t most = HTML_MESSAGE_BYTES_MAX;; most /= 2) {
		uint64_t total = 0;

		for (size_t i = 0; i < s->transit_count; i++)
			total += MIN(s->transit[i].json_bytes, most);
		if (total <= ALL_MESSAGES_BYTES_MAX)
			return most;
	}
}

static uint64_t first_index(const struct scene *s)
{
	return s->initial_column > EARLIER_ENTRIES_MAX ? s->initial_column - EARLIER_ENTRIES_MAX + 1 : 1;
}

static void write_settings(FILE *out, const struct scene *s, const struct layout *l, size_t message_bytes)
{
	fputs("\"title\":", out);
	write_string(out, s->title, ",\"processes\":[");
	for (int i = 0; i < s->process_count; i++) {
		const struct process *p = &s->process[i];

		fprintf(out, "%s{\"isNode\":%d,\"x\":%.0f,\"y\":%.0f,\"name\":", i ? "," : "", p->is_node, p->x, p->y);
		write_string(out, p->name, "}");
	}
	fputs("],\"nodes\":[", out);
	for (int i = 0; i < l->node_count; i++)
		fprintf(out, "%s%d", i ? "," : "", l->node[i]);
	fprintf(out, "],\"width\":%.0f,\"height\":%.0f,\"nodeRadius\":%d", l->width, l->height, LAYOUT_NODE_RADIUS);
	fprintf(out, ",\"logColumns\":%d,\"firstIndex\":%ju", SCENE_LOG_COLUMNS, (uintmax_t)first_index(s));
	fprintf(out, ",\"captionMs\":%d,\"lossMs\":%d", PACE_CAPTION_MS, PACE_LOSS_MS);
	fprintf(out, ",\"messageBytes\":%zu,\"omittedProcesses\":%ju", message_bytes, (uintmax_t)s->omitted_processes);
}

static void write_steps(FILE *out, const struct scene *s, struct pieces *pieces)
{
	for (size_t i = 0; i < s->step_count; i++) {
		const struct step *step = &s->step[i];

		fprintf(out, "%s[%ju,%.0f,%d,", i ? "," : "", (uintmax_t)step->at_ns, step->play_ms, (int)step->weight);
		fprintf(out, "%u]", number_piece(pieces, wire_text_of(step->caption ? step->caption : "")));
	}
}

static void write_facts(FILE *out, const struct scene *s)
{
	const char *separator = "";

	for (size_t i = 0; i < s->fact_count; i++) {
		const struct fact *f = &s->fact[i];

		if (f->kind == FACT_CELL && f->key < first_index(s))
			continue;
		fprintf(out, "%s[%d,%d,%ju,%u,%ju,%u,%d,[", separator, (int)f->kind, f->process, (uintmax_t)f->key, f->from,
			(uintmax_t)f->value.number, f->value.colour, f->value.is_unproven);
		write_string(out, f->value.text[0], ",");
		write_string(out, f->value.text[1], ",");
		write_string(out, f->value.text[2], "]]");
		separator = ",";
	}
}

static void write_transits(FILE *out, const struct scene *s, struct pieces *pieces, size_t message_bytes)
{
	for (size_t i = 0; i < s->transit_count; i++) {
		const struct transit *t = &s->transit[i];
		struct route r = layout_route(s, t);

		fprintf(out, "%s[%d,%d,%u,%u,%u,%d,%d,[%.0f,%.0f,%.0f,%.0f,%.0f,%.0f],", i ? "," : "", t->src, t->dest, t->sent, t->ended, t->colour,
			t->is_heartbeat, t->is_reply, r.x1, r.y1, r.x2, r.y2, r.x0, r.y0);
		write_string(out, t->label, ",");
		write_string(out, t->loss, ",");
		fprintf(out, "%zu,", t->json_bytes);
		write_message(out, pieces, t->json, utf8_prefix(t->json, strlen(t->json), message_bytes));
		putc(']', out);
	}
}

static void write_scene(FILE *out, const struct scene *s, const struct layout *l)
{
	size_t message_bytes = choose_message_bytes(s);
	struct pieces pieces = {};

	fputs("{\"settings\":{", out);
	write_settings(out, s, l, message_bytes);
	/* The messages come first, so that their common fields get short numbers. */
	fputs("},\"transits\":[", out);
	write_transits(out, s, &pieces, message_bytes);
	fputs("],\"steps\":[", out);
	write_steps(out, s, &pieces);
	fputs("],\"facts\":[", out);
	write_facts(out, s);
	fputs("],\"pieces\":[", out);
	write_pieces(out, &pieces);
	fputs("]}", out);
	memory_release(&pieces.memory);
}

/* Copies the template up to the placeholder, and returns the text after it. */
static const char *copy_until(FILE *out, const char *template, const char *placeholder)
{
	const char *found = strstr(template, placeholder);

	assert(found);
	fwrite(template, 1, (size_t)(found - template), out);
	return found + strlen(placeholder);
}

void html_write(const struct scene *s, const struct layout *l, FILE *out)
{
	const char *rest = copy_until(out, player_template, "@STYLE@");

	fputs(player_scene_style, out);
	fputs(player_page_style, out);
	rest = copy_until(out, rest, "@SCENE@");
	write_scene(out, s, l);
	rest = copy_until(out, rest, "@SCRIPT@");
	fputs(player_script, out);
	fputs(rest, out);
}
