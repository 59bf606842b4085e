/*
 * What a seed draws first: a few features, and from them the settings and knobs (swarm testing). Features hide each
 * other's faults, so many seeds have only few of them. A fault often needs five related features at once, which
 * independent draws hardly ever give, so most seeds also have a theme.
 */
#include "tests/node/search/world.h"

#include <inttypes.h>

struct features with;

/* The features that a seed of this theme always has, and those that it often has. */
static const struct theme { const char *name, *always, *often; } themes[] = {
	{ "on_sessions", "sessions txn", "merges few_sessions few_answers needs odd_texts snapshots crashes" },
	{ "on_clients", "clients sessions leases few_sessions few_waiting",
	  "few_answers txn merges needs snapshots crashes restore bursts pipelines cuts" },
	{ "on_leaders", "aimed cuts",
	  "deafness holds pauses transfers sessions hints lease_reads echoes" },
	{ "on_priorities", "priorities aimed", "transfers crashes stops cuts stalls members wipes roles quorums lease_reads leases" },
	{ "on_equal_texts", "same_text cuts", "paxos aimed holds pauses" },
	{ "on_members", "members", "aimed crashes cuts deafness pauses wipes snapshots echoes outages" },
	{ "on_quorums", "paxos", "quorums other_quorums grid roles members transfers crashes cuts wipes down" },
	{ "on_registers", "paxos registers knobs backups echoes many_keys",
	  "members snapshots aimed crashes cuts loss probes" },
	{ "on_files", "snapshots probes",
	  "damage live_damage power trips backups aimed crashes knobs idle relapses odd_texts deletions" },
	{ "on_stops", "stops relapses", "disk_errors trips power stalls bursts transfers machine clogs" },
	{ "on_clusters", "strangers restore backups echoes", "wipes any_loss members by_init trips aimed relapses" },
	{ "on_first_start", "early", "crashes trips power stalls cuts by_init wipes absent down relapses" },
	{ "on_losses", "wipes", "any_loss rivals anew restore strangers members crashes aimed relapses" },
	{ "on_slowness", "slow_disk", "members transfers stalls down registers crashes outages" },
	{ "on_catching_up", "snapshots big small members", "knobs many_keys wipes crashes live_damage aimed probes" },
	{ "on_repairs", "snapshots live_damage members probes aimed", "knobs backups crashes idle trips power cuts registers" },
	{ "on_rejoins", "damage trips aimed", "live_damage power markers members cuts relapses small_volumes" },
	{ "on_markers", "markers any_loss", "damage members restore" },
	{ "on_stranding", "stranding", "paxos snapshots crashes trips" },
	{ "on_leases", "leases watches", "txn churn few_changes transfers pauses clocks clogs knobs" },
	{ "on_expiry", "expiry txn", "watches leases many_keys snapshots knobs backups restore crashes clocks churn" },
	{ "on_ticks", "expiry cuts aimed", "paxos transfers holds pauses probes bursts" },
	{ "on_programs", "machine", "bad_programs bad_commands sessions snapshots crashes cuts stops anew" },
	{ "on_space", "full_disks snapshots", "small_volumes big small down crashes wipes members leases backups aimed outgrown" },
	{ "on_memory", "tiny_memory big many_keys",
	  "snapshots knobs overwrites outgrown progress sessions leases registers backups crashes wipes members" },
	{ "on_rollbacks", "rollbacks", "cuts crashes snapshots knobs transfers pauses lease_reads relapses" },
	{ "on_last_copies", "last_copies rollbacks", "cuts crashes snapshots knobs transfers" },
	{ "on_links", "fragments slow_links big", "throttles short_queues loss late twice crashes snapshots members registers" },
	{ "on_bulk", "bulk", "throttles short_queues loss crashes cuts transfers roles" },
	{ "on_overload", "few_waiting bursts pipelines", "sessions stalls big cuts transfers clogs" },
	{ "on_minority", "minority overwrites small_volumes stalls throttles",
	  "large_replies large_register outgrown" },
	{ "on_budgets", "minority large_replies small_budget crashes throttles",
	  "small_volumes stalls pauses cuts full_disks wipes members" },
	{ "on_packing", "packing batches", "sessions watches leases txn cuts stalls pauses timers snapshots crashes aimed" },
	{ "on_register_space", "paxos large_register full_disks progress",
	  "small_volumes stalls throttles snapshots" },
	{ "on_mistakes", "mistakes snapshots backups",
	  "foreign_files peer_files wrong_lists forgotten_joins unmounts progress members crashes cuts registers" },
};
enum { THEMES = sizeof(themes) / sizeof(*themes) };
constexpr uint64_t SEEDS_PER_MISTAKES = 11;     /* a prime, because some choices of a run depend on the seed's remainders */

