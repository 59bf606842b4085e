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
 * majority confirmed it as for a read.  A node that loses leadership passes its changes on to the next leader.
 */
#include "lib/node/inside.h"
#include "lib/node/metrics.h"

/* A joiner catches up first. */
enum { PATIENCE = 12 };         /* request timeouts */
static const uint64_t RETRY_NS = 20 * UINT64_C(1000000);

struct admin_name { const char *type; enum admin_kind kind; };

static const struct admin_name kinds[] = {
	{ "status", ADMIN_STATUS }, { "join", ADMIN_JOIN }, { "leave", ADMIN_LEAVE },
	{ "transfer", ADMIN_TRANSFER }, { "snapshot", ADMIN_SNAPSHOT },
};

enum admin_kind admin_kind(struct wire_text type)
{
	for (size_t i = 0; i < sizeof(kinds) / sizeof(*kinds); i++)
		if (text_is(type, kinds[i].type))
			return kinds[i].kind;
	return ADMIN_NONE;
}

/* --- Status --- */

static void add(json_t *to, const char *name, uint64_t value)
{
	json_object_set_new(to, name, json_integer((json_int_t)value));
}

/* Clients see the indexes of the log shifted by the jump of a restore (identity.c). */
static uint64_t visible(const struct node *n, uint64_t index)
{
	return index && n->machine->store ? index + kv_offset(n->machine->store(n->m)) : index;
}

