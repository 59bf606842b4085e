/* What the files of lib/netfault/maelstrom/service share: a request, and what it does to a key. */
#ifndef SERVICE_INSIDE_H
#define SERVICE_INSIDE_H

#include "lib/core/fault/fault.h"
#include "lib/netfault/maelstrom/service/service.h"

#include <jansson.h>

struct service_request;

struct service {
	const char *name;
	void (*answer)(struct service *, const struct service_request *, struct buf *answer);
	struct fault_stream draws;
	uint64_t drawn;
	struct wire_names *names;       /* of a request's members */
	json_t *keys;                   /* by a key's canonical form; a value is a string, the text that it came as */
	uint64_t count;                 /* of what the service counts: changes, requests, or numbers given */
	struct states *states;          /* seq-kv */
	uint64_t *clock;                /* lww-kv: of each replica */
};

/* Texts of the line; p is NULL where there is none. */
struct service_request {
	struct wire_text src, type, value, from, to;
	const char *key;                /* in canonical form, with a NUL */
	bool create;
};

/* Evenly in 0 .. bound - 1. */
uint64_t service_draw(struct service *, uint64_t bound);

/*
 * Answers a request of a key that has `now`, NULL: it does not exist.  What it has from then on, for the caller to free; NULL: the same.
 */
json_t *service_act(const struct service_request *, const json_t *now, struct buf *answer);

/* states.c */
void service_lin_kv(struct service *, const struct service_request *, struct buf *answer);
void service_seq_kv(struct service *, const struct service_request *, struct buf *answer);
void service_free_states(struct states *);
/* replicas.c */
void service_lww_kv(struct service *, const struct service_request *, struct buf *answer);

#endif
