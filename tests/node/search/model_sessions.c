/*
 * Sessions in the model. It forgets nothing, but knows from when on the nodes may have forgotten a session. Until then
 * their behaviour is determined. After that a request with a stamp still must not run twice.
 */
#include "lib/base/err.h"
#include "tests/node/search/judge.h"

#include <inttypes.h>

enum { WINDOW = 16, SEQ_MAX = 256, AGE_FACTOR_6 = 256 };

#define STAMPS "faultline:stamps"       /* not a session: it carries the stamps of a group to another */

struct turn {
	json_t *answer;                 /* nullptr: the request has not come */
	uint64_t at;
	bool guarded;                   /* it ran here with a stamp */
};

struct sessions {
	struct sessions *next;
	const char *name;
	uint64_t seq;                   /* the highest that has come */
	uint64_t began;                 /* the entry that made it, or 0 */
	uint64_t stamp, stamped;        /* the highest stamp of a request that ran, and its entry */
	uint64_t used, named;           /* the last entry that certainly used it, and the last that may have */
	bool shaky;                     /* it may have been forgotten at some time */
	bool merged;                    /* another group has told of it */
	bool unstamped;                 /* a request without a stamp has run */
	struct turn turn[SEQ_MAX];
};

bool sessions_may_forget(void)
{
	for (const struct sessions *s = history->sessions; s; s = s->next)
		if (s->shaky)
			return true;
	return plan_knob("KV_SESSIONS_MAX", 0) || plan_knob("KV_SESSION_ENTRIES", 0);
}

void sessions_evict(struct history *h)
{
	for (struct sessions *s = h->sessions; s; s = s->next)
		s->shaky |= s->seq && !s->unstamped && !s->merged;
}

static struct sessions *find(const struct history *h, const char *name)
{
	struct sessions *s = h->sessions;

	while (s && strcmp(s->name, name))
		s = s->next;
	return s;
}

uint64_t sessions_count(const struct history *h, uint64_t at)
{
	uint64_t count = 0;

	for (const struct sessions *s = h->sessions; s; s = s->next)
		count += s->began && s->began <= at && strcmp(s->name, STAMPS);
	return count;
}

/*
 * In version 6, a full table evicts a session of the client with the most.  That client has more than an equal share, unless
 * each client has only one session.
 */
static bool may_exceed_share(const struct history *h, const struct sessions *s)
{
	uint64_t all = 0, own = 0, clients = 0, most = plan_knob("KV_SESSIONS_MAX", NEVER);

	for (const struct sessions *other = h->sessions; other; other = other->next) {
		const struct sessions *same = other->next;

		while (same && !model_same_client(same->name, other->name))
			same = same->next;
		all++;
		own += model_same_client(s->name, other->name);
		clients += !same;
	}
	return all > most && (own * clients > most || clients >= most);
}

static bool may_be_forgotten(const struct history *h, const struct sessions *s, uint64_t at)
{
	uint64_t others = 0;

	if (s->shaky || !s->seq)
		return s->shaky;
	for (const struct sessions *other = h->sessions; other; other = other->next)
		others += other != s && other->named >= s->used;
	if (h->entry[at - 1].state->version >= 6 && may_exceed_share(h, s))
		return true;
	if (h->entry[s->used].state->version >= 6)
		return (at - s->used) / AGE_FACTOR_6 >= plan_knob("KV_SESSION_ENTRIES", NEVER);
	return others >= plan_knob("KV_SESSIONS_MAX", NEVER) || at - s->used > plan_knob("KV_SESSION_ENTRIES", NEVER);
}

/* The highest stamp that the nodes can have forgotten before this entry. Another group can bring any stamp. */
static uint64_t forgotten_stamp(const struct history *h, uint64_t at)
{
	uint64_t stamp = 0;

	for (const struct sessions *s = h->sessions; s; s = s->next)
		if (s->merged && (sessions_may_forget() || !strcmp(s->name, STAMPS)))
			return NEVER;
		else if (s->stamp > stamp && may_be_forgotten(h, s, at))
			stamp = s->stamp;
	return stamp;
}

static struct sessions *name_session(struct history *h, const char *name, uint64_t seq, uint64_t at)
{
	struct sessions *s = find(h, name);

