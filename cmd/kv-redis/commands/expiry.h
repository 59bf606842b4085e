/*
 * expiry: the commands on timers, and the time arguments that they share with SET.
 *
 * The store knows only durations.  A Unix time is converted with this host's wall clock when the command runs.
 */
#ifndef KV_REDIS_EXPIRY_H
#define KV_REDIS_EXPIRY_H

#include "cmd/kv-redis/commands/call.h"

enum expiry_unit { EXPIRY_NONE, EXPIRY_EX, EXPIRY_PX, EXPIRY_EXAT, EXPIRY_PXAT };

/* All zero is a command without a time. */
struct expiry_time {
	enum expiry_unit unit;
	struct wire_text argument;
	int64_t ttl_ms;                 /* after expiry_resolve; 0 or less for a time in the past */
};

/* Parses EX, PX, EXAT or PXAT at *position, and advances to its argument.  Returns false if that is a syntax error. */
bool expiry_parse_option(const struct call *, size_t *position, struct expiry_time *);
/* Converts the argument, if there is one, which must be positive.  Otherwise it replies with an error, and returns false. */
bool expiry_resolve(struct call *, struct expiry_time *);
/* Gives an existing key the time, if there is one.  A time in the past deletes the key. */
void expiry_apply(struct call *, struct view_entry *, const struct expiry_time *);

#endif
