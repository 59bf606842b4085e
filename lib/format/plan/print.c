/* An order as JSON, its members in the order of faultline-plan(5). */
#include "lib/format/plan/inside.h"

#include <inttypes.h>

static void print_string(struct buf *b, struct wire_text text)
{
	wire_put_string(b, text.p, text.len);
}

/* The text of a node, or of several. */
static void print_list(struct buf *b, struct wire_text names)
{
	const char *comma = "[";

	while (names.p) {
		buf_puts(b, comma);
		print_string(b, piece_cut(&names, ','));
		comma = ",";
	}
	buf_putc(b, ']');
}

static void print_node(struct buf *b, const struct fault_order *o)
{
	buf_puts(b, ",\"node\":");
	if (strchr(o->nodes, ','))
		print_list(b, wire_text_of(o->nodes));
	else
		print_string(b, wire_text_of(o->nodes));
}

/* A shape that was drawn has the groups that came of it besides. */
static void print_partition(struct buf *b, const struct fault_order *o)
{
	const char *comma = ",\"groups\":[";

	if (o->shape)
		buf_printf(b, ",\"shape\":\"%s\"", plan_shape_name[o->shape]);
	if (o->nodes && *o->nodes) {
		for (struct wire_text rest = wire_text_of(o->nodes); rest.p; comma = ",") {
			buf_puts(b, comma);
			print_list(b, piece_cut(&rest, '|'));
		}
		buf_putc(b, ']');
	}
}

void plan_print(struct buf *b, const struct fault_order *o, bool with_at)
{
	buf_putc(b, '{');
	if (with_at)
		buf_printf(b, "\"at\":\"%s\",", plan_time_text(o->at_ns).s);
	buf_printf(b, "\"type\":\"%s\"", plan_type_of(o));
	if (o->id)
		buf_printf(b, ",\"id\":%ju", (uintmax_t)o->id);
	if (o->kind == FAULT_ORDER_LINK) {
		buf_puts(b, ",\"link\":");
		print_string(b, wire_text_of(o->nodes));
	} else if (o->kind == FAULT_ORDER_PARTITION) {
		print_partition(b, o);
	} else if (OF_NODES & 1U << o->kind) {
		print_node(b, o);
	}
	if (o->one_way && (o->kind == FAULT_ORDER_PARTITION || o->kind == FAULT_ORDER_ISOLATE))
		buf_puts(b, ",\"one_way\":true");
	if (o->kind == FAULT_ORDER_SKEW)
		buf_printf(b, ",\"offset\":\"%s%s\",\"drift\":%s", o->offset_ns < 0 ? "-" : "",
			   plan_time_text((uint64_t)imaxabs(o->offset_ns)).s, plan_number_text(o->drift).s);
	if (o->kind == FAULT_ORDER_DISK)
		plan_disk_print(b, &o->disk);
	if (o->kind == FAULT_ORDER_DAMAGE)
		plan_damage_print(b, &o->damage);
	if (o->kind == FAULT_ORDER_LINK)
		plan_settings_print(b, &o->settings);
	if (with_at && o->trigger.call)
		plan_trigger_print(b, &o->trigger);
	if (o->stall_ns)
		buf_printf(b, ",\"delay\":\"%s\"", plan_time_text(o->stall_ns).s);
	if (o->for_ns && OF_LASTING & 1U << o->kind)
		buf_printf(b, ",\"for\":\"%s\"", plan_time_text(o->for_ns).s);
	buf_putc(b, '}');
}
