/*
 * door: who may say what: a line that came by a connection, and whether it passes.
 *
 *     DOOR_ALL       --listen: everything, but for an init
 *     DOOR_CONTROL   --listen-control: requests about members, leadership and snapshots, status, and all that is for `net`
 *     DOOR_CLIENTS   --listen-clients: all other requests to nodes, those of programs that nobody here knows too
 *     DOOR_PEERS     --listen-peers, and every connection to a peer: what netfaults elsewhere pass on
 *
 * Whoever reads the line, this one or a node in any language, has to see the same in it.  What reads JSON strictly refuses a
 * member that is there twice; others take the last one, or do not tell `Type` from `type`.  So a line is either sure, because
 * nothing in it could be read as another sender, type or answer, or it is parsed, and refused where it is not clear.
 */
#ifndef ROUTER_DOOR_H
#define ROUTER_DOOR_H

#include "lib/base/json/wire.h"

#include <stdbool.h>
#include <stddef.h>

enum door { DOOR_NONE, DOOR_ALL, DOOR_CONTROL, DOOR_CLIENTS, DOOR_PEERS, DOORS };     /* NONE: standard input, and nodes here */

/* Whose a name is. */
enum door_name { DOOR_CLIENT, DOOR_NODE, DOOR_PEER, DOOR_NET, DOOR_ANYONE };          /* NODE: here; ANYONE: "*" */

/* What a type is for nodes of ours. */
enum door_type {
	DOOR_REQUEST,                   /* any that is none of these */
	DOOR_STATUS, DOOR_CHANGE,       /* change: of members, leadership and snapshots */
	DOOR_BETWEEN,                   /* what nodes say to each other, and `net` to them */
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
	struct wire_text src, dest;     /* as they stand in the text */
	enum door_name src_is, dest_is;
	bool quiet;                     /* known to be */
};

/* Is there neither an init in the text, which may be many lines, nor an escape that could be a letter of anything? */
bool door_is_quiet(enum door, const char *text, size_t len);
/* Does the line pass, whoever reads it?  False where only its parse can tell. */
bool door_is_sure(enum door, const struct door_line *);
/* Why it does not, as wire_parse has taken it; src and dest are not looked at. */
enum door_why door_refuses(enum door, const struct door_line *, const struct wire_line *parsed);
/* For the client, and for stderr: a clause. */
const char *door_text(enum door_why);

enum door_type door_type(struct wire_text type);

/* How much of all that there is those who come by it may use up: strangers leave some for the others. */
size_t door_share(enum door, size_t all);

/* That of netfault which opens it. */
const char *door_option(enum door);

#endif
