/* tags=tool:raft-node,tool:paxos-node,tier:quick */
/* lib/node/requests/watch_table, with its index and tries: compared with a plain scan, and at its limits. */
#include "lib/node/requests/watch_table.h"
#include "tests/lib/filter_model.h"
#include "tests/lib/sample.h"
#include "tests/lib/xorshift.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <cmocka.h>

enum { MODELS = 200, SENDERS = 20, UNLIMITED = 1 << 30 };

static struct watch_table table;
static uint64_t seed;

static struct model {
	struct watch *watch;            /* nullptr: there is none */
	struct kv_filter filter;
	char src[16], msg_id[8];
	uint64_t ends_ns;
} model[MODELS];

static uint32_t below(uint32_t limit)
{
	return xorshift_below(&seed, limit);
}

#define ONE_OF(...) ((const char *[]){ __VA_ARGS__ })[below(sizeof((const char *[]){ __VA_ARGS__ }) / sizeof(char *))]

static struct watch *add(const char *src, const char *msg_id, const struct kv_filter *filter)
{
	return watch_table_add(&table, &(struct origin){ .src = wire_text_of(src), .msg_id = wire_text_of(msg_id) }, filter);
}

/* --- Random filters and changes --- */

/* Few letters and many lengths, so that words are often prefixes of each other. */
static void put_word(struct buf *b)
{
	buf_putc(b, '"');
	for (uint32_t len = below(6); len; len--)
		buf_puts(b, ONE_OF("a", "a", "b", "é"));
	buf_putc(b, '"');
}

static void put_key(struct buf *b)
{
	if (below(3))
		put_word(b);
	else
		buf_puts(b, ONE_OF("1", "10", "[1]", "[1,2]", WIRE_MESSAGES_KEY, WIRE_MESSAGES_KEY));
}

static const char *draw_value(void)
{
	return ONE_OF("1", "10", "1.0", "1e0", "\"a\"", "\"\\u0061\"", "[1,2]", "[1, 2]", "{\"a\":1,\"b\":2}", "{\"b\":2,\"a\":1}");
}

static void put_words(struct buf *b, const char *before, const char *after)
{
	for (uint32_t i = 0, count = 1 + below(3); i < count; i++) {
		buf_printf(b, "%c%s", i ? ',' : '[', before);
		put_word(b);
		buf_puts(b, after);
	}
	buf_putc(b, ']');
}

static void draw_filter(struct kv_filter *filter)
{
	struct buf b = {};

	buf_puts(&b, "{\"type\":\"watch\"");
	if (below(2)) {
		buf_puts(&b, ",\"key\":");
		put_key(&b);
	}
	if (!below(8)) {
		buf_printf(&b, ",\"prefix\":{\"json\":\"%s\"}", ONE_OF("1", "[", "[1", "\\u0000"));
	} else if (below(2)) {
		buf_puts(&b, ",\"prefix\":");
		put_word(&b);
	}
	if (!below(3))
		buf_printf(&b, ",\"value\":%s", draw_value());
	if (!below(3))
		buf_printf(&b, ",\"holder\":%s", draw_value());
	if (below(4)) {
		buf_puts(&b, ",\"channels\":");
		put_words(&b, "", "");
	}
	buf_putc(&b, '}');
	assert_null(kv_filter_read(filter, model_text(&b)));
	buf_release(&b);
}

/* --- The comparison --- */

static void assert_search_equals_scan(void)
{
	struct buf key = {}, value = {};
	struct kv_change change = {};

	put_key(&key);
	change.key = model_text(&key);
	if (wire_text_is(change.key, WIRE_MESSAGES_KEY) && below(4))
		put_words(&value, "[", ",1]");
	else if (below(8))
		buf_puts(&value, draw_value());
	if (value.len)
		change.value[0] = model_text(&value);
	if (value.len && *value.at == '[' && below(2))
		change.value[1] = (struct wire_text){ value.at + --change.value[0].len, 1 };
	watch_index_search(&table.index, WATCH_LIST_CURRENT, &change);
	for (struct model *m = model; m < model + MODELS; m++) {
		bool was_found = false;

		for (size_t i = 0; i < table.index.found_count; i++)
			was_found |= watch_of_term(table.index.found[i]) == m->watch;
		assert_int_equal(was_found, m->watch && m->watch->state == WATCH_CURRENT && model_filter_matches(&m->filter, &change));
	}
	buf_release(&key);
	buf_release(&value);
}

static void assert_lookups_equal_scan(const struct model *m)
{
	struct watch *any = watch_table_find(&table, wire_text_of(m->src), (struct wire_text){});
	uint64_t now_ns = below(50), first_ns = UINT64_MAX, found_ns = UINT64_MAX;
	bool sender_has_watch = false;

	assert_ptr_equal(watch_table_find(&table, wire_text_of(m->src), wire_text_of(m->msg_id)), m->watch);
	for (const struct model *other = model; other < model + MODELS; other++) {
		if (!other->watch)
			continue;
		sender_has_watch |= !strcmp(other->src, m->src);
		if (other->ends_ns <= now_ns && other->ends_ns < first_ns)
			first_ns = other->ends_ns;
		if (other->watch == watch_table_expired(&table, now_ns))
			found_ns = other->ends_ns;
	}
	assert_int_equal(found_ns, first_ns);
	assert_int_equal(any != nullptr, sender_has_watch);
	assert_true(!any || wire_text_is(watch_origin(any).src, m->src));
}

static void end_model(struct model *m)
{
	watch_table_remove(&table, m->watch);
	kv_filter_release(&m->filter);
	m->watch = nullptr;
}

