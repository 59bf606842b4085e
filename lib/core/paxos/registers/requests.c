/* requests: see requests.h. */
#include "lib/core/paxos/registers/requests.h"
#include "lib/core/kit/lower_bound.h"
#include "lib/core/paxos/registers/table.h"

static void remove_finished(struct paxos_requests *all)
{
	size_t kept = 0;

	for (size_t i = 0; i < all->count; i++)
		if (all->item[i].state != PAXOS_FINISHED)
			all->item[kept++] = all->item[i];
	assert(kept == all->open);
	all->count = kept;
}

struct paxos_request *paxos_request_add(struct paxos_registers *r, struct paxos_register_state *reg, uint64_t number)
{
	struct paxos_requests *all = &r->requests;
	struct paxos_request *request;

	if (all->open == 0 || (all->count == all->room && all->count >= 2 * all->open))
		remove_finished(all);
	for (request = PAXOS_APPEND(&r->memory, *all); request > all->item && request[-1].number > number; request--)
		*request = request[-1];
	*request = (struct paxos_request){
		.number = number, .position = (size_t)(reg - r->table.item), .state = PAXOS_QUEUED, .deadline_ns = UINT64_MAX,
	};
	all->open++;
	reg->request_count++;
	return request;
}

struct paxos_request *paxos_request_find(struct paxos_registers *r, uint64_t number)
{
	struct paxos_requests *all = &r->requests;
	size_t index = LOWER_BOUND(all->item, 0, all->count, number, number);

	if (index == all->count || all->item[index].number != number || all->item[index].state == PAXOS_FINISHED)
		return nullptr;
	return &all->item[index];
}

static bool is_open_on(const struct paxos_registers *r, const struct paxos_request *request, const struct paxos_register_state *reg)
{
	return request->state != PAXOS_FINISHED && paxos_request_register(r, request) == reg;
}

struct paxos_request *paxos_request_oldest(struct paxos_registers *r, const struct paxos_register_state *reg)
{
	for (size_t i = 0; reg->request_count > 0 && i < r->requests.count; i++)
		if (is_open_on(r, &r->requests.item[i], reg))
			return &r->requests.item[i];
	return nullptr;
}

void paxos_request_set_deadline(struct paxos_registers *r, struct paxos_request *request, uint64_t deadline_ns)
{
	request->deadline_ns = deadline_ns;
	if (deadline_ns < r->requests.deadline_ns || r->requests.open == 1)
		r->requests.deadline_ns = deadline_ns;
}

void paxos_request_finish(struct paxos_registers *r, struct paxos_request *request)
{
	struct paxos_register_state *reg = paxos_request_register(r, request);

	assert(request->state != PAXOS_FINISHED);
	assert(reg->request_count > 0);
	request->state = PAXOS_FINISHED;
	request->deadline_ns = UINT64_MAX;
	r->requests.open--;
	reg->request_count--;
	if (reg->running_request == request->number)
		reg->running_request = 0;
}

void paxos_requests_finish_chosen(struct paxos_registers *r, const struct paxos_register_state *reg)
{
	assert(reg->is_chosen);
	for (size_t i = 0; reg->request_count > 0 && i < r->requests.count; i++) {
		struct paxos_request *request = &r->requests.item[i];

		if (is_open_on(r, request, reg)) {
			paxos_register_event(r, PAXOS_REGISTER_IS, reg, request->number);
			paxos_request_finish(r, request);
		}
	}
}

void paxos_requests_restart(struct paxos_registers *r)
{
	for (size_t i = 0; i < r->requests.count; i++) {
		struct paxos_request *request = &r->requests.item[i];

		if (request->state != PAXOS_BACKING_OFF && !paxos_request_awaits_quorum(request))
			continue;
		request->state = PAXOS_BACKING_OFF;
		request->pause_limit_ns = 0;
		paxos_request_register(r, request)->duel.pause_until_ns = 0;
		paxos_request_set_deadline(r, request, r->server->now_ns);
	}
}
