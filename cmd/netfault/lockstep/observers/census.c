/* census: see census.h */
#include "cmd/netfault/lockstep/observers/census.h"
#include "cmd/netfault/kit/failure.h"
#include "cmd/netfault/lockstep/observers/recovery.h"
#include "cmd/netfault/sandbox/scratch.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

/* The value of a host's CLOCK_MONOTONIC at the start of a run. */
static const uint64_t MONOTONIC_START_NS = 1000000000000;

enum { TYPE, F, VALUE, TIME, FIELDS };

/* --- During the run --- */

void census_open(struct census *c, const struct processes *all)
{
	*c = (struct census){ .all = all, .exchanged_data = must_calloc(all->nodes, sizeof(bool)) };
	if (c->all->run->options->virtual_time.hosts && c->all->directory && failure_is_wanted() && !c->all->run->quiet)
		c->history = scratch_text("%s/history", c->all->directory);
}

/* Whether a restart is a fault depends on its nodes, so census_restart counts it. */
static bool starts_fault(const struct fault_order *o)
{
	if (o->ends || o->kind == FAULT_ORDER_HEAL || o->kind == FAULT_ORDER_CALM || o->kind == FAULT_ORDER_RESUME)
		return false;
	if (o->kind == FAULT_ORDER_DISK)
		return o->disk.error || o->disk.delay_ns;
	if (o->kind == FAULT_ORDER_SKEW)
		return o->offset_ns || o->drift < 1 || o->drift > 1;
	return o->kind != FAULT_ORDER_RESTART;
}

void census_restart(struct census *c, const struct fault_order *o)
{
	c->restarts += o != c->last_restart;
	c->last_restart = o;
}

/* The fault net still lists the pause of a node that has been restarted, so the nodes' own states count for pauses. */
static bool is_fault_in_force(const struct census *c)
{
	struct fault_out in_force;

	fault_net_in_force(c->all->cluster->network.traffic->net, c->all->run->now_ns - c->all->cluster->faults.origin_ns, &in_force);
	for (size_t i = 0; i < in_force.count; i++)
		if (in_force.orders[i].kind != FAULT_ORDER_PAUSE)
			return true;
	for (size_t i = 0; i < c->all->nodes; i++)
		if (c->all->process[i].paused)
			return true;
	return false;
}

void census_faults(struct census *c, const struct fault_out *applied)
{
	const uint64_t faults_before = c->faults;
	struct stat st;

	if (!c->history)
		return;
	for (size_t i = 0; i < applied->count; i++)
		c->faults += starts_fault(&applied->orders[i]);
	c->faults += c->restarts;
	c->restarts = 0;
	c->last_restart = NULL;
	if (!c->faults)
		return;
	MUST_RESERVE(c->change, c->room, c->changes + 1);
	c->change[c->changes++] = (struct census_change){
		.at_ns = c->all->run->now_ns, .in_force = is_fault_in_force(c),
		.history_bytes = stat(c->history, &st) ? 0 : (uint64_t)st.st_size,
	};
	if (c->faults > faults_before)
		c->changes_to_last_start = c->changes;
}

void census_packet(struct census *c, const struct router_end *from, const struct router_end *to, const char *line, size_t len)
{
	static const char payload[] = ",\"data\":";

	if (!c->history || !from || from->role != ROUTER_NODE || to->role != ROUTER_NODE)
		return;
	if (c->exchanged_data[from->index] && c->exchanged_data[to->index])
		return;
	if (memmem(line, len, payload, strlen(payload)))
		c->exchanged_data[from->index] = c->exchanged_data[to->index] = true;
}

/* --- The history --- */

/* A transaction is a list such as [["r",1,null],["append",1,7]]. */
static bool transaction_writes(const struct wire_value *steps)
{
	struct wire_walk all, one;
	struct wire_value step, f;

	if (!steps->kind || !wire_walk_init(&all, steps->json))
		return false;
	while (wire_walk_next(&all, &step))
		if (wire_walk_init(&one, step.json) && wire_walk_next(&one, &f) && !wire_is(&f, "r") &&
		    !wire_is(&f, "read"))
			return true;
	return false;
}

static bool is_write(const struct wire_value *field)
{
	if (wire_is(&field[F], "txn"))
		return transaction_writes(&field[VALUE]);
	return !wire_is(&field[F], "read") && !wire_is(&field[F], "get") && !wire_is(&field[F], "poll");
}

