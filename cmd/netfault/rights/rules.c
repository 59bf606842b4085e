/* rules: see rules.h. */
#include "cmd/netfault/rights/rules.h"
#include "lib/base/clock.h"
#include "lib/base/err.h"
#include "lib/base/json/canon.h"
#include "lib/base/stable_sort.h"
#include "cmd/netfault/rights/client_name.h"
#include "cmd/netfault/rights/misread.h"

#include <ctype.h>
#include <endian.h>
#include <errno.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>

enum { DATABASES = 16, SHOWN_STEM_BYTES = 80, SHOWN_GRANTS_BYTES = 200 };

#define EXPECTED "expected 'allow CLIENT read KEYS' or 'allow CLIENT write KEYS'"

/* As in cmd/kv-redis/data/encoding.h. */
#define DATABASE_STEM "[\"db\","
#define BINARY_STEM "{\"base64\":\""

static struct wire_text stem_of(const struct rule *rule)
{
	return (struct wire_text){ rule->stem.len ? rule->stem.at : "", rule->stem.len };
}

static int compare_texts(struct wire_text a, struct wire_text b)
{
	int order = memcmp(a.p, b.p, a.len < b.len ? a.len : b.len);

	return order ? order : (a.len > b.len) - (a.len < b.len);
}

/* The eight bytes from this offset on, padded with zeros, as a number that sorts as they do. */
static uint64_t head_of(struct wire_text text, size_t offset)
{
	uint64_t bytes = 0;

	if (offset < text.len)
		memcpy(&bytes, text.p + offset, earlier(text.len - offset, sizeof(bytes)));
	return be64toh(bytes);
}

/* --- Parsing --- */

/* Returns an empty word at the end of the line, and at a comment.  A word that starts with a quote may contain spaces. */
static struct wire_text next_word(struct wire_walk *line)
{
	const char *start;

	while (line->p < line->end && isspace((unsigned char)*line->p))
		line->p++;
	if (WIRE_TAKE(line, "#"))
		line->p = line->end;
	start = line->p;
	if (WIRE_TAKE(line, "\""))
		while (line->p < line->end && *line->p != '"')
			if (!WIRE_TAKE(line, "\\\\") && !WIRE_TAKE(line, "\\\""))
				line->p++;
	while (line->p < line->end && !isspace((unsigned char)*line->p))
		line->p++;
	return (struct wire_text){ start, (size_t)(line->p - start) };
}

static void add_stem(struct rules *rules, const struct rule *line, struct wire_text stem)
{
	for (enum right right = RIGHT_READ; right <= line->right; right++) {
		struct rule rule = *line;

		rule.right = right;
		if (stem.len)
			buf_add(&rule.stem, stem.p, stem.len);
		MUST_RESERVE(rules->at, rules->room, rules->count + 1);
		rules->at[rules->count++] = rule;
	}
}

static const char *add_database(struct rules *rules, const struct rule *line, struct wire_text word)
{
	struct wire_walk digits = { word.p, word.p + word.len };
	char stem[32];
	uint64_t number;

	if (!wire_take_u64(&digits, &number) || !wire_walk_ended(&digits) || number >= DATABASES)
		return misread_is_list(word) ? "a rule cannot have a list of databases: write one line per database" :
		       "'database' needs a number from 0 to 15";
	if (number) {
		snprintf(stem, sizeof(stem), DATABASE_STEM "%u,", (unsigned)number);
		add_stem(rules, line, wire_text_of(stem));
	} else {
		add_stem(rules, line, wire_text_of("\""));
		add_stem(rules, line, wire_text_of(BINARY_STEM));
	}
	return nullptr;
}

