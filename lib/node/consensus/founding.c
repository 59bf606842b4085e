/* founding: see founding.h. */
#include "lib/base/clock.h"
#include "lib/base/err.h"
#include "lib/node/consensus/state.h"

#include <stdio.h>

/* An outsider sends hello once per heartbeat. */
enum { OUTSIDER_SILENT_TIMEOUTS = 4 };
enum { LISTENING_TIMEOUTS = 2 };

static bool is_member(const struct consensus *c, struct wire_text name)
{
	struct standing standing;

	consensus_standing(c, &standing);
	for (uint32_t i = 0; i < standing.members.count; i++)
		if (wire_text_is(name, standing.members.member[i].name))
			return true;
	return false;
}

/* --- The state of an empty node --- */

bool consensus_is_empty(const struct consensus *c)
{
	return view_is_founding(&c->view) && !c->identity.inherited && !c->env->options->is_volatile && !c->env->is_rejoining;
}

bool consensus_is_outsider(const struct consensus *c)
{
	return c->founding.was_outsider && !storage_last_index(c->storage);
}

bool consensus_was_outsider(const struct consensus *c)
{
	return c->founding.was_outsider;
}

/* Returns a node that holds data, or nullptr. */
static const char *data_holder(const struct consensus *c)
{
	const struct founding *f = &c->founding;

	if (!consensus_is_empty(c))
		return nullptr;
	if (c->env->now_ns < f->later_member_until_ns)
		return f->later_member;
	if (f->with_data.count)
		return f->with_data.member[0].name;
	return f->announced.count ? f->announced.member[0].name : nullptr;
}

bool consensus_knows_of_data(const struct consensus *c)
{
	return data_holder(c);
}

static bool awaits_sibling(const struct consensus *c)
{
	return c->founding.starting.count && c->env->now_ns < c->founding.postponed_until_ns && consensus_is_empty(c);
}

bool consensus_postpones_founding(const struct consensus *c)
{
	return data_holder(c) || awaits_sibling(c);
}

/* A request can arrive before netfault's first `siblings`, so any initial member that has not replied may hold data. */
bool consensus_may_lack_data(const struct consensus *c)
{
	bool awaits_member = c->founding.postponed_until_ns && consensus_is_empty(c) && c->protocol->unheard(c->driver, 0);

	return consensus_is_outsider(c) || consensus_postpones_founding(c) || awaits_member;
}

static uint32_t count_members(const struct consensus *c)
{
	struct members members;

	consensus_members(c, &members);
	return members.count;
}

bool founding_holds_sole_member(const struct consensus *c)
{
	return consensus_postpones_founding(c) && count_members(c) == 1;
}

bool consensus_may_have_later_members(const struct consensus *c)
{
	return !c->founding.knows_all_nodes || consensus_postpones_founding(c);
}

/* If all initial members have lost their directories, the later members need time to make contact. */
static uint64_t listens_until_ns(const struct consensus *c)
{
	if (!consensus_is_empty(c) || c->founding.knows_all_nodes || c->env->options->start_with_majority || c->initial.own.count < 2)
		return 0;
	if (!c->founding.first_contact_ns)
		return c->protocol->unheard(c->driver, 0) ? UINT64_MAX : 0;
	return c->founding.first_contact_ns + LISTENING_TIMEOUTS * c->env->options->election_max_ns;
}

bool consensus_may_create_data(const struct consensus *c)
{
	return !consensus_postpones_founding(c) && c->env->now_ns >= listens_until_ns(c);
}

uint64_t consensus_founding_deadline(const struct consensus *c)
{
	uint64_t deadline_ns = later(listens_until_ns(c), c->founding.later_member_until_ns);

	if (awaits_sibling(c))
		return c->founding.postponed_until_ns;
	return c->view.leads && deadline_ns > c->env->now_ns ? deadline_ns : UINT64_MAX;
}

/* --- Explanations --- */

static void explain_outsider(const struct consensus *c, struct buf *text)
{
	buf_printf(text, "node '%s' is not a member of the running cluster: to add it, run `kv join", c->env->id);
	buf_put_shell_operands(text, &(const char *){ c->env->id }, 1);
	buf_putc(text, '`');
	if (!*c->initial.peer)
		return;
	buf_puts(text, "; ");
	initial_members_explain(c, text);
}

static void explain_other_members(const struct consensus *c, struct buf *text)
{
	buf_printf(text, "node '%s' does not vote: ", c->env->id);
	initial_members_explain(c, text);
	buf_puts(text, "; give all nodes the same list, and an empty directory where you change it");
}

