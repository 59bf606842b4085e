/*
 * micro: one operation of a transaction, from its text in a line to what the checker knows of it.
 *
 *     ["r",K,null]     a read                      ["is",K,V]          a read of V
 *     ["w",K,V]        a write                     ["missing",K]       a read of nothing
 *     ["append",K,V]   the same of a list          ["unchanged",K,I]   passed over, as is ["bind",K,LEASE]
 *     ["d",K]          a write of nothing          ["add",K,N,SUM]     a read of SUM - N and a write of SUM
 *
 * An add whose answer nobody knows writes something that nobody knows: see txn_settle_open.
 */
#include "cmd/lincheck/history/inside.h"
#include "lib/base/cli/value.h"

#include <inttypes.h>
#include <stdio.h>

enum { NUMBER_BYTES = 24 };

/* How many elements it has, f and the key among them. */
static const struct form {
	const char *name;
	enum micro_f f;
	uint8_t least, most;
} forms[] = {
	{ "r", MICRO_READ, 2, 3 }, { "w", MICRO_WRITE, 3, 3 }, { "append", MICRO_APPEND, 3, 3 }, { "read", MICRO_READ, 2, 3 },
	{ "write", MICRO_WRITE, 3, 3 }, { "is", MICRO_IS, 3, 3 }, { "missing", MICRO_MISSING, 2, 2 },
	{ "unchanged", MICRO_UNCHANGED, 3, 3 }, { "d", MICRO_DELETE, 2, 2 }, { "add", MICRO_ADD, 3, 4 }, { "bind", MICRO_BIND, 3, 3 },
};

static const struct form *find_form(const struct wire_value *f)
{
	/* edn.c converts :w to "w (keyword)" if the string "w" came first. */
	const char *suffix = f->kind == WIRE_STRING ? memmem(f->json.p, f->json.len, " (", 2) : nullptr;
	struct wire_text name = { f->json.p + 1, suffix ? (size_t)(suffix - f->json.p) - 1 : 0 };

	for (size_t i = 0; i < sizeof(forms) / sizeof(*forms); i++)
		if (suffix ? wire_text_is(name, forms[i].name) : wire_is(f, forms[i].name))
			return &forms[i];
	return nullptr;
}

/* Only the first three forms count: they are Jepsen's, which calls a read-only transaction a read. */
bool history_has_micros(const struct wire_value *value)
{
	struct wire_value micro, f;

	return value_elements(*value, &micro, 1) && value_elements(micro, &f, 1) && find_form(&f) &&
	       find_form(&f) < forms + 3;
}

static int read_micro(struct history *h, const struct wire_value *element, struct micro *m)
{
	struct wire_value part[5] = { { .kind = WIRE_ABSENT } };
	size_t n = value_elements(*element, part, 5);
	const struct form *form = n < 2 ? nullptr : find_form(&part[0]);

	if (!form && n >= 2)
		return history_refuse(h, "a txn allows only r, w, append, d, add, bind, is, missing, unchanged");
	if (!form || n < form->least || n > form->most)
		return history_refuse(h, "a micro-operation is not [f,key,value]");
	*m = (struct micro){ .f = form->f, .key = part[1], .value = part[2], .sum = part[3] };
	if (form->least == 3 && wire_null(&m->value) && !h->null_is_value)
		return history_refuse(h, NULL_WRITTEN);
	return 0;
}

static int number_of_sum(struct history *h, int64_t sum, uint32_t *number)
{
	char text[NUMBER_BYTES];
	int len = snprintf(text, sizeof(text), "%" PRId64, sum);

	return history_value_number(h, (struct wire_text){ .p = text, .len = (size_t)len }, number);
}

/* --- The invocation --- */

/* In a list null, and what registers begin with, are values like any other. */
static int written(struct history *h, const struct micro *m, uint32_t *number)
{
	return m->f == MICRO_APPEND ? history_any_number(h, m->value.json, number) : history_value_number(h, m->value.json, number);
}

/* Until the sum is known, the read holds the amount that is added. */
static int ask_add(struct history *h, const struct micro *m, struct serial_micro to[2])
{
	int64_t n;

	if (!wire_i64(&m->value, &n))
		return history_refuse(h, "the amount of an add is not an integer");
	to[0].unknown = true;
	to[1] = (struct serial_micro){ .kind = SERIAL_WRITE, .key = to[0].key, .unknown = true };
	return history_value_number(h, m->value.json, &to[0].value);
}

int micro_read(struct history *h, const struct wire_value *element, struct micro *m, struct serial_micro to[2], uint32_t *count)
{
	int rc = read_micro(h, element, m);

	if (rc)
		return rc;
	to[0] = (struct serial_micro){ .kind = SERIAL_READ };
	*count = m->f == MICRO_UNCHANGED || m->f == MICRO_BIND ? 0 : m->f == MICRO_ADD ? 2 : 1;
	rc = history_key_number(h, &m->key, &to[0].key);
	if (rc)
		return rc;
	h->has_conditions |= m->f == MICRO_IS || m->f == MICRO_MISSING || m->f == MICRO_ADD;
	switch (m->f) {
	case MICRO_READ:
		to[0].unknown = true;
		return 0;
	case MICRO_WRITE: case MICRO_APPEND:
		to[0].kind = m->f == MICRO_WRITE ? SERIAL_WRITE : SERIAL_APPEND;
		return written(h, m, &to[0].value);
	case MICRO_IS:
		return history_value_number(h, m->value.json, &to[0].value);
	case MICRO_DELETE:
		if (h->initial)
			return history_refuse(h, DELETE_WITH_INITIAL);
		to[0].kind = SERIAL_WRITE;
		return 0;
	case MICRO_ADD:
		return ask_add(h, m, to);
	default:                        /* missing: a read of LIN_MISSING */
		return 0;
	}
}

int micro_note(struct history *h, const struct micro *m, uint32_t key)
{
	if (m->f == MICRO_APPEND)
		return history_note_appended(h, key);
	return m->f == MICRO_WRITE || m->f == MICRO_DELETE || m->f == MICRO_ADD ? history_note_written(h, key) : 0;
}

/* --- The reply --- */

static int answer_add(struct history *h, const struct micro *m, struct serial_micro to[2])
{
	int64_t n, sum;
	int rc;

	if (!wire_i64(&m->value, &n) || !wire_i64(&m->sum, &sum))
		return history_refuse(h, "a successful add has no sum: write [\"add\",key,n,sum]");
	rc = number_of_sum(h, sum - n, &to[0].value);
	/* A key that is missing counts as 0. */
	to[0].kind = sum == n && !h->null_is_value ? SERIAL_READ_OR_MISSING : SERIAL_READ;
	to[0].unknown = to[1].unknown = false;
	return rc ? rc : number_of_sum(h, sum, &to[1].value);
}

int micro_answered(struct history *h, const struct micro *m, struct serial_micro to[2])
{
	int rc;

	if (m->f == MICRO_ADD)
		return answer_add(h, m, to);
	if (m->f == MICRO_IS)
		return history_note_read(h, to[0].key, m->value.json);
	if (m->f != MICRO_READ)
		return 0;
	if (!m->value.kind)
		return history_refuse(h, READ_WITHOUT_VALUE);
	rc = history_note_read(h, to[0].key, m->value.json);
	if (rc)
		return rc;
	to[0].unknown = false;
	/* Known by now, or else txn_settle does it. */
	if (h->key[to[0].key].appended)
		return history_read_list(h, m->value.json, &to[0]);
	return history_value_number(h, m->value.json, &to[0].value);
}
