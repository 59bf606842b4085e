/* The faults that a seed draws. They look at the cluster: the leader and nodes in a rare step are hit more often. */
#include "tests/node/search/judge.h"

#include <inttypes.h>

enum shape { TIME, OTHERS, CALLS, DAMAGE, LIVE_DAMAGE, HINT, FLOOD, QUORUMS, PLAIN, CONTACT, TYPES, SPACE, SEGMENT,
	     COPY, ROLLBACK, RATE, WRITES, REPLIES, REGISTER, READS, MARK, STRAND, OLDER };

static const struct fault {
	const bool *feature;
	const char *verb;
	enum shape shape;
	unsigned weight;
	bool spreads;                   /* it may hit several nodes at once */
} faults[] = {
	{ &with.cuts, "cut-both", OTHERS, 6, true }, { &with.cuts, "cut", OTHERS, 4, true },
	{ &with.holds, "hold-both", OTHERS, 2, false }, { &with.holds, "hold", OTHERS, 6, false },
	{ &with.throttles, "throttle-both", RATE, 4, true }, { &with.throttles, "throttle", RATE, 4, true },
	{ &with.crashes, "crash", TIME, 8, true }, { &with.power, "cut-power", TIME, 6, true },
	{ &with.trips, "crash-at", CALLS, 6, true }, { &with.power, "cut-power-at", CALLS, 8, true },
	{ &with.disk_errors, "disk-error-at", CALLS, 3, false }, { &with.disk_errors, "disk-full-at", CALLS, 3, false },
	{ &with.stops, "terminate", TIME, 4, false }, { &with.stops, "end-input", TIME, 2, false },
	{ &with.pauses, "pause", TIME, 6, false }, { &with.stalls, "stall-disk", TIME, 6, true },
	{ &with.clogs, "clog-output", TIME, 6, false }, { &with.hints, "peer-down", HINT, 5, false },
	{ &with.wipes, "wipe", TIME, 6, true }, { &with.markers, "wipe-and-mark", MARK, 6, true },
	{ &with.damage, "flip-bit", DAMAGE, 2, false }, { &with.damage, "zero-block", DAMAGE, 2, false },
	{ &with.damage, "truncate-file", DAMAGE, 2, false }, { &with.damage, "remove-file", DAMAGE, 3, false },
	{ &with.live_damage, "flip-bit", LIVE_DAMAGE, 3, false },
	{ &with.live_damage, "zero-block", LIVE_DAMAGE, 1, false },
	{ &with.live_damage, "truncate-file", LIVE_DAMAGE, 1, false },
	{ &with.live_damage, "remove-file", LIVE_DAMAGE, 1, false },
	{ &with.damage, "replace-file", DAMAGE, 1, false }, { &with.live_damage, "replace-file", LIVE_DAMAGE, 1, false },
	{ &with.damage, "misdirect-block", DAMAGE, 2, false }, { &with.live_damage, "misdirect-block", LIVE_DAMAGE, 1, false },
	{ &with.damage, "break-file", DAMAGE, 2, false }, { &with.live_damage, "break-file", LIVE_DAMAGE, 1, false },
	{ &with.damage, "restore-file", OLDER, 2, false }, { &with.damage, "copy-over", OLDER, 2, false },
	{ &with.stranding, "strand-entry", STRAND, 8, false },
	{ &with.bad_programs, "stall-program", TIME, 4, true }, { &with.bad_programs, "kill-program", TIME, 3, false },
	{ &with.restore, "restore", PLAIN, 6, false }, { &with.anew, "begin-anew", PLAIN, 2, false },
	{ &with.strangers, "bring-back", PLAIN, 8, true }, { &with.floods, "flood", FLOOD, 4, false },
	{ &with.rivals, "found-rival", CONTACT, 12, false }, { &with.deafness, "lose-types", TYPES, 8, true },
	{ &with.other_quorums, "set-quorums", QUORUMS, 3, true },
	{ &with.full_disks, "fill-disk", SPACE, 8, true },
	{ &with.deletions, "delete-directory", SEGMENT, 1, false }, { &with.deletions, "delete-contents", SEGMENT, 1, false },
	{ &with.deletions, "move-directory", SEGMENT, 1, false }, { &with.deletions, "replace-directory", SEGMENT, 1, false },
	{ &with.deletions, "delete-segment", SEGMENT, 2, false }, { &with.deletions, "replace-segment", SEGMENT, 2, false },
	{ &with.deletions, "delete-snapshot", SEGMENT, 1, false },
	{ &with.rollbacks, "copy-directory", COPY, 8, true }, { &with.rollbacks, "roll-back", ROLLBACK, 8, true },
	{ &with.overwrites, "overwrite", WRITES, 8, false }, { &with.large_replies, "fetch-values", REPLIES, 6, false },
	{ &with.large_register, "store-register", REGISTER, 1, false }, { &with.large_register, "read-register", READS, 4, false },
};

