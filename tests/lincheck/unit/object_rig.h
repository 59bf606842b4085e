/*
 * object_rig: small objects at random, what clients see of them (sometimes something wrong), and a slow, plain judge that tries all
 * orders; it shares nothing with cmd/lincheck/core/object and cmd/lincheck/model but the format of a history.
 */
#ifndef TESTS_UNIT_OBJECT_RIG_H
#define TESTS_UNIT_OBJECT_RIG_H

#include "lib/core/kit/splitmix.h"

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { TOY_OPS_MAX = 8, TOY_VALUES = 3, TOY_ACCOUNTS = 3, TOY_TEXT = 80 };

enum toy_kind { TOY_SET, TOY_COUNTER, TOY_QUEUE, TOY_STACK, TOY_LOCK, TOY_BANK, TOY_LOG, TOY_KINDS };
static const char *const toy_name[] = { "set", "counter", "queue", "stack", "lock", "bank", "log" };

/* Elements in their order; or how much there is at each place; or (of a lock) who has it, from 1. */
struct toy { int at[TOY_OPS_MAX + 1], count; };

struct toy_op {
	int f;                          /* 0 puts something in, 1 takes it out or reads, 2 reads or removes */
	int value, other;
	int process;
	int called, returned;           /* lines; 0: unknown */
	char answer[TOY_TEXT];
};

struct toy_history {
	enum toy_kind kind;
	struct toy_op op[TOY_OPS_MAX];
	int count, lines;
	struct { int op; bool end; } line[2 * TOY_OPS_MAX + 1];
};

static inline uint32_t toy_below(uint64_t *seed, uint32_t bound)
{
	return (uint32_t)(splitmix_next(seed) >> 33) % bound;
}

static inline const char *toy_f(enum toy_kind kind, int f)
{
	static const char *const names[TOY_KINDS][3] = {
		{ "add", "remove", "read" }, { "add", "read", "read" }, { "enqueue", "dequeue", "dequeue" }, { "push", "pop", "pop" },
		{ "acquire", "release", "release" }, { "transfer", "read", "read" }, { "append", "read", "append" },
	};

	return names[kind][f];
}

/* --- What a right object does --- */

static inline void toy_drop(struct toy *t, int i)
{
	memmove(&t->at[i], &t->at[i + 1], (size_t)(t->count - i - 1) * sizeof(*t->at));
	t->count--;
}

static inline void toy_tell(const struct toy *t, char *answer)
{
	int n = sprintf(answer, "[");

	for (int i = 0; i < t->count; i++)
		n += sprintf(answer + n, "%s%d", i ? "," : "", t->at[i]);
	sprintf(answer + n, "]");
}

/* False: it cannot happen there, whatever the answer. */
static inline bool toy_do(enum toy_kind kind, struct toy *t, const struct toy_op *op, char *answer)
{
	bool read = !strcmp(toy_f(kind, op->f), "read");
	int i = 0;

	sprintf(answer, "null");
	switch (kind) {
	case TOY_SET:
		while (i < t->count && t->at[i] < op->value)
			i++;
		if (read) {
			toy_tell(t, answer);
		} else if (op->f == 1 && i < t->count && t->at[i] == op->value) {
			toy_drop(t, i);
		} else if (op->f == 0 && (i == t->count || t->at[i] != op->value)) {
			memmove(&t->at[i + 1], &t->at[i], (size_t)(t->count - i) * sizeof(*t->at));
			t->at[i] = op->value;
			t->count++;
		}
		return true;
	case TOY_COUNTER:
		if (read)
			sprintf(answer, "%d", t->at[0]);
		else
			t->at[0] += op->value;
		return true;
	case TOY_QUEUE:
	case TOY_STACK:
		if (op->f == 0) {
			t->at[t->count++] = op->value;
		} else if (t->count) {
			i = kind == TOY_STACK ? t->count - 1 : 0;
			sprintf(answer, "%d", t->at[i]);
			toy_drop(t, i);
		}
		return true;
	case TOY_LOCK:
		if (t->count != (op->f ? op->process + 1 : 0))
			return false;
		t->count = op->f ? 0 : op->process + 1;
		return true;
	case TOY_BANK:
		if (read) {
			sprintf(answer, "{\"0\":%d,\"1\":%d,\"2\":%d}", t->at[0], t->at[1], t->at[2]);
			return true;
		}
		t->at[op->value % TOY_ACCOUNTS]--;
		t->at[op->other]++;
		return true;
	default:
		if (read)
			toy_tell(t, answer);
		else
			t->at[t->count++] = op->value;
		return true;
	}
}

