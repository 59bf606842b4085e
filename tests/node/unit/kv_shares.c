/* tags=tool:raft-node,tool:paxos-node,tier:quick,sanitized-long */
/* lib/node/keys: the clients' shares of the leases, the sessions and their replies in version 6. */
#include "lib/core/kit/splitmix.h"
#include "cmd/netfault/rights/scope.h"
#include "lib/node/keys/shares.h"
#include "tests/node/unit/kv_rig.h"
#include "tests/node/unit/kv_lines.h"

#define MARK_6 "[\"version\",6]"
#define NO_SHARE ERROR(14, "there are too many leases: this client has used up its share")
#define NO_LEASES ERROR(14, "there are too many leases: the limit is 65536")
#define SHOP_ID UINT64_C(544293353000483)

enum { LARGE_BYTES = 200000, BODY_BYTES = 256 };

static const char *const clients[] = { "@a/", "@b/", "", "@c/", "@ab/" };

/* The key "large" has a value of LARGE_BYTES, and "small" one of 2000. */
static void start(struct machine *m, unsigned version)
{
	static char body[LARGE_BYTES + BODY_BYTES];

	machine_init(m);
	apply(m, form(body, sizeof(body), "[\"version\",%u,7,0]", version));
	apply(m, form(body, sizeof(body), "{\"type\":\"write\",\"key\":\"large\",\"value\":\"%0*d\"}", LARGE_BYTES, 0));
	apply(m, form(body, sizeof(body), "{\"type\":\"write\",\"key\":\"small\",\"value\":\"%0*d\"}", 2000, 0));
}

static bool is_ok(const char *reply)
{
	return strncmp(reply, "\"type\":\"error\"", strlen("\"type\":\"error\"")) != 0;
}

/* Returns a replica that has another hash seed, and starts from a snapshot. */
static struct machine replica_of(struct machine *m)
{
	struct machine replica = { .kv = kv_new(m->index), .index = m->index };
	struct buf lines = {};

	for (kv_snapshot_begin(m->kv); kv_snapshot_next(m->kv, 1 << 20, &lines); lines.len = 0)
		assert_true(load_lines(replica.kv, &lines));
	kv_loaded(replica.kv, m->index);
	buf_release(&lines);
	assert_int_equal(kv_fingerprint(replica.kv), kv_fingerprint(m->kv));
	return replica;
}

/* --- Names and heaps --- */

static void the_private_names_of_a_client_have_one_id(void **state)
{
	static const char *const unnamed[] = { "", "x", "a/b", "@", "@shop", "@0123456789abcdef0123456g~x" };
	struct buf out = {};
	struct scope scope;
	char name[64];

	(void)state;
	scope_init(&scope, "shop");
	for (int len = 2; len < 64; len++) {
		struct wire_text prefix;

		out.len = 0;
		scope_put(&scope, &out, wire_text_of(form(name, sizeof(name), "/%0*d", len - 1, len)), SCOPE_SESSION);
		prefix = client_prefix((struct wire_text){ out.at + 1, out.len - 2 });
		assert_true(wire_text_is(prefix, len <= 58 ? "@shop/" : form(name, sizeof(name), "@%s", scope.client_hash.digits)));
		assert_int_equal(client_id_of((struct wire_text){ out.at + 1, out.len - 2 }), SHOP_ID);
	}
	for (size_t i = 0; i < COUNT(unnamed); i++)
		assert_int_equal(client_id_of(wire_text_of(unnamed[i])), CLIENT_UNNAMED);
	scope_release(&scope);
	buf_release(&out);
}

/* Returns the start of a hashed name of the client. */
static const char *hashed_prefix(const char *client)
{
	static char prefix[32];
	struct scope scope;

	scope_init(&scope, client);
	form(prefix, sizeof(prefix), "@%s0123456789ab~", scope.client_hash.digits);
	scope_release(&scope);
	return prefix;
}

static void both_forms_of_a_name_have_the_same_id_for_many_clients(void **state)
{
	char client[128], name[BODY_BYTES];

	(void)state;
	for (int i = 0; i < 2000; i++) {
		form(client, sizeof(client), "%0*d", 1 + i % 500 / 8, i % 500);
		assert_int_equal(client_id_of(wire_text_of(form(name, sizeof(name), "@%s/x", client))),
				 client_id_of(wire_text_of(hashed_prefix(client))));
	}
}

