/* operation: see operation.h */
#include "cmd/lincheck/verdict/operation.h"
#include "cmd/lincheck/diagram/shorten.h"

#include <string.h>

/* --- Values --- */

void operation_put_text(struct buf *b, const char *before, struct wire_text json)
{
	buf_puts(b, before);
	shorten_value(b, json, OPERATION_VALUE_BYTES);
}

void operation_put_value(struct buf *b, const char *json)
{
	operation_put_text(b, "", wire_text_of(json));
}

void operation_put_key(struct buf *b, const struct history *h, uint32_t key, const char *before)
{
	const char *text = key == OPERATION_NO_KEY ? "null" : history_key(h, key);

	if (strcmp(text, "null") != 0)
		operation_put_text(b, before, wire_text_of(text));
}

const char *operation_client(const char *process)
{
	return strcmp(process, "null") ? process : "?";
}

bool operation_is_missing(const struct history *h, uint32_t value)
{
	return value == LIN_MISSING && !history_keys_begin(h);
}

/* --- Operations of one key --- */

enum lin_kind operation_kind(const struct history *h, const struct lin_op *op)
{
	return op->kind == LIN_WRITE && operation_is_missing(h, op->value) ? LIN_DELETE : op->kind;
}

static void put_words(struct buf *b, const char *before, const char *value, const char *after)
{
	buf_puts(b, before);
	if (value)
		operation_put_value(b, value);
	buf_puts(b, after);
}

static void words_of_cas(struct buf *b, const char *from, const char *to, const struct lin_op *op)
{
	if (op->outcome == LIN_NO_KEY) {
		put_words(b, "compared with ", from, " and found no key");
	} else if (op->outcome == LIN_OTHER_VALUE) {
		put_words(b, "compared with ", from, " and found another value");
	} else if (op->outcome == LIN_NOT_FROM) {
		put_words(b, "compared with ", from, " and did not find it");
	} else {
		put_words(b, "changed ", from, op->create ? " or no key" : "");
		put_words(b, " to ", to, "");
	}
}

/* What goes between the words and the key. */
static const char *words_of_op(struct buf *b, const struct history *h, const struct lin_op *op)
{
	const char *value = history_value(h, op->value);
	bool missing = operation_is_missing(h, op->value);

	if (op->outcome == LIN_UNKNOWN)
		buf_puts(b, "possibly ");
	switch (operation_kind(h, op)) {
	case LIN_READ:
		put_words(b, missing ? "found no key" : "read ", missing ? NULL : value, "");
		return missing ? " " : " from key ";
	case LIN_WRITE:
		put_words(b, "wrote ", value, "");
		return " to key ";
	case LIN_CAS:
		words_of_cas(b, history_value(h, op->from), value, op);
		return op->outcome == LIN_NO_KEY ? " " : " in key ";
	default:
		buf_puts(b, op->outcome == LIN_NO_KEY ? "tried to delete and found no key" : "deleted the key");
		return " ";
	}
}

void operation_of_op(struct operation *d, const struct history *h, const struct lin_op *op, uint32_t key)
{
	*d = (struct operation){ .process = operation_client(history_process(h, op)), .called = op->called,
				 .returned = op->returned, .certain = op->outcome != LIN_UNKNOWN };
	operation_put_key(&d->words, h, key, words_of_op(&d->words, h, op));
	buf_putc(&d->words, '\0');
}

void operation_of_key(struct operation *d, const struct history *h, uint32_t key, uint32_t i)
{
	uint32_t count;

	operation_of_op(d, h, &history_ops(h, key, &count)[i], OPERATION_NO_KEY);
}

bool operation_needs(const struct lin_op *op, uint32_t *value)
{
	*value = op->kind == LIN_READ ? op->value : op->outcome == LIN_NO_KEY ? LIN_MISSING : op->from;
	if (op->outcome == LIN_OK)
		return op->kind == LIN_READ || (op->kind == LIN_CAS && !op->create);
	return op->outcome == LIN_NO_KEY;
}

bool operation_leaves(const struct lin_op *op, uint32_t value)
{
	if (op->kind == LIN_READ || op->outcome == LIN_NO_KEY || op->outcome == LIN_OTHER_VALUE ||
	    op->outcome == LIN_NOT_FROM)
		return false;
	return value == (op->kind == LIN_DELETE ? LIN_MISSING : op->value);
}

/* --- Transactions --- */

static void put_list(struct buf *b, const struct history *h, const struct serial_micro *m)
{
	enum { SHOWN = 6 };

	buf_putc(b, '[');
	for (uint32_t i = m->count > SHOWN ? m->count - SHOWN : 0; i < m->count; i++) {
		if (i && m->count > SHOWN && i == m->count - SHOWN)
			buf_puts(b, "...");
		else if (i)
			buf_putc(b, ',');
		shorten_element(b, history_text(h, m->list[i]), OPERATION_VALUE_BYTES);
	}
	buf_putc(b, ']');
}

static void words_of_micro(struct buf *b, const struct history *h, const struct serial_micro *m)
{
	const char *value = history_value(h, m->value);
	bool missing = operation_is_missing(h, m->value);

	switch (m->kind) {
	case SERIAL_READ:
		put_words(b, m->unknown ? "read something" : missing ? "found no key" : "read ",
			  m->unknown || missing ? NULL : value, "");
		break;
	case SERIAL_READ_LIST:
		buf_puts(b, m->unknown ? "read something" : "read ");
		if (!m->unknown)
			put_list(b, h, m);
		break;
	case SERIAL_READ_OTHER:
		put_words(b, missing ? "found a value" : "found a value other than ", missing ? NULL : value, "");
		break;
	case SERIAL_READ_NOT:
		put_words(b, "did not find ", value, "");
		break;
	case SERIAL_READ_OR_MISSING:
		put_words(b, "found ", value, " or no key");
		break;
	case SERIAL_WRITE:
		put_words(b, missing ? "deleted" : "wrote ", missing ? NULL : value, "");
		break;
	case SERIAL_APPEND:
		put_words(b, "appended ", value, "");
		break;
	}
	if (missing && !m->unknown && (m->kind == SERIAL_WRITE || m->kind == SERIAL_READ))
		operation_put_key(b, h, m->key, " ");
	else
		operation_put_key(b, h, m->key, m->kind == SERIAL_WRITE || m->kind == SERIAL_APPEND ? " to " :
				  m->kind == SERIAL_READ || m->kind == SERIAL_READ_LIST ? " from " : " in ");
}

void operation_put_micro(struct buf *b, const struct history *h, enum serial_kind kind, uint32_t key, uint32_t value)
{
	words_of_micro(b, h, &(struct serial_micro){ .kind = kind, .key = key, .value = value });
}

void operation_of_transaction(struct operation *d, const struct history *h, uint32_t key, uint32_t transaction)
{
	const struct serial_txn *t = history_transaction(h, transaction);

	(void)key;                      /* it has several */
	*d = (struct operation){ .process = operation_client(history_transaction_process(h, transaction)),
				 .called = t->called, .returned = t->returned, .certain = t->certain };
	if (!t->certain)
		buf_puts(&d->words, "possibly ");
	for (uint32_t i = 0; i < t->count; i++) {
		buf_puts(&d->words, i ? "\n" : "");
		words_of_micro(&d->words, h, &t->micro[i]);
	}
	buf_putc(&d->words, '\0');
}

/* --- Both --- */

void operation_release(struct operation *d)
{
	buf_release(&d->words);
}

uint64_t operation_line(const struct operation *d)
{
	return d->certain && d->returned != LIN_NEVER ? d->returned : d->called;
}