enum { FAULTS = sizeof(faults) / sizeof(*faults) };
enum { LOADS_MAX = 4 };                 /* per run, because each takes much processor time */
enum { LASTING_MS = 5000 };             /* time for a load, and then more than the limit of progress.c */
enum { STRANDED_MS = 800 };             /* time for an election */

static nodeset aimed_at, last_victims;
static nodeset minority;                /* with that feature, the faults hit only these nodes */
static unsigned loads_drawn;
static uint64_t undisturbed_ns;         /* no fault is aimed before this time */
static bool lasts;                      /* the latest fault lasts for LASTING_MS, and the next one waits */
static bool has_values, has_register;   /* the large ones were sent */
static bool flooded;                    /* once is enough: a flood takes long */
static const char *next_action;         /* the second half of a fault */

/* A rare line or event shows that something rare is in progress. Each seed attends to a third of the types. */
uint64_t draw_aim(nodeset nodes, uint64_t type, bool rare)
{
	static uint64_t rested_ns, rest_ms, percent;
	uint64_t dice = type ^ set.seed;

	if (!rest_ms) {
		rest_ms = DRAW(30, 150, 150) * (with.long_run ? 8 : 1);
		percent = DRAW(10, 30, 90);
	}
	if (!with.aimed || world.now_ns < undisturbed_ns || !rare || random_below(&dice, 3) || world.now_ns < rested_ns || draw_below(100) >= percent)
		return NEVER;
	rested_ns = world.now_ns + rest_ms * MS;
	for (aimed_at = 0; !aimed_at;)
		aimed_at = nodes & 1U << draw_below(NODES);
	return draw_below(DRAW(1000, 3000) * (set.delay_us + set.disk_us));
}

nodeset draw_last_victims(void)
{
	return last_victims;
}

static nodeset some_of(nodeset nodes, unsigned percent)
{
	EACH_NODE(n, nodes)
		nodes &= draw_chance(percent) ? ~0U : ~n->bit;
	return nodes;
}

static nodeset draw_victim(void)
{
	nodeset victim = aimed_at, among = draw_chance(90) ? members() : world.all;

	aimed_at = 0;
	EACH_NODE(n, victim || !draw_chance(40) ? 0 : running_nodes())
		victim = n->report.leads ? n->bit : victim;
	while (!victim)
		victim = among & 1U << draw_below(NODES);
	return victim;
}

/* It is drawn at the first fault, so that it can include the leader. */
static nodeset draw_from_minority(bool spreads)
{
	nodeset victims = 0;

	while (count_of(minority) < (set.first > 2 ? (set.first - 1) / 2 : 1))
		minority |= draw_chance(25) ? draw_victim() : 1U << draw_below(set.first);
	for (nodeset among = minority | (draw_chance(20) ? world.all & ~world.first : 0); !victims;)
		victims = among & 1U << draw_below(NODES);
	return spreads && draw_chance(50) ? victims | minority : victims;
}

static nodeset bare_majority(void)
{
	nodeset nodes = 0;

	while (count_of(nodes) <= set.first / 2)
		nodes |= 1U << draw_below(set.first);
	return nodes;
}

static void put_nodes(struct buf *action, nodeset nodes)
{
	char separator = ' ';

	EACH_NODE(n, nodes) {
		buf_printf(action, "%c%s", separator, n->name);
		separator = ',';
	}
}

static bool is_load(enum shape shape)
{
	return shape == WRITES || shape == REPLIES || shape == REGISTER || shape == READS;
}

