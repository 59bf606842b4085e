/* like_haproxy: between its three files, the sections of a configuration, what is hashed, and the servers of a backend. */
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
	uint32_t *seed;                 /* what their points are made of; 0: of the id, once all are there */
	uint32_t n, room, seed_room, out;
	bool disabled;                  /* some server of the whole configuration is */
};

/* A line `balance`. */
struct haproxy_balance {
	struct wire_text name;
	bool hashes, addresses;         /* addresses: the keys are */
	ring_key_hash *hash;            /* in place of the one that hash-type names, or NULL */
	ring_key_part *part;
	struct ring_uri uri;
};

int haproxy_balance(struct haproxy_balance *, const struct wire_text *, size_t n, struct nodes_fault *);

int haproxy_parameters(struct haproxy_server *, const struct wire_text *, size_t n, struct nodes_fault *);
/* A line `server` or `server-template`. */
int haproxy_take_server(struct haproxy_servers *, struct nodes *, const struct haproxy_server *defaults,
			const struct wire_text *, size_t n, struct nodes_fault *);
void haproxy_number(struct haproxy_servers *);

#endif
