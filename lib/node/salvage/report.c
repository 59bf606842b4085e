/* report: decides whether a salvage may continue, and prints what is lost and what to do next. */
#include "lib/base/clock.h"
#include "lib/base/err.h"
#include "lib/node/salvage/job.h"

#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

/* --- Losses --- */

static void request_directory(const struct member *member)
{
	warn("the directory with which node '%s' voted is missing: add it, if it still exists", member->name);
}

/* A forgotten directory may have what the others lack. */
static void request_missing_directories(const struct job *job)
{
	const struct members *members = &job->verdict.members;

	for (uint32_t i = 0; i < members->count; i++)
		if (members->member[i].voter && !sources_find_voter(&job->sources, &members->member[i]))
			request_directory(&members->member[i]);
}

static void report_unproven(const struct job *job)
{
	const struct salvage_verdict *v = &job->verdict;

	warn("acknowledged writes from index %" PRIu64 " on may be missing: too few directories are intact from there on",
	     v->unproven);
	if (!v->voters.count)
		warn("no directory has an intact list of the initial members: specify them with --nodes");
	for (uint32_t i = 0; i < v->voters.count; i++) {
		const struct member *member = &v->voters.member[i];
		const struct source *source = sources_find_voter(&job->sources, member);

		if (!member->voter || v->witnesses >> i & 1)
			continue;
		if (!source)
			request_directory(member);
		else if (source_may_be_old_copy(&job->sources, source, &v->voters))
			warn("'%s' lacks committed entries, so it may be an old copy", source->path);
		else
			warn("'%s' may have lost entries, or has some that cannot be used", source->path);
	}
}

/* Old copies that agree with each other cannot be detected. */
static void report_missing_directories(const struct job *job)
{
	const struct members *members = &job->verdict.members;

	for (uint32_t i = 0; i < members->count; i++)
		if (members->member[i].voter && !sources_find_voter(&job->sources, &members->member[i]))
			warn("the directory with which node '%s' voted is missing: the backup is complete only if "
			     "no other directory is an old copy", members->member[i].name);
}

/* Returns true if the log ends before an entry that was, or may have been, committed. */
static bool report_lost_entries(const struct job *job)
{
	const struct salvage_verdict *v = &job->verdict;
	uint64_t committed = job->sources.committed, highest = later(v->highest, committed);

	if (committed <= job->last && !job->contradicted && (!v->unproven || highest <= job->last))
		return false;
	warn("the entry at index %" PRIu64 " is not intact in any directory, or its copies are ambiguous", job->last + 1);
	warn("the salvage stops after index %" PRIu64 ": the entries from %" PRIu64 " to %" PRIu64 " are lost, with all their writes",
	     job->last, job->last + 1, highest);
	if (committed > job->last)
		warn("the entries up to index %" PRIu64 " were committed", committed);
	return true;
}

/* Returns true if the backup may have another cluster's data. */
static bool report_doubtful_directories(const struct job *job)
{
	bool has_doubts = false;

	for (const struct source *s = job->sources.source; s < job->sources.source + job->sources.count; s++) {
		if (s->is_doubtful)
			warn("'%s' has lost its cluster's id, and shares no write with the other directories: "
			     "%s unless you are sure that it belongs to the same cluster",
			     s->path, s->is_former ? "move it elsewhere" : "omit it");
		has_doubts |= s->is_doubtful;
	}
	return has_doubts;
}

static bool have_diverged(const struct source *a, const struct source *b, uint64_t *common)
{
	struct lineage_fork fork = lineage_find_fork(&a->lineage.list, &b->lineage.list);

	*common = earlier(fork.lost, fork.reused);
	return a->lineage.cluster_id == b->lineage.cluster_id && lineage_fork_divides(fork, a->committed, a->committed) &&
	       lineage_fork_divides(fork, b->committed, b->committed);
}

/* Returns the last index that all logs have in common, or LINEAGE_NO_FORK. */
static uint64_t report_fork(const struct sources *all)
{
	const struct source *one = nullptr, *other = nullptr;
	uint64_t first = LINEAGE_NO_FORK, common;

	for (const struct source *a = all->source; a < all->source + all->count; a++) {
		for (const struct source *b = all->source; b < a; b++) {
			if (!have_diverged(a, b, &common) || common >= first)
				continue;
			first = common;
			one = b;
			other = a;
		}
	}
	if (one)
		warn("the logs of '%s' and '%s' have diverged after index %" PRIu64 ", probably because disks were rolled back: "
		     "to choose a side, omit the directories of the other", one->path, other->path, first);
	return first;
}

static void require_data(const struct job *job)
{
	if (job->last || (job->verdict.has_registers && !job->sources.committed))
		return;
	for (size_t i = 0; i < job->sources.count; i++)
		if (job->sources.source[i].facts->newest_snapshot)
			die(EXIT_DATA, "every snapshot is damaged or missing, and no directory has the log from index 1: "
			    "add the directories of any other nodes, or restore an earlier backup with --restore");
	die(EXIT_DATA, "nothing to salvage: the entry at index 1 is not intact in any directory; "
	    "add the directories of any other nodes, or restore an earlier backup with --restore");
}

/* The file is probably intact, so the user must not accept its loss. */
static void require_permission(const struct job *job)
{
	for (size_t i = 0; i < job->sources.count; i++)
		if (job->sources.source[i].facts->is_denied)
			die(EXIT_SYSTEM, "no backup was written: repeat the command as a user who may read all files in '%s'",
			    job->sources.source[i].path);
}

