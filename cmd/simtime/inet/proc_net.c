/*
 * proc_net: the lists and the counts of sockets in /proc/net, in the formats of proc_net(5).
 *
 * A text is generated when a read starts at offset 0, and kept for the following reads.  A program that reads it in
 * pieces thus gets whole lines, even if its sockets change in between.  Kernel addresses are shown as 0.
 */
#include "cmd/simtime/inet/diag.h"
#include "cmd/simtime/kit/config.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#define NO_POINTER "0000000000000000"
#define TICK_NS (SECOND_NS / 100)

enum { TCP_LINE_BYTES = 149, UDP_LINE_BYTES = 127 };    /* Linux pads the lines of IPv4 */

/* --- TCP and UDP --- */

/* Each 32-bit word of the address is printed as a number of this machine. */
static void put_endpoint(struct buf *out, int family, const struct endpoint *e)
{
	buf_putc(out, ' ');
	if (family == AF_INET6)
		for (int i = 0; i < 3; i++)
			buf_printf(out, "%08X", e->ip.s6_addr32[i]);
	buf_printf(out, "%08X:%04X", e->ip.s6_addr32[3], e->port);
}

static void put_common_columns(struct buf *out, const struct diag_entry *e)
{
	put_endpoint(out, e->family, &e->local);
	put_endpoint(out, e->family, &e->remote);
	buf_printf(out, " %02X %08zX:%08zX", e->state, e->tx_queue, e->rx_queue);
	buf_printf(out, " %02X:%08" PRIX64 " %08X", e->timer.kind, e->timer.left_ns / TICK_NS, e->timer.retransmits);
	buf_printf(out, " %5u %8u %" PRIu64, e->uid, e->timer.probes, e->inode);
}

/* Ends the line that starts at the offset `start`. */
static void end_line(struct buf *out, size_t start, int family, size_t ipv4_bytes)
{
	while (family == AF_INET && out->len - start < ipv4_bytes)
		buf_putc(out, ' ');
	buf_putc(out, '\n');
}

static void put_tcp_line(struct buf *out, size_t index, const struct diag_entry *e)
{
	const size_t start = out->len;

	buf_printf(out, "%4zu:", index);
	put_common_columns(out, e);
	buf_puts(out, " 1 " NO_POINTER);
	/* The retransmission timeout, two values of delayed acknowledgments, cwnd and ssthresh. */
	if (e->state != TCP_TIME_WAIT && e->state != TCP_SYN_RECV)
		buf_printf(out, " %" PRIu64 " 0 0 10 -1", e->timer.rto_ns / TICK_NS);
	end_line(out, start, e->family, TCP_LINE_BYTES);
}

static void put_udp_line(struct buf *out, size_t index, const struct diag_entry *e)
{
	const size_t start = out->len;

	buf_printf(out, "%5zu:", index);
	put_common_columns(out, e);
	buf_printf(out, " 2 " NO_POINTER " %u", e->sock->udp.drops);
	end_line(out, start, e->family, UDP_LINE_BYTES);
}

/* Copies the kernel's column titles. */
static void write_titles(struct buf *out, const char *real)
{
	buf_add(out, real, strcspn(real, "\n"));
	buf_putc(out, '\n');
}

static void write_sockets(struct buf *out, const char *real, int family, bool datagrams)
{
	const struct diag_list list = diag_list_sockets(family, datagrams);

	write_titles(out, real);
	for (size_t i = 0; i < list.count; i++) {
		if (datagrams)
			put_udp_line(out, i, &list.at[i]);
		else
			put_tcp_line(out, i, &list.at[i]);
	}
	free(list.at);
}

static void write_tcp(struct buf *out, const char *real)
{
	write_sockets(out, real, AF_INET, false);
}

static void write_tcp6(struct buf *out, const char *real)
{
	write_sockets(out, real, AF_INET6, false);
}

static void write_udp(struct buf *out, const char *real)
{
	write_sockets(out, real, AF_INET, true);
}

static void write_udp6(struct buf *out, const char *real)
{
	write_sockets(out, real, AF_INET6, true);
}

/* --- Unix sockets --- */

