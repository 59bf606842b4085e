/* tags=tool:raft-node,tool:paxos-node,tier:rest */
/*
 * libFuzzer: lib/node/keys with tiny limits (lib/core/kit/knob.h).  The input chooses well-formed commands of every kind for two
 * groups, retries of earlier requests, snapshots, and the steps of a key move.
 *
 * Checks: every reply is JSON; a twin that comes from snapshots gives the same replies and has the same fingerprint; a
 * stamped request runs at most once, and does not get error 14 after it has run.
 */
#include "lib/base/json/scan.h"
#include "lib/base/json/wire.h"
#include "lib/node/keys/kv.h"
#include "tests/fuzz/fuzz.h"
#include "tests/node/unit/kv_lines.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

int LLVMFuzzerInitialize(int *argc, char ***argv);

#define SLOT "[\"slot\"]"

enum { CLIENTS = 6, REQUESTS = 8, BODY_BYTES = 200, TURN_NS = 30 * 1000 * 1000 };

struct group {
	struct kv *kv, *twin;
	uint64_t index;
	bool on;                                /* a snapshot is being written */
	uint64_t began, fingerprint;            /* index and state at its start */
	struct buf lines, since;                /* the snapshot, and the commands after its start */
};

struct world {
	const uint8_t *p, *end;
	struct group group[2];
	unsigned owner, step;                   /* of the slot, and of its move */
	uint64_t clock;
	unsigned seq[CLIENTS];
	struct { char body[BODY_BYTES]; unsigned runs; bool moves, counts; } request[REQUESTS];
	struct buf body, reply, other;
};

static unsigned pick(struct world *w, unsigned below)
{
	return w->p < w->end ? *w->p++ % below : 0;
}

/* --- Groups --- */

/* Checks the reply, and ends it with a NUL. */
static const char *checked(struct world *w)
{
	struct json_scan scan;

	w->other.len = 0;
	buf_printf(&w->other, "{%.*s}", (int)w->reply.len, w->reply.at);
	CHECK(w->reply.len && !json_scan(&scan, w->other.at, w->other.len, nullptr, 0, nullptr));
	buf_putc(&w->reply, '\0');
	return w->reply.at;
}

static const char *compared(struct world *w)
{
	CHECK(w->reply.len == w->other.len && !memcmp(w->reply.at, w->other.at, w->reply.len));
	return checked(w);
}

static const char *ask(struct world *w, const struct group *g, const char *body)
{
	w->reply.len = w->other.len = 0;
	kv_read(g->kv, body, strlen(body), &w->reply);
	kv_read(g->twin, body, strlen(body), &w->other);
	return compared(w);
}

static const char *apply(struct world *w, struct group *g, const char *body)
{
	w->reply.len = w->other.len = 0;
	kv_apply(g->kv, ++g->index, body, strlen(body), &w->reply);
	kv_apply(g->twin, g->index, body, strlen(body), &w->other);
	CHECK(kv_fingerprint(g->kv) == kv_fingerprint(g->twin));
	CHECK(kv_sessions(g->kv) <= KV_SESSIONS_MAX && kv_leases(g->kv) <= KV_LEASES_MAX);
	if (g->on)
		buf_add(&g->since, body, strlen(body) + 1);
	return compared(w);
}

/* The snapshot and the commands since its start make the new twin. */
static void replace_twin(struct world *w, struct group *g)
{
	uint64_t index = g->began;

	kv_free(g->twin);
	g->twin = kv_new(g->index);
	CHECK(load_lines(g->twin, &g->lines));
	kv_loaded(g->twin, index);
	CHECK(kv_fingerprint(g->twin) == g->fingerprint);
	for (size_t at = 0; at < g->since.len; at += strlen(g->since.at + at) + 1)
		kv_apply(g->twin, ++index, g->since.at + at, strlen(g->since.at + at), &w->other);
	CHECK(kv_fingerprint(g->twin) == kv_fingerprint(g->kv));
}

static void snapshot(struct world *w, struct group *g, size_t bytes)
{
	if (g->on) {
		g->on = kv_snapshot_next(g->kv, bytes, &g->lines);
		if (!g->on)
			replace_twin(w, g);
		return;
	}
	g->on = true;
	g->began = g->index;
	g->fingerprint = kv_fingerprint(g->kv);
	g->lines.len = g->since.len = 0;
	kv_snapshot_begin(g->kv);
}