static struct features forced_on, forced_off, emphasized;
static bool themes_on[THEMES], themes_off[THEMES];
static bool has_focus;                  /* the options select a feature or a theme, other than the protocol */
static uint64_t dice;
static struct buf *plan;

/* Each has one of its two values in half or more of the seeds that have the feature. */
static const struct { const bool *feature; const char *name; uint64_t one, other; } knobs[] = {
	{ &with.knobs, "SNAPSHOT_SLICE_BYTES", 1, 200 }, { &with.knobs, "ENTRIES_A_TURN", 1, 3 },
	{ &with.knobs, "NODE_CACHE_BYTES", 1, 2000 }, { &with.knobs, "LOG_BLOCK_BYTES", 64, 512 },
	{ &with.knobs, "LOG_MARK_ENTRIES", 1, 4 }, { &with.knobs, "WINDOW_BYTES", 500, 4000 },
	{ &with.knobs, "WINDOW_MESSAGES", 2, 4 }, { &with.knobs, "MESSAGE_BYTES", 64, 256 },
	{ &with.knobs, "ENTRY_WINDOW_BYTES", 64, 1000 }, { &with.knobs, "CHOSEN_EVERY_BYTES", 1, 1000 },
	{ &with.knobs, "SNAPSHOT_CHUNK_BYTES", 700, 1024 }, { &with.knobs, "BACKUP_CHUNK_BYTES", 300, 1024 },
	{ &with.knobs, "SYNC_REGISTERS", 1, 2 }, { &with.knobs, "RESERVED_AT_ONCE", 1, 3 },
	{ &with.knobs, "FAR_BEHIND", 1, 5 }, { &with.knobs, "LEARNER_GAP_MAX", 4, 8 },
	{ &with.knobs, "MARK_SLOTS", 2, 4 }, { &with.knobs, "MARK_ENTRIES", 2, 4 },
	{ &with.knobs, "CHANGES_LONG_BYTES", 2, 16 }, { &with.knobs, "WATCH_AHEAD_BYTES", 100, 2000 },
	{ &with.knobs, "WATCH_PIECE_BYTES", 100, 2000 }, { &with.knobs, "CHANGES_A_TURN", 1, 3 },
	{ &with.knobs, "KV_LEASE_KEYS_MAX", 1, 3 }, { &with.knobs, "FORWARD_LINE_BYTES", 1, 128 },
	{ &with.knobs, "PAXOS_TEXT_BYTES_MAX", 100, 1000 }, { &with.machine, "MACHINE_WAITING_MAX", 1, 3 },
	{ &with.knobs, "DUPLICATE_BYTES", 1, 200 },
	{ &with.expiry, "KV_TICK_BUDGET", 1, 1200 }, { &with.expiry, "KV_DELETION_BUCKETS", 2, 16 },
	{ &with.few_sessions, "KV_SESSIONS_MAX", 3, 8 }, { &with.few_sessions, "KV_SESSION_ENTRIES", 10, 50 },
	{ &with.few_sessions, "KV_SESSIONS_TOLD_MAX", 2, 5 },
	{ &with.few_changes, "KV_CHANGES_BYTES_MAX", 2 << 10, 16 << 10 },
	{ &with.few_waiting, "NODE_REQUESTS_MAX", 4, 16 }, { &with.few_waiting, "NODE_WATCHES_MAX", 1, 3 },
	{ &with.few_waiting, "NODE_CHANGES_MAX", 2, 3 }, { &with.few_waiting, "KV_LEASES_MAX", 2, 3 },
	{ &with.few_waiting, "NODE_BACKLOG_BYTES", 1000, 8000 },
	{ &with.few_waiting, "NODE_REQUEST_BYTES_MAX", 16 << 10, 64 << 10 },
	{ &with.knobs, "COMMIT_NOTICE_CREDIT", 1, 2 },
	{ &with.knobs, "POOL_SLACK_BYTES", 1, 200 }, { &with.knobs, "SHRINK_STEP_BYTES", 1, 200 },
	{ &with.knobs, "RECLAIM_PERIOD_NS", 20 * MS, 200 * MS }, { &with.knobs, "CHANGES_CHUNK_BYTES", 100, 200 },
	{ &with.live_damage, "SCRUB_PAUSE_MS", 20, 500 }, { &with.live_damage, "SCRUB_SLICE_BYTES", 4096, 16384 },
	{ &with.stranding, "NODE_BACKLOG_BYTES", 1000, 2000 },
	{ &with.knobs, "COMPARISON_EVERY_MS", 100, 1000 }, { &with.knobs, "COMPARISON_SLICE_BYTES", 1, 200 },
	{ &with.tiny_memory, "SNAPSHOT_COPY_BYTES", 1, 2000 }, { &with.tiny_memory, "POOL_SLACK_BYTES", 1, 200 },
	{ &with.few_waiting, "WATCHES_BYTES_MAX", 700, 1500 },
};

