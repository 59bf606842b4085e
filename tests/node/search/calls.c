/* Requests of clients and their replies. A reply is judged when it leaves the node, whose state is known then. */
#include "lib/base/err.h"
#include "tests/node/search/judge.h"

#include <inttypes.h>
#include <stdlib.h>

struct call **calls;
size_t call_count;

static size_t call_room;

static bool is_one_of(const json_t *body, const char *types)
{
	const char *type = string_of(field(body, "type")), *at = *type ? strstr(types, type) : nullptr;

	for (; at; at = strstr(at + 1, type))
		if ((at == types || at[-1] == ' ') && (!at[strlen(type)] || at[strlen(type)] == ' '))
			return true;
	return false;
}

/* A plan marks a request that has to be refused with the field `bad`, which the nodes ignore. */
static bool is_bad(const struct call *c)
{
	return field(c->request, "bad") || c->too_long;
}

static uint64_t meaning_without_id(json_t *request)
{
	json_t *copy = json_copy(request);
	uint64_t meaning;

	json_object_del(copy, "msg_id");
	meaning = meaning_of(copy);
	json_decref(copy);
	return meaning;
}

struct call *call(const char *client, struct node *n, const char *body)
{
	char *line;
	struct call *c;

	if (!n->pid || n->history != history || n->order.input_ends || world.rolled_back)
		return nullptr;
	c = must_malloc(sizeof(*c));
	*c = (struct call){
		.request = json_loads(body, 0, nullptr), .node = n, .life = n->life, .history = history,
		.sent_ns = world.now_ns, .sent_step = world.steps, .low = history->top, .applied = n->applied,
		.settled = n->settled, .reign = n->reign,
	};
	if (!json_is_object(c->request))
		die(EXIT_DATA, "not a request: '%.60s'", body);
	snprintf(c->client, sizeof(c->client), "%s", client);
	c->meaning = meaning_of(c->request);
	c->packed_meaning = has_type(c->request, "write") ? meaning_without_id(c->request) : c->meaning;
	c->writes = field(c->request, "session") || is_one_of(c->request, "write cas delete lease release apply") ||
		    !model_only_reads(c->request);
	MUST_RESERVE(calls, call_room, call_count + 1);
	calls[call_count++] = c;
	line = text_of("{\"src\":\"%s\",\"dest\":\"%s\",\"body\":%s}", client, n->name, body);
	c->too_long = set.small && strlen(line) > SMALL_LINE_BYTES;
	if (is_one_of(c->request, "propose change") && !is_bad(c))
		register_sent(c);
	tell("%.700s", line);
	deliver(n, line, strlen(line));
	if (is_one_of(c->request, "join leave transfer snapshot backup") && !field(c->request, "offset"))
		run_event(n, string_of(field(c->request, "type")));
	free(line);
	return c;
}

struct call *call_own(struct node *n, const char *type, const char *fields)
{
	static uint64_t id = 1000000;

	return call("c8", n, text_of("{\"type\":\"%s\",\"msg_id\":%" PRIu64 "%s}", type, ++id, fields));
}

bool call_is_open(const struct call *c)
{
	return !c->reply && c->node->pid && c->node->life == c->life && field(c->request, "msg_id");
}

/* --- Replies --- */

static void wrong(const struct call *c, const char *kind, const char *more)
{
	found(kind, "%s at %s gets %s%s", shown(c->request), c->node->name, shown(c->reply), more);
}

/* A retry may share the entry of an earlier attempt that was still pending: see lib/node/requests/duplicate.c. */
static bool shares_entry(const struct call *c)
{
	for (uint64_t at = history->top; at > 0 && field(c->request, "session"); at--) {
		const struct entry *e = &history->entry[at];

		if (json_equal(field(e->command, "session"), field(c->request, "session")) &&
		    json_equal(field(e->command, "seq"), field(c->request, "seq")) && same_answer(e->answer, c->reply))
			return true;
	}
	return false;
}