void salvage_judge(struct job *job)
{
	const struct salvage_verdict *v = &job->verdict;
	bool lacks_entries;
	uint64_t fork;

	if (!job->last)
		require_permission(job);
	require_data(job);
	lacks_entries = report_lost_entries(job);
	if (v->unproven && (!lacks_entries || v->unproven <= job->last || job->sources.committed <= job->last))
		report_unproven(job);
	else if (lacks_entries || v->lost_register.len)
		request_missing_directories(job);
	fork = report_fork(&job->sources);
	job->is_rolled_back = v->has_old_copy || fork != LINEAGE_NO_FORK;
	if (v->has_old_copy)
		warn("too few directories have the committed entry at index %" PRIu64 ", so some of the others are old copies: "
		     "writes that only their newer versions held are lost", job->sources.committed);
	if (v->lost_register.len)
		warn("the newest value of the register %.*s is not intact in any directory", (int)v->lost_register.len, v->lost_register.at);
	else if (v->may_lack_registers)
		warn("if the cluster has registers, the damage may hide their newest values: check them after the restore");
	job->may_lose_writes = report_doubtful_directories(job) || lacks_entries || v->unproven || v->lost_register.len;
	/* The entries after the snapshot were compared, but the snapshot holds only one side. */
	job->may_lose_writes |= fork < job->base_index;
	if (job->may_lose_writes || v->may_lack_registers)
		require_permission(job);
	if (!job->may_lose_writes)
		report_missing_directories(job);
	else if (!job->options->salvage.may_lose_writes)
		die(EXIT_DATA, "no backup was written: to accept this loss, repeat the command with --salvage-may-lose-writes");
}

/* --- The next steps --- */

/* Appends a space and the path of the file that stdout is.  Returns false if it has none. */
static bool put_backup_path(struct buf *word)
{
	char path[PATH_MAX];
	ssize_t len = readlink("/proc/self/fd/1", path, sizeof(path) - 1);
	struct stat out, named;
	bool is_file;

	path[len > 0 ? len : 0] = '\0';
	is_file = !fstat(STDOUT_FILENO, &out) && S_ISREG(out.st_mode) && !stat(path, &named) && named.st_ino == out.st_ino;
	buf_put_shell_word(word, is_file ? path : "backup");
	buf_putc(word, '\0');
	return is_file;
}

/* Appends the name of a member's new directory, and a zero byte. */
static void put_directory(struct buf *name, const struct member *member, unsigned attempt)
{
	name->len = 0;
	for (const char *c = member->name; *c; c++)
		buf_putc(name, (char)(*c == '/' ? '_' : *c));
	buf_puts(name, ".restored");
	if (attempt > 1)
		buf_printf(name, ".%u", attempt);
	buf_putc(name, '\0');
}

/* Returns the first attempt for which no member's new directory exists. */
static unsigned find_unused_names(const struct members *members)
{
	struct buf name = {};
	unsigned attempt = 1;
	struct stat st;

	for (uint32_t i = 0; i < members->count;) {
		put_directory(&name, &members->member[i++], attempt);
		if (!lstat(name.at, &st)) {
			attempt++;
			i = 0;
		}
	}
	buf_release(&name);
	return attempt;
}

static void put_option(struct buf *command, const char *option, const char *argument)
{
	buf_printf(command, " %s", option);
	buf_put_shell_word(command, argument);
}

static void print_restores(const struct job *job, const struct members *members, const char *backup_word)
{
	unsigned attempt = find_unused_names(members);
	struct buf list = {}, directory = {}, command = {};

	for (uint32_t i = 0; i < members->count; i++)
		buf_printf(&list, "%s%s", i ? "," : "", members->member[i].name);
	buf_putc(&list, '\0');
	for (uint32_t i = 0; i < members->count; i++) {
		command.len = 0;
		put_directory(&directory, &members->member[i], attempt);
		put_option(&command, "--id", members->member[i].name);
		put_option(&command, "--nodes", list.at);
		put_option(&command, "--data", directory.at);
		if (job->options->machine)
			put_option(&command, "--machine", job->options->machine);
		warn("run `%s%.*s --restore%s </dev/null >/dev/null`", err_tool_name(), (int)command.len, command.at, backup_word);
	}
	buf_release(&list);
	buf_release(&directory);
	buf_release(&command);
}

void salvage_advise(const struct job *job)
{
	const struct kv *store = job->machine->store ? job->machine->store(job->machine_state) : nullptr;
	struct buf backup_word = {};
	const char *extent = "which include all committed entries";
	char remark[64] = "";

	if (job->may_lose_writes)
		extent = "and lacks every later write";
	else if (job->is_rolled_back)
		extent = "which include all that these directories show as committed";
	if (store && kv_offset(store))
		snprintf(remark, sizeof(remark), " (index %" PRIu64 " as clients see it)", job->last + kv_offset(store));
	warn("the backup has the entries up to index %" PRIu64 "%s, %s", job->last, remark, extent);
	if (!put_backup_path(&backup_word))
		warn("save the output as the file 'backup'");
	warn("restore the backup with --restore into a new, empty directory for every member");
	print_restores(job, &job->verdict.members, backup_word.at);
	warn("then start every member with its new directory as --data, and never again with an old one");
	warn("keep its other options, but remove --join and --restore, and make any --nodes or --members the list above");
	warn("if faultline-host runs the nodes, instead give the backup to 'faultline-host restore' on every host");
	buf_release(&backup_word);
}
