/*
 * admin: status, and the requests that change who takes part.
 *
 * join, leave and transfer go to the leader; one that the protocol cannot take just now (the change before
 * is not committed yet) waits its turn, and so does one that it took and that another leader's change kept from happening.
 * They are answered when the committed configuration, or the leader, is as asked: so a repeat of one that was done already is
 * answered at once.
 *
 * A leader may be deposed without knowing it, and a new one may not know the committed configuration yet.  So a reply
 * needs proof that this node led after the request came: it committed a configuration that it proposed since, or a
 * majority confirmed it as for a read.  A node that loses leadership passes on to the next leader what is left to do.
 */
#include "lib/node/inside.h"

/* A joiner catches up first. */
enum { PATIENCE = 12 };         /* request timeouts */
static const uint64_t RETRY_NS = 20 * UINT64_C(1000000);

#define OTHER_ELECTED "another node was elected during the transfer"

static const struct { const char *type, *done; enum event_kind event; } kinds[] = {
	[ADMIN_STATUS] = { .type = "status" },
	[ADMIN_JOIN] = { "join", "\"type\":\"join_ok\"", EVENT_JOIN },
	[ADMIN_LEAVE] = { "leave", "\"type\":\"leave_ok\"", EVENT_LEAVE },
	[ADMIN_TRANSFER] = { "transfer", "\"type\":\"transfer_ok\"", EVENT_TRANSFER },
	[ADMIN_SNAPSHOT] = { .type = "snapshot" },
};

enum admin_kind admin_kind(struct wire_text type)
{
	for (enum admin_kind kind = ADMIN_STATUS; kind <= ADMIN_SNAPSHOT; kind++)
		if (wire_text_is(type, kinds[kind].type))
			return kind;
	return ADMIN_NONE;
}

/* --- Status --- */

static void add(json_t *to, const char *name, uint64_t value)
{
	json_object_set_new(to, name, json_integer((json_int_t)value));
}

static json_t *followers(const struct node *n, const struct standing *is)
{
	json_t *all = json_object();

	for (uint32_t i = 0; i < is->members.count; i++) {
		const char *name = is->members.member[i].name;

		if (is->match[i] && strcmp(name, n->leader))
			json_object_set_new(all, name,
					    json_pack("{s:I}", "match_index", (json_int_t)node_visible(n, is->match[i] - 1)));
	}
	return all;
}

/* What the protocol says. */
static void add_standing(struct node *n, json_t *s)
{
	static const char *const role[] = {
		[IS_FOLLOWER] = "follower", [IS_CANDIDATE] = "candidate", [IS_LEADER] = "leader", [IS_LEARNER] = "learner",
	};
	struct standing is = { 0 };

	n->protocol->standing(n->p, &is);
	json_object_set_new(s, "role", json_string(role[is.role]));
	json_object_update(s, is.own);
	json_object_set_new(s, "leader", *n->leader ? json_string(n->leader) : json_null());
	add(s, "commit_index", node_visible(n, is.commit));
	add(s, "last_applied", node_visible(n, n->applied));
	add(s, "first_index", node_visible(n, is.first));
	add(s, "last_index", node_visible(n, is.last));
	add(s, "last_term", is.last_term);
	add(s, "snapshot_index", node_visible(n, n->snapshot_index));
	json_object_set_new(s, "voters", members_names(&is.members, true));
	json_object_set_new(s, "learners", members_names(&is.members, false));
	if (is.more)
		json_object_update(s, is.more);
	if (is.role == IS_LEADER)
		json_object_set_new(s, "followers", followers(n, &is));
	json_decref(is.own);
	json_decref(is.more);
}

static json_t *counters(struct node *n)
{
	const struct counters *c = &n->count;
	json_t *o = json_object();

	add(o, "lines", c->lines);
	add(o, "bad_lines", c->bad_lines);
	add(o, "not_mine", c->not_mine);
	add(o, "requests", c->requests);
	add(o, "errors", c->errors);
	add(o, "forwarded", c->forwarded);
	add(o, "reads", c->reads);
	add(o, "stale_reads", c->stale_reads);
	add(o, "entries_applied", c->entries_applied);
	add(o, "flushes", c->flushes);
	add(o, "flushed_bytes", c->flushed_bytes);
	add(o, "flush_us", c->flush_ns / 1000);
	add(o, "snapshots", c->snapshots);
	add(o, "snapshots_installed", c->snapshots_installed);
	add(o, "leader_changes", c->leader_changes);
	add(o, "dropped_lines", c->dropped_lines);
	add(o, "dropped_bytes", c->dropped_bytes);
	add(o, "strangers", n->strangers);
	add(o, "bytes_in", c->bytes_in);
	add(o, "bytes_out", c->bytes_out);
	return o;
}

