/* restricted: the connections that have only the rights of one client.  lib/netfault/rights/README.md has the design. */
#ifndef NETFAULT_REALTIME_RESTRICTED_H
#define NETFAULT_REALTIME_RESTRICTED_H

#include "lib/base/json/wire.h"

/* At a listener of this name, --hand-over names the client of each connection. */
#define RESTRICTED_ANY_CLIENT "*"

struct net;
struct port;

/* These two do nothing without --rights. */
void restricted_open(struct net *);
void restricted_close(struct net *);
/* The router's call to read the rules again.  Returns NULL, or why the former ones stay. */
const char *restricted_reload(void *owner);
/* Sends the rules' checksum and the number of refusals to a local node, for its status and metrics. */
void restricted_report(struct port *node);

/* Splits an option's [NAME=]ADDR, and returns the address.  Exits if the name is invalid. */
const char *restricted_split_address(const char *option, const char *text, char client[static WIRE_NAME_BYTES_MAX + 1]);
/* Restricts a connection before its first read. */
void restricted_attach(struct port *, const char *client);
void restricted_detach(struct port *);
/* The memory for the names of an open connection. */
size_t restricted_bytes(const struct port *);
/* True for a connection that must not be read, because there are rules and nobody has named its client. */
bool restricted_lacks_name(const struct port *);

/* These two take whole lines.  The first routes those that are allowed. */
void restricted_receive(struct port *, const char *lines, const char *end);
/* Returns the lines to write, which are valid until the next call. */
struct wire_text restricted_filter(struct port *, const char *lines, const char *end);
/* At the end of a turn: frees the copy of a long line. */
void restricted_trim(struct net *);
/* At the end of a turn: routes the requests that end forbidden watches. */
void restricted_turn(struct port *);

#endif
