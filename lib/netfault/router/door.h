/*
 * access: the access rules of each kind of listener, which decide whether a line from a connection is accepted.
 *
 *     ACCESS_ALL      --listen: everything except init
 *     ACCESS_CONTROL  --listen-control: status, membership, leadership and snapshot requests, and requests to `net`
 *     ACCESS_CLIENTS  --listen-clients: status and all other requests to nodes, including unknown types
 *     ACCESS_PEERS    --listen-peers, and every connection to a peer: lines that another netfault forwards
 *
 * The router and a node in any language must interpret a line in the same way. Strict JSON parsers reject a duplicate
 * field, but others use the last one, or treat `Type` as `type`. So the fast check accepts a line only if no part of it
 * could be read as another src, type or in_reply_to. Any other line is parsed, and refused if it is ambiguous.
 */
#ifndef ROUTER_DOOR_H
#define ROUTER_DOOR_H

#include "lib/base/json/wire.h"

#include <stdbool.h>
#include <stddef.h>

enum door { DOOR_NONE, DOOR_ALL, DOOR_CONTROL, DOOR_CLIENTS, DOOR_PEERS, DOORS };     /* NONE: stdin and local nodes */

/* What a name refers to. */
enum door_name { DOOR_CLIENT, DOOR_NODE, DOOR_PEER, DOOR_NET, DOOR_ANYONE };          /* NODE: local; ANYONE: "*" */

/* The class of a message type for raft-node and paxos-node. */
enum door_type {
	DOOR_REQUEST,                   /* any type that is in no other class */
	DOOR_STATUS, DOOR_CHANGE,       /* CHANGE: membership, leadership and snapshots */
	DOOR_BETWEEN,                   /* sent between nodes, or by `net` to a node */
	DOOR_INIT,
};

enum door_why {
	DOOR_PASSES,
	DOOR_NO_INIT, DOOR_UNCLEAR, DOOR_OF_NODE, DOOR_OF_OURS, DOOR_OF_NET, DOOR_NO_REQUEST, DOOR_TO_NET, DOOR_TO_CLIENT, DOOR_IS_CHANGE,
	DOOR_IS_REQUEST,
	DOOR_WHYS,
};

struct door_line {
	const char *text;
	size_t len;
	struct wire_text src, dest;     /* slices of `text` */
	enum door_name src_is, dest_is;
	bool quiet;                     /* access_is_quiet is known to hold for the text */
};

/* True if the text, which may be many lines, cannot contain an init or an escape that hides a letter. */
bool door_is_quiet(enum door, const char *text, size_t len);
/* The fast check: true if the line is allowed however it is parsed. If false, only access_refuses can decide. */
bool door_is_sure(enum door, const struct door_line *);
/* Returns why a parsed line is refused, or ACCESS_PASSES. Ignores the src and dest of the access_line. */
enum door_why door_refuses(enum door, const struct door_line *, const struct wire_line *parsed);
/* Returns the reason as a clause, for the client and for stderr. */
const char *door_text(enum door_why);

enum door_type door_type(struct wire_text type);

/* Returns how much of a resource this kind of connection may use. Less trusted kinds leave some for the others. */
size_t door_share(enum door, size_t all);

/* Returns the netfault option that opens such a listener. */
const char *door_option(enum door);

#endif