/* The reply comes from an entry of its own, later than all that was applied when the request was sent. */
static bool claim_entry(struct call *c, bool may_be_packed)
{
	for (uint64_t at = c->low + 1; at <= history->top; at++) {
		struct entry *e = &history->entry[at];
		const struct lease *lease;

		if (!(may_be_packed ? has_command_of(e, c) : e->meaning == c->meaning) || e->claimed || !same_answer(e->answer, c->reply))
			continue;
		e->claimed = true;
		c->entry = at;
		lease = model_lease(e->state, string_of(field(c->request, "lease")));
		if (has_type(c->reply, "lease_ok") && e->ran && lease)
			lease_promise(lease->began, c->sent_ns, lease->ttl_ms);
		return true;
	}
	return false;
}

static bool has_unique_text(const struct call *c)
{
	for (size_t i = 0; i < call_count; i++)
		if (calls[i] != c && calls[i]->meaning == c->meaning)
			return false;
	return true;
}

/* A batch omits a write's msg_id, so such an entry may belong to an equal request. */
static void judge_write(struct call *c)
{
	int code = code_of(c->reply);

	if ((has_unique_text(c) && claim_entry(c, false)) || claim_entry(c, true))
		return;
	if ((code == NO_ERROR || code == MISSING || code == UNEQUAL) && !shares_entry(c))
		wrong(c, "a reply has no entry", "");
}

static json_t *answer_at(const struct call *c, uint64_t at)
{
	struct state state = *history->entry[at].state;

	return model_lacks(&state, c->request) ? model_missing_needs() : model_run(&state, c->request, at, false, c->reply);
}

/* A follower with a full disk forwards reads to the leader. */
static bool may_be_forwarded(const struct call *c)
{
	return space_may_lack() && !c->reign;
}

/* The entry after which the state was read. */
static uint64_t source_of(const struct call *c)
{
	uint64_t own = c->node->applied;
	bool own_is_recent = own >= c->low || json_is_true(field(c->request, "stale"));

	if (!may_be_forwarded(c) || (own_is_recent && same_answer(answer_at(c, own), c->reply)))
		return own;
	for (uint64_t at = c->low; at <= history->top; at++)
		if (same_answer(answer_at(c, at), c->reply))
			return at;
	return own;
}

static void judge_read(struct call *c)
{
	uint64_t at;
	json_t *right;

	if (code_of(c->reply) == TIMEOUT || (code_of(c->reply) == UNAVAILABLE && !has_reason(c->reply, "missing_needs")))
		return;
	at = source_of(c);
	if (at < c->low && !json_is_true(field(c->request, "stale")))
		wrong(c, "a read is stale", text_of(" at %" PRIu64 ", before %" PRIu64, at, c->low));
	if (at < c->settled)
		wrong(c, "a restart takes a stale read far back", text_of(" at %" PRIu64, at));
	c->read_at = field(c->request, "stale") ? 0 : at;
	right = answer_at(c, at);
	if (!same_answer(right, c->reply))
		wrong(c, text_of("wrong answer to %s", string_of(field(c->request, "type"))),
		      text_of(", not %s", shown(right)));
	judge_remaining_times(c, history->entry[at].state);
	if (has_type(c->reply, "sessions_ok") && !may_be_forwarded(c))
		sessions_judge_page(history, at, c->request, c->reply);
	if (has_type(c->reply, "txn_ok") && visible(at) <= history->floor && !field(c->request, "stale") &&
	    strstr(json_text(c->request), "\"unchanged\""))
		wrong(c, "an index of the former cluster passes", "");
}

static void judge_status(const struct call *c)
{
	const struct state *state = history->entry[c->node->applied].state;
	uint64_t keys = 0, timers = 0;

	for (int key = 0; key < KEYS_MAX; key++) {
		keys += state->cell[key].value != nullptr;
		timers += state->cell[key].timer.ttl_ms != 0;
	}
	if (status_differs(c->reply))
		wrong(c, "equal replicas are reported to differ", "");
	if (!has_type(c->reply, "status_ok") || set.machine || !strcmp(string_of(field(c->reply, "role")), "damaged"))
		return;
	if (!history->former && number_in(c->reply, "last_applied") != visible(c->node->applied))
		wrong(c, "status has a wrong index", "");
	if (number_in(c->reply, "keys") != keys || number_in(c->reply, "leases") != state->leases ||
	    number_in(c->reply, "timers") != timers ||
	    (!sessions_may_forget() && number_in(c->reply, "sessions") != sessions_count(history, c->node->applied)))
		wrong(c, "wrong answer to status", "");
}

