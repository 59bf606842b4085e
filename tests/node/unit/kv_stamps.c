/* tags=tool:raft-node,tool:paxos-node,tier:quick */
/* lib/node/keys: stamped requests run at most once, and full sessions neither crash the state nor evict young sessions. */
#include "lib/base/json/wire.h"
#include "tests/node/unit/kv_lines.h"
#include "tests/node/unit/kv_rig.h"

#define VERSION_3 "[\"version\",3,7,0]"
#define ADD_WITH(fields) "{\"type\":\"txn\",\"txn\":[[\"add\",\"n\",1]]," fields "}"
#define ADD ADD_WITH("\"session\":\"s\",\"seq\":1,\"stamp\":100")
#define MOVING_ADD ADD_WITH("\"session\":\"s\",\"seq\":4,\"stamp\":100,\"needs\":[]")
#define ADDED(sum) "\"type\":\"txn_ok\",\"txn\":[[\"add\",\"n\",1," #sum "]]"
#define STALE(stamp) ERROR(13, "the session may have been forgotten: the outcome is unknown") ",\"stamp\":" #stamp

static void start(struct machine *m, const char *version)
{
	machine_init(m);
	apply(m, version);
}

static void forget_all_sessions(struct machine *m)
{
	apply_at(m, m->index + KV_SESSION_ENTRIES + 1, "{\"type\":\"noop\"}");
	assert_int_equal(kv_sessions(m->kv), 0);
}

static const char *apply_buf(struct machine *m, struct buf *body)
{
	buf_putc(body, '\0');
	apply(m, body->at);
	buf_release(body);
	return m->answer.at;
}

/* Sessions s0, s1, ... each read a value of this size `each` times. */
static void read_large(struct machine *m, int bytes, int sessions, int each)
{
	struct buf b = {};
	char body[100];

	buf_printf(&b, "{\"type\":\"write\",\"key\":\"big\",\"value\":\"%0*d\"}", bytes, 0);
	apply_buf(m, &b);
	for (int i = 0; i < sessions * each; i++)
		apply(m, form(body, sizeof(body), "{\"type\":\"read\",\"key\":\"big\",\"session\":\"s%d\",\"seq\":%d}",
			      i / each, i % each + 1));
}

static void move_page(struct machine *from, struct machine *to, const char *request)
{
	const char *reply = ask(from, request), *items = strchr(reply, '[');
	struct buf b = {};

	buf_printf(&b, "{\"type\":\"txn\",\"txn\":%.*s}", (int)(strrchr(reply, ']') + 1 - items), items);
	assert_true(1 + wire_depth((struct wire_text){ b.at, b.len }) <= WIRE_DEPTH_MAX);
	assert_non_null(strstr(apply_buf(to, &b), "txn_ok"));
}

static void move_sessions(struct machine *from, struct machine *to)
{
	move_page(from, to, "{\"type\":\"sessions\",\"limit\":2}");
}

/* Loads the rest of the snapshot that has begun. */
static void load_from(struct machine *copy, struct machine *m)
{
	struct buf lines = {};

	machine_init(copy);
	copy->index = m->index;
	while (kv_snapshot_next(m->kv, 1, &lines))
		;
	assert_true(load_lines(copy->kv, &lines));
	buf_release(&lines);
}

static void retry_after_a_forgotten_session_is_error_13_also_after_snapshots(void **state)
{
	struct machine m, first, second;

	(void)state;
	start(&m, VERSION_3);
	assert_string_equal(apply(&m, ADD), ADDED(1));
	kv_snapshot_begin(m.kv);
	load_from(&first, &m);
	forget_all_sessions(&first);
	kv_snapshot_begin(first.kv);
	load_from(&second, &first);
	assert_string_equal(apply(&second, ADD), STALE(100));
	assert_string_equal(apply(&second, ADD_WITH("\"session\":\"t\",\"seq\":1,\"stamp\":101")), ADDED(2));
	assert_string_equal(apply(&second, ADD_WITH("\"session\":\"u\",\"seq\":1")), ADDED(3));
	machine_release(&m);
	machine_release(&first);
	machine_release(&second);
}

static void late_copy_is_refused_when_its_session_was_started_again(void **state)
{
	struct machine m;

	(void)state;
	start(&m, VERSION_3);
	apply(&m, MOVING_ADD);
	forget_all_sessions(&m);
	assert_string_equal(apply(&m, ADD_WITH("\"session\":\"s\",\"seq\":5,\"stamp\":200,\"needs\":[]")), ADDED(2));
	assert_string_equal(apply(&m, MOVING_ADD), STALE(200));
	assert_string_equal(apply(&m, ADD_WITH("\"session\":\"s\",\"seq\":4,\"stamp\":100,\"needs\":[0]")), STALE(200));
	machine_release(&m);
}

static void request_is_not_refused_for_the_session_that_it_evicts(void **state)
{
	struct machine m;
	char body[100];

	(void)state;
	start(&m, VERSION_3);
	for (int i = 0; i < KV_SESSIONS_MAX; i++)
		apply(&m, form(body, sizeof(body),
			       "{\"type\":\"read\",\"key\":0,\"session\":\"s%d\",\"seq\":1,\"stamp\":200}", i));
	assert_string_equal(apply(&m, MOVING_ADD), ADDED(1));
	assert_string_equal(apply(&m, MOVING_ADD), ADDED(1));
	assert_string_equal(apply(&m, ADD_WITH("\"session\":\"t\",\"seq\":1,\"stamp\":100")), STALE(200));
	machine_release(&m);
}

