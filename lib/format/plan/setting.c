/* One setting of a link and its value as text, both ways. */
#include "lib/format/plan/inside.h"

#include <string.h>

#define REORDER_NS UINT64_C(10000000)
#define QUEUE_BYTES (UINT64_C(256) << 10)
#define QUEUE_BYTES_MAX (UINT64_C(1) << 40)
#define RATE_BITS_MAX UINT64_C(1000000000000000)
#define PARETO_SHAPE 3.0
#define PARETO_SHAPE_MAX 1000.0

/* --- Reading: of one member, to where it stands; or of several, into all of them --- */

static bool share(struct wire_text text, void *p)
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
	return plan_number((struct wire_text){ number, len }, p) && *(double *)p <= 1;
}

/* P[~C] */
static bool chance(struct wire_text text, void *to)
{
	struct wire_text correlation = text, p = piece_cut(&correlation, '~');
	struct fault_chance *out = to;

	*out = (struct fault_chance){ 0 };
	return share(p, &out->p) && (!correlation.p || share(correlation, &out->correlation));
}

/* P,R[,BAD[,GOOD]] */
static bool burst(struct wire_text rest, struct fault_burst *out)
{
	double *const member[] = { &out->p, &out->r, &out->bad, &out->good };
	size_t n = 0;

	*out = (struct fault_burst){ .bad = 1 };
	for (; rest.p && n < sizeof(member) / sizeof(*member); n++)
		if (!share(piece_cut(&rest, ','), member[n]))
			return false;
	return n >= 2 && !rest.p;
}

/* 0 needs no unit. */
static bool time_span(struct wire_text text, void *to)
{
	uint64_t *ns = to;

	*ns = 0;
	return wire_text_is(text, "0") || (!plan_duration(text.p, text.len, ns) && *ns <= FAULT_DELAY_NS_MAX);
}

/* The rest behind `word` and a colon; false if it does not begin so. */
static bool is_called(struct wire_text *text, const char *word)
{
	size_t len = strlen(word);

	if (text->len <= len || memcmp(text->p, word, len) != 0 || text->p[len] != ':')
		return false;
	*text = (struct wire_text){ text->p + len + 1, text->len - len - 1 };
	return true;
}

static bool read_loss(struct wire_text text, void *out)
{
	struct wire_text rest = text, first = piece_cut(&rest, '+');
	struct fault_settings *s = out;

	if (!rest.p && is_called(&text, "gilbert")) {
		s->set |= FAULT_SET_BURST;
		return burst(text, &s->burst);
	}
	s->set |= FAULT_SET_LOSS;
	if (!chance(first, &s->loss))
		return false;
	if (rest.p) {
		s->set |= FAULT_SET_BURST;
		return is_called(&rest, "gilbert") && burst(rest, &s->burst);
	}
	if (s->loss.p == 0 && s->loss.correlation == 0) {
		s->set |= FAULT_SET_BURST;
		s->burst = (struct fault_burst){ 0 };
	}
	return true;
}

static const struct distribution {
	const char *name;
	size_t least, most;             /* values */
} distributions[] = {
	[FAULT_CONSTANT] = { "constant", 1, 1 }, [FAULT_UNIFORM] = { "uniform", 2, 2 }, [FAULT_NORMAL] = { "normal", 2, 2 },
	[FAULT_EXPONENTIAL] = { "exponential", 1, 1 }, [FAULT_PARETO] = { "pareto", 1, 2 },
};
enum { DISTRIBUTIONS = sizeof(distributions) / sizeof(*distributions) };