static bool strains_limit(const struct fault *f)
{
	if (f->shape == SPACE)
		return has_register && loads_drawn < LOADS_MAX;
	if (f->shape == REPLIES)
		return with.minority && with.small_budget && loads_drawn < LOADS_MAX;
	return with.minority && with.small_volumes && has_values && f->feature == &with.stalls;
}

static unsigned weight_of(const struct fault *f)
{
	static unsigned factor[FAULTS];

	if (!factor[f - faults])
		factor[f - faults] = (unsigned)DRAW(1, 3, 3) * draw_emphasis(f->feature);
	if (!*f->feature || (f->feature == &with.strangers && !history->former))
		return 0;
	if (f->feature == &with.restore && !last_backup.history)
		return 0;
	/* A run has few clusters, so most seeds let each one serve some requests. */
	if (f->shape == PLAIN && set.seed % 4 && history->top < history->inherited + 10)
		return 0;
	/* A rival ends the run. */
	if (f->shape == CONTACT && world.now_ns < set.length_ms * MS / 2)
		return 0;
	if ((with.minority && !history->top) || (f->shape == SPACE && with.large_register && !has_register))
		return 0;
	/* A large value is stored early, because other actions read it. */
	if ((f->shape == WRITES && !has_values) || (f->shape == REGISTER && !has_register))
		return history->top ? 100000 : 0;
	if ((f->shape == REPLIES && !has_values) || (f->shape == READS && !has_register))
		return 0;
	/* A run has time for only one or two lasting faults, so it favours those that strain its limits. */
	if (!undisturbed_ns && strains_limit(f))
		return 2000;
	if (is_load(f->shape) && loads_drawn >= (f->shape == WRITES ? LOADS_MAX / 2 : LOADS_MAX))
		return 0;
	if (f->shape == COPY)
		return rollback_copies(0) == world.all ? 1 : 100;
	/* A rollback to a recent copy loses little, and a second one voids the writes since the first. */
	if (f->shape == ROLLBACK)
		return !rollback_copies(1 + set.seed % 32) ? 0 : rollback_count() ? 2 : 100;
	return f->shape == FLOOD && flooded ? 0 : f->weight * factor[f - faults];
}

static const struct fault *draw_kind(void)
{
	const struct fault *chosen = nullptr;
	unsigned total = 0;

	for (const struct fault *f = faults; f < faults + FAULTS; f++) {
		total += weight_of(f);
		if (weight_of(f) && draw_below(total) < weight_of(f))
			chosen = f;
	}
	return chosen;
}

/* With the small limits, a value has to fit into the reply to a transaction. */
static uint64_t value_bytes(void)
{
	return with.small ? 3000 : 10000;
}

static int first_of_majority(void)
{
	return __builtin_ffs((int)~minority);
}

static void put_load(struct buf *action, enum shape shape)
{
	uint64_t ms = shape == WRITES && !has_values ? 0 : DRAW(500, 1000, 2000);

	if (shape == WRITES)
		buf_printf(action, " %" PRIu64 " %" PRIu64 " %" PRIu64, ms, has_values ? DRAW(10, 30) : 4, value_bytes());
	else if (shape == REPLIES)
		buf_printf(action, " %" PRIu64 " %" PRIu64, DRAW(0, 0, 0, ms), DRAW(15, 30));
	else if (shape == REGISTER)
		buf_printf(action, " %" PRIu64, with.small ? DRAW(3000, 6000) : DRAW(20000, 40000));
	else
		buf_printf(action, " %" PRIu64 " %" PRIu64, ms, DRAW(4, 12));
	loads_drawn++;
	has_values |= shape == WRITES;
	has_register |= shape == REGISTER;
}