/* --- Commands of every kind --- */

static void put_value(struct world *w)
{
	static const char *const values[] = { "1", "[]", "[1, 2 ]", "null", "9007199254740992",
					      "{\"a\":1.0}", "\"l0\"" };
	unsigned kind = pick(w, 14);

	if (kind < 7)
		buf_puts(&w->body, values[kind]);
	else
		buf_printf(&w->body, kind % 2 ? "\"%0*d\"" : "[\"%0*d\"]", (int)pick(w, 256) * (kind == 13 ? 3 : 1), 0);
}

static const char *pick_key(struct world *w)
{
	static const char *const keys[] = { "\"a\"", "\"\\u0061\"", "\"ab\"", "\"b\"", "1", "[1, {\"x\":2}]",
					    "\"lock\"" };

	return keys[pick(w, 7)];
}

static uint64_t pick_index(struct world *w, const struct group *g)
{
	uint64_t next = g->index + kv_offset(g->kv) + 2, back = pick(w, 24);

	return back < next ? next - back : 0;
}

static void put_session_operation(struct world *w)
{
	unsigned seq = 1 + pick(w, 20);

	buf_printf(&w->body, "[\"session\",\"s%u\",%u,[", pick(w, 2 * CLIENTS), seq);
	for (unsigned i = 0; i < seq && i < KV_ANSWERS_KEPT; i++) {
		buf_puts(&w->body, i ? "," : "");
		if (i + 3 < seq || pick(w, 2))
			buf_puts(&w->body, "null");
		else
			buf_printf(&w->body, "{\"type\":\"txn_ok\",\"x\":\"%0*d\"}", (int)pick(w, 200), 0);
	}
	buf_puts(&w->body, "]]");
}

static void put_operation(struct world *w, const struct group *g)
{
	static const char *const kinds[] = { "w", "append", "is", "r", "add", "bind", "unchanged", "d", "missing" };
	unsigned kind = pick(w, 11);

	if (kind > 8) {
		put_session_operation(w);
		return;
	}
	buf_printf(&w->body, "[\"%s\",%s%s", kinds[kind], pick_key(w), kind < 7 ? "," : "");
	if (kind < 3)
		put_value(w);
	else if (kind < 5)
		buf_puts(&w->body, kind == 3 ? "null" : "3");
	else if (kind == 5)
		buf_printf(&w->body, "\"l%u\"", pick(w, 4));
	else if (kind == 6)
		buf_u64(&w->body, pick_index(w, g));
	buf_putc(&w->body, ']');
}

/* One body has the fields of all types: those of other types are ignored. */
static void any_command(struct world *w, struct group *g)
{
	static const char *const types[] = {
		"txn", "write", "read", "cas", "delete", "list", "sessions", "lease", "release", "keep",
		"expire", "noop",
	};
	unsigned kind = pick(w, 16), options = pick(w, 256);
	const char *type = types[kind < 12 ? kind : 0], *error;
	struct buf *b = &w->body;

	b->len = 0;
	buf_printf(b, "{\"type\":\"%s\",\"key\":%s,\"limit\":2,\"ttl\":100,\"from\":1,\"to\":[],\"value\":",
		   type, pick_key(w));
	put_value(w);
	buf_puts(b, ",\"txn\":[");
	for (unsigned i = 0, count = *type == 't' ? pick(w, 6) : 0; i < count; i++) {
		buf_puts(b, i ? "," : "");
		put_operation(w, g);
	}
	buf_putc(b, ']');
	if (options & 3) {
		buf_printf(b, ",\"session\":\"s%u\"", CLIENTS + pick(w, CLIENTS));
		buf_printf(b, ",\"seq\":%u", options & 2 ? 1 + pick(w, 20) : 1);
	}
	if (options & 4)
		buf_printf(b, ",\"stamp\":%ju", (uintmax_t)++w->clock);
	if (options & 8)
		buf_puts(b, options & 16 ? ",\"needs\":[\"a\"]" : ",\"needs\":[]");
	if (options & 32)
		buf_puts(b, ",\"index\":true,\"new\":true,\"create_if_not_exists\":true,"
			    "\"prefix\":\"a\",\"after\":\"a\"");
	if (options & 64)
		buf_printf(b, ",\"lock\":%s", pick_key(w));
	if (kind != 10)
		buf_printf(b, ",\"lease\":\"l%u\"", pick(w, 4));
	if (options & 128)
		buf_printf(b, ",\"lease_id\":%ju", (uintmax_t)pick_index(w, g));
	buf_add(b, "}", 2);
	switch (kv_classify(type, strlen(type), b->at, b->len - 1, &error).kind) {
	case KV_READ:
		ask(w, g, b->at);
		break;
	case KV_KEEP:
		w->reply.len = 0;
		kv_keep(g->kv, b->at, b->len - 1, g->index * TURN_NS, &w->reply);
		checked(w);
		break;
	default:
		apply(w, g, b->at);
	}
}

