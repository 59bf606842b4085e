/*
 * Decides whether [a,b] is a key and its value, as jepsen.independent writes them, or a plain value.
 *
 * The invocations decide: a read of [1,null] names a key, while a read of null or a write of 7 names none.  Lines are
 * buffered until such an invocation arrives.  Few are, because reads come early.
 */
#include "cmd/lincheck/history/inside.h"
#include "lib/base/cli/value.h"

#include <string.h>

enum { WAIT_BYTES_MAX = 64 << 20 };

struct waiting {
	uint32_t line, len;
};

/* Gets the elements of an array of two.  The third place only detects a longer array. */
static bool is_pair(const struct wire_value *value, struct wire_value element[3])
{
	return value_elements(*value, element, 3) == 2;
}

/* Returns what the line shows about [a,b].  Sets `matters` if the operation's result depends on the answer. */
static enum history_pairs judge(const struct wire_value *m, bool *matters)
{
	struct wire_value element[3], inner[3];
	bool is_cas = wire_is(&m[M_F], "cas");

	if (!wire_is(&m[M_TYPE], "invoke"))
		return HISTORY_PAIRS_UNSAID;
	if (history_has_micros(&m[M_VALUE]) || !is_pair(&m[M_VALUE], element) || (is_cas && !is_pair(&element[1], inner)))
		return HISTORY_PAIRS_VALUE;
	/* Operations of a transaction, which are lists. */
	if (!m[M_F].kind || wire_is(&m[M_F], "txn"))
		return *element[0].json.p == '[' ? HISTORY_PAIRS_VALUE : HISTORY_PAIRS_KEY;
	if (wire_null(&element[1]) && !wire_is(&m[M_F], "write"))
		return HISTORY_PAIRS_KEY;
	*matters |= !wire_is(&m[M_F], "write");
	return HISTORY_PAIRS_UNSAID;
}

static int keep(struct history *h, struct wire_text line)
{
	struct waiting w = { .line = h->line, .len = (uint32_t)line.len };
	size_t more = h->wait_len + sizeof(w) + line.len;

	if (!MEMORY_RESERVE(&h->memory, h->wait, h->wait_room, more))
		return -2;
	memcpy(h->wait + h->wait_len, &w, sizeof(w));
	memcpy(h->wait + h->wait_len + sizeof(w), line.p, line.len);
	h->wait_len = more;
	return 0;
}

/* Takes the buffered lines, each with its own line number. */
static int go_on(struct history *h)
{
	uint32_t line = h->line;
	struct waiting w;
	int rc = 0;

	for (size_t at = 0; at < h->wait_len && !rc; at += sizeof(w) + w.len) {
		memcpy(&w, h->wait + at, sizeof(w));
		h->line = w.line;
		rc = history_take(h, (struct wire_text){ .p = h->wait + at + sizeof(w), .len = w.len });
	}
	memory_free(&h->memory, h->wait);
	h->wait = nullptr;
	h->wait_len = h->wait_room = 0;
	if (!rc)
		h->line = line;
	return rc;
}

int pairs_wait(struct history *h, struct wire_text line, const struct wire_value *m, bool *waits)
{
	*waits = false;
	h->pairs = m[M_KEY].kind ? HISTORY_PAIRS_VALUE : judge(m, &h->pairs_matter);
	if (h->wait_len > WAIT_BYTES_MAX && h->pairs == HISTORY_PAIRS_UNSAID && h->foreign)
		return history_refuse(h, "[a,b] is still ambiguous after 64 MiB: use --pairs key or --pairs value");
	if (h->wait_len > WAIT_BYTES_MAX && h->pairs == HISTORY_PAIRS_UNSAID)
		h->pairs = HISTORY_PAIRS_VALUE;
	if (h->pairs != HISTORY_PAIRS_UNSAID)
		return h->wait_len ? go_on(h) : 0;
	/* Lines before the first invocation neither decide the question nor depend on it. */
	if (!h->wait_len && !wire_is(&m[M_TYPE], "invoke"))
		return 0;
	*waits = true;
	return keep(h, line);
}

int pairs_end(struct history *h)
{
	if (!h->wait_len)
		return 0;
	if (h->foreign && h->pairs_matter)
		return history_refuse(h, "[a,b] may be [key,value] or a plain value: use --pairs key or --pairs value");
	h->pairs = HISTORY_PAIRS_VALUE;
	return go_on(h);
}

int pairs_split(struct history *h, struct wire_value *m)
{
	struct wire_value element[3];

	if (is_pair(&m[M_VALUE], element)) {
		m[M_KEY] = element[0];
		m[M_VALUE] = element[1];
		return 0;
	}
	/* The value of a cas may be [key,from,to]: the rest is left to who reads it. */
	if (wire_is(&m[M_F], "cas") && value_elements(m[M_VALUE], &m[M_KEY], 1))
		return 0;
	if (wire_is(&m[M_TYPE], "invoke") && !wire_is(&m[M_PROCESS], "nemesis"))
		return history_refuse(h, "the value is not [key,value], unlike earlier values: see --pairs");
	return 0;
}
