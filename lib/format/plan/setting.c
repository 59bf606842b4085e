/* One setting of a link and its value as text, both ways. */
#include "lib/format/plan/inside.h"

#include <string.h>

#define REORDER_NS UINT64_C(10000000)
#define QUEUE_BYTES (UINT64_C(256) << 10)
#define QUEUE_BYTES_MAX (UINT64_C(1) << 40)
#define RATE_BITS_MAX UINT64_C(1000000000000000)
#define PARETO_SHAPE 3.0
#define PARETO_SHAPE_MAX 1000.0

/* --- Reading.  A reader that refuses a value of the right form sets *limit to the rule that it breaks. --- */

static bool within(bool holds, const char *rule, const char **limit)
{
	if (!holds)
		*limit = rule;
	return holds;
}

static bool share(struct wire_text text, double *p, const char **limit)
{
	char number[48];
	size_t len = text.len;

	if (!len || len > sizeof(number) - 3)
		return false;
	memcpy(number, text.p, len);
	if (number[len - 1] == '%') {
		/* As digits, so that 5% is what 0.05 is. */
		if (memchr(number, 'e', len) || memchr(number, 'E', len))
			return false;
		memcpy(number + len - 1, "e-2", 3);
		len += 2;
	}
	return plan_number((struct wire_text){ number, len }, p) &&
	       within(*p <= 1, "a probability must be at most 1, or 100%", limit);
}

/* P[~C] */
static bool chance(struct wire_text text, struct fault_chance *out, const char **limit)
{
	struct wire_text correlation = text, p = piece_cut(&correlation, '~');

	*out = (struct fault_chance){ 0 };
	return share(p, &out->p, limit) && (!correlation.p || share(correlation, &out->correlation, limit));
}

/* P,R[,BAD[,GOOD]] */
static bool burst(struct wire_text rest, struct fault_burst *out, const char **limit)
{
	double *const member[] = { &out->p, &out->r, &out->bad, &out->good };
	size_t n = 0;

	*out = (struct fault_burst){ .bad = 1 };
	for (; rest.p && n < sizeof(member) / sizeof(*member); n++)
		if (!share(piece_cut(&rest, ','), member[n], limit))
			return false;
	return n >= 2 && !rest.p;
}

/* 0 needs no unit. */
static bool time_span(struct wire_text text, uint64_t *ns, const char **limit)
{
	*ns = 0;
	if (wire_text_is(text, "0"))
		return true;
	return plan_is_duration(text) && within(!plan_duration(text.p, text.len, ns) && *ns <= FAULT_DELAY_NS_MAX,
						"a time on a link must be at most 24h", limit);
}

/* Removes the prefix from the text; false if the text does not start with it. */
static bool take_prefix(struct wire_text *text, const char *prefix)
{
	size_t len = strlen(prefix);

	if (text->len < len || memcmp(text->p, prefix, len) != 0)
		return false;
	*text = (struct wire_text){ text->p + len, text->len - len };
	return true;
}

static bool read_loss(struct wire_text text, struct fault_settings *s, const char **limit)
{
	struct wire_text rest = text, first = piece_cut(&rest, '+');

	if (!rest.p && take_prefix(&text, "gilbert:")) {
		s->set |= FAULT_SET_BURST;
		return burst(text, &s->burst, limit);
	}
	s->set |= FAULT_SET_LOSS;
	if (!chance(first, &s->loss, limit))
		return false;
	if (rest.p) {
		s->set |= FAULT_SET_BURST;
		return take_prefix(&rest, "gilbert:") && burst(rest, &s->burst, limit);
	}
	if (s->loss.p == 0 && s->loss.correlation == 0) {
		s->set |= FAULT_SET_BURST;
		s->burst = (struct fault_burst){ 0 };
	}
	return true;
}

static const struct distribution {
	const char *prefix;
	size_t least, most;             /* values */
} distributions[] = {
	[FAULT_CONSTANT] = { "constant:", 1, 1 }, [FAULT_UNIFORM] = { "uniform:", 2, 2 },
	[FAULT_NORMAL] = { "normal:", 2, 2 }, [FAULT_EXPONENTIAL] = { "exponential:", 1, 1 },
	[FAULT_PARETO] = { "pareto:", 1, 2 },
};
enum { DISTRIBUTIONS = sizeof(distributions) / sizeof(*distributions) };

