/* ports: see ports.h. */
#include "cmd/simtime/inet/ports.h"
#include "cmd/simtime/inet/options.h"
#include "cmd/simtime/inet/real.h"
#include "cmd/simtime/kit/config.h"
#include "cmd/simtime/kit/rng.h"
#include "lib/core/kit/splitmix.h"

enum { PORTS = 1 << 16, EPHEMERAL_PORTS = 28232, TIME_WAIT_S = 60 };

static struct buf time_waits;           /* of struct port_time_wait, in the order in which they end */
static bool was_used[2][PORTS];         /* by `datagrams` */

/* True if the socket, when bound to `own`, receives what is sent to the address `other`. */
static bool covers(const struct sock *s, const struct endpoint *own, const struct endpoint *other)
{
	if (!endpoint_is_any(own))
		return IN6_ARE_ADDR_EQUAL(&own->ip, &other->ip);
	if (endpoint_is_v4(other))
		return !sockopt_is_on(s, IPPROTO_IPV6, IPV6_V6ONLY);
	return !endpoint_is_v4(own);
}

static bool reuses_address(const struct sock *s)
{
	return sockopt_is_on(s, SOL_SOCKET, SO_REUSEADDR);
}

static bool reuses_port(const struct sock *s)
{
	return sockopt_is_on(s, SOL_SOCKET, SO_REUSEPORT);
}

/* --- TIME_WAIT --- */

static void expire_time_waits(void)
{
	while (time_waits.len) {
		const struct port_time_wait *oldest = (const void *)time_waits.at;

		if (oldest->end_ns > sched.now_ns)
			break;
		buf_drop(&time_waits, sizeof(*oldest));
	}
}

void port_enter_time_wait(const struct sock *s)
{
	const struct port_time_wait tw = {
		.family = s->family,
		.local = s->local,
		.remote = s->remote,
		.cookie = s->cookie,
		.end_ns = deadline_after(TIME_WAIT_S * SECOND_NS),
		.reuses_address = reuses_address(s),
		.reuses_port = reuses_port(s),
	};

	expire_time_waits();
	buf_add(&time_waits, &tw, sizeof(tw));
}

const struct port_time_wait *port_time_waits(size_t *count)
{
	expire_time_waits();
	*count = time_waits.len / sizeof(struct port_time_wait);
	return (const void *)time_waits.at;
}

/* As with an open connection, both sockets must have the option that lets them share the address. */
static bool conflicts_with_time_wait(const struct sock *s, const struct endpoint *e)
{
	size_t count;
	const struct port_time_wait *all = port_time_waits(&count);

	for (size_t i = 0; i < count; i++) {
		const struct port_time_wait *tw = &all[i];

		if (tw->local.port != e->port || !covers(s, e, &tw->local))
			continue;
		if (!(tw->reuses_address && reuses_address(s)) && !(tw->reuses_port && reuses_port(s)))
			return true;
	}
	return false;
}

/* --- Binding --- */

/* True if `other` holds the port that `s` wants. */
static bool competes(const struct sock *other, const struct sock *s, uint16_t port)
{
	return other->local.port == port && other->bound && other != s && other->datagrams == s->datagrams;
}

static bool may_share(const struct sock *s, const struct sock *holder)
{
	if (reuses_port(s) && reuses_port(holder))
		return true;
	return reuses_address(s) && reuses_address(holder) && holder->state != TCP_LISTEN;
}

bool port_conflicts(const struct sock *s, const struct endpoint *e)
{
	for (const struct sock *other = sock_list; other; other = other->next) {
		if (!competes(other, s, e->port) || may_share(s, other))
			continue;
		if (covers(other, &other->local, e) || covers(s, e, &other->local))
			return true;
	}
	return !s->datagrams && conflicts_with_time_wait(s, e);
}

bool port_was_used(const struct sock *s, uint16_t port)
{
	return was_used[s->datagrams][port];
}

