/* The log as the nodes apply it. All nodes have to agree at every index, and each new entry runs in the model. */
#include "lib/base/err.h"
#include "tests/node/search/judge.h"

#include <inttypes.h>
#include <stdlib.h>

struct history *history;

nodeset nodes_in(const json_t *names)
{
	nodeset nodes = 0;

	for (size_t i = 0; i < json_array_size(names); i++)
		EACH_NODE(n, ~0U)
			nodes |= strcmp(n->name, string_of(json_array_get(names, i))) ? 0 : n->bit;
	return nodes;
}

uint64_t entry_of(const struct history *h, uint64_t log_index)
{
	uint64_t at = h->top - h->entry[h->top].log_index + log_index;

	while (at <= h->top && h->entry[at].log_index > log_index)
		at -= h->entry[at].log_index - log_index;
	return at;
}

uint64_t meaning_of(const json_t *command)
{
	char *canonical = json_dumps(command, JSON_COMPACT | JSON_SORT_KEYS);
	uint64_t hash = hash_bytes(canonical, strlen(canonical));

	free(canonical);
	return hash;
}

/* --- A new entry --- */

/* The first id in the cluster's own entries counts. */
static void take_id(const json_t *command, uint64_t at)
{
	if (history->id || at <= history->inherited || strcmp(string_of(json_array_get(command, 0)), "version"))
		return;
	history->id = (uint64_t)json_integer_value(json_array_get(command, 2));
	if (history->id && history->former && history->id == history->former->id)
		found("two clusters have the same id", "%s", shown(command));
}

/* ["version",N,ID,JUMP] or ["version",N] */
static void take_version(struct state *s, const json_t *command, uint64_t at)
{
	uint64_t version = (uint64_t)json_integer_value(json_array_get(command, 1));
	uint64_t jump = (uint64_t)json_integer_value(json_array_get(command, 3));

	if (version >= 4 && s->version < 4)
		s->deletions_floor = at + s->offset - 1;
	if (version > s->version)
		s->version = (unsigned)version;
	if (jump <= at + s->offset)
		return;
	s->offset = jump - at;
	s->jumped = s->deletions_floor = jump;
	for (int key = 0; key < KEYS_MAX; key++)
		s->cell[key].index = jump;
}

static uint64_t quorum2_of(uint64_t one, uint64_t two, nodeset voters)
{
	return two || !one ? two : count_of(voters) + 1 - one;
}

/* In Paxos, a configuration has no effect unless it follows the one in force. */
static void take_config(struct entry *e, uint64_t at)
{
	uint64_t version = number_in(e->command, "version");

	if (at == history->inherited && at > history->base)
		history->config_version = version;
	if (at <= history->inherited || (set.paxos && version != history->config_version + 1))
		return;
	history->config_version = version;
	e->voters = nodes_in(field(e->command, "voters"));
	e->learners = nodes_in(field(e->command, "learners"));
	if (field(e->command, "quorums"))
		e->quorum2 = quorum2_of(number_in(field(e->command, "quorums"), "quorum1"),
					number_in(field(e->command, "quorums"), "quorum2"), e->voters);
	if (count_of(e->voters) < history->fewest_voters)
		history->fewest_voters = count_of(e->voters);
	operator_members_changed(e[-1].voters, e[-1].learners);
}

static void take_request(struct entry *e, uint64_t at, const struct state *before)
{
	const struct lease *lease = model_lease(before, string_of(field(e->command, "lease")));
	json_t *right;

	if (field(e->command, "session"))
		sessions_judge(history, at, before);
	if (!e->ran)
		return;
	right = model_lacks(before, e->command) ? model_missing_needs() :
		model_run(e->state, e->command, at, true, e->answer);
	if (!same_answer(right, e->answer)) {
		found(text_of("wrong answer to %s", string_of(field(e->command, "type"))),
		      "entry %" PRIu64 " %s gets %s, not %s", at, shown(e->command), shown(e->answer), shown(right));
		run_end();
	}
	if (has_type(e->answer, "txn_ok"))
		sessions_merge(history, at);
	if (has_type(e->answer, "expire_ok") && lease)
		lease_expired(lease->began);
	if (at > history->inherited && visible(at) <= history->floor && field(e->command, "msg_id"))
		found("indexes go back in a new cluster", "%" PRIu64 " after %" PRIu64, visible(at), history->floor);
}

