/* yaml_tree: see yaml_tree.h */
#include "cmd/hashring/config/yaml_tree.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <yaml.h>

#include "lib/base/err.h"
#include "lib/core/ring/hash.h"

enum {
	ANCHORS_MAX = 100000,
	TAG_DIRECTIVES_MAX = 64,        /* libyaml compares each %TAG with all earlier ones */
	TEXT_BLOCK_BYTES = 1 << 16,
	REPAIR_BYTES_MAX = 1 << 20,
};

struct anchor {
	const char *name;
	uint32_t value;                 /* its position */
	uint32_t bytes, height;         /* of the scalars and collections inside */
};

/* A collection whose end has not been read. */
struct open {
	struct anchor anchor;           /* name nullptr: none */
	size_t bytes_before;
};

struct builder {
	struct yaml_tree *tree;
	struct nodes_fault *fault;
	uint32_t values, values_room;
	size_t bytes;
	char *block;                    /* unused room for texts */
	size_t block_left;
	struct open open[YAML_TREE_DEPTH_MAX + 1];
	uint32_t depth;
	struct anchor *anchor;
	uint32_t anchors, anchors_room;
	struct index anchor_index;
};

static const char *copy_text(struct builder *b, const void *text, size_t len)
{
	char *copy;

	if (len >= b->block_left) {
		b->block_left = len + TEXT_BLOCK_BYTES;
		if (!MEMORY_NEW(&b->tree->memory, b->block, b->block_left))
			die_of_memory(b->block_left);
	}
	copy = memcpy(b->block, text, len);
	b->block += len + 1;
	b->block_left -= len + 1;
	return copy;
}

static int count_bytes(struct builder *b, size_t bytes)
{
	b->bytes += bytes;
	if (b->bytes <= YAML_TREE_BYTES_MAX)
		return 0;
	return nodes_fail(b->fault, "the YAML has more than %d MiB of text when its aliases are expanded",
			  YAML_TREE_BYTES_MAX >> 20);
}

static int fail_values(struct nodes_fault *f)
{
	return nodes_fail(f, "the YAML has more than %d keys and values when its aliases are expanded: "
			  "remove the parts that are not needed", YAML_TREE_VALUES_MAX);
}

/* Makes room for `values` more values, which are nested `height` levels deep. */
static int reserve(struct builder *b, uint32_t values, uint32_t height)
{
	struct anchor *parent = &b->open[b->depth].anchor;

	if (b->values + values > YAML_TREE_VALUES_MAX)
		return fail_values(b->fault);
	if (b->depth + height > YAML_TREE_DEPTH_MAX)
		return nodes_fail(b->fault, "the YAML is nested more than %d levels deep", YAML_TREE_DEPTH_MAX);
	if (parent->height < height + 1)
		parent->height = height + 1;
	MUST_RESERVE(b->tree->root, b->values_room, b->values + values);
	return 0;
}

static uint64_t anchor_hash(const char *name)
{
	static const uint8_t key[16];

	return siphash(key, name, strlen(name));
}

static struct anchor *find_anchor(const struct builder *b, const char *name)
{
	uint32_t at;

	for (struct index_probe p = index_probe(&b->anchor_index, anchor_hash(name)); index_next(&p, &at); )
		if (!strcmp(b->anchor[at].name, name))
			return &b->anchor[at];
	return nullptr;
}

/* An anchor is defined when its value is complete, so an alias cannot form a cycle. */
static int define_anchor(struct builder *b, struct anchor anchor)
{
	struct anchor *earlier = anchor.name ? find_anchor(b, anchor.name) : nullptr;

	if (earlier)
		*earlier = anchor;
	if (earlier || !anchor.name)
		return 0;
	if (b->anchors == ANCHORS_MAX)
		return nodes_fail(b->fault, "the YAML has more than %d anchors", ANCHORS_MAX);
	MUST_RESERVE(b->anchor, b->anchors_room, b->anchors + 1);
	if (!index_add(&b->anchor_index, &b->tree->memory, anchor_hash(anchor.name), b->anchors))
		die_of_memory(sizeof *b->anchor_index.slots * b->anchors);
	b->anchor[b->anchors++] = anchor;
	return 0;
}

static const char *copy_name(struct builder *b, const yaml_char_t *name)
{
	return name ? copy_text(b, name, strlen((const char *)name)) : nullptr;
}

