/* sink: see sink.h */
#include "cmd/netfault/realtime/tls/openssl/sink.h"
#include "lib/base/err.h"
#include "lib/base/write.h"

#include <errno.h>
#include <sys/socket.h>

enum { UNSENT_BYTES_MAX = 32 << 10 };   /* one record of data, and hundreds of replies to KeyUpdate */

static size_t send_record(const struct sink *s, const char *bytes, size_t len)
{
	const ssize_t sent = s->has_more ? send(s->fd, bytes, len, MSG_MORE | MSG_NOSIGNAL) : 0;
	const size_t done = sent > 0 ? (size_t)sent : 0;

	return done + write_some(s->fd, bytes + done, len - done);
}

static void send_or_keep(struct sink *s, const char *bytes, size_t len)
{
	const size_t written = sink_flush(s) ? send_record(s, bytes, len) : 0;

	if (written == len)
		return;
	if (errno != EAGAIN) {
		s->error = errno;
	} else if (s->unsent.len + len > UNSENT_BYTES_MAX) {
		s->error = ENOBUFS;
	} else {
		buf_resize(&s->unsent, s->unsent.len + len - written);
		buf_add(&s->unsent, bytes + written, len - written);
	}
}

static int on_write(BIO *bio, const char *bytes, size_t len, size_t *written)
{
	send_or_keep(BIO_get_data(bio), bytes, len);
	*written = len;
	return 1;
}

static long on_control(BIO *bio, int command, long number, void *pointer)
{
	(void)bio;
	(void)number;
	(void)pointer;
	return command == BIO_CTRL_FLUSH;
}

BIO *sink_new_bio(struct sink *s)
{
	static BIO_METHOD *method;
	BIO *bio;

	if (!method) {
		method = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "sink");
		if (!method || !BIO_meth_set_write_ex(method, on_write) || !BIO_meth_set_ctrl(method, on_control))
			die_of_memory(sizeof(*s));
	}
	bio = BIO_new(method);
	if (!bio)
		die_of_memory(sizeof(*s));
	BIO_set_data(bio, s);
	BIO_set_init(bio, 1);
	return bio;
}

bool sink_flush(struct sink *s)
{
	if (!s->error && !write_buf(s->fd, &s->unsent)) {
		if (errno == EAGAIN)
			return false;
		s->error = errno;
	}
	buf_release(&s->unsent);
	errno = s->error;
	return !s->error;
}

void sink_release(struct sink *s)
{
	buf_release(&s->unsent);
}
