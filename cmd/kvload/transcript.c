/* transcript: see transcript.h */
#include "cmd/kvload/transcript.h"
#include "lib/base/err.h"
#include "lib/base/write.h"
#include "lib/core/kit/digits.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

enum { PIECE_BYTES = 1 << 17, PLACES = 20, JOIN_TRIES = 5000 };

static bool lock(int fd, short type, off_t from, off_t len)
{
	return !fcntl(fd, F_OFD_SETLK, &(struct flock){ .l_type = type, .l_start = from, .l_len = len });
}

/* Returns the first free place, or PLACES.  The byte after the places is locked while another load joins. */
static uint32_t lock_first_place(int fd)
{
	uint32_t place = 0;

	if (!lock(fd, F_WRLCK, PLACES, 1))
		return PLACES;
	while (place < PLACES && !lock(fd, F_WRLCK, place, 1))
		place++;
	lock(fd, F_UNLCK, PLACES, 1);
	return place;
}

/* A load locks the byte of its place.  A load that can lock all places is alone. */
static uint32_t join(int fd, const char *path)
{
	struct stat file;

	if (!fstat(fd, &file) && S_ISCHR(file.st_mode))
		return 0;               /* unrelated loads write to /dev/null or a terminal */
	for (uint32_t tries = 0; !lock(fd, F_WRLCK, 0, PLACES + 1) && errno == EAGAIN; tries++, usleep(1000)) {
		const uint32_t place = lock_first_place(fd);

		if (place < PLACES)
			return place;
		if (tries == JOIN_TRIES)
			die(EXIT_SYSTEM, "cannot open '%s': it is locked, or %d loads share it", path, PLACES);
	}
	(void)!ftruncate(fd, 0);
	lock(fd, F_UNLCK, 1, PLACES);
	return 0;
}

void transcript_open(struct transcript *t, const char *path, uint32_t *place)
{
	int fd = open(path, O_WRONLY | O_CREAT | (place ? O_APPEND : O_TRUNC) | O_CLOEXEC, 0666);

	if (fd < 0)
		die(EXIT_SYSTEM, "cannot open '%s': %s", path, strerror(errno));
	*t = (struct transcript){ .path = path, .fd = fd, .shared = place };
	if (place)
		t->place = *place = join(fd, path);
	(void)!gethostname(t->host, sizeof(t->host) - 1);
}

void transcript_flush(struct transcript *t)
{
	sigset_t stops, before;

	if (!t->text.len)
		return;
	/* Who writes to a pipe that nobody reads is to be ended by a signal that waits elsewhere. */
	sigemptyset(&stops);
	sigaddset(&stops, SIGINT);
	sigaddset(&stops, SIGTERM);
	sigprocmask(SIG_UNBLOCK, &stops, &before);
	if (!t->why && !write_all(t->fd, t->text.at, t->text.len))
		t->why = errno;
	sigprocmask(SIG_SETMASK, &before, NULL);
	buf_clear(&t->text, (size_t)2 * PIECE_BYTES);
}

void transcript_close(struct transcript *t)
{
	transcript_flush(t);
	if (close(t->fd) && !t->why)
		t->why = errno;
	buf_release(&t->text);
}

/* --- Lines --- */

static void put_error(struct buf *b, const struct answer *a)
{
	history_line_code(b, (uint64_t)a->code);
	if (!a->operation.p)
		return;
	buf_puts(b, ",\"operation\":");
	buf_add(b, a->operation.p, a->operation.len);
	if (!a->found.p)
		return;
	buf_puts(b, ",\"found\":");
	buf_add(b, a->found.p, a->found.len);
}

void transcript_add(struct transcript *t, const struct workload *w, const struct op *op, uint64_t process,
		    enum history_line_type type, const struct answer *a, uint64_t time)
{
	struct buf *b = &t->text;

	history_line_begin(b, process, type);
	if (a && type == HISTORY_LINE_OK && a->read.p) {
		workload_put_named(w, op, b);
		buf_add(b, a->read.p, a->read.len);
	} else {
		workload_put_asked(w, op, b);
	}
	if (a && a->code != ANSWER_OK)
		put_error(b, a);
	if (a && op->kind == WORKLOAD_POLL)
		wire_put_unless_zero(b, "oldest", a->oldest);
	if (type == HISTORY_LINE_INVOKE && t->shared) {
		buf_puts(b, ",\"client\":");
		wire_put_string(b, t->host, strlen(t->host));
		buf_printf(b, ",\"adapter\":%ju", (uintmax_t)op->client);
	}
	if (op->node && *op->node && (type != HISTORY_LINE_INVOKE || op->phase != PHASE_LOAD)) {
		buf_puts(b, ",\"node\":");
		wire_put_string(b, op->node, strlen(op->node));
	}
	if (op->phase != PHASE_LOAD)
		buf_puts(b, op->phase == PHASE_PROBE ? ",\"probe\":true" : ",\"final\":true");
	if (op->kind == WORKLOAD_ADMIN)
		buf_puts(b, ",\"operator_action\":true");
	wire_put_unless_zero(b, "clock", t->place);
	history_line_end(b, time);
	if (t->shared || b->len >= PIECE_BYTES)
		transcript_flush(t);
}

/* --- Reading --- */

bool transcript_reader_open(struct transcript_reader *r, const struct transcript *t)
{
	struct stat file;

	*r = (struct transcript_reader){ 0 };
	if (!fstat(t->fd, &file) && S_ISREG(file.st_mode))
		r->file = fopen(t->path, "re");
	return r->file;
}

/* Returns the end of the prefix, or NULL if the text is NULL or starts with something else. */
static const char *skip_prefix(const char *text, const char *prefix)
{
	return text && !strncmp(text, prefix, strlen(prefix)) ? text + strlen(prefix) : NULL;
}

/* Only transcript_add writes the lines, so their fields have a fixed order.  The last line may be incomplete. */
static bool parse_publish(const char *line, uint64_t *key, uint64_t *position)
{
	const char *at = skip_prefix(strchr(line, ','), ",\"type\":\"ok\",\"f\":\"publish\",\"key\":\"");

	if (!at)
		return false;
	if (*at == '{')
		at += strspn(at, "{0123456789");
	at = skip_prefix(digits_read(at + (*at == '}'), NULL, key), "\",\"value\":");
	return at && skip_prefix(digits_read(at, NULL, position), ",");
}

bool transcript_next_publish(struct transcript_reader *r, uint64_t *key, uint64_t *position)
{
	while (getline(&r->line, &r->room, r->file) > 0)
		if (parse_publish(r->line, key, position))
			return true;
	return false;
}

void transcript_reader_close(struct transcript_reader *r)
{
	fclose(r->file);
	free(r->line);
}
