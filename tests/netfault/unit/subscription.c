/* tags=tool:netfault,tier:quick */
/* cmd/netfault/rights/subscription, through the guard: the channels of a watch of messages, and the guard's own renewals. */
#include "cmd/netfault/rights/guard.h"

#include <setjmp.h>
#include <stdarg.h>
#include <cmocka.h>

#define REQUEST(fields) "{\"src\":\"kv-redis-1\",\"dest\":\"*\",\"body\":{" fields "}}"
#define WATCH "\"type\":\"watch\",\"msg_id\":7,\"key\":" WIRE_MESSAGES_KEY ",\"from\":3,\"for\":10000"
#define CHANNELS ",\"channels\":[{\"json\":\"\\\"shop/\"}]"

static struct rules rules;
static struct guard guard;
static struct guard_output out;

/* Returns what the nodes have got since the last call. */
static const char *to_nodes(void)
{
	buf_putc(&out.to_nodes, '\0');
	out.to_nodes.len = out.to_client.len = 0;
	return out.to_nodes.at;
}

static const char *request(const char *line)
{
	assert_int_equal(guard_request(&guard, wire_text_of(line), &out), CHECK_ALLOWED);
	return to_nodes();
}

static const char *start_watch(const char *allow_lines)
{
	size_t line;

	assert_null(rules_parse(&rules, wire_text_of(allow_lines), &line));
	guard_init(&guard, "shop", &rules);
	return request(REQUEST(WATCH));
}

/* Delivers an event with an own and a foreign message of these sizes. */
static const char *event(int own_bytes, int foreign_bytes)
{
	struct buf b = {};

	buf_printf(&b, "{\"src\":\"n2\",\"dest\":\"@shop/kv-redis-1\",\"body\":{\"type\":\"event\",\"watch\":7,\"index\":4,\"key\":"
		   WIRE_MESSAGES_KEY ",\"value\":[[\"shop/a\",\"%*s\"],[\"billing/a\",\"%*s\"]]}}", own_bytes, "", foreign_bytes, "");
	assert_int_equal(guard_reply(&guard, (struct wire_text){ b.at, b.len }, &out), CHECK_ALLOWED);
	buf_release(&b);
	return to_nodes();
}

static int teardown(void **state)
{
	(void)state;
	guard_output_release(&out);
	guard_release(&guard);
	rules_release(&rules);
	rules = (struct rules){};
	return 0;
}

static void the_watch_names_the_readable_channels_and_a_client_cannot_name_others(void **state)
{
	const char *expected = "{\"src\":\"@shop/kv-redis-1\",\"dest\":\"*\",\"body\":{" WATCH CHANNELS "}}\n";

	(void)state;
	assert_string_equal(start_watch("allow shop write shop/\nallow billing write billing/\n"), expected);
	assert_string_equal(request(REQUEST(WATCH ",\"channels\":[\"billing/\"]")), expected);
}

static void a_client_that_may_read_everything_names_no_channels(void **state)
{
	(void)state;
	assert_null(strstr(start_watch("allow shop read *\n"), "channels"));
}

static void many_rules_become_a_few_shorter_prefixes(void **state)
{
	struct buf lines = {};
	const char *sent;

	(void)state;
	for (int i = 0; i < 1000; i++)
		buf_printf(&lines, "allow shop read shop/ééé%d/\n", i);
	buf_putc(&lines, '\0');
	sent = start_watch(lines.at);
	assert_non_null(strstr(sent, "{\"json\":\"\\\"shop/é"));
	assert_in_range(strlen(sent), 1, 4096);
	buf_release(&lines);
}

static void the_guard_renews_the_watch_at_its_node_after_it_has_removed_many_bytes(void **state)
{
	(void)state;
	start_watch("allow shop write shop/\n");
	assert_string_equal(event(1, 200000), "");
	assert_string_equal(event(1, 200000), "{\"src\":\"@shop/kv-redis-1\",\"dest\":\"n2\",\"body\":{" WATCH CHANNELS "}}\n");
	assert_string_equal(event(1, 200000), "");
}

static void the_guard_does_not_renew_for_a_client_that_has_used_its_credit(void **state)
{
	(void)state;
	start_watch("allow shop write shop/\n");
	assert_string_not_equal(event(600000, 300000), "");
	assert_string_equal(event(600000, 300000), "");
	request(REQUEST(WATCH));
	assert_string_not_equal(event(600000, 300000), "");
}

static void the_guard_does_not_renew_after_an_unwatch_or_a_change_of_rules(void **state)
{
	(void)state;
	start_watch("allow shop write shop/\n");
	request(REQUEST("\"type\":\"unwatch\",\"watch\":7"));
	assert_string_equal(event(1, 300000), "");
	request(REQUEST(WATCH));
	guard_set_rules(&guard, &rules);
	assert_string_equal(event(1, 300000), "");
}

static void a_watcher_with_a_hashed_name_outlasts_other_long_names(void **state)
{
	struct buf line = {};

	(void)state;
	start_watch("allow shop write shop/\n");
	for (int i = 0; i < 3 * SCOPE_LONG_NAMES_MAX; i++) {
		buf_printf(&line, "{\"src\":\"%060d\",\"dest\":\"n1\",\"body\":{\"type\":\"%s\",\"msg_id\":1,\"key\":\"shop/a\"}}", i,
			   i ? "read" : "watch");
		assert_int_equal(guard_request(&guard, (struct wire_text){ line.at, line.len }, &out), CHECK_ALLOWED);
		line.len = 0;
	}
	assert_int_equal(guard.holder.scope.others.count, SCOPE_LONG_NAMES_MAX);
	/* The first request starts with {"src":"NAME". */
	assert_int_equal(scope_plain(&guard.holder.scope, (struct wire_text){ out.to_nodes.at + 8, strcspn(out.to_nodes.at + 8, "\"") }).len, 60);
	buf_release(&line);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_teardown(the_watch_names_the_readable_channels_and_a_client_cannot_name_others, teardown),
		cmocka_unit_test_teardown(a_client_that_may_read_everything_names_no_channels, teardown),
		cmocka_unit_test_teardown(many_rules_become_a_few_shorter_prefixes, teardown),
		cmocka_unit_test_teardown(the_guard_renews_the_watch_at_its_node_after_it_has_removed_many_bytes, teardown),
		cmocka_unit_test_teardown(the_guard_does_not_renew_for_a_client_that_has_used_its_credit, teardown),
		cmocka_unit_test_teardown(the_guard_does_not_renew_after_an_unwatch_or_a_change_of_rules, teardown),
		cmocka_unit_test_teardown(a_watcher_with_a_hashed_name_outlasts_other_long_names, teardown),
	};

	return cmocka_run_group_tests_name("subscription", tests, nullptr, nullptr);
}