uint64_t draw_below(uint64_t limit)
{
	return random_below(&dice, limit);
}

bool draw_chance(unsigned percent)
{
	return draw_below(100) < percent;
}

uint64_t draw_scale(uint64_t most)
{
	return 1 + draw_below(most >> draw_below(64 - (uint64_t)__builtin_clzll(most)));
}

bool draw_force(const char *word)
{
	struct features *forced = *word == '+' ? &forced_on : &forced_off;

	has_focus |= *word == '+' && strcmp(word, "+paxos");
#define X(name, percent) if (!strcmp(word + 1, #name)) return forced->name = true;
	FEATURES(X)
#undef X
	for (const struct theme *t = themes; t < themes + THEMES; t++)
		if (!strcmp(word + 1, t->name))
			return (*word == '+' ? themes_on : themes_off)[t - themes] = true;
	return draw_unequal_force(word);
}

unsigned draw_emphasis(const bool *feature)
{
#define X(name, percent) if (feature == &with.name && emphasized.name) return (unsigned)DRAW(1, 4, 16);
	FEATURES(X)
#undef X
	return 1;
}

static bool has_word(const char *words, const char *word)
{
	return strstr(text_of(" %s ", words), text_of(" %s ", word));
}

/* False: the options forbid this theme. */
static bool take_theme(const struct theme *t)
{
	if (themes_off[t - themes] || (forced_off.paxos && has_word(t->always, "paxos")))
		return false;
#define X(name, percent) emphasized.name |= has_word(t->always, #name) || (has_word(t->often, #name) && draw_chance(60));
	FEATURES(X)
#undef X
	return true;
}

/* Returns the percentage to which the chances of the other features are scaled. */
static uint64_t draw_themes(uint64_t seed)
{
	bool themed = false;

	for (const struct theme *t = themes; t < themes + THEMES; t++)
		themed |= themes_on[t - themes] && take_theme(t);
	/* Mistakes exclude many other features, so they hardly combine with other themes. They get their own share of the seeds. */
	for (const struct theme *t = themes; t < themes + THEMES && !themed && seed % SEEDS_PER_MISTAKES == 0; t++)
		themed = has_word(t->always, "mistakes") && take_theme(t);
	for (uint64_t count = themed ? 0 : DRAW(0, 1, 1, 1, 2); count; count--)
		themed |= take_theme(&themes[draw_below(THEMES)]);
	return themed ? DRAW(10, 25, 50) : DRAW(25, 40, 60, 100);
}

/* These change how everything else works, and hide no other feature. */
static bool ignores_density(const bool *feature)
{
	return feature == &with.paxos || feature == &with.fragments;
}

/* Mistakes need a store on disk, and quorums that do not depend on the options of a node. They replace the other damage. */
static void adjust_to_mistakes(void)
{
	bool has_kind = with.foreign_files || with.peer_files || with.wrong_lists || with.forgotten_joins || with.unmounts;

	with.mistakes = (with.mistakes || has_kind) && !forced_off.mistakes && !with.rollbacks && !with.bulk && !with.minority;
	if (!with.mistakes)
		return;
	if (!has_kind)
		with.foreign_files = with.peer_files = with.wrong_lists = with.unmounts = true;
	with.members |= with.forgotten_joins;
	/* Fragments hide a foreign value in a message. */
	with.fragments &= draw_chance(30) || forced_on.fragments;
	with.in_memory = with.machine = with.quorums = with.other_quorums = with.grid = with.roles = with.absent = false;
	with.any_loss = with.rivals = with.anew = with.restore = with.deletions = with.stranding = with.long_run = false;
	with.full_disks = with.small_volumes = with.outgrown = with.tiny_memory = with.slow_disk = with.floods = false;
}

