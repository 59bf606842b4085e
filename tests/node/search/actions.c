/* The actions of a plan. Each takes a set of nodes, as n1,n3, and then the arguments that the table names. */
#include "lib/base/err.h"
#include "tests/node/search/mistake.h"

#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>

enum { ARGUMENTS_MAX = 3 };

static void wake(struct node *n)
{
	n->input_ns = world.now_ns;
}

static void crash(struct node *n, const uint64_t *arg, int power)
{
	if (n->pid)
		operator_crash(n, arg[0] * MS, power);
}

static void stop(struct node *n, const uint64_t *arg, int signal)
{
	if (set.in_memory || n->may_end)
		return;
	n->order.signal = signal;
	n->order.input_ends = !signal;
	n->may_end = true;
	n->off_ns = arg[0] * MS;
	wake(n);
}

/* how: 0 for a crash, -1 for a power failure, or an errno. */
static void trip(struct node *n, const uint64_t *arg, int how)
{
	if (set.in_memory)
		return;
	if (!n->pid)
		operator_start(n);
	n->order.trip = (uint32_t)arg[1];
	n->order.trip_errno = how > 0 ? how : 0;
	n->trip_cuts_power = how < 0;
	n->may_fail |= how > 0;
	world.lacked_space |= how == ENOSPC;
	n->off_ns = arg[0] * MS;
}

static void wipe(struct node *n, const uint64_t *arg, int is_marked)
{
	if (!operator_may_lose(n))
		return;
	if (is_marked && !set.in_memory)
		repair_replace_directory(n, arg[0] * MS);
	else
		operator_wipe(n, arg[0] * MS);
}

static void damage(struct node *n, const uint64_t *arg, int how)
{
	bool stops = arg[0] && n->pid && n->applied;

	if (!repair_may_damage(n) && !(arg[0] && last_copy_may_damage(n)))
		return;
	if (arg[0])
		operator_crash(n, arg[0] * MS, false);
	last_copy_judge();
	if (!directory_damage(n, (enum damage)how, arg[1], arg[2]))
		return;
	/* A directory that was stopped earlier may end in a torn write, and a second flip may undo the first. */
	n->must_refuse &= stops && !n->damaged;
	repair_note_damage(n);
	last_copy_note_fault();
}

static void restore_older(struct node *n, const uint64_t *arg, int all)
{
	repair_restore_older(n, arg[0] * MS, arg[1] * MS, all ? ALL_FILES : arg[2]);
}

static void trip_in_repair(struct node *n, const uint64_t *arg, int cuts_power)
{
	n->repair_trip.off_ns = arg[0] * MS;
	n->repair_trip.calls = (uint32_t)arg[1];
	n->repair_trip.cuts_power = cuts_power;
}

static void strand_entry(struct node *n, const uint64_t *arg, int unused)
{
	(void)unused;
	if (!set.in_memory && n->history == history)
		repair_strand_entry(n, arg[0] * MS);
}

static void scrub(struct node *n, const uint64_t *arg, int unused)
{
	(void)arg, (void)unused;
	call_own(n, "scrub", "");
}

static void fill_disk(struct node *n, const uint64_t *arg, int unused)
{
	(void)unused;
	if (!set.in_memory)
		space_fill(n, arg[0] * MS, arg[1]);
}

static void delete(struct node *n, const uint64_t *arg, int how)
{
	deletion_strike(n, (enum deletion)how, arg[0]);
}

static void copy_directory(struct node *n, const uint64_t *arg, int unused)
{
	(void)arg, (void)unused;
	rollback_copy(n);
}

static void roll_back(struct node *n, const uint64_t *arg, int unused)
{
	(void)unused;
	rollback_strike(n, arg[0] * MS);
}

static void cut(struct node *n, const uint64_t *arg, int holds)
{
	network_cut(n->bit, (nodeset)arg[1], arg[0] * MS, holds);
}

