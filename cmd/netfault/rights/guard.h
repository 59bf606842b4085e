/* guard: applies a client's rights to the lines of one connection.  It does no I/O.  Lines come without their newline. */
#ifndef NETFAULT_RIGHTS_GUARD_H
#define NETFAULT_RIGHTS_GUARD_H

#include "cmd/netfault/rights/check.h"
#include "cmd/netfault/rights/subscription.h"

struct guard {
	struct rights_holder holder;
	struct subscription subscription;
	uint32_t read_checksum;         /* never 0; its change shows kv-redis that a subscriber may miss messages */
	bool has_rules;                 /* false: no client has a rule, so requests pass unchanged */
	const char *suspension;         /* see guard_suspend */
};

/* The guard appends to these, and the caller empties them. */
struct guard_output {
	struct buf to_nodes, to_client; /* whole lines */
	struct buf why;                 /* a string: the reason for the last verdict, unless that allowed the line */
};

void guard_init(struct guard *, const char *client, const struct rules *);
void guard_release(struct guard *);
/* Call it whenever the rules have changed. */
void guard_set_rules(struct guard *, const struct rules *);
/* Unless `why` is nullptr, the client has no rights until guard_set_rules.  It gets error 11, so that it tries another host. */
void guard_suspend(struct guard *, const char *why);

enum check_verdict guard_request(struct guard *, struct wire_text line, struct guard_output *);
/* For any line that the router delivers to the client. */
enum check_verdict guard_reply(struct guard *, struct wire_text line, struct guard_output *);

void guard_output_release(struct guard_output *);

#endif
