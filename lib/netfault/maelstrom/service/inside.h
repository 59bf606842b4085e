/* Private to lib/netfault/maelstrom/service: a service's state, a parsed request, and its effect on a key. */
#ifndef SERVICE_INSIDE_H
#define SERVICE_INSIDE_H

#include "lib/core/fault/fault.h"
#include "lib/netfault/maelstrom/service/service.h"

#include <jansson.h>

enum { REPLICAS = 5 };

struct service_request;

struct service {
	const char *name;
	void (*answer)(struct service *, const struct service_request *, struct buf *answer);
	struct fault_stream draws;
	uint64_t drawn;
	json_t *keys;                   /* maps canonical keys to strings with the values' original JSON */
	uint64_t count;                 /* changes, requests or timestamps, depending on the service */
	struct states *states;          /* seq-kv */
	uint64_t clock[REPLICAS];       /* lww-kv: of each replica */
};

/* Slices of the line. A missing field is null. */
struct service_request {
	struct wire_text src, type, value, from, to;
	const char *key;                /* in canonical form, with a NUL */
	bool create;
};

/* Returns a uniform random number below `bound`. */
uint64_t service_draw(struct service *, uint64_t bound);

/* Returns the JSON text of a stored value. */
struct wire_text service_text(const json_t *value);

/*
 * Writes the reply to a request for a key whose value is `now`, or NULL if it does not exist. Returns the new value,
 * which the caller owns, or NULL if the request writes nothing.
 */
json_t *service_act(const struct service_request *, const json_t *now, struct buf *answer);

/* states.c */
void service_lin_kv(struct service *, const struct service_request *, struct buf *answer);
void service_seq_kv(struct service *, const struct service_request *, struct buf *answer);
void service_free_states(struct states *);
/* replicas.c */
void service_lww_kv(struct service *, const struct service_request *, struct buf *answer);

#endif