/* Tags count as text, because libyaml copies the prefix of a %TAG directive into each of them. */
static size_t tag_bytes(const yaml_char_t *tag)
{
	return tag ? strlen((const char *)tag) : 0;
}

static int add_scalar(struct builder *b, const yaml_event_t *e)
{
	const char *tag = (const char *)e->data.scalar.tag;
	size_t len = e->data.scalar.length;
	uint32_t at = b->values;

	if (reserve(b, 1, 0) || count_bytes(b, len + tag_bytes(e->data.scalar.tag)))
		return -1;
	b->tree->root[b->values++] = (struct yaml_value){
		.text = copy_text(b, e->data.scalar.value, len), .len = (uint32_t)len, .line = b->fault->line,
		.kind = YAML_SCALAR, .plain = e->data.scalar.style == YAML_PLAIN_SCALAR_STYLE,
		.ignored = tag && !strcmp(tag, "!ignore"),
	};
	return define_anchor(b, (struct anchor){ copy_name(b, e->data.scalar.anchor), at, (uint32_t)len, 0 });
}

static int add_alias(struct builder *b, const char *name)
{
	const struct anchor *anchor = find_anchor(b, name);
	const struct yaml_value *value;
	uint32_t n;

	b->tree->invalid = !anchor;
	if (!anchor)
		return nodes_fail(b->fault, "invalid YAML: the alias '*%.100s' does not refer to an earlier value", name);
	value = &b->tree->root[anchor->value];
	n = (uint32_t)(yaml_after(value) - value);
	if (reserve(b, n, anchor->height) || count_bytes(b, anchor->bytes))
		return -1;
	memcpy(&b->tree->root[b->values], &b->tree->root[anchor->value], n * sizeof *value);
	b->values += n;
	return 0;
}

static int open_collection(struct builder *b, enum yaml_kind kind, const yaml_char_t *anchor, const yaml_char_t *tag)
{
	if (reserve(b, 1, 1) || count_bytes(b, tag_bytes(tag)))
		return -1;
	b->open[++b->depth] = (struct open){ { copy_name(b, anchor), b->values, 0, 1 }, b->bytes };
	b->tree->root[b->values++] = (struct yaml_value){ .text = "", .line = b->fault->line, .kind = kind };
	return 0;
}

static int close_collection(struct builder *b)
{
	struct open *open = &b->open[b->depth--];

	b->tree->root[open->anchor.value].len = b->values - open->anchor.value - 1;
	open->anchor.bytes = (uint32_t)(b->bytes - open->bytes_before);
	return reserve(b, 0, open->anchor.height) ? -1 : define_anchor(b, open->anchor);
}

static int add_event(struct builder *b, const yaml_event_t *e)
{
	b->fault->line = e->start_mark.line + 1;
	switch (e->type) {
	case YAML_SCALAR_EVENT:
		return add_scalar(b, e);
	case YAML_ALIAS_EVENT:
		return add_alias(b, (const char *)e->data.alias.anchor);
	case YAML_SEQUENCE_START_EVENT:
		return open_collection(b, YAML_SEQUENCE, e->data.sequence_start.anchor, e->data.sequence_start.tag);
	case YAML_MAPPING_START_EVENT:
		return open_collection(b, YAML_MAPPING, e->data.mapping_start.anchor, e->data.mapping_start.tag);
	case YAML_SEQUENCE_END_EVENT:
	case YAML_MAPPING_END_EVENT:
		return close_collection(b);
	default:
		return 0;
	}
}

static int fail_syntax(const yaml_parser_t *parser, const char *text, struct nodes_fault *f)
{
	if (parser->error == YAML_MEMORY_ERROR)
		die(EXIT_SYSTEM, "cannot allocate memory for the YAML parser");
	if (parser->error == YAML_READER_ERROR) {
		f->line = 1;
		for (size_t i = 0; i < parser->problem_offset; i++)
			f->line += text[i] == '\n';
		return nodes_fail(f, "invalid YAML: %s; save the file as UTF-8 text", parser->problem);
	}
	f->line = parser->problem_mark.line + 1;
	if (!parser->context || parser->context_mark.line == parser->problem_mark.line)
		return nodes_fail(f, "invalid YAML in column %zu: %s", parser->problem_mark.column + 1, parser->problem);
	return nodes_fail(f, "invalid YAML in column %zu: %s %s that starts on line %zu", parser->problem_mark.column + 1,
			  parser->problem, parser->context, parser->context_mark.line + 1);
}

