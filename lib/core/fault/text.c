/* text: lists of names, the text that an order owns, and error clauses. */
#include "lib/core/fault/inside.h"

#include <stdlib.h>
#include <string.h>

void fault_text_add(struct fault_text *t, const char *text, size_t len)
{
	t->failed = t->failed || !MEMORY_RESERVE(NULL, t->at, t->room, t->len + len + 1);
	if (t->failed) {
		free(t->at);
		*t = (struct fault_text){ .failed = true };
		return;
	}
	memcpy(t->at + t->len, text, len);
	t->len += len;
	t->at[t->len] = '\0';
}

char *fault_text_copy(const char *text)
{
	struct fault_text t = { 0 };

	fault_text_add(&t, text, strlen(text));
	return t.at;
}

void fault_order_release(struct fault_order *o)
{
	free(o->nodes);
	o->nodes = NULL;
}

bool fault_order_copy(struct fault_order *to, const struct fault_order *from)
{
	char *nodes = from->nodes ? fault_text_copy(from->nodes) : NULL;

	if (from->nodes && !nodes)
		return false;
	*to = *from;
	to->nodes = nodes;
	return true;
}

static size_t put(char *to, size_t at, const char *text, size_t len)
{
	if (len > FAULT_WHY_BYTES - 1 - at)
		len = FAULT_WHY_BYTES - 1 - at;
	memcpy(to + at, text, len);
	to[at + len] = '\0';
	return at + len;
}

const char *fault_clause(char *why, const char *before, const char *name, size_t len, const char *after)
{
	size_t at = put(why, 0, before, strlen(before));

	at = put(why, at, name, len < FAULT_WHY_BYTES / 2 ? len : FAULT_WHY_BYTES / 2);
	put(why, at, after, strlen(after));
	return why;
}