/* Appends the prefix as a canonical JSON string. */
static const char *quote_prefix(struct buf *json, struct wire_text word)
{
	struct json_scan why;

	if (*word.p == '"') {
		if (wire_alone(word.p, word.len, &why).kind != WIRE_STRING)
			return misread_is_list(word) ? "a quoted prefix must be one JSON string, not a list: write one line per prefix" :
			       "a quoted prefix must be one JSON string";
		canon_add(json, word);
		return word.len > 2 ? nullptr : "the prefix is empty: write * for all keys";
	}
	if (wire_text_is(word, "'*'") || wire_text_is(word, "\u201c*\u201d") || wire_text_is(word, "\u2018*\u2019"))
		return "write * without quotes for all keys";
	if (*word.p == '\'' || wire_text_starts(word, wire_text_of("\u201c")) || wire_text_starts(word, wire_text_of("\u2018")))
		return "quote a prefix with plain double quotes";
	if (memchr(word.p, '*', word.len))
		return "a prefix is not a pattern: remove the *, or write \\u002a in double quotes to match an asterisk";
	if (!json_utf8(word.p, word.len) || memchr(word.p, '\0', word.len))
		return "the prefix is not UTF-8 text";
	wire_put_string(json, word.p, word.len);
	return nullptr;
}

static const char *add_keys(struct rules *rules, const struct rule *rule, struct wire_walk *line, const char **warning)
{
	struct wire_text word = next_word(line);
	struct buf json = {};
	const char *fault;

	if (!word.len)
		return "the keys are missing: add a prefix, 'database N', or * for all keys";
	if (wire_text_is(word, "database"))
		return add_database(rules, rule, next_word(line));
	if (wire_text_is(word, "*")) {
		add_stem(rules, rule, wire_text_of(""));
		return nullptr;
	}
	fault = quote_prefix(&json, word);
	if (!fault) {
		add_stem(rules, rule, (struct wire_text){ json.at, json.len - 1 });
		*warning = misread_prefix(word);
	}
	buf_release(&json);
	return fault;
}

static bool is_right(struct wire_text word)
{
	return wire_text_is(word, "read") || wire_text_is(word, "write");
}

/* Explains a line whose second and third words are not a client and a right.  Returns nullptr if only the name is wrong. */
static const char *explain_words(struct wire_text client, struct wire_text right, struct wire_text next)
{
	if (wire_text_is(client, "allow") && !is_right(right))
		return "'allow' is in the place of the client's name: remove that word";
	if (misread_is_list(client) || (!is_right(client) && !is_right(right) && !misread_is_list(right) && is_right(next)))
		return "a rule cannot have a list of clients: write one line per client";
	if (misread_is_list(right))
		return "a rule cannot have a list of clients or rights: write one line per client, with 'write' for both rights";
	if (!is_right(right))
		return EXPECTED;
	if (memchr(client.p, '*', client.len))
		return "a client's name is not a pattern, so it cannot contain a *: write one line per client";
	return nullptr;
}

static const char *parse_line(struct rules *rules, struct wire_walk line, const char **warning)
{
	struct wire_text keyword = next_word(&line), client = next_word(&line), right = next_word(&line);
	struct rule rule = { .right = wire_text_is(right, "write") ? RIGHT_WRITE : RIGHT_READ };
	const char *fault = client_name_parse(client, rule.client);

	if (!keyword.len)
		return nullptr;
	if (!wire_text_is(keyword, "allow"))
		return EXPECTED;
	if (!is_right(right) || fault) {
		const char *cause = explain_words(client, right, next_word(&line));

		return cause ? cause : fault;
	}
	fault = add_keys(rules, &rule, &line, warning);
	if (!fault && next_word(&line).len)
		return "text follows the keys: write one line per prefix, and put a prefix with spaces in double quotes";
	return fault;
}

/* An invisible character explains an invalid line better than the fault that it causes. */
static const char *first_cause(struct wire_walk line, const char *fault)
{
	for (struct wire_text word; (word = next_word(&line)).len;) {
		const char *hidden = misread_invisible(word);

		if (hidden)
			return hidden;
	}
	return fault;
}

static int compare_holders(const struct rule *a, const struct rule *b)
{
	int order = strcmp(a->client, b->client);

	return order ? order : (int)a->right - (int)b->right;
}

