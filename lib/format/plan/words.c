/* Faults as words of a command line: orders, the option of a link, what the nemesis may do. */
#include "lib/format/plan/inside.h"
#include "lib/base/cli/opt.h"
#include "lib/base/err.h"
#include "lib/core/kit/digits.h"

/* --- Settings --- */

/* NAME=VALUE, or several with commas.  What has no '=' belongs to the value before it. */
static int take_settings(struct fault_settings *s, struct wire_text text, struct plan_error *e)
{
	while (text.p) {
		struct wire_text value = piece_cut(&text, ','), name;

		while (text.p) {
			struct wire_text rest = text, next = piece_cut(&rest, ',');

			if (memchr(next.p, '=', next.len))
				break;
			value.len = (size_t)(next.p + next.len - value.p);
			text = rest;
		}
		name = piece_cut(&value, '=');
		if (!value.p)
			return plan_wrong(e, "'%.*s': must be a setting and its value, as loss=0.3", SHOWN(name));
		if (plan_setting(s, name.p, name.len, value.p, value.len, e))
			return -1;
	}
	return 0;
}

/* A name may have colons: the last one before the settings parts them. */
int plan_link(struct fault_order *o, const char *text, struct plan_error *e)
{
	struct wire_text link = { text, strcspn(text, "=") }, settings;

	*o = (struct fault_order){ .kind = FAULT_ORDER_LINK, .permanent = true };
	while (link.len && link.p[link.len - 1] != ':')
		link.len--;
	if (!link.len)
		return plan_wrong(e, "must be LINK:SETTING=VALUE,..., as n1>n2:loss=0.3,delay=50ms");
	settings = (struct wire_text){ text + link.len, strlen(text + link.len) };
	link.len--;
	if (plan_pattern(link, e) || take_settings(&o->settings, settings, e))
		return -1;
	o->nodes = must_strdup(text);
	o->nodes[link.len] = '\0';
	return 0;
}

/* --- Words --- */

struct words {
	char **word;
	size_t count;
};

static struct wire_text word(const struct words *w, size_t i)
{
	return wire_text_of(w->word[i]);
}

/* `for T` at the end goes. */
static int take_for(struct fault_order *o, struct words *w, struct plan_error *e)
{
	struct wire_text span;

	if (w->count && wire_text_is(word(w, w->count - 1), "for"))
		return plan_wrong(e, "%s: 'for' how long?", plan_type_of(o));
	if (w->count < 2 || strcmp(w->word[w->count - 2], "for") != 0)
		return 0;
	span = word(w, w->count - 1);
	if (!(OF_LASTING & 1U << o->kind))
		return plan_wrong(e, "%s does not last: it takes no 'for'", plan_type_of(o));
	if (plan_duration(span.p, span.len, &o->for_ns))
		return plan_wrong(e, "for '%.*s': %s", SHOWN(span), plan_duration_rule(span));
	if (!o->for_ns)
		return plan_wrong(e, "for '%.*s': must be longer than 0s", SHOWN(span));
	w->count -= 2;
	return 0;
}

/* Names parted by commas, one more of a list; `first`: no comma before them. */
static int put_names(struct buf *b, struct wire_text names, bool first, struct plan_error *e)
{
	for (; names.p; first = false) {
		struct wire_text name = piece_cut(&names, ',');

		if (plan_node_limit(name))
			return plan_wrong(e, "'%.*s': %s", SHOWN(name), plan_node_limit(name));
		if (!plan_node_right(name))
			return plan_wrong(e, "'%.*s' is not a valid node name", SHOWN(name));
		if (!first)
			buf_putc(b, ',');
		buf_add(b, name.p, name.len);
	}
	return 0;
}

int plan_keep_nodes(struct fault_order *o, struct buf *b, int rc)
{
	buf_putc(b, '\0');
	if (!rc)
		o->nodes = must_strdup(b->at);
	buf_release(b);
	return rc;
}

