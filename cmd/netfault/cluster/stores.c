/* stores: see stores.h */
#include "cmd/netfault/cluster/stores.h"
#include "cmd/netfault/cluster/tenure.h"
#include "cmd/netfault/kit/message.h"
#include "lib/base/clock.h"

enum { QUERY_MSG_ID = 2 };      /* init and the hub's probe have 1 */

static constexpr uint64_t PATIENCE_NS = 1000'000'000;           /* a verdict waits so long for a reply */
static constexpr uint64_t POLL_NS_MIN = 50'000'000;
static constexpr uint64_t POLL_NS_MAX = 1000'000'000;
/* A single node may be a stray one that has merely connected to the hub before the cluster. */
static constexpr uint64_t GRACE_NS = 300'000'000;

struct store {
	struct tenant tenant;
	bool can_reply;                 /* it has connected, or has replied to init */
	bool is_loading;                /* it has refused the latest query */
	bool has_unapplied_log;         /* and no other sign of data */
	bool is_queried;                /* the reply is outstanding */
	uint64_t awaited_until_ns;      /* no verdict precedes the reply or this time; 0: it is not awaited */
	uint64_t poll_ns, poll_interval_ns;     /* the next repeated query; 0: none */
	uint64_t grace_until_ns;        /* 0: over */
	bool is_reported;               /* the log names it as a node of another cluster */
};

void stores_open(struct stores *all, const struct members *members)
{
	*all = (struct stores){ .run = members->run, .members = members, .due_ns = FAULT_NEVER };
}

static void free_store(struct store *s)
{
	buf_release(&s->tenant.voters);
	free(s);
}

void stores_close(struct stores *all)
{
	for (size_t i = 0; i < all->count; i++)
		free_store(all->store[i]);
	free(all->store);
}

static struct store *find(const struct stores *all, const struct router_end *e)
{
	for (size_t i = 0; i < all->count; i++)
		if (all->store[i]->tenant.end == e)
			return all->store[i];
	return nullptr;
}

static struct store *add(struct stores *all, struct router_end *e)
{
	struct store *s = must_calloc(1, sizeof(*s));

	s->tenant.end = e;
	MUST_RESERVE(all->store, all->room, all->count + 1);
	all->store[all->count++] = s;
	return s;
}

static bool is_in(const struct store *s, const struct router_group *g)
{
	return s->tenant.end->in == g;
}

/* Returns the time after the delay, at which stores_turn runs. */
static uint64_t schedule(struct stores *all, uint64_t delay_ns)
{
	run_update_clock(all->run);
	all->due_ns = earlier(all->due_ns, all->run->now_ns + delay_ns);
	return all->run->now_ns + delay_ns;
}

static void poll_later(struct stores *all, struct store *s)
{
	s->poll_interval_ns = earlier(later(2 * s->poll_interval_ns, POLL_NS_MIN), POLL_NS_MAX);
	s->poll_ns = schedule(all, s->poll_interval_ns);
}

/* --- Verdicts --- */

static void report_stranger(struct stores *all, struct store *s, const struct tenant *winner)
{
	const struct tenant *t = &s->tenant;

	if (s->is_reported || !t->is_current || !t->is_rejected)
		return;
	s->is_reported = true;
	run_warn(all->run, "%s belongs to another cluster than '%s', and gets only the requests that name it: "
		 "to add it, start it with an empty directory and --join", t->end->label, winner->end->name);
}

static void set_refusal(struct stores *all, struct router_group *g, struct buf *refusal)
{
	if (refusal->len) {
		buf_putc(refusal, '\0');
		if (!g->refusal.len || strcmp(g->refusal.at, refusal->at) != 0)
			run_warn(all->run, "%s", refusal->at);
	}
	buf_release(&g->refusal);
	g->refusal = *refusal;
}

static bool must_wait(const struct stores *all, const struct router_group *g)
{
	for (size_t i = 0; i < all->count; i++)
		if (is_in(all->store[i], g) && all->store[i]->awaited_until_ns)
			return true;
	return false;
}

