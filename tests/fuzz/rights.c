/* tags=tool:netfault,tier:quick */
/*
 * libFuzzer: the check of rights and the store read a request in the same way.
 *
 * Each line is the body of a request by the client shop.  If the guard passes it, two stores run it.  One of them also has
 * foreign keys, a foreign lock and a foreign session.  Both must reply alike, and the foreign data must stay.
 * The whole input is also parsed as rules.
 */
#include "cmd/netfault/rights/guard.h"
#include "lib/node/keys/kv.h"
#include "tests/fuzz/fuzz.h"
#include "tests/lib/filter_model.h"

#define FOREIGN_KEYS(EACH) EACH("\"b/k\"") "," EACH("\"s\"") "," EACH("\"s0\"") "," EACH("\"\"") "," EACH("1") "," \
	EACH("null") "," EACH("[\"db\",10,\"k\"]") "," EACH("[\"redis\",\"turn\"]") "," EACH("{\"base64\":\"cy8=\"}")
#define WRITE(key) "[\"w\"," key ",7]"
#define GET(key) "[\"get\"," key "]"
#define ITSELF(key) key

static const char RULES[] = "allow shop write s/\nallow shop read c/\nallow shop write database 1\n";
static const char *const SHARED[] = { "[\"version\",4,7,0]", "{\"type\":\"write\",\"key\":\"c/k\",\"value\":7}" };
static const char *const FOREIGN[] = {
	("{\"type\":\"txn\",\"session\":\"x\",\"seq\":1,\"txn\":[" FOREIGN_KEYS(WRITE) "]}"),
	"{\"type\":\"lease\",\"lease\":\"x\",\"ttl\":1000,\"lock\":\"b/lock\"}",
};
static const char AUDIT[] = "{\"type\":\"txn\",\"txn\":[" FOREIGN_KEYS(GET) "," GET("\"b/lock\"") "," GET("\"c/k\"") "]}";

struct replica {
	struct kv *kv;
	uint64_t index;
	struct buf reply;
};

static bool are_equal(const struct buf *a, const struct buf *b)
{
	return a->len == b->len && (!a->len || !memcmp(a->at, b->at, a->len));
}

static struct replica open_replica(const char *const commands[2])
{
	struct replica r = { .kv = kv_new(1) };

	for (size_t i = 0; i < 4; i++) {
		const char *command = i < 2 ? SHARED[i] : commands[i - 2];

		kv_apply(r.kv, ++r.index, command, strlen(command), &r.reply);
	}
	kv_leases_begin(r.kv, 1);
	return r;
}

static void execute(struct replica *r, const struct wire_line *line)
{
	struct kv_places places;
	const char *error;
	enum kv_class_kind class = kv_classify_line(line, &places, &error).kind;

	r->reply.len = 0;
	if (error || class == KV_UNKNOWN)
		return;
	if (class == KV_READ)
		kv_read(r->kv, line->body.p, line->body.len, &r->reply);
	else if (class == KV_KEEP)
		kv_keep(r->kv, line->body.p, line->body.len, 1, &r->reply);
	else
		kv_apply(r->kv, ++r->index, line->body.p, line->body.len, &r->reply);
}

static void check_watch(struct wire_text body)
{
	struct kv_filter filter;
	struct wire_value key;
	struct wire_walk keys;

	CHECK(wire_walk_init(&keys, wire_text_of("[" FOREIGN_KEYS(ITSELF) "]")));
	if (!kv_filter_read(&filter, body))
		while (wire_walk_next(&keys, &key))
			CHECK(!model_filter_matches(&filter, &(struct kv_change){ .key = key.json, .value = { { "7", 1 } } }));
	kv_filter_release(&filter);
}

static void try_request(struct guard *guard, struct wire_text body, struct replica *shared, struct replica *alone)
{
	struct guard_output out = {};
	struct buf text = {};
	struct wire_line line;

	buf_printf(&text, "{\"src\":\"%s\",\"dest\":\"n1\",\"body\":%.*s}", body.len % 2 ? "c1" : WIRE_REDIS_SENDER, (int)body.len, body.p);
	if (guard_request(guard, (struct wire_text){ text.at, text.len }, &out) != CHECK_ALLOWED) {
		CHECK(!out.to_nodes.len);
		CHECK(!out.to_client.len || !wire_parse(&line, out.to_client.at, out.to_client.len - 1));
	} else if (wire_parse(&line, out.to_nodes.at, out.to_nodes.len - 1)) {
		CHECK(wire_depth((struct wire_text){ out.to_nodes.at, out.to_nodes.len - 1 }) > WIRE_DEPTH_MAX);
	} else if (wire_text_is(line.type, "watch")) {
		check_watch(line.body);
	} else {
		execute(shared, &line);
		execute(alone, &line);
		CHECK(are_equal(&shared->reply, &alone->reply));
	}
	(void)guard_reply(guard, (struct wire_text){ text.at, text.len }, &out);
	guard_output_release(&out);
	buf_release(&text);
}

/* The search finds each rule, and nothing for a shorter text. */
static void check_search(const struct rules *rules)
{
	for (size_t i = 0; i < rules->count; i++) {
		const struct rule *rule = &rules->at[i];
		struct grants grants = rules_of(rules, rule->client);
		struct buf key = {};

		buf_printf(&key, "%.*szz", (int)rule->stem.len, rule->stem.len ? rule->stem.at : "");
		for (size_t len = 0; len <= key.len; len++)
			CHECK(grants_cover(&grants, rule->right, (struct wire_text){ key.at, len }) == (len >= rule->stem.len));
		buf_release(&key);
	}
}

static void close_replica(struct replica *r)
{
	kv_free(r->kv);
	buf_release(&r->reply);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const char *const nothing[] = { "{\"type\":\"read\",\"key\":0}", "{\"type\":\"read\",\"key\":0}" };
	struct replica shared = open_replica(FOREIGN), alone = open_replica(nothing);
	struct buf before = {}, after = {};
	struct guard guard;
	struct rules rules;
	size_t line_number;

	if (!rules_parse(&rules, (struct wire_text){ (const char *)data, size }, &line_number))
		check_search(&rules);
	rules_release(&rules);
	CHECK(!rules_parse(&rules, wire_text_of(RULES), &line_number));
	guard_init(&guard, "shop", &rules);
	kv_read(shared.kv, AUDIT, strlen(AUDIT), &before);
	for (size_t at = 0, len; at < size; at += len + 1) {
		const char *line = (const char *)data + at, *newline = memchr(line, '\n', size - at);

		len = newline ? (size_t)(newline - line) : size - at;
		try_request(&guard, (struct wire_text){ line, len }, &shared, &alone);
	}
	kv_read(shared.kv, AUDIT, strlen(AUDIT), &after);
	CHECK(are_equal(&before, &after));
	buf_release(&before);
	buf_release(&after);
	guard_release(&guard);
	rules_release(&rules);
	close_replica(&shared);
	close_replica(&alone);
	return 0;
}
