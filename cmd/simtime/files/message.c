/* message: reads the buffers and the address of a call that reads or writes.  See files.h. */
#include "cmd/simtime/files/files.h"

#include <errno.h>
#include <sys/param.h>

static int read_header(struct message *m, const struct thread *t, uint64_t at, uint64_t flags)
{
	m->header_at = at;
	m->name_len_at = at + offsetof(struct msghdr, msg_namelen);
	m->flags = (int)flags;
	if (!tracee_read(t, at, &m->header, sizeof(m->header)))
		return -EFAULT;
	if (m->header.msg_name && (int)m->header.msg_namelen < 0)
		return -EINVAL;
	m->header.msg_namelen = (socklen_t)MIN(m->header.msg_namelen, sizeof(struct sockaddr_storage));
	return m->header.msg_iovlen > IOV_MAX ? -EMSGSIZE : 0;
}

int message_read(struct message *m, const struct thread *t, unsigned index)
{
	const uint64_t *args = t->call.args;
	const long nr = t->call.nr;
	int error = 0;

	memset(m, 0, offsetof(struct message, piece));
	if (nr == SYS_sendmsg || nr == SYS_recvmsg) {
		error = read_header(m, t, args[1], args[2]);
	} else if (nr == SYS_sendmmsg || nr == SYS_recvmmsg) {
		error = read_header(m, t, args[1] + index * sizeof(struct mmsghdr), args[3]);
	} else if (nr == SYS_readv || nr == SYS_writev || nr == SYS_pwritev || nr == SYS_pwritev2) {
		m->header = (struct msghdr){ .msg_iov = (void *)(uintptr_t)args[1], .msg_iovlen = (uint32_t)args[2] };
		error = m->header.msg_iovlen > IOV_MAX ? -EINVAL : 0;
	} else {
		if (nr == SYS_sendto || nr == SYS_recvfrom) {
			m->header.msg_name = (void *)(uintptr_t)args[4];
			m->header.msg_namelen = (socklen_t)args[5];
			m->name_len_at = args[5];
			m->flags = (int)args[3];
		} else if (args[2] > SSIZE_MAX) {
			return -EFAULT;
		}
		m->header.msg_iovlen = 1;
		m->bytes = MIN(args[2], INT_MAX);
		m->piece[0] = (struct iovec){ (void *)(uintptr_t)args[1], m->bytes };
		return 0;
	}
	if (!error && !tracee_read(t, (uintptr_t)m->header.msg_iov, m->piece, m->header.msg_iovlen * sizeof(*m->piece)))
		error = -EFAULT;
	for (size_t i = 0; !error && i < m->header.msg_iovlen; i++)
		if (m->piece[i].iov_len > SSIZE_MAX)
			error = -EINVAL;
	if (error)
		m->header.msg_iovlen = 0;
	for (size_t i = 0; i < m->header.msg_iovlen; i++)
		m->bytes += MIN(m->piece[i].iov_len, INT_MAX);
	return error;
}

int message_check(const struct message *m, const struct thread *t)
{
	const struct msghdr *h = &m->header;
	struct sockaddr_storage name;
	struct cmsghdr c;

	if (h->msg_name && h->msg_namelen > sizeof(name))
		return -EINVAL;
	if (h->msg_name && !tracee_read(t, (uintptr_t)h->msg_name, &name, h->msg_namelen))
		return -EFAULT;
	if (h->msg_controllen > INT_MAX)
		return -ENOBUFS;
	for (size_t at = 0; at + sizeof(c) <= h->msg_controllen; at += CMSG_ALIGN(c.cmsg_len)) {
		if (!tracee_read(t, (uintptr_t)h->msg_control + at, &c, sizeof(c)))
			return -EFAULT;
		if (c.cmsg_len < sizeof(c) || c.cmsg_len > h->msg_controllen - at)
			return -EINVAL;
	}
	return 0;
}

bool message_get(const struct message *m, const struct thread *t, size_t skip, void *to, size_t n)
{
	for (const struct iovec *piece = m->piece; n; piece++) {
		const size_t from = MIN(skip, piece->iov_len), part = MIN(n, piece->iov_len - from);

		if (part && !tracee_read(t, (uintptr_t)piece->iov_base + from, to, part))
			return false;
		to = (char *)to + part;
		skip -= from;
		n -= part;
	}
	return true;
}

bool message_put(const struct message *m, const struct thread *t, const void *from, size_t n)
{
	for (const struct iovec *piece = m->piece; n; piece++) {
		const size_t part = MIN(n, piece->iov_len);

		if (!tracee_write(t, (uintptr_t)piece->iov_base, from, part))
			return false;
		from = (const char *)from + part;
		n -= part;
	}
	return true;
}