static struct tenure_verdict decide(struct stores *all, struct router_group *g)
{
	struct tenant **tenants = must_calloc(all->count + 1, sizeof(struct tenant *));
	struct tenure_verdict verdict;
	struct buf refusal = {};
	size_t count = 0;

	for (size_t i = 0; i < all->count; i++)
		if (is_in(all->store[i], g))
			tenants[count++] = &all->store[i]->tenant;
	verdict = tenure_decide(tenants, count, &refusal);
	set_refusal(all, g, &refusal);
	free(tenants);
	return verdict;
}

/* The voters of the other nodes show whether a hub's node that is down has left its cluster. */
static void watch_absent_holders(struct stores *all, const struct router_group *g)
{
	bool has_absent = false;

	for (size_t i = 0; i < all->count; i++) {
		const struct tenant *t = &all->store[i]->tenant;

		has_absent |= is_in(all->store[i], g) && t->end->role == ROUTER_PEER && t->is_holder && !t->is_current;
	}
	for (size_t i = 0; i < all->count && has_absent; i++) {
		struct store *s = all->store[i];

		if (is_in(s, g) && s->tenant.is_holder && s->tenant.is_current && !s->poll_ns && !s->is_queried)
			poll_later(all, s);
	}
}

static void judge(struct stores *all, struct router_group *g)
{
	struct tenure_verdict verdict;

	if (all->run->over || must_wait(all, g))
		return;
	verdict = decide(all, g);
	watch_absent_holders(all, g);
	for (size_t i = 0; i < all->count; i++) {
		struct store *s = all->store[i];

		if (!is_in(s, g))
			continue;
		if (!verdict.winner) {
			s->tenant.end->is_barred = verdict.has_clusters;
			continue;
		}
		s->tenant.end->is_barred = s->grace_until_ns || !tenure_admits(verdict.winner, &s->tenant);
		report_stranger(all, s, verdict.winner);
	}
}

void stores_put_strangers(const struct stores *all, struct buf *line)
{
	bool has_any = false;

	for (size_t i = 0; i < all->count; i++) {
		const struct tenant *t = &all->store[i]->tenant;

		if (!t->is_current || !t->is_rejected)
			continue;
		message_put_string(line, has_any ? "," : ",\"other_clusters\":{", t->end->name);
		buf_putc(line, ':');
		buf_u64(line, t->cluster_id);
		has_any = true;
	}
	if (has_any)
		buf_putc(line, '}');
}

/* --- Queries --- */

/* The query is not traced, and meets no fault. */
static void query(struct stores *all, struct store *s)
{
	struct router_end *e = s->tenant.end;
	struct buf line = {};

	s->poll_ns = 0;
	if (s->is_queried || all->run->over)
		return;
	wire_begin(&line, "net", strlen("net"), e->name, strlen(e->name));
	buf_printf(&line, "\"type\":\"status\",\"msg_id\":%d", QUERY_MSG_ID);
	wire_end(&line);
	s->is_queried = e->ops->put(e, nullptr, line.at, line.len) == ROUTER_DELIVERED;
	if (!s->is_queried)
		s->poll_ns = schedule(all, POLL_NS_MAX);
	buf_release(&line);
}

static void query_and_await(struct stores *all, struct store *s)
{
	if (!s->awaited_until_ns)
		s->awaited_until_ns = schedule(all, PATIENCE_NS);
	query(all, s);
}

/* The node is new, or has a new id.  It gets no request until the facts about the other clusters are fresh. */
static void query_other_clusters(struct stores *all, const struct store *changed)
{
	struct router_end *e = changed->tenant.end;

	for (size_t i = 0; i < all->count; i++) {
		struct store *s = all->store[i];

		if (!is_in(s, e->in) || !s->can_reply || (s->tenant.is_current && s->tenant.cluster_id == changed->tenant.cluster_id))
			continue;
		e->is_barred |= s->tenant.is_current && s->tenant.cluster_id;
		query_and_await(all, s);
	}
}

/* --- Replies --- */

