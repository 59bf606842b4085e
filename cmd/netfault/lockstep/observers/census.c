/* census: see census.h */
#include "cmd/netfault/lockstep/observers/census.h"
#include "cmd/netfault/account/account.h"
#include "cmd/netfault/account/number.h"
#include "cmd/netfault/kit/failure.h"
#include "cmd/netfault/sandbox/scratch.h"
#include "lib/format/virtual.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

/* --- During the run --- */

static const char *history_path(void)
{
	return scratch_path("run/history");
}

void census_open(struct census *c, const struct processes *all)
{
	*c = (struct census){
		.all = all, .account = all->run->options->trial.account, .exchanged_data = must_calloc(all->nodes, sizeof(bool)),
	};
	if (c->account)
		c->history = history_path();
}

void census_restart(struct census *c, const struct fault_order *o)
{
	c->restarts += o != c->last_restart;
	c->last_restart = o;
}

/* The fault net still lists the pause of a node that has been restarted, so the nodes' own states count for pauses. */
static bool is_fault_in_force(const struct census *c)
{
	if (fault_net_count(c->all->cluster->network.traffic->net, ~(1U << FAULT_ORDER_PAUSE)))
		return true;
	for (size_t i = 0; i < c->all->nodes; i++)
		if (c->all->process[i].paused)
			return true;
	return false;
}

void census_faults(struct census *c, const struct fault_out *applied)
{
	uint64_t started = c->restarts;
	struct stat st;

	c->restarts = 0;
	c->last_restart = nullptr;
	if (!c->account)
		return;
	for (size_t i = 0; i < applied->count; i++)
		started += account_is_fault(&applied->orders[i]);
	account_add_change(c->account, c->all->run->now_ns, started, is_fault_in_force(c),
			   stat(c->history, &st) ? 0 : (uint64_t)st.st_size);
}

/* --- Packets --- */

/* Returns the number after the key, or 0. */
static uint64_t find_number(struct wire_text header, const char *key)
{
	const char *found = memmem(header.p, header.len, key, strlen(key));

	return found ? strtoull(found + strlen(key), nullptr, 10) : 0;
}

/* Returns the place for the adapter that owns a port of a client host. */
static uint64_t *owner_of(struct census *c, const struct router_end *client, uint64_t port)
{
	const uint32_t known = c->ports.count, number = must_number(&c->ports, &c->memory, (uint64_t)(uintptr_t)client << 16 ^ port);

	MUST_RESERVE(c->owner, c->room, c->ports.count);
	if (number == known)
		c->owner[number] = 0;
	return &c->owner[number];
}

/* A connection attempt counts as a request, and only data counts as a reply. */
static void add_contact(struct census *c, const struct router_end *from, const struct router_end *to, struct wire_text header,
			bool has_data)
{
	static const char syn[] = "\"type\":\"syn\"";
	const bool is_reply = from->role == ROUTER_NODE, connects = memmem(header.p, header.len, syn, strlen(syn));
	const uint64_t adapter = find_number(header, VIRTUAL_OWNER_KEY);
	uint64_t *owner;

	if (!has_data && (is_reply || !connects))
		return;
	owner = owner_of(c, is_reply ? to : from, find_number(header, is_reply ? ",\"to\":" : ",\"from\":"));
	if (connects || (adapter && !is_reply))
		*owner = adapter;
	account_add_contact(c->account, *owner, (is_reply ? from : to)->index, is_reply, c->all->run->now_ns);
}

void census_packet(struct census *c, const struct router_end *from, const struct router_end *to, const char *line, size_t len)
{
	static const char key[] = ",\"data\":";
	const char *data;

	if (!c->account || !from || (from->role != ROUTER_NODE && to->role != ROUTER_NODE))
		return;
	if (from->role == to->role && c->exchanged_data[from->index] && c->exchanged_data[to->index])
		return;
	data = memmem(line, len, key, strlen(key));
	if (from->role != to->role)
		add_contact(c, from, to, (struct wire_text){ line, data ? (size_t)(data - line) : len }, data);
	else if (data)
		c->exchanged_data[from->index] = c->exchanged_data[to->index] = true;
}

/* --- After the run --- */

static void find_silent_node(const struct census *c, struct coverage *found)
{
	for (size_t i = 0; c->all->run->options->virtual_time.hosts && c->all->nodes > 1 && i < c->all->nodes; i++) {
		if (c->exchanged_data[i])
			continue;
		coverage_add_chance_gap(found, scratch_text("a node, such as '%s', never exchanged data with another node: "
							    "check that the nodes form one cluster", c->all->process[i].end->name));
		return;
	}
}

static bool is_failed_flush_untested(const struct disks *disks)
{
	for (size_t i = 0; i < disks->all->nodes && !disks->crash_after_flush_error; i++)
		if (disks->disk[i].saw_flush_error)
			return true;
	return false;
}

void census_close(struct census *c, const struct disks *disks, const struct point_kinds *kinds, uint64_t stalls)
{
	struct coverage *found = &failure_record()->coverage;

	if (c->account && c->all->run->status == EXIT_DONE) {
		found->counts.stalls = stalls;
		found->counts.disk_exits = disks->excused_exits;
		find_silent_node(c, found);
		if (is_failed_flush_untested(disks))
			coverage_add_chance_gap(found, "no power failure followed an EIO, so lost data can stay hidden: "
						"add crash-all to --nemesis, or a crash to the plan");
		kinds_list(kinds, found);
	}
	memory_release(&c->memory);
	free(c->owner);
	free(c->exchanged_data);
}

void census_read_history(const struct run *run)
{
	const struct net_options *o = run->options;

	account_read(o->trial.account, history_path(), net_history_start_ns(o, o->cluster.workload), run->now_ns);
}