static void explain_data(const struct consensus *c, struct buf *text)
{
	buf_printf(text, "node '%s' is empty, and does not start a new cluster while '%s' holds data", c->env->id, data_holder(c));
	if (count_members(c) == 1)
		buf_puts(text, ": if it has lost its directory, restart it with an empty one and --join");
}

/* Appends nothing if the node may found its cluster. */
static enum wire_reason explain_wait(const struct consensus *c, struct buf *text)
{
	uint32_t silent = 0;
	bool can_found;

	while (c->protocol->unheard(c->driver, silent))
		silent++;
	can_found = silent ? c->env->options->start_with_majority && 2 * silent < count_members(c) : count_members(c) > 0;
	if (can_found && awaits_sibling(c)) {
		buf_printf(text, "starting: a new cluster waits up to %d s for '%s', which may hold data",
			   WIRE_STARTING_S, c->founding.starting.member[0].name);
		return REASON_STARTING;
	}
	if (!silent && c->env->now_ns < listens_until_ns(c)) {
		buf_puts(text, "starting: a new cluster first listens for members that hold data");
		return REASON_STARTING;
	}
	if (silent)
		buf_printf(text, "node '%s' is empty, and waits for a reply from ", c->env->id);
	for (uint32_t i = 0; i < silent; i++)
		buf_printf(text, "%s'%s'", i ? ", " : "", c->protocol->unheard(c->driver, i));
	if (silent && !c->env->options->start_with_majority)
		buf_printf(text, "; %s", c->protocol->founding_advice);
	return REASON_NO_QUORUM;
}

struct wire_failure consensus_founding_obstacle(struct consensus *c)
{
	struct buf *text = &c->founding.text;
	enum wire_reason reason = REASON_NONE;

	text->len = 0;
	if (consensus_is_outsider(c)) {
		explain_outsider(c, text);
		reason = REASON_NOT_MEMBER;
	} else if (data_holder(c)) {
		explain_data(c, text);
		reason = REASON_DATA_ELSEWHERE;
	} else if (consensus_has_other_initial_members(c)) {
		explain_other_members(c, text);
		reason = REASON_NO_QUORUM;
	} else if (consensus_is_empty(c)) {
		reason = explain_wait(c, text);
	}
	buf_putc(text, '\0');
	return (struct wire_failure){ WIRE_UNAVAILABLE, reason, *text->at ? text->at : nullptr };
}

/* A node that replaces a lost directory also has peers with data.  It learns their id long before this warning is due. */
void consensus_watch_founding(struct consensus *c)
{
	struct founding *f = &c->founding;
	bool *is_logged = nullptr;

	initial_members_turn(c);
	if (!view_is_founding(&c->view) || f->was_outsider || c->env->now_ns - c->started_ns < FOUNDING_WARNING_NS)
		return;
	if (data_holder(c))
		is_logged = &f->logged_data;
	else if (consensus_has_other_initial_members(c))
		is_logged = &f->logged_other_members;
	if (!is_logged || *is_logged || !count_members(c))
		return;
	*is_logged = true;
	warn("%s", consensus_founding_obstacle(c).text);
}

void consensus_set_outsider(struct consensus *c)
{
	if (c->founding.was_outsider || storage_last_index(c->storage))
		return;
	c->founding.was_outsider = true;
	warn("%s", consensus_founding_obstacle(c).text);
}

/* --- Messages --- */

void consensus_receive_siblings(struct consensus *c, const struct wire_line *line)
{
	struct founding *f = &c->founding;
	struct wire_value field[2];

	if (!wire_text_is(line->src, "net"))
		return;
	wire_line_body(WIRE_NAMES("starting", "with_data"), line, field);
	members_parse_names(&f->starting, &field[0]);
	members_parse_names(&f->with_data, &field[1]);
	if (!f->postponed_until_ns)
		f->postponed_until_ns = c->env->now_ns + FOUNDING_POSTPONED_NS;
}

void consensus_receive_init(struct consensus *c, const struct wire_line *line)
{
	/* For Maelstrom's workloads, netfault sends the init under a client's name. */
	bool is_from_netfault = wire_text_is(line->src, "net") || c->env->options->started_by_netfault;
	struct wire_value others;

	wire_line_body(WIRE_NAMES("others"), line, &others);
	c->founding.knows_all_nodes = is_from_netfault && !wire_true(&others);
	if (!c->env->options->lockstep)
		consensus_receive_siblings(c, line);
}

