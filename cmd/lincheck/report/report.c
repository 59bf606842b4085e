/* What came out, in words and as JSON. */
#include "lib/base/err.h"
#include "lib/base/visible.h"
#include "cmd/lincheck/report/kind.h"
#include "cmd/lincheck/report/why.h"
#include "lib/base/json/text.h"
#include "lib/base/json/wire.h"

#include <stdlib.h>
#include <string.h>

enum { LISTED = 40, LINES_BYTES = 48 };         /* operations of a contradiction that are listed for people */

static const char *const lack_text[] = {
	"", "timed out", "out of memory", "too many orders to try",
};
static const char *const lack_name[] = { "", "time", "memory", "orders" };
static const char *const verdict_name[] = { "yes", "no", "unknown" };

static const char *property(const struct judge_source *s, const struct judgement *j)
{
	return kind_of(s->history)->property[j->level];
}

/* After a no, is there a weaker level that it may still have? */
static bool has_weaker(const struct judge_source *s, const struct judgement *j)
{
	return j->verdict == JUDGE_NO && j->level == JUDGE_STRICT && !kind_of(s->history)->by_key;
}

/* --- For people --- */

static void tell_source(FILE *out, const struct judge_source *s)
{
	if (!s->name)
		return;
	visible_print(out, s->name, strlen(s->name));
	fputs(": ", out);
}

/* Lines and process in columns. */
static void tell_member(FILE *out, const struct judge_source *s, uint32_t key, uint32_t member)
{
	char lines[LINES_BYTES];
	struct operation d;

	kind_of(s->history)->operation(&d, s->history, key, member);
	if (d.returned == LIN_NEVER)
		snprintf(lines, sizeof(lines), "%ju-", (uintmax_t)d.called);
	else if (d.returned == d.called)
		snprintf(lines, sizeof(lines), "%ju", (uintmax_t)d.called);
	else
		snprintf(lines, sizeof(lines), "%ju-%ju", (uintmax_t)d.called, (uintmax_t)d.returned);
	fprintf(out, "  %-12s client %-4s ", lines, d.process);
	for (const char *c = d.words.at; *c; c++)
		fputs(*c == '\n' ? ", " : (const char[]){ *c, 0 }, out);
	putc('\n', out);
	operation_release(&d);
}

static void tell_contradiction(FILE *out, const struct judge_source *s, const struct judgement *j, const struct judge_contradiction *c)
{
	uint32_t count;
	const uint32_t *told = why_listed(c, &count);
	struct buf head = { 0 };

	if (kind_of(s->history)->by_key)
		operation_put_key(&head, s->history, c->key, "key ");
	buf_puts(&head, head.len ? ": " : "");
	kind_put_name(&head, s->history, c);
	tell_source(out, s);
	fprintf(out, "not %s: %.*s%s\n", property(s, j), (int)head.len, head.at,
		c->least || !c->members ? "" : " (not minimized)");
	buf_release(&head);
	count = count < LISTED ? count : LISTED;
	for (uint32_t i = 0; i < count; i++)
		tell_member(out, s, c->key, told[i]);
	if (count < c->members)
		fprintf(out, "  and %ju more\n", (uintmax_t)(c->members - count));
}

static void tell_lost_writes(FILE *out, const struct judge_source *s, const struct lost_writes *lost)
{
	struct buf text = { 0 };

	lost_writes_put_count(&text, lost);
	buf_puts(&text, ": ");
	lost_writes_put_elements(&text, s->history, lost, OPERATION_VALUE_BYTES);
	fprintf(out, "  %.*s\n", (int)text.len, text.at);
	buf_release(&text);
}

