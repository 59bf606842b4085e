/*
 * recovery: finds the clients of a history that have not recovered from the faults.  Their replicas were not checked.
 *
 * A client of kvload --exec is identified by the fields `client` and `adapter` of its invocations, because it gets a new process
 * after each unknown outcome.  Any other client is one process.
 */
#ifndef NETFAULT_ACCOUNT_RECOVERY_H
#define NETFAULT_ACCOUNT_RECOVERY_H

#include "cmd/netfault/account/number.h"

struct recovery_client {
	char host[WIRE_NAME_BYTES_MAX + 1];     /* or empty */
	uint64_t number;
	bool is_adapter;
	uint64_t attempts, successes;   /* after the faults */
	bool is_reading;                /* its last operation is a read that has not succeeded */
};

/* All zero: the history is empty. */
struct recovery {
	struct memory memory;
	struct numbering clients, processes;
	struct recovery_client *client;
	uint32_t *client_of;            /* by process */
	size_t client_room, process_room;
};

/* Adds the next line of the history, which is a JSON object. */
void recovery_add(struct recovery *, struct wire_text line, bool is_after_faults);
void recovery_warn(const struct recovery *);
void recovery_release(struct recovery *);

#endif
