/*
 * pump: handles what happens to sockets without a trapped call.
 *
 * The program closes its end of a pair, or reads from it and so makes room.  An outside peer connects, or sends a
 * datagram.  All of these are events of one epoll instance.
 */
#include "cmd/simtime/inet/real.h"
#include "cmd/simtime/kit/config.h"

#include <sys/epoll.h>

enum { EVENTS_MAX = 256 };

static void handle_event(struct sock *s, uint32_t events)
{
	if ((events & EPOLLHUP) && s->pair.fd >= 0)
		tcp_user_close(s, events & EPOLLERR);
	else if (events & EPOLLOUT)
		tcp_deliver(s);
	else if (s->real_fd >= 0)
		real_input(s);
}

void inet_pump(void)
{
	static uint64_t pumped_epoch;
	const uint64_t epoch = sched.epoch + tracer.resumes;
	struct epoll_event events[EVENTS_MAX];
	int count;

	/* A host has no outside peers, so only its own threads cause events. */
	if (sim.host && pumped_epoch == epoch)
		return;
	pumped_epoch = epoch;
	if (inet_descriptor() < 0)
		return;
	do {
		count = epoll_wait(inet_descriptor(), events, EVENTS_MAX, 0);
		for (int i = 0; i < count; i++)
			handle_event(events[i].data.ptr, events[i].events);
		packet_run_loopback();
	} while (count == EVENTS_MAX);
	sock_collect();
}