static bool read_delay(struct wire_text text, struct fault_delay *d, const char **limit)
{
	struct wire_text correlation = text, second = piece_cut(&correlation, '~'), first;
	size_t i = 0, n;

	while (i < DISTRIBUTIONS && !take_prefix(&second, distributions[i].prefix))
		i++;
	*d = (struct fault_delay){ .distribution = i < DISTRIBUTIONS ? (enum fault_distribution)i : FAULT_CONSTANT };
	first = piece_cut(&second, ',');
	n = second.p ? 2 : 1;
	if (n < distributions[d->distribution].least || n > distributions[d->distribution].most)
		return false;
	if (!time_span(first, &d->a_ns, limit) || (correlation.p && !share(correlation, &d->correlation, limit)))
		return false;
	if (d->distribution == FAULT_PARETO) {
		d->shape = PARETO_SHAPE;
		return !second.p || (plan_number(second, &d->shape) &&
				     within(d->shape > 1 && d->shape <= PARETO_SHAPE_MAX,
					    "the shape must be above 1 and at most 1000", limit));
	}
	if (second.p && !time_span(second, &d->b_ns, limit))
		return false;
	return d->distribution != FAULT_UNIFORM ||
	       within(d->a_ns <= d->b_ns, "the first time must not exceed the second", limit);
}

static bool read_reorder(struct wire_text text, struct fault_settings *s, const char **limit)
{
	struct wire_text later = text, p = piece_cut(&later, ',');

	if (!chance(p, &s->reorder, limit))
		return false;
	s->reorder_ns = s->reorder.p > 0 ? REORDER_NS : 0;
	return !later.p || time_span(later, &s->reorder_ns, limit);
}

/* Bits a second of one; the largest first, as they are written. */
static const struct rate_unit { const char *name; uint64_t bits; } rate_units[] = {
	{ "gbit", UINT64_C(1000000000) }, { "mbit", 1000000 }, { "kbit", 1000 }, { "bit", 1 },
	{ "mbps", 8000000 }, { "kbps", 8000 }, { "bps", 8 },
};
enum { RATE_UNITS = sizeof(rate_units) / sizeof(*rate_units) };

static bool ends_in(struct wire_text text, const char *end)
{
	size_t len = strlen(end);

	return text.len > len && !memcmp(text.p + text.len - len, end, len);
}

/* N in a unit, in whole ones of 1 .. max. */
static bool amount(struct wire_text number, uint64_t unit, uint64_t max, uint64_t *out, const char *rule,
		   const char **limit)
{
	double x;

	if (!plan_number(number, &x) || !within(x * (double)unit <= (double)max, rule, limit))
		return false;
	*out = (uint64_t)(x * (double)unit + 0.5);
	return within(*out > 0, rule, limit);
}

static bool read_rate_bits(struct wire_text text, uint64_t *bits, const char **limit)
{
	for (int i = 0; i < RATE_UNITS; i++)
		if (ends_in(text, rate_units[i].name)) {
			text.len -= strlen(rate_units[i].name);
			return amount(text, rate_units[i].bits, RATE_BITS_MAX, bits,
				      "a rate must be from 1bit to 1000000gbit", limit);
		}
	return false;
}

static const char size_units[] = "KMGT";

static bool read_size(struct wire_text text, uint64_t *bytes, const char **limit)
{
	uint64_t unit = 1;

	*bytes = 0;
	if (wire_text_is(text, "0"))
		return true;
	for (size_t i = 0; text.len && size_units[i]; i++)
		if ((text.p[text.len - 1] & ~0x20) == size_units[i]) {
			unit = UINT64_C(1) << 10 * (i + 1);
			text.len--;
			break;
		}
	return amount(text, unit, QUEUE_BYTES_MAX, bytes, "a size must be 0, or from 1 byte to 1T", limit);
}

/* SIZE[,T] */
static bool read_chunk(struct wire_text text, struct fault_settings *s, const char **limit)
{
	struct wire_text later = text, size = piece_cut(&later, ',');

	s->chunk_ns = 0;
	return read_size(size, &s->chunk_bytes, limit) && (!later.p || time_span(later, &s->chunk_ns, limit));
}

static bool read_rate(struct wire_text text, struct fault_settings *s, const char **limit)
{
	struct wire_text size = text, bits = piece_cut(&size, ',');

	s->rate_bits = s->queue_bytes = 0;
	if (wire_text_is(text, "0"))
		return true;
	s->queue_bytes = QUEUE_BYTES;
	return read_rate_bits(bits, &s->rate_bits, limit) && (!size.p || read_size(size, &s->queue_bytes, limit));
}