static int parse(struct yaml_tree *tree, const char *text, size_t len, struct nodes_fault *f)
{
	struct builder b = { .tree = tree, .fault = f, .values = 1 };
	yaml_parser_t parser;
	bool done = false;
	int rc = 0;

	if (!yaml_parser_initialize(&parser))
		die(EXIT_SYSTEM, "cannot allocate memory for the YAML parser");
	yaml_parser_set_input_string(&parser, (const unsigned char *)text, len);
	MUST_RESERVE(tree->root, b.values_room, 1);
	while (!rc && !done) {
		yaml_event_t event;

		tree->invalid = !yaml_parser_parse(&parser, &event);
		rc = tree->invalid ? fail_syntax(&parser, text, f) : add_event(&b, &event);
		done = event.type == YAML_STREAM_END_EVENT;
		yaml_event_delete(&event);
	}
	*tree->root = (struct yaml_value){ .text = "", .len = b.values - 1, .kind = YAML_SEQUENCE };
	yaml_parser_delete(&parser);
	free(b.anchor);
	return rc;
}

/* Replaces tabs as indentation, unless spaces indent other lines, and bytes in comments that may not be UTF-8. */
static void repair_lines(char *text, size_t len)
{
	const bool only_tabs = !memmem(text, len, "\n ", 2);
	bool indentation = true, comment = false;

	for (size_t i = 0; i < len; i++) {
		if (text[i] == '\n') {
			indentation = true;
			comment = false;
		} else if (text[i] == '\t' && indentation && only_tabs) {
			text[i] = ' ';
		} else if (text[i] == '#' && (indentation || text[i - 1] == ' ' || text[i - 1] == '\t')) {
			comment = true;
		} else if (comment && text[i] & 0x80) {
			text[i] = '?';
		} else if (text[i] != ' ') {
			indentation = false;
		}
	}
}

/* Returns the code of the escape \uXXXX at `p`, or 0. */
static uint32_t escaped_unit(const char *p)
{
	char digits[5] = {};

	memcpy(digits, p + 2, 4);
	return p[0] == '\\' && p[1] == 'u' && strspn(digits, "0123456789abcdefABCDEF") == 4 ? (uint32_t)strtoul(digits, nullptr, 16) : 0;
}

/* JSON escapes a character beyond U+FFFF as a surrogate pair, and YAML as \UXXXXXXXX.  Returns the new length. */
static size_t repair_surrogates(char *text, size_t len)
{
	enum { UNIT_BYTES = 6, PAIR_BYTES = 12 };
	bool escaped = false;
	size_t to = 0;

	for (size_t i = 0; i < len; ) {
		bool room = !escaped && text[i] == '\\' && len - i >= PAIR_BYTES;
		uint32_t high = room ? escaped_unit(text + i) : 0, low = room ? escaped_unit(text + i + UNIT_BYTES) : 0;

		if (high >> 10 == 0xd800 >> 10 && low >> 10 == 0xdc00 >> 10) {
			to += (size_t)snprintf(text + to, PAIR_BYTES, "\\U%08x", 0x10000 + ((high & 0x3ff) << 10 | (low & 0x3ff)));
			i += PAIR_BYTES;
		} else {
			escaped = !escaped && text[i] == '\\';
			text[to++] = text[i++];
		}
	}
	return to;
}

/* Other parsers accept some text that libyaml refuses.  The repairs do not change what that text means. */
static bool parse_repaired(struct yaml_tree *tree, const char *text, size_t len)
{
	char *copy = memcpy(must_malloc(len), text, len);
	struct nodes_fault unused;
	size_t copy_len;
	bool parsed;

	repair_lines(copy, len);
	copy_len = repair_surrogates(copy, len);
	yaml_tree_release(tree);
	parsed = memcmp(copy, text, len) != 0 && !parse(tree, copy, copy_len, &unused);
	free(copy);
	return parsed;
}

static size_t count_tag_directives(const char *at, const char *end)
{
	size_t n = 0;

	for (; (at = memmem(at, (size_t)(end - at), "%TAG", 4)); at += 4)
		n++;
	return n;
}