static json_t *followers(const struct node *n, const struct standing *is)
{
	json_t *all = json_object();

	for (uint32_t i = 0; i < is->members.count; i++) {
		const char *name = is->members.member[i].name;

		if (is->match[i] && strcmp(name, n->leader))
			json_object_set_new(all, name, json_pack("{s:I}", "match_index", (json_int_t)visible(n, is->match[i] - 1)));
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
	add(s, "commit_index", visible(n, is.commit));
	add(s, "last_applied", visible(n, n->applied));
	add(s, "first_index", visible(n, is.first));
	add(s, "last_index", visible(n, is.last));
	add(s, "last_term", is.last_term);
	add(s, "snapshot_index", visible(n, n->snapshot_index));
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
	json_t *s = json_object(), *c = counters(n);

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

void admin_metrics(struct node *n)
{
	struct store_report report;
	json_t *status;

	if (!n->options->metrics || !n->open)
		return;
	status = admin_status(n);
	if (metrics_write(n->options->metrics, status, &report))
		node_die(STORE_ESYSTEM, "%s", report.text);
	json_decref(status);
}

/* --- Changes --- */

static bool is_so(struct node *n, enum admin_kind kind, const char *name)
{
	switch (kind) {
	case ADMIN_JOIN:
		return driver_member(n, name) == 2;
	case ADMIN_LEAVE:
		return driver_member(n, name) == 0;
	case ADMIN_TRANSFER:
		return *name ? !strcmp(n->leader, name) : driver_follows(n);
	default:
		return false;
	}
}

/* The leader that we were is no more: another one takes it. */
static void forward_change(struct node *n, const struct origin *o, enum admin_kind kind, const char *name)
{
	struct origin hasty = *o;
	struct buf b = { 0 };

	/* Those that are forwarded have all the same time. */
	hasty.deadline_ns = n->now_ns + n->options->request_timeout_ns;
	buf_printf(&b, "{\"type\":\"%s\",\"%s\":", kinds[kind - 1].type, kind == ADMIN_TRANSFER ? "to" : "node");
	wire_put_string(&b, name, strlen(name));
	buf_putc(&b, '}');
	forward_request(n, &hasty, (struct wire_text){ b.at, b.len });
	buf_release(&b);
}

/* The key of a change: its kind, these flags, and above them a batch of reads, or the index that a snapshot needs. */
enum {
	ASKED = 16,                     /* the protocol took it */
	LAST = 32,                      /* and no join or leave since */
	PROVEN = 64,                    /* this node led after the request came */
	BEGUN = 128,                    /* it was ASKED once, so another leader cannot know that it did not happen */
	NUMBER_SHIFT = 8,
};

static enum admin_kind kind_of(const struct waiting *w)
{
	return (enum admin_kind)(w->key & (ASKED - 1));
}

void admin_committed(struct node *n)
{
	for (struct waiting *w = queue_front(&n->changes); w; w = queue_next(&n->changes, w))
		if (w->key & ASKED && kind_of(w) != ADMIN_TRANSFER)
			w->key |= PROVEN;
}

void admin_deposed(struct node *n, bool by_next_election)
{
	for (struct waiting *w = queue_front(&n->changes); w; w = queue_next(&n->changes, w)) {
		if (kind_of(w) == ADMIN_SNAPSHOT)
			continue;
		w->key &= (1 << NUMBER_SHIFT) - 1;
		if (kind_of(w) != ADMIN_TRANSFER)
			w->key &= ~(uint64_t)(ASKED | LAST);
		else if (w->key & ASKED && by_next_election)
			w->key |= PROVEN;
	}
}

/* At a leader: requests the proof if there is none yet. */
static bool is_proven(struct node *n, struct waiting *w)
{
	uint64_t batch = w->key >> NUMBER_SHIFT;

	if (w->key & PROVEN)
		return true;
	if (!batch || batch <= n->read_lost) {
		batch = driver_event(n, &(struct event){ .kind = EVENT_READ })->number;
		w->key = (w->key & ((1 << NUMBER_SHIFT) - 1)) | batch << NUMBER_SHIFT;
	}
	if (batch && batch <= n->read_confirmed && n->commit >= n->read_confirmed_index)
		w->key |= PROVEN;
	return w->key & PROVEN;
}

static void set_last(struct node *n, struct waiting *last)
{
	for (struct waiting *w = queue_front(&n->changes); w; w = queue_next(&n->changes, w))
		w->key &= ~(uint64_t)LAST;
	last->key |= LAST;
}

/* It is asked for anew, here or of who leads now. */
void node_change_lost(struct node *n)
{
	for (struct waiting *w = queue_front(&n->changes); w; w = queue_next(&n->changes, w))
		if (w->key & LAST)
			w->key &= ~(uint64_t)(ASKED | LAST);
	n->changed = true;
}

/*
 * Who does not answer is not taken in; where it is a learner by now it leaves again, which is certain once the protocol finds no
 * such member and no change under way.
 */
static bool may_join(struct node *n, struct waiting *w, const char *name)
{
	const char *why;

	if (joiner_is_there(n, name, w->deadline_ns, &why))
		return true;
	if (!why)
		return false;
	w->key &= ~(uint64_t)ASKED;
	switch (driver_event(n, &(struct event){ .kind = EVENT_LEAVE, .name = name })->refused) {
	case REFUSED_NOT:
		set_last(n, w);
		return false;
	case REFUSED_NO_SUCH_MEMBER:
		waiting_refuse(n, w, WIRE_ABORT, why);
		return false;
	default:
		return false;
	}
}

static void push_on(struct node *n, struct waiting *w)
{
	static const char *const done[] = {
		[ADMIN_JOIN] = "\"type\":\"join_ok\"", [ADMIN_LEAVE] = "\"type\":\"leave_ok\"",
		[ADMIN_TRANSFER] = "\"type\":\"transfer_ok\"",
	};
	static const enum event_kind event[] = {
		[ADMIN_JOIN] = EVENT_JOIN, [ADMIN_LEAVE] = EVENT_LEAVE, [ADMIN_TRANSFER] = EVENT_TRANSFER,
	};
	enum admin_kind kind = kind_of(w);
	char name[WIRE_NAME_BYTES_MAX + 1];
	const struct outcome *out;

	memcpy(name, waiting_body(w).p, w->body_len);
	name[w->body_len] = '\0';
	if (is_so(n, kind, name) && (n->leads || w->key & PROVEN || (w->key & ASKED && !*name))) {
		if (!*name || is_proven(n, w))
			waiting_answer(n, w, (struct wire_text){ done[kind], strlen(done[kind]) });
		return;
	}
	if (kind == ADMIN_JOIN && driver_leads(n) && !may_join(n, w, name))
		return;
	/* The target of a transfer confirms that it leads.  No other leader tries the transfer again. */
	if (w->key & ASKED && (kind != ADMIN_TRANSFER || !is_so(n, kind, name))) {
		if (kind == ADMIN_TRANSFER && driver_leads(n))
			waiting_refuse(n, w, WIRE_ABORT, "the transfer did not end in time");
		else if (kind == ADMIN_TRANSFER && driver_follows(n))
			waiting_refuse(n, w, WIRE_TIMEOUT, "another node was elected during the transfer");
		return;
	}
	if (driver_follows(n)) {
		struct origin o = waiting_origin(w);

		o.sent |= (w->key & BEGUN) != 0;
		if (o.forward)
			forward_answer(n, &o, (struct wire_text){ 0 });
		else
			forward_change(n, &o, kind, name);
		w->done = true;
		return;
	}
	out = driver_event(n, &(struct event){ .kind = event[kind], .name = name });
	if (out->why) {
		waiting_refuse(n, w, WIRE_ABORT, out->why);
	} else if (!out->elsewhere) {
		w->key |= ASKED | BEGUN;
		if (kind != ADMIN_TRANSFER)
			set_last(n, w);
	}
}

void admin_turn(struct node *n)
{
	struct waiting *w;

	for (w = queue_front(&n->changes); w; w = queue_next(&n->changes, w)) {
		if (w->done)
			continue;
		if (kind_of(w) == ADMIN_SNAPSHOT) {
			if (n->no_snapshots)
				waiting_refuse(n, w, WIRE_NOT_SUPPORTED, "this machine gives no snapshots");
			else if (node_snapshot_ready(n, w->key >> NUMBER_SHIFT))
				waiting_answer(n, w, TEXT("\"type\":\"snapshot_ok\""));
			continue;
		}
		if (!driver_founding(n))
			push_on(n, w);
	}
	while ((w = queue_front(&n->changes)) && w->done)
		queue_pop(&n->changes);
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
		if (!w->done && kind_of(w) == ADMIN_JOIN && text_is(waiting_body(w), name))
			return true;
	return false;
}

static void take_change(struct node *n, enum admin_kind kind, const struct origin *o, struct wire_text body)
{
	struct origin patient = *o;
	struct wire_value field[2];
	char name[WIRE_NAME_BYTES_MAX + 1] = "";
	const struct wire_value *who = &field[kind == ADMIN_TRANSFER];

	wire_body(n->admin_names, body, field);
	if ((who->kind != WIRE_ABSENT || kind != ADMIN_TRANSFER) &&
	    (!wire_string(who, name, WIRE_NAME_BYTES_MAX) || !*name)) {
		answer_error(n, o, WIRE_MALFORMED, kind == ADMIN_TRANSFER ? "\"to\" has to be the name of a node" :
			     "\"node\" has to be the name of a node");
		return;
	}
	if (!driver_leads(n) && driver_follows(n)) {
		if (o->forward)
			forward_answer(n, o, (struct wire_text){ 0 });
		else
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
