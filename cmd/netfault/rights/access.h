/*
 * access: the access rules of each kind of listener, which decide whether a line from a connection is accepted.
 *
 *     ACCESS_ALL      --listen: everything except init
 *     ACCESS_CONTROL  --listen-control: status, membership, leadership and snapshot requests, and requests to `net`
 *     ACCESS_CLIENTS  --listen-clients: status and all other requests to nodes, including unknown types; `exits` to `net`
 *     ACCESS_PEERS    --listen-peers, and every connection to a peer: lines that another netfault forwards
 *
 * The router and a node in any language must interpret a line in the same way. Strict JSON parsers reject a duplicate
 * field, but others use the last one, or treat `Type` as `type`. So the fast check accepts a line only if no part of it
 * could be read as another src, type or in_reply_to. Any other line is parsed, and refused if it is ambiguous.
 */
#ifndef RIGHTS_ACCESS_H
#define RIGHTS_ACCESS_H

#include "lib/base/json/wire.h"

#include <stddef.h>

/* The kind of listener that a line came through. NONE: stdin and local nodes. */
enum access { ACCESS_NONE, ACCESS_ALL, ACCESS_CONTROL, ACCESS_CLIENTS, ACCESS_PEERS, ACCESS_KINDS };

/* What a name refers to. NODE: local; ANYONE: "*". */
enum access_name { ACCESS_CLIENT, ACCESS_NODE, ACCESS_PEER, ACCESS_NET, ACCESS_ANY_NODE };

/* The class of a message type for raft-node and paxos-node. */
enum access_type {
	ACCESS_REQUEST,                 /* any type that is in no other class */
	ACCESS_STATUS, ACCESS_CHANGE,   /* CHANGE: membership, leadership and snapshots */
	ACCESS_BETWEEN,                 /* sent between nodes, or by `net` to a node */
	ACCESS_INIT,
};

enum access_why {
	ACCESS_PASSES,
	ACCESS_NO_INIT, ACCESS_UNCLEAR, ACCESS_OF_NODE, ACCESS_OF_OURS, ACCESS_OF_NET, ACCESS_NO_REQUEST, ACCESS_TO_NET,
	ACCESS_TO_CLIENT, ACCESS_IS_CHANGE, ACCESS_IS_REQUEST,
	ACCESS_WHYS,
};

struct access_line {
	const char *text;
	size_t len;
	struct wire_text src, dest;     /* slices of `text` */
	enum access_name src_is, dest_is;
	bool quiet;                     /* access_is_quiet is known to hold for the text */
};

/* True if the text, which may be many lines, cannot contain an init or an escape that hides a letter. */
bool access_is_quiet(enum access, const char *text, size_t len);
/* The fast check: true if the line is allowed however it is parsed. If false, only access_refuses can decide. */
bool access_is_sure(enum access, const struct access_line *);
/* Returns why a parsed line is refused, or ACCESS_PASSES. Ignores the src and dest of the access_line. */
enum access_why access_refuses(enum access, const struct access_line *, const struct wire_line *parsed);
/* Returns the reason as a clause, for the client and for stderr. */
const char *access_text(enum access_why);

enum access_type access_type(struct wire_text type);

/* Returns how much of a resource this kind of connection may use. Less trusted kinds leave some for the others. */
size_t access_quota(enum access, size_t all);

/* Returns the netfault option that opens such a listener. */
const char *access_option(enum access);

#endif