static bool read_delay(struct wire_text text, void *out)
{
	struct wire_text correlation = text, rest = piece_cut(&correlation, '~'), value[2] = { { NULL, 0 } };
	struct fault_delay d = { .distribution = FAULT_CONSTANT };
	size_t n = 0;

	for (int i = 0; i < DISTRIBUTIONS; i++)
		if (is_called(&rest, distributions[i].name)) {
			d.distribution = (enum fault_distribution)i;
			break;
		}
	if (correlation.p && !share(correlation, &d.correlation))
		return false;
	while (rest.p && n < 2)
		value[n++] = piece_cut(&rest, ',');
	if (rest.p || n < distributions[d.distribution].least || n > distributions[d.distribution].most)
		return false;
	if (!time_span(value[0], &d.a_ns))
		return false;
	if (d.distribution == FAULT_PARETO) {
		d.shape = PARETO_SHAPE;
		if (n == 2 && (!plan_number(value[1], &d.shape) || d.shape <= 1 || d.shape > PARETO_SHAPE_MAX))
			return false;
	} else if (n == 2 && !time_span(value[1], &d.b_ns)) {
		return false;
	}
	if (d.distribution == FAULT_UNIFORM && d.a_ns > d.b_ns)
		return false;
	*(struct fault_delay *)out = d;
	return true;
}

static bool read_reorder(struct wire_text text, void *out)
{
	struct wire_text later = text, p = piece_cut(&later, ',');
	struct fault_settings *s = out;

	s->set |= FAULT_SET_REORDER;
	if (!chance(p, &s->reorder))
		return false;
	s->reorder_ns = s->reorder.p > 0 ? REORDER_NS : 0;
	return !later.p || time_span(later, &s->reorder_ns);
}

/* Bits a second of one; the largest first, as they are written. */
static const struct rate_unit { const char *name; uint64_t bits; } rate_units[] = {
	{ "gbit", UINT64_C(1000000000) }, { "mbit", 1000000 }, { "kbit", 1000 }, { "bit", 1 },
	{ "mbps", 8000000 }, { "kbps", 8000 }, { "bps", 8 },
};
enum { RATE_UNITS = sizeof(rate_units) / sizeof(*rate_units), RATE_UNITS_WRITTEN = 4 };

static bool ends_in(struct wire_text text, const char *end)
{
	size_t len = strlen(end);

	return text.len > len && !memcmp(text.p + text.len - len, end, len);
}

/* N in a unit, in whole ones of 1 .. max. */
static bool amount(struct wire_text number, uint64_t unit, uint64_t max, uint64_t *out)
{
	double x;

	if (!plan_number(number, &x) || x * (double)unit > (double)max)
		return false;
	*out = (uint64_t)(x * (double)unit + 0.5);
	return *out > 0;
}

static bool read_rate_bits(struct wire_text text, uint64_t *bits)
{
	for (int i = 0; i < RATE_UNITS; i++)
		if (ends_in(text, rate_units[i].name)) {
			text.len -= strlen(rate_units[i].name);
			return amount(text, rate_units[i].bits, RATE_BITS_MAX, bits);
		}
	return false;
}

static const char size_units[] = "KMGT";

static bool read_size(struct wire_text text, void *to)
{
	uint64_t unit = 1, *bytes = to;

	*bytes = 0;
	if (wire_text_is(text, "0"))
		return true;
	for (size_t i = 0; text.len && size_units[i]; i++)
		if ((text.p[text.len - 1] & ~0x20) == size_units[i]) {
			unit = UINT64_C(1) << 10 * (i + 1);
			text.len--;
			break;
		}
	return amount(text, unit, QUEUE_BYTES_MAX, bytes);
}

/* SIZE[,T] */
static bool read_chunk(struct wire_text text, void *out)
{
	struct wire_text later = text, size = piece_cut(&later, ',');
	struct fault_settings *s = out;

	s->set |= FAULT_SET_CHUNK;
	s->chunk_ns = 0;
	return read_size(size, &s->chunk_bytes) && (!later.p || time_span(later, &s->chunk_ns));
}

static bool read_rate(struct wire_text text, void *out)
{
	struct wire_text size = text, bits = piece_cut(&size, ',');
	struct fault_settings *s = out;

	s->set |= FAULT_SET_RATE;
	s->rate_bits = s->queue_bytes = 0;
	if (wire_text_is(text, "0"))
		return true;
	s->queue_bytes = QUEUE_BYTES;
	return read_rate_bits(bits, &s->rate_bits) && (!size.p || read_size(size, &s->queue_bytes));
}

/* --- Printing --- */

static void print_correlation(struct buf *b, double correlation)
{
	if (correlation == 0)
		return;
	buf_putc(b, '~');
	plan_number_print(b, correlation);
}

