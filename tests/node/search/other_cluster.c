/*
 * The other cluster, whose files the operator confuses with those of the cluster under test (mistake.h).
 *
 * A child of the conductor runs it in a subdirectory before the run starts, without faults. It has the options and the knobs of
 * the plan, so its files often have the same names as the nodes' own.
 */
#include "lib/base/err.h"
#include "tests/node/search/mistake.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#define DIRECTORY "other"

constexpr uint64_t WAIT_STEP_NS = 2 * MS;
constexpr uint64_t TIME_LIMIT_NS = 60 * SECOND;
constexpr uint64_t SEED_OFFSET = UINT64_C(1) << 36;     /* gives it another id and other incarnations */
constexpr uint64_t WRITES_PER_REGISTER = 8;

static struct other_cluster result;

/* --- In the child --- */

static void wait_a_moment(void)
{
	if (world.now_ns > TIME_LIMIT_NS) {
		found("the other cluster does not serve", "after %" PRIu64 " entries", history->top);
		run_end();
	}
	run_for(WAIT_STEP_NS);
}

static struct node *await_leader(void)
{
	for (;; wait_a_moment())
		EACH_NODE(n, running_nodes())
			if (n->report.leads && history->id && n->applied > history->inherited)
				return n;
}

static void complete_request(struct node *n, const char *type, const char *fields)
{
	const struct call *c = call_own(n, type, fields);

	while (c && call_is_open(c))
		wait_a_moment();
}

static void write_values(uint64_t count)
{
	static const char *const keys[] = { "a", "b", "load", "probe" };

	for (uint64_t i = 0; i < count; i++) {
		const char *value = text_of("\"" FOREIGN_VALUE "-%" PRIu64 "\"", i);

		complete_request(await_leader(), "write", text_of(",\"key\":\"%s\",\"value\":%s", keys[i % 4], value));
		if (set.paxos && i % WRITES_PER_REGISTER == 0)
			complete_request(await_leader(), "propose", text_of(",\"instance\":\"p%" PRIu64 "\",\"value\":%s", i, value));
	}
}

/* A restored cluster starts with a snapshot that has no cluster id. */
static void restore_from_backup(void)
{
	complete_request(await_leader(), "backup", "");
	while (!last_backup.history)
		wait_a_moment();
	operator_restore(AS_BEFORE);
	await_leader();
}

static void choose_settings(void)
{
	struct settings plan = set;

	set = (struct settings){
		.seed = plan.seed + SEED_OFFSET,
		.paxos = plan.paxos != plan.other_protocol,
		.first = (uint64_t)count_of(other_cluster_nodes()),
		.wait_for_all = true,
		.election_ms = plan.election_ms,
		.snapshot_entries = plan.snapshot_entries,
		.snapshot_kb = plan.snapshot_kb,
		.segment_kb = plan.segment_kb,
		.small = plan.small,
		.few_answers = plan.few_answers,
		.turns = plan.turns,
		.delay_us = 50,
	};
}

[[noreturn]]
static void run_child(int result_fd)
{
	const struct settings plan = set;

	if (mkdir(DIRECTORY, 0700) || chdir(DIRECTORY))
		die(EXIT_SYSTEM, "cannot create '" DIRECTORY "': %s", strerror(errno));
	choose_settings();
	world.tells = false;
	world.ending = true;            /* the seed draws no faults for it */
	world.calm_ns = NEVER / 2;
	world.dice = set.seed;
	operator_begin();
	write_values(plan.other_writes);
	if (plan.other_restored) {
		restore_from_backup();
		write_values(plan.other_restored - 1);
	}
	EACH_NODE(n, plan.other_snapshot ? world.all : 0)
		complete_request(n, "snapshot", "");
	run_for(100 * MS);
	result = (struct other_cluster){ history->id, history->inherited_index };
	(void)!write(result_fd, &result, sizeof(result));
	run_end();
}

/* --- In the conductor --- */

void other_cluster_run(void)
{
	int ends[2];
	pid_t child;

	if (!set.mistakes || !set.other_writes)
		return;
	fflush(stdout);
	if (pipe2(ends, O_CLOEXEC) || (child = fork()) < 0)
		die(EXIT_SYSTEM, "cannot run the other cluster: %s", strerror(errno));
	if (!child)
		run_child(ends[1]);
	close(ends[1]);
	waitpid(child, nullptr, 0);
	if (read(ends[0], &result, sizeof(result)) != sizeof(result))
		die(EXIT_SYSTEM, "the other cluster has failed");
	close(ends[0]);
	tell("the other cluster has the id %" PRIu64, result.id);
}

const char *other_cluster_directory(const struct node *n)
{
	return text_of(DIRECTORY "/%s", n->name);
}

nodeset other_cluster_nodes(void)
{
	if (!set.other_writes)
		return 0;
	return (1U << (set.other_first ? set.other_first : set.first)) - 1;
}

struct other_cluster other_cluster(void)
{
	return result;
}
