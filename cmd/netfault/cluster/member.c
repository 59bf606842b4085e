/* member: see member.h */
#include "cmd/netfault/cluster/member.h"

#include <assert.h>

void members_open(struct members *all, struct router *router)
{
	const struct net_topology *topology = &router->run->options->topology;

	*all = (struct members){ .run = router->run, .router = router };
	all->member = must_calloc(net_nodes_max(router->run->options) + topology->clients, sizeof(*all->member));
}

void members_close(struct members *all)
{
	for (size_t i = 0; i < all->count; i++) {
		net_argv_free(all->member[i].argv);
		free(all->member[i].last_exit.message);
	}
	free(all->member);
}

struct member *members_register(struct members *all, struct router_end *end, char **argv, const char *directory)
{
	struct ends *ends = &all->router->ends;
	struct member *m = &all->member[all->count++];

	*m = (struct member){ .run = all->run, .end = end, .argv = argv, .directory = directory };
	if (end->role == ROUTER_NODE) {
		ends_add(ends, end);
		all->nodes++;
		assert(all->nodes == all->count);
	} else if (!names_put(&ends->names, end->name, strlen(end->name), end)) {
		die(EXIT_USAGE, "'%s' cannot be the name of a client", end->name);
	}
	return m;
}

struct member *members_get(const struct members *all, const struct router_end *end)
{
	assert(end->index < all->nodes);
	assert(all->member[end->index].end == end);
	return &all->member[end->index];
}