static void take_tick(struct entry *e, uint64_t at)
{
	if (at > history->base)
		judge_expired_keys(at);
	model_tick(e->state, e->command, at, e->answer);
}

/* model_sessions.c allows for the dropped replies and sessions. */
static void take_drop(struct entry *e, uint64_t at)
{
	if (e->state->version < 5 || !has_type(e->answer, "drop_replies_ok"))
		found("replies are dropped before version 5", "entry %" PRIu64 " gets %s", at, shown(e->answer));
	if (json_is_true(field(e->command, "deletions")))
		e->state->deletions_floor = at + e->state->offset;
	if (field(e->command, "sessions"))
		sessions_evict(history);
}

static void append(struct entry new)
{
	uint64_t at = history->top + 1;
	struct entry *e;

	MUST_RESERVE(history->entry, history->room, at + 1);
	e = &history->entry[at];
	*e = new;
	e->voters = e[-1].voters;
	e->learners = e[-1].learners;
	e->quorum2 = e[-1].quorum2;
	e->state = must_malloc(sizeof(*e->state));
	*e->state = *e[-1].state;
	e->state->changed = e->promised_ns = e->expired_ns = 0;
	history->top = at;
	history->inherited = entry_of(history, history->inherited_index);
	take_id(e->command, at);
	if (json_is_array(e->command) && !set.machine)
		take_version(e->state, e->command, at);
	else if (has_type(e->command, "config"))
		take_config(e, at);
	else if (set.machine && at > history->base)
		machine_decide(history, e->command);
	else if (has_type(e->command, "tick"))
		take_tick(e, at);
	else if (has_type(e->command, "drop_replies"))
		take_drop(e, at);
	else if (!set.machine && !has_type(e->command, "noop"))
		take_request(e, at, e[-1].state);
}

void history_begin(const struct history *from, uint64_t base_index, uint64_t inherited, nodeset voters)
{
	uint64_t base = from ? entry_of(from, base_index) : 0;
	static struct state nothing = { .version = 1 };
	struct history *h = must_malloc(sizeof(*h));
	struct quorums first = from ? world.node[0].quorums : (struct quorums){ set.quorum1, set.quorum2 };

	*h = (struct history){
		.former = history, .base = base, .inherited = inherited, .answered = base, .began_ns = world.now_ns,
		.inherited_index = inherited, .fewest_voters = count_of(voters), .has_grid = set.grid && !world.began_anew,
	};
	if (history && !set.machine)
		h->floor = visible(history->top) > history->floor ? visible(history->top) : history->floor;
	MUST_RESERVE(h->entry, h->room, 1);
	/* The entries that decide the commands of a snapshot can come after it. */
	if (from && world.began_anew && from->answered < base)
		h->answered = from->answered;
	h->entry[0] = (struct entry){ .state = &nothing, .voters = voters };
	if (!world.began_anew)
		h->entry[0].quorum2 = quorum2_of(first.one, first.two, voters);
	history = h;
	for (uint64_t at = 1; from && at <= base; at++)
		append(from->entry[at]);
}

/* --- The witness --- */

static uint64_t next_number(char **text)
{
	return strtoull(*text, text, 10);
}

static void take_new(struct node *n, struct entry e, const char *texts, size_t command_len)
{
	tell("%s applies %" PRIu64 " %.700s", n->name, history->top + 1, texts);
	e.command = json_loadb(texts, command_len, 0, nullptr);
	e.answer = json_loads(texts + command_len, 0, nullptr);
	if (!e.command || !e.answer) {
		found("an entry or its answer is no JSON", "%s", texts);
		run_end();
	}
	e.meaning = meaning_of(e.command);
	e.ran |= !field(e.command, "session");
	append(e);
}

