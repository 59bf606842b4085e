/* tags=tool:raft-node,tool:paxos-node,tier:quick */
/* lib/node/keys: transactions and their conditions, by tables. */
#include "tests/node/unit/kv_rig.h"

static void a_txn_sees_its_own_writes_and_is_done_whole(void **state)
{
	static const struct step steps[] = {
		{ "{\"type\":\"txn\",\"txn\":[]}", "\"type\":\"txn_ok\",\"txn\":[]" },
		{ "{\"type\":\"txn\",\"txn\":[[\"r\",1,null]]}", "\"type\":\"txn_ok\",\"txn\":[[\"r\",1,null]]" },
		{ "{\"type\":\"txn\",\"txn\":[[\"r\",1,null],[\"append\",1,5],[\"r\",1,null],[\"append\", 1 ,6],[\"r\",1,null],[\"w\",\"x\",true]]}",
		  "\"type\":\"txn_ok\",\"txn\":[[\"r\",1,null],[\"append\",1,5],[\"r\",1,[5]],[\"append\", 1 ,6],[\"r\",1,[5,6]],[\"w\",\"x\",true]]" },
		{ "{\"type\":\"txn\",\"txn\":[[\"r\",1,null],[\"r\",\"\\u0078\",null],[\"r\",2,null]]}",
		  "\"type\":\"txn_ok\",\"txn\":[[\"r\",1,[5,6]],[\"r\",\"\\u0078\",true],[\"r\",2,null]]" },
		{ "{\"type\":\"txn\",\"txn\":[[\"append\",1,[]],[\"w\",2,1],[\"w\",2,2],[\"w\",1,[ ]],[\"append\",1,{}],[\"r\",1,null]]}",
		  "\"type\":\"txn_ok\",\"txn\":[[\"append\",1,[]],[\"w\",2,1],[\"w\",2,2],[\"w\",1,[ ]],[\"append\",1,{}],[\"r\",1,[{}]]]" },
		{ "{\"type\":\"txn\",\"txn\":[[\"append\",1,7],[\"append\",2,8]]}", ERROR(14, "append to a value that is no list") },
		{ "{\"type\":\"txn\",\"txn\":[[\"r\",1,null],[\"r\",2,null]]}", "\"type\":\"txn_ok\",\"txn\":[[\"r\",1,[{}]],[\"r\",2,2]]" },
		{ "{\"type\":\"txn\",\"txn\":[[\"append\",2,8]],\"session\":\"s\",\"seq\":1}", ERROR(14, "append to a value that is no list") },
		{ "{\"type\":\"write\",\"key\":2,\"value\":[1, 2 ] }", WRITE_OK },
		{ "{\"type\":\"txn\",\"txn\":[[\"append\",2,8]],\"session\":\"s\",\"seq\":1}", ERROR(14, "append to a value that is no list") },
		{ "{\"type\":\"txn\",\"txn\":[[\"append\",2,3],[\"w\",3,[]],[\"append\",3,\"]\"],[\"append\",3,\"[\"]]}",
		  "\"type\":\"txn_ok\",\"txn\":[[\"append\",2,3],[\"w\",3,[]],[\"append\",3,\"]\"],[\"append\",3,\"[\"]]" },
		{ "{\"type\":\"read\",\"key\":2}", "\"type\":\"read_ok\",\"value\":[1, 2,3]" },
		{ "{\"type\":\"read\",\"key\":3}", "\"type\":\"read_ok\",\"value\":[\"]\",\"[\"]" },
	};

	(void)state;
	PLAY(steps);
}

#define TXN_OK "\"type\":\"txn_ok\""

