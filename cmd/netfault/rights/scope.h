/*
 * scope: maps a client's names of senders, sessions and leases to names that no other client can use.
 *
 *     x              @shop/x
 *     a long name    @HASH~TAIL    where HASH is that of the client and then that of the name, and TAIL is the name's end
 *
 * A client's name contains neither / nor ~, so the two forms never collide.  The tail keeps suffixes such as ".hold".
 */
#ifndef NETFAULT_RIGHTS_SCOPE_H
#define NETFAULT_RIGHTS_SCOPE_H

#include "lib/base/json/wire.h"
#include "lib/core/kit/linked.h"

enum { SCOPE_LONG_NAMES_MAX = 1024, SCOPE_WATCHERS_MAX = 1 << 17, SCOPE_HASH_DIGITS = 12 };
enum scope_use { SCOPE_SENDER, SCOPE_WATCHER, SCOPE_SESSION, SCOPE_LEASE };     /* a watcher is the sender of a watch */

struct scope_name {
	char text[WIRE_NAME_BYTES_MAX + 1];
	size_t len;
};

struct scope {
	char prefix[WIRE_NAME_BYTES_MAX + 3];
	size_t prefix_len;
	struct scope_hash { char digits[SCOPE_HASH_DIGITS + 1]; } client_hash;
	/* The hashed names that replies may contain.  Events arrive long after their request, so watchers have their own limit. */
	void *long_names;               /* a tree of tsearch(3) */
	struct scope_recent {
		struct linked_queue names;      /* the least recently used first */
		size_t count;
	} watchers, others;
};

void scope_init(struct scope *, const char *client);
void scope_release(struct scope *);
/* The memory for the hashed names. */
size_t scope_bytes(const struct scope *);

/* Appends the private name as a JSON string.  scope_plain can reverse it, unless it is a hashed session. */
void scope_put(struct scope *, struct buf *, struct wire_text name, enum scope_use);
/* True if this is one of the client's private names. */
bool scope_owns(const struct scope *, struct wire_text);
/* Returns the name that the client has used.  Any other name is returned unchanged. */
struct wire_text scope_plain(const struct scope *, struct wire_text private);

#endif