static void put_arguments(struct buf *action, enum shape shape, nodeset victims)
{
	uint64_t ms = 1 + draw_below(DRAW(10, 100, 400, 400, 1000, 2000) * (with.long_run ? DRAW(1, 10) : 1));
	nodeset others = some_of(world.all & ~victims, (unsigned)DRAW(50, 100, 100));

	/* A node that is away until the faults end misses whole changes of members and all snapshots. */
	if (with.outages && count_of(victims) == 1 && draw_chance(15))
		ms = set.length_ms;
	if (lasts)
		ms = LASTING_MS + draw_below(2000);
	if (shape == STRAND)
		ms = STRANDED_MS;
	/* The segments that a node has prepared hide a short lack of space. */
	if (shape == SPACE)
		ms = ms * DRAW(1, 4, 16) + (has_register ? 1000 : 0);
	if (shape == HINT)
		put_nodes(action, others);
	else if (shape == FLOOD)
		buf_puts(action, " 1500 700");
	else if (shape == CONTACT)
		buf_printf(action, " %" PRIu64, draw_below(DRAW(4, 4, 12) * set.delay_us + DRAW(0, 3000)));
	else if (shape == SEGMENT)
		buf_printf(action, " %" PRIu64, draw_below(DRAW(2, 2, 8)));
	else if (shape == PLAIN)
		buf_printf(action, " %d", (int)DRAW(AS_BEFORE, TO_PAXOS, SAME_BACKUP, SAME_BACKUP));
	else if (shape != COPY)
		buf_printf(action, " %" PRIu64, shape == LIVE_DAMAGE ? 0 : ms);
	if (shape == OTHERS || shape == RATE)
		put_nodes(action, others ? others : victims);
	if (shape == RATE)
		buf_printf(action, " %" PRIu64, 16 * draw_scale(lasts ? 32 : 1024));
	if (shape == QUORUMS) {
		uint64_t two = 1 + draw_below(set.first);

		buf_printf(action, " %" PRIu64 " %" PRIu64, draw_chance(50) ? set.first + 1 - two : 0, two);
	}
	if (shape == SPACE)
		buf_printf(action, " %" PRIu64, draw_chance(40) ? 0 : draw_scale(256 << 10));
	if (shape == OLDER)
		buf_printf(action, " %" PRIu64 " %" PRIu64, draw_scale(2000), draw_below(8));
	if (shape == TYPES)
		buf_printf(action, " %" PRIu64, draw_below(1000));
	if (shape == CALLS)
		buf_printf(action, " %" PRIu64, draw_scale(40));
	if (shape == DAMAGE || shape == LIVE_DAMAGE) {
		bool snapshot = draw_chance(shape == DAMAGE ? 25 : 40);

		buf_printf(action, " %" PRIu64,
			   snapshot ? SNAPSHOTS_ONLY : draw_chance(30) ? OLDEST_SEGMENT : draw_below(DRAW(3, 60)));
		buf_printf(action, " %" PRIu64, draw_chance(30) ? DRAW(999, LAST_RECORD) : draw_below(1000));
	}
}

/* An action that cuts these nodes off from the others, or nullptr. */
static const char *isolation_of(nodeset nodes)
{
	struct buf action = {};

	if (!nodes)
		return nullptr;
	buf_puts(&action, "cut-both");
	put_nodes(&action, nodes);
	buf_printf(&action, " %" PRIu64, 300 + draw_below(2000));
	put_nodes(&action, world.all & ~nodes);
	buf_putc(&action, '\0');
	return action.at;
}

/* An action that damages these nodes, and keeps them down while the others elect a leader and write. */
static const char *damage_of(nodeset nodes)
{
	static const char *const verbs[] = { "flip-bit", "flip-bit", "zero-block", "misdirect-block", "break-file", "remove-file" };

	if (!nodes)
		return nullptr;
	return text_of("%s %s %" PRIu64 " %" PRIu64 " %" PRIu64, verbs[draw_below(sizeof(verbs) / sizeof(*verbs))], names_of(nodes, ""),
		       draw_scale(3000), draw_chance(20) ? SNAPSHOTS_ONLY : draw_below(4), draw_below(1000));
}