json_t *admin_status(struct node *n)
{
	json_t *s = json_object(), *c = counters(n), *differs = checksum_differences(n);

	json_object_set_new(s, "id", json_string(n->id));
	add(s, "understands", NODE_VERSION);
	if (identity_is_id(n->identity.id))
		add(s, "cluster_id", n->identity.id);
	if (n->cluster)
		add(s, "cluster", n->cluster);
	add_standing(n, s);
	add(s, "waiting", request_count(n));
	add(s, "log_bytes", store_log_bytes(n->store));
	add(s, "flush_max_us", n->count.flush_max_ns / 1000);
	space_status(n, s);
	if (json_object_size(differs))
		json_object_set(s, "differs", differs);
	json_decref(differs);
	n->machine->status(n->m, s);
	json_object_set_new(s, "counters", c);
	return s;
}

static void answer_status(struct node *n, const struct origin *o)
{
	json_t *status = admin_status(n);
	char *text = json_dumps(status, JSON_COMPACT);
	struct buf b = { 0 };

	buf_puts(&b, "\"type\":\"status_ok\",");
	buf_add(&b, text + 1, strlen(text) - 2);
	answer(n, o, (struct wire_text){ b.at, b.len });
	buf_release(&b);
	free(text);
	json_decref(status);
}

/* --- Changes --- */

static bool is_so(struct node *n, enum admin_kind kind, const char *name)
{
	if (kind == ADMIN_TRANSFER)
		return *name ? !strcmp(n->leader, name) : driver_follows(n);
	if (kind == ADMIN_JOIN && n->leads && n->protocol->stays_learner && driver_member(n, name) == 1)
		return n->protocol->stays_learner(n->p, name);
	return driver_member(n, name) == (kind == ADMIN_JOIN ? 2 : 0);
}

/* The leader that we were is no more: `take` passes the request on. */
static void pass_on(struct node *n, const struct origin *o, enum admin_kind kind, const char *name,
		    void (*take)(struct node *, const struct origin *, struct wire_text))
{
	struct origin hasty = *o;
	struct buf b = { 0 };

	/* Those that are forwarded have all the same time. */
	hasty.deadline_ns = n->now_ns + n->options->request_timeout_ns;
	buf_printf(&b, "{\"type\":\"%s\"", kinds[kind].type);
	if (*name) {
		buf_puts(&b, kind == ADMIN_TRANSFER ? ",\"to\":" : ",\"node\":");
		wire_put_string(&b, name, strlen(name));
	}
	buf_putc(&b, '}');
	take(n, &hasty, (struct wire_text){ b.at, b.len });
	buf_release(&b);
}

/* The key of a change: its kind, these flags, and a number.  That is the index of the entry for a leave that is ASKED,
   the index to include for a snapshot, and else the batch of reads that is to prove it. */
enum {
	ASKED = 16,                     /* the protocol took it */
	PROVEN = 32,                    /* this node led after the request came */
	BEGUN = 64,                     /* it was ASKED once, so another leader cannot know that it did not happen */
	LEARNS = 128,                   /* the joiner became a learner while this node led */
	HAPPENED = 256,                 /* a join or leave is committed, and waits only for its confirmation */
	NUMBER_SHIFT = 9, FLAGS = (1 << NUMBER_SHIFT) - 1,
};

static enum admin_kind kind_of(const struct waiting *w)
{
	return (enum admin_kind)(w->key & (ASKED - 1));
}

void admin_committed(struct node *n)
{
	for (struct waiting *w = queue_front(&n->changes); w; w = queue_next(&n->changes, w))
		if (w->key & ASKED && kind_of(w) == ADMIN_JOIN)
			w->key |= PROVEN;
}

