/* command: the valid forms of a log entry: a JSON object, or a version mark (consensus/upgrade.c). */
#ifndef NODE_COMMAND_H
#define NODE_COMMAND_H

#include "lib/base/json/value.h"
#include "lib/base/json/wire.h"
#include "lib/node/keys/mark.h"

static inline bool command_is_mark(struct wire_text json)
{
	struct mark mark;

	return *json.p == '[' && mark_parse(json, &mark);
}

static inline bool command_is_one(const struct wire_value *v)
{
	return v->kind == WIRE_OTHER && (*v->json.p == '{' || command_is_mark(v->json));
}

#endif
