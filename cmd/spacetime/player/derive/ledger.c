/* ledger: see ledger.h. */
#include "cmd/spacetime/player/derive/ledger.h"
#include "lib/base/err.h"
#include "lib/format/trace/trace.h"

enum { WORD_BYTES = 16, EXCERPT_BYTES = 200 };

uint32_t ledger_position(const struct ledger *l, uint64_t index)
{
	uint32_t first = 0, count = l->column_count;

	for (; count > 0; count /= 2)
		if (l->column[first + count / 2]->index < index)
			first += (count + 1) / 2;
	return first;
}

struct column *ledger_column(const struct ledger *l, uint64_t index)
{
	struct column *column;

	LEDGER_FOR_EACH(column, l, index, index)
		return column;
	return nullptr;
}

static struct column *add_column(struct ledger *l, uint64_t index)
{
	struct column *column = scene_allocate(l->scene, sizeof *column);
	uint32_t at = ledger_position(l, index);

	if (!MEMORY_RESERVE(&l->scene->memory, l->column, l->column_room, l->column_count + 1))
		die_of_memory(l->column_count * sizeof *l->column);
	memmove(l->column + at + 1, l->column + at, (l->column_count - at) * sizeof *l->column);
	l->column_count++;
	l->column[at] = column;
	column->index = index;
	return column;
}

struct entry *ledger_find(const struct column *column, struct epoch epoch)
{
	struct entry *entry = column->entries;

	while (entry && epoch_compare(entry->epoch, epoch) != 0)
		entry = entry->rival;
	return entry;
}

struct entry *ledger_entry(struct ledger *l, uint64_t index, struct epoch epoch)
{
	struct column *column = ledger_column(l, index);
	struct entry *entry;

	if (index == 0 || index > WIRE_NUMBER_MAX || epoch.round == 0)
		return nullptr;
	if (!column)
		column = add_column(l, index);
	entry = ledger_find(column, epoch);
	if (entry)
		return entry;
	entry = scene_allocate(l->scene, sizeof *entry);
	*entry = (struct entry){ .column = column, .epoch = epoch, .rival = column->entries };
	column->entries = entry;
	return entry;
}

struct cell *ledger_cell(struct ledger *l, struct column *column, uint32_t member)
{
	if (!MEMORY_RESERVE(&l->scene->memory, column->cell, column->cell_room, member + 1))
		die_of_memory(member * sizeof *column->cell);
	while (column->cell_count <= member)
		column->cell[column->cell_count++] = (struct cell){};
	return &column->cell[member];
}

/* --- Commands --- */

/* Skips the zeros with which kvload pads its keys and values. */
static const char *word(struct scene *s, const struct fieldset *f, const char *name)
{
	struct wire_text text = fieldset_unquote(fieldset_get(f, name));
	char label[KEY_LABEL_BYTES];

	if (text.len >= WORD_BYTES && !memcmp(text.p, "0000", 4))
		for (; text.len > 1 && *text.p == '0'; text.len--)
			text.p++;
	if (text.len <= WORD_BYTES || strcmp(name, "key") != 0)
		return scene_excerpt(s, text, WORD_BYTES);
	key_labels_write(s->key_labels, label, text, WORD_BYTES);
	return scene_text(s, "%s", label);
}

static const char *summarize(struct scene *s, struct wire_value command)
{
	struct wire_value first;
	struct wire_walk walk;
	struct fieldset f;

	fieldset_parse(&f, command.json);
	if (fieldset_has_type(&f, "write"))
		return scene_text(s, "%s=%s", word(s, &f, "key"), word(s, &f, "value"));
	if (fieldset_has_type(&f, "noop"))
		return scene_text(s, "no-op");
	if (fieldset_has_type(&f, "batch") && fieldset_has(&f, "count"))
		return scene_text(s, "%ju writes", (uintmax_t)fieldset_number(&f, "count"));
	if (fieldset_has(&f, "type") && fieldset_has(&f, "key"))
		return scene_text(s, "%s %s", word(s, &f, "type"), word(s, &f, "key"));
	if (fieldset_has(&f, "type"))
		return word(s, &f, "type");
	/* A version mark is an array that starts with its name. */
	if (wire_walk_init(&walk, command.json) && wire_walk_next(&walk, &first))
		command = first;
	return scene_excerpt(s, fieldset_unquote(command), WORD_BYTES);
}

struct command ledger_parse_command(struct scene *s, struct wire_value json)
{
	if (json.kind == WIRE_ABSENT)
		return (struct command){};
	return (struct command){
		.summary = summarize(s, json),
		.excerpt = scene_excerpt(s, json.json, EXCERPT_BYTES),
		.hash = trace_link_hash((struct trace_link){ .src = json.json }),
	};
}