void admin_deposed(struct node *n, bool by_next_election)
{
	for (struct waiting *w = queue_front(&n->changes); w; w = queue_next(&n->changes, w)) {
		w->sent |= (w->key & BEGUN) != 0;
		/* The next leader may commit the entry of a leave: to ask again now could run it twice. */
		if (kind_of(w) == ADMIN_SNAPSHOT || (kind_of(w) == ADMIN_LEAVE && w->key & ASKED))
			continue;
		w->key &= FLAGS & ~LEARNS;
		if (kind_of(w) != ADMIN_TRANSFER)
			w->key &= ~(uint64_t)ASKED;
		else if (w->key & ASKED && by_next_election)
			w->key |= PROVEN;
	}
}

void admin_lost(struct node *n, uint64_t from, uint64_t upto)
{
	for (struct waiting *w = queue_front(&n->changes); w; w = queue_next(&n->changes, w))
		if (kind_of(w) == ADMIN_LEAVE && w->key & ASKED &&
		    w->key >> NUMBER_SHIFT >= from && w->key >> NUMBER_SHIFT <= upto)
			w->key &= FLAGS & ~ASKED;
}

/* At a leader: requests the proof if there is none yet.  admin_deposed forgets a batch that is lost. */
static bool is_proven(struct node *n, struct waiting *w)
{
	uint64_t batch = w->key >> NUMBER_SHIFT;

	if (w->key & PROVEN)
		return true;
	if (!batch) {
		batch = driver_event(n, &(struct event){ .kind = EVENT_READ })->number;
		w->key |= batch << NUMBER_SHIFT;
	}
	return batch && batch <= n->read_confirmed && n->commit >= n->read_confirmed_index;
}

/*
 * Who does not answer is not taken in; where it is a learner by now it leaves again, which is certain once the protocol finds no
 * such member and no change under way.
 */
static bool may_join(struct node *n, struct waiting *w, const char *name)
{
	int member = driver_member(n, name);
	const char *why;

	if (joiner_is_there(n, name, w->deadline_ns, &why)) {
		if (member && w->key & ASKED)
			w->key |= LEARNS;
		if (member || !(w->key & LEARNS))
			return true;
		why = "the node was removed before it had caught up";
	}
	if (!why)
		return false;
	w->key &= ~(uint64_t)ASKED;
	if (driver_event(n, &(struct event){ .kind = EVENT_LEAVE, .name = name })->refused == REFUSED_NO_SUCH_MEMBER)
		waiting_refuse(n, w, WIRE_ABORT, why);
	return false;
}

static void push_on(struct node *n, struct waiting *w)
{
	enum admin_kind kind = kind_of(w);
	char name[WIRE_NAME_BYTES_MAX + 1];
	const struct outcome *out;

	memcpy(name, waiting_body(w).p, w->body_len);
	name[w->body_len] = '\0';
	/* Once its index is committed, a leave has happened or never will. */
	if (kind == ADMIN_LEAVE && w->key & ASKED) {
		if (n->commit < w->key >> NUMBER_SHIFT)
			return;
		w->key = (w->key & FLAGS & ~ASKED) | HAPPENED | (is_so(n, kind, name) ? PROVEN : 0);
	}
	if (kind != ADMIN_TRANSFER && w->key & BEGUN && is_so(n, kind, name)) {
		w->key |= HAPPENED;
	} else if (w->key & HAPPENED && (n->leads || kind == ADMIN_LEAVE)) {
		waiting_refuse(n, w, WIRE_TIMEOUT, "a later change of members has reversed it");
		return;
	}
	if (is_so(n, kind, name) && (n->leads || w->key & PROVEN || (w->key & ASKED && !*name))) {
		if (kind != ADMIN_TRANSFER && n->protocol->may_retire && !n->protocol->may_retire(n->p, name))
			return;
		if (!*name || is_proven(n, w))
			waiting_answer(n, w, (struct wire_text){ kinds[kind].done, strlen(kinds[kind].done) });
		return;
	}
	if (kind == ADMIN_JOIN && driver_leads(n) && !may_join(n, w, name))
		return;
	if (w->key & ASKED && (kind != ADMIN_TRANSFER || !is_so(n, kind, name))) {
		if (kind == ADMIN_TRANSFER && driver_leads(n))
			waiting_refuse(n, w, WIRE_ABORT, "the transfer did not end in time");
		else if (kind == ADMIN_TRANSFER && driver_follows(n))
			waiting_refuse(n, w, WIRE_TIMEOUT, OTHER_ELECTED);
		return;
	}
	if (driver_follows(n)) {
		struct origin o = waiting_origin(w);

		/* A transfer never runs again, or two could undo each other for ever.  A read shows who leads now. */
		pass_on(n, &o, kind, name, w->key & ASKED ? read_take : forward_request);
		w->done = n->again = true;
		return;
	}
	out = driver_event(n, &(struct event){ .kind = kinds[kind].event, .name = name });
	if (out->why)
		waiting_refuse(n, w, WIRE_ABORT, out->why);
	else if (!out->elsewhere)
		w->key = (w->key & FLAGS) | ASKED | BEGUN | (kind == ADMIN_LEAVE ? n->log.last << NUMBER_SHIFT : 0);
}

