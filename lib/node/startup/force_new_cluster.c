/*
 * force_new_cluster: makes a new cluster from one node's data after the loss of a majority
 * (--new-cluster-may-lose-writes).
 *
 * No quorum is left to decide which entries are committed.  One more entry makes this node the only member and so
 * commits them all; later writes that other nodes acknowledged are lost.  Nothing is applied here: the next start does
 * that.
 *
 * The directory is copied first.  Then one flush appends a new restore id and, last, the entry.  A
 * crash in between leaves an old member that the new id isolates.  Running the command again completes the job.
 */
#include "lib/base/clock.h"
#include "lib/base/durable.h"
#include "lib/base/err.h"
#include "lib/base/path.h"
#include "lib/base/write.h"
#include "lib/format/log/aside.h"
#include "lib/node/kit/mismatch_record.h"
#include "lib/node/startup/directory.h"
#include "lib/node/startup/load.h"
#include "lib/node/startup/startup.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

enum { COPY_BYTES = 1 << 20 };

/* --- The copy --- */

[[noreturn]]
static void cannot(const char *what, const char *path)
{
	die(EXIT_SYSTEM, "cannot %s '%s': %s", what, path, strerror(errno));
}

static int open_in(int dir, const char *name, int flags)
{
	int fd = openat(dir, name, flags | O_CLOEXEC, 0600);

	if (fd < 0)
		cannot("open", name);
	return fd;
}

static void copy_file(int from_dir, int to_dir, const char *name)
{
	int from = open_in(from_dir, name, O_RDONLY), to = open_in(to_dir, name, O_WRONLY | O_CREAT | O_TRUNC);
	char *bytes = must_malloc(COPY_BYTES);
	ssize_t n;

	while ((n = read(from, bytes, COPY_BYTES)) > 0)
		if (!write_all(to, bytes, (size_t)n))
			cannot("write a copy of", name);
	if (n < 0)
		cannot("read", name);
	if (fsync(to))
		cannot("flush a copy of", name);
	free(bytes);
	close(from);
	close(to);
}

/* Empties a directory left by an interrupted copy: the node may have run since, and have different files. */
static void remove_files(const char *dir)
{
	DIR *d = fdopendir(open_in(AT_FDCWD, dir, O_RDONLY | O_DIRECTORY | O_NOFOLLOW));
	const struct dirent *entry;

	while (d && (entry = readdir(d)))
		if (*entry->d_name != '.' && unlinkat(dirfd(d), entry->d_name, 0))
			cannot("remove an old copy of", entry->d_name);
	if (!d || closedir(d))
		cannot("read", dir);
}

/* Follows a symbolic link only in place of the node's data.  The node has loaded that, so it needs no link that leads nowhere. */
static bool is_regular_file(int dir, const char *name)
{
	struct stat st;

	if (!fstatat(dir, name, &st, aside_is_data_file(name) || !strcmp(name, MISMATCH_FILE_NAME) ? 0 : AT_SYMLINK_NOFOLLOW))
		return S_ISREG(st.st_mode);
	if (errno != ENOENT && errno != ENOTDIR && errno != ELOOP && errno != EACCES)
		cannot("read", name);
	return false;
}

/* Skips the lock file: closing any descriptor of that file would release the lock. */
static void copy_files(const char *from, const char *to)
{
	DIR *source = opendir(from);
	int to_dir = open_in(AT_FDCWD, to, O_RDONLY | O_DIRECTORY);
	const struct dirent *entry;

	if (!source)
		cannot("read", from);
	while (errno = 0, (entry = readdir(source)))
		if (strcmp(entry->d_name, "lock") && is_regular_file(dirfd(source), entry->d_name))
			copy_file(dirfd(source), to_dir, entry->d_name);
	if (errno)
		cannot("read", from);
	if (fsync(to_dir))
		cannot("flush", to);
	close(to_dir);
	closedir(source);
}

