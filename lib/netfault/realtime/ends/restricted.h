/* restricted: limits a connection to the rights of one client.  lib/netfault/rights/README.md has the design. */
#ifndef NETFAULT_REALTIME_ENDS_RESTRICTED_H
#define NETFAULT_REALTIME_ENDS_RESTRICTED_H

#include "lib/netfault/realtime/port/port.h"
#include "lib/netfault/rights/guard.h"

/* At a listener of this name, --hand-over names the client of each connection. */
#define RESTRICTED_ANY_CLIENT "*"

struct restrictions {
	struct ports *ports;
	struct rules rules;
	uint32_t checksum;              /* of the rules; 0: there are none */
	uint64_t refusals;
	struct client_log *logs;
	struct timer *report, *log_period;
	struct guard_output received, sent;     /* two, because routing a request can deliver a reply */
};

/* The state of one connection. */
struct restricted;

void restrictions_open(struct restrictions *, struct ports *);
void restrictions_close(struct restrictions *);
/* Reads the rules again.  Returns why the former ones stay, or else NULL, and each connection needs restricted_update. */
const char *restrictions_load(struct restrictions *);
/* Logs that the rules have changed, and notifies the local nodes. */
void restrictions_announce(struct restrictions *);
/* Sends the rules' checksum and the number of refusals to a local node, for its status and metrics. */
void restrictions_report(const struct restrictions *, struct port *node);
/* At the end of a turn: frees the copy of a long line. */
void restrictions_trim(struct restrictions *);

/* Splits an option's [NAME=]ADDR, and returns the address.  Exits if the name is invalid. */
const char *restricted_split_address(const char *option, const char *text, char client[static WIRE_NAME_BYTES_MAX + 1]);

/* Call before the first read of the port. */
struct restricted *restricted_new(struct restrictions *, struct port *, const char *client);
void restricted_free(struct restricted *);      /* accepts NULL */
void restricted_update(struct restricted *);
/* These two take whole lines.  The first routes those that are allowed. */
void restricted_receive(struct restricted *, const char *lines, const char *end);
/* Returns the lines to write, which are valid until the next call. */
struct wire_text restricted_filter(struct restricted *, const char *lines, const char *end);
/* At the end of a turn: routes the requests that end forbidden watches. */
void restricted_turn(struct restricted *);

#endif
