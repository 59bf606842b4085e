/* recovery: see recovery.h */
#include "cmd/netfault/account/recovery.h"
#include "cmd/netfault/kit/failure.h"
#include "cmd/netfault/sandbox/scratch.h"

#include <stdlib.h>

enum { WARNINGS_MAX = 10 };
enum { TYPE, F, PROCESS, CLIENT, ADAPTER, FIELDS };

/* Returns the client of an invocation, and assigns the process to it. */
static struct recovery_client *identify(struct recovery *r, const struct wire_value *field, uint64_t process)
{
	const uint32_t known = r->clients.count, of_process = must_number(&r->processes, &r->memory, process);
	struct recovery_client c = { .number = 0 };
	uint32_t number;

	c.is_adapter = wire_u64(&field[ADAPTER], &c.number);
	if (!c.is_adapter)
		c.number = process;
	if (!wire_string(&field[CLIENT], c.host, WIRE_NAME_BYTES_MAX))
		*c.host = '\0';
	number = must_number(&r->clients, &r->memory, fault_stream(2 * c.number + c.is_adapter, c.host, "", 0, "", 0).key);
	MUST_RESERVE(r->client, r->client_room, r->clients.count);
	MUST_RESERVE(r->client_of, r->process_room, r->processes.count);
	if (number == known)
		r->client[number] = c;
	r->client_of[of_process] = number;
	return &r->client[number];
}

void recovery_add(struct recovery *r, struct wire_text line, bool is_after_faults)
{
	struct wire_value field[FIELDS];
	struct recovery_client *c;
	uint64_t process;
	uint32_t known;

	wire_body(WIRE_NAMES("type", "f", "process", "client", "adapter"), line, field);
	if (!wire_u64(&field[PROCESS], &process))
		return;
	if (wire_is(&field[TYPE], "invoke")) {
		c = identify(r, field, process);
		c->attempts += is_after_faults;
		c->is_reading = wire_is(&field[F], "read") || wire_is(&field[F], "poll") || wire_is(&field[F], "txn");
	} else if (wire_is(&field[TYPE], "ok") && (known = numbering_find(&r->processes, process)) != INDEX_NONE) {
		c = &r->client[r->client_of[known]];
		c->successes += is_after_faults;
		c->is_reading = false;
	}
}

/* A process that has failed once may have been replaced.  The last operations of an adapter are its final reads. */
static const char *problem_of(const struct recovery_client *c)
{
	if (!c->successes && c->attempts > (c->is_adapter ? 0 : 1))
		return "never succeeded after the faults had ended";
	return c->is_adapter && c->is_reading ? "did not complete its final reads" : nullptr;
}

void recovery_warn(const struct recovery *r)
{
	size_t count = 0;

	for (uint32_t i = 0; i < r->clients.count; i++) {
		const struct recovery_client *c = &r->client[i];

		if (problem_of(c) && count++ < WARNINGS_MAX)
			failure_warn_untested(scratch_text("client %ju%s%s %s, so its server was not checked", (uintmax_t)c->number,
							   *c->host ? " of " : "", c->host, problem_of(c)));
	}
	if (count > WARNINGS_MAX)
		failure_warn_untested(scratch_text("%zu clients in all did not recover", count));
}

void recovery_release(struct recovery *r)
{
	memory_release(&r->memory);
	free(r->client);
	free(r->client_of);
}
