/*
 * service: Maelstrom's services, which nodes address by name. Each is only as consistent as its name promises.
 *
 *     lin-kv   a linearizable key-value store
 *     seq-kv   sequentially consistent: a request that changes nothing sees a state up to 31 changes old. That state is
 *              never older than the last one its client saw, so a client that keeps reading catches up.
 *              To be sure of the newest state, a client first writes a new value.
 *     lww-kv   eventually consistent replicas; of two writes, the one with the later timestamp wins
 *     lin-tso  a timestamp oracle: consecutive integers
 *
 *     read {key} -> read_ok {value} | 20
 *     write {key, value} -> write_ok
 *     cas {key, from, to, create_if_not_exists?} -> cas_ok | 20 | 22             lww-kv never creates
 *     ts -> ts_ok {ts}                                                           lin-tso alone
 *
 * Keys and values are any JSON, and compare as in lib/node/keys. The module has no clock and no I/O: the seed decides
 * what each request sees.
 */
#ifndef SERVICE_SERVICE_H
#define SERVICE_SERVICE_H

#include "lib/base/json/wire.h"
#include "lib/format/names.h"

#include <stdint.h>

struct service;

/* `name` must be in service_name. */
struct service *service_new(const char *name, uint64_t seed);
void service_free(struct service *);

/* Executes the request and appends its reply to `lines`. Without msg_id, in_reply_to is null. */
void service_handle(struct service *, const struct wire_line *request, struct buf *lines);

#endif
