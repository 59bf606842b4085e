/*
 * restore: creates a data directory from a backup (--restore).
 *
 * The file is read twice: once to verify it before anything is written, and once to copy it.  The log gets the new
 * cluster's restore id and the data kept beside the old log.  The snapshot gets the state, with the new
 * cluster's initial members.  So all nodes start alike, as if a leader had sent each the same snapshot.
 *
 * A pipe can be read only once, so the first pass copies it to a nameless file on the data directory's file system.
 *
 * The snapshot gets its name last, once the log is durable.  So a directory with the restore id but no snapshot is an
 * interrupted restore, and is written again.  A directory with both is complete, and the node starts from it.
 */
#include "lib/node/startup/restore.h"
#include "lib/base/err.h"
#include "lib/base/path.h"
#include "lib/base/write.h"
#include "lib/format/log/backup.h"
#include "lib/node/kit/snapshot_text.h"
#include "lib/node/startup/directory.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

enum { READ_BYTES = 1 << 18, PEEK_MS = 2000 };

/* --- The file --- */

struct file {
	const char *path;
	int fd;
	bool copying;                   /* fd is a pipe, and each byte that is read goes to pipe_copy */
	struct backup_reader *reader;
};

/* The copy of a pipe, or -1.  It outlives a restore_directory that has to wait for an init. */
static int pipe_copy = -1;

/* True for a file that can be read only once.  Exits if that file is standard input. */
static bool is_pipe(const char *path)
{
	struct stat file, in;
	bool exists = !stat(path, &file);
	bool once = exists && !S_ISREG(file.st_mode) && !S_ISDIR(file.st_mode);
	bool is_input = once && !fstat(STDIN_FILENO, &in) && in.st_dev == file.st_dev && in.st_ino == file.st_ino;

	if (is_input || (!exists && !strcmp(path, "-")))
		die(EXIT_USAGE, "cannot restore from '%s': standard input carries the node's messages "
		    "(use --restore <(COMMAND) or a FIFO)", path);
	return once;
}

/* The data directory is not created before the backup is verified.  /tmp may be in memory. */
static void create_copy(const struct node *n)
{
	char *data = must_strdup(n->env.options->data ? n->env.options->data : ".");
	const char *dir = access(data, F_OK) ? dirname(data) : data;
	char *name = path_of(dir, ".restore-XXXXXX");

	pipe_copy = mkostemp(name, O_CLOEXEC);
	if (pipe_copy < 0 || unlink(name))
		die(EXIT_SYSTEM, "cannot create a temporary file in '%s': %s", dir, strerror(errno));
	free(name);
	free(data);
}

/* Opens the backup at its start.  A pipe must be read to its end before the next call. */
static void open_file(const struct node *n, struct file *f)
{
	f->path = n->env.options->restore;
	f->copying = pipe_copy < 0 && is_pipe(f->path);
	f->fd = pipe_copy < 0 ? open(f->path, O_RDONLY | O_CLOEXEC) : dup(pipe_copy);
	if (f->fd < 0 || (!f->copying && lseek(f->fd, 0, SEEK_SET) < 0))
		die(EXIT_USAGE, "cannot open '%s': %s", f->path, strerror(errno));
	if (f->copying) {
		/* If several nodes were given this pipe, one reads all of it, and the others can report the cause. */
		(void)flock(f->fd, LOCK_EX);
		create_copy(n);
	}
	f->reader = backup_new();
}

static void close_file(struct file *f)
{
	backup_free(f->reader);
	close(f->fd);
}

/* Reads the next record after the header.  Returns false at the end of the file, and exits on any error. */
static bool next_record(struct file *f, struct wire_text *json)
{
	static char bytes[READ_BYTES];
	ssize_t n = 1;

	while (!backup_next(f->reader, json)) {
		const char *wrong = backup_wrong(f->reader, !n);

		if (wrong)
			die(EXIT_DATA, "'%s', %s", f->path, wrong);
		if (!n)
			return false;
		do
			n = read(f->fd, bytes, READ_BYTES);
		while (n < 0 && errno == EINTR);
		if (n < 0)
			die(EXIT_SYSTEM, "cannot read '%s': %s", f->path, strerror(errno));
		if (f->copying && !write_all(pipe_copy, bytes, (size_t)n))
			die(EXIT_SYSTEM, "cannot write a temporary copy of '%s': %s", f->path, strerror(errno));
		if (f->copying && lseek(pipe_copy, 0, SEEK_CUR) == 0)
			die(EXIT_DATA, "'%s' is empty: its writer failed, or the pipe was already read "
			    "(each node needs its own pipe)", f->path);
		backup_feed(f->reader, bytes, (size_t)n);
	}
	return true;
}