static bool read_value(struct wire_text text, enum fault_setting which, struct fault_settings *s, const char **limit)
{
	switch (which) {
	case FAULT_SET_DELAY: return read_delay(text, &s->delay, limit);
	case FAULT_SET_DUPLICATE: return chance(text, &s->duplicate, limit);
	case FAULT_SET_REORDER: return read_reorder(text, s, limit);
	case FAULT_SET_CORRUPT: return chance(text, &s->corrupt, limit);
	case FAULT_SET_TRUNCATE: return chance(text, &s->truncate, limit);
	case FAULT_SET_RATE: return read_rate(text, s, limit);
	case FAULT_SET_CHUNK: return read_chunk(text, s, limit);
	case FAULT_SET_CLOSE: return time_span(text, &s->close_ns, limit);
	case FAULT_SET_RESET: return time_span(text, &s->reset_ns, limit);
	case FAULT_SET_LIMIT: return read_size(text, &s->limit_bytes, limit);
	case FAULT_SET_SHARE: return share(text, &s->share, limit);
	default: return read_loss(text, s, limit);
	}
}

/* --- Printing --- */

static void print_chance(struct buf *b, const struct fault_chance *c)
{
	buf_puts(b, plan_number_text(c->p).s);
	if (c->correlation != 0)
		buf_printf(b, "~%s", plan_number_text(c->correlation).s);
}

static void print_loss(struct buf *b, const struct fault_settings *s)
{
	const double burst[] = { s->burst.p, s->burst.r, s->burst.bad, s->burst.good };
	size_t n = s->burst.good != 0 ? 4 : s->burst.bad != 1 ? 3 : 2;
	bool lost = s->loss.p != 0 || s->loss.correlation != 0;
	bool bursts = s->burst.p != 0 || s->burst.r != 0 || s->burst.bad != 0 || s->burst.good != 0;

	if (s->set & FAULT_SET_LOSS) {
		print_chance(b, &s->loss);
		if (!(s->set & FAULT_SET_BURST) || (!lost && !bursts))
			return;
		buf_putc(b, '+');
	}
	for (size_t i = 0; i < n; i++)
		buf_printf(b, "%s%s", i ? "," : "gilbert:", plan_number_text(burst[i]).s);
}

static void print_delay(struct buf *b, const struct fault_delay *d)
{
	if (d->distribution != FAULT_CONSTANT)
		buf_puts(b, distributions[d->distribution].prefix);
	buf_puts(b, plan_time_text(d->a_ns).s);
	if (d->distribution == FAULT_PARETO)
		buf_printf(b, ",%s", plan_number_text(d->shape).s);
	else if (distributions[d->distribution].most == 2)
		buf_printf(b, ",%s", plan_time_text(d->b_ns).s);
	if (d->correlation != 0)
		buf_printf(b, "~%s", plan_number_text(d->correlation).s);
}

static void print_rate(struct buf *b, const struct fault_settings *s)
{
	const struct rate_unit *unit = rate_units;

	if (!s->rate_bits) {
		buf_putc(b, '0');
		return;
	}
	while (s->rate_bits % unit->bits)
		unit++;
	buf_printf(b, "%ju%s,", (uintmax_t)(s->rate_bits / unit->bits), unit->name);
	buf_size(b, s->queue_bytes);
}

static void print_value(struct buf *b, enum fault_setting which, const struct fault_settings *s)
{
	switch (which) {
	case FAULT_SET_DELAY: print_delay(b, &s->delay); break;
	case FAULT_SET_DUPLICATE: print_chance(b, &s->duplicate); break;
	case FAULT_SET_REORDER:
		print_chance(b, &s->reorder);
		buf_printf(b, ",%s", plan_time_text(s->reorder_ns).s);
		break;
	case FAULT_SET_CORRUPT: print_chance(b, &s->corrupt); break;
	case FAULT_SET_TRUNCATE: print_chance(b, &s->truncate); break;
	case FAULT_SET_RATE: print_rate(b, s); break;
	case FAULT_SET_CHUNK:
		buf_size(b, s->chunk_bytes);
		if (s->chunk_ns)
			buf_printf(b, ",%s", plan_time_text(s->chunk_ns).s);
		break;
	case FAULT_SET_CLOSE: buf_puts(b, plan_time_text(s->close_ns).s); break;
	case FAULT_SET_RESET: buf_puts(b, plan_time_text(s->reset_ns).s); break;
	case FAULT_SET_LIMIT: buf_size(b, s->limit_bytes); break;
	case FAULT_SET_SHARE: buf_puts(b, plan_number_text(s->share).s); break;
	default: print_loss(b, s); break;
	}
}