/* Some plans give many clients the same msg_id, so both clusters can get equal requests. */
static bool is_unique_request(json_t *command)
{
	return field(command, "msg_id") && json_integer_value(field(command, "msg_id")) != 1;
}

/* A node of the former cluster must never get a request of this one. */
static void judge_stranger(const struct node *n, uint64_t at, uint64_t command_hash)
{
	if (at > history->inherited && at <= history->top && history->entry[at].command_hash == command_hash &&
	    is_unique_request(history->entry[at].command) &&
	    (at > n->history->top || n->history->entry[at].command_hash != command_hash))
		found("two clusters merge", "%s applies entry %" PRIu64 " of the new cluster", n->name, at);
}

static void take_applied(struct node *n, char *text)
{
	struct entry e = { .log_index = next_number(&text) };
	uint64_t at = entry_of(history, e.log_index - 1) + 1 + next_number(&text);
	const struct entry *known;
	size_t command_len;

	e.command_hash = next_number(&text);
	e.answer_hash = next_number(&text);
	e.state_hash = next_number(&text);
	e.ran = next_number(&text);
	command_len = next_number(&text);
	if (world.rolled_back) {
		rollback_note_state(n, entry_of(history, e.log_index), e.state_hash);
		return;
	}
	if (n->history != history) {
		judge_stranger(n, at, e.command_hash);
		return;
	}
	if (at > history->top + 1 || (at != n->applied + 1 && !set.machine)) {
		found("a node skips an entry", "%s applies %" PRIu64 " after %" PRIu64, n->name, at, n->applied);
		run_end();
	}
	n->applied = at;
	bulk_note_entry(n, command_len);
	if (at > history->top && command_len > 8 << 10)
		world.large_entry_ns = world.now_ns;
	if (at > history->top)
		take_new(n, e, text + 1, command_len);
	known = &history->entry[at];
	if (e.command_hash != known->command_hash || e.answer_hash != known->answer_hash ||
	    e.state_hash != known->state_hash) {
		found(e.command_hash != known->command_hash ? "replicas have different entries" :
		      "replicas have different states", "%s at %" PRIu64 " %s", n->name, at, shown(known->command));
		run_end();
	}
}

static void take_loaded(struct node *n, char *text)
{
	uint64_t at = entry_of(history, next_number(&text)), state_hash = next_number(&text);

	tell("%s loads the snapshot of %" PRIu64, n->name, at);
	n->applied = n->loaded = at;
	bulk_note_snapshot(n);
	if (world.rolled_back) {
		rollback_note_state(n, at, state_hash);
	} else if (at > history->top || state_hash != history->entry[at].state_hash) {
		found("a snapshot has a wrong state", "%s at %" PRIu64 " of %" PRIu64, n->name, at, history->top);
		run_end();
	}
}

/* This shows a loss at once that the other nodes would mostly hide. */
static void take_opened(struct node *n, uint64_t last)
{
	if (world.rolled_back)
		return;
	if (last < n->flushed || (n->damaged && n->must_refuse))
		found(n->damaged ? "damage passes unnoticed" : "a node forgets what it has flushed",
		      "%s has entries up to %" PRIu64 " of %" PRIu64, n->name, last, n->flushed);
}

void history_witness(struct node *n, char *line)
{
	char *text = strchr(line, ' ');

	*text++ = '\0';
	if (!strcmp(line, "applied")) {
		take_applied(n, text);
	} else if (!strcmp(line, "queued")) {
		fragments_note_queued(text);
	} else if (!strcmp(line, "joined")) {
		fragments_judge_joined(n, text);
	} else if (n->history != history) {
		return;
	} else if (!strcmp(line, "loaded")) {
		take_loaded(n, text);
	} else if (!strcmp(line, "opened")) {
		take_opened(n, next_number(&text));
	} else if (!strcmp(line, "repeats")) {
		found("pages of registers do not fit together", "at %s", n->name);
	} else if (!strcmp(line, "transfers")) {
		members_hand_over(n, text);
	} else if (!strcmp(line, "yields")) {
		members_judge_yielding(n, text);
	} else {
		uint64_t at = next_number(&text);

		machine_restored(at, next_number(&text));
	}
}
