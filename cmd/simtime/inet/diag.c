/* diag: see diag.h.  The tracer does not track who has a socket, so each listing searches the run's descriptors. */
#include "cmd/simtime/inet/diag.h"
#include "cmd/simtime/inet/pair.h"
#include "cmd/simtime/inet/ports.h"

#include <dirent.h>
#include <stdlib.h>

/* --- Descriptors --- */

static void add_fds_of(struct buf *all, const struct process *p)
{
	DIR *dir = opendir(PROCFS_PATH("/proc/%d/fd", p->pid));

	if (!dir)
		return;
	for (const struct dirent *entry = readdir(dir); entry; entry = readdir(dir)) {
		struct diag_fd found = { .process = p, .fd = atoi(entry->d_name), .order = all->len / sizeof(found) };
		struct stat st;

		if (fstatat(dirfd(dir), entry->d_name, &st, 0) || !S_ISSOCK(st.st_mode))
			continue;
		found.real_inode = st.st_ino;
		buf_add(all, &found, sizeof(found));
	}
	closedir(dir);
}

static int by_inode(const void *left, const void *right)
{
	const struct diag_fd *a = left, *b = right;

	return (a->real_inode > b->real_inode) - (a->real_inode < b->real_inode);
}

static int by_inode_and_order(const void *left, const void *right)
{
	const struct diag_fd *a = left, *b = right;

	if (a->real_inode != b->real_inode)
		return by_inode(a, b);
	return (a->order > b->order) - (a->order < b->order);
}

/* Keeps the first descriptor of each socket. */
static void remove_duplicates(struct diag_fds *fds)
{
	size_t kept = 1;

	qsort(fds->at, fds->count, sizeof(*fds->at), by_inode_and_order);
	for (size_t i = 1; i < fds->count; i++)
		if (fds->at[i].real_inode != fds->at[kept - 1].real_inode)
			fds->at[kept++] = fds->at[i];
	fds->count = kept;
}

struct diag_fds diag_find_fds(void)
{
	struct buf all = {};
	struct diag_fds fds;

	for (const struct process *p = tasks.processes; p; p = p->next)
		if (!p->exited)
			add_fds_of(&all, p);
	fds = (struct diag_fds){ (void *)all.at, all.len / sizeof(*fds.at) };
	if (fds.count)
		remove_duplicates(&fds);
	return fds;
}

const struct diag_fd *diag_fd_of(const struct diag_fds *fds, uint64_t real_inode)
{
	const struct diag_fd key = { .real_inode = real_inode };

	if (!fds->count)
		return nullptr;
	return bsearch(&key, fds->at, fds->count, sizeof(key), by_inode);
}

uint64_t diag_virtual_inode(const struct diag_fd *d)
{
	return file_number(PROCFS_PATH("/proc/%d/fd/%d", d->process->pid, d->fd));
}

/* --- Sockets --- */

/* Linux subtracts sequence numbers, so a SYN or a FIN counts as one byte. */
static void describe_tcp(struct diag_entry *e, const struct sock *s, const struct diag_fd *holder)
{
	const struct tcp_sock *tp = &s->tcp;

	e->state = tcp_state(s);
	e->timer = tcp_get_timer_info(s);
	if (s->state == TCP_LISTEN) {
		e->rx_queue = (size_t)s->accept_queue_len;
		return;
	}
	e->tx_queue = tp->snd_buf.len;
	if (s->state == TCP_SYN_SENT || (tp->fin_queued && !tp->fin_acked))
		e->tx_queue++;
	if (!holder && !s->listener)
		return;
	e->rx_queue = tp->rcv_buf.len;
	if (holder)
		e->rx_queue += pair_unread_bytes_of(holder->process, holder->fd);
	if (tp->fin_received && !tp->fin_read)
		e->rx_queue++;
}

static void add_socket(struct buf *list, const struct sock *s, const struct diag_fds *fds)
{
	const struct diag_fd *holder = diag_fd_of(fds, s->pair.inode);
	struct diag_entry e = {
		.sock = s,
		.family = s->family,
		.state = s->state,
		.local = s->local,
		.remote = s->remote,
		.cookie = s->cookie,
		.uid = s->uid,
	};

	if (s->state == TCP_LISTEN || s->state == TCP_CLOSE)
		e.remote = endpoint_any(s->family == AF_INET);
	if (holder)
		e.inode = diag_virtual_inode(holder);
	if (s->datagrams)
		e.rx_queue = s->udp.queue_bytes;
	else
		describe_tcp(&e, s, holder);
	buf_add(list, &e, sizeof(e));
}

static void add_time_waits(struct buf *list, int family)
{
	size_t count;
	const struct port_time_wait *all = port_time_waits(&count);

	for (size_t i = 0; i < count; i++) {
		const struct diag_entry e = {
			.family = family,
			.state = TCP_TIME_WAIT,
			.local = all[i].local,
			.remote = all[i].remote,
			.cookie = all[i].cookie,
			.timer = { .kind = TCP_TIMER_TIME_WAIT, .left_ns = all[i].end_ns - sched.now_ns },
		};

		if (all[i].family == family)
			buf_add(list, &e, sizeof(e));
	}
}

static bool is_listed(const struct sock *s, int family, bool datagrams)
{
	if (s->family != family || s->datagrams != datagrams)
		return false;
	if (datagrams)
		return s->bound;
	return s->state != TCP_CLOSE;
}

struct diag_list diag_list_sockets(int family, bool datagrams)
{
	struct diag_fds fds = diag_find_fds();
	struct buf list = {};

	for (const struct sock *s = sock_list; s; s = s->next)
		if (is_listed(s, family, datagrams) && s->state == TCP_LISTEN)
			add_socket(&list, s, &fds);
	for (const struct sock *s = sock_list; s; s = s->next)
		if (is_listed(s, family, datagrams) && s->state != TCP_LISTEN)
			add_socket(&list, s, &fds);
	if (!datagrams)
		add_time_waits(&list, family);
	free(fds.at);
	return (struct diag_list){ (void *)list.at, list.len / sizeof(struct diag_entry) };
}