static void expire_lease(struct world *w, struct group *g)
{
	uint64_t next_ns;

	w->body.len = 0;
	if (!kv_lease_over(g->kv, g->index * TURN_NS, &w->body, &next_ns))
		return;
	buf_putc(&w->body, '\0');
	apply(w, g, w->body.at);
}

/* --- Exactly once --- */

static uint64_t runs(struct world *w, const struct group *g)
{
	const char *value = strstr(ask(w, g, "{\"type\":\"read\",\"key\":\"runs\"}"), "\"value\":");

	return value ? strtoull(value + strlen("\"value\":"), nullptr, 10) : 0;
}

/* Even clients follow the slot; the others use the first group alone.  Their clocks differ. */
static void new_request(struct world *w, unsigned i)
{
	unsigned client = pick(w, CLIENTS);

	w->request[i].runs = 0;
	w->request[i].moves = client % 2 == 0;
	w->request[i].counts = kv_version(w->group[0].kv) >= 3 && kv_version(w->group[1].kv) >= 3;
	snprintf(w->request[i].body, BODY_BYTES,
		 "{\"type\":\"txn\",\"txn\":[[\"add\",\"runs\",1],[\"r\",\"a\",null]],"
		 "\"session\":\"s%u\",\"seq\":%u,\"stamp\":%ju%s}",
		 client, ++w->seq[client], (uintmax_t)(++w->clock + pick(w, 8)),
		 client % 2 ? "" : ",\"needs\":[" SLOT "]");
}

static void send_request(struct world *w, struct group *g, unsigned i)
{
	uint64_t before;
	bool early;

	if (!*w->request[i].body)
		new_request(w, i);
	if (!w->request[i].moves)
		g = &w->group[0];
	before = runs(w, g);
	early = strstr(apply(w, g, w->request[i].body), "has not come yet");
	w->request[i].runs += runs(w, g) != before;
	CHECK(!w->request[i].counts || w->request[i].runs <= !early);
}

/* One session for each txn, so that none is refused as too long. */
static void copy_sessions(struct world *w, const struct group *from, struct group *to)
{
	struct wire_value item, name;
	struct wire_walk walk, inner;
	struct buf page = {};
	char request[BODY_BYTES] = "{\"type\":\"sessions\"}";
	bool more;

	do {
		const char *reply = ask(w, from, request), *items = strchr(reply, '[');

		more = strstr(reply, "],\"more\":true");
		page.len = 0;
		buf_add(&page, items, (size_t)(strrchr(reply, ']') + 1 - items));
		CHECK(wire_walk_init(&walk, (struct wire_text){ page.at, page.len }));
		while (wire_walk_next(&walk, &item)) {
			w->body.len = 0;
			buf_printf(&w->body, "{\"type\":\"txn\",\"txn\":[%.*s]}%c", (int)item.json.len, item.json.p, 0);
			CHECK(!strncmp(apply(w, to, w->body.at), "\"type\":\"txn_ok\"", 15));
			CHECK(wire_walk_init(&inner, item.json) && wire_walk_next(&inner, &name) &&
			      wire_walk_next(&inner, &name));
			snprintf(request, sizeof(request), "{\"type\":\"sessions\",\"after\":%.*s}",
				 (int)name.json.len, name.json.p);
		}
	} while (more);
	buf_release(&page);
}