static inline struct toy toy_begin(void)
{
	return (struct toy){ .count = 0 };
}

/* --- Histories --- */

/* What a client saw, now and then with another digit.  A set is listed in order. */
static inline void toy_corrupt(uint64_t *seed, enum toy_kind kind, char *answer)
{
	char *balance = strchr(answer, ':'), *digit = strpbrk(balance ? balance : answer, "0123456789");

	if (!digit || toy_below(seed, 6))
		return;
	*digit = (char)('1' + toy_below(seed, TOY_VALUES));
	for (; kind == TOY_SET && digit[1] == ',' && digit[0] > digit[2]; digit += 2) {
		char first = digit[0];

		digit[0] = digit[2];
		digit[2] = first;
	}
}

static inline void toy_note(struct toy_history *h, int op, bool end)
{
	h->line[h->lines].op = op;
	h->line[h->lines++].end = end;
	*(end ? &h->op[op].returned : &h->op[op].called) = h->lines;
}

/* Each operation is of a process of its own, but for a lock, where a process acquires and releases. */
static inline void toy_make(struct toy_history *h, enum toy_kind kind, uint64_t *seed)
{
	enum { NOT_YET, CALLED, HAPPENED, OVER } at[TOY_OPS_MAX] = {};
	int count = 2 + (int)toy_below(seed, TOY_OPS_MAX - 1), left = count;
	struct toy t = toy_begin();

	*h = (struct toy_history){ .kind = kind, .count = count };
	for (int i = 0; i < count; i++) {
		h->op[i] = (struct toy_op){ .f = (int)toy_below(seed, 3), .value = 1 + (int)toy_below(seed, TOY_VALUES),
					    .other = (int)toy_below(seed, TOY_ACCOUNTS), .process = i };
		if (kind == TOY_LOCK) {
			h->op[i].f = i % 2;
			h->op[i].process = i / 2;
		}
	}
	while (left) {
		int i = (int)toy_below(seed, (uint32_t)count);

		if (at[i] == OVER || (kind == TOY_LOCK && i % 2 && at[i - 1] != OVER))
			continue;
		if (kind == TOY_LOCK && i % 2 && !h->op[i - 1].returned) {
			/* Its process has ended. */
			at[i] = OVER;
			left--;
			continue;
		}
		if (at[i] == NOT_YET) {
			toy_note(h, i, false);
		} else if (at[i] == CALLED) {
			/* A lock waits, or is not right. */
			if (!toy_do(kind, &t, &h->op[i], h->op[i].answer) && toy_below(seed, 40))
				continue;
			toy_corrupt(seed, kind, h->op[i].answer);
		} else if (toy_below(seed, 6)) {
			toy_note(h, i, true);
		}
		at[i]++;
		left -= at[i] == OVER;
	}
}

/* --- The plain judge --- */

static inline bool toy_fits(const struct toy_history *h, struct toy t, uint32_t done)
{
	int first = 2 * TOY_OPS_MAX + 1;

	for (int i = 0; i < h->count; i++)
		if (!(done >> i & 1) && h->op[i].returned && h->op[i].returned < first)
			first = h->op[i].returned;
	if (first > 2 * TOY_OPS_MAX)
		return true;
	for (int i = 0; i < h->count; i++) {
		struct toy next = t;
		char answer[TOY_TEXT];

		if (done >> i & 1 || !h->op[i].called || h->op[i].called > first || !toy_do(h->kind, &next, &h->op[i], answer) ||
		    (h->op[i].returned && strcmp(answer, h->op[i].answer) != 0))
			continue;
		if (toy_fits(h, next, done | UINT32_C(1) << i))
			return true;
	}
	return false;
}

/* --- As lines --- */

static inline void toy_line(const struct toy_history *h, int line, char out[4 * TOY_TEXT])
{
	const struct toy_op *op = &h->op[h->line[line].op];
	char value[TOY_TEXT];

	if (h->line[line].end)
		sprintf(value, "%s", op->answer);
	else if (h->kind == TOY_BANK && op->f == 0)
		sprintf(value, "{\"from\":%d,\"to\":%d,\"amount\":1}", op->value % TOY_ACCOUNTS, op->other);
	else
		sprintf(value, "%d", op->value);
	sprintf(out, "{\"process\":%d,\"type\":\"%s\",\"f\":\"%s\",\"value\":%s}", op->process, h->line[line].end ? "ok" : "invoke",
		toy_f(h->kind, op->f), value);
}

#endif