static void the_largest_share_is_the_first_by_amount_and_then_by_client(void **state)
{
	struct shares shares;
	uint64_t seed = 1;

	(void)state;
	shares_init(&shares, (const uint8_t[16]){});
	for (int step = 0; step < 20000; step++) {
		uint64_t dice = splitmix_next(&seed);
		enum share_measure measure = (dice >> 8) % SHARE_MEASURES;
		struct share *share = shares_open(&shares, dice % 23);

		if ((dice >> 16) % 5)
			shares_add(&shares, share, measure, (int64_t)(dice >> 32 & 3) - (int64_t)share->amount[measure]);
		else
			shares_close(&shares, share);
		for (size_t i = 0; i < shares.count; i++) {
			const struct share *other = shares_at(&shares, i), *largest = shares_largest(&shares, measure);

			assert_true(other->amount[measure] < largest->amount[measure] ||
				    (other->amount[measure] == largest->amount[measure] && largest->client <= other->client));
		}
	}
	shares_release(&shares);
}

/* --- Leases --- */

static const char *lease(struct machine *m, const char *client, uint64_t number)
{
	char body[BODY_BYTES];

	return apply(m, form(body, sizeof(body), "{\"type\":\"lease\",\"lease\":\"%s%ju\",\"ttl\":1000}", client, (uintmax_t)number));
}

/* Returns how many leases the client gets. */
static uint64_t leak(struct machine *m, const char *client)
{
	uint64_t count = 0;

	while (is_ok(lease(m, client, count)))
		count++;
	return count;
}

static void a_lone_client_gets_all_leases_and_each_further_one_half_of_the_rest(void **state)
{
	struct machine m, replica;

	(void)state;
	start(&m, 6);
	for (size_t i = 0; i < COUNT(clients); i++) {
		assert_int_equal(leak(&m, clients[i]), KV_LEASES_MAX >> i);
		assert_string_equal(m.answer.at, i ? NO_SHARE : NO_LEASES);
		assert_int_equal(kv_lease_shortage(m.kv).clients, i + 1);
		assert_int_equal(kv_lease_shortage(m.kv).refuses_unnamed, i >= 2);
		assert_false(kv_lease_shortage(m.kv).refuses_all);
	}
	assert_true(wire_text_is(kv_largest_lease_holder(m.kv), "@a/"));
	replica = replica_of(&m);
	assert_string_equal(lease(&replica, "@b/", KV_LEASES_MAX), NO_SHARE);
	assert_true(is_ok(lease(&replica, "@a/", 0)));
	assert_true(is_ok(lease(&replica, "@new/", 0)));
	machine_release(&replica);
	machine_release(&m);
}

static void hashed_names_give_a_client_no_second_share_of_leases(void **state)
{
	struct machine m;

	(void)state;
	start(&m, 6);
	assert_true(is_ok(lease(&m, hashed_prefix("a"), 0)));
	assert_int_equal(leak(&m, "@a/"), KV_LEASES_MAX - 1);
	assert_string_equal(lease(&m, hashed_prefix("a"), 1), NO_LEASES);
	assert_true(wire_text_is(kv_largest_lease_holder(m.kv), "@a/"));
	machine_release(&m);
}

static void the_leases_are_one_total_until_the_mark_of_version_6(void **state)
{
	struct machine m;

	(void)state;
	start(&m, 5);
	assert_int_equal(leak(&m, ""), KV_LEASES_MAX);
	assert_string_equal(lease(&m, "@b/", 0), NO_LEASES);
	assert_true(kv_lease_shortage(m.kv).refuses_all);
	apply(&m, MARK_6);
	assert_string_equal(lease(&m, "", KV_LEASES_MAX), NO_LEASES);
	apply(&m, "{\"type\":\"release\",\"lease\":\"0\"}");
	assert_int_equal(kv_lease_shortage(m.kv).clients, 0);
	assert_true(is_ok(lease(&m, "", 0)));
	assert_true(is_ok(lease(&m, "@b/", 0)));
	machine_release(&m);
}

/* --- Sessions --- */

static const char *read_body(char body[static BODY_BYTES], const char *client, uint64_t session, const char *key, uint64_t stamp)
{
	return form(body, BODY_BYTES, "{\"type\":\"read\",\"key\":\"%s\",\"session\":\"%s%ju\",\"seq\":1,\"stamp\":%ju}", key, client,
		    (uintmax_t)session, (uintmax_t)stamp);
}

static const char *read_in_session(struct machine *m, const char *client, uint64_t session, const char *key, uint64_t stamp)
{
	char body[BODY_BYTES];

	return apply(m, read_body(body, client, session, key, stamp));
}

/* The key does not exist, so only a stored reply is a success. */
static bool has_reply(struct machine *m, const char *client, uint64_t session)
{
	return is_ok(read_in_session(m, client, session, "none", 1));
}

static void flood(struct machine *m, const char *client, uint64_t count, const char *key)
{
	while (count--)
		read_in_session(m, client, m->index, key, m->index);
}

