/* The theme on_unequal: the settings of a seed that has the stage of unequal.h. Its features exist in no other theme. */
#include "tests/node/search/unequal.h"

#include <sys/param.h>

/* Name and percentage. */
#define UNEQUAL_FEATURES(X) \
	X(weak_uplink, 65) X(shared_uplink, 35) X(weak_disk, 20) X(weak_memory, 20) X(weak_volume, 15) X(equal_links, 10) \
	X(five_nodes, 25) X(several_weak, 25) X(weak_leads, 75) X(weak_preferred, 35) X(healthy_preferred, 15) \
	X(late_weakness, 30) X(passing_weakness, 15) X(closed_loop, 30) X(light_load, 8) X(single_write, 12) \
	X(weak_entrance, 10) X(loaded_transfer, 25)

enum { SEEDS_PER_THEME = 17 };
enum { LOAD_MS = 21000, SHORT_LOAD_MS = 14000, BACKOFF_LOAD_MS = 50000 };

static struct unequal_features {
#define X(name, percent) bool name;
	UNEQUAL_FEATURES(X)
#undef X
} has, forced_on, forced_off;

static bool is_forced_on, is_forced_off;

bool draw_unequal_force(const char *word)
{
	struct unequal_features *forced = *word == '+' ? &forced_on : &forced_off;
	bool *flag = nullptr;

	if (!strcmp(word + 1, "on_unequal"))
		flag = *word == '+' ? &is_forced_on : &is_forced_off;
#define X(name, percent) if (!strcmp(word + 1, #name)) flag = &forced->name;
	UNEQUAL_FEATURES(X)
#undef X
	if (!flag)
		return false;
	is_forced_on |= *word == '+';
	return *flag = true;
}

bool draw_is_unequal(uint64_t seed, bool has_focus)
{
	return !is_forced_off && (is_forced_on || (!has_focus && seed % SEEDS_PER_THEME == 0));
}

/* The stage needs the production limits and fixed members, so only a few requests and faults precede it. */
static void draw_features(void)
{
	with = (struct features){
		.paxos = with.paxos, .lease_reads = with.lease_reads, .metrics = with.metrics, .batches = with.batches,
		.snapshots = with.snapshots, .txn = with.txn, .sessions = with.sessions, .leases = with.leases,
		.watches = with.watches, .cuts = with.cuts, .crashes = with.crashes, .pauses = with.pauses,
	};
#define X(name, percent) has.name = (draw_chance(percent) || forced_on.name) && !forced_off.name;
	UNEQUAL_FEATURES(X)
#undef X
	has.equal_links &= forced_on.equal_links || !(forced_on.weak_disk || forced_on.weak_memory || forced_on.weak_volume);
	if (has.equal_links)
		has.weak_disk = has.weak_memory = has.weak_volume = false;
	has.weak_uplink |= has.equal_links;
}

/* --- The nodes --- */

/* Returns the first weak node, or with several_weak often the second one, or both. */
static uint64_t draw_victims(uint64_t first, uint64_t second)
{
	return has.several_weak ? DRAW(first, second, first | second) : first;
}

static uint64_t priority_digits(uint64_t node)
{
	uint64_t digits = 1;

	while (node >>= 1)
		digits *= 10;
	return digits;
}

/* Of three nodes, only one may be unable to follow. */
static void draw_weak_nodes(uint64_t count)
{
	uint64_t position = draw_below(count);
	uint64_t first = 1U << position, second = 1U << (position + 1) % count, healthy = 1U << (position + 2) % count;
	uint64_t other_unable = has.five_nodes ? second : first;
	uint64_t slow_uplinks = has.equal_links ? (1U << count) - 1 : draw_victims(first, second);
	uint64_t priorities = 0;

	draw_put("weak_uplink", has.weak_uplink ? slow_uplinks : 0);
	draw_put("weak_disk", has.weak_disk ? draw_victims(first, other_unable) : 0);
	draw_put("weak_memory", has.weak_memory ? draw_victims(first, other_unable) : 0);
	draw_put("weak_volume", has.weak_volume ? draw_victims(first, other_unable) : 0);
	draw_put("first_leader", has.weak_leads ? first : 0);
	if (has.weak_preferred)
		priorities += 2 * priority_digits(first);
	if (has.healthy_preferred)
		priorities += priority_digits(healthy);
	draw_put("priorities", priorities);
}

/*
 * Returns the rate at which a weak leader can send to each follower. Flow control protects the heartbeats only from 1 Mbit/s
 * on (FLOW_UNMEASURED_RATE), so a leader that must stay gets that rate.
 */
static uint64_t draw_uplink(uint64_t count)
{
	bool must_stay = has.equal_links || has.single_write;
	uint64_t link_kbit = has.five_nodes ? DRAW(300, 600) : DRAW(300, 600, 600, 1000);

	if (!has.weak_uplink)
		return 300;
	if (must_stay)
		link_kbit = 1000;
	draw_put("uplink_shared", has.shared_uplink);
	draw_put("uplink_kbit", has.shared_uplink ? link_kbit * (count - 1) : link_kbit);
	return link_kbit;
}