/* True for the Paxos log records that describe registers. */
static bool is_register(struct wire_text json)
{
	return json.len > 12 && (!memcmp(json.p, "{\"instance\":", 12) || !memcmp(json.p, "{\"reserved\":", 12));
}

/* Returns the backup's header.  Exits unless the file is complete and this node can use it. */
static struct backup_head check(const struct node *n, struct file *f)
{
	bool registers = false;
	struct backup_head head;
	struct wire_text json;

	open_file(n, f);
	while (next_record(f, &json))
		registers |= is_register(json);
	head = *backup_head(f->reader);
	close_file(f);
	if (head.program != !!n->env.options->machine)
		die(EXIT_USAGE, "cannot restore from '%s': the backup contains %s",
		    f->path, head.program ? "the state of an external state machine, which needs --machine" :
		    "keys and values, which cannot be used with --machine");
	if (registers && !n->env.options->protocol->beside)
		die(EXIT_USAGE,
		    "cannot restore from '%s': the backup contains Paxos registers, which only paxos-node supports",
		    f->path);
	return head;
}

/* --- The directory --- */

/* cluster: the last restore id in the log. others: the log has records that a restore does not write. */
struct found { uint64_t cluster; bool others, is_damaged; };

static int scan_record(void *ctx, const char *json, size_t len, struct store_pos pos, const char **why)
{
	struct found *found = ctx;
	struct wire_text text = { json, len };

	(void)pos, (void)why;
	if (!consensus_is_founding_record(text, &found->cluster) && !is_register(text))
		found->others = true;
	return 0;
}

/* Scans the log into *found.  Returns true if the directory has a snapshot. */
static bool scan_directory(struct node *n, struct found *found, bool allows_damage)
{
	struct store_report torn, report = {};
	uint64_t index, bytes;
	int rc = store_replay(storage_store(n->storage), scan_record, found, &torn, &report);

	if (!rc)
		rc = store_check_complete(storage_store(n->storage), &report);
	found->is_damaged = allows_damage && store_is_damage(rc, &report);
	if (!found->is_damaged)
		node_check(rc, &report);
	return store_snapshot_newest(storage_store(n->storage), &index, &bytes) != STORE_ENONE;
}

static void write_lines(struct store_writer *w, struct buf *lines)
{
	struct store_report report;

	node_check(store_writer_write(w, lines->at, lines->len, &report), &report);
	lines->len = 0;
}

/* Writes a snapshot header that both protocols can read.  The cluster has no id yet, so the restore id stands in. */
static void add_header(struct node *n, struct buf *lines, const struct backup_head *head)
{
	struct members first = {};
	struct buf json = {};

	directory_initial_members(n, &first);
	buf_printf(&json, "{\"last_included_index\":%" PRIu64 ",\"last_included_term\":1,", head->index);
	members_write(&json, &first);
	wire_put_unless_zero(&json, "cluster", head->number);
	buf_putc(&json, '}');
	snapshot_put_line(lines, json.at, json.len);
	buf_release(&json);
}

static void write_directory(struct node *n, struct file *f, const struct backup_head *head)
{
	struct store_writer *w;
	struct store_report report;
	struct buf lines = {};
	struct wire_text json;
	uint64_t bytes;

	node_check(store_snapshot_create(storage_store(n->storage), head->index, &w, &report), &report);
	consensus_found_cluster(n->consensus, head->number, head->index);
	add_header(n, &lines, head);
	open_file(n, f);
	while (next_record(f, &json)) {
		if (is_register(json))
			storage_append_text(n->storage, json);
		else
			snapshot_put_line(&lines, json.p, json.len);
		if (lines.len >= READ_BYTES)
			write_lines(w, &lines);
	}
	write_lines(w, &lines);
	if (backup_head(f->reader)->number != head->number)
		die(EXIT_DATA, "cannot restore from '%s': the file changed while it was being read", f->path);
	close_file(f);
	if (pipe_copy >= 0)
		close(pipe_copy);
	buf_release(&lines);
	storage_flush_blocking(n->storage);
	node_check(store_writer_finish(w, &bytes, &report), &report);
}