static void a_flood_evicts_sessions_and_replies_of_others_only_before_version_6(void **state)
{
	(void)state;
	for (unsigned round = 0; round < 4; round++) {
		bool is_divided = round & 1, has_large_replies = round & 2;
		struct machine m;

		start(&m, 5);
		read_in_session(&m, "@b/", 1, "small", 1);
		if (is_divided)
			apply(&m, MARK_6);
		flood(&m, "@a/", has_large_replies ? 400 : KV_SESSIONS_MAX + 9, has_large_replies ? "large" : "none");
		assert_int_equal(kv_sessions(m.kv), has_large_replies ? 401 : KV_SESSIONS_MAX);
		assert_int_equal(has_reply(&m, "@b/", 1), is_divided);
		machine_release(&m);
	}
}

static void an_eviction_makes_only_the_requests_of_its_client_stale(void **state)
{
	struct machine m, replica;

	(void)state;
	start(&m, 6);
	read_in_session(&m, "@a/", 0, "small", 1000000);
	flood(&m, "@a/", KV_SESSIONS_MAX, "none");
	replica = replica_of(&m);
	assert_non_null(strstr(read_in_session(&replica, "@a/", 0, "small", 1000000), "may have been forgotten"));
	assert_true(is_ok(read_in_session(&replica, "@b/", 0, "small", 1)));
	assert_non_null(strstr(ask(&replica, "{\"type\":\"sessions\",\"limit\":1}"), "\"forgotten\":1000000,"));
	/* The stamp outlives the share. */
	apply(&replica, "{\"type\":\"drop_replies\",\"largest\":true,\"sessions\":0}");
	assert_int_equal(kv_sessions(replica.kv), 0);
	assert_non_null(strstr(read_in_session(&replica, "@a/", 0, "small", 1000000), "may have been forgotten"));
	machine_release(&replica);
	machine_release(&m);
}

/* As in version 5.  With two shares, the flood would evict the sessions that are newer than the hashed one. */
static void a_lone_client_loses_its_oldest_session_whatever_its_name(void **state)
{
	struct machine m;

	(void)state;
	start(&m, 6);
	read_in_session(&m, hashed_prefix("a"), 0, "small", 1);
	read_in_session(&m, "@a/", 0, "small", 2);
	flood(&m, "@a/", KV_SESSIONS_MAX - 1, "none");
	assert_true(has_reply(&m, "@a/", 0));
	assert_non_null(strstr(read_in_session(&m, hashed_prefix("a"), 0, "small", 1), "may have been forgotten"));
	machine_release(&m);
}

static void the_entries_of_a_busy_client_do_not_expire_a_session(void **state)
{
	struct machine m;

	(void)state;
	start(&m, 6);
	read_in_session(&m, "@b/", 1, "small", 1);
	m.index += KV_SESSION_ENTRIES_6 - 1;
	assert_true(has_reply(&m, "@b/", 1));
	m.index += KV_SESSION_ENTRIES_6;
	assert_false(has_reply(&m, "@b/", 1));
	machine_release(&m);
}

static void a_full_disk_costs_the_largest_share_first(void **state)
{
	struct buf command = {};
	struct machine m;

	(void)state;
	start(&m, 6);
	read_in_session(&m, "@b/", 1, "small", 1);
	/* Without a stamp, this session is not guarded, so it stays the oldest of its client. */
	read_in_session(&m, "@a/", 0, "none", 0);
	flood(&m, "@a/", 10, "large");
	flood(&m, "@a/", 5000, "none");
	while (kv_droppable_bytes(m.kv) > 50000) {
		command.len = 0;
		kv_drop_replies_prepare(m.kv, &command);
		buf_putc(&command, '\0');
		apply(&m, command.at);
	}
	assert_true(has_reply(&m, "@b/", 1));
	buf_release(&command);
	machine_release(&m);
}

/* A session stores no text for write_ok, but the reply takes room in a snapshot. */
static void a_full_disk_costs_many_short_replies_before_one_text_of_another_client(void **state)
{
	struct machine m, replica;
	char body[BODY_BYTES];

	(void)state;
	start(&m, 6);
	read_in_session(&m, "@b/", 1, "small", 1);
	for (int i = 0; i < 8000; i++)
		apply(&m, form(body, sizeof(body), "{\"type\":\"write\",\"key\":1,\"value\":1,\"session\":\"@%c/%d\",\"seq\":%d}",
			       "ac"[i / 20 % 2], i / 20, 1 + i % 20));
	replica = replica_of(&m);
	for (int keep = 60000; keep >= 0; keep -= 20000) {
		assert_true(has_reply(&m, "@b/", 1) && has_reply(&replica, "@b/", 1));
		apply(&m, form(body, sizeof(body), "{\"type\":\"drop_replies\",\"largest\":true,\"keep\":%d}", keep));
		apply(&replica, body);
		assert_int_equal(kv_fingerprint(replica.kv), kv_fingerprint(m.kv));
	}
	assert_false(has_reply(&m, "@b/", 1));
	machine_release(&replica);
	machine_release(&m);
}