static void print_chance(struct buf *b, const void *chance_of)
{
	const struct fault_chance *c = chance_of;

	plan_number_print(b, c->p);
	print_correlation(b, c->correlation);
}

static void print_burst(struct buf *b, const struct fault_burst *burst)
{
	const double member[] = { burst->p, burst->r, burst->bad, burst->good };
	size_t n = burst->good != 0 ? 4 : burst->bad != 1 ? 3 : 2;

	for (size_t i = 0; i < n; i++) {
		buf_puts(b, i ? "," : "gilbert:");
		plan_number_print(b, member[i]);
	}
}

static void print_loss(struct buf *b, const void *settings_of)
{
	const struct fault_settings *s = settings_of;
	const struct fault_burst none = { 0 }, *burst = &s->burst;
	bool lost = s->loss.p != 0 || s->loss.correlation != 0;
	bool bursts = burst->p != none.p || burst->r != none.r || burst->bad != none.bad || burst->good != none.good;

	if (s->set & FAULT_SET_LOSS)
		print_chance(b, &s->loss);
	if (!(s->set & FAULT_SET_BURST) || ((s->set & FAULT_SET_LOSS) && !lost && !bursts))
		return;
	if (s->set & FAULT_SET_LOSS)
		buf_putc(b, '+');
	print_burst(b, burst);
}

static void print_delay(struct buf *b, const void *delay)
{
	const struct fault_delay *d = delay;

	if (d->distribution != FAULT_CONSTANT)
		buf_printf(b, "%s:", distributions[d->distribution].name);
	plan_duration_print(b, d->a_ns);
	if (distributions[d->distribution].most == 2) {
		buf_putc(b, ',');
		if (d->distribution == FAULT_PARETO)
			plan_number_print(b, d->shape);
		else
			plan_duration_print(b, d->b_ns);
	}
	print_correlation(b, d->correlation);
}

static void print_reorder(struct buf *b, const void *settings_of)
{
	const struct fault_settings *s = settings_of;
	print_chance(b, &s->reorder);
	buf_putc(b, ',');
	plan_duration_print(b, s->reorder_ns);
}

static void print_share(struct buf *b, const void *share_of)
{
	plan_number_print(b, *(const double *)share_of);
}

static void print_time(struct buf *b, const void *ns)
{
	plan_duration_print(b, *(const uint64_t *)ns);
}

static void print_size(struct buf *b, const void *bytes)
{
	buf_size(b, *(const uint64_t *)bytes);
}

static void print_chunk(struct buf *b, const void *settings_of)
{
	const struct fault_settings *s = settings_of;
	print_size(b, &s->chunk_bytes);
	if (!s->chunk_ns)
		return;
	buf_putc(b, ',');
	plan_duration_print(b, s->chunk_ns);
}

static void print_rate(struct buf *b, const void *settings_of)
{
	const struct fault_settings *s = settings_of;
	int i = 0;

	if (!s->rate_bits) {
		buf_putc(b, '0');
		return;
	}
	while (i < RATE_UNITS_WRITTEN - 1 && s->rate_bits % rate_units[i].bits)
		i++;
	buf_printf(b, "%ju%s,", (uintmax_t)(s->rate_bits / rate_units[i].bits), rate_units[i].name);
	print_size(b, &s->queue_bytes);
}

/* --- All --- */

#define SHARE "must be a share from 0 to 1, as 0.05, 5% or 5%~0.5"
#define AT(member) offsetof(struct fault_settings, member)

