/*
 * diag: lists the emulated sockets for ss(8), netstat(8), lsof(8) and fuser(1).
 *
 * diag.c collects the list, proc_net.c formats it as the files of /proc/net, and netlink_diag.c as sock_diag(7).
 * The list has only the sockets of this host, or of the run without --hosts.  Its order and its inode numbers are
 * deterministic.  The numbers are those that /proc/PID/fd shows, which is how the tools find a socket's processes.
 */
#ifndef SIMTIME_INET_DIAG_H
#define SIMTIME_INET_DIAG_H

#include "cmd/simtime/inet/sock.h"

/* A descriptor of any kind of socket in a process of the run. */
struct diag_fd {
	uint64_t real_inode;
	const struct process *process;
	int fd;
	size_t order;                   /* by process, and then by descriptor */
};

/* One descriptor for each socket, sorted by real_inode. */
struct diag_fds {
	struct diag_fd *at;
	size_t count;
};

struct diag_entry {
	const struct sock *sock;        /* nullptr in TCP_TIME_WAIT */
	int family, state;
	struct endpoint local, remote;
	uint64_t cookie;
	uint64_t inode;                 /* 0: no process has the socket */
	uid_t uid;
	size_t rx_queue, tx_queue;      /* in bytes; for a listener, rx_queue counts connections */
	struct tcp_timer_info timer;
};

struct diag_list {
	struct diag_entry *at;
	size_t count;
};

/* The caller frees `at` of both results. */
struct diag_fds diag_find_fds(void);
/* Lists the TCP sockets that are not closed, with the listeners first, or the UDP sockets that have a port. */
struct diag_list diag_list_sockets(int family, bool datagrams);

/* Returns nullptr if no process has the socket. */
const struct diag_fd *diag_fd_of(const struct diag_fds *, uint64_t real_inode);
uint64_t diag_virtual_inode(const struct diag_fd *);

#endif