static void draw_features(uint64_t seed)
{
	uint64_t density = draw_themes(seed);

#define X(name, percent) \
	with.name = draw_below(10000) < (percent) * (ignores_density(&with.name) ? 100 : density); \
	with.name = (with.name || emphasized.name || forced_on.name) && !forced_off.name;
	FEATURES(X)
#undef X
	adjust_to_mistakes();
	/* A rollback needs fixed members, and the store for its checks. */
	if (with.rollbacks)
		with.members = with.wipes = with.any_loss = with.damage = with.live_damage = with.deletions = with.restore =
			with.anew = with.rivals = with.absent = with.quorums = with.other_quorums = with.roles =
			with.in_memory = with.machine = with.stranding = with.markers = false;
	/* A power failure can remove the proof that a write is committed, and a full disk the files from before a rejoin. */
	with.last_copies &= with.rollbacks;
	if (with.last_copies)
		with.power = with.full_disks = with.small_volumes = with.outgrown = with.tiny_memory = false;
	/* The bulk load has the real limits, and only the links may slow it down. */
	if (with.bulk)
		with.small_budget = with.minority = with.overwrites = with.large_replies = with.large_register =
			with.outgrown = with.small = with.floods = with.knobs = with.few_waiting = with.many_keys = with.slow_disk = with.far =
			with.machine = with.in_memory = with.quorums = with.other_quorums = with.grid =
			with.down = with.full_disks = with.small_volumes = with.timers = with.long_run = with.stranding =
			with.priorities = false;
	/* The nodes outside the minority stay healthy. */
	if (with.minority)
		with.loss = with.late = with.slow_links = with.slow_disk = with.few_waiting = with.floods = with.early =
			with.machine = with.in_memory = with.restore = with.anew = with.rivals = with.long_run =
			with.timers = with.far = with.absent = with.stranding = false;
	if (!with.paxos)
		with.quorums = with.grid = with.roles = with.registers = with.large_register = with.other_quorums = false;
	/* The search knows only a generous bound for the size of such a state, by which no small volume has room. */
	if (with.minority && with.small_volumes)
		with.sessions = with.merges = with.few_sessions = with.few_answers = with.big = with.registers = false;
	/* A volatile node cannot restart with another budget. */
	with.tiny_memory &= !with.bulk && !with.in_memory && !with.machine && !with.minority;
	with.progress |= with.minority;
	/* A full queue of requests refuses writes, and a bad command stops all programs. */
	with.progress &= !with.few_waiting && !with.stranding && !with.machine && !with.in_memory;
	with.overwrites |= with.large_replies;
	/* Tiny fragments of large values would take most of the search's time. */
	with.fragments &= !(with.overwrites || with.large_register || with.outgrown) || forced_on.fragments;
	with.many_keys &= !with.outgrown;
	if (with.machine)
		with.txn = with.leases = with.watches = with.needs = with.merges = with.same_text = with.expiry = false;
	else
		with.bad_programs = with.bad_commands = false;
	with.quorums &= !with.grid;
	with.other_quorums &= !with.roles;
	with.clocks &= !with.restore && !with.anew;
	with.long_lines &= with.small;
	/* With one register per page, a distant node would need minutes for a backup. */
	with.far &= !(with.registers && with.many_keys);
	with.absent &= !with.grid && !with.quorums && !with.roles && !with.in_memory;
	if (with.same_text)
		with.sessions = with.merges = with.few_sessions = with.needs = with.txn = false;
	with.cuts |= with.same_text;
	with.wipes |= with.any_loss;
	with.backups |= with.restore;
	with.txn |= with.merges;
	with.sessions |= with.merges || with.few_sessions || (with.few_answers && !with.same_text);
	with.small |= with.floods;
	with.leases |= with.churn && !with.machine;
}

void draw_put(const char *name, uint64_t value)
{
	if (value)
		buf_printf(plan, "set %s %" PRIu64 "\n", name, value);
}

static uint64_t one_of_first(uint64_t first)
{
	return UINT64_C(1) << draw_below(first);
}