static void partition(struct node *n, const uint64_t *arg, int holds)
{
	cut(n, arg, holds);
	network_cut((nodeset)arg[1], n->bit, arg[0] * MS, holds);
}

static void throttle(struct node *n, const uint64_t *arg, int both)
{
	bandwidth_throttle(n->bit, (nodeset)arg[1], arg[0] * MS, arg[2]);
	if (both)
		bandwidth_throttle((nodeset)arg[1], n->bit, arg[0] * MS, arg[2]);
}

static void lose_types(struct node *n, const uint64_t *arg, int unused)
{
	(void)unused;
	n->deaf_ns = world.now_ns + arg[0] * MS;
	n->deaf_dice = arg[1];
}

enum { PROCESS, DISK, OUTPUT, PROGRAM };

static void stall(struct node *n, const uint64_t *arg, int what)
{
	uint64_t *until_ns[] = {
		&n->paused_ns, &n->order.disk_stalled_ns, &n->clogged_ns, &n->order.program_stalled_ns,
	};

	*until_ns[what] = world.now_ns + arg[0] * MS;
	if (*until_ns[what] > n->stalled_ns)
		n->stalled_ns = *until_ns[what];
	if (what == PROGRAM) {
		n->may_fail = world.program_faults = true;
		n->off_ns = 100 * MS;
	}
	wake(n);
}

static void kill_program(struct node *n, const uint64_t *arg, int unused)
{
	(void)unused;
	n->order.kills_program = n->may_fail = world.program_faults = true;
	n->off_ns = arg[0] * MS;
	wake(n);
}

static void hint(struct node *n, const uint64_t *arg, int unused)
{
	(void)unused;
	EACH_NODE(to, arg[0] & ~n->bit) {
		const char *line = text_of("{\"src\":\"net\",\"dest\":\"%s\",\"body\":{\"type\":\"peer_down\","
					   "\"node\":\"%s\"}}", to->name, n->name);

		deliver(to, line, strlen(line));
	}
}

enum { FLOOD, OVERWRITES, LARGE_REPLIES, REGISTER_READS };

static void load(struct node *n, const uint64_t *arg, int kind)
{
	if (kind == FLOOD)
		load_flood(n, arg[0] * MS, arg[1]);
	else if (kind == OVERWRITES)
		load_overwrite(n, arg[0] * MS, arg[1], arg[2]);
	else if (kind == LARGE_REPLIES)
		load_large_replies(n, arg[0] * MS, arg[1]);
	else
		load_read_register(n, arg[0] * MS, arg[1]);
}

static void store_register(struct node *n, const uint64_t *arg, int unused)
{
	(void)unused;
	load_store_register(n, arg[0]);
}

static void set_quorums(struct node *n, const uint64_t *arg, int unused)
{
	(void)unused;
	/* First members with different options never begin. */
	if (history->top <= history->inherited + 1 || set.in_memory || world.rolled_back)
		return;
	operator_set_quorums(n, (struct quorums){ arg[1], arg[2] });
	crash(n, arg, false);
}

static void found_rival(struct node *n, const uint64_t *arg, int unused)
{
	(void)unused;
	rival_begin(n, arg[0] * 1000);
}

enum { RESTORE, ANEW, BRING_BACK };

static void change_cluster(struct node *n, const uint64_t *arg, int how)
{
	if (how == RESTORE)
		operator_restore((enum restore)arg[0]);
	else if (how == ANEW)
		operator_begin_anew(n);
	else
		operator_bring_back(n);
}

/* The first node of the set, or `usual` for an empty set. */
static struct node *node_in(uint64_t nodes, struct node *usual)
{
	EACH_NODE(n, nodes)
		return n;
	return usual;
}

static void copy_files(struct node *n, const uint64_t *arg, int is_foreign)
{
	if (set.mistakes)
		mistake_copy_files(n, arg[0] * MS, node_in(arg[1], n), is_foreign, (unsigned)arg[2]);
}

