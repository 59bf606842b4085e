/* like_haproxy: declarations shared by the three files that read HAProxy's sections, `balance` lines and servers. */
#ifndef HASHRING_LIKE_HAPROXY_H
#define HASHRING_LIKE_HAPROXY_H

#include "lib/hashring/like.h"

/* The parameters of a server, or those of `default-server`. */
struct haproxy_server {
	uint32_t weight, id;            /* id 0: the next free one */
	enum haproxy_key { KEY_ID, KEY_ID32, KEY_ADDR, KEY_ADDR_PORT, KEY_GUID } key;
	bool disabled, backup;
	struct wire_text guid;
};

/* The servers of a backend, by the position of their nodes. */
struct haproxy_servers {
	struct haproxy_server *at;
	uint32_t *seed;                 /* the seed of each one's points; 0: haproxy_number uses the id */
	uint32_t n, room, seed_room, out;
	bool disabled;                  /* some server in the whole configuration is disabled */
};

/* A `balance` line. */
struct haproxy_balance {
	struct wire_text name;
	bool hashes, addresses;         /* it hashes requests; the keys are IP addresses */
	ring_key_hash *hash;            /* in place of the one that hash-type names, or NULL */
	ring_key_part *part;
	struct ring_uri uri;
};

int haproxy_balance(struct haproxy_balance *, const struct wire_text *, size_t n, struct nodes_fault *);

int haproxy_parameters(struct haproxy_server *, const struct wire_text *, size_t n, struct nodes_fault *);
/* Adds the servers of a `server` or `server-template` line. */
int haproxy_take_server(struct haproxy_servers *, struct nodes *, const struct haproxy_server *defaults,
			const struct wire_text *, size_t n, struct nodes_fault *);
void haproxy_number(struct haproxy_servers *);

#endif