static void draw_cluster(void)
{
	uint64_t first = with.grid ? DRAW(4, 6) : with.quorums ? DRAW(3, 4, 5, 5) :
		with.absent ? DRAW(3, 3, 4, 5) : with.roles && !with.bulk ? DRAW(2, 3, 3, 4, 5) :
		with.rollbacks || with.bulk || with.minority ? DRAW(3, 3, 3, 4, 5) : DRAW(1, 2, 3, 3, 3, 3, 3, 4, 5, 5);
	uint64_t spare = with.members ? 1 + draw_below(first < 5 ? 3 : NODES - first) : 0;
	uint64_t special = one_of_first(first + spare);
	uint64_t voteless = with.roles && !with.bulk && draw_chance(50) ? special : 0;

	draw_put("paxos", with.paxos);
	draw_put("first", first);
	draw_put("spare", spare);
	draw_put("absent", with.absent ? one_of_first(first) : 0);
	draw_put("wait_for_all", !with.absent && !with.mistakes && draw_chance(50));
	draw_put("grid", with.grid);
	if (with.grid || with.quorums)
		voteless &= ~UINT64_C(0) << first;
	draw_put("voteless", voteless);
	draw_put("voteless_propose", voteless && draw_chance(50));
	if (with.roles && !voteless)
		draw_put("passive", draw_chance(50) ? special : draw_below(1U << NODES) & ~one_of_first(first));
	if (with.quorums) {
		uint64_t two = 2 + draw_below(first - 2), given = DRAW(1, 2, 3);

		draw_put("quorum1", given & 1 ? first + 1 - two : 0);
		draw_put("quorum2", given & 2 ? two : 0);
	}
	if ((with.grid || with.quorums) && draw_chance(50))
		draw_put("plain", draw_chance(75) ? ((1U << NODES) - 1) >> first << first : one_of_first(first));
	if (with.far && first >= 3) {
		draw_put("far", one_of_first(first));
		draw_put("far_ms", DRAW(40, 100, 250));
	}
	if (with.tiny_memory) {
		draw_put("memory_kb", DRAW(64, 96, 128, 256));
		draw_put("tight", DRAW((1U << NODES) - 1, (1U << NODES) - 1, one_of_first(first), one_of_first(first) | special));
	}
	if (with.down) {
		draw_put("down", draw_below(1U << NODES));
		draw_put("down_leader", draw_chance(50));
		draw_put("down_hangs", draw_chance(25));
		draw_put("down_cut", DRAW(0, 0, 0, 1, 2));
		draw_put("down_full", with.full_disks && draw_chance(70));
	}
}

/* Only the default of --snapshot-every is postponed, so knobs make that small. */
static void draw_snapshot_size(void)
{
	uint64_t kb = DRAW(1, 4, 16);

	if (draw_chance(50))
		draw_put("snapshot_kb", kb);
	else
		buf_printf(plan, "knob SNAPSHOT_DEFAULT_BYTES %" PRIu64 "\nknob SNAPSHOT_LARGE_STATE_BYTES 1\n"
			   "knob SNAPSHOT_LARGE_COMMAND_BYTES 1\n", kb << 10);
}

/* A short probation causes transfers in the midst of the faults. */
static void draw_priorities(void)
{
	uint64_t digits = 0;

	for (int i = 0; i < NODES; i++)
		digits = 10 * digits + DRAW(0, 0, 1, 2, 3);
	draw_put("priorities", digits);
	buf_printf(plan, "knob PROBATION_MS %" PRIu64 "\nknob PROBATION_TIMEOUTS 0\n", DRAW(5, 30, 100));
}

static void draw_options(void)
{
	if (with.priorities)
		draw_priorities();
	draw_put("by_init", with.by_init);
	draw_put("in_memory", with.in_memory);
	draw_put("metrics", with.metrics);
	draw_put("lease_reads", with.lease_reads);
	draw_put("machine", with.machine ? DRAW(1, 1, 1, 2) : 0);
	draw_put("segment_kb", with.damage && draw_chance(50) ? 4 : DRAW(4, 4, 16, with.small_volumes ? 8 : 64));
	if (with.timers) {
		draw_put("election_ms", DRAW(100, 150, 400));
		draw_put("heartbeat_ms", DRAW(15, 30, 60));
	}
	if (with.snapshots && with.bulk)
		draw_put("snapshot_entries", DRAW(30, 100));
	else if (with.snapshots && draw_chance(80))
		draw_put("snapshot_entries", DRAW(1, 3, 10, 10, 30, 100));
	else if (with.snapshots)
		draw_snapshot_size();
	draw_put("small", with.small);
	draw_put("few_answers", with.few_answers);
}

