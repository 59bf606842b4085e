/*
 * place: routes one client request (faultline-protocol(7)).  It finds the request's keys and their owner, and rewrites
 * `dest` and `needs`.  All other bytes stay unchanged.
 */
#ifndef HASHRING_PLACE_H
#define HASHRING_PLACE_H

#include "cmd/hashring/layout/fleet.h"
#include "lib/base/json/wire.h"

enum { PLACE_NEEDS_MAX = 1000 };        /* the most markers that a node accepts */

enum request_part {
	REQUEST_SRC, REQUEST_DEST, REQUEST_TYPE, REQUEST_MSG_ID, REQUEST_KEY, REQUEST_TXN, REQUEST_NEEDS, REQUEST_SESSION,
	REQUEST_PARTS,
};

/* A parsed request.  It points into the line, which must outlive it. */
struct request {
	struct wire_text line;
	struct json_found part[REQUEST_PARTS];
};

/* The state for routing one request at a time.  The caller zeroes it, and sets fleet, needs and hash_tag. */
struct place {
	const struct fleet *fleet;
	bool needs, hash_tag;           /* --needs, --hash-tag */
	uint32_t owner;                 /* the owner of all keys; RING_NONE: the request has no keys */
	struct buf why;                 /* the text of a refusal, NUL-terminated */
	enum wire_reason reason;
	struct buf key, text;           /* scratch */
	struct json_path path[REQUEST_PARTS];
	uint32_t *slot;                 /* of each key, with `needs` */
	size_t slots, slots_room;
};

void place_init(struct place *);
void place_release(struct place *);

/* Returns false if the line is not a message; wire_parse then gives the reason. */
bool place_read(struct request *, const struct place *, const char *line, size_t len);

/* Returns 0 and sets place->owner, or returns an error code and sets place->why and place->reason. */
enum wire_code place_find(const struct request *, struct place *);
/* The same for one key.  With `needs`, it also sets place->slot[0]. */
enum wire_code place_find_key(const struct wire_value *key, struct place *);

/* Appends an element of `needs`. */
void place_put_marker(struct buf *, uint32_t slot, bool is_first);

/* Appends the request, addressed to this node.  Call it after place_find. */
void place_send(const struct request *, struct place *, struct wire_text node, struct buf *out);

#endif
