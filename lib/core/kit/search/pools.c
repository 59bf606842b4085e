/* search/pools: see pools.h */
#include "lib/core/kit/search/pools.h"

uint32_t search_pools_add(struct search_pools *p, struct memory *m, uint64_t key, uint32_t op)
{
	uint32_t pool = numbering_add(&p->keys, m, key);

	if (pool == INDEX_NONE || !MEMORY_RESERVE(m, p->members, p->members_room, p->members_count + 1))
		return INDEX_NONE;
	p->members[p->members_count++] = (struct search_member){ op, pool };
	return pool;
}

bool search_pools_lay_out(struct search_pools *p, struct memory *m)
{
	uint32_t bit = 64, end = 0;

	if (!p->members_count)
		return true;
	if (!MEMORY_NEW(m, p->pool, p->keys.count) || !MEMORY_NEW(m, p->ops, p->members_count))
		return false;
	for (uint32_t i = 0; i < p->members_count; i++)
		p->pool[p->members[i].pool].count++;
	for (uint32_t k = 0; k < p->keys.count; k++) {
		uint32_t count = p->pool[k].count, bits = 32 - (uint32_t)__builtin_clz(count);

		if (bit + bits + 1 > 64) {
			p->words++;
			bit = 0;
		}
		end += count;
		/* NOLINTNEXTLINE(clang-analyzer-core.BitwiseShift): no pool is empty, so `bits` is at most 32 */
		p->pool[k] = (struct search_pool){ end, count, p->words - 1, bit, (UINT64_C(1) << bits) - 1 };
		bit += bits + 1;
	}
	/* Filling from the back moves `first` from the end of each pool to its start. */
	for (uint32_t i = p->members_count; i-- > 0; )
		p->ops[--p->pool[p->members[i].pool].first] = p->members[i].op;
	memory_free(m, p->members);
	p->members = nullptr;
	if (!MEMORY_NEW(m, p->guards, p->words))
		return false;
	for (uint32_t k = 0; k < p->keys.count; k++)
		p->guards[p->pool[k].word] |= (p->pool[k].mask + 1) << p->pool[k].shift;
	return true;
}