void judge_tell(FILE *out, const struct judge_source *s, const struct judgement *j)
{
	for (uint32_t i = 0; i < j->contradictions; i++)
		tell_contradiction(out, s, j, &j->contradiction[i]);
	if (j->lost.count)
		tell_lost_writes(out, s, &j->lost);
	if (j->verdict == JUDGE_NO)
		return;
	tell_source(out, s);
	if (j->verdict == JUDGE_YES) {
		fprintf(out, "%s: %ju %s%s", property(s, j), (uintmax_t)j->operations, kind_of(s->history)->noun,
			j->operations == 1 ? "" : "s");
		if (j->keys > 1)
			fprintf(out, " on %ju keys", (uintmax_t)j->keys);
	} else {
		fprintf(out, "unknown: %s", lack_text[j->lack]);
		if (j->keys > 1)
			fprintf(out, " for %ju of %ju keys", (uintmax_t)j->keys_unknown, (uintmax_t)j->keys);
	}
	putc('\n', out);
}

const char *judge_weaker(const struct judge_source *s, const struct judgement *j)
{
	static const char *const text[] = {
		[JUDGE_YES] = "the history is serializable: a valid order exists, but it violates real time",
		[JUDGE_NO] = "the history is not serializable either: no valid order exists even without real time",
		[JUDGE_UNKNOWN] = "the check for plain serializability reached no verdict",
	};

	return has_weaker(s, j) ? text[j->weaker] : NULL;
}

void judge_tell_stats(FILE *out, const struct judge_source *s, const struct judgement *j, double seconds)
{
	const struct judge_figures *f = &j->figures;
	struct history_counts n = history_counts(s->history);

	tell_source(out, s);
	fprintf(out, "%ju lines, %ju operations, %ju of unknown outcome, %ju lines ignored; %.3f s, %ju bytes, %ju steps",
		(uintmax_t)n.lines, (uintmax_t)n.begun, (uintmax_t)n.unknown, (uintmax_t)n.ignored, seconds,
		(uintmax_t)f->bytes_max, (uintmax_t)f->steps);
	if (kind_of(s->history)->by_key)
		fprintf(out, "; %ju keys decided by their values, %ju by search, %ju configurations",
			(uintmax_t)f->unique, (uintmax_t)f->searched, (uintmax_t)f->configurations_max);
	putc('\n', out);
}

/* --- JSON --- */

/* The name of a file may be no UTF-8: then it is told as messages tell it. */
static void put_string(FILE *out, const char *s)
{
	size_t len = strlen(s);
	char *shown = must_malloc(6 * len + 1);
	struct buf b = { 0 };

	if (!json_utf8(s, len)) {
		len = visible_text(s, len, "", shown);
		s = shown;
	}
	wire_put_string(&b, s, len);
	fwrite(b.at, 1, b.len, out);
	buf_release(&b);
	free(shown);
}

static void put_members(FILE *out, const struct judge_source *s, const struct judge_contradiction *c)
{
	fprintf(out, "\"operations\":[");
	for (uint32_t i = 0; i < c->members; i++) {
		if (i)
			putc(',', out);
		kind_of(s->history)->put_json(out, s->history, c->key, c->member[i]);
	}
	putc(']', out);
}

static void put_steps(FILE *out, const struct judge_source *s, const struct judge_contradiction *c)
{
	static const char *const why[] = {
		[SERIAL_WR] = "wr", [SERIAL_WW] = "ww", [SERIAL_RW] = "rw", [SERIAL_RT] = "rt",
		[SERIAL_SAW_NOTHING_WRITTEN] = "saw nothing written", [SERIAL_SAW_MIDST] = "saw midst",
		[SERIAL_SAW_TWICE] = "saw twice", [SERIAL_SAW_OTHER_ORDER] = "saw other order",
		[SERIAL_SAW_ITS_FUTURE] = "saw its future", [SERIAL_MISSED_ITS_OWN] = "missed its own",
		[SERIAL_WAS_SEEN] = "was seen", [SERIAL_NO_ORDER] = "no order",
	};

	fprintf(out, "\"anomaly\":\"%s\",\"steps\":[", why_proved(s->history, c));
	for (uint32_t i = 0; i < c->steps; i++) {
		const struct serial_step *step = &c->step[i];

		fprintf(out, "%s{\"line\":%ju,\"why\":\"%s\"", i ? "," : "",
			(uintmax_t)history_transaction(s->history, step->txn)->called, why[step->why]);
		if (step->why != SERIAL_RT && step->why != SERIAL_NO_ORDER)
			fprintf(out, ",\"key\":%s,\"value\":%s", history_key(s->history, step->key),
				history_value(s->history, step->value));
		putc('}', out);
	}
	fputs("],", out);
}

