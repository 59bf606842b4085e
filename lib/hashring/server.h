/* server: HOST, HOST:PORT or the path of a socket, as clients of memcached and proxies have their servers. */
#ifndef HASHRING_SERVER_H
#define HASHRING_SERVER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "lib/core/ring/ring.h"

/* A whole number without sign; UINT64_MAX for anything else. */
uint64_t server_number(const char *text, size_t len);

/* HOST:PORT:WEIGHT, PATH:WEIGHT or SERVER/?WEIGHT: the length before the weight; 0: there is none. */
size_t server_weight(const struct ring_algo *, const char *name, size_t len, uint64_t *weight);

/* Is it a server at all?  `unix:PATH` is one of nginx, HOST/ADDRESS:PORT one of spymemcached. */
bool server_is(const struct ring_algo *, const char *name, size_t len);

#endif