static void stamps_are_ignored_before_version_3(void **state)
{
	struct machine m;

	(void)state;
	start(&m, KV_COMMAND_VERSION);
	apply(&m, ADD);
	forget_all_sessions(&m);
	assert_string_equal(apply(&m, ADD), ADDED(2));
	assert_int_equal(kv_stamp(m.kv), 0);
	machine_release(&m);
}

static void new_group_refuses_a_request_that_the_old_group_forgot_or_left_out(void **state)
{
	(void)state;
	for (int way = 0; way < 3; way++) {
		struct machine from, to;

		start(&from, VERSION_3);
		start(&to, VERSION_3);
		apply(&from, MOVING_ADD);
		if (way == 0)
			forget_all_sessions(&from);
		if (way == 1)
			read_large(&from, 1, KV_SESSIONS_TOLD_MAX, 1);
		move_sessions(&from, &to);
		if (way == 2) {
			assert_string_equal(apply(&to, MOVING_ADD), ADDED(1));
			forget_all_sessions(&to);
		}
		assert_string_equal(apply(&to, MOVING_ADD), STALE(100));
		machine_release(&from);
		machine_release(&to);
	}
}

static void default_page_of_sessions_fits_into_one_txn(void **state)
{
	struct machine from, to;

	(void)state;
	start(&from, VERSION_3);
	start(&to, VERSION_3);
	apply(&from, ADD);
	read_large(&from, 1, KV_TXN_OPS_3_MAX, 1);
	move_page(&from, &to, "{\"type\":\"sessions\"}");
	machine_release(&from);
	machine_release(&to);
}

static void large_reads_evict_no_session_while_a_snapshot_is_written(void **state)
{
	struct machine m, copy;
	uint64_t fingerprint;

	(void)state;
	start(&m, VERSION_3);
	apply(&m, ADD);
	read_large(&m, 1000000, 67, 1);
	fingerprint = kv_fingerprint(m.kv);
	kv_snapshot_begin(m.kv);
	apply(&m, "{\"type\":\"read\",\"key\":\"big\",\"session\":\"last\",\"seq\":1}");
	assert_int_equal(kv_sessions(m.kv), 69);
	assert_string_equal(apply(&m, ADD), ADDED(1));
	assert_non_null(strstr(apply(&m, "{\"type\":\"read\",\"key\":\"big\",\"session\":\"s0\",\"seq\":1}"),
			       "\"code\":13"));
	load_from(&copy, &m);
	assert_int_equal(kv_fingerprint(copy.kv), fingerprint);
	machine_release(&m);
	machine_release(&copy);
}

static void txn_that_imports_sessions_keeps_its_own_session(void **state)
{
	struct machine m;
	struct buf b = {};

	(void)state;
	start(&m, KV_COMMAND_VERSION);
	read_large(&m, 1048000, 4, KV_ANSWERS_KEPT);
	buf_puts(&b, "{\"type\":\"txn\",\"session\":\"a\",\"seq\":1,\"txn\":[");
	for (int i = 0; i < 4; i++)
		buf_printf(&b, "[\"session\",\"s%d\",1,[null]],", i);
	buf_printf(&b, "[\"session\",\"t\",1,[{\"type\":\"read_ok\",\"value\":\"%060000d\"}]]]}", 0);
	apply_buf(&m, &b);
	assert_non_null(strstr(apply(&m, ADD_WITH("\"session\":\"a\",\"seq\":1")), "[\"session\",\"t\""));
	machine_release(&m);
}

static void deeply_nested_answer_does_not_block_a_move(void **state)
{
	struct machine from, to;
	struct buf b = {};

	(void)state;
	start(&from, VERSION_3);
	start(&to, VERSION_3);
	buf_puts(&b, "{\"type\":\"write\",\"key\":1,\"value\":");
	for (int i = 0; i < 2 * 95; i++)
		buf_putc(&b, i < 95 ? '[' : ']');
	buf_putc(&b, '}');
	apply_buf(&from, &b);
	apply(&from, "{\"type\":\"read\",\"key\":1,\"session\":\"s\",\"seq\":1}");
	move_sessions(&from, &to);
	machine_release(&from);
	machine_release(&to);
}

static void txn_whose_reply_would_exceed_a_line_is_refused(void **state)
{
	struct machine m;
	struct buf b = {};

	(void)state;
	start(&m, VERSION_3);
	read_large(&m, 3 << 20, 0, 0);
	buf_printf(&b, "{\"type\":\"txn\",\"txn\":[[\"d\",1],[\"r\",\"big\",null],[\"w\",2,\"%0*d\"]]}", 11 << 20, 0);
	assert_string_equal(apply_buf(&m, &b), ERROR(14, "the answer would be too long"));
	machine_release(&m);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(retry_after_a_forgotten_session_is_error_13_also_after_snapshots),
		cmocka_unit_test(late_copy_is_refused_when_its_session_was_started_again),
		cmocka_unit_test(request_is_not_refused_for_the_session_that_it_evicts),
		cmocka_unit_test(stamps_are_ignored_before_version_3),
		cmocka_unit_test(new_group_refuses_a_request_that_the_old_group_forgot_or_left_out),
		cmocka_unit_test(default_page_of_sessions_fits_into_one_txn),
		cmocka_unit_test(large_reads_evict_no_session_while_a_snapshot_is_written),
		cmocka_unit_test(txn_that_imports_sessions_keeps_its_own_session),
		cmocka_unit_test(deeply_nested_answer_does_not_block_a_move),
		cmocka_unit_test(txn_whose_reply_would_exceed_a_line_is_refused),
	};

	return cmocka_run_group_tests(tests, nullptr, nullptr);
}