static void put_contradiction(FILE *out, const struct judge_source *s, const struct judge_contradiction *c)
{
	bool by_key = kind_of(s->history)->by_key;
	char *why = judge_why(c);

	putc('{', out);
	if (by_key)
		fprintf(out, "\"key\":%s,", history_key(s->history, c->key));
	fputs("\"why\":", out);
	put_string(out, why);
	free(why);
	fprintf(out, ",\"least\":%s,\"others\":\"%s\",", c->least ? "true" : "false",
		c->any_time ? "at any time" : "in their time");
	if (by_key)
		fprintf(out, "\"anomaly\":\"%s\",", c->anomaly ? c->anomaly : "no-order");
	else
		put_steps(out, s, c);
	if (!by_key && c->anomaly)
		fprintf(out, "\"name\":\"%s\",", c->anomaly);
	fprintf(out, "\"culprit\":%ju,\"last_line\":%ju,", (uintmax_t)c->culprit_line, (uintmax_t)c->last_line);
	put_members(out, s, c);
	putc('}', out);
}

static void put_lost_writes(FILE *out, const struct judge_source *s, const struct lost_writes *lost)
{
	fprintf(out, ",\"lost_writes\":{\"count\":%ju,\"acknowledged\":%ju,\"first\":[", (uintmax_t)lost->count,
		(uintmax_t)lost->acknowledged);
	for (uint64_t i = 0; i < lost->count && i < LOST_WRITES_NAMED; i++)
		fprintf(out, "%s%s", i ? "," : "", history_value(s->history, lost->value[i]));
	fputs("]}", out);
}

static void put_stats(FILE *out, const struct judge_source *s, const struct judgement *j, double seconds)
{
	const struct judge_figures *f = &j->figures;
	struct history_counts n = history_counts(s->history);

	fprintf(out, ",\"stats\":{\"lines\":%ju,\"begun\":%ju,\"ignored\":%ju", (uintmax_t)n.lines, (uintmax_t)n.begun,
		(uintmax_t)n.ignored);
	fprintf(out, ",\"seconds\":%.3f,\"bytes\":%ju,\"steps\":%ju", seconds, (uintmax_t)f->bytes_max, (uintmax_t)f->steps);
	if (kind_of(s->history)->by_key)
		fprintf(out, ",\"by_values\":%ju,\"by_search\":%ju,\"configurations\":%ju", (uintmax_t)f->unique,
			(uintmax_t)f->searched, (uintmax_t)f->configurations_max);
	putc('}', out);
}

void judge_json(FILE *out, const struct judge_source *s, const struct judgement *j, bool stats, double seconds)
{
	putc('{', out);
	if (s->name) {
		fputs("\"history\":", out);
		put_string(out, s->name);
		putc(',', out);
	}
	fprintf(out, "\"verdict\":\"%s\",\"of\":\"%s\"", verdict_name[j->verdict], property(s, j));
	if (has_weaker(s, j))
		fprintf(out, ",\"serializable\":\"%s\"", verdict_name[j->weaker]);
	if (j->verdict == JUDGE_UNKNOWN)
		fprintf(out, ",\"lack\":\"%s\"", lack_name[j->lack]);
	fprintf(out, ",\"operations\":%ju,\"unknown\":%ju", (uintmax_t)j->operations,
		(uintmax_t)history_counts(s->history).unknown);
	if (kind_of(s->history)->by_key)
		fprintf(out, ",\"keys\":%ju,\"keys_unknown\":%ju", (uintmax_t)j->keys, (uintmax_t)j->keys_unknown);
	fputs(",\"contradictions\":[", out);
	for (uint32_t i = 0; i < j->contradictions; i++) {
		if (i)
			putc(',', out);
		put_contradiction(out, s, &j->contradiction[i]);
	}
	putc(']', out);
	if (j->lost.count)
		put_lost_writes(out, s, &j->lost);
	if (stats)
		put_stats(out, s, j, seconds);
	fputs("}\n", out);
}