static void draw_surroundings(void)
{
	bool needs_time = with.slow_disk || with.absent || with.restore || with.anew || with.few_answers ||
			  with.rollbacks || (with.mistakes && draw_chance(40));
	uint64_t length_ms = DRAW(2000, 3000, 5000) * (with.long_run ? 14 : needs_time ? 2 : 1);

	/* The check of progress needs a healthy quorum for longer than its limit. */
	if (with.progress && !with.long_run)
		length_ms = with.minority ? DRAW(7000, 12000) : 6000;
	draw_put("progress", with.progress);
	draw_put("length_ms", with.early && !needs_time ? length_ms / 5 : length_ms);
	draw_put("delay_us", DRAW(50, 1000, 3000, 5000, 12000));
	draw_put("disk_us", with.slow_disk ? DRAW(30000, 100000, 300000, 1000000, 1000000) : DRAW(0, 1000, 5000, 15000));
	draw_put("fast_disks", with.slow_disk && draw_chance(50) ? draw_below(1U << NODES) : 0);
	draw_put("program_us", with.machine ? DRAW(0, 500, 5000) : 0);
	draw_put("batch_us", with.batches ? DRAW(500, 2000, 5000) : 0);
	draw_put("turns", with.batches ? DRAW(1, 3, 0) : 0);
	draw_put("loss", with.loss ? DRAW(5, 30, 120) : 0);
	draw_put("late", with.late ? DRAW(5, 30, 120) : 0);
	draw_put("twice", with.twice ? DRAW(5, 30, 120) : 0);
	draw_put("echoes", with.echoes ? DRAW(5, 20, 60) : 0);
	draw_put("fast", with.clocks ? draw_below(1U << NODES) : 0);
	draw_put("power", with.power);
	draw_put("volume_kb", with.small_volumes ? with.overwrites || with.large_register ? (with.large_register ? 640 : 448) : DRAW(192, 256, 384) : 0);
	draw_put("fills_last", with.full_disks && draw_chance(50));
	draw_put("damages_last", with.live_damage && draw_chance(50));
	draw_put("outgrown", with.outgrown ? DRAW(1, 2) : 0);
	draw_put("outgrows_memory", with.outgrown && (with.tiny_memory || draw_chance(30)));
	draw_put("any_loss", with.any_loss);
	draw_put("last_copies", with.last_copies);
	draw_put("idle", with.idle);
	draw_put("expiry", with.expiry);
	draw_put("churn", with.churn ? DRAW(1, 2) : 0);
}

/* An outage lasts for a few writes or more, and its backlog stays within a few megabytes. */
static void draw_bulk(void)
{
	uint64_t rate_kbit = DRAW(2000, 2000, 4000, 10000), bytes = DRAW(64, 3000, 20000, 20000, 100000, 250000);
	uint64_t outage_ms = DRAW(8, 16, 32) * 1000000 / rate_kbit;

	draw_put("rate_kbit", rate_kbit);
	draw_put("queue_bytes", with.short_queues ? DRAW(64, 256) << 10 : 0);
	draw_put("bulk_bytes", bytes);
	draw_put("bulk_percent", DRAW(10, 25, 45));
	draw_put("bulk_forwarded", draw_chance(30));
	draw_put("bulk_outage_ms", draw_chance(70) ? outage_ms : 0);
	draw_put("bulk_snapshots", draw_chance(50));
	draw_put("bulk_failover", DRAW(0, 1, 2, 2));
}

/* A fragment's header does not shrink with its data, so a slow link gets longer fragments. */
static void draw_fragments(uint64_t rate_kbit)
{
	uint64_t fragment_bytes = rate_kbit ? DRAW(64, 128, 256) : DRAW(16, 32, 64, 256);

	buf_printf(plan, "knob LINK_FRAGMENT_BYTES %" PRIu64 "\n", fragment_bytes);
	buf_printf(plan, "knob LINK_SMALL_BYTES %" PRIu64 "\n", DRAW(64, 200, 200, 300));
	if (draw_chance(80))
		buf_printf(plan, "knob LINK_WINDOW_BYTES %" PRIu64 "\n", fragment_bytes * DRAW(4, 8, 32));
	if (with.knobs)
		buf_printf(plan, "knob NODE_STAGE_BYTES %" PRIu64 "\n", 4 * fragment_bytes);
	/* As with the real limits, a node has room for two of the longest messages, and for a whole window. */
	if (with.small && rate_kbit && rate_kbit <= 2000)
		buf_printf(plan, "knob LINK_PARTIAL_BYTES %" PRIu64 "\n", DRAW(32, 64) << 10);
}

