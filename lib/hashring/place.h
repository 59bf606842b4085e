/*
 * place: where one request of a client (faultline-protocol(7)) goes: which keys it is about, who owns them, and where
 * in its text that is written.  All other bytes stay as they came.
 */
#ifndef HASHRING_PLACE_H
#define HASHRING_PLACE_H

#include "lib/hashring/fleet.h"
#include "lib/base/json/wire.h"

enum request_part {
	REQUEST_SRC, REQUEST_DEST, REQUEST_TYPE, REQUEST_MSG_ID, REQUEST_KEY, REQUEST_TXN, REQUEST_NEEDS, REQUEST_SESSION,
	REQUEST_PARTS,
};

/* Of the line's text, which has to stay. */
struct request {
	struct wire_text line;
	struct json_found part[REQUEST_PARTS];
};

/* Where each request goes, one after the other.  Zeroed, with the first members set by the caller. */
struct place {
	const struct fleet *fleet;
	bool needs, hash_tag;           /* --needs, --hash-tag */
	uint32_t owner;                 /* the node that has all keys; RING_NONE: there are none */
	struct buf why;                 /* of a refusal: a clause and a NUL */
	struct buf key, text;           /* scratch */
	struct json_path path[REQUEST_PARTS];
	uint32_t *slot;                 /* of each key, with `needs` */
	size_t slots, slots_room;
};

void place_init(struct place *);
void place_release(struct place *);

/* false where the line is no message; then wire_parse says why. */
bool place_read(struct request *, const struct place *, const char *line, size_t len);

/* 0 and place->owner; or the code of a refusal, and place->why. */
enum wire_code place_find(const struct request *, struct place *);

/* The line for this node, after place_find. */
void place_send(const struct request *, struct place *, struct wire_text node, struct buf *out);

#endif
