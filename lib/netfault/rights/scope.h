/*
 * scope: maps a client's names of senders, sessions and leases to names that no other client can use.
 *
 *     x              @shop/x
 *     a long name    @HASH~TAIL    where HASH covers the client and the name, and TAIL is the name's end
 *
 * A client's name contains neither / nor ~, so the two forms never collide.  The tail keeps suffixes such as ".hold".
 */
#ifndef NETFAULT_RIGHTS_SCOPE_H
#define NETFAULT_RIGHTS_SCOPE_H

#include "lib/base/json/wire.h"

enum { SCOPE_LONG_NAMES_MAX = 1024 };

struct scope_name {
	char text[WIRE_NAME_BYTES_MAX + 1];
	size_t len;
};

struct scope {
	char prefix[WIRE_NAME_BYTES_MAX + 3];
	size_t prefix_len;
	/* The newest hashed names that replies may contain */
	struct scope_pair { struct scope_name private, plain; } *long_names;
	size_t added, room;
};

void scope_init(struct scope *, const char *client);
void scope_release(struct scope *);

/* Appends the private name as a JSON string.  With `remembers`, scope_plain can reverse even a hashed name. */
void scope_put(struct scope *, struct buf *, struct wire_text name, bool remembers);
/* Returns the name that the client has used.  Any other name is returned unchanged. */
struct wire_text scope_plain(const struct scope *, struct wire_text private);

#endif