static bool is_free(const struct sock *s, uint16_t port)
{
	if (!port_was_used(s, port))
		return true;
	for (const struct sock *other = sock_list; other; other = other->next)
		if (competes(other, s, port))
			return false;
	return true;
}

/* Ephemeral ports count up from a random one.  Returns 0 if all are in use. */
static uint16_t choose_ephemeral(const struct sock *s)
{
	static uint64_t next;

	if (!next)
		next = 1 + rng_u64() % EPHEMERAL_PORTS;
	for (int i = 0; i < EPHEMERAL_PORTS; i++) {
		const uint16_t port = (uint16_t)(PORT_EPHEMERAL_MIN + next % EPHEMERAL_PORTS);

		next++;
		if (is_free(s, port))
			return port;
	}
	return 0;
}

static void hold_port(struct sock *s)
{
	s->bound = true;
	was_used[s->datagrams][s->local.port] = true;
}

int port_autobind(struct sock *s)
{
	if (!s->bound && !s->requested.port)
		s->local.port = choose_ephemeral(s);
	if (!s->local.port)
		return -EADDRNOTAVAIL;
	hold_port(s);
	return 0;
}

static int check_bind(const struct sock *s, const struct endpoint *e)
{
	const bool is_foreign = sim.host && !endpoint_is_any(e) && !endpoint_is_own(e);

	if (s->bound || s->connect_state != SOCK_UNCONNECTED)
		return -EINVAL;
	if (endpoint_is_v4(e) && sockopt_is_on(s, IPPROTO_IPV6, IPV6_V6ONLY))
		return -EINVAL;
	if (is_foreign && !sockopt_is_on(s, IPPROTO_IP, IP_FREEBIND))
		return -EADDRNOTAVAIL;
	if (e->port && port_conflicts(s, e))
		return -EADDRINUSE;
	return 0;
}

int port_bind(struct sock *s, struct endpoint e)
{
	int error = check_bind(s, &e);

	if (error)
		return error;
	s->requested = e;
	if (!e.port)
		e.port = choose_ephemeral(s);
	if (e.port)
		error = real_bind(s, &e);
	else
		error = -EADDRINUSE;
	if (error) {
		s->requested = s->local;
		return error;
	}
	s->local = e;
	hold_port(s);
	return 0;
}

void port_release(struct sock *s)
{
	s->bound = false;
	real_close(s);
}

/* --- Finding the receiver --- */

static bool receives(const struct sock *s, const struct packet *p)
{
	if (s->local.port != p->to.port || !s->bound || s->family == AF_NETLINK)
		return false;
	if (!covers(s, &s->local, &p->to))
		return false;
	if (p->type == PACKET_SYN)
		return s->state == TCP_LISTEN;
	if (!s->datagrams)
		return false;
	return s->state != TCP_ESTABLISHED || endpoint_equal(&s->remote, &p->from);
}

/* A more specific socket scores higher, as in Linux's compute_score. */
static unsigned compute_score(const struct sock *s)
{
	unsigned score = 1;

	if (s->family == AF_INET)
		score += 1;
	if (!endpoint_is_any(&s->local))
		score += 2;
	if (s->state == TCP_ESTABLISHED)
		score += 4;
	return score;
}

/* Reservoir sampling by the sender's port: the nth of the sockets replaces the choice for one port in n. */
static bool wins_reuseport(const struct packet *p, uint64_t nth)
{
	return splitmix_mix(p->from.port + (nth << 16)) % nth == 0;
}

/* Among equals, the sender's port selects one under SO_REUSEPORT.  Otherwise the newest wins. */
struct sock *port_lookup(const struct packet *p)
{
	struct sock *best = nullptr;
	unsigned best_score = 0;
	uint64_t equals = 0;

	for (struct sock *s = sock_list; s; s = s->next) {
		unsigned score;

		if (!receives(s, p))
			continue;
		score = compute_score(s);
		if (score < best_score)
			continue;
		if (score > best_score)
			equals = 0;
		equals++;
		best_score = score;
		if (!reuses_port(s) || wins_reuseport(p, equals))
			best = s;
	}
	return best;
}
