/* input: netfault's stdin, which is read once before all runs. */
#ifndef NETFAULT_LOCKSTEP_TURN_INPUT_H
#define NETFAULT_LOCKSTEP_TURN_INPUT_H

#include "lib/base/buf.h"
#include "cmd/netfault/kit/settings.h"

struct input_line { uint64_t at_ns; size_t number, start, len; };

struct input {
	struct buf text;
	struct input_line *line;        /* in the order they are sent in */
	size_t count;
};

/* Hosts have no input, so stdin is not read for them. */
void input_read(struct input *, const struct net_options *);
void input_release(struct input *);

#endif
