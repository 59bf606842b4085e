/* orders: see trace.h.  Interprets the events of faults, triggers and damage. */
#include "lib/format/trace/trace.h"
#include "lib/core/fault/aimed.h"
#include "lib/format/plan/plan.h"

int trace_parse_order(struct fault_order *order, const struct trace_event *e, uint64_t ready_ns, struct plan_error *error)
{
	if (plan_parse(order, e->fault.p, e->fault.len, e->kind != TRACE_TRIGGER, error))
		return -1;
	order->at_ns = e->kind != TRACE_TRIGGER ? e->at : ready_ns + order->at_ns;
	order->line = e->line;
	return 0;
}

static const char *name_of(const struct fault_order *o)
{
	if (o->disk.error)
		return o->disk.error == FAULT_DISK_EIO ? "EIO" : "ENOSPC";
	if (o->kind == FAULT_ORDER_DISK)
		return o->disk.delay_ns ? "slow disk" : "disk repair";
	return o->kind == FAULT_ORDER_CRASH && !o->kills ? "power failure" : plan_type_of(o);
}

bool trace_is_stall(const struct trace_event *e)
{
	struct wire_value type;

	if (e->kind != TRACE_TRIGGER)
		return false;
	wire_fields((const char *const[]){ "type", nullptr }, e->fault, &type);
	return wire_is(&type, "stall");
}

void trace_describe_trigger(struct buf *b, const struct trace_event *e)
{
	struct plan_error error;
	struct fault_order o;

	if (trace_parse_order(&o, e, 0, &error) || !o.trigger.call)
		buf_puts(b, "fault on ");
	else if (fault_is_single_error(&o))
		buf_printf(b, "one %s on ", name_of(&o));
	else if (o.kind == FAULT_ORDER_STALL)
		buf_printf(b, "stall of %g ms on ", (double)o.stall_ns / 1e6);
	else if (wire_text_is(e->node, o.nodes))
		buf_printf(b, "%s on ", name_of(&o));
	else
		buf_printf(b, "%s on %s, with ", name_of(&o), o.nodes);
	buf_printf(b, "%.*s %.*s", (int)e->node.len, e->node.p, (int)e->text.len, e->text.p);
	fault_order_release(&o);
}

void trace_describe_damage(struct buf *b, const struct trace_event *e)
{
	struct plan_error error;
	struct fault_order o;
	const char *file = o.damage.file;

	buf_add(b, e->node.p, e->node.len);
	if (trace_parse_order(&o, e, 0, &error))
		return;
	if (!strncmp(file, "./", strlen("./")))
		file += strlen("./");
	buf_puts(b, " '");
	for (; *file; file++) {
		file += *file == '\\' && file[1];
		buf_putc(b, *file);
	}
	buf_puts(b, "': ");
	if (o.damage.how == FAULT_DAMAGE_FLIP)
		buf_printf(b, "a bit of byte %ju flipped", (uintmax_t)o.damage.offset);
	else if (o.damage.how == FAULT_DAMAGE_ZERO)
		buf_printf(b, "the block of byte %ju zeroed", (uintmax_t)o.damage.offset);
	else if (o.damage.how == FAULT_DAMAGE_TRUNCATE)
		buf_printf(b, "truncated at byte %ju", (uintmax_t)o.damage.offset);
	else
		buf_puts(b, "removed");
	fault_order_release(&o);
}
