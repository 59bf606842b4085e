/* tags=tool:lincheck,tier:quick */
/*
 * cmd/lincheck/history and cmd/lincheck/core/serial on transactions with conditions, deletes and adds: small random histories as text, beside a store that
 * tries every order.
 */
#include "lib/core/kit/splitmix.h"
#include "lib/base/buf.h"
#include "tests/lincheck/unit/history_rig.h"
#include "tests/lib/sample.h"

enum { TXNS = 5, ACTS = 3, KEYS = 2, VALUES = 3, NOTHING = -1000, TRIES = SAMPLE(20000) };

enum outcome { OK, REFUSED, OPEN };

struct act {
	const char *f;
	int key, value;
	int answer;                     /* of r and add; of a condition that failed: what was there */
};

struct txn {
	struct act act[ACTS];
	int acts, called, returned, refused;    /* refused: which condition */
	enum outcome outcome;
};

struct store {
	int value[KEYS];
};

static uint64_t dice;

static int roll(int sides)
{
	return (int)(splitmix_next(&dice) >> 33) % sides;
}

static bool is(const struct act *a, const char *f)
{
	return !strcmp(a->f, f);
}

/* --- A store --- */

/* What the act answers; false: a condition that fails, and the answer is what was there. */
static bool act_run(const struct act *a, int *value, int *answer)
{
	*answer = *value;
	if (is(a, "is"))
		return *value == a->value;
	if (is(a, "missing"))
		return *value == NOTHING;
	if (is(a, "w"))
		*value = a->value;
	else if (is(a, "d"))
		*value = NOTHING;
	else if (is(a, "add"))
		*answer = *value = a->value + (*value == NOTHING ? 0 : *value);
	return true;
}

/* The store after it; `learn`: the answers are written down, else they have to be those that are. */
static bool txn_run(struct txn *t, struct store *s, bool learn)
{
	struct store after = *s;

	for (int i = 0; i < t->acts; i++) {
		struct act *a = &t->act[i];
		int answer;
		bool held = act_run(a, &after.value[a->key], &answer);

		if (learn) {
			a->answer = answer;
		} else if (t->outcome == REFUSED) {
			if (!held || i == t->refused)
				return !held && i == t->refused && answer == a->answer;
			continue;
		} else if (t->outcome == OK && answer != a->answer && (is(a, "r") || is(a, "add"))) {
			return false;
		}
		if (held)
			continue;
		t->refused = learn ? i : t->refused;
		t->outcome = learn ? REFUSED : t->outcome;
		return learn;
	}
	*s = after;
	return true;
}

static bool fits(struct txn *t, int left, struct store s)
{
	int certain = 0;

	for (int i = 0; i < TXNS; i++)
		certain += left >> i & 1 && t[i].outcome != OPEN;
	if (!certain)
		return true;
	for (int i = 0; i < TXNS; i++) {
		struct store after = s;
		bool next = left >> i & 1;

		for (int j = 0; j < TXNS; j++)
			next &= !(left >> j & 1) || t[j].outcome == OPEN || t[j].returned > t[i].called;
		if (next && txn_run(&t[i], &after, false) && fits(t, left & ~(1 << i), after))
			return true;
	}
	return false;
}

/* --- Histories --- */

static void draw(struct txn *t)
{
	static const char *const f[] = { "r", "w", "d", "add", "is", "missing", "is" };
	struct store s = { { NOTHING, NOTHING } };

	for (int i = 0; i < TXNS; i++) {
		t[i] = (struct txn){ .acts = 1 + roll(ACTS), .called = 100 * i - roll(250), .returned = 100 * i + 1 + roll(250) };
		for (int k = 0; k < t[i].acts; k++)
			t[i].act[k] = (struct act){ f[roll(7)], roll(KEYS), roll(VALUES), 0 };
		txn_run(&t[i], &s, true);
		if (!roll(6))
			t[i].outcome = OPEN;
	}
}

/* Of a key that the transaction changed itself, a condition tells nothing if it was refused. */
static bool tells(const struct txn *t, int at)
{
	for (int i = 0; i < at; i++)
		if (t->act[i].key == t->act[at].key && !is(&t->act[i], "r") && !is(&t->act[i], "is") && !is(&t->act[i], "missing"))
			return false;
	return true;
}

