/* The names of types and shapes, the rules of names of nodes, numbers as text, and errors. */
#include "lib/format/plan/inside.h"
#include "lib/base/cli/opt.h"
#include "lib/base/json/text.h"
#include "lib/core/kit/digits.h"

#include <ctype.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum {
	NUMBER_BYTES_MAX = 40,
	DIGITS_MAX = 17,                /* that tell any two doubles apart */
};

const char *const plan_kind_name[PLAN_TYPES + 1] = {
	[FAULT_ORDER_LINK] = "link", [FAULT_ORDER_PARTITION] = "partition", [FAULT_ORDER_ISOLATE] = "isolate",
	[FAULT_ORDER_HEAL] = "heal", [FAULT_ORDER_CRASH] = "crash", [FAULT_ORDER_RESTART] = "restart",
	[FAULT_ORDER_PAUSE] = "pause", [FAULT_ORDER_RESUME] = "resume", [FAULT_ORDER_SKEW] = "skew",
	[FAULT_ORDER_CALM] = "calm", [FAULT_ORDER_DISK] = "disk", [FAULT_ORDER_DAMAGE] = "damage", [FAULT_ORDER_STALL] = "stall",
	[PLAN_KILL] = "kill",
};

const char *const plan_shape_name[FAULT_SHAPES + 1] = {
	[FAULT_GROUPS] = "groups", [FAULT_HALVES] = "halves", [FAULT_MAJORITY] = "majority",
	[FAULT_MINORITY_THIRD] = "minority-third", [FAULT_ONE] = "one", [FAULT_RING] = "ring", [FAULT_BRIDGE] = "bridge",
};

/* --- Pieces --- */

struct wire_text piece_cut(struct wire_text *rest, char c)
{
	const char *at = rest->len ? memchr(rest->p, c, rest->len) : NULL;
	struct wire_text first = *rest;

	if (!at) {
		*rest = (struct wire_text){ .p = NULL };
		return first;
	}
	first.len = (size_t)(at - first.p);
	*rest = (struct wire_text){ .p = at + 1, .len = rest->len - first.len - 1 };
	return first;
}

/* --- Errors --- */

int plan_wrong(struct plan_error *e, const char *fmt, ...)
{
	size_t len = sizeof(e->why) - 1;
	va_list ap;

	va_start(ap, fmt);
	if (vsnprintf(e->why, sizeof(e->why), fmt, ap) > (int)len)
		e->why[utf8_trim(e->why, len)] = '\0';
	va_end(ap);
	return -1;
}

bool plan_suggest(struct plan_error *e, struct wire_text typed, const char *const *words)
{
	char text[SHOWN_BYTES_MAX + 1];
	size_t len = strlen(e->why);
	const char *near;

	snprintf(text, sizeof(text), "%.*s", SHOWN(typed));
	near = typed.len < sizeof(text) ? opt_near(text, words) : NULL;
	if (near)
		snprintf(e->why + len, sizeof(e->why) - len, ": " PLAN_SUGGESTION, near);
	return near;
}

/* --- Numbers --- */

bool plan_number(struct wire_text piece, double *number)
{
	char text[NUMBER_BYTES_MAX + 1], *end;

	if (!piece.len || piece.len > NUMBER_BYTES_MAX || *piece.p == '-')
		return false;
	snprintf(text, sizeof(text), "%.*s", (int)piece.len, piece.p);
	*number = strtod(text, &end);
	/* strtod also takes white space, '+', hexadecimal digits, "inf" and "nan". */
	return strspn(text, "0123456789.eE-") == piece.len && !*end;
}

struct plan_text plan_number_text(double number)
{
	struct plan_text text;

	for (int n = 1; n <= DIGITS_MAX; n++) {
		snprintf(text.s, sizeof(text.s), "%.*g", n, number);
		/* 1000 is better than 1e+03. */
		if (strtod(text.s, NULL) == number && !strchr(text.s, '+'))
			break;
	}
	return text;
}

int plan_duration(const char *text, size_t len, uint64_t *ns)
{
	return duration_read(text, len, ns) && *ns <= PLAN_NS_MAX ? 0 : -1;
}

bool plan_is_duration(struct wire_text text)
{
	uint64_t ns;

	while (text.len > 1 && isdigit((unsigned char)text.p[0]) && isdigit((unsigned char)text.p[1]))
		text = (struct wire_text){ text.p + 1, text.len - 1 };
	return duration_read(text.p, text.len, &ns);
}

const char *plan_duration_rule(struct wire_text text)
{
	return plan_is_duration(text) ? LIMIT_TIME : "must be a time, as 500ms or 2s";
}

