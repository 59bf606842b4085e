/* tags=tool:raft-node,tool:paxos-node,tier:quick */
/* Each row of the table of requests agrees with its handler, and reaches the node, salvage and the listeners. */
#include "cmd/netfault/rights/access.h"
#include "lib/node/keys/request.h"
#include "lib/node/salvage/job.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <cmocka.h>

enum { BODY_BYTES = 128 };

static struct wire_text body_of(char body[BODY_BYTES], enum request_id id, const char *fields)
{
	snprintf(body, BODY_BYTES, "{\"type\":\"%s\"%s}", request_rows[id].type.p, fields);
	return wire_text_of(body);
}

static void a_type_finds_its_row_with_or_without_escapes(void **state)
{
	(void)state;
	for (enum request_id id = 0; id != REQUEST_UNKNOWN; id++) {
		const char *type = request_rows[id].type.p;
		char escaped[BODY_BYTES];

		snprintf(escaped, sizeof(escaped), "\"\\u%04x%s\"", (unsigned)*type, type + 1);
		assert_int_equal(request_id_of(wire_text_of(type)), id);
		assert_int_equal(request_id_of_value(&(struct wire_value){ WIRE_STRING, wire_text_of(escaped), true }), id);
	}
	assert_int_equal(request_id_of(wire_text_of("writ")), REQUEST_UNKNOWN);
	assert_int_equal(request_id_of_value(&(struct wire_value){ .kind = WIRE_ABSENT }), REQUEST_UNKNOWN);
}

static void a_handler_has_the_functions_that_its_row_needs(void **state)
{
	(void)state;
	for (enum request_id id = 0; id != REQUEST_UNKNOWN; id++) {
		const struct request_row *row = &request_rows[id];
		const struct request_handler *handler = request_handlers[id];

		if (!row->is_of_store)
			continue;
		if (request_row_writes(row) != (handler->apply != nullptr))
			fail_msg("'%s' needs `apply` exactly if its row writes or removes", row->type.p);
		if (row->effect == EFFECT_READS && !handler->read)
			fail_msg("'%s' needs `read`", row->type.p);
		if (handler->grows && row->effect != EFFECT_WRITES)
			fail_msg("`grows` of '%s' is never called", row->type.p);
	}
}

static void a_logged_request_needs_the_version_of_its_row(void **state)
{
	(void)state;
	for (enum request_id id = 0; id != REQUEST_UNKNOWN; id++) {
		const struct request_row *row = &request_rows[id];
		char buffer[BODY_BYTES];
		struct wire_text body = body_of(buffer, id, ",\"session\":\"s\",\"seq\":1");
		const char *error;
		struct kv_class class = kv_classify(row->type.p, row->type.len, body.p, body.len, &error);

		if (row->is_of_store && row->sender != SENDER_LEADER)
			assert_int_equal(class.version, row->version);
		else
			assert_int_equal(class.kind, KV_UNKNOWN);
	}
}

static bool is_from_client(enum request_id id)
{
	char buffer[BODY_BYTES];

	return salvage_is_from_client(body_of(buffer, id, ""));
}

static void salvage_tells_the_entries_of_clients_from_those_of_the_leader(void **state)
{
	(void)state;
	assert_true(is_from_client(REQUEST_write));
	assert_true(is_from_client(REQUEST_release));
	assert_true(is_from_client(REQUEST_read));
	assert_true(is_from_client(REQUEST_apply));
	assert_false(is_from_client(REQUEST_expire));
	assert_false(is_from_client(REQUEST_tick));
	assert_false(salvage_is_from_client(wire_text_of("{\"type\":\"lock\"}")));
}

static void only_a_request_for_one_key_counts_as_such(void **state)
{
	static const enum request_id single[] = { REQUEST_write, REQUEST_read, REQUEST_cas, REQUEST_delete };
	static const enum request_id others[] = {
		REQUEST_txn, REQUEST_mget, REQUEST_list, REQUEST_lease, REQUEST_watch, REQUEST_propose, REQUEST_status, REQUEST_UNKNOWN,
	};

	(void)state;
	for (size_t i = 0; i < sizeof(single) / sizeof(*single); i++)
		assert_true(request_row_has_single_key(&request_rows[single[i]]));
	for (size_t i = 0; i < sizeof(others) / sizeof(*others); i++)
		assert_false(request_row_has_single_key(&request_rows[others[i]]));
}

static void the_listeners_know_each_request_of_an_administrator(void **state)
{
	(void)state;
	for (enum request_id id = 0; id != REQUEST_UNKNOWN; id++)
		assert_int_equal(access_type(request_rows[id].type) == ACCESS_CHANGE, request_rows[id].sender == SENDER_ADMIN);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_type_finds_its_row_with_or_without_escapes),
		cmocka_unit_test(a_handler_has_the_functions_that_its_row_needs),
		cmocka_unit_test(a_logged_request_needs_the_version_of_its_row),
		cmocka_unit_test(salvage_tells_the_entries_of_clients_from_those_of_the_leader),
		cmocka_unit_test(only_a_request_for_one_key_counts_as_such),
		cmocka_unit_test(the_listeners_know_each_request_of_an_administrator),
	};

	return cmocka_run_group_tests(tests, nullptr, nullptr);
}
