/*
 * A line of a history: lib/base/json's scan checks the whole of it, then its members are found, and an operation begins or is
 * over.
 *
 * Invariant: a process has at most one operation in flight, and none after an info.  In a history without invocations
 * each line is a whole transaction, and the process is only a label.
 */
#include "cmd/lincheck/history/inside.h"
#include "lib/base/cli/value.h"

#include <assert.h>
#include <string.h>

#define NOT_INVOKED "a completion of process %s has no invocation%s"

enum type { TYPE_NONE, TYPE_INVOKE, TYPE_OK, TYPE_FAIL, TYPE_INFO };

static const char *const type_name[] = { [TYPE_INVOKE] = "invoke", [TYPE_OK] = "ok", [TYPE_FAIL] = "fail", [TYPE_INFO] = "info" };
static const char *const function_name[] = { [F_READ] = "read", [F_WRITE] = "write", [F_CAS] = "cas", [F_DELETE] = "delete",
					     [F_TXN] = "txn", [F_CALL] = "operation" };

static inline int word(const struct wire_value *value, const char *const *names, int count)
{
	for (int i = 1; i < count; i++)
		if (wire_is(value, names[i]))
			return i;
	return 0;
}

static inline bool is_null(const struct wire_value *value)
{
	return !value->kind || wire_null(value);
}

/* --- Values --- */

/* What is written: any value; null only if that is one. */
static int written(struct history *h, const struct wire_value *value, uint32_t *number)
{
	if (!value->kind)
		return history_refuse(h, "a write has no value");
	if (wire_null(value) && !h->null_is_value)
		return history_refuse(h, NULL_WRITTEN);
	return history_value_number(h, value->json, number);
}

/* Some write [key,from,to] where others have [key,[from,to]]. */
static int pair(struct history *h, const struct wire_value *value, uint32_t *from, uint32_t *to)
{
	struct wire_value element[4];
	size_t n = value_elements(*value, element, 4);
	int rc;

	if (n != 2 && (n != 3 || h->pairs != HISTORY_PAIRS_KEY))
		return history_refuse(h, "the value of a cas is not [from,to]");
	if (!h->null_is_value && (wire_null(&element[n - 2]) || wire_null(&element[n - 1])))
		return history_refuse(h, NULL_WRITTEN);
	rc = history_value_number(h, element[n - 2].json, from);
	return rc ? rc : history_value_number(h, element[n - 1].json, to);
}

/* --- Beginning --- */

static struct record *new_record(struct history *h)
{
	if (h->records == LIN_OPS_MAX - 1)
		return NULL;
	if (h->records % RECORDS_A_PIECE == 0) {
		if (!MEMORY_RESERVE(&h->memory, h->piece, h->piece_room, h->pieces + 1) ||
		    !MEMORY_NEW(&h->memory, h->piece[h->pieces], RECORDS_A_PIECE))
			return NULL;
		h->pieces++;
	}
	return history_record(h, h->records++);
}

static int begin(struct history *h, enum function f, uint32_t process, const struct wire_value *m)
{
	struct record r = { .f = (uint8_t)f, .called = h->line, .process = process };
	struct record *kept;
	int rc = 0;

	/* With a value from the beginning no key is missing, and a cas creates none. */
	r.create = !h->initial && wire_true(&m[M_CREATE]);
	if (f == F_DELETE && h->initial)
		return history_refuse(h, DELETE_WITH_INITIAL);
	if (f == F_TXN && m[M_KEY].kind && h->pairs == HISTORY_PAIRS_KEY)
		return history_refuse(h, "txns are grouped by independent keys: check each key's history separately");
	if (f != F_TXN)
		rc = history_key_number(h, &m[M_KEY], &r.key);
	if (rc)
		return rc;
	switch (f) {
	case F_WRITE: rc = written(h, &m[M_VALUE], &r.value); break;
	case F_CAS: rc = pair(h, &m[M_VALUE], &r.from, &r.value); break;
	case F_DELETE: r.missing_ok = wire_is(&m[M_VALUE], "missing_ok"); break;
	case F_TXN: rc = txn_begin(h, &r, &m[M_VALUE]); break;
	case F_CALL: rc = call_begin(h, &r, m); break;
	default: break;
	}
	if (!rc && f != F_READ && f != F_TXN && f != F_CALL)
		rc = history_note_written(h, r.key);
	if (rc)
		return rc;
	kept = new_record(h);
	if (!kept)
		return -2;
	*kept = r;
	h->process[process - 1] = h->records;
	h->counts.begun++;
	return 0;
}

