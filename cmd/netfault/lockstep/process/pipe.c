/* pipe: see pipe.h */
#include "cmd/netfault/lockstep/process/pipe.h"
#include "lib/base/write.h"
#include "cmd/netfault/sandbox/signals.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/uio.h>
#include <unistd.h>

enum {
	READ_BYTES = 1 << 14,           /* at least, at once */
	KEEP_BYTES = 1 << 16,           /* of memory, after a long line */
	STDERR_BYTES_MAX = 1 << 20,     /* per call, because a leftover child may write for ever */
};

bool pipe_may_retry(int why)
{
	return why == EAGAIN || why == EINTR;
}

/* What waits, as far as it goes.  Where nobody reads it any more it goes nowhere: the end of the output tells of that. */
static void flush(struct pipes *p)
{
	if (write_buf(p->in, &p->input) || errno != EAGAIN)
		buf_clear(&p->input, KEEP_BYTES);
}

void pipe_put(struct pipes *p, const char *head, size_t head_len, const char *line, size_t len)
{
	struct iovec piece[2] = {
		{ .iov_base = (void *)(uintptr_t)head, .iov_len = head_len },
		{ .iov_base = (void *)(uintptr_t)line, .iov_len = len + 1 },
	};
	size_t done = 0;

	flush(p);
	if (!p->input.len) {
		ssize_t put = writev(p->in, piece, 2);

		if (put < 0 && !pipe_may_retry(errno))
			return;
		done = put < 0 ? 0 : (size_t)put;
	}
	if (done < head_len)
		buf_add(&p->input, head + done, head_len - done);
	done = done < head_len ? 0 : done - head_len;
	buf_add(&p->input, line + done, len + 1 - done);
}

ssize_t pipe_read(struct pipes *p)
{
	size_t room = p->output.len > READ_BYTES ? p->output.len : READ_BYTES;
	ssize_t got = read(p->out, buf_room(&p->output, room), room);

	if (got > 0)
		p->output.len += (size_t)got;
	return got;
}

void pipe_block(struct pipes *p, bool blocks)
{
	if (blocks == p->blocks)
		return;
	fcntl(p->out, F_SETFL, O_RDONLY | (blocks ? 0 : O_NONBLOCK));
	p->blocks = blocks;
}

void pipe_drain(struct pipes *p)
{
	pipe_block(p, false);
	/* A short read has emptied the pipe.  The limit stops a leftover child that prints without end. */
	while (p->output.len <= PIPE_OUTPUT_BYTES_MAX && pipe_read(p) >= READ_BYTES)
		;
}

void pipe_wait(struct pipes *p, int fd)
{
	struct pollfd all[] = {
		{ .fd = p->out, .events = POLLIN },
		{ .fd = p->err, .events = POLLIN },
		{ .fd = p->input.len ? p->in : -1, .events = POLLOUT },
		{ .fd = fd, .events = POLLIN },
	};
	int logged;

	if (poll(all, sizeof(all) / sizeof(*all), SIGNALS_TICK_MS) <= 0)
		return;
	/* The process may have been waiting for room for its log. */
	p->fills |= all[1].revents && !ioctl(p->err, FIONREAD, &logged) && logged >= READ_BYTES;
	if (all[1].revents)
		pipe_read_stderr(p);
	if (all[2].revents)
		flush(p);
}

void pipe_read_stderr(struct pipes *p)
{
	words_drain(&p->words, p->err, STDERR_BYTES_MAX);
}

void pipes_open(struct pipes *p, const struct spawned *s, int talk, const char *name)
{
	p->in = s->in;
	p->out = s->out;
	p->err = s->err;
	p->talk = talk;
	fcntl(p->in, F_SETFL, O_WRONLY | O_NONBLOCK);
	fcntl(p->err, F_SETFL, O_RDONLY | O_NONBLOCK);
	p->words.name = name;
	p->blocks = true;
}

void pipe_close(int *fd)
{
	if (*fd >= 0)
		close(*fd);
	*fd = -1;
}

void pipes_close(struct pipes *p)
{
	pipe_close(&p->in);
	pipe_close(&p->out);
	pipe_close(&p->err);
	pipe_close(&p->talk);
	buf_release(&p->input);
	buf_release(&p->output);
}