/* Counts punctuation, which finds most oversized files many times faster than libyaml can. */
static bool has_too_many_values(const char *text, size_t len)
{
	size_t pairs = 0, commas = 0, dashes = 0;

	for (size_t i = 1; i + 1 < len; i++) {
		bool before_space = text[i + 1] == ' ' || text[i + 1] == '\n' || text[i + 1] == '\r';

		pairs += text[i] == ':' && (before_space || text[i - 1] == '"');
		dashes += text[i] == '-' && before_space;
		commas += text[i] == ',';
		if (2 * pairs + dashes > YAML_TREE_VALUES_MAX || commas > YAML_TREE_VALUES_MAX)
			return true;
	}
	return false;
}

int yaml_tree_parse(struct yaml_tree *tree, const char *text, size_t len, struct nodes_fault *f)
{
	*tree = (struct yaml_tree){};
	f->line = 0;
	if (len > YAML_TREE_BYTES_MAX)
		return nodes_fail(f, "the YAML is larger than %d MiB: remove the parts that are not needed",
				  YAML_TREE_BYTES_MAX >> 20);
	if (count_tag_directives(text, text + len) > TAG_DIRECTIVES_MAX)
		return nodes_fail(f, "the YAML has more than %d %%TAG directives", TAG_DIRECTIVES_MAX);
	if (has_too_many_values(text, len))
		return fail_values(f);
	if (parse(tree, text, len, f) && (!tree->invalid || len > REPAIR_BYTES_MAX || !parse_repaired(tree, text, len)))
		return -1;
	f->line = 0;
	return 0;
}

void yaml_tree_release(struct yaml_tree *tree)
{
	free(tree->root);
	memory_release(&tree->memory);
	tree->root = nullptr;
}

bool yaml_equals(const struct yaml_value *key, const char *name)
{
	return wire_text_is(yaml_text(key), name);
}

static bool is_null(const struct yaml_value *v)
{
	return v->plain && (!v->len || yaml_equals(v, "~") || yaml_equals(v, "null") || yaml_equals(v, "Null") ||
			    yaml_equals(v, "NULL"));
}

/*
 * Merged mappings lie inside the mapping, in their order of precedence.  `pending` holds the unsearched rest of each
 * merge key's value, so the search needs no recursion.
 */
const struct yaml_value *yaml_find(const struct yaml_value *mapping, const char *name, yaml_match *matches)
{
	struct { const struct yaml_value *at, *end; } pending[YAML_TREE_DEPTH_MAX + 1];
	size_t depth = 0;

	while (yaml_is(mapping, YAML_MAPPING)) {
		const struct yaml_value *found = nullptr, *merged = nullptr;

		YAML_EACH_KEY(key, mapping) {
			if (!key->ignored && matches(key, name))
				found = yaml_after(key);
			else if (key->plain && key->len == 2 && yaml_equals(key, "<<"))
				merged = yaml_after(key);
		}
		if (found)
			return is_null(found) ? nullptr : found;
		if (merged) {
			pending[depth].at = merged + (merged->kind == YAML_SEQUENCE);
			pending[depth++].end = yaml_after(merged);
		}
		while (depth && pending[depth - 1].at == pending[depth - 1].end)
			depth--;
		if (!depth)
			break;
		mapping = pending[depth - 1].at;
		pending[depth - 1].at = yaml_after(mapping);
	}
	return nullptr;
}

static bool is_space(char c)
{
	return c == ' ' || c == '\t' || c == '\r';
}

bool yaml_next_line(struct yaml_line *line)
{
	while (line->next < line->end) {
		const char *start = line->next, *stop = memchr(start, '\n', (size_t)(line->end - start)), *p;

		line->next = stop ? stop + 1 : line->end;
		line->number++;
		if (!stop)
			stop = line->end;
		while (start < stop && is_space(*start))
			start++;
		for (p = start; p < stop && (*p != '#' || (p > start && !is_space(p[-1]))); p++)
			;
		while (p > start && is_space(p[-1]))
			p--;
		line->text = (struct wire_text){ start, (size_t)(p - start) };
		if (p > start)
			return true;
	}
	return false;
}

bool yaml_starts_mapping(struct wire_text line)
{
	const char *colon = memchr(line.p, ':', line.len), *end = line.p + line.len;

	/* A key may contain colons.  An IPv6 address may end in two. */
	if (line.len > 2 && end[-1] == ':' && end[-2] != ':' && !memchr(line.p, ' ', line.len))
		return true;
	return *line.p == '%' || (colon && (colon + 1 == end || is_space(colon[1])));
}