/* --- The end of an operation --- */

static int done(struct history *h, struct record *r, const struct wire_value *value)
{
	uint32_t from = r->from, to = r->value;
	int rc = 0;

	r->fate = FATE_OK;
	switch (r->f) {
	case F_READ:
		if (!value->kind)
			return history_refuse(h, READ_WITHOUT_VALUE);
		if (h->foreign && h->initial && wire_null(value)) {
			r->fate = FATE_GONE;
			h->nil_reads++;
			return 0;
		}
		rc = history_note_read(h, r->key, value->json);
		return rc ? rc : history_value_number(h, value->json, &r->value);
	case F_WRITE:
		if (!is_null(value))
			rc = written(h, value, &to);
		break;
	case F_CAS:
		if (!is_null(value))
			rc = pair(h, value, &from, &to);
		break;
	case F_TXN:
		return txn_done(h, r, value);
	default:
		break;
	}
	if (!rc && (from != r->from || to != r->value))
		return history_refuse(h, "the value differs from line %ju, which invoked the %s", (uintmax_t)r->called,
				      function_name[r->f]);
	return rc;
}

/* Maelstrom's own name of an error, as a keyword of its language or a string. */
static bool error_is(const struct wire_value *error, const char *name)
{
	char text[32];

	return wire_string(error, text, sizeof(text) - 1) && !strcmp(text + (*text == ':'), name);
}

/* Maelstrom: "error":["key-does-not-exist",...]. */
uint64_t history_seen(const struct wire_value *m)
{
	struct wire_value error = m[M_ERROR];
	uint64_t code;

	if (wire_u64(&m[M_CODE], &code))
		return code == WIRE_NO_KEY || code == WIRE_PRECONDITION ? code : 0;
	if (error.kind == WIRE_OTHER && !value_elements(m[M_ERROR], &error, 1))
		return 0;
	if (error_is(&error, "key-does-not-exist"))
		return WIRE_NO_KEY;
	return error_is(&error, "precondition-failed") ? WIRE_PRECONDITION : 0;
}

/* It saw that the key was missing. */
static int saw_nothing(struct history *h, struct record *r)
{
	r->fate = FATE_NO_KEY;
	/* If a key cannot be missing, that is a read of what was never there. */
	if (r->f != F_READ && !h->initial)
		return 0;
	r->f = F_READ;
	r->fate = FATE_OK;
	return history_value_number(h, wire_text_of("null"), &r->value);
}

/* What a cas saw that failed, if nothing is told of it. */
static enum fate fate_of_cas(struct history *h, const struct wire_value *m)
{
	if (m[M_CODE].kind || !is_null(&m[M_ERROR]))
		return FATE_GONE;
	h->failed_cas += !h->options.failed_cas;
	return h->options.failed_cas == HISTORY_CAS_OTHER ? FATE_NOT_FROM : FATE_GONE;
}

static int failed(struct history *h, struct record *r, const struct wire_value *m)
{
	uint64_t code = history_seen(m), operation;

	r->fate = FATE_GONE;
	if (code == WIRE_NO_KEY && r->f != F_WRITE && r->f != F_TXN)
		return saw_nothing(h, r);
	if (r->f == F_CAS && code != WIRE_PRECONDITION)
		r->fate = fate_of_cas(h, m);
	else if (r->f == F_CAS)         /* the other value may be the one that keys begin with */
		r->fate = h->null_is_value ? FATE_NOT_FROM : FATE_OTHER_VALUE;
	if (r->fate == FATE_GONE && history_note_failed(h, r))
		return -2;
	if (r->f == F_TXN && code == WIRE_PRECONDITION && wire_u64(&m[M_OPERATION], &operation))
		return txn_refused(h, r, &m[M_VALUE], operation, &m[M_FOUND]);
	return 0;
}

