/* identify_owner: see identify_owner.h */
#include "cmd/hashring/identify/identify_owner.h"

#include <string.h>

#include "lib/base/err.h"
#include "lib/core/ring/hash.h"
#include "cmd/hashring/nodes/server.h"

/* The last group of an IPv6 address without brackets is not a port. */
struct wire_text owners_host(struct wire_text name)
{
	const char *colon = memrchr(name.p, ':', name.len);
	struct wire_text host;

	if (!colon || colon == name.p)
		return name;
	host = (struct wire_text){ name.p, (size_t)(colon - name.p) };
	if (colon[-1] != ']' && memchr(host.p, ':', host.len))
		return name;
	return server_number(colon + 1, name.len - host.len - 1) == UINT64_MAX ? name : host;
}

static uint64_t host_hash(struct wire_text host)
{
	static const uint8_t no_secret[16];

	return siphash(no_secret, host.p, host.len);
}

static struct wire_text name_of(const struct owners *o, uint32_t node)
{
	return (struct wire_text){ o->nodes->at[node].name, o->nodes->at[node].name_len };
}

void owners_init(struct owners *o, const struct nodes *nodes)
{
	*o = (struct owners){ .nodes = nodes };
	for (uint32_t i = 0; i < nodes->n; i++)
		if (!index_add(&o->by_host, &o->memory, host_hash(owners_host(name_of(o, i))), i))
			die_of_memory(2 * sizeof *o->by_host.slots * o->by_host.room);
}

void owners_release(struct owners *o)
{
	memory_release(&o->memory);
}

uint32_t owners_find(const struct owners *o, struct wire_text name)
{
	const struct wire_text host = owners_host(name), port = { name.p + host.len, name.len - host.len };
	uint32_t node, similar = RING_NONE, similar_n = 0;

	for (struct index_probe p = index_probe(&o->by_host, host_hash(host)); index_next(&p, &node); ) {
		const struct wire_text listed = name_of(o, node);
		bool owner_omits_port, node_omits_port;

		if (wire_text_equal(listed, name))
			return node;
		owner_omits_port = !port.len && wire_text_equal(owners_host(listed), host);
		node_omits_port = wire_text_is(port, MEMCACHED_PORT) && wire_text_equal(listed, host);
		if (owner_omits_port || node_omits_port) {
			similar = node;
			similar_n++;
		}
	}
	return similar_n == 1 ? similar : RING_NONE;
}
