/* unread_input: see unread_input.h */
#include "cmd/netfault/realtime/ends/unread_input.h"
#include "lib/base/os/headroom.h"

#include <sys/ioctl.h>
#include <sys/param.h>

enum {
	FEW_DESCRIPTORS = 64,
	CHECK_MS = 20, CHECK_BYTES = 2 << 20,   /* the loss of headroom that repeats the check */
	ASSURED_BYTES = 4 << 20,                /* in all sockets together */
};

struct tally {
	size_t bytes, sockets;
	size_t evicted_bytes;           /* a socket with so much input is closed, once the tally exceeds the assured bytes */
};

static void add_socket(struct slots *all, struct slot *slot, void *tally)
{
	struct tally *t = tally;
	int bytes;

	if (slot->listener->address.is_unix || ioctl(slot->fd, FIONREAD, &bytes) || !bytes)
		return;
	t->bytes += (size_t)bytes;
	t->sockets++;
	if ((size_t)bytes < t->evicted_bytes || t->bytes <= ASSURED_BYTES)
		return;
	if (slots_count_overflow(all, &slot->listener->displaced))
		warn("closed a connection with unread input at '%s': " HEADROOM_TEXT, slot->listener->address.text);
	slot_evict(all, slot, CLOSED_MEMORY);
}

/* A connection with less than half the average is not the cause. */
static void on_timer(void *input)
{
	struct unread_input *u = input;
	const int64_t headroom = headroom_measure(HEADROOM_DATA);
	struct tally tally = { .evicted_bytes = SIZE_MAX };

	if (u->slots->descriptors <= FEW_DESCRIPTORS)
		timer_free(&u->timer);
	u->checked_headroom = MIN(MAX(headroom, u->checked_headroom), 0);
	if (!u->timer || headroom > u->checked_headroom - CHECK_BYTES)
		return;
	u->checked_headroom = headroom;
	slots_visit_clients(u->slots, add_socket, &tally);
	if (tally.bytes > ASSURED_BYTES)
		slots_visit_clients(u->slots, add_socket, &(struct tally){ .evicted_bytes = tally.bytes / tally.sockets / 2 });
}

void unread_input_watch(struct unread_input *u)
{
	if (!u->timer && u->slots->descriptors > FEW_DESCRIPTORS && headroom_is_limited())
		timer_set(&u->timer, u->slots->ports->loop, CHECK_MS, true, on_timer, u);
}

void unread_input_close(struct unread_input *u)
{
	timer_free(&u->timer);
}
