/* fault: a fault in a few words: "partition n1,n2 | n3", "n1>n2 loss=0.3 delay=50ms", "skew +5s". */
#include "lib/core/fault/fault.h"
#include "lib/core/fault/kinds.h"
#include "lib/format/bands.h"
#include "lib/format/plan/plan.h"
#include "cmd/spacetime/inside.h"

/* "n1,n2|n3" with space around the bars. */
static void put_groups(struct buf *b, const char *nodes)
{
	for (; nodes && *nodes; nodes++)
		buf_printf(b, *nodes == '|' ? " %c " : "%c", *nodes);
}

static void put_skew(struct buf *b, const struct fault_order *o)
{
	double ms = (double)o->offset_ns / 1e6;

	buf_puts(b, "skew");
	if (o->offset_ns)
		buf_printf(b, " %+.6g ms", ms);
	if (o->drift < 1 || o->drift > 1)
		buf_printf(b, " \xc3\x97%.6g", o->drift);
}

void fault_label(char *out, size_t room, const struct fault_order *o)
{
	struct buf b = { 0 }, json = { 0 };

	switch (o->kind) {
	case FAULT_ORDER_PARTITION:
		buf_puts(&b, o->one_way ? "one-way " : "");
		buf_puts(&b, o->shape == FAULT_RING ? "ring " : o->shape == FAULT_BRIDGE ? "bridge " : "partition ");
		put_groups(&b, o->nodes);
		break;
	case FAULT_ORDER_ISOLATE:
		buf_puts(&b, o->one_way ? "not heard: " : "isolated ");
		put_groups(&b, o->nodes);
		break;
	case FAULT_ORDER_LINK:
	case FAULT_ORDER_DISK:
		buf_puts(&b, o->kind == FAULT_ORDER_DISK ? "disk" : o->nodes);
		plan_print(&json, o, false);
		band_put_settings(&b, (struct wire_text){ json.at, json.len }, "\"type\"id\"link\"node\"");
		buf_release(&json);
		break;
	case FAULT_ORDER_SKEW: put_skew(&b, o); break;
	case FAULT_ORDER_PAUSE: buf_puts(&b, "paused"); break;
	default: break;
	}
	snprintf(out, room, "%.*s", (int)(b.len < room ? b.len : room - 1), b.len ? b.at : "");
	buf_release(&b);
}

void fault_words(char *out, size_t room, const struct fault_order *o)
{
	const bool labelled = o->kind == FAULT_ORDER_SKEW || o->kind == FAULT_ORDER_DISK;
	size_t at;

	if (o->kind == FAULT_ORDER_DISK && !o->disk.error && !o->disk.delay_ns)
		snprintf(out, room, "disk repair");
	else if (!fault_is_of_network(o->kind) && !labelled)
		snprintf(out, room, "%s%s%s", plan_type_of(o), o->nodes ? " " : "", o->nodes ? o->nodes : "");
	else
		fault_label(out, room, o);
	at = strlen(out);
	if (labelled)
		snprintf(out + at, room - at, " of %s", o->nodes ? o->nodes : "");
	else if (o->kind == FAULT_ORDER_HEAL && o->id)
		snprintf(out + at, room - at, " #%ju", (uintmax_t)o->id);
}