bool plan_offset(struct wire_text text, int64_t *ns)
{
	bool minus = text.len && *text.p == '-';
	uint64_t span;

	if (plan_duration(text.p + minus, text.len - minus, &span))
		return false;
	*ns = minus ? -(int64_t)span : (int64_t)span;
	return true;
}

struct plan_text plan_time_text(uint64_t ns)
{
	struct plan_text text;

	duration_write(text.s, ns);
	return text;
}

/* --- Types and shapes --- */

/* The word's index, or -1 and the near miss. */
static int find(struct wire_text word, const char *what, const char *const *words, struct plan_error *e)
{
	for (int i = 0; words[i]; i++)
		if (wire_text_is(word, words[i]))
			return i;
	plan_wrong(e, "%s '%.*s' is unknown", what, SHOWN(word));
	plan_suggest(e, word, words);
	return -1;
}

int plan_kind(struct wire_text word, struct fault_order *o, struct plan_error *e)
{
	int i = find(word, "type", plan_kind_name, e);

	if (i < 0)
		return -1;
	o->kills = i == PLAN_KILL;
	o->kind = o->kills ? FAULT_ORDER_CRASH : (enum fault_kind)i;
	return 0;
}

const char *plan_type_of(const struct fault_order *o)
{
	return plan_kind_name[o->kind == FAULT_ORDER_CRASH && o->kills ? PLAN_KILL : (int)o->kind];
}

bool plan_type(const char *type, size_t len)
{
	for (int i = 0; i < PLAN_TYPES; i++)
		if (wire_text_is((struct wire_text){ type, len }, plan_kind_name[i]))
			return true;
	return false;
}

/* GROUPS is no word of its own: it is what groups make. */
int plan_shape(struct wire_text word, enum fault_shape *shape, struct plan_error *e)
{
	int i = find(word, "shape", plan_shape_name + 1, e);

	if (i >= 0)
		*shape = (enum fault_shape)(i + 1);
	return i < 0 ? -1 : 0;
}

/* --- Names --- */

static bool name_right(struct wire_text name)
{
	if (!name.len || name.len > WIRE_NAME_BYTES_MAX || wire_text_is(name, "net"))
		return false;
	for (size_t i = 0; i < name.len; i++) {
		char c = name.p[i];

		if (!((c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || (c && strchr("._:-@", c))))
			return false;
	}
	return true;
}

bool plan_node_right(struct wire_text word)
{
	const char *end = word.p + word.len;
	uint64_t count;

	if (name_right(word) || wire_text_is(word, "*") || wire_text_is(word, "?"))
		return true;
	return word.len >= 2 && *word.p == '?' && word.p[1] != '0' && digits_read(word.p + 1, end, &count) == end &&
	       count <= FAULT_NODES_MAX;
}

static const char name_limit[] = "a name must be at most 64 bytes long";
_Static_assert(WIRE_NAME_BYTES_MAX == 64 && FAULT_NODES_MAX == 2112, "the messages state these limits");

const char *plan_node_limit(struct wire_text word)
{
	size_t end = 1;

	while (end < word.len && isdigit((unsigned char)word.p[end]))
		end++;
	if (end > 1 && end == word.len && *word.p == '?' && !plan_node_right(word))
		return "the count after '?' must be from 1 to 2112";
	return word.len > WIRE_NAME_BYTES_MAX ? name_limit : NULL;
}

/* A name of any client's too; but nothing that would make a pattern be read in two ways. */
static bool end_right(struct wire_text end)
{
	if (!end.len || end.len > WIRE_NAME_BYTES_MAX || !json_utf8(end.p, end.len))
		return false;
	for (size_t i = 0; i < end.len; i++)
		if ((unsigned char)end.p[i] <= ' ' || end.p[i] == 0x7f || strchr("<>,|=", end.p[i]))
			return false;
	return true;
}

int plan_pattern(struct wire_text link, struct plan_error *e)
{
	struct wire_text to = link, from = piece_cut(&to, '>');

	if (to.p && from.len && from.p[from.len - 1] == '<')
		from.len--;
	if (to.p && (from.len > WIRE_NAME_BYTES_MAX || to.len > WIRE_NAME_BYTES_MAX))
		return plan_wrong(e, "link '%.*s': %s", SHOWN(link), name_limit);
	if (!to.p || !end_right(from) || !end_right(to))
		return plan_wrong(e, "link '%.*s': must be FROM>TO or A<>B, as n1>n2 or client<>n*", SHOWN(link));
	return 0;
}
