/* tags=tool:raft-node,tool:paxos-node,tier:quick */
/*
 * lib/node/keys: several groups have the keys between them, keys move from one group to another, and requests are sent again and come late: what
 * a client asked for happens once.
 *
 * Everything is drawn from a seed.  Each request appends its own number to a list, so the lists tell how often it was done.
 */
#include "tests/node/unit/kv_draw.h"
#include "tests/node/unit/kv_lines.h"
#include "tests/node/unit/kv_rig.h"
#include "tests/lib/sample.h"

#include "lib/base/err.h"
#include "lib/node/keys/changes.h"

enum { GROUPS = 3, SLOTS = 4, CLIENTS = 5, LATE_MOST = 30, REQUESTS_MOST = 4000, STEPS = 1500, BODY_BYTES = 256 };
enum { SEEDS = SAMPLE(150) };

struct client {
	unsigned seq, number;                   /* of the request that has no answer yet; number 0: there is none */
	char body[BODY_BYTES];
	char answer[BODY_BYTES];                /* the first one: others are the same */
};

enum phase { RESTS, FROZEN, SESSIONS, KEYS, SWITCHED };
struct slot {
	enum phase phase;
	unsigned from, to;                      /* from: who has it, while it rests */
};

struct world {
	struct draw draw;
	struct machine group[GROUPS];
	struct slot slot[SLOTS];
	struct client client[CLIENTS];
	char late[LATE_MOST][BODY_BYTES];       /* requests that are still on their way */
	unsigned requests;
	bool done[REQUESTS_MOST + 1];           /* a client heard that it was */
};

/* --- Moving, as the plan of a sharded store has it --- */

static void copy(struct machine *to, const char *operations)
{
	struct buf body = {};

	buf_printf(&body, "{\"type\":\"txn\",\"txn\":%s}", operations);
	buf_putc(&body, '\0');
	assert_non_null(strstr(apply(to, body.at), "txn_ok"));
	buf_release(&body);
}

static void copy_sessions(struct machine *from, struct machine *to)
{
	const char *items = strstr(ask(from, "{\"type\":\"sessions\"}"), "[");
	char *operations = must_strdup(items);

	strstr(operations, ",\"more\":")[0] = '\0';
	copy(to, operations);
	free(operations);
}

static void copy_key(struct machine *from, struct machine *to, unsigned slot)
{
	char body[BODY_BYTES];
	struct buf operation = {};
	const char *answer = ask(from, form(body, sizeof(body), "{\"type\":\"read\",\"key\":\"k%u\"}", slot));

	if (strstr(answer, "read_ok")) {
		buf_printf(&operation, "[[\"w\",\"k%u\",%s]]", slot, strstr(answer, "\"value\":") + strlen("\"value\":"));
		buf_putc(&operation, '\0');
		copy(to, operation.at);
	}
	buf_release(&operation);
}

static void own(struct machine *group, const char *type, unsigned slot)
{
	char body[BODY_BYTES];

	apply(group, form(body, sizeof(body), "{\"type\":\"%s\",\"key\":[\"slot\",%u],\"value\":true}", type, slot));
}

/* One step on; a step may be done twice, as by who takes over. */
static void move(struct world *w, unsigned number)
{
	struct slot *slot = &w->slot[number];
	struct machine *from = &w->group[slot->from], *to = &w->group[slot->to];
	char body[BODY_BYTES];

	switch (slot->phase) {
	case RESTS:
		slot->to = (slot->from + 1 + draw(&w->draw, GROUPS - 1)) % GROUPS;
		own(from, "delete", number);
		break;
	case FROZEN:
		copy_sessions(from, to);
		break;
	case SESSIONS:
		copy_key(from, to, number);
		break;
	case KEYS:
		own(to, "write", number);
		break;
	case SWITCHED:
		apply(from, form(body, sizeof(body), "{\"type\":\"delete\",\"key\":\"k%u\"}", number));
		slot->from = slot->to;
		slot->phase = RESTS;
		return;
	}
	if (slot->phase == RESTS || slot->phase == KEYS || draw(&w->draw, 4))
		slot->phase++;
}

/* --- Clients --- */