static void move_slot(struct world *w)
{
	struct group *from = &w->group[w->owner], *to = &w->group[!w->owner];

	if (w->step == 0) {
		apply(w, from, "{\"type\":\"delete\",\"key\":" SLOT "}");
	} else if (w->step == 1) {
		copy_sessions(w, from, to);
	} else {
		apply(w, to, "{\"type\":\"write\",\"key\":" SLOT ",\"value\":1}");
		w->owner = !w->owner;
	}
	w->step = (w->step + 1) % 3;
}

/* --- The target --- */

static void upgrade(struct world *w, struct group *g, unsigned jump)
{
	char entry[BODY_BYTES];

	snprintf(entry, sizeof(entry), "[\"version\",3,7,%ju]", (uintmax_t)jump * jump * jump * jump);
	apply(w, g, entry);
}

static void step(struct world *w)
{
	unsigned what = pick(w, 32), i = pick(w, REQUESTS);
	struct group *g = &w->group[i < 6 ? w->owner : !w->owner];

	if (what < 12) {
		any_command(w, g);
	} else if (what < 17) {
		new_request(w, i);
		send_request(w, g, i);
	} else if (what < 22) {
		send_request(w, g, pick(w, REQUESTS));
	} else if (what < 28) {
		snapshot(w, g, (size_t)1 << pick(w, 12));
	} else if (what < 30) {
		move_slot(w);
	} else if (what == 30) {
		expire_lease(w, g);
	} else {
		upgrade(w, g, pick(w, 256));
	}
}

/* The environment can choose other limits. */
int LLVMFuzzerInitialize(int *argc, char ***argv)
{
	static const char *const knobs[][2] = {
		{ "KNOB_KV_SESSIONS_MAX", "4" }, { "KNOB_KV_SESSION_ENTRIES", "40" },
		{ "KNOB_KV_ANSWER_BYTES_MAX", "300" }, { "KNOB_KV_ANSWERS_BYTES_MAX", "900" },
		{ "KNOB_KV_ANSWER_SMALL_BYTES", "120" }, { "KNOB_KV_SESSIONS_TOLD_MAX", "3" },
		{ "KNOB_KV_SESSIONS_TOLD_BYTES_MAX", "600" }, { "KNOB_KV_SESSION_ANSWER_TOLD_MAX", "150" },
		{ "KNOB_KV_TXN_SESSIONS_BYTES_MAX", "3000" }, { "KNOB_KV_VALUE_BYTES_MAX", "600" },
		{ "KNOB_KV_LIST_BYTES_MAX", "300" }, { "KNOB_KV_TXN_BYTES_MAX", "700" },
		{ "KNOB_KV_LEASES_MAX", "3" }, { "KNOB_KV_LEASE_KEYS_MAX", "2" },
		{ "KNOB_KV_CHANGES_BYTES_MAX", "4096" }, { "KNOB_CHANGES_PIECE_BYTES", "1024" },
	};

	(void)argc, (void)argv;
	for (size_t i = 0; i < sizeof(knobs) / sizeof(*knobs); i++)
		setenv(knobs[i][0], knobs[i][1], 0);
	return 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct world w = { .p = data, .end = data + size };
	bool old = pick(&w, 4) == 3;

	for (struct group *g = w.group; g < w.group + 2; g++) {
		g->kv = kv_new(1);
		g->twin = kv_new(2);
		apply(&w, g, KV_COMMAND_VERSION);
		if (!old)
			upgrade(&w, g, 0);
	}
	apply(&w, w.group, "{\"type\":\"write\",\"key\":" SLOT ",\"value\":1}");
	while (w.p < w.end)
		step(&w);
	for (struct group *g = w.group; g < w.group + 2; g++) {
		do
			snapshot(&w, g, 100);
		while (g->on);
		kv_free(g->kv);
		kv_free(g->twin);
		buf_release(&g->lines);
		buf_release(&g->since);
	}
	buf_release(&w.body);
	buf_release(&w.reply);
	buf_release(&w.other);
	return 0;
}