/* A file that is damaged after the request may have passed its check before. */
static void judge_snapshot(const struct call *c)
{
	const struct node *n = c->node;

	if (set.machine || set.in_memory || !c->applied || (n->damaged && n->damaged_ns >= c->sent_ns))
		return;
	if (entry_of(history, directory_snapshot(n)) < c->applied || !directory_snapshot_is_whole(n))
		wrong(c, "snapshot_ok is not true", "");
}

static void judge_reply(struct call *c)
{
	int code = code_of(c->reply);

	if (space_is_refusal(c->reply))
		space_judge_refusal(c);
	if (memory_is_refusal(c->reply))
		memory_judge_refusal(c);
	if (is_bad(c)) {
		if (code != UNSUPPORTED && code != MALFORMED && code != UNAVAILABLE && code != TIMEOUT)
			wrong(c, "a bad request is not refused", "");
	} else if ((code == MALFORMED && !field(c->request, "offset")) ||
		   (code == UNSUPPORTED && set.machine != 2)) {
		wrong(c, "a good request is called bad", "");
	} else if (c->writes) {
		if (!set.machine)
			judge_write(c);
	} else if (is_one_of(c->request, "read list txn sessions")) {
		judge_read(c);
	} else if (has_type(c->request, "keep")) {
		judge_keep(c);
	} else if (is_one_of(c->request, "propose change")) {
		judge_register(c);
	} else if (has_type(c->reply, "unwatch_ok")) {
		judge_unwatch(c);
	} else if (has_type(c->reply, "backup_ok")) {
		judge_backup(c);
	} else if (has_type(c->reply, "transfer_ok")) {
		judge_transfer(c);
	} else if (has_type(c->reply, "snapshot_ok")) {
		judge_snapshot(c);
	} else if (has_type(c->request, "status")) {
		judge_status(c);
	}
}

/* The oldest open call with this id, or else the newest. */
static struct call *find_call(const struct node *n, const char *client, const json_t *id)
{
	struct call *match = nullptr;

	for (size_t i = call_count; i-- > 0;) {
		struct call *c = calls[i];

		if (c->node != n)
			continue;
		if (c->life != n->life)
			break;
		if ((!match || !c->reply) && !strcmp(c->client, client) && json_equal(field(c->request, "msg_id"), id))
			match = c;
		if (match && !has_type(match->request, "watch"))
			break;
	}
	return match;
}

void call_answered(struct node *n, const char *line, size_t len)
{
	json_t *message = json_loadb(line, len, JSON_REJECT_DUPLICATES | JSON_ALLOW_NUL, nullptr);
	json_t *body = field(message, "body");
	const char *client = string_of(field(message, "dest"));
	struct call *c = find_call(n, client, field(body, "in_reply_to"));

	if (n->history != history || has_type(body, "init_ok"))
		return;
	if (!strcmp(client, "c0") && mistake_excuses_init_error(n))
		return;
	if (world.rolled_back) {
		rollback_answered(n, body, client);
	} else if (has_type(body, "event") || (c && has_type(c->request, "watch") && !is_bad(c))) {
		if (c && !c->reply)
			c->reply = body;
		judge_watch(n, client, body);
	} else if (!c || c->reply) {
		found(c ? "a request is answered twice" : "a reply has no request", "%.*s", (int)len, line);
	} else {
		c->reply = body;
		c->replied_ns = world.now_ns;
		c->high = history->commit > latest()->log_index ? history->commit : latest()->log_index;
		c->reign = c->reign == n->reign ? c->reign : 0;
		quorums_note_reply(c);
		progress_note_reply(c);
		judge_reply(c);
	}
}

/* --- When the history is complete --- */

static bool is_definite(const struct call *c)
{
	int code = c->reply ? code_of(c->reply) : NO_ERROR;

	return c->history == history && code != NO_ERROR && code != TIMEOUT && code != FORGOTTEN &&
	       !(c->entry && history->entry[c->entry].ran);
}

