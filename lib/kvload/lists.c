/* lists: where clients wait; see inside.h */
#include "lib/kvload/inside.h"
#include "lib/core/kit/heap.h"

/* --- Those that think --- */

static bool wakes_before(const void *clients, const void *left, const void *right)
{
	const struct client *c = clients;
	uint32_t i = *(const uint32_t *)left, j = *(const uint32_t *)right;

	return c[i].asked_ns < c[j].asked_ns || (c[i].asked_ns == c[j].asked_ns && i < j);
}

static const struct heap_order order = { .size = sizeof(uint32_t), .before = wakes_before };

void client_think(struct load *l, uint32_t i)
{
	client_move(l, i, CLIENT_THINKING);
	l->client[i].asked_ns = l->now + workload_below(&l->draws, 2 * l->options->think_ns + 1);
	heap_put(&order, l->client, l->thinking, l->thinkers + 1, l->thinkers, &i);
	l->thinkers++;
}

uint32_t client_thinker(const struct load *l)
{
	return l->thinkers ? l->thinking[0] : LOAD_NONE;
}

void client_thought(struct load *l)
{
	client_move(l, l->thinking[0], CLIENT_IDLE);
	heap_remove(&order, l->client, l->thinking, l->thinkers--, 0);
}