static int check_fits(struct history *h, const struct record *r, enum function f, const struct wire_value *key)
{
	uint32_t number;

	if (f != r->f)
		return history_refuse(h, "f is %s, but the invocation on line %ju has %s", function_name[f],
				      (uintmax_t)r->called, function_name[r->f]);
	if (f == F_TXN || is_null(key))
		return 0;
	if (history_key_number(h, key, &number))
		return -2;
	if (number != r->key)
		return history_refuse(h, "the key differs from line %ju, which invoked the %s", (uintmax_t)r->called,
				      function_name[f]);
	return 0;
}

static int end(struct history *h, enum type type, enum function f, uint32_t process, const struct wire_value *m)
{
	struct record *r = history_record(h, h->process[process - 1] - 1);
	int rc;

	if (h->foreign && r->f == F_TXN && type != TYPE_OK)
		f = F_TXN;
	rc = check_fits(h, r, f, &m[M_KEY]);
	h->process[process - 1] = type == TYPE_INFO ? PROCESS_ENDED : PROCESS_FREE;
	if (rc || type == TYPE_INFO)
		return rc;
	r->returned = h->line;
	h->counts.succeeded += type == TYPE_OK;
	if (f == F_CALL)
		return call_end(h, r, type == TYPE_OK, m);
	if (type == TYPE_OK)
		return done(h, r, &m[M_VALUE]);
	return failed(h, r, m);
}

/* --- A line --- */

/* The process's number; 0: memory. */
static uint32_t number_process(struct history *h, struct wire_text json)
{
	uint32_t before = h->processes.count, n = texts_number(&h->processes, history_canonical(h, json));

	if (!MEMORY_RESERVE(&h->memory, h->process, h->process_room, n))
		return 0;
	if (n > before)
		h->process[n - 1] = PROCESS_FREE;
	return n;
}

/* Jepsen's kafka workload has values such as [[:send 7 1] [:poll]], and assigns or subscribes to a list of keys. */
static bool is_of_kafka(const struct wire_value *m)
{
	struct wire_value micro, f;

	if (wire_is(&m[M_F], "assign") || wire_is(&m[M_F], "subscribe"))
		return value_elements(m[M_VALUE], &micro, 1);
	if (!wire_is(&m[M_F], "send") && !wire_is(&m[M_F], "poll") && !wire_is(&m[M_F], "txn"))
		return false;
	return value_elements(m[M_VALUE], &micro, 1) && value_elements(micro, &f, 1) && (wire_is(&f, "send") || wire_is(&f, "poll"));
}

static int refuse_kafka(struct history *h)
{
	return history_refuse(h, "no built-in model reads the operations of the kafka workload: "
			      "convert them to publish and poll, as lincheck(1) describes");
}

/* An operation that no register has; another object may. */
static int refuse_function(struct history *h, const struct wire_value *f)
{
	char name[HISTORY_EXCERPT_BYTES];
	const char *object = NULL;

	if (h->options.object_of && wire_string(f, name, sizeof(name) - 1))
		object = h->options.object_of(name);
	if (object)
		return history_refuse(h, "f is \"%s\", which is an operation of a %s: use --model", name, object);
	if (wire_is(f, "send") || wire_is(f, "crash"))
		return refuse_kafka(h);
	if (wire_is(f, "broadcast"))
		return history_refuse(h, "no built-in model reads the broadcast workload: convert it to a set, as lincheck(1) describes");
	if (wire_is(f, "echo") || wire_is(f, "generate"))
		return history_refuse(h, "no built-in model reads the %s workload: write a model program, as faultline-models(7) describes",
				      wire_is(f, "echo") ? "echo" : "unique-ids");
	if (wire_is(f, "add"))
		return history_refuse(h, "f is \"add\", which is an operation of a set or a counter: use --model set or --model counter");
	if (wire_is(f, "publish") || wire_is(f, "poll"))
		return history_refuse(h, "f is %.*s, which is an operation of a stream: use --model stream",
				      (int)f->json.len, f->json.p);
	if (wire_is(f, "append"))
		return history_refuse(h, "f is \"append\", which is an operation of a log or a string: use --model");
	return history_refuse(h, "f is %s, which is not read, write, cas, delete or txn: use --model",
			      json_excerpt(f->json.p, f->json.len, HISTORY_EXCERPT_BYTES).s);
}