/*
 * One large write meets the smallest real budget. A sustained load that outgrows it would make a run too slow.
 * Below 1 MiB, a leader would refuse requests before it has a backlog that shows its slow uplink.
 */
static void draw_room(struct buf *plan)
{
	if (has.weak_memory && has.single_write) {
		draw_put("weak_memory_kb", 8192);
	} else if (has.weak_memory) {
		draw_put("weak_memory_kb", has.weak_uplink ? 1024 : DRAW(256, 384, 1024));
		buf_puts(plan, "knob MEMORY_BYTES_MIN 1\nknob SNAPSHOT_CHUNK_BYTES 16384\n");
	}
	if (has.weak_volume) {
		draw_put("weak_volume_kb", DRAW(256, 512, 1024));
		buf_puts(plan, "knob DISK_MARGIN_BYTES 65536\n");
	}
}

/* --- The load --- */

/* With their writes waiting, a slow uplink is behind by at most 0.3 s or at least 1 s. */
static uint64_t draw_clients(uint64_t link_kbit, uint64_t bytes)
{
	uint64_t clients = DRAW(2, 4, 16), write_ms = bytes * 8 / link_kbit;

	return clients * write_ms <= 300 ? clients : MAX(clients, 1000 / write_ms + 1);
}

/* A sustained load is far above or far below the capacity of a slow uplink, so that the right decision is clear. */
static void draw_load(uint64_t link_kbit)
{
	uint64_t small_bytes = 5 * link_kbit, large_bytes = 300 * link_kbit;    /* 25 fill the link for 1 s, and one for 2.4 s */
	uint64_t bytes = has.light_load ? DRAW(1500, 10000) : DRAW(small_bytes, 20000, 20000, 20000, large_bytes);
	bool lacks_room = has.weak_memory || has.weak_volume;

	draw_put("load_entrance", has.weak_entrance ? AT_WEAK_NODE : DRAW(AT_HEALTHY_NODE, AT_LEADER));
	if (has.single_write) {
		draw_put("load_bytes", has.weak_memory ? 1200000 : link_kbit * DRAW(300, 800));
		return;
	}
	draw_put("load_bytes", bytes);
	draw_put("load_kbit", link_kbit * (has.light_load ? 25 : DRAW(130, 160, 160, 250)) / 100);
	draw_put("load_keys", lacks_room && bytes <= 20000 ? 12 : 2);
	draw_put("load_clients", has.closed_loop ? draw_clients(link_kbit, bytes) : 0);
}

/* The load outlasts the longest outage, and in some seeds the first two backoffs of a preferred node. */
static void draw_times(void)
{
	bool is_weak = has.weak_uplink || has.weak_disk || has.weak_memory || has.weak_volume;
	uint64_t from_ms = has.late_weakness ? 500 + draw_below(3000) : 0;
	uint64_t load_ms = has.single_write || has.equal_links || !is_weak ? SHORT_LOAD_MS : LOAD_MS;

	if (has.weak_preferred && load_ms == LOAD_MS && !has.five_nodes && draw_chance(20))
		load_ms = BACKOFF_LOAD_MS;
	draw_put("unequal_ms", from_ms + load_ms);
	draw_put("slow_from_ms", from_ms);
	draw_put("slow_until_ms", has.passing_weakness ? from_ms + 1000 + draw_below(load_ms / 2) : 0);
	draw_put("transfer_ms", has.loaded_transfer ? from_ms + 100 + draw_scale(load_ms - 100) : 0);
}

void draw_unequal(struct buf *plan)
{
	uint64_t count;

	draw_features();
	count = has.five_nodes ? 5 : 3;
	draw_put("paxos", with.paxos);
	draw_put("first", count);
	draw_put("wait_for_all", 1);
	draw_put("lease_reads", with.lease_reads);
	draw_put("metrics", with.metrics);
	draw_put("request_ms", 4000);
	draw_put("segment_kb", has.weak_volume ? 16 : 1024);
	draw_put("snapshot_entries", with.snapshots ? DRAW(100, 300) : 0);
	draw_put("delay_us", DRAW(50, 1000, 5000, 12000));
	draw_put("disk_us", DRAW(0, 1000, 5000, 15000));
	draw_put("batch_us", with.batches ? DRAW(500, 2000) : 0);
	draw_put("rate_kbit", DRAW(0, 0, 100000));
	draw_weak_nodes(count);
	draw_put("weak_disk_ms", has.weak_disk ? DRAW(100, 500, 2000) : 0);
	/* The witness hashes these buckets after each entry. */
	buf_puts(plan, "knob KV_DELETION_BUCKETS 16\n");
	draw_room(plan);
	draw_load(draw_uplink(count));
	draw_times();
}