/* Returns the number of changes that precede a completion, whose line starts at this offset of the history. */
static size_t changes_before(const struct census *c, const struct wire_value *time, uint64_t offset)
{
	size_t low = 0, high = c->changes;
	uint64_t time_ns;
	/* A host can be slightly ahead of the network. */
	const bool timed = wire_u64(time, &time_ns) && time_ns >= MONOTONIC_START_NS &&
			   time_ns - MONOTONIC_START_NS <= 2 * c->all->run->now_ns;

	while (low < high) {
		const size_t middle = (low + high) / 2;
		const struct census_change *change = &c->change[middle];

		if (timed ? change->at_ns <= time_ns - MONOTONIC_START_NS : change->history_bytes <= offset)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

static void count_line(const struct census *c, struct coverage *found, struct recovery *recovery, struct wire_text line, uint64_t offset)
{
	struct wire_value field[FIELDS];
	struct json_scan error;
	size_t changes;

	if (*line.p != '{' || !wire_alone(line.p, line.len, &error).kind)
		return;
	wire_body(WIRE_NAMES("type", "f", "value", "time"), line, field);
	found->has_history |= field[TYPE].kind == WIRE_STRING;
	if (wire_is(&field[F], "admin")) {
		found->actions += wire_is(&field[TYPE], "invoke");
		found->actions_succeeded += wire_is(&field[TYPE], "ok");
		return;
	}
	changes = changes_before(c, &field[TIME], offset);
	recovery_add(recovery, line, changes >= c->changes_to_last_start && (!changes || !c->change[changes - 1].in_force));
	if (!wire_is(&field[TYPE], "ok"))
		return;
	if (!changes)
		found->succeeded[COVERAGE_BEFORE]++;
	else if (c->change[changes - 1].in_force)
		found->succeeded[COVERAGE_DURING]++;
	else
		found->succeeded[COVERAGE_AFTER]++;
	found->write_before_fault |= changes < c->changes_to_last_start && is_write(field);
}

static void count_operations(const struct census *c, struct coverage *found)
{
	struct stat st;
	struct recovery recovery = { .client = NULL };
	FILE *history;
	char *text = NULL;
	size_t room = 0;
	uint64_t offset = 0;

	/* Opening a FIFO would block. */
	if (stat(c->history, &st) || !S_ISREG(st.st_mode) || !(history = fopen(c->history, "re")))
		return;
	for (ssize_t len; (len = getline(&text, &room, history)) > 0; offset += (uint64_t)len)
		count_line(c, found, &recovery, (struct wire_text){ text, strcspn(text, "\r\n") }, offset);
	recovery_warn(&recovery, c->all->run);
	recovery_release(&recovery);
	free(text);
	fclose(history);
}

static void find_silent_node(const struct census *c, struct coverage *found)
{
	for (size_t i = 0; c->all->nodes > 1 && i < c->all->nodes && !*found->silent_node; i++)
		if (!c->exchanged_data[i])
			snprintf(found->silent_node, sizeof(found->silent_node), "%s", c->all->process[i].end->name);
}

static bool is_failed_flush_untested(const struct disks *disks)
{
	for (size_t i = 0; i < disks->all->nodes && !disks->crash_after_flush_error; i++)
		if (disks->disk[i].saw_flush_error)
			return true;
	return false;
}

static bool plans_fault(const struct fault_options *o)
{
	for (size_t i = 0; i < o->order_count; i++) {
		const struct fault_order *order = &o->orders[i];

		if (!order->permanent && (starts_fault(order) || order->kind == FAULT_ORDER_RESTART))
			return true;
	}
	return false;
}

void census_close(struct census *c, const struct disks *disks, const struct point_kinds *kinds)
{
	struct coverage found = {
		.measured = true, .faults = c->faults, .has_plan = plans_fault(&c->all->run->options->faults.model),
		.disk_exits = disks->excused_exits, .failed_flush_untested = is_failed_flush_untested(disks),
	};

	if (c->history && c->all->run->status == EXIT_DONE) {
		count_operations(c, &found);
		find_silent_node(c, &found);
		kinds_list(kinds, &found);
		failure_record()->coverage = found;
	}
	free(c->change);
	free(c->exchanged_data);
}