static int compare_rules(const void *a, const void *b)
{
	int order = compare_holders(a, b);

	return order ? order : compare_texts(stem_of(a), stem_of(b));
}

/* Sorts the rules, and removes those that a shorter stem implies. */
static void normalize(struct rules *rules)
{
	size_t kept = 1;

	stable_sort(rules->at, rules->count, sizeof(*rules->at), compare_rules);
	for (struct rule *rule = rules->at + 1; rule < rules->at + rules->count; rule++) {
		const struct rule *last = &rules->at[kept - 1];

		if (!compare_holders(last, rule) && wire_text_starts(stem_of(rule), stem_of(last)))
			buf_release(&rule->stem);
		else
			rules->at[kept++] = *rule;
	}
	rules->count = kept;
}

/* The stems are sorted, so all share what the first and the last share.  Neither of the two starts with the other. */
static void set_heads(struct rule *first, struct rule *last)
{
	while (first != last && first->stem.at[first->shared] == last->stem.at[first->shared])
		first->shared++;
	for (struct rule *rule = first; rule <= last; rule++)
		rule->head = head_of(stem_of(rule), first->shared);
}

static void prepare_search(struct rules *rules)
{
	for (size_t first = 0, next = 1; next <= rules->count; next++) {
		if (next < rules->count && !compare_holders(&rules->at[first], &rules->at[next]))
			continue;
		set_heads(&rules->at[first], &rules->at[next - 1]);
		first = next;
	}
}

/* Logs the warnings if the text is from a file with this path. */
static const char *parse(struct rules *rules, struct wire_text text, size_t *line_number, const char *path)
{
	struct wire_walk rest = { text.p, text.p + text.len };

	*rules = (struct rules){};
	(void)WIRE_TAKE(&rest, "\xef\xbb\xbf");
	for (*line_number = 1; !wire_walk_ended(&rest); ++*line_number) {
		const char *start = rest.p, *fault, *warning = nullptr;

		/* A comment must not hide the lines after a lone CR. */
		while (rest.p < rest.end && *rest.p != '\n' && *rest.p != '\r')
			rest.p++;
		fault = parse_line(rules, (struct wire_walk){ start, rest.p }, &warning);
		if (fault)
			return first_cause((struct wire_walk){ start, rest.p }, fault);
		if (warning && path)
			warn("%s:%zu: %s", path, *line_number, warning);
		(void)WIRE_TAKE(&rest, "\r");
		(void)WIRE_TAKE(&rest, "\n");
	}
	if (rules->count)
		normalize(rules);
	prepare_search(rules);
	return nullptr;
}

const char *rules_parse(struct rules *rules, struct wire_text text, size_t *line_number)
{
	return parse(rules, text, line_number, nullptr);
}

/* Returns nullptr, or the cause of a failure. */
static const char *read_file(struct buf *text, const char *path)
{
	FILE *file = fopen(path, "re");
	const char *fault = nullptr;

	if (!file)
		return strerror(errno);
	text->len = fread(buf_room(text, RULES_BYTES_MAX + 1), 1, RULES_BYTES_MAX + 1, file);
	if (ferror(file))
		fault = strerror(errno);
	else if (text->len > RULES_BYTES_MAX)
		fault = "the limit for rules is 4 MiB";
	fclose(file);
	return fault;
}

const char *rules_load(struct rules *rules, const char *path)
{
	static char message[1024];
	struct rules parsed = {};
	struct buf text = {};
	const char *fault = read_file(&text, path);
	size_t line_number;

	if (fault)
		snprintf(message, sizeof(message), "cannot read '%s': %s", path, fault);
	else if ((fault = parse(&parsed, (struct wire_text){ text.at, text.len }, &line_number, path)))
		snprintf(message, sizeof(message), "%s:%zu: %s", path, line_number, fault);
	buf_release(&text);
	if (fault) {
		rules_release(&parsed);
		return message;
	}
	rules_release(rules);
	*rules = parsed;
	return nullptr;
}