static void a_snapshot_with_an_invalid_share_is_refused(void **state)
{
	static const char *const lines[] = {
		"{\"client\":0,\"forgotten\":7}", "{\"client\":281474976710656,\"forgotten\":5}",
		"{\"client\":281474976710656,\"forgotten\":10}",
		"{\"client\":1,\"forgotten\":7}", "{\"client\":281474976710656}",
	};
	char line[BODY_BYTES];

	(void)state;
	for (unsigned version = 5; version <= 6; version++) {
		struct kv *kv = kv_new(1);

		form(line, sizeof(line), "{\"version\":%u,\"offset\":0,\"jumped\":0,\"clock\":0,\"tick\":0,\"floor\":0}", version);
		assert_true(kv_snapshot_load(kv, line, strlen(line)));
		form(line, sizeof(line), "{\"forgotten\":5,\"stamp\":9}");
		assert_true(kv_snapshot_load(kv, line, strlen(line)));
		assert_int_equal(kv_snapshot_load(kv, lines[0], strlen(lines[0])), version == 6);
		for (size_t i = 0; i < COUNT(lines); i++)
			assert_false(kv_snapshot_load(kv, lines[i], strlen(lines[i])));
		kv_free(kv);
	}
}

/* Mostly a new session.  Otherwise a retry, a large reply, or sessions from another group, in descending order. */
static const char *draw_flood(char body[static BODY_BYTES], uint64_t *seed, size_t flooders, uint64_t index)
{
	uint64_t dice = splitmix_next(seed), kind = dice >> 32 & 255;
	const char *client = clients[dice % 7 % flooders];

	if (kind == 0)
		return form(body, BODY_BYTES, "{\"type\":\"txn\",\"txn\":[[\"session\",\"%sz%ju\",1,[null]],[\"session\",\"%s%ju\",1,[null]]]}",
			    client, (uintmax_t)index, client, (uintmax_t)index);
	return read_body(body, client, kind < 20 ? index - (dice >> 48) % index : index, kind > 253 ? "large" : "none", index);
}

static void a_modest_client_loses_nothing_to_several_floods_and_replicas_stay_equal(void **state)
{
	enum { STEPS = 90000, MODEST_EVERY = 100, SNAPSHOT_STEP = 80000 };
	char body[BODY_BYTES];

	(void)state;
	for (uint64_t seed = 2; seed <= 3; seed++) {
		struct machine m, replica = {};
		uint64_t dice = seed;

		start(&m, 5);
		for (uint64_t step = 0; step < STEPS; step++) {
			if (step == 1000 * seed)
				apply(&m, MARK_6);
			if (step == SNAPSHOT_STEP)
				replica = replica_of(&m);
			if (step % MODEST_EVERY)
				draw_flood(body, &dice, seed, m.index);
			else
				read_body(body, "@modest/", step, "small", 1);
			apply(&m, body);
			if (replica.kv)
				assert_string_equal(apply(&replica, body), m.answer.at);
		}
		assert_int_equal(kv_sessions(m.kv), KV_SESSIONS_MAX);
		assert_int_equal(kv_fingerprint(replica.kv), kv_fingerprint(m.kv));
		for (uint64_t step = 0; step < STEPS; step += MODEST_EVERY)
			assert_true(has_reply(&replica, "@modest/", step));
		machine_release(&replica);
		machine_release(&m);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_private_names_of_a_client_have_one_id),
		cmocka_unit_test(both_forms_of_a_name_have_the_same_id_for_many_clients),
		cmocka_unit_test(the_largest_share_is_the_first_by_amount_and_then_by_client),
		cmocka_unit_test(a_lone_client_gets_all_leases_and_each_further_one_half_of_the_rest),
		cmocka_unit_test(hashed_names_give_a_client_no_second_share_of_leases),
		cmocka_unit_test(the_leases_are_one_total_until_the_mark_of_version_6),
		cmocka_unit_test(a_flood_evicts_sessions_and_replies_of_others_only_before_version_6),
		cmocka_unit_test(an_eviction_makes_only_the_requests_of_its_client_stale),
		cmocka_unit_test(a_lone_client_loses_its_oldest_session_whatever_its_name),
		cmocka_unit_test(the_entries_of_a_busy_client_do_not_expire_a_session),
		cmocka_unit_test(a_full_disk_costs_the_largest_share_first),
		cmocka_unit_test(a_full_disk_costs_many_short_replies_before_one_text_of_another_client),
		cmocka_unit_test(a_snapshot_with_an_invalid_share_is_refused),
		cmocka_unit_test(a_modest_client_loses_nothing_to_several_floods_and_replicas_stay_equal),
	};

	return cmocka_run_group_tests(tests, nullptr, nullptr);
}
