/* route: see route.h.  A host has two routes: loopback, and the link to the other hosts. */
#include "cmd/simtime/inet/route.h"
#include "cmd/simtime/inet/options.h"
#include "cmd/simtime/inet/real.h"
#include "cmd/simtime/kit/config.h"

static bool has_source(const struct sock *s)
{
	return !endpoint_is_any(&s->local);
}

static bool can_use_family(const struct sock *s, bool v4)
{
	if (has_source(s))
		return v4 == endpoint_is_v4(&s->local);
	return !v4 || !sockopt_is_on(s, IPPROTO_IPV6, IPV6_V6ONLY);
}

/* Fills in `local`, and the source address for a socket that is not bound to one. */
static int choose_interface(struct route *r)
{
	const bool v4 = endpoint_is_v4(&r->to);

	if (endpoint_is_loopback(&r->to)) {
		r->from = endpoint_loopback(v4);
		r->local = true;
	} else if (!sim.host) {
		r->local = real_route(&r->to, &r->from);
	} else if (endpoint_host(&r->to)) {
		r->from = endpoint_of_host(hosts.own, v4);
		r->local = endpoint_is_own(&r->to);
	} else if (endpoint_is_on_link(&r->to)) {
		return -EHOSTUNREACH;
	} else {
		return -ENETUNREACH;
	}
	return 0;
}

int route_find(struct route *r, const struct sock *s, const struct endpoint *to)
{
	const bool v4 = endpoint_is_v4(to);
	int error;

	if (!can_use_family(s, v4))
		return -ENETUNREACH;
	*r = (struct route){ .to = *to };
	if (endpoint_is_any(to) && v4 && has_source(s))
		r->to.ip = s->local.ip;
	else if (endpoint_is_any(to))
		r->to.ip = endpoint_loopback(v4).ip;

	error = choose_interface(r);
	if (error)
		return error;
	if (has_source(s))
		r->from.ip = s->local.ip;
	r->from.port = s->local.port;
	if (!r->local && endpoint_is_loopback(&r->from))
		return -EINVAL;
	return 0;
}