/* n1,n2 or n1 n2 */
static int take_nodes(struct fault_order *o, const struct words *w, struct plan_error *e)
{
	struct buf b = { 0 };
	int rc = w->count ? 0 : plan_wrong(e, "%s: which node?", plan_type_of(o));

	for (size_t i = 0; i < w->count && !rc; i++)
		rc = put_names(&b, word(w, i), i == 0, e);
	return plan_keep_nodes(o, &b, rc);
}

/*
 * n1,n2 n3: a group is a word; or, with '|' anywhere, n1 n2 | n3: what stands between two of them.
 */
static int take_groups(struct fault_order *o, const struct words *w, struct plan_error *e)
{
	struct buf all = { 0 }, b = { 0 };
	struct wire_text rest;
	bool bars;
	int rc = 0;

	for (size_t i = 0; i < w->count; i++) {
		buf_puts(&all, i ? " " : "");
		buf_puts(&all, w->word[i]);
	}
	bars = all.len && memchr(all.at, '|', all.len);
	for (rest = (struct wire_text){ all.at, all.len }; rest.p && !rc;) {
		struct wire_text group = piece_cut(&rest, bars ? '|' : ' ');
		bool first = true;

		while (group.p && !rc) {
			struct wire_text names = piece_cut(&group, ' ');

			if (!names.len)
				continue;
			if (first && b.len)
				buf_putc(&b, '|');
			rc = put_names(&b, names, first, e);
			first = false;
		}
		if (first && bars && !rc)
			rc = plan_wrong(e, "'%.*s': a group is empty", SHOWN(((struct wire_text){ all.at, all.len })));
	}
	if (!rc && !b.len)
		rc = plan_wrong(e, "partition: which groups, or which shape?");
	buf_release(&all);
	return plan_keep_nodes(o, &b, rc);
}

/* A single word is a shape, a misspelt shape, or else a group. */
static int take_partition(struct fault_order *o, const struct words *w, struct plan_error *e)
{
	if (w->count == 1 && !plan_shape(word(w, 0), &o->shape, e))
		return 0;
	if (w->count == 1 && opt_near(w->word[0], plan_shape_name + 1))
		return -1;              /* plan_shape has written the suggestion */
	return take_groups(o, w, e);
}

static int take_link(struct fault_order *o, const struct words *w, struct plan_error *e)
{
	if (w->count < 2)
		return plan_wrong(e, "link: must be a link and settings, as 'n1>n2' loss=0.3 delay=50ms");
	if (plan_pattern(word(w, 0), e))
		return -1;
	for (size_t i = 1; i < w->count; i++)
		if (take_settings(&o->settings, word(w, i), e))
			return -1;
	o->nodes = must_strdup(w->word[0]);
	return 0;
}

/* Returns the words before the trailing NAME=VALUE settings. */
static struct words without_settings(const struct words *w)
{
	struct words names = *w;

	while (names.count && strchr(names.word[names.count - 1], '='))
		names.count--;
	return names;
}

/* Returns what a refused setting of a skew must be. */
static const char *skew_rule(struct wire_text name, struct wire_text value)
{
	const bool minus = value.len && *value.p == '-';
	const struct wire_text amount = { value.p + minus, value.len - minus };
	double drift;

	if (wire_text_is(name, "offset") && plan_is_duration(amount))
		return LIMIT_TIME;
	if (wire_text_is(name, "drift") && plan_number(amount, &drift))
		return "a drift must be above 0 and at most 1000";
	return "must be offset=50ms, offset=-50ms or drift=1.01";
}

static int take_skew(struct fault_order *o, struct words *w, struct plan_error *e)
{
	struct words names = without_settings(w);

	if (names.count == w->count)
		return plan_wrong(e, "a skew needs offset or drift, as offset=50ms drift=1.01");
	for (size_t i = names.count; i < w->count; i++) {
		struct wire_text value = word(w, i), name = piece_cut(&value, '=');

		if (wire_text_is(name, "offset") && plan_offset(value, &o->offset_ns))
			continue;
		if (wire_text_is(name, "drift") && plan_number(value, &o->drift) &&
		    o->drift > 0 && o->drift <= PLAN_DRIFT_MAX)
			continue;
		return plan_wrong(e, "'%.*s': %s", SHOWN(word(w, i)), skew_rule(name, value));
	}
	return take_nodes(o, &names, e);
}