/* Each entry that ran needs a call that was not refused. A session may let one call run twice, as it is judged. */
static void judge_entry(uint64_t at)
{
	const struct entry *e = &history->entry[at];
	const struct call *refused = nullptr;
	size_t allowed = 0, ran = 0;

	for (size_t i = 0; i < call_count; i++) {
		if (!has_command_of(e, calls[i]))
			continue;
		allowed += !is_definite(calls[i]);
		refused = is_definite(calls[i]) ? calls[i] : refused;
	}
	for (const struct entry *other = history->entry + history->base + 1; other <= e; other++)
		ran += other->meaning == e->meaning && other->ran && !other->passed &&
		       code_of(other->answer) == NO_ERROR;
	if (ran <= allowed || (allowed && field(e->command, "session")))
		return;
	if (refused)
		wrong(refused, text_of("a refused request is done: error %d", code_of(refused->reply)),
		      text_of("; see entry %" PRIu64, at));
	else
		found("a request is done more often than sent", "entry %" PRIu64 " %s", at, shown(e->command));
}

/*
 * A request's timeout starts at its last progress.  A write makes progress while the large entries before it reach a distant
 * node.  On a slow or long link, the register requests of a node take turns, and so do those of several nodes for one register.
 */
static uint64_t waits_since_ns(const struct call *c)
{
	uint64_t since_ns = c->sent_ns > world.calm_ns ? c->sent_ns : world.calm_ns;

	if (c->writes && set.far && world.large_entry_ns > since_ns)
		since_ns = world.large_entry_ns;
	if (!(set.rate_kbit || set.far) || !is_one_of(c->request, "propose change"))
		return since_ns;
	for (size_t i = 0; i < call_count; i++) {
		const struct call *other = calls[i];
		bool is_ahead = other->node == c->node ? other->sent_ns <= c->sent_ns :
			json_equal(field(other->request, "instance"), field(c->request, "instance"));

		if (is_ahead && other->replied_ns > since_ns && is_one_of(other->request, "propose change"))
			since_ns = other->replied_ns;
	}
	return since_ns;
}

/* A node that is neither paused nor stopping answers within its timeout, and changes take twelve of them. */
static uint64_t reply_limit_ns(const struct call *c)
{
	return (is_one_of(c->request, "join leave transfer snapshot backup") ? 13 : 2) * request_timeout_ns();
}

static bool is_overdue(const struct call *c)
{
	return call_is_open(c) && world.ending && !c->node->gone && !plan_knob("NODE_OUTPUT_BYTES_MAX", 0) &&
	       world.now_ns > waits_since_ns(c) + reply_limit_ns(c);
}

bool calls_wait_for_transfer(void)
{
	for (size_t i = 0; set.rate_kbit && i < call_count; i++)
		if (calls[i]->history == history && is_overdue(calls[i]) &&
		    world.now_ns <= world.fragment_ns + reply_limit_ns(calls[i]))
			return true;
	return false;
}

static void judge_silence(const struct call *c)
{
	if (is_overdue(c))
		wrong(c, text_of("no reply to %s", string_of(field(c->request, "type"))), "");
}

static bool has_ambiguous_entry(const struct call *c)
{
	if (!c->entry || history->entry[c->entry].meaning == c->meaning)
		return false;
	for (size_t i = 0; i < call_count; i++)
		if (calls[i] != c && calls[i]->packed_meaning == c->packed_meaning)
			return true;
	return false;
}

/* At a leader, a read or a write comes after the earlier writes of its client. */
static void judge_order(size_t i)
{
	const struct call *write = calls[i];

	while (++i < call_count && calls[i]->low < write->entry) {
		const struct call *c = calls[i];
		uint64_t at = c->read_at ? c->read_at : c->entry;

		if (c->node == write->node && !strcmp(c->client, write->client) && write->reign &&
		    c->reign == write->reign && at && at < write->entry && !has_ambiguous_entry(c) && !has_ambiguous_entry(write))
			wrong(c, text_of("a %s overtakes a write of its client", c->read_at ? "read" : "write"),
			      text_of("; see entry %" PRIu64, write->entry));
	}
}

void calls_settle(void)
{
	if (set.machine)
		machine_settle();
	for (uint64_t at = history->base + 1; at <= (set.machine ? history->answered : history->top); at++)
		if (field(history->entry[at].command, "msg_id") || field(history->entry[at].command, "tag") ||
		    has_type(history->entry[at].command, "write"))
			judge_entry(at);
	for (size_t i = 0; i < call_count; i++) {
		if (calls[i]->history != history)
			continue;
		judge_silence(calls[i]);
		if (calls[i]->entry)
			judge_order(i);
	}
	members_settle();
	quorums_settle();
}