/* In histories of other programs transactions are known by their value; one that did not end well may have none. */
static bool is_txn(const struct history *h, const struct wire_value *m)
{
	bool is_list = m[M_VALUE].kind == WIRE_OTHER && *m[M_VALUE].json.p == '[';

	if (h->options.objects)
		return false;
	if (!is_null(&m[M_F]))
		return h->foreign && is_list && history_has_micros(&m[M_VALUE]);
	return is_list || (h->foreign && (wire_is(&m[M_TYPE], "fail") || wire_is(&m[M_TYPE], "info")));
}

/* 1: the line is of somebody else, as Jepsen's nemesis. */
static int check_line(struct history *h, const struct wire_value *m, enum type *type, enum function *f)
{
	if (m[M_PROCESS].kind != WIRE_NUMBER && m[M_PROCESS].kind != WIRE_STRING && !(h->foreign && is_null(&m[M_PROCESS])))
		return history_refuse(h, m[M_PROCESS].kind ? "process is not a number or name" : "process is missing");
	if (is_txn(h, m))
		*f = F_TXN;
	else if (m[M_F].kind != WIRE_STRING)
		return history_refuse(h, m[M_F].kind ? "f is not a string" : "f is missing");
	else
		*f = h->options.objects ? F_CALL : (enum function)word(&m[M_F], function_name, F_TXN + 1);
	if (*f == F_CALL && wire_is(&m[M_PROCESS], "nemesis"))
		return 1;
	if (!*f && m[M_PROCESS].kind == WIRE_STRING)
		return 1;
	if ((!*f || *f == F_TXN || (*f == F_CALL && !h->options.nameless)) && !h->counts.succeeded && is_of_kafka(m))
		return refuse_kafka(h);
	if (!*f)
		return refuse_function(h, &m[M_F]);
	*type = (enum type)word(&m[M_TYPE], type_name, TYPE_INFO + 1);
	if (!*type)
		return history_refuse(h, m[M_TYPE].kind ? "type is not invoke, ok, fail or info" : "type is missing");
	return 0;
}

static int take(struct history *h, const struct wire_value *m)
{
	enum function f = F_NONE;
	enum type type = TYPE_NONE;
	uint32_t process, state;
	const char *name;
	int rc = check_line(h, m, &type, &f);

	h->counts.ignored += rc > 0;
	if (rc > 0)
		doubt_skipped(h, m);
	if (rc)
		return rc < 0 ? rc : 0;
	if (type != TYPE_INFO)
		doubt_time(h, &m[M_TIME], type == TYPE_INVOKE);
	process = number_process(h, m[M_PROCESS].kind ? m[M_PROCESS].json : wire_text_of("null"));
	if (!process)
		return -2;
	state = h->process[process - 1];
	name = texts_text(&h->processes, process);
	if (type == TYPE_INVOKE && h->untimed) {
		h->line = h->untimed;
		return history_refuse(h, NOT_INVOKED, history_excerpt(texts_text(&h->processes, 1)).s, "");
	}
	if (type != TYPE_INVOKE && (h->untimed || !h->counts.begun)) {
		if (f != F_TXN)
			return history_refuse(h, NOT_INVOKED, history_excerpt(name).s, "; only a txn may lack one");
		h->untimed = h->untimed ? h->untimed : h->line;
		rc = begin(h, f, process, m);
		return rc ? rc : end(h, type, f, process, m);
	}
	if (type == TYPE_INVOKE && state == PROCESS_FREE)
		return begin(h, f, process, m);
	if (state == PROCESS_ENDED)
		return history_refuse(h, "process %s continues after an info: give the client a new process number",
				      history_excerpt(name).s);
	if (type == TYPE_INVOKE)
		return history_refuse(h, "process %s invokes an operation before completing the one on line %ju",
				      history_excerpt(name).s, (uintmax_t)history_record(h, state - 1)->called);
	if (state == PROCESS_FREE)
		return history_refuse(h, NOT_INVOKED, history_excerpt(name).s, "");
	return end(h, type, f, process, m);
}