static void use_directory(struct node *n, const uint64_t *arg, int is_foreign)
{
	if (set.mistakes)
		mistake_replace_directory(n, arg[0] * MS, node_in(arg[1], n), is_foreign);
}

enum { SWAP, UNMOUNT, LIST, UNDO, AFRESH };

static void handle_mistake(struct node *n, const uint64_t *arg, int how)
{
	if (!set.mistakes)
		return;
	if (how == SWAP)
		mistake_swap_directories(n, arg[0] * MS, node_in(arg[1], n));
	else if (how == UNMOUNT)
		mistake_unmount(n, arg[0] * MS);
	else if (how == LIST)
		mistake_list_members(n, arg[0] * MS, (nodeset)arg[1]);
	else if (how == UNDO)
		mistake_undo(n, arg[0] * MS);
	else
		mistake_start_afresh(n, arg[0] * MS);
}

static const struct verb {
	const char *name;
	void (*run)(struct node *, const uint64_t *arg, int variant);
	int variant;
} verbs[] = {
	/* Milliseconds until the node starts again. */
	{ "crash", crash, false }, { "cut-power", crash, true }, { "terminate", stop, SIGTERM },
	{ "end-input", stop, 0 }, { "wipe", wipe, false }, { "wipe-and-mark", wipe, true },
	{ "kill-program", kill_program, 0 },
	/* The same, and at which disk call from now on it happens. */
	{ "crash-at", trip, 0 }, { "cut-power-at", trip, -1 }, { "disk-error-at", trip, EIO },
	{ "disk-full-at", trip, ENOSPC },
	/* The same, but the calls count from the moment at which the node next finds damage. */
	{ "crash-in-repair", trip_in_repair, false }, { "cut-power-in-repair", trip_in_repair, true },
	/* The same (0: the node keeps running), and the file and the place for directory_damage. */
	{ "flip-bit", damage, DAMAGE_FLIP }, { "zero-block", damage, DAMAGE_ZERO },
	{ "truncate-file", damage, DAMAGE_TRUNCATE }, { "remove-file", damage, DAMAGE_REMOVE },
	{ "replace-file", damage, DAMAGE_REPLACE }, { "misdirect-block", damage, DAMAGE_MISDIRECT },
	{ "break-file", damage, DAMAGE_UNOPENABLE },
	/* The same, the milliseconds after which the node stops and gets its present files back, and the number of the file. */
	{ "restore-file", restore_older, false }, { "copy-over", restore_older, true },
	/* The node gets a request to check its files. */
	{ "scrub", scrub, 0 },
	/* Milliseconds, and the bytes that another program leaves free for that time. */
	{ "fill-disk", fill_disk, 0 },
	/* These hit a running node. A segment is counted from the newest one. A replacement is a copy. */
	{ "delete-directory", delete, DELETE_DIRECTORY }, { "delete-contents", delete, DELETE_CONTENTS },
	{ "move-directory", delete, MOVE_DIRECTORY }, { "replace-directory", delete, REPLACE_DIRECTORY },
	{ "delete-segment", delete, DELETE_SEGMENT }, { "replace-segment", delete, REPLACE_SEGMENT },
	{ "delete-snapshot", delete, DELETE_SNAPSHOT },
	/* Milliseconds until the node starts again with the last copy. */
	{ "copy-directory", copy_directory, 0 }, { "roll-back", roll_back, 0 },
	/* Milliseconds, and the nodes at the other end. */
	{ "cut", cut, false }, { "hold", cut, true },
	{ "cut-both", partition, false }, { "hold-both", partition, true },
	/* The same, and the rate of these links in kbit/s for that time. */
	{ "throttle", throttle, false }, { "throttle-both", throttle, true },
	/* Milliseconds, and a number that chooses a quarter of the types of lines, which the node does not get. */
	{ "lose-types", lose_types, 0 },
	/* Milliseconds. */
	{ "pause", stall, PROCESS }, { "stall-disk", stall, DISK }, { "clog-output", stall, OUTPUT },
	{ "stall-program", stall, PROGRAM }, { "strand-entry", strand_entry, 0 },
	/* The nodes that hear that this one is down. */
	{ "peer-down", hint, 0 },
	/* Milliseconds, and the number of large writes in that time. */
	{ "flood", load, FLOOD },
	/* The same, and the size of the values, which replace those of a few keys. */
	{ "overwrite", load, OVERWRITES },
	/* Milliseconds, and the number of requests in that time that return one of those values, or the large register. */
	{ "fetch-values", load, LARGE_REPLIES }, { "read-register", load, REGISTER_READS },
	/* The size of the large register's value. */
	{ "store-register", store_register, 0 },
	/* Milliseconds until the node starts again, and its --quorum1 and --quorum2 then. */
	{ "set-quorums", set_quorums, 0 },
	/* Microseconds for which the other initial members, which are emptied, reach this one now and then. */
	{ "found-rival", found_rival, 0 },
	/* A restore involves all nodes, whichever one is named. Its argument is an enum restore. */
	{ "restore", change_cluster, RESTORE }, { "begin-anew", change_cluster, ANEW },
	{ "bring-back", change_cluster, BRING_BACK },
	/* Milliseconds until the node starts again (0: it keeps running), the source (0: the same name), and an enum file_choice. */
	{ "copy-foreign-files", copy_files, true }, { "copy-peer-files", copy_files, false },
	/* The first two of these. */
	{ "use-foreign-directory", use_directory, true }, { "use-peer-directory", use_directory, false },
	{ "swap-directories", handle_mistake, SWAP },
	/* Milliseconds until the node starts again, and its --nodes then, which may name nodes that do not exist. */
	{ "list-members", handle_mistake, LIST },
	/* Milliseconds until the node starts again. */
	{ "unmount", handle_mistake, UNMOUNT }, { "undo-mistakes", handle_mistake, UNDO }, { "start-afresh", handle_mistake, AFRESH },
};

