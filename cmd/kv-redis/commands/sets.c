/* sets: the commands on sets.  A set is one value of the store, so each change writes all its members. */
#include "cmd/kv-redis/commands/collection.h"

void redis_sadd(struct call *c)
{
	int64_t added = collection_add(c, REDIS_SET);

	if (added >= 0)
		resp_put_integer(c->out, added);
}

void redis_srem(struct call *c)
{
	collection_remove(c, REDIS_SET);
}

void redis_sismember(struct call *c)
{
	collection_contains(c, REDIS_SET);
}

void redis_scard(struct call *c)
{
	collection_count(c, REDIS_SET);
}

void redis_smembers(struct call *c)
{
	struct view_entry *e = collection_read(c, REDIS_SET);

	if (!e)
		return;
	resp_put_set(c->out, c->state->protocol, view_fields(e)->count);
	collection_put(c, view_fields(e), COLLECTION_NAMES);
}

void redis_sscan(struct call *c)
{
	collection_scan(c, REDIS_SET);
}
