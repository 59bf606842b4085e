/*
 * restricted: limits a connection to the rights of one client.  cmd/netfault/rights/README.md has the design.
 *
 * Invariant: while there are rules, no line of a named client reaches the router without passing its guard.
 */
#ifndef NETFAULT_REALTIME_ENDS_RESTRICTED_H
#define NETFAULT_REALTIME_ENDS_RESTRICTED_H

#include "cmd/netfault/realtime/ends/tenants.h"
#include "cmd/netfault/realtime/port/port.h"
#include "cmd/netfault/rights/guard.h"

/* No rule can name this client, so it has no rights while there are rules. */
#define RESTRICTED_UNLISTED "_unlisted"

/* Why a host without rules gives named clients no rights: see probation.h. */
enum awaiting { AWAITING_NOTHING, AWAITING_PEERS, AWAITING_RULES };

struct restrictions {
	struct ports *ports;
	struct tenants *tenants;
	struct rules rules;
	uint32_t checksum;              /* of the rules; 0: there are none */
	size_t writers;
	uint64_t refusals;
	enum awaiting awaiting;
	struct guard_output received, sent;     /* two, because routing a request can deliver a reply */
};

/* The state of one connection. */
struct restricted;

void restrictions_open(struct restrictions *, struct ports *, struct tenants *);
void restrictions_close(struct restrictions *);
/* Reads the rules again.  Returns why the former ones stay, or else nullptr, and each connection needs restricted_update. */
const char *restrictions_load(struct restrictions *);
/* Returns the text for `awaiting`, or nullptr. */
const char *restrictions_suspension(const struct restrictions *);
/* At the end of a turn: frees the copy of a long line. */
void restrictions_trim(struct restrictions *);

static inline bool restrictions_apply(const struct restrictions *all)
{
	return all->checksum || all->awaiting;
}

/* As client_name_fault, but allows RESTRICTED_UNLISTED and short forms. */
const char *restricted_name_fault(struct wire_text);
/* Splits an option's [NAME=]ADDR, and returns the address.  Exits if the name is invalid. */
const char *restricted_split_address(const char *option, const char *text, char client[static WIRE_NAME_BYTES_MAX + 1]);

struct restricted *restricted_new(struct restrictions *, struct port *, struct tenant *);
void restricted_free(struct restricted *);      /* accepts nullptr */
void restricted_update(struct restricted *);
/* These two take whole lines.  The first routes those that are allowed. */
void restricted_receive(struct restricted *, const char *lines, const char *end);
/* Returns the lines to write, which are valid until the next call. */
struct wire_text restricted_filter(struct restricted *, const char *lines, const char *end);
/* At the end of a turn: routes the requests that end forbidden watches. */
void restricted_turn(struct restricted *);

#endif