static int parse_disk(struct fault_order *o, struct words *w, struct plan_error *e)
{
	struct words names = without_settings(w);

	if (names.count == w->count)
		return plan_wrong(e, "a disk fault needs error or delay, as error=EIO or delay=1s");
	for (size_t i = names.count; i < w->count; i++) {
		struct wire_text value = word(w, i), name = piece_cut(&value, '=');

		if (plan_disk_field(&o->disk, name, value, e))
			return -1;
	}
	return plan_disk_check(&o->disk, e) ? -1 : take_nodes(o, &names, e);
}

static int take_heal(struct fault_order *o, const struct words *w, struct plan_error *e)
{
	const char *end;

	if (!w->count)
		return 0;
	end = digits_read(w->word[0], NULL, &o->id);
	if (w->count > 1)
		return plan_wrong(e, "heal takes no '%.*s'", SHOWN(word(w, 1)));
	if (!end || *end || !o->id || o->id > INT64_MAX)
		return plan_wrong(e, "heal '%.*s': must be the number of a fault, or nothing", SHOWN(word(w, 0)));
	return 0;
}

/* The order gets its nodes last, so a failure leaves nothing to release. */
static int take_words(struct fault_order *o, struct words *w, struct plan_error *e)
{
	if (take_for(o, w, e))
		return -1;
	switch (o->kind) {
	case FAULT_ORDER_LINK: return take_link(o, w, e);
	case FAULT_ORDER_PARTITION: return take_partition(o, w, e);
	case FAULT_ORDER_HEAL: return take_heal(o, w, e);
	case FAULT_ORDER_SKEW: return take_skew(o, w, e);
	case FAULT_ORDER_DISK: return parse_disk(o, w, e);
	case FAULT_ORDER_DAMAGE: return plan_wrong(e, "damage is valid only in a plan of netfault --hosts");
	case FAULT_ORDER_STALL: return plan_wrong(e, "stall is valid only in a plan of netfault --hosts or --virtual");
	case FAULT_ORDER_CALM: return w->count ? plan_wrong(e, "calm takes no '%.*s'", SHOWN(word(w, 0))) : 0;
	default: return take_nodes(o, w, e);
	}
}

static const struct opt_command commands[] = {
	{ "crash", "NODES", "stop the nodes, as a power failure would", .elsewhere = "stop down halt shutdown fail", .heading = "Faults" },
	{ "kill", "NODES", "kill only the nodes' processes", .elsewhere = "sigkill terminate" },
	{ "restart", "NODES", "start the nodes again", .elsewhere = "up recover reboot revive" },
	{ "pause", "NODES", "suspend the nodes' processes", .elsewhere = "freeze suspend hang sigstop hammer-time" },
	{ "resume", "NODES", "let paused nodes continue", .elsewhere = "unpause unfreeze thaw continue sigcont" },
	{ "isolate", "NODES", "cut each node off from all others", .elsewhere = "disconnect blackhole offline" },
	{ "partition", "GROUPS", "cut groups off from each other, as in n1,n2 n3",
	  .elsewhere = "split netsplit split-brain cut block start-partition" },
	{ "one-way", "GROUPS", "drop messages from the first group to the others", .elsewhere = "asymmetric" },
	{ "link", "LINK SETTING ...", "degrade a link, as in 'n1>n2' loss=5% delay=50ms", .elsewhere = "flaky netem toxic" },
	{ "skew", "NODES SETTING ...", "skew the clocks in virtual time, as in offset=50ms", .elsewhere = "clock drift bump" },
	{ "disk", "NODES SETTING ...", "fail or slow the disks of --hosts, as in error=EIO", .elsewhere = "fsync io" },
	{ "heal", "[ID]", "end all network faults, or the fault with this id",
	  .elsewhere = "connect reconnect unpartition unisolate repair fix stop-partition" },
	{ "calm", "", "end all faults", .elsewhere = "clear restore" },
};
enum { COMMANDS = sizeof(commands) / sizeof(*commands) };
_Static_assert(COMMANDS == (int)PLAN_TYPES - 1, "each type but damage and stall needs a command, and one-way is the only other command");

