/*
 * service: Maelstrom's services, which nodes ask by their names: each as strong as its name says, and no stronger.
 *
 *     lin-kv      keys and values; all see one order of all that happens
 *     seq-kv      the same, but what changes nothing happens in a state of up to 31 changes ago: never in one before the last that its
 *                 client knows of, and never in the newest while there is one between.  Who wants to read that writes something new first
 *     lww-kv      replicas that hear of each other by and by; of two writes the one with the later time stays, the other is gone
 *     lin-tso     numbers, each one more than the last
 *
 *     read {key} -> read_ok {value} | 20
 *     write {key, value} -> write_ok
 *     cas {key, from, to, create_if_not_exists?} -> cas_ok | 20 | 22             lww-kv never creates
 *     ts -> ts_ok {ts}                                                           lin-tso alone
 *
 * Keys and values are any JSON, and mean what they mean to lib/node/keys.  No clock and no descriptors: what is seen is drawn from the seed,
 * request by request.
 */
#ifndef SERVICE_SERVICE_H
#define SERVICE_SERVICE_H

#include "lib/base/json/wire.h"
#include "lib/format/names.h"

#include <stdint.h>

struct service;

/* One of service_name. */
struct service *service_new(const char *name, uint64_t seed);
void service_free(struct service *);

/* Does the request, and adds the line that answers it; none where it wants no answer. */
void service_answer(struct service *, const struct wire_line *request, struct buf *lines);

#endif
