/* send_buffers: see send_buffers.h */
#include "cmd/netfault/realtime/port/send_buffers.h"
#include "lib/base/os/address.h"
#include "lib/base/os/headroom.h"
#include "cmd/netfault/realtime/port/ports.h"

#include <fcntl.h>
#include <linux/sockios.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

enum {
	SMALL_BYTES = 16 << 10, LARGE_BYTES = 256 << 10,
	MEMORY_PER_SLOT = 64 * LARGE_BYTES, SLOTS_MIN = 4,
};

/* With this much memory, the default buffers of all Unix sockets take an eighth at most. */
static const uint64_t AMPLE_BYTES = UINT64_C(8) * NET_CLIENTS_MAX * LARGE_BYTES;

void send_buffers_open(struct send_buffers *all, uint64_t memory_bytes)
{
	if (memory_bytes < AMPLE_BYTES)
		all->slots = earlier(later(memory_bytes / MEMORY_PER_SLOT, SLOTS_MIN), SEND_BUFFER_SLOTS_MAX);
}

static bool holds_much(int fd)
{
	int bytes;

	return !ioctl(fd, SIOCOUTQ, &bytes) && bytes > SMALL_BYTES;
}

static bool is_managed(const struct port *p)
{
	return p->all->send_buffers.slots && is_accepted_client(&p->end) && p->io.out;
}

/* A narrowed socket gets its size from send_buffers_before_write, once the host has headroom again. */
static void resize(const struct port *p, int bytes)
{
	if (!p->io.is_narrowed)
		address_limit_unsent(p->io.out->fd, bytes);
}

void send_buffers_attach(struct port *p)
{
	if (is_managed(p))
		resize(p, SMALL_BYTES);
}

void send_buffers_lift(struct port *p)
{
	if (is_managed(p))
		resize(p, LARGE_BYTES);
}

void send_buffers_before_write(struct port *p, size_t len)
{
	int usual_bytes = p->all->send_buffers.slots && !p->send_buffer ? SMALL_BYTES : LARGE_BYTES;

	if (p->end.access == ACCESS_CLIENTS)
		headroom_fit_socket(p->io.out->fd, len, usual_bytes, &p->io.is_narrowed);
}

/* Returns false if the slot is still needed. */
static bool vacate(struct send_buffers *all, struct send_buffer_slot *slot)
{
	if (!slot->fd)
		return true;
	if ((slot->port && slot->port->queue.len) || holds_much(slot->fd))
		return false;
	if (slot->port) {
		resize(slot->port, SMALL_BYTES);
		slot->port->send_buffer = nullptr;
	} else {
		close(slot->fd);
		all->descriptors--;
	}
	return true;
}

/* It examines one slot, because a client with much output calls it often. */
void send_buffers_enlarge(struct port *p)
{
	struct send_buffers *all = &p->all->send_buffers;
	struct send_buffer_slot *slot;

	if (p->send_buffer || !is_managed(p))
		return;
	slot = &all->slot[all->hand++ % all->slots];
	if (!vacate(all, slot))
		return;
	*slot = (struct send_buffer_slot){ .port = p, .fd = p->io.out->fd };
	p->send_buffer = slot;
	resize(p, LARGE_BYTES);
}

/* After the shutdown, the client sees a closed connection. */
void send_buffers_detach(struct port *p)
{
	struct send_buffer_slot *slot = p->send_buffer;
	int fd;

	if (!slot)
		return;
	fd = holds_much(slot->fd) ? fcntl(slot->fd, F_DUPFD_CLOEXEC, STDERR_FILENO + 1) : -1;
	*slot = (struct send_buffer_slot){};
	p->send_buffer = nullptr;
	if (fd < 0)
		return;
	if (p->io.tls)
		tls_shutdown(p->io.tls);
	shutdown(fd, SHUT_RDWR);
	slot->fd = fd;
	p->all->send_buffers.descriptors++;
}