static void ask_anew(struct world *w, struct client *c, unsigned name)
{
	unsigned slot = draw(&w->draw, SLOTS);

	if (w->requests == REQUESTS_MOST)
		return;
	c->number = ++w->requests;
	c->seq++;
	*c->answer = '\0';
	form(c->body, sizeof(c->body), "{\"type\":\"txn\",\"txn\":[[\"append\",\"k%u\",%u]],\"session\":\"c%u\",\"seq\":%u,\"needs\":[[\"slot\",%u]]}",
	     slot, c->number, name, c->seq, slot);
}

/* To any group, as an old ring may send it; it may be lost, its answer too, and it may come once more, much later. */
static void try(struct world *w, struct client *c)
{
	const char *answer;

	if (draw(&w->draw, 4) == 0)
		memcpy(w->late[draw(&w->draw, LATE_MOST)], c->body, sizeof(c->body));
	if (draw(&w->draw, 8) == 0)
		return;
	answer = apply(&w->group[draw(&w->draw, GROUPS)], c->body);
	if (strstr(answer, "\"code\":11"))
		return;
	assert_non_null(strstr(answer, "txn_ok"));
	if (*c->answer)
		assert_string_equal(answer, c->answer);
	form(c->answer, sizeof(c->answer), "%s", answer);
	if (draw(&w->draw, 3) == 0)
		return;
	w->done[c->number] = true;
	c->number = 0;
}

static void step(struct world *w)
{
	unsigned name = draw(&w->draw, CLIENTS);
	struct client *c = &w->client[name];
	char *late = w->late[draw(&w->draw, LATE_MOST)];

	switch (draw(&w->draw, 10)) {
	case 0:
		move(w, draw(&w->draw, SLOTS));
		break;
	case 1:
		if (*late)
			apply(&w->group[draw(&w->draw, GROUPS)], late);
		break;
	case 2:                                 /* gives up, and does not know */
		if (draw(&w->draw, 4) == 0)
			c->number = 0;
		break;
	default:
		if (!c->number)
			ask_anew(w, c, name);
		if (c->number)
			try(w, c);
		break;
	}
}

/* --- What has happened --- */

static void check(struct world *w)
{
	unsigned *times = must_calloc(REQUESTS_MOST + 1, sizeof(*times));
	char body[BODY_BYTES];

	for (unsigned i = 0; i < SLOTS; i++) {
		const char *answer, *p;
		char *end;

		while (w->slot[i].phase != RESTS)
			move(w, i);
		answer = ask(&w->group[w->slot[i].from], form(body, sizeof(body), "{\"type\":\"read\",\"key\":\"k%u\"}", i));
		p = strchr(answer, '[');
		for (; p && *p != ']'; p = end) {
			unsigned long number = strtoul(p + 1, &end, 10);

			assert_in_range(number, 1, REQUESTS_MOST);
			times[number]++;
		}
	}
	for (unsigned i = 1; i <= w->requests; i++) {
		assert_in_range(times[i], 0, 1);
		if (w->done[i])
			assert_int_equal(times[i], 1);
	}
	free(times);
}

/* The node starts again, from a snapshot. */
static void restart(struct machine *m)
{
	struct kv *loaded = kv_new(m->index);
	struct buf lines = {};

	kv_snapshot_begin(m->kv);
	while (kv_snapshot_next(m->kv, 1000, &lines))
		;
	assert_true(load_lines(loaded, &lines));
	kv_changes_begin(loaded, m->index + 1);
	assert_int_equal(kv_fingerprint(loaded), kv_fingerprint(m->kv));
	buf_release(&lines);
	kv_free(m->kv);
	m->kv = loaded;
}

static void a_change_happens_once_while_keys_move(void **state)
{
	(void)state;
	for (unsigned seed = 1; seed <= SEEDS; seed++) {
		struct world *w = must_calloc(1, sizeof(*w));

		w->draw.state = seed * UINT64_C(0x9e3779b97f4a7c15);
		for (unsigned i = 0; i < GROUPS; i++) {
			machine_init(&w->group[i]);
			apply(&w->group[i], KV_COMMAND_VERSION);
		}
		for (unsigned i = 0; i < SLOTS; i++)
			own(&w->group[0], "write", i);
		for (unsigned i = 0; i < STEPS; i++) {
			step(w);
			if (draw(&w->draw, 200) == 0)
				restart(&w->group[draw(&w->draw, GROUPS)]);
		}
		check(w);
		for (unsigned i = 0; i < GROUPS; i++)
			machine_release(&w->group[i]);
		free(w);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_change_happens_once_while_keys_move),
	};

	return cmocka_run_group_tests(tests, nullptr, nullptr);
}