/* One answer, or none, is another one. */
static void spoil(struct txn *t)
{
	struct txn *one = &t[roll(TXNS)];
	int at = one->outcome == REFUSED ? one->refused : roll(one->acts);

	if (roll(2) && (one->outcome != REFUSED || !is(&one->act[at], "missing")))
		one->act[at].answer = roll(VALUES);
}

static void put_answer(struct buf *text, const char *before, int answer)
{
	if (answer == NOTHING)
		buf_printf(text, "%snull", before);
	else
		buf_printf(text, "%s%d", before, answer);
}

static void put_acts(struct buf *text, const struct txn *t, bool answered)
{
	buf_puts(text, "[");
	for (const struct act *a = t->act; a < t->act + t->acts; a++) {
		buf_printf(text, "%s[`%s`,%d", a > t->act ? "," : "", a->f, a->key);
		if (is(a, "r") && answered)
			put_answer(text, ",", a->answer);
		else if (!is(a, "d") && !is(a, "missing") && !is(a, "r"))
			buf_printf(text, ",%d", a->value);
		if (is(a, "add") && answered)
			put_answer(text, ",", a->answer);
		buf_puts(text, "]");
	}
	buf_puts(text, "]");
}

static void put_line(struct buf *text, int process, const struct txn *t, bool begins)
{
	static const char *const type[] = { [OK] = "ok", [REFUSED] = "fail", [OPEN] = "info" };
	const struct act *a = &t->act[t->refused];

	buf_printf(text, "%s{`process`:%d,`f`:`txn`,`type`:`%s`,`value`:", text->len ? "\n" : "", process,
		begins ? "invoke" : type[t->outcome]);
	put_acts(text, t, !begins && t->outcome == OK);
	if (!begins && t->outcome == REFUSED) {
		buf_printf(text, ",`code`:22,`operation`:%d", t->refused);
		if (a->answer != NOTHING)
			put_answer(text, ",`found`:", a->answer);
	}
	buf_puts(text, "}");
}

static void put_history(struct buf *text, const struct txn *t)
{
	buf_clear(text, 4096);
	for (int at = -300; at < 100 * TXNS + 300; at++)
		for (int i = 0; i < TXNS; i++) {
			if (t[i].called == at)
				put_line(text, i, &t[i], true);
			if (t[i].returned == at)
				put_line(text, i, &t[i], false);
		}
	buf_putc(text, '\0');
}

static bool is_judged_right(const char *text)
{
	struct history *h = history_of(text);
	enum serial_state state = SERIAL_YES;
	const struct serial_txn *t;
	struct serial *s;
	uint32_t count;

	t = history_transactions(h, &count);
	s = serial_new(t, count, &(struct serial_options){});
	assert_non_null(s);
	state = serial_run(s, UINT64_C(1) << 30);
	assert_true(state == SERIAL_YES || state == SERIAL_NO);
	serial_free(s);
	history_free(h);
	return state == SERIAL_YES;
}

/* What an add of unknown outcome left nobody knows, so more may be let pass: never less. */
static bool is_vague(const struct txn *t)
{
	for (int i = 0; i < TXNS; i++) {
		for (int k = 0; t[i].outcome == REFUSED && k <= t[i].refused; k++)
			if (!tells(&t[i], k))
				return true;
		for (int k = 0; k < t[i].acts; k++)
			if (t[i].outcome == OPEN && is(&t[i].act[k], "add"))
				return true;
	}
	return false;
}

static void conditions_deletes_and_adds_are_judged_as_a_store_does_them(void **unused)
{
	struct buf text = {};
	int verdicts[2] = {};

	(void)unused;
	for (dice = 1; dice <= TRIES; dice++) {
		uint64_t seed = dice;
		struct txn t[TXNS];
		bool right, judged;

		draw(t);
		spoil(t);
		right = fits(t, (1 << TXNS) - 1, (struct store){ { NOTHING, NOTHING } });
		put_history(&text, t);
		judged = is_judged_right(text.at);
		if (judged != right && (right || !is_vague(t)))
			fail_msg("seed %d: a store can%s answer so, but the verdict is %s:\n%s", (int)seed, right ? "" : "not",
				 judged ? "yes" : "no", text.at);
		verdicts[judged]++;
		dice = seed;
	}
	buf_release(&text);
	assert_true(verdicts[0] > TRIES / 20 && verdicts[1] > TRIES / 20);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(conditions_deletes_and_adds_are_judged_as_a_store_does_them),
	};

	return cmocka_run_group_tests(tests, nullptr, nullptr);
}