/* --- Restoring --- */

/* True unless the pipe has another backup's header.  Exits if it has other bytes.  It may be used up or silent. */
static bool pipe_agrees(const struct node *n, uint64_t cluster)
{
	struct pollfd in = { .fd = open(n->env.options->restore, O_RDONLY | O_NONBLOCK | O_CLOEXEC), .events = POLLIN };
	struct backup_reader *reader = backup_new();
	char bytes[PIPE_BUF];
	bool agrees, empty = true;

	while (!backup_head(reader) && poll(&in, 1, PEEK_MS) > 0) {
		ssize_t len = read(in.fd, bytes, sizeof(bytes));

		empty &= len <= 0;
		if (len <= 0 || backup_check(reader, bytes, (size_t)len, false))
			break;
	}
	if (!backup_head(reader) && !empty)
		die(EXIT_DATA, "'%s', %s", n->env.options->restore, backup_wrong(reader, true));
	if (!backup_head(reader))
		warn("'%s' has no backup header: node '%s' starts from its existing directory",
		     n->env.options->restore, n->env.id);
	agrees = !backup_head(reader) || backup_head(reader)->number == cluster;
	close_file(&(struct file){ .fd = in.fd, .reader = reader });
	return agrees;
}

/* True if the directory was restored from this file.  After a complete restore the file need not exist. */
static bool was_restored_from(const struct node *n, struct file *f, uint64_t cluster, bool whole)
{
	struct wire_text json;
	uint64_t number;

	if (cluster && whole && access(n->env.options->restore, F_OK) && errno == ENOENT) {
		warn("'%s' no longer exists: node '%s' starts from its existing directory",
		     n->env.options->restore, n->env.id);
		return true;
	}
	if (is_pipe(n->env.options->restore))
		return cluster && (whole ? pipe_agrees(n, cluster) : check(n, f).number == cluster);
	open_file(n, f);
	next_record(f, &json);
	number = backup_head(f->reader)->number;
	close_file(f);
	return number == cluster;
}

static bool has_begun(struct node *n, struct file *f, const char *members)
{
	struct store_report report = {};
	struct found found = {};
	bool snapshot;
	int rc;

	if (!directory_has_log(n))
		return false;
	rc = directory_try_open(n, members, &report);
	if (store_is_damage(rc, &report))
		return true;
	node_check(rc, &report);
	snapshot = scan_directory(n, &found, true);
	storage_close(n->storage);
	if (found.is_damaged)
		return true;            /* loading finds that too, and handles it */
	if (!found.cluster && !found.others && !snapshot)
		return false;           /* the node was killed before it wrote a record */
	if (!was_restored_from(n, f, found.cluster, snapshot))
		die(EXIT_USAGE,
		    "the directory of node '%s' was not restored from '%s': --restore needs an empty directory",
		    n->env.id, n->env.options->restore);
	return snapshot;
}

/* The event loop cannot handle a signal while a pipe blocks.  A restore may be killed at any point. */
static void allow_signal(int sig, struct sigaction *old)
{
	sigaction(sig, nullptr, old);
	if (old->sa_handler != SIG_IGN)
		signal(sig, SIG_DFL);
}

void restore_directory(struct node *n, const char *members)
{
	struct file f;
	struct backup_head head;
	struct found found = {};
	struct sigaction term, interrupt;

	allow_signal(SIGTERM, &term);
	allow_signal(SIGINT, &interrupt);
	if (!has_begun(n, &f, members)) {
		head = check(n, &f);
		directory_open(n, members);
		scan_directory(n, &found, false);
		/* Otherwise the node waits for an init, which names the cluster. */
		if (store_cluster(storage_store(n->storage)))
			write_directory(n, &f, &head);
		storage_close(n->storage);
	}
	sigaction(SIGTERM, &term, nullptr);
	sigaction(SIGINT, &interrupt, nullptr);
}