static void a_txn_too_long_to_answer_or_to_store_changes_nothing(void **state)
{
	struct buf body = {};
	struct machine m;
	uint64_t fingerprint;

	(void)state;
	machine_init(&m);
	buf_printf(&body, "{\"type\":\"write\",\"key\":\"x\",\"value\":[\"%0*u\"]}", 8 << 20, 0);
	buf_putc(&body, '\0');
	assert_string_equal(apply(&m, body.at), WRITE_OK);
	assert_string_equal(apply(&m, "{\"type\":\"txn\",\"txn\":[[\"w\",\"y\",1],[\"r\",\"x\",null],[\"r\",\"x\",null]]}"),
			    ERROR(14, "the answer would be too long"));
	assert_string_equal(ask(&m, "{\"type\":\"txn\",\"txn\":[[\"r\",\"x\",null],[\"r\",\"x\",null]]}"),
			    ERROR(14, "the answer would be too long"));
	body.len = 0;
	buf_printf(&body, "{\"type\":\"txn\",\"txn\":[[\"w\",\"y\",1],[\"append\",\"x\",\"%0*u\"]]}", 2 << 20, 0);
	buf_putc(&body, '\0');
	assert_memory_equal(apply(&m, body.at), TXN_OK, sizeof(TXN_OK) - 1);
	fingerprint = kv_fingerprint(m.kv);
	assert_string_equal(apply(&m, body.at), ERROR(14, "append to a list that would be too long"));
	assert_int_equal(kv_fingerprint(m.kv), fingerprint);
	/* As in release 0.1.0, what was sent counts, unless that one could not do it. */
	body.len = 0;
	buf_printf(&body, "{\"type\":\"txn\",\"txn\":[[\"w\",\"z\",\"%0*u\"],[\"w\",\"y\",7]]}", 5 << 20, 0);
	buf_putc(&body, '\0');
	assert_string_equal(apply(&m, body.at), ERROR(14, "the answer would be too long"));
	body.len = 0;
	buf_printf(&body, "{\"type\":\"txn\",\"txn\":[[\"w\",\"z\",\"%0*u\"],[\"d\",\"y\"]]}", 5 << 20, 0);
	buf_putc(&body, '\0');
	assert_memory_equal(apply(&m, body.at), TXN_OK, sizeof(TXN_OK) - 1);
	assert_string_equal(apply(&m, "{\"type\":\"txn\",\"txn\":[[\"d\",\"y\"],[\"r\",\"z\",null]]}"),
			    ERROR(14, "the answer would be too long"));
	buf_release(&body);
	machine_release(&m);
}

#define TXN(ops) "{\"type\":\"txn\",\"txn\":[" ops "]}"
#define DONE(ops) "\"type\":\"txn_ok\",\"txn\":[" ops "]"
#define FAILED(text, rest) "\"type\":\"error\",\"code\":22,\"text\":\"" text "\"," rest

static void a_txn_deletes_and_counts(void **state)
{
	static const struct step steps[] = {
		{ TXN("[\"add\",\"n\",5],[\"add\",\"n\",-7],[\"r\",\"n\",null]"),
		  DONE("[\"add\",\"n\",5,5],[\"add\",\"n\",-7,-2],[\"r\",\"n\",-2]") },
		{ TXN("[ \"add\" , \"n\" , 3 ]"), DONE("[\"add\",\"n\",3,1]") },
		{ TXN("[\"add\",\"n\",9007199254740991],[\"r\",\"n\",null]"),
		  DONE("[\"add\",\"n\",9007199254740991,9007199254740992],[\"r\",\"n\",9007199254740992]") },
		{ TXN("[\"w\",\"m\",1],[\"add\",\"n\",1]"), ERROR(14, "add to a sum beyond 2^53") },
		{ "{\"type\":\"read\",\"key\":\"m\"}", NO_KEY },
		{ TXN("[\"w\",\"m\",1.0],[\"add\",\"m\",1]"), ERROR(14, "add to a value that is no whole number of at most 2^53") },
		{ TXN("[\"append\",\"m\",1],[\"add\",\"m\",1]"), ERROR(14, "add to a value that is no whole number of at most 2^53") },
		{ TXN("[\"w\",\"m\",-9007199254740992],[\"add\",\"m\",-1]"), ERROR(14, "add to a sum beyond 2^53") },
		{ TXN("[\"w\",\"m\",-0],[\"add\",\"m\",0]"), DONE("[\"w\",\"m\",-0],[\"add\",\"m\",0,0]") },
		{ TXN("[\"d\",\"m\"],[\"r\",\"m\",null],[\"append\",\"m\",1],[\"d\",\"n\"],[\"d\",\"none\"]"),
		  DONE("[\"d\",\"m\"],[\"r\",\"m\",null],[\"append\",\"m\",1],[\"d\",\"n\"],[\"d\",\"none\"]") },
		{ "{\"type\":\"list\"}", "\"type\":\"list_ok\",\"items\":[[\"m\",[1]]],\"more\":false" },
		{ TXN("[\"w\",\"new\",1],[\"d\",\"new\"],[\"d\",\"m\"]"), DONE("[\"w\",\"new\",1],[\"d\",\"new\"],[\"d\",\"m\"]") },
		{ "{\"type\":\"list\"}", "\"type\":\"list_ok\",\"items\":[],\"more\":false" },
	};

	(void)state;
	PLAY(steps);
}