/* A line of the kernel's list: "Num: RefCount Protocol Flags Type St Inode Path". */
struct unix_line {
	const struct diag_fd *holder;
	const char *columns, *path;     /* columns: from Protocol to St; path: with the space before it */
	int columns_len, path_len;
};

static bool parse_unix_line(struct unix_line *line, const char *text, const struct diag_fds *fds)
{
	int columns_start = 0, columns_end = 0, path_start = 0;
	char start[128];
	uint64_t inode;

	/* sscanf would measure the whole rest of the list. */
	snprintf(start, sizeof(start), "%.*s", (int)strcspn(text, "\n"), text);
	if (sscanf(start, "%*x: %*x %n%*x %*x %*x %*x%n %" SCNu64 "%n", &columns_start, &columns_end, &inode,
		   &path_start) != 1)
		return false;
	*line = (struct unix_line){
		.holder = diag_fd_of(fds, inode),
		.columns = text + columns_start,
		.columns_len = columns_end - columns_start,
		.path = text + path_start,
		.path_len = (int)strcspn(text + path_start, "\n"),
	};
	return line->holder && !inet_has(inode);
}

static int by_holder(const void *left, const void *right)
{
	const struct unix_line *a = left, *b = right;

	return (a->holder->order > b->holder->order) - (a->holder->order < b->holder->order);
}

/* Shows the sockets that the run's processes have, without the pairs that stand for emulated sockets. */
static void write_unix(struct buf *out, const char *real)
{
	const struct diag_fds fds = diag_find_fds();
	struct unix_line *lines = must_calloc(fds.count + 1, sizeof(*lines));
	size_t count = 0;

	for (const char *end = strchr(real, '\n'); end && count < fds.count; end = strchr(end + 1, '\n'))
		if (parse_unix_line(&lines[count], end + 1, &fds))
			count++;
	qsort(lines, count, sizeof(*lines), by_holder);
	write_titles(out, real);
	for (const struct unix_line *line = lines; line < lines + count; line++)
		buf_printf(out, NO_POINTER ": 00000002 %.*s %5" PRIu64 "%.*s\n", line->columns_len, line->columns,
			   diag_virtual_inode(line->holder), line->path_len, line->path);
	free(lines);
	free(fds.at);
}

/* --- Counts --- */

struct counts {
	size_t in_use, orphans, time_waits, established;
};

static struct counts count_sockets(int family, bool datagrams)
{
	const struct diag_list list = diag_list_sockets(family, datagrams);
	struct counts counts = {};

	for (size_t i = 0; i < list.count; i++) {
		const struct diag_entry *e = &list.at[i];

		if (e->state == TCP_TIME_WAIT) {
			counts.time_waits++;
			continue;
		}
		counts.in_use++;
		if (!e->inode && !e->sock->listener)
			counts.orphans++;
		if (e->state == TCP_ESTABLISHED || e->state == TCP_CLOSE_WAIT)
			counts.established++;
	}
	free(list.at);
	return counts;
}

/* Counts the TCP sockets that a process has, but that neither listen nor have a connection. */
static size_t count_closed(const struct diag_fds *fds)
{
	size_t count = 0;

	for (const struct sock *s = sock_list; s; s = s->next)
		if (!s->datagrams && s->state == TCP_CLOSE && diag_fd_of(fds, s->pair.inode))
			count++;
	return count;
}

/* Only `inuse` is limited to IPv4. */
static void write_sockstat(struct buf *out, const char *real)
{
	const struct counts tcp4 = count_sockets(AF_INET, false), tcp6 = count_sockets(AF_INET6, false);
	const struct diag_fds fds = diag_find_fds();
	const size_t allocated = tcp4.in_use + tcp6.in_use + count_closed(&fds);

	(void)real;
	buf_printf(out, "sockets: used %zu\n", fds.count);
	buf_printf(out, "TCP: inuse %zu orphan %zu tw %zu alloc %zu mem 0\n", tcp4.in_use, tcp4.orphans + tcp6.orphans,
		   tcp4.time_waits + tcp6.time_waits, allocated);
	buf_printf(out, "UDP: inuse %zu mem 0\n", count_sockets(AF_INET, true).in_use);
	buf_puts(out, "UDPLITE: inuse 0\nRAW: inuse 0\nFRAG: inuse 0 memory 0\n");
	free(fds.at);
}

