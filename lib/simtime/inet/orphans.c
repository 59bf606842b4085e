/*
 * orphans: the connections of a host whose processes are killed.
 *
 * Linux closes them as close(2) does, and keeps sending their data and their FIN.  A restart replaces the host's
 * simtime, so the old one hands these connections over to the new one (lib/format/virtual.h).  They then hold no port.
 */
#include "lib/simtime/inet/inside.h"

#include <linux/sockios.h>
#include <sys/ioctl.h>

enum { HANDED_BYTES_MAX = 64 << 20 };   /* netfault limits the output of a turn */

/* A connection as it is handed over.  The bytes of tcp.out follow. */
struct orphan {
	int family;
	struct endpoint here, there;
	struct tcp tcp;
};

/* The pair counts what the program has not read as the tracer's unsent output. */
static bool has_unread(const struct sock *s)
{
	int bytes = 0;

	return s->tcp.in.len || (!ioctl(s->fd, SIOCOUTQ, &bytes) && bytes);
}

void inet_close_all(void)
{
	for (struct sock *s = socks; s; s = s->next)
		if (s->fd >= 0)
			stream_close(s, has_unread(s));
	packets_settle();
}

void orphans_hand_over(void)
{
	struct buf record = { 0 };
	size_t bytes = 0;

	for (struct sock *s = socks; s; s = s->next) {
		const struct orphan o = { s->family, s->here, s->there, s->tcp };

		if (s->state != TCP_ESTABLISHED)
			continue;
		bytes += s->tcp.out.len;
		if (bytes > HANDED_BYTES_MAX) {
			stream_abort(s, 0);
			continue;
		}
		record.len = 0;
		buf_add(&record, &o, sizeof(o));
		buf_add(&record, s->tcp.out.at, s->tcp.out.len);
		packet_send_orphan(record.at, record.len);
	}
	buf_release(&record);
}

void orphans_adopt(const char *record, size_t len)
{
	struct orphan o;
	struct sock *s;

	memcpy(&o, record, sizeof(o));
	s = sock_new(o.family, false);
	s->state = TCP_ESTABLISHED;
	s->here = o.here;
	s->there = o.there;
	s->tcp = o.tcp;
	s->tcp.in = s->tcp.out = (struct buf){ 0 };
	s->tcp.early = NULL;
	s->tcp.closes_first = false;    /* no TIME_WAIT */
	buf_add(&s->tcp.out, record + sizeof(o), len - sizeof(o));
	stream_retime();
}