	if (seq >= SEQ_MAX)
		die(EXIT_DATA, "a session of a plan has fewer than %d requests", SEQ_MAX);
	if (!s) {
		s = must_calloc(1, sizeof(*s));
		s->next = h->sessions;
		s->name = name;
		h->sessions = s;
	}
	s->shaky = may_be_forgotten(h, s, at);
	return s;
}

/* The error of a request that has not come before, or NO_ERROR if it runs. */
static int verdict(const struct sessions *s, const json_t *request, const struct state *before)
{
	uint64_t seq = number_in(request, "seq");

	if (seq + WINDOW <= s->seq)
		return FORGOTTEN;
	if (field(request, "needs"))
		return model_lacks(before, request) ? UNAVAILABLE : NO_ERROR;
	if (seq <= s->seq + 1)
		return NO_ERROR;
	return s->seq ? ABORT : FORGOTTEN;
}

/* The model does not count bytes, so `drop_replies` may have dropped any earlier reply. */
static bool may_be_dropped(const struct turn *turn, const struct entry *retry)
{
	for (const struct entry *e = &history->entry[turn->at]; e < retry; e++)
		if (has_type(e->command, "drop_replies"))
			return true;
	return false;
}

static bool is_right_refusal(const struct sessions *s, const struct entry *e, const struct state *before,
			     uint64_t forgotten)
{
	uint64_t seq = number_in(e->command, "seq");
	const struct turn *turn = &s->turn[seq];
	int code = code_of(e->answer);

	if (code == FORGOTTEN && field(e->answer, "stamp"))
		return field(e->command, "stamp") && number_in(e->command, "stamp") <= forgotten;
	if (code == FORGOTTEN && (s->shaky || seq + WINDOW <= s->seq))
		return true;
	if (turn->answer && code == FORGOTTEN && (set.small || set.few_answers || may_be_dropped(turn, e)))
		return true;
	if (turn->answer && same_answer(turn->answer, e->answer))
		return true;
	if (!s->shaky)
		return !turn->answer && code == verdict(s, e->command, before);
	/* What another group tells may replace what was forgotten here. */
	if (turn->answer && !turn->guarded)
		return true;
	return !turn->guarded && (code == ABORT || (code == UNAVAILABLE && model_lacks(before, e->command)));
}

void sessions_judge(struct history *h, uint64_t at, const struct state *before)
{
	const struct entry *e = &h->entry[at];
	uint64_t seq = number_in(e->command, "seq"), forgotten = forgotten_stamp(h, at);
	struct sessions *s = name_session(h, string_of(field(e->command, "session")), seq, at);
	struct turn *turn = &s->turn[seq];

	/* A request that is refused for its stamp or for what it needs leaves its session alone. */
	if (e->ran || (!field(e->answer, "stamp") && code_of(e->answer) != UNAVAILABLE))
		s->named = at;
	/* Within a batch, each command changes the offset of the indexes, which is part of the hash. */
	if (!e->ran && field(e->answer, "stamp") && !plan_knob("KV_SESSION_ENTRIES", 0) &&
	    e->log_index != e[-1].log_index && e->state_hash != e[-1].state_hash)
		found("a stale request changes the state", "entry %" PRIu64 " %s", at, shown(e->command));
	if (!e->ran) {
		if (!is_right_refusal(s, e, before, forgotten))
			found("wrong answer of a session", "entry %" PRIu64 " %s gets %s; the first answer was %s", at,
			      shown(e->command), shown(e->answer), shown(turn->answer));
		return;
	}
	if (turn->answer && (turn->guarded || !s->shaky))
		found("a request runs twice", "%s at %" PRIu64 " and %" PRIu64, shown(e->command), turn->at, at);
	else if (!s->shaky && verdict(s, e->command, before) != NO_ERROR)
		found("a request runs out of turn", "entry %" PRIu64 " %s", at, shown(e->command));
	*turn = (struct turn){ e->answer, at, .guarded = field(e->command, "stamp") && before->version >= 3 };
	s->began = s->seq ? s->began : at;
	s->seq = seq > s->seq ? seq : s->seq;
	s->used = at;
	s->unstamped |= !turn->guarded;
	if (number_in(e->command, "stamp") > s->stamp) {
		s->stamp = number_in(e->command, "stamp");
		s->stamped = at;
	}
}