static void set_cluster_id(struct store *s, uint64_t id)
{
	struct tenant *t = &s->tenant;

	/* A node that commits its first id stays in its cluster. */
	if (id != t->cluster_id && (t->cluster_id || !t->is_current))
		t->is_holder = t->is_rejected = t->end->was_chosen = false;
	t->cluster_id = id;
}

static void set_voters(struct tenant *t, const struct wire_value *voters)
{
	struct wire_value voter;
	struct wire_walk walk;

	t->voters.len = t->voter_count = 0;
	if (!voters->kind || !wire_walk_init(&walk, voters->json))
		return;
	buf_add(&t->voters, voters->json.p, voters->json.len);
	while (wire_walk_next(&walk, &voter))
		t->voter_count++;
}

static uint64_t number_of(const struct wire_value *field)
{
	uint64_t number;

	return wire_u64(field, &number) ? number : 0;
}

static void read_status(struct store *s, const struct wire_line *status)
{
	enum { CLUSTER_ID, RESTORE_ID, RESTORE_OPTION, VOTERS, KEYS, SESSIONS, LEASES, REGISTERS, WAITING, LAST, APPLIED, FIELDS };
	struct wire_value field[FIELDS];
	struct tenant *t = &s->tenant;

	wire_line_body(WIRE_NAMES("cluster_id", "cluster", "restore", "voters", "keys", "sessions", "leases", "registers", "waiting",
				  "last_index", "last_applied"), status, field);
	set_cluster_id(s, number_of(&field[CLUSTER_ID]));
	set_voters(t, &field[VOTERS]);
	t->is_restored = number_of(&field[RESTORE_ID]);
	t->has_restore_option = wire_true(&field[RESTORE_OPTION]);
	t->has_data = number_of(&field[KEYS]) || number_of(&field[SESSIONS]) || number_of(&field[LEASES]) || number_of(&field[REGISTERS]);
	/* A waiting request may be a write.  The state of a --machine program is unknown. */
	t->has_data |= t->cluster_id && (number_of(&field[WAITING]) || !field[KEYS].kind);
	/* After a restart, the newest writes are only in the log until there is a leader. */
	s->has_unapplied_log = !t->has_data && t->cluster_id && number_of(&field[LAST]) > number_of(&field[APPLIED]);
	t->has_data |= s->has_unapplied_log;
	t->is_current = true;
}

static void receive_status(struct stores *all, struct store *s, const struct wire_line *status)
{
	struct tenant *t = &s->tenant;
	const uint64_t former_id = t->cluster_id;
	const bool was_current = t->is_current && !s->is_loading;

	s->is_loading = false;
	read_status(s, status);
	if (!was_current && t->end->role == ROUTER_PEER && t->voter_count == 1 && !t->is_holder)
		s->grace_until_ns = schedule(all, GRACE_NS);
	if (!was_current || t->cluster_id != former_id)
		query_other_clusters(all, s);
	if (!t->cluster_id || s->has_unapplied_log)
		poll_later(all, s);
}

/* The node is still loading its log, or checking its members.  Unless its cluster is known from before, it may be any. */
static void receive_refusal(struct stores *all, struct store *s)
{
	s->is_loading = true;
	if (!s->tenant.cluster_id)
		s->tenant.is_current = s->tenant.has_data = true;
	poll_later(all, s);
}

static void receive_reply(struct stores *all, struct store *s, const struct wire_line *reply)
{
	struct router_end *e = s->tenant.end;

	s->is_queried = false;
	s->awaited_until_ns = 0;
	if (wire_text_is(reply->type, "status_ok") && stores_is_sign(reply)) {
		receive_status(all, s, reply);
	} else if (wire_line_number(WIRE_NAMES("code"), reply) == WIRE_UNAVAILABLE) {
		receive_refusal(all, s);
	} else {
		stores_forget(all, e);
		return;
	}
	judge(all, e->in);
}

static bool has_current_store(const struct stores *all, const struct router_group *g)
{
	for (size_t i = 0; i < all->count; i++)
		if (is_in(all->store[i], g) && all->store[i]->tenant.is_current)
			return true;
	return false;
}