/* --- All --- */

#define SHARE "must be a share from 0 to 1, as 0.05, 5% or 5%~0.5"

enum { SET_ANY_LOSS = FAULT_SET_LOSS | FAULT_SET_BURST };       /* the value decides which of the two are set */

static const struct setting {
	const char *name;
	unsigned set;
	const char *right;
	unsigned variant;               /* the bit that `prefix` sets, before the value */
	const char *prefix;
} settings[] = {
	{ "loss", SET_ANY_LOSS, "must be 0.05, 5%, 5%~0.5, gilbert:0.01,0.3, or 5%+gilbert:0.01,0.3", 0, "" },
	{ "delay", FAULT_SET_DELAY,
	  "must be 20ms, uniform:10ms,50ms, normal:20ms,5ms, exponential:20ms or pareto:5ms,3", 0, "" },
	{ "duplicate", FAULT_SET_DUPLICATE, SHARE, 0, "" },
	{ "reorder", FAULT_SET_REORDER, SHARE ", or 5%,20ms", 0, "" },
	{ "corrupt", FAULT_SET_CORRUPT, SHARE, 0, "" },
	{ "truncate", FAULT_SET_TRUNCATE, SHARE, 0, "" },
	{ "rate", FAULT_SET_RATE, "must be 64kbit, 1mbit or 125kbps, or with its queue 1mbit,64K", 0, "" },
	{ "chunk", FAULT_SET_CHUNK, "must be a size, as 10 or 1K, or with the time between two 10,5ms", 0, "" },
	{ "close", FAULT_SET_CLOSE, "must be a time, as 2s", 0, "" },
	{ "reset", FAULT_SET_RESET, "must be a time, as 500ms, or +500ms from now", FAULT_SET_RESET_RELATIVE, "+" },
	{ "limit", FAULT_SET_LIMIT, "must be a size, as 500 or 64K, or +64K from now", FAULT_SET_LIMIT_RELATIVE, "+" },
	{ "share", FAULT_SET_SHARE, "must be a share of the connections, as 20%, or only:20% for this fault",
	  FAULT_SET_SHARE_ONLY, "only:" },
};
enum { SETTINGS = sizeof(settings) / sizeof(*settings) };

int plan_setting(struct fault_settings *out, const char *name, size_t name_len, const char *value, size_t value_len,
		 struct plan_error *e)
{
	struct wire_text word = { name, name_len }, text = { value, value_len };
	const char *names[SETTINGS + 1] = { NULL };
	struct buf all = { 0 };

	for (int i = 0; i < SETTINGS; i++) {
		struct fault_settings s = *out;
		const char *rule = settings[i].right;
		struct wire_text rest = text;

		names[i] = settings[i].name;
		if (!wire_text_is(word, settings[i].name))
			continue;
		s.set |= settings[i].set & ~(unsigned)SET_ANY_LOSS;
		s.set &= ~settings[i].variant;
		if (take_prefix(&rest, settings[i].prefix))
			s.set |= settings[i].variant;
		if (!read_value(rest, settings[i].set, &s, &rule))
			return plan_wrong(e, "%s '%.*s': %s", settings[i].name, SHOWN(text), rule);
		*out = s;
		return 0;
	}
	plan_wrong(e, "'%.*s' is not a setting", SHOWN(word));
	if (plan_suggest(e, word, names))
		return -1;
	for (int i = 0; i < SETTINGS; i++)
		buf_printf(&all, i ? ", %s" : "%s", names[i]);
	plan_wrong(e, "'%.*s' is not a setting of a link; there are %.*s", SHOWN(word), (int)all.len, all.at);
	buf_release(&all);
	return -1;
}

void plan_settings_print(struct buf *b, const struct fault_settings *s)
{
	for (int i = 0; i < SETTINGS; i++) {
		if (!(s->set & settings[i].set))
			continue;
		buf_printf(b, ",\"%s\":\"%s", settings[i].name, s->set & settings[i].variant ? settings[i].prefix : "");
		print_value(b, settings[i].set, s);
		buf_putc(b, '"');
	}
}