/* Once no peer is known to hold data, no cluster is left in which this node is an outsider. */
static void note_emptied_peer(struct founding *f, struct wire_text name)
{
	uint32_t before = f->announced.count;

	members_remove(&f->announced, name);
	if (before && !f->announced.count)
		f->was_outsider = false;
}

/* Only a cluster that has had this node's name as a member writes to it.  A single message may be a late one of a former cluster. */
void founding_note_sender(struct consensus *c, const struct wire_line *line)
{
	struct founding *f = &c->founding;

	if (!consensus_is_empty(c) || !c->initial.own.count)
		return;
	if (!f->first_contact_ns)
		f->first_contact_ns = c->env->now_ns;
	/* A founding voter that returns with its own directory sends no greeting. */
	if (consensus_is_same_cluster(c, line))
		note_emptied_peer(f, line->src);
	if (!identity_is_id(node_sender(line)) || is_member(c, line->src))
		return;
	snprintf(f->later_member, sizeof(f->later_member), "%.*s", (int)line->src.len, line->src.p);
	f->later_member_until_ns = c->env->now_ns + FOUNDING_POSTPONED_NS;
}

void founding_receive_cluster_exists(struct consensus *c, const struct wire_line *line)
{
	struct wire_value member;

	if (!is_member(c, line->src))
		return;
	members_add(&c->founding.announced, line->src);
	wire_line_body(WIRE_NAMES("member"), line, &member);
	if (!wire_text_is(member.json, "false"))
		return;
	initial_members_differ(c, line);
	consensus_set_outsider(c);
}

static void reply_to_outsider(struct consensus *c, struct wire_text name)
{
	struct founding *f = &c->founding;
	uint32_t position = members_add(&f->outsiders, name);
	struct buf *reply;

	if (position == MEMBERS_MAX)
		return;
	f->hello_ns[position] = c->env->now_ns;
	reply = outbox_begin(c->outbox, f->outsiders.member[position].name, false);
	buf_puts(reply, "\"type\":\"cluster_exists\",\"member\":false");
	initial_members_put(c, reply);
	outbox_end(c->outbox);
}

/* The node has the id of a cluster with a member that its list lacks.  That list may be wrong, so only a re-admission makes it a voter. */
static bool vouches_for_doubtful_list(const struct consensus *c, const struct wire_line *hello_ok)
{
	struct wire_value known;

	if (view_is_founding(&c->view) || !*c->founding.later_member || !c->protocol->unheard(c->driver, 0))
		return false;
	wire_line_body(WIRE_NAMES("known"), hello_ok, &known);
	return !wire_true(&known);
}

/*
 * Replies could make an outsider a voter of its own member list.  An outsider that already has all replies is an initial member
 * that was removed before its first entry.  To join again, that node needs one more reply, from which it adopts the cluster id.
 */
static bool could_make_outsider_vote(const struct consensus *c)
{
	return consensus_is_outsider(c) && c->protocol->unheard(c->driver, 0);
}

bool founding_admits_greeting(struct consensus *c, const struct wire_line *line)
{
	bool sender_is_founding = node_sender(line) == IDENTITY_FOUNDING;

	if (sender_is_founding)
		note_emptied_peer(&c->founding, line->src);
	if (wire_text_is(line->type, "hello_ok"))
		return !could_make_outsider_vote(c) && !vouches_for_doubtful_list(c, line);
	if (sender_is_founding && !view_is_founding(&c->view) && storage_last_index(c->storage) &&
	    is_member(c, wire_text_of(c->env->id)) && !is_member(c, line->src))
		reply_to_outsider(c, line->src);
	return true;
}

bool consensus_has_met_outsider(const struct consensus *c, const char *name)
{
	return members_find(&c->founding.outsiders, name);
}

static void insert_sorted(json_t *names, const char *name)
{
	size_t at = 0;

	while (at < json_array_size(names) && strverscmp(json_string_value(json_array_get(names, at)), name) < 0)
		at++;
	json_array_insert_new(names, at, json_string(name));
}

json_t *consensus_outsiders(const struct consensus *c)
{
	const struct founding *f = &c->founding;
	json_t *names = json_array();

	for (uint32_t i = 0; i < f->outsiders.count; i++) {
		const char *name = f->outsiders.member[i].name;

		if (c->env->now_ns - f->hello_ns[i] < OUTSIDER_SILENT_TIMEOUTS * c->env->options->election_max_ns &&
		    !is_member(c, wire_text_of(name)))
			insert_sorted(names, name);
	}
	return names;
}
