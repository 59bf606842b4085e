/* tags=tool:hashring,tier:quick */
/*
 * libFuzzer: a client's request that hashring sends on is the same request, but for its dest, and for `needs`, which is the ring's.
 * What it takes for no message is none.
 */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "cmd/hashring/layout/place.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static struct fleet fleet;
static struct wire_names *names;

enum { KEY, TXN, NEEDS, SESSION, VALUE, FIELDS };

static bool same(const struct wire_value *a, const struct wire_value *b)
{
	return a->kind == b->kind && a->json.len == b->json.len && (!a->kind || !memcmp(a->json.p, b->json.p, a->json.len));
}

static void check_sent(const struct wire_line *was, const char *text, size_t len, bool slots)
{
	struct wire_value before[FIELDS], after[FIELDS];
	struct wire_line is;
	int rc = wire_parse(&is, text, len);

	assert(!rc && is.dest.len == 1 && (*is.dest.p == 'a' || *is.dest.p == 'b'));
	assert(is.src.len == was->src.len && !memcmp(is.src.p, was->src.p, is.src.len) && same(&is.msg_id, &was->msg_id));
	wire_body(names, was->body, before);
	wire_body(names, is.body, after);
	assert(same(&before[KEY], &after[KEY]) && same(&before[TXN], &after[TXN]) && same(&before[SESSION], &after[SESSION]));
	assert(same(&before[VALUE], &after[VALUE]));
	assert(!after[NEEDS].kind == !(before[NEEDS].kind || before[SESSION].kind || slots));
	assert(!after[NEEDS].kind || !memcmp(after[NEEDS].json.p, slots ? "[[\"slot\"," : "[]", slots ? 9 : 2));
}

static void prepare(void)
{
	static const char *const fields[] = { "key", "txn", "needs", "session", "value", nullptr };
	struct fleet_conf conf = { .list = "a,b", .algo = ring_algo_find("redis") };

	fleet_load(&fleet, &conf);
	names = wire_names_new(fields);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct place place = { .fleet = &fleet };
	struct wire_line line;
	struct request request;
	struct buf out = {};
	const char *text = (const char *)data + 1;
	int bad;

	if (!size)
		return 0;
	if (!names)
		prepare();
	place.needs = *data & 1;
	place.hash_tag = *data & 2;
	place_init(&place);
	bad = wire_parse(&line, text, size - 1);
	if (!place_read(&request, &place, text, size - 1)) {
		assert(bad);
	} else if (place_find(&request, &place)) {
		assert(strlen(place.why.at) + 1 == place.why.len && json_utf8(place.why.at, place.why.len - 1));
	} else {
		place_send(&request, &place, (struct wire_text){ place.owner == 1 ? "b" : "a", 1 }, &out);
		assert(out.at[out.len - 1] == '\n');
		if (!bad)
			check_sent(&line, out.at, out.len - 1, place.slots > 0);
	}
	buf_release(&out);
	place_release(&place);
	return 0;
}