/* A local node reports its data before its reply to init, or when its new cluster has got an id. */
static void receive_from_local_node(struct stores *all, struct router_end *from, const struct wire_line *line)
{
	struct store *s = find(all, from);

	if (!s && wire_text_is(line->type, "cluster_exists")) {
		s = add(all, from);
		s->can_reply = members_get(all->members, from)->has_started;
		if (s->can_reply && has_current_store(all, from->in))
			query_and_await(all, s);
	} else if (s && wire_text_is(line->type, "init_ok")) {
		s->can_reply = true;
		query_and_await(all, s);
	}
}

bool stores_receive(struct stores *all, struct router_end *from, struct wire_text text)
{
	const struct net_options *o = all->run->options;
	struct store *s = find(all, from);
	struct wire_line line;

	if (o->lockstep || o->cluster.maelstrom || !from->in || message_parse(&line, text.p, text.len))
		return false;
	if (s && s->is_queried && number_of(&line.in_reply_to) == QUERY_MSG_ID) {
		receive_reply(all, s, &line);
		return true;
	}
	if (from->role == ROUTER_NODE && from->in->count > 1)
		receive_from_local_node(all, from, &line);
	return false;
}

bool stores_is_sign(const struct wire_line *line)
{
	enum { CLUSTER_ID, UNDERSTANDS, VOTERS, FIELDS };
	struct wire_value field[FIELDS];

	wire_line_body(WIRE_NAMES("cluster_id", "understands", "voters"), line, field);
	if (wire_text_is(line->type, "status_ok"))
		return field[UNDERSTANDS].kind && field[VOTERS].kind;
	return field[CLUSTER_ID].kind == WIRE_NUMBER || wire_reason_of(line) == REASON_LOADING;
}

/* --- Nodes come and go --- */

void stores_connected(struct stores *all, struct router_end *e, bool has_shown_sign)
{
	struct store *s = find(all, e);

	if (!s && !has_shown_sign)
		return;
	if (!s)
		s = add(all, e);
	e->is_barred = s->can_reply = true;
	query_and_await(all, s);
}

/* The node may have got another directory, so the others serve until it has replied. */
void stores_started(struct stores *all, struct router_end *e)
{
	if (!find(all, e))
		return;
	e->is_barred = e->in->refusal.len > 0;
	for (size_t i = 0; i < all->count; i++) {
		const struct store *s = all->store[i];

		e->is_barred |= is_in(s, e->in) && s->can_reply;
	}
}

void stores_down(struct stores *all, const struct router_end *e)
{
	struct store *s = find(all, e);

	if (!s)
		return;
	*s = (struct store){ .tenant = s->tenant };
	s->tenant.is_current = false;
	judge(all, e->in);
}

void stores_forget(struct stores *all, const struct router_end *e)
{
	struct store *s = find(all, e);
	size_t kept = 0;

	if (!s)
		return;
	for (size_t i = 0; i < all->count; i++)
		if (all->store[i] != s)
			all->store[kept++] = all->store[i];
	all->count = kept;
	s->tenant.end->is_barred = false;
	free_store(s);
	judge(all, e->in);
}

/* Clears the time and returns true if it has come.  Otherwise it counts for the next turn. */
static bool expires(struct stores *all, uint64_t *ns)
{
	if (*ns > all->run->now_ns)
		all->due_ns = earlier(all->due_ns, *ns);
	if (!*ns || *ns > all->run->now_ns)
		return false;
	*ns = 0;
	return true;
}

void stores_turn(struct stores *all)
{
	if (all->due_ns > all->run->now_ns)
		return;
	all->due_ns = FAULT_NEVER;
	for (size_t i = 0; i < all->count; i++) {
		struct store *s = all->store[i];

		if (expires(all, &s->poll_ns))
			query(all, s);
		if (expires(all, &s->awaited_until_ns))
			judge(all, s->tenant.end->in);
		if (expires(all, &s->grace_until_ns))
			judge(all, s->tenant.end->in);
	}
}