/* Returns the copy's path, which the caller frees. */
static char *keep_copy(char *dir)
{
	char *part, *copy;

	for (size_t len = strlen(dir); len > 1 && dir[len - 1] == '/'; len--)
		dir[len - 1] = '\0';
	part = path_with_suffix(dir, ".old" PATH_TEMPORARY ".part");
	copy = path_unused(dir, ".old");
	if (mkdir(part, 0700) && errno != EEXIST)
		cannot("make", part);
	remove_files(part);
	copy_files(dir, part);
	if (rename(part, copy))
		cannot("rename", part);
	if (durable_name(copy))
		cannot("flush the parent directory of", copy);
	free(part);
	return copy;
}

/* --- The log --- */

/* Keeps only the store's offset (keys/version.c). */
static bool load(void *offset, const char *line, size_t len)
{
	struct wire_walk w = { line, line + len };
	uint64_t number;

	if (WIRE_TAKE(&w, "{\"version\":") && wire_take_u64(&w, &number) && WIRE_TAKE(&w, ",\"offset\":") && wire_take_u64(&w, &number))
		*(uint64_t *)offset = number;
	return true;
}

static void reset(void *m)
{
	(void)m;
}

static void loaded(void *m, uint64_t index)
{
	(void)m, (void)index;
}

/* A state machine that discards the snapshot: only the log matters here. */
static const struct machine null_machine = { .reset = reset, .load = load, .loaded = loaded, .close = reset };

/* The `last_index` of the node's status, by which the operator has chosen this node. */
static uint64_t last_visible_index(const struct node *n, uint64_t snapshot_offset)
{
	uint64_t snapshot = apply_index(n->apply);
	uint64_t offset = later(snapshot_offset, consensus_pending_index_offset(n->consensus, snapshot));

	return snapshot + offset + storage_commands_between(n->storage, snapshot, storage_last_index(n->storage));
}

void startup_force_new_cluster(struct node *n)
{
	const struct node_options *o = n->env.options;
	char dir[PATH_MAX], remark[64] = "", *copy;
	uint64_t kept, visible, snapshot_offset = 0;

	if (!o->id || o->restore || o->join || o->is_volatile)
		die_usage("--new-cluster-may-lose-writes needs --id and cannot be used with --restore, "
			  "--join or --volatile");
	snprintf(dir, sizeof(dir), "%s%s%s", o->data ? o->data : o->id, o->data ? "" : ".", o->data ? "" : o->protocol->name);
	directory_set_node_id(n, o->id);
	if (!directory_has_log(n))
		die(EXIT_USAGE, "cannot create a new cluster from '%s': the directory has no log", dir);
	if (aside_is_marked(dir))
		die(EXIT_USAGE, "cannot create a new cluster from '%s': its node is rejoining, and may lack most of the data", dir);
	directory_open(n, nullptr);
	load_begin(n, &null_machine, &snapshot_offset);
	while (!load_some(n, true))
		;
	if (apply_is_outvoted(n->apply))
		die(EXIT_USAGE, "cannot create a new cluster from '%s': its state differs from that of a majority; "
		    "choose another node, or delete '%s/" MISMATCH_FILE_NAME "' to use this state anyway", dir, dir);
	kept = storage_last_index(n->storage);
	visible = last_visible_index(n, snapshot_offset);
	if (visible != kept && !o->machine)
		snprintf(remark, sizeof(remark), " (index %" PRIu64 " as clients see it)", visible);
	/* A protocol that keeps data beside the log (Paxos registers) may have such data and no entries. */
	if (!kept && !o->protocol->beside)
		die(EXIT_USAGE, "cannot create a new cluster from node '%s': its log is empty", o->id);
	if (!consensus_force_new_cluster(n->consensus)) {
		warn("node '%s' is already the only member of its cluster: start it normally", o->id);
		return;
	}
	copy = keep_copy(dir);
	storage_flush_blocking(n->storage);
	warn("node '%s' is now a single-node cluster with all its log entries, up to index %" PRIu64 "%s.  "
	     "Later writes that other nodes acknowledged are lost.", o->id, kept, remark);
	warn("Start this node normally.  Start the other nodes with empty directories and --join, "
	     "and add each with `kv join`.  A copy of the old directory is in '%s'.", copy);
	free(copy);
}
