/* ports: which socket holds which port, by the rules of ip(7) and socket(7). */
#include "lib/simtime/inet/inside.h"
#include "lib/core/kit/splitmix.h"

enum { PORTS = 1 << 16, EPHEMERALS = 28232, TIME_WAIT_S = 60 };

/* TIME_WAIT only keeps a port from being bound, so it needs no socket. */
static uint64_t time_wait_ns[PORTS];
static bool used[2][PORTS];             /* by `datagrams` */

static bool covers(const struct sock *s, const struct endpoint *own, const struct endpoint *other)
{
	if (!endpoint_is_any(own))
		return IN6_ARE_ADDR_EQUAL(&own->ip, &other->ip);
	return endpoint_is_v4(other) ? !option_of(s, IPPROTO_IPV6, IPV6_V6ONLY, 0) : !endpoint_is_v4(own);
}

static bool is_on(const struct sock *s, int name)
{
	return option_of(s, SOL_SOCKET, name, 0);
}

static bool holds(const struct sock *o, const struct sock *like, uint16_t port)
{
	return o->here.port == port && o->bound && o != like && o->datagrams == like->datagrams;
}

bool port_conflicts(const struct sock *s, const struct endpoint *e)
{
	const bool shares = is_on(s, SO_REUSEPORT), reuses = is_on(s, SO_REUSEADDR);

	for (const struct sock *o = socks; o; o = o->next)
		if (holds(o, s, e->port) && (covers(o, &o->here, e) || covers(s, e, &o->here)) &&
		    !(shares && is_on(o, SO_REUSEPORT)) &&
		    !(reuses && is_on(o, SO_REUSEADDR) && o->state != TCP_LISTEN))
			return true;
	return !s->datagrams && time_wait_ns[e->port] > sim.now_ns && !reuses && !shares;
}

/* Ephemeral ports count up from a random one.  Returns 0 if all are in use. */
static uint16_t choose(const struct sock *s)
{
	static uint64_t next;

	next = next ? next : 1 + random_draw() % EPHEMERALS;
	for (int i = 0; i < EPHEMERALS; i++) {
		const uint16_t port = (uint16_t)(EPHEMERAL_MIN + next++ % EPHEMERALS);
		const struct sock *o = used[s->datagrams][port] ? socks : NULL;

		while (o && !holds(o, s, port))
			o = o->next;
		if (!o)
			return port;
	}
	return 0;
}

int port_need(struct sock *s)
{
	if (!s->bound && !s->chosen.port)
		s->here.port = choose(s);
	s->bound = used[s->datagrams][s->here.port] = s->here.port;
	return s->bound ? 0 : -EADDRNOTAVAIL;
}

int port_bind(struct sock *s, struct endpoint e)
{
	const bool is_free = option_of(s, IPPROTO_IP, IP_FREEBIND, 0);
	const bool v6_only = option_of(s, IPPROTO_IPV6, IPV6_V6ONLY, 0);
	int error = 0;

	if (s->bound || s->reported != SOCK_UNCONNECTED || (endpoint_is_v4(&e) && v6_only))
		return -EINVAL;
	if (sim.host && !is_free && !endpoint_is_any(&e) && endpoint_host(&e) != hosts.own)
		return -EADDRNOTAVAIL;
	if (e.port && port_conflicts(s, &e))
		return -EADDRINUSE;
	s->chosen = e;
	e.port = e.port ? e.port : choose(s);
	if (!e.port || (error = real_bind(s, &e))) {
		s->chosen = s->here;
		return e.port ? error : -EADDRINUSE;
	}
	s->here = e;
	s->bound = true;
	return port_need(s);
}

void port_release(struct sock *s, bool time_wait)
{
	if (time_wait)
		time_wait_ns[s->here.port] = clock_after(TIME_WAIT_S * SECOND_NS);
	s->bound = false;
	real_close(s);
}

bool port_was_used(const struct sock *s, uint16_t port)
{
	return used[s->datagrams][port];
}

/* A more specific socket ranks higher.  0: the socket does not take the packet. */
static unsigned rank(const struct sock *s, const struct packet *p)
{
	const bool connected = s->state == TCP_ESTABLISHED;

	if (s->here.port != p->to.port || !s->bound || s->family == AF_NETLINK || !covers(s, &s->here, &p->to))
		return 0;
	if (p->type == PACKET_SYN ? s->state != TCP_LISTEN :
	    !s->datagrams || (connected && !endpoint_is(&s->there, &p->from)))
		return 0;
	return 1 + (s->family == AF_INET) + 2 * !endpoint_is_any(&s->here) + 4 * connected;
}

/* Among equals, the sender's port selects one under SO_REUSEPORT.  Otherwise the newest wins. */
struct sock *port_find(const struct packet *p)
{
	struct sock *best = NULL;
	unsigned best_rank = 1;
	uint64_t equals = 0;

	for (struct sock *s = socks; s; s = s->next) {
		const unsigned r = rank(s, p);

		if (r < best_rank)
			continue;
		equals = r == best_rank ? equals + 1 : 1;
		best_rank = r;
		if (!is_on(s, SO_REUSEPORT) || !(splitmix_mix(p->from.port + (equals << 16)) % equals))
			best = s;
	}
	return best;
}