static void write_sockstat6(struct buf *out, const char *real)
{
	(void)real;
	buf_printf(out, "TCP6: inuse %zu\n", count_sockets(AF_INET6, false).in_use);
	buf_printf(out, "UDP6: inuse %zu\n", count_sockets(AF_INET6, true).in_use);
	buf_puts(out, "UDPLITE6: inuse 0\nRAW6: inuse 0\nFRAG6: inuse 0 memory 0\n");
}

/* Writes the line of values for a line of names, such as "Tcp: RtoMin RtoMax".  All but CurrEstab are 0. */
static void put_snmp_values(struct buf *out, const char *names)
{
	static const char established[] = " CurrEstab ";
	const char *at = names + strcspn(names, " \n");

	buf_add(out, names, (size_t)(at - names));
	while (*at == ' ') {
		size_t value = 0;

		if (!strncmp(at, established, strlen(established)))
			value = count_sockets(AF_INET, false).established + count_sockets(AF_INET6, false).established;
		buf_printf(out, " %zu", value);
		at += 1 + strcspn(at + 1, " \n");
	}
	buf_putc(out, '\n');
}

static const char *next_line(const char *line)
{
	const char *end = strchrnul(line, '\n');

	if (*end)
		return end + 1;
	return end;
}

/* The kernel has lines for ICMP's message types only after the machine has seen such messages. */
static void write_snmp(struct buf *out, const char *real)
{
	for (const char *names = real; *names; names = next_line(next_line(names))) {
		if (!strncmp(names, "IcmpMsg:", strlen("IcmpMsg:")))
			continue;
		write_titles(out, names);
		put_snmp_values(out, names);
	}
}

/* --- The files --- */

static struct net_file {
	const char *name;
	void (*write)(struct buf *out, const char *real);
	struct buf text;
} files[] = {
	{ .name = "tcp", .write = write_tcp },
	{ .name = "tcp6", .write = write_tcp6 },
	{ .name = "udp", .write = write_udp },
	{ .name = "udp6", .write = write_udp6 },
	{ .name = "unix", .write = write_unix },
	{ .name = "sockstat", .write = write_sockstat },
	{ .name = "sockstat6", .write = write_sockstat6 },
	{ .name = "snmp", .write = write_snmp },
	/* These lists appear empty. */
	{ .name = "icmp", .write = write_titles },
	{ .name = "icmp6", .write = write_titles },
	{ .name = "netlink", .write = write_titles },
	{ .name = "packet", .write = write_titles },
	{ .name = "raw", .write = write_titles },
	{ .name = "raw6", .write = write_titles },
	{ .name = "udplite", .write = write_titles },
	{ .name = "udplite6", .write = write_titles },
};

static void generate(struct net_file *file)
{
	FILE *stream = fopen(PROCFS_PATH("/proc/self/net/%s", file->name), "re");
	struct buf real = {};

	while (stream && !feof(stream) && !ferror(stream))
		real.len += fread(buf_room(&real, BUFSIZ), 1, BUFSIZ, stream);
	if (stream)
		fclose(stream);
	buf_putc(&real, '\0');
	file->text.len = 0;
	file->write(&file->text, real.at);
	buf_release(&real);
}

static struct net_file *find_file(const char *name)
{
	for (size_t i = 0; i < sizeof(files) / sizeof(*files); i++)
		if (!strcmp(name, files[i].name))
			return &files[i];
	return nullptr;
}

/* Such a program has the kernel's sockets. */
static bool has_own_network(const struct thread *t)
{
	struct stat program, own;

	if (sim.host || stat(PROCFS_PATH("/proc/%d/ns/net", t->tid), &program) || stat("/proc/self/ns/net", &own))
		return false;
	return program.st_ino != own.st_ino;
}

const struct buf *inet_proc_net(const struct thread *t, const char *name, bool from_start)
{
	struct net_file *file = find_file(name);

	if (!file || has_own_network(t))
		return nullptr;
	if (from_start || !file->text.len)
		generate(file);
	return &file->text;
}
