/*
 * backup: saves the state of one node to a file.
 *
 * Each piece is retried until it arrives.  The backup starts over if the node has restarted and lost its file, or at
 * another node if it stays silent.  Every record is checked on arrival.  The data goes to FILE.faultline.part, which is
 * renamed once it is complete and durable, so an older FILE stays intact until then.  If FILE is a symbolic link, all
 * this applies to its target.
 */
#include "lib/format/log/backup.h"
#include "lib/base/durable.h"
#include "lib/base/path.h"
#include "lib/base/write.h"
#include "cmd/kv/admin/census.h"
#include "cmd/kv/command/command.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

/* The first reply may be slow, because the node has to take a snapshot.  Later pieces are ready immediately. */
static const uint64_t FIRST_NS = 20 * SECOND_NS, PIECE_NS = 10 * SECOND_NS;

enum { BEGINNINGS_MAX = 5 };

/* The output file; path nullptr: standard output. */
struct target { char *path, *part; int fd; };

/* The incomplete file to remove at exit, or nullptr. */
static const char *leftover;

/* why: the reason if the node stops sending pieces. */
struct piece { uint64_t number, offset, took_ns; struct buf data; bool done; char *why; };

/* --- The file --- */

[[noreturn]]
static void cannot(const char *what, const char *path)
{
	die(EXIT_SYSTEM, "cannot %s '%s': %s", what, path, strerror(errno));
}

/* Exits after a failed write or flush.  The exit removes the incomplete file. */
[[noreturn]]
static void cannot_write(const struct target *t)
{
	if (!t->path)
		cannot("write", "stdout");
	die(EXIT_SYSTEM, "no backup was saved to '%s': cannot write '%s': %s", t->path, t->part, strerror(errno));
}

static void remove_leftover(void)
{
	if (leftover)
		unlink(leftover);
}

/* True if the path still names fd.  Another backup may have finished and renamed the file since it was opened. */
static bool is_there(int fd, const char *path)
{
	struct stat ours, named;

	return !fstat(fd, &ours) && !stat(path, &named) && ours.st_ino == named.st_ino && ours.st_dev == named.st_dev;
}