const struct opt_command *plan_command(size_t i)
{
	return i < COMMANDS ? &commands[i] : NULL;
}

int plan_words(struct fault_order *o, int argc, char **argv, struct plan_error *e)
{
	struct words w = { .word = argv + 1, .count = argc > 0 ? (size_t)argc - 1 : 0 };

	*o = (struct fault_order){ 0 };
	if (argc <= 0)
		return plan_wrong(e, "there is no order");
	if (!strcmp(argv[0], "one-way")) {
		o->kind = FAULT_ORDER_PARTITION;
		o->one_way = true;
	} else if (plan_kind(wire_text_of(argv[0]), o, e)) {
		return -1;
	}
	o->drift = o->kind == FAULT_ORDER_SKEW ? 1 : 0;
	return take_words(o, &w, e);
}

/* --- Nemesis --- */

static const struct { const char *name; unsigned bits; } known[] = {
	{ "partition", FAULT_NEMESIS_PARTITION }, { "isolate", FAULT_NEMESIS_ISOLATE },
	{ "one-way", FAULT_NEMESIS_ONE_WAY }, { "crash", FAULT_NEMESIS_CRASH }, { "crash-all", FAULT_NEMESIS_CRASH_ALL },
	{ "pause", FAULT_NEMESIS_PAUSE }, { "skew", FAULT_NEMESIS_SKEW }, { "loss", FAULT_NEMESIS_LOSS },
	{ "slow", FAULT_NEMESIS_SLOW }, { "links", FAULT_NEMESIS_LINKS }, { "all", FAULT_NEMESIS_ALL },
	{ "kill", FAULT_NEMESIS_KILL }, { "disk", FAULT_NEMESIS_DISK }, { "damage", FAULT_NEMESIS_DAMAGE }, { "stall", FAULT_NEMESIS_STALL },
};
enum { KNOWN = sizeof(known) / sizeof(*known) };

int plan_nemesis(const char *text, unsigned *bits, struct plan_error *e)
{
	const char *names[KNOWN + 1] = { NULL };
	struct wire_text rest = { text, strlen(text) };

	for (size_t i = 0; i < KNOWN; i++)
		names[i] = known[i].name;
	for (*bits = 0; rest.p;) {
		struct wire_text word = piece_cut(&rest, ',');
		size_t i = 0;

		while (i < KNOWN && !wire_text_is(word, known[i].name))
			i++;
		if (i < KNOWN) {
			*bits |= known[i].bits;
			continue;
		}
		plan_wrong(e, "'%.*s' is not a fault", SHOWN(word));
		if (plan_suggest(e, word, names))
			return -1;
		return plan_wrong(e, "'%.*s' is not a fault: must be partition, isolate, one-way, crash, crash-all, "
				  "kill, pause, skew, loss, slow, links, disk, damage, stall or all", SHOWN(word));
	}
	return 0;
}

void plan_nemesis_print(struct buf *b, unsigned bits)
{
	bool all = (bits & FAULT_NEMESIS_ALL) == FAULT_NEMESIS_ALL;
	const char *comma = "";

	for (size_t i = 0; i < KNOWN; i++) {
		/* "all" for what it means, and else each by its own word. */
		if (known[i].bits & ~bits || (all && known[i].bits < FAULT_NEMESIS_ALL))
			continue;
		buf_printf(b, "%s%s", comma, known[i].name);
		comma = ",";
	}
}
