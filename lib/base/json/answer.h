/*
 * answer: inside the kv module, the words of answers.
 */
#ifndef JSON_ANSWER_H
#define JSON_ANSWER_H

#include "lib/base/buf.h"
#include "lib/base/json/wire.h"

#define ANSWER_WRITE_OK "\"type\":\"write_ok\""
#define ANSWER_CAS_OK "\"type\":\"cas_ok\""
#define ANSWER_DELETE_OK "\"type\":\"delete_ok\""
#define ANSWER_NO_KEY "\"type\":\"error\",\"code\":20,\"text\":\"key does not exist\""
#define ANSWER_NO_LEASE "there is no such lease"

#define answer_constant(answer, text) buf_add(answer, text, sizeof(text) - 1)

static inline void answer_text(struct buf *answer, struct wire_text text)
{
	buf_add(answer, text.p, text.len);
}

/* A reply that a session stores must have no reason: it is part of the state, which an old log must rebuild unchanged. */
static inline void answer_failure(struct buf *answer, struct wire_failure failure)
{
	answer_constant(answer, "\"type\":\"error\"");
	wire_put_failure(answer, failure);
}

static inline void answer_error(struct buf *answer, enum wire_code code, const char *text)
{
	answer_failure(answer, (struct wire_failure){ code, REASON_NONE, text });
}

enum { ANSWER_SHOWN_BYTES = 40 };

/* The beginning of a value, for an error's text. */
static inline void answer_shown(struct buf *text, struct wire_text value)
{
	buf_excerpt(text, value.p, value.len, ANSWER_SHOWN_BYTES);
}

#endif