/* The second half of a fault, or nullptr. */
static const char *draw_sequel(enum shape shape, nodeset victims)
{
	if (shape == ROLLBACK && with.last_copies && draw_chance(80))
		return damage_of(world.all & ~victims);
	/* The intact nodes mostly win the next election, unless they are away. */
	if (shape == ROLLBACK && draw_chance(80))
		return isolation_of(world.all & ~victims);
	if (shape == SPACE && has_register && loads_drawn++ < 2 * LOADS_MAX)
		return text_of("read-register n%d 1000 10", __builtin_ffs((int)draw_victim()));
	if ((shape == DAMAGE || shape == LIVE_DAMAGE) && (with.trips || with.power) && draw_chance(50))
		return text_of("%s-in-repair n%d %" PRIu64 " %" PRIu64, with.power && draw_chance(60) ? "cut-power" : "crash",
			       __builtin_ffs((int)victims), draw_scale(200), draw_scale(64));
	if (shape == LIVE_DAMAGE && draw_chance(40))
		return text_of("scrub n%d", __builtin_ffs((int)victims));
	/* The replies are still on their way to the node. */
	if (shape == REPLIES && lasts)
		return text_of("%s n%d %d", draw_chance(50) ? "crash" : "pause", __builtin_ffs((int)victims), LASTING_MS);
	/* The log grows by more than a small volume holds. */
	if (lasts && has_values)
		return text_of("overwrite n%d 1000 %" PRIu64 " %" PRIu64, first_of_majority(),
			       (set.volume_kb ? 1250 * set.volume_kb : 100000) / value_bytes(), value_bytes());
	/* The usual requests would take long to use up a reserve. */
	if (shape == SPACE && draw_chance(25))
		return text_of("flood n%d 300 %" PRIu64, __builtin_ffs((int)draw_victim()), 4 + draw_below(8));
	/* Memory grows when work comes and something does not take it. */
	if (shape == FLOOD) {
		int slow = __builtin_ffs((int)(draw_chance(80) ? victims : draw_victim()));

		flooded = true;
		return text_of("%s n%d 1600", draw_chance(70) ? "stall-disk" : "pause", slow);
	}
	return nullptr;
}

uint64_t draw_fault(struct buf *action)
{
	static uint64_t pace_ms;
	const struct fault *f = draw_kind();
	nodeset victims = draw_victim();

	if (!pace_ms)
		pace_ms = (with.minority ? 200 : DRAW(80, 200, 400, 800)) * (with.long_run ? 8 : 1) + set.disk_us / 1000;
	if (next_action) {
		buf_puts(action, next_action);
		next_action = nullptr;
	} else if (f) {
		EACH_NODE(n, f->shape == FLOOD && draw_chance(60) ? running_nodes() : 0)
			victims = n->report.leads ? n->bit : victims;
		if (f->spreads)
			victims |= some_of(world.all, (unsigned)DRAW(0, 0, 0, 30, 100));
		EACH_NODE(n, f->shape == STRAND ? running_nodes() & latest()->voters : 0)
			victims = !n->report.leads && draw_chance(70) ? n->bit : victims;
		if (f->shape == COPY && draw_chance(70))
			victims = world.all;
		if ((f->shape == ROLLBACK || (f->shape == MARK && with.any_loss)) && draw_chance(70))
			victims = bare_majority();
		if (with.minority && (!is_load(f->shape) || (f->shape == REPLIES && draw_chance(85))))
			victims = draw_from_minority(f->spreads);
		else if (with.minority && victims & ~(world.first & ~minority))
			victims = 1U << (first_of_majority() - 1);
		lasts = with.minority && victims & minority && draw_chance(85);
		last_victims = victims;
		buf_puts(action, f->verb);
		put_nodes(action, victims);
		if (is_load(f->shape))
			put_load(action, f->shape);
		else
			put_arguments(action, f->shape, victims);
		next_action = draw_sequel(f->shape, victims);
		if (next_action)
			return f->shape == REPLIES ? 1000 * (set.batch_us + draw_below(2 * set.delay_us)) : 0;
	}
	/* Another fault of the same node would mostly hide this one. */
	if (lasts) {
		lasts = false;
		undisturbed_ns = world.now_ns + (draw_chance(80) ? LASTING_MS : draw_below(LASTING_MS)) * MS;
		return undisturbed_ns - world.now_ns;
	}
	if (f && f->shape == STRAND)
		return (STRANDED_MS + draw_below(STRANDED_MS)) * MS;
	/* The same nodes are hit again while they recover. */
	if (with.relapses && f && !aimed_at && draw_chance(35)) {
		aimed_at = last_victims;
		return draw_scale(20 * MS);
	}
	/* A cluster starts in a few round trips, which faults at the usual pace would miss. */
	if (with.early && history->top <= history->inherited + 2 && world.now_ns < history->began_ns + 300 * MS)
		return draw_below(10 * MS + 4000 * (set.delay_us + set.disk_us));
	return draw_below(2 * pace_ms * MS);
}