void rules_release(struct rules *rules)
{
	for (size_t i = 0; i < rules->count; i++)
		buf_release(&rules->at[i].stem);
	free(rules->at);
	*rules = (struct rules){};
}

/* --- Queries --- */

uint32_t rules_checksum(const struct rule *first, size_t count)
{
	unsigned char digest[crypto_generichash_BYTES];
	struct buf text = {};

	if (!count)
		return 0;
	for (const struct rule *rule = first; rule < first + count; rule++)
		buf_printf(&text, "%s %d %.*s\n", rule->client, rule->right, (int)rule->stem.len, stem_of(rule).p);
	crypto_generichash(digest, sizeof(digest), (const unsigned char *)text.at, text.len, nullptr, 0);
	buf_release(&text);
	return (uint32_t)digest[0] << 24 | (uint32_t)digest[1] << 16 | (uint32_t)digest[2] << 8 | digest[3] | 1;
}

size_t rules_writers(const struct rules *rules)
{
	const char *last = "";
	size_t count = 0;

	for (size_t i = 0; i < rules->count; i++) {
		if (rules->at[i].right == RIGHT_WRITE && strcmp(rules->at[i].client, last) != 0) {
			last = rules->at[i].client;
			count++;
		}
	}
	return count;
}

void rules_respell(const struct rules *rules, char *client)
{
	/* In the sorted rules, the spelling in lower case is the last one. */
	for (size_t i = rules->count; i--;) {
		if (!strcasecmp(rules->at[i].client, client)) {
			memcpy(client, rules->at[i].client, strlen(client));
			return;
		}
	}
}

struct grants rules_of(const struct rules *rules, const char *client)
{
	struct grants grants = {};

	for (size_t i = 0; i < rules->count; i++) {
		const struct rule *rule = &rules->at[i];

		if (!strcmp(rule->client, client) && !grants.count[rule->right]++)
			grants.first[rule->right] = rule;
	}
	return grants;
}

/* No stem starts with another, so only the last stem up to the text can match.  The last comparison alone grants the right. */
bool grants_cover(const struct grants *grants, enum right right, struct wire_text text)
{
	const struct rule *low = grants->first[right];
	size_t count = grants->count[right];
	uint64_t head = count > 1 ? head_of(text, low->shared) : 0;

	while (count > 1) {
		size_t half = count / 2;
		bool is_after = head == low[half].head ? compare_texts(text, stem_of(&low[half])) >= 0 : head > low[half].head;

		low += half * is_after;
		count -= half;
	}
	return count && wire_text_starts(text, stem_of(low));
}

void rules_describe_stem(struct buf *out, struct wire_text stem)
{
	struct wire_walk rest = { stem.p, stem.p + stem.len };
	uint64_t database;

	if (!stem.len) {
		buf_puts(out, "all keys");
	} else if (wire_text_is(stem, "\"")) {
		buf_puts(out, "database 0");
	} else if (WIRE_TAKE(&rest, DATABASE_STEM) && wire_take_u64(&rest, &database)) {
		buf_printf(out, "database %ju", (uintmax_t)database);
	} else {
		buf_puts(out, json_excerpt(stem.p, stem.len, SHOWN_STEM_BYTES).s);
		buf_putc(out, '"');
	}
}

void grants_describe(const struct grants *grants, enum right right, struct buf *out)
{
	size_t start = out->len, count = grants->count[right];

	if (!count)
		buf_puts(out, "nothing");
	for (size_t i = 0; i < count; i++) {
		struct wire_text stem = stem_of(&grants->first[right][i]);

		if (wire_text_is(stem, BINARY_STEM))
			continue;
		if (out->len - start > SHOWN_GRANTS_BYTES) {
			buf_printf(out, " and %zu more", count - i);
			return;
		}
		buf_puts(out, i ? ", " : "");
		rules_describe_stem(out, stem);
	}
}