/* --- Operations ["session",NAME,SEQ,ANSWERS] --- */

static const char *name_of(const json_t *operation)
{
	return string_of(json_array_get(operation, 1));
}

static uint64_t seq_of(const json_t *operation)
{
	return (uint64_t)json_integer_value(json_array_get(operation, 2));
}

static void merge(struct history *h, const json_t *operation, uint64_t at)
{
	const json_t *answers = json_array_get(operation, 3);
	uint64_t seq = seq_of(operation), first = seq + 1 - json_array_size(answers);
	struct sessions *s = name_session(h, name_of(operation), seq, at);

	for (uint64_t i = first; i <= seq; i++) {
		json_t *answer = json_array_get(answers, i - first);

		if (json_is_null(answer))
			continue;
		if (!s->turn[i].answer)
			s->turn[i] = (struct turn){ .answer = answer, .at = at };
		else if (s->shaky && !same_answer(answer, s->turn[i].answer) && code_of(answer) != FORGOTTEN)
			s->turn[i].guarded = false;
	}
	s->merged = true;
	s->named = at;
	if (!s->seq)
		s->began = s->used = at;
	s->seq = seq > s->seq ? seq : s->seq;
}

void sessions_merge(struct history *h, uint64_t at)
{
	const json_t *operations = field(h->entry[at].command, "txn");

	for (size_t i = 0; i < json_array_size(operations); i++)
		if (!strcmp(string_of(json_array_get(json_array_get(operations, i), 0)), "session"))
			merge(h, json_array_get(operations, i), at);
}

static bool is_right_item(const struct history *h, const json_t *item, uint64_t at)
{
	const struct sessions *s = find(h, name_of(item));
	const json_t *answers = json_array_get(item, 3);
	uint64_t first = seq_of(item) + 1 - json_array_size(answers);

	if (!s || seq_of(item) > s->seq)
		return false;
	for (uint64_t seq = first; !s->shaky && seq < SEQ_MAX; seq++) {
		const json_t *told = json_array_get(answers, seq - first);
		const struct turn *turn = &s->turn[seq];
		bool has_come = turn->answer && turn->at <= at;

		if (json_is_object(told) != has_come ||
		    (has_come && code_of(told) != FORGOTTEN && !same_answer(told, turn->answer)))
			return false;
	}
	return true;
}

static const json_t *item_of(const json_t *items, const char *name)
{
	for (size_t i = 0; i < json_array_size(items); i++)
		if (!strcmp(name_of(json_array_get(items, i)), name))
			return json_array_get(items, i);
	return nullptr;
}

/* Only the limits may leave a session out. The stamps then have to keep its requests from running in another group. */
static void judge_omission(const struct sessions *s, const json_t *items, uint64_t at)
{
	const json_t *stamps = json_array_get(json_array_get(item_of(items, STAMPS), 3), 0);

	if (!sessions_may_forget() && !plan_knob("KV_SESSIONS_TOLD_MAX", 0) && !set.small && s->used <= at)
		found("sessions leaves one out", "%s at %" PRIu64, s->name, at);
	if (s->stamped <= at && s->stamp > number_in(stamps, "forgotten"))
		found("sessions hides a forgotten stamp", "%" PRIu64 " of %s; it tells %s", s->stamp, s->name,
		      shown(stamps));
}

void sessions_judge_page(const struct history *h, uint64_t at, const json_t *request, const json_t *reply)
{
	const json_t *items = field(reply, "items");
	const char *after = string_of(field(request, "after")), *last = after;

	for (size_t i = 0; i < json_array_size(items); i++) {
		const json_t *item = json_array_get(items, i);

		if (!strcmp(name_of(item), STAMPS))
			continue;
		if (strcmp(name_of(item), last) <= 0 || !is_right_item(h, item, at))
			found("wrong answer to sessions", "%s at %" PRIu64, shown(item), at);
		last = name_of(item);
	}
	for (const struct sessions *s = h->sessions; s; s = s->next)
		if (s->seq && strcmp(s->name, STAMPS) && strcmp(s->name, after) > 0 && !item_of(items, s->name) &&
		    (!json_is_true(field(reply, "more")) || strcmp(s->name, last) < 0))
			judge_omission(s, items, at);
}