static void a_condition_that_fails_says_what_is_there_and_nothing_happens(void **state)
{
	static const struct step steps[] = {
		{ TXN("[\"missing\",\"x\"],[\"w\",\"x\",2]"), DONE("[\"missing\",\"x\"],[\"w\",\"x\",2]") },
		{ TXN("[\"w\",\"y\",1],[\"is\",\"x\",1]"),
		  FAILED("[\\\"is\\\",\\\"x\\\",1]: found 2", "\"operation\":1,\"found\":2,\"index\":1") },
		{ TXN("[\"is\",\"y\",1]"), FAILED("[\\\"is\\\",\\\"y\\\",1]: the key does not exist", "\"operation\":0") },
		{ TXN("[\"unchanged\",\"y\",1]"),
		  FAILED("[\\\"unchanged\\\",\\\"y\\\",1]: the key does not exist", "\"operation\":0") },
		{ TXN("[\"missing\",\"x\"]"),
		  FAILED("[\\\"missing\\\",\\\"x\\\"]: found 2", "\"operation\":0,\"found\":2,\"index\":1") },
		{ "{\"type\":\"read\",\"key\":\"x\",\"index\":true}", "\"type\":\"read_ok\",\"value\":2,\"index\":1" },
		{ "{\"type\":\"read\",\"key\":\"x\",\"index\":false}", "\"type\":\"read_ok\",\"value\":2" },
		{ TXN("[\"unchanged\",\"x\",1],[\"w\",\"x\",{\"a\":[1.0],\"b\":2}]"),
		  DONE("[\"unchanged\",\"x\",1],[\"w\",\"x\",{\"a\":[1.0],\"b\":2}]") },
		{ TXN("[\"unchanged\",\"x\",2]"), FAILED("[\\\"unchanged\\\",\\\"x\\\",2]: changed at 3",
		  "\"operation\":0,\"found\":{\"a\":[1.0],\"b\":2},\"index\":3") },
		{ TXN("[\"is\",\"\\u0078\",{\"b\":2,\"a\":[1e0]}],[\"r\",\"x\",null]"),
		  DONE("[\"is\",\"\\u0078\",{\"b\":2,\"a\":[1e0]}],[\"r\",\"x\",{\"a\":[1.0],\"b\":2}]") },
		{ TXN("[\"w\",\"x\",1],[\"unchanged\",\"x\",9]"),
		  FAILED("[\\\"unchanged\\\",\\\"x\\\",9]: changed at 4", "\"operation\":1,\"found\":1,\"index\":4") },
		{ TXN("[\"w\",\"l\",[1]],[\"append\",\"l\",2],[\"is\",\"l\",[ 1,2 ]],[\"d\",\"l\"],[\"missing\",\"l\"]"),
		  DONE("[\"w\",\"l\",[1]],[\"append\",\"l\",2],[\"is\",\"l\",[ 1,2 ]],[\"d\",\"l\"],[\"missing\",\"l\"]") },
		{ TXN("[\"d\",\"x\"],[\"is\",\"x\",\"0123456789012345678901234567890123456789\"]"),
		  FAILED("[\\\"is\\\",\\\"x\\\",\\\"01234567890123456789012345678...: the key does not exist", "\"operation\":1") },
	};

	(void)state;
	PLAY(steps);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_txn_sees_its_own_writes_and_is_done_whole),
		cmocka_unit_test(a_txn_too_long_to_answer_or_to_store_changes_nothing),
		cmocka_unit_test(a_txn_deletes_and_counts),
		cmocka_unit_test(a_condition_that_fails_says_what_is_there_and_nothing_happens),
	};

	return cmocka_run_group_tests(tests, nullptr, nullptr);
}