static struct wire_text without_indent(const char *line, size_t len)
{
	while (len && (*line == ' ' || *line == '\t' || *line == '\r')) {
		line++;
		len--;
	}
	return (struct wire_text){ .p = line, .len = len };
}

/* An operator action is not checked.  It needs a marker, because a model program may have its own `admin`. */
static bool is_operator_action(struct wire_text line, const struct wire_value *m)
{
	struct wire_value marker;

	if (!wire_is(&m[M_F], "admin"))
		return false;
	wire_body(WIRE_NAMES("operator_action"), line, &marker);
	return marker.kind && wire_text_is(marker.json, "true");
}

int history_take(struct history *h, struct wire_text line)
{
	struct wire_value member[MEMBERS];
	bool waits = false;
	int rc = 0;

	wire_body(h->names, line, member);
	if (is_operator_action(line, member)) {
		h->counts.ignored++;
		return 0;
	}
	if (member[M_TIME].kind && doubt_has_own_clock(line))
		member[M_TIME].kind = WIRE_ABSENT;
	/* Jepsen numbers its lines, and Elle's completions need no process. */
	if (!h->counts.begun && !member[M_KEY].kind &&
	    (member[M_INDEX].kind || (is_null(&member[M_PROCESS]) && !wire_is(&member[M_TYPE], "invoke"))))
		history_is_foreign(h);
	if (h->pairs == HISTORY_PAIRS_UNSAID)
		rc = pairs_wait(h, line, member, &waits);
	if (!rc && !waits && h->pairs == HISTORY_PAIRS_KEY && !member[M_KEY].kind)
		rc = pairs_split(h, member);
	return rc || waits ? rc : take(h, member);
}

void history_place(struct history *h, uint64_t line)
{
	assert(line > h->line);
	h->placed = true;
	h->line = line <= HISTORY_LINES_MAX ? (uint32_t)line - 1 : HISTORY_LINES_MAX;
}

int history_feed(struct history *h, const char *line, size_t len, char problem[HISTORY_PROBLEM_BYTES])
{
	struct wire_text text = without_indent(line, len);
	struct json_scan scan;
	int rc;

	assert(!h->ended);
	h->problem = problem;
	if (h->line == HISTORY_LINES_MAX)
		return history_refuse(h, "more than %ju lines", (uintmax_t)HISTORY_LINES_MAX);
	h->counts.lines = ++h->line;
	if (!text.len)
		return 0;
	rc = json_scan(&scan, line, len, NULL, 0, NULL);
	if (rc == -1 && h->placed)
		return history_refuse(h, "%s", scan.error);
	if (rc == -1)
		return history_refuse(h, "byte %zu: %s", scan.at + 1, scan.error);
	if (rc)
		return rc;
	rc = history_take(h, text);
	/* A line that had to wait may be the wrong one. */
	if (rc == -1)
		h->counts.lines = h->line;
	return rc;
}

int history_end(struct history *h, char problem[HISTORY_PROBLEM_BYTES])
{
	int rc;

	assert(!h->ended);
	h->problem = problem;
	h->ended = true;
	rc = pairs_end(h);
	return rc ? rc : history_sort(h);
}
