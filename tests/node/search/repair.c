/*
 * Follows each node through the repair of its damaged files.
 *
 * A running node counts as damaged until it has scrubbed all files and replaced the damaged ones.  From then on, a start that
 * finds damage is a finding.  A node that has moved its files aside counts as one that has lost its directory.
 */
#include "lib/base/err.h"
#include "lib/format/log/aside.h"
#include "tests/node/search/judge.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

static const char *marker_of(const struct node *n)
{
	return text_of("%s/" ASIDE_MARKER, n->name);
}

bool repair_may_damage(struct node *n)
{
	repair_note_marker(n);
	return !set.in_memory && n->history == history && !n->deleted && !(n->damaged && n->has_older_files) &&
	       !mistake_is_pending(n) && operator_may_lose(n);
}

void repair_note_damage(struct node *n)
{
	n->has_older_files = false;
	n->damaged = true;
	n->scrubs_to_repair = n->report.scrubs + 2;     /* a pass may be in progress */
}

void repair_note_marker(struct node *n)
{
	if (!n->damaged || n->rejoins || access(marker_of(n), F_OK))
		return;
	tell("%s has moved its files aside", n->name);
	operator_forget_directory(n);
	n->rejoins = true;
	n->applied = n->loaded = n->marked = 0;
	run_event(n, "rejoins");
}

/* The crash comes some disk calls after the node has found the damage. */
static void arm_trip(struct node *n)
{
	tell("%s will crash in its repair", n->name);
	n->order.trip = n->repair_trip.calls;
	n->order.trip_errno = 0;
	n->trip_cuts_power = n->repair_trip.cuts_power;
	n->off_ns = n->repair_trip.off_ns;
	n->repair_trip.calls = 0;
}

void repair_note_report(struct node *n, const struct report *report)
{
	repair_note_marker(n);
	if (report->repairs && !n->report.repairs)
		run_event(n, "repairs");
	if (n->repair_trip.calls && !world.ending && !n->may_end && (report->repairs || (n->damaged && !report->serves)))
		arm_trip(n);
	if (!report->serves)
		return;
	n->rejoins &= report->rejoins;
	/* A segment without records is simply prepared again. */
	if (n->deleted && n->deleted_no_records && report->repaired > n->report.repaired && !report->repairs)
		n->deleted = nullptr;
	if (n->damaged && !report->repairs && report->scrubs >= n->scrubs_to_repair && !deletion_is_pending(n) && !mistake_is_pending(n)) {
		tell("%s has intact files", n->name);
		n->damaged = false;
		n->deleted = nullptr;
	}
}

/* --- Older copies of files --- */

struct older_copy {
	struct node *node;
	const char *path;
	uint64_t off_ns, file, directories;
};

static void restore_older(void *arg)
{
	const struct older_copy *copy = arg;
	struct node *n = copy->node;

	if (world.now_ns < world.quiet_ns || !repair_may_damage(n) || n->damaged || n->gone || n->directories != copy->directories)
		return;
	operator_crash(n, copy->off_ns, false);
	directory_forget_journal(n);
	if (!directory_restore_older(n, copy->path, copy->file))
		return;
	n->must_refuse = false;
	repair_note_damage(n);
	n->has_older_files = true;
}

void repair_restore_older(struct node *n, uint64_t off_ns, uint64_t age_ns, uint64_t file)
{
	static unsigned copies;
	struct older_copy copy = { n, text_of("%s.older%u", n->name, ++copies), off_ns, file, n->directories };

	if (!repair_may_damage(n) || n->damaged || !n->flushed)
		return;
	directory_copy(n->name, copy.path);
	after(age_ns, restore_older, memcpy(must_malloc(sizeof(copy)), &copy, sizeof(copy)));
}

/* --- An entry that only one follower has --- */

enum { STRANDED_BYTES = 3000, SEGMENTS_TRIED = 3 };

struct stranding {
	struct node *leader, *follower;
	uint64_t durable_bytes, end_ns;
};