void admin_transferred(struct node *n, const struct origin *o, struct wire_text body)
{
	struct wire_value to;

	wire_body(WIRE_NAMES("to"), body, &to);
	if (wire_is(&to, n->leader))
		answer(n, o, TEXT("\"type\":\"transfer_ok\""));
	else
		answer_error(n, o, WIRE_TIMEOUT, OTHER_ELECTED);
}

void admin_turn(struct node *n)
{
	for (struct waiting *w = queue_front(&n->changes); w; w = queue_next(&n->changes, w)) {
		if (w->done)
			continue;
		if (kind_of(w) == ADMIN_SNAPSHOT) {
			if (n->no_snapshots)
				waiting_refuse(n, w, WIRE_NOT_SUPPORTED, "this machine gives no snapshots");
			else if (node_snapshot_ready(n, w->key >> NUMBER_SHIFT))
				waiting_answer(n, w, TEXT("\"type\":\"snapshot_ok\""));
			else if (space_snapshot_blocked(n))
				waiting_refuse(n, w, WIRE_UNAVAILABLE, WIRE_DISK_FULL "this node has no room for a snapshot");
		} else if (!driver_founding(n)) {
			push_on(n, w);
		}
	}
	queue_pop_done(&n->changes);
	joiner_forget(n);
	n->changes_due_ns = n->changes.count ? n->now_ns + RETRY_NS : UINT64_MAX;
}

void admin_expire(struct node *n)
{
	queue_expire(n, &n->changes, WIRE_TIMEOUT, "it did not end in time: it may yet");
	joiner_forget(n);
}

bool admin_joins(struct node *n, const char *name)
{
	for (struct waiting *w = queue_front(&n->changes); w; w = queue_next(&n->changes, w))
		if (!w->done && kind_of(w) == ADMIN_JOIN && wire_text_is(waiting_body(w), name))
			return true;
	return false;
}

static void take_change(struct node *n, enum admin_kind kind, const struct origin *o, struct wire_text body)
{
	struct origin patient = *o;
	struct wire_value field[2];
	char name[WIRE_NAME_BYTES_MAX + 1] = "";
	const struct wire_value *who = &field[kind == ADMIN_TRANSFER];

	wire_body(WIRE_NAMES("node", "to"), body, field);
	if ((who->kind != WIRE_ABSENT || kind != ADMIN_TRANSFER) &&
	    (!wire_string(who, name, WIRE_NAME_BYTES_MAX) || !*name)) {
		answer_error(n, o, WIRE_MALFORMED, kind == ADMIN_TRANSFER ? "\"to\" has to be the name of a node" :
			     "\"node\" has to be the name of a node");
		return;
	}
	if (driver_follows(n)) {
		forward_request(n, o, body);
		return;
	}
	if (request_is_lost_here(n, o))
		return;
	patient.deadline_ns += (PATIENCE - 1) * n->options->request_timeout_ns;
	queue_push(&n->changes, kind, &patient, (struct wire_text){ name, strlen(name) });
	n->changed = true;
}

void admin_take(struct node *n, enum admin_kind kind, const struct origin *o, struct wire_text body)
{
	if (kind == ADMIN_STATUS) {
		answer_status(n, o);
	} else if (n->changes.count >= NODE_CHANGES_MAX) {
		answer_error(n, o, WIRE_UNAVAILABLE, "too many changes wait here");
	} else if (kind == ADMIN_SNAPSHOT) {
		node_snapshot_want(n);
		queue_push(&n->changes, kind | n->applied << NUMBER_SHIFT, o, (struct wire_text){ 0 });
		n->changed = true;
	} else {
		take_change(n, kind, o, body);
	}
}
