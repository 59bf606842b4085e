/* server: parses server names as memcached clients and proxies write them: HOST, HOST:PORT or a socket path. */
#ifndef HASHRING_SERVER_H
#define HASHRING_SERVER_H

#include <stddef.h>
#include <stdint.h>

#include "lib/base/json/value.h"
#include "lib/core/ring/ring.h"

/* Parses an unsigned whole number.  Returns UINT64_MAX for anything else. */
uint64_t server_number(const char *text, size_t len);

/* Parses HOST:PORT:WEIGHT, PATH:WEIGHT or SERVER/?WEIGHT. Returns the length of the server part; 0: no weight. */
size_t server_weight(const struct ring_algo *, const char *name, size_t len, uint64_t *weight);

/* Returns the instance of carbon's HOST:PORT:INSTANCE.  Its p is nullptr if there is none. */
struct wire_text server_instance(const char *name, size_t len);

/* True if the name is a valid server. nginx also accepts `unix:PATH`, and spymemcached HOST/ADDRESS:PORT. */
bool server_is(const struct ring_algo *, const char *name, size_t len);

#endif