static void await_flush(void *arg)
{
	const struct stranding *s = arg;
	struct node *n = s->follower;

	if (world.now_ns >= s->end_ns || world.now_ns < world.quiet_ns || !n->pid || n->deleted || !operator_may_lose(n))
		return;
	if (n->report.durable_bytes < s->durable_bytes + STRANDED_BYTES) {
		after(MS / 4, await_flush, arg);
		return;
	}
	network_cut(s->leader->bit, world.all, s->end_ns - world.now_ns, false);
	for (uint64_t file = 0; file < SEGMENTS_TRIED; file++)
		if (directory_damage(n, DAMAGE_FLIP, file, LAST_RECORD)) {
			n->must_refuse = false;
			repair_note_damage(n);
			return;
		}
}

void repair_strand_entry(struct node *follower, uint64_t ns)
{
	EACH_NODE(n, running_nodes() & ~follower->bit) {
		struct stranding s = { n, follower, follower->report.durable_bytes, world.now_ns + ns };

		if (!n->report.leads)
			continue;
		network_cut(n->bit, world.all & ~follower->bit, ns, false);
		load_overwrite(n, 0, 1, STRANDED_BYTES);
		await_flush(memcpy(must_malloc(sizeof(s)), &s, sizeof(s)));
	}
}

/* --- Exits --- */

void repair_replace_directory(struct node *n, uint64_t off_ns)
{
	int fd;

	operator_wipe_marked(n, off_ns);
	fd = mkdir(n->name, 0700) ? -1 : open(marker_of(n), O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
	if (fd < 0 || close(fd))
		die(EXIT_SYSTEM, "cannot create '%s': %s", marker_of(n), strerror(errno));
}

static bool others_can_readmit(const struct node *n)
{
	return n->bit & members() && !n->lost && is_quorum(latest()->voters, whole_nodes() & ~set.far);
}

/* A program that restarts has lost its state, so the node cannot replace the snapshot from memory. */
static bool program_lacks_snapshot(const struct node *n, const char *errors)
{
	if (!set.machine)
		return false;
	return (n->deleted && strstr(errors, strerror(ENOENT))) || (world.program_faults && strstr(errors, ".snapshot'"));
}

void repair_follow_advice(struct node *n, const char *errors)
{
	bool names_command = strstr(errors, ASIDE_MARKER "`");

	if (n->report.serves && !program_lacks_snapshot(n, errors) && !names_command && !strstr(errors, "is not applied yet") &&
	    !strstr(errors, "does not provide snapshots"))
		found("a running node does not repair itself", "%s: %s", n->name, process_gist(errors));
	if (names_command)
		repair_replace_directory(n, 10 * MS);
	else if (others_can_readmit(n) && !n->deleted)
		operator_crash(n, 10 * MS, false);
	else if (random_below(&world.dice, 2))
		repair_replace_directory(n, 10 * MS);
	else
		operator_wipe(n, 10 * MS);
}

/* --- After the faults --- */

/* The operator has to act if the program provides no snapshots, or if the damage has hit every record of the cluster id. */
static void request_repair(struct node *n)
{
	if (set.machine == 2 && n->report.repairs)
		operator_crash(n, 0, false);
	else if (n->pid && !n->report.serves && strstr(process_errors(n), "has lost its cluster id"))
		repair_replace_directory(n, 0);
	else if (n->report.serves && !n->report.scrubbing && !n->report.repairs)
		call_own(n, "scrub", "");
}

bool repair_is_complete(nodeset nodes)
{
	bool is_complete = true;

	EACH_NODE(n, nodes) {
		if (n->damaged)
			request_repair(n);
		is_complete &= !n->damaged && !(n->rejoins && !n->lost);
	}
	return is_complete;
}

void repair_damage_all(nodeset nodes)
{
	tell("ALL NODES ARE DAMAGED");
	EACH_NODE(n, nodes) {
		enum damage how = (enum damage)random_below(&world.dice, DAMAGE_REPLACE + 1);
		uint64_t file = random_below(&world.dice, 3) ? random_below(&world.dice, 4) : SNAPSHOTS_ONLY;

		if (directory_damage(n, how, file, random_below(&world.dice, LAST_RECORD + 1)))
			repair_note_damage(n);
	}
}