/* A number, or a set of those nodes that are in `among`. */
static uint64_t read_argument(const char **text, nodeset among)
{
	const char *p = *text + strspn(*text, " ");
	size_t len = strcspn(p, " ");
	uint64_t nodes = 0;

	*text = p + len;
	if (*p != 'n')
		return strtoull(p, nullptr, 10);
	for (size_t i = 0; i < len; i++)
		nodes |= p[i] >= '1' && p[i] < '1' + NODES ? 1U << (p[i] - '1') : 0;
	return nodes & among;
}

void act(const char *action)
{
	size_t len = strcspn(action, " ");
	const char *rest = action + len;
	uint64_t nodes = read_argument(&rest, world.all), arg[ARGUMENTS_MAX];
	const struct verb *verb = verbs, *end = verbs + sizeof(verbs) / sizeof(*verbs);
	char client[16];
	int used;

	/* send NODE CLIENT BODY */
	if (!strncmp(action, "send ", 5) && sscanf(rest, "%15s %n", client, &used) == 1) {
		EACH_NODE(n, nodes)
			call(client, n, rest + used);
		return;
	}
	while (verb < end && (strlen(verb->name) != len || memcmp(verb->name, action, len)))
		verb++;
	if (verb == end)
		die(EXIT_DATA, "not an action: '%.60s'", action);
	for (size_t i = 0; i < ARGUMENTS_MAX; i++)
		arg[i] = read_argument(&rest, verb->run == handle_mistake ? ~0U : world.all);
	if (world.now_ns < world.quiet_ns ||
	    (world.has_rival && verb->run != cut && verb->run != partition && verb->run != crash))
		return;
	tell("ACTION %s", action);
	world.disturbed_start |= !history->id;
	EACH_NODE(n, nodes)
		if (!n->gone && world.now_ns >= world.quiet_ns)
			verb->run(n, arg, verb->variant);
}