static void open_target(struct target *t, const char *name)
{
	struct stat st;

	if (!strcmp(name, "-")) {
		t->fd = STDOUT_FILENO;
		return;
	}
	if (!*name || (!stat(name, &st) && !S_ISREG(st.st_mode)))
		die(EXIT_USAGE, "'%s' is not a regular file (use '-' for standard output)", name);
	t->path = path_follow(name);
	if (!t->path)
		cannot("follow the link", name);
	t->part = path_with_suffix(t->path, PATH_TEMPORARY ".part");
	t->fd = open(t->part, O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
	if (t->fd < 0)
		cannot("create", t->part);
	if (flock(t->fd, LOCK_EX | LOCK_NB) || !is_there(t->fd, t->part))
		die(EXIT_SYSTEM, "'%s' is being written by another backup", t->part);
	leftover = t->part;
	atexit(remove_leftover);
	signal(SIGXFSZ, SIG_IGN);       /* the signal would leave the incomplete file behind */
}

static void begin_target(const struct target *t)
{
	if (t->part && (ftruncate(t->fd, 0) || lseek(t->fd, 0, SEEK_SET) || fchmod(t->fd, 0600)))
		cannot_write(t);
}

static void finish_target(struct target *t)
{
	if (!t->part)
		return;
	if (fsync(t->fd))
		cannot_write(t);
	if (rename(t->part, t->path))
		cannot("rename", t->part);
	leftover = nullptr;
	if (durable_name(t->path))
		cannot("flush the directory of", t->path);
	close(t->fd);
	free(t->part);
	free(t->path);
}

/* --- Pieces --- */

static void take(const struct command *c, const struct wire_line *answer, struct piece *p)
{
	struct wire_value field[4];
	uint64_t offset;

	wire_body(WIRE_NAMES("backup", "offset", "data", "done"), answer->body, field);
	if (!wire_u64(&field[0], &p->number) || !wire_u64(&field[1], &offset) || offset != p->offset || field[2].kind != WIRE_STRING)
		command_strange(c, answer);
	p->data.len = 0;
	p->data.len = wire_decode(&field[2], buf_room(&p->data, field[2].json.len));
	p->done = wire_true(&field[3]);
	if (!p->data.len && !p->done)
		command_strange(c, answer);
}

/* On a slow link a piece takes about as long as the last one, and a retry would add a copy to the link. */
static uint64_t patience_ns(const struct piece *p)
{
	return p->number ? SECOND_NS + earlier(2 * p->took_ns, client_transit_ns(2 * p->data.len)) : FIRST_NS;
}

/* A remote group keeps using one address.  If the node there is outvoted, the request has to name that node's leader. */
static void avoid_outvoted(struct command *c, struct request *r)
{
	struct request status = { .type = "status" };
	const struct wire_line *reply = client_ask(&c->client, &status, monotonic_ns() + earlier(SECOND_NS, c->timeout_ns / 4));
	char name[WIRE_NAME_BYTES_MAX + 1];
	struct wire_value field[2];

	if (!reply || !client_is(reply, "status_ok") || wire_text_is(reply->src, c->to))
		return;
	wire_line_body(WIRE_NAMES("outvoted", "leader"), reply, field);
	if (wire_true(&field[0]) && wire_string(&field[1], name, WIRE_NAME_BYTES_MAX) && !wire_text_is(reply->src, name))
		request_string(r, "member", name);
}

/* Fetches the next piece, or the first of a new backup if the number is 0.  False: the backup must start over. */
static bool ask(struct command *c, struct piece *p)
{
	struct request r = { .type = "backup", .unicast = true, .idempotent = true, .marks_retries = !p->number };
	uint64_t wait = p->number && PIECE_NS < c->timeout_ns ? PIECE_NS : c->timeout_ns;
	uint64_t start_ns = monotonic_ns();
	const struct wire_line *answer;

	if (p->number) {
		request_number(&r, "backup", p->number);
		request_number(&r, "offset", p->offset);
	} else if (strcmp(c->client.to, "*") != 0) {
		avoid_outvoted(c, &r);
	}
	if (p->number && c->group) {
		r.to = c->group;
		request_string(&r, "member", c->node);
	}
	request_flag(&r, "stale", !p->number && c->stale);
	request_flag(&r, "any", !p->number && !strcmp(c->client.to, "*"));
	c->client.patience_ns = patience_ns(p);
	answer = client_ask(&c->client, &r, start_ns + wait);
	p->took_ns = monotonic_ns() - start_ns;
	buf_release(&r.members);
	if (!answer && (!p->number || !c->addresses))
		command_no_answer(c);
	if (!answer)
		snprintf(p->why, CLIENT_TEXT_BYTES, "'%s' has stopped replying", c->client.to);
	if (!answer || (p->number && !client_is_ok(answer, r.type) && command_code(c, answer, p->why) == WIRE_ABORT))
		return false;
	command_require(c, answer, r.type);
	if (!p->number) {
		/* Only this node has the file. */
		snprintf(c->node, sizeof(c->node), "%.*s", (int)answer->src.len, answer->src.p);
		c->client.to = c->node;
	}
	take(c, answer, p);
	if (!p->offset && !p->done)
		census_detect_group(c, &c->client, c->node);
	return true;
}

/* Returns false if the backup must start over. */
static bool fetch(struct command *c, const struct target *t, char why[static CLIENT_TEXT_BYTES])
{
	struct backup_reader *reader = backup_new();
	struct piece p = { .why = why };

	c->client.to = c->to ? c->to : "*";
	begin_target(t);
	while (!p.done && ask(c, &p)) {
		const char *wrong = backup_check(reader, p.data.at, p.data.len, p.done);

		if (wrong)
			die(EXIT_DATA, "the received backup is corrupt: %s", wrong);
		if (!write_all(t->fd, p.data.at, p.data.len))
			cannot_write(t);
		p.offset += p.data.len;
	}
	if (!p.done && !t->part && p.offset)
		die(EXIT_SYSTEM, "the backup on standard output is incomplete: %s", why);
	buf_release(&p.data);
	backup_free(reader);
	return p.done;
}

/*
 * The search for a node would bypass a shard router, and find the group of its --else.  So the router first gets a request
 * without effect: no backup has the number 0.
 */
static void exit_if_unroutable(struct command *c)
{
	struct request probe = { .type = "backup" };
	const struct wire_line *reply;

	request_number(&probe, "backup", 0);
	reply = command_ask(c, &probe);
	if (wire_reason_of(reply) == REASON_UNROUTABLE)
		command_require(c, reply, probe.type);
}

void command_backup(struct command *c)
{
	struct target t = {};
	char why[CLIENT_TEXT_BYTES];
	int beginnings = 1;

	if (c->check && c->stale)
		die_usage("--stale does not apply to backup --check");
	if (c->json && !c->check)
		die_usage("--json applies to backup only with --check");
	if (c->check) {
		command_backup_check(c);
		return;
	}
	open_target(&t, c->operand[0]);
	if (!c->to)
		exit_if_unroutable(c);
	while (!fetch(c, &t, why))
		if (beginnings++ == BEGINNINGS_MAX)
			die(EXIT_SYSTEM, "no complete backup after %d attempts: %s", BEGINNINGS_MAX, why);
	finish_target(&t);
}