static const struct setting {
	const char *name;
	unsigned set;
	size_t at;                      /* of its one member; 0: it has several, and reading says which are set */
	bool (*read)(struct wire_text, void *);
	void (*print)(struct buf *, const void *);
	const char *right;
	unsigned variant;               /* the bit that `prefix` sets, before the value */
	const char *prefix;
} settings[] = {
	{ "loss", FAULT_SET_LOSS | FAULT_SET_BURST, 0, read_loss, print_loss,
	  "must be 0.05, 5%, 5%~0.5, gilbert:0.01,0.3, or 5%+gilbert:0.01,0.3", 0, NULL },
	{ "delay", FAULT_SET_DELAY, AT(delay), read_delay, print_delay,
	  "must be 20ms, uniform:10ms,50ms, normal:20ms,5ms, exponential:20ms or pareto:5ms,3", 0, NULL },
	{ "duplicate", FAULT_SET_DUPLICATE, AT(duplicate), chance, print_chance, SHARE, 0, NULL },
	{ "reorder", FAULT_SET_REORDER, 0, read_reorder, print_reorder, SHARE ", or 5%,20ms", 0, NULL },
	{ "corrupt", FAULT_SET_CORRUPT, AT(corrupt), chance, print_chance, SHARE, 0, NULL },
	{ "truncate", FAULT_SET_TRUNCATE, AT(truncate), chance, print_chance, SHARE, 0, NULL },
	{ "rate", FAULT_SET_RATE, 0, read_rate, print_rate,
	  "must be 64kbit, 1mbit or 125kbps, or with its queue 1mbit,64K", 0, NULL },
	{ "chunk", FAULT_SET_CHUNK, 0, read_chunk, print_chunk,
	  "must be a size, as 10 or 1K, or with the time between two 10,5ms", 0, NULL },
	{ "close", FAULT_SET_CLOSE, AT(close_ns), time_span, print_time, "must be a time, as 2s", 0, NULL },
	{ "reset", FAULT_SET_RESET, AT(reset_ns), time_span, print_time,
	  "must be a time, as 500ms, or +500ms from now", FAULT_SET_RESET_RELATIVE, "+" },
	{ "limit", FAULT_SET_LIMIT, AT(limit_bytes), read_size, print_size,
	  "must be a size, as 500 or 64K, or +64K from now", FAULT_SET_LIMIT_RELATIVE, "+" },
	{ "share", FAULT_SET_SHARE, AT(share), share, print_share,
	  "must be a share of the connections, as 20%, or only:20% for this fault", FAULT_SET_SHARE_ONLY, "only:" },
};
enum { SETTINGS = sizeof(settings) / sizeof(*settings) };

int plan_setting(struct fault_settings *out, const char *name, size_t name_len, const char *value, size_t value_len,
		 struct plan_error *e)
{
	struct wire_text word = { name, name_len }, text = { value, value_len };
	const char *names[SETTINGS + 1] = { NULL }, *near;
	struct buf all = { 0 };

	for (int i = 0; i < SETTINGS; i++) {
		struct fault_settings s = *out;
		struct wire_walk rest = { value, value + value_len };

		names[i] = settings[i].name;
		if (!wire_text_is(word, settings[i].name))
			continue;
		s.set |= settings[i].at ? settings[i].set : 0;
		s.set &= ~settings[i].variant;
		if (settings[i].prefix && wire_take(&rest, settings[i].prefix, strlen(settings[i].prefix)))
			s.set |= settings[i].variant;
		if (!settings[i].read((struct wire_text){ rest.p, (size_t)(rest.end - rest.p) },
				      (char *)&s + settings[i].at))
			return plan_wrong(e, "%s '%.*s': %s", settings[i].name, SHOWN(text), settings[i].right);
		*out = s;
		return 0;
	}
	near = plan_near(word, names);
	if (near)
		return plan_wrong(e, "'%.*s' is no setting: did you mean '%s'?", SHOWN(word), near);
	for (int i = 0; i < SETTINGS; i++)
		buf_printf(&all, i ? ", %s" : "%s", names[i]);
	plan_wrong(e, "'%.*s' is no setting of a link; there are %.*s", SHOWN(word), (int)all.len, all.at);
	buf_release(&all);
	return -1;
}

void plan_settings_print(struct buf *b, const struct fault_settings *s)
{
	for (int i = 0; i < SETTINGS; i++) {
		if (!(s->set & settings[i].set))
			continue;
		buf_printf(b, ",\"%s\":\"%s", settings[i].name, s->set & settings[i].variant ? settings[i].prefix : "");
		settings[i].print(b, (const char *)s + settings[i].at);
		buf_putc(b, '"');
	}
}
