/*
 * tcp_orphans: the connections of a host whose processes are killed.
 *
 * Linux closes them as close(2) does, and keeps sending their data and their FIN.  A restart replaces the host's
 * simtime, so the old one hands these connections over to the new one (lib/format/virtual.h).  They then hold no port.
 */
#include "cmd/simtime/inet/pair.h"

enum { EXPORT_BYTES_MAX = 64 << 20 };   /* netfault limits the output of a turn */

/* A connection as it is handed over.  The bytes of tcp.snd_buf follow. */
struct orphan {
	int family;
	uid_t uid;
	struct endpoint local, remote;
	struct tcp_sock tcp;
};

void inet_close_all(void)
{
	for (struct sock *s = sock_list; s; s = s->next)
		if (s->pair.fd >= 0)
			tcp_user_close(s, s->tcp.rcv_buf.len || pair_has_unread(s));
	packet_run_loopback();
}

static void export_orphan(const struct sock *s)
{
	const struct orphan orphan = { s->family, s->uid, s->local, s->remote, s->tcp };
	struct buf record = {};

	buf_add(&record, &orphan, sizeof(orphan));
	buf_add(&record, s->tcp.snd_buf.at, s->tcp.snd_buf.len);
	packet_send_orphan(record.at, record.len);
	buf_release(&record);
}

void tcp_export_orphans(void)
{
	size_t bytes = 0;

	for (struct sock *s = sock_list; s; s = s->next) {
		if (s->state != TCP_ESTABLISHED)
			continue;
		bytes += s->tcp.snd_buf.len;
		if (bytes <= EXPORT_BYTES_MAX)
			export_orphan(s);
		else
			tcp_abort(s, 0);
	}
}

void tcp_import_orphan(const char *record, size_t len)
{
	struct orphan orphan;
	struct sock *s;

	if (len < sizeof(orphan))
		return;
	memcpy(&orphan, record, sizeof(orphan));
	s = sock_new(orphan.family, false);
	s->state = TCP_ESTABLISHED;
	s->uid = orphan.uid;
	s->local = orphan.local;
	s->remote = orphan.remote;
	s->tcp = orphan.tcp;
	s->tcp.active_close = false;    /* no TIME_WAIT */

	/* The pointers were those of the old process. */
	s->tcp.snd_buf = (struct buf){};
	s->tcp.rcv_buf = (struct buf){};
	s->tcp.ofo_queue = nullptr;
	buf_add(&s->tcp.snd_buf, record + sizeof(orphan), len - sizeof(orphan));
	tcp_check_invariants(s);
	tcp_timers_changed();
}