static void draw_links(void)
{
	uint64_t rate_kbit = with.slow_links ? DRAW(500, 2000, 10000) : 0;

	if (with.bulk) {
		draw_bulk();
		return;
	}
	draw_put("rate_kbit", rate_kbit);
	draw_put("queue_bytes", with.short_queues ? DRAW(4, 16, 64) << 10 : 0);
	if (with.fragments)
		draw_fragments(rate_kbit);
}

/* The other cluster's log is shorter or longer than the one that the run reaches. */
static void draw_other_cluster(void)
{
	draw_put("other_writes", DRAW(3, 20, 60, 200) + draw_below(20));
	draw_put("other_first", draw_chance(20) ? DRAW(1, 3, 5) : 0);
	draw_put("other_protocol", draw_chance(5));
	draw_put("other_restored", draw_chance(20) ? DRAW(1, 1, 20) : 0);
	draw_put("other_snapshot", draw_chance(40));
}

void draw_settings(uint64_t seed, struct buf *text)
{
	dice = hash_bytes((const char *)&seed, sizeof(seed));
	plan = text;
	draw_features(seed);
	draw_put("seed", seed);
	if (draw_is_unequal(seed, has_focus)) {
		draw_unequal(plan);
		return;
	}
	draw_cluster();
	draw_options();
	draw_surroundings();
	draw_links();
	draw_put("mistakes", with.mistakes);
	if (with.mistakes && with.foreign_files)
		draw_other_cluster();
	if (with.packing)
		buf_printf(plan, "knob BATCH_BUSY_COMMANDS 2\nknob BATCH_BYTES_MAX %" PRIu64 "\n", DRAW(300, 4000, 4000));
	if (with.tiny_memory || with.outgrown)
		buf_puts(plan, "knob MEMORY_BYTES_MIN 1\n");
	/* A node checks a received snapshot against its budget from the second chunk on. */
	if (with.tiny_memory)
		buf_puts(plan, "knob SNAPSHOT_CHUNK_BYTES 2048\n");
	if (with.small_budget)
		buf_printf(plan, "knob LINK_LANE_BYTES %" PRIu64 "\n", DRAW(16, 32, 64) << 10);
	if (with.floods || (with.small && with.clogs && draw_chance(30)))
		buf_puts(plan, "knob NODE_OUTPUT_BYTES_MAX 131072\n");
	if (with.full_disks || with.small_volumes || with.outgrown || with.tiny_memory)
		buf_printf(plan, "knob DISK_MARGIN_BYTES %" PRIu64 "\nknob DISK_PLENTY_BYTES %" PRIu64 "\n",
			   (with.overwrites || with.large_register ? 32 : DRAW(32, 32, 64)) << 10, DRAW(1, 256) << 20);
	for (size_t i = 0; i < sizeof(knobs) / sizeof(*knobs); i++) {
		uint64_t value = draw_chance(knobs[i].feature == &with.knobs ? 50 : 70) ?
			DRAW(knobs[i].one, knobs[i].other) : 0;

		/* Each slice is a piece of disk work: on a slow disk one snapshot would take minutes. */
		if (!value || !*knobs[i].feature || (with.slow_disk && !strcmp(knobs[i].name, "SNAPSHOT_SLICE_BYTES")))
			continue;
		/* Each round is an entry, so a slow node would never have applied the last one. */
		if ((with.slow_disk || with.far) && !strcmp(knobs[i].name, "COMPARISON_EVERY_MS"))
			continue;
		/* A client's only watch is not ended for that of another, so each of the three clients needs room for one. */
		if (with.clients && strstr(knobs[i].name, "WATCHES"))
			value *= 3;
		buf_printf(plan, "knob %s %" PRIu64 "\n", knobs[i].name, value);
		if (knobs[i].feature == &with.few_changes)
			buf_puts(plan, "knob CHANGES_PIECE_BYTES 256\n");
		if (!strcmp(knobs[i].name, "POOL_SLACK_BYTES"))
			buf_puts(plan, "knob POOL_LIVE_PER_GAP 1000\n");
	}
}