static void change_model(struct model *m)
{
	if (!m->watch) {
		draw_filter(&m->filter);
		m->watch = add(m->src, m->msg_id, &m->filter);
		m->ends_ns = UINT64_MAX;
		watch_table_set_state(&table, m->watch, WATCH_CURRENT);
	} else if (!below(3)) {
		assert_true(watch_index_is_same(&m->filter, m->watch->term, m->watch->terms));
		end_model(m);
	} else if (below(2)) {
		watch_table_set_state(&table, m->watch, below(3));
	} else {
		m->ends_ns = below(1000);
		watch_table_expire_at(&table, m->watch, m->ends_ns);
	}
}

static void the_table_agrees_with_a_plain_scan_and_returns_all_bytes(void **state)
{
	(void)state;
	for (unsigned i = 0; i < MODELS; i++) {
		snprintf(model[i].src, sizeof(model[i].src), i % 2 ? "c%u" : "@c%u/x", i % SENDERS);
		snprintf(model[i].msg_id, sizeof(model[i].msg_id), "%u", i / SENDERS * 5);
	}
	for (uint64_t run = 1; run <= SAMPLE(10); run++) {
		seed = run * UINT64_C(0x9e3779b97f4a7c15);
		watch_table_init(&table, MODELS, UNLIMITED);
		for (int step = 0; step < 2000; step++) {
			change_model(&model[below(MODELS)]);
			assert_search_equals_scan();
			assert_lookups_equal_scan(&model[below(MODELS)]);
		}
		for (struct model *m = model; m < model + MODELS; m++)
			if (m->watch)
				end_model(m);
		assert_int_equal(watch_table_bytes(&table), 0);
		assert_null(table.lagging.first);
		watch_table_release(&table);
	}
}

/* --- Limits --- */

/* Adds watches of distinct prefixes with at least this length, and enforces the limits.  Returns the last one's client. */
static struct watch_client *fill(const char *src, unsigned count, int prefix_len)
{
	static unsigned number;
	struct watch *w, *excess;

	do {
		struct kv_filter filter = {};
		char msg_id[16];

		snprintf(msg_id, sizeof(msg_id), "%u", ++number);
		buf_printf(&filter.prefix, "\"%-*u/", prefix_len, number);
		w = add(src, msg_id, &filter);
		kv_filter_release(&filter);
		while ((excess = watch_table_excess(&table, w))) {
			assert_ptr_not_equal(excess, w);
			watch_table_remove(&table, excess);
		}
	} while (--count);
	return w->client;
}

static void the_client_with_most_watches_pays_and_a_lone_one_has_the_whole_limit(void **state)
{
	struct watch_client *shop, *billing;

	(void)state;
	watch_table_init(&table, 100, UNLIMITED);
	shop = fill("@shop/a", 150, 0);
	assert_int_equal(shop->count, 100);
	billing = fill("@billing/a", 30, 0);
	fill("@shop/b", 500, 0);
	assert_int_equal(billing->count, 30);
	fill("@billing/a", 500, 0);
	assert_int_equal(shop->count, 50);
	assert_int_equal(billing->count, 50);
	watch_table_release(&table);
}

static void a_few_large_watches_pay_before_many_small_ones(void **state)
{
	struct watch_client *shop, *billing;

	(void)state;
	watch_table_init(&table, 1000, 100000);
	billing = fill("@billing/a", 100, 0);
	shop = fill("@shop/a", 500, 3000);
	assert_int_equal(billing->count, 100);
	assert_in_range(shop->count, 10, 30);
	assert_in_range(watch_table_bytes(&table), 95000, 100000);
	watch_table_release(&table);
}

static void both_forms_of_a_private_name_belong_to_one_client(void **state)
{
	struct watch_client *shop, *others;

	(void)state;
	watch_table_init(&table, 100, UNLIMITED);
	shop = fill("@shop/a", 1, 0);
	others = fill("c1", 1, 0);
	assert_ptr_not_equal(shop, others);
	assert_ptr_equal(fill("@ef082bf58e230123456789ab~a/b", 1, 0), shop);
	assert_ptr_equal(fill("@shop/a~0123456789abcdef", 1, 0), shop);
	assert_ptr_equal(fill("c2", 1, 0), others);
	watch_table_release(&table);
}

static void a_typical_watch_takes_less_than_400_bytes(void **state)
{
	enum { WATCHES = 10000 };

	(void)state;
	seed = 1;
	watch_table_init(&table, WATCHES, UNLIMITED);
	for (unsigned i = 0; i < WATCHES; i++) {
		struct kv_filter filter = {};
		char src[32];

		snprintf(src, sizeof(src), "kv-%016jx", (uintmax_t)xorshift_next(&seed));
		buf_printf(&filter.prefix, "\"services/%u/", i);
		watch_table_expire_at(&table, add(src, "1", &filter), 1);
		kv_filter_release(&filter);
	}
	assert_in_range(watch_table_bytes(&table) / WATCHES, 200, 399);
	watch_table_release(&table);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_table_agrees_with_a_plain_scan_and_returns_all_bytes),
		cmocka_unit_test(the_client_with_most_watches_pays_and_a_lone_one_has_the_whole_limit),
		cmocka_unit_test(a_few_large_watches_pay_before_many_small_ones),
		cmocka_unit_test(both_forms_of_a_private_name_belong_to_one_client),
		cmocka_unit_test(a_typical_watch_takes_less_than_400_bytes),
	};

	return cmocka_run_group_tests_name("watch_table", tests, nullptr, nullptr);
}
