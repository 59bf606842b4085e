/*
 * health: proves that a cluster commits a write and confirms a read, and finds the members that are down, unreachable or lagging.
 *
 * A status proves nothing, because a deposed leader still reports that it leads.  The write probe is a request that the
 * state machine rejects after it is committed: a cas of a random key or, for --machine, the second command of a session
 * that does not exist.  So the probe changes no key, creates no session and never reaches a --machine program.
 *
 * Each attempt opens another connection and keeps the earlier ones.  So a frozen or partitioned host cannot hide the
 * others, and a slow reply still counts.  Statuses are polled meanwhile, so the report needs no time of its own.
 */
#include "cmd/kv/admin/health.h"
#include "cmd/kv/admin/census.h"
#include "cmd/kv/admin/health_hosts.h"
#include "cmd/kv/admin/health_identity.h"
#include "cmd/kv/admin/health_replicas.h"
#include "cmd/kv/admin/health_room.h"
#include "lib/client/exits.h"

#include <string.h>

enum { ATTEMPTS_MAX = 128 };            /* the intervals grow, so these last for more than a day */
enum { SILENT_MS = 500 };               /* half of the time that a member has to acknowledge the probe */
enum msg_id { STATUS = 1, MEMBER_STATUS, WRITE, READ, GROUP_MEMBER_STATUS };

static const uint64_t RETRY_NS = 500 * MS_NS, POLL_MAX_NS = 100 * MS_NS;

struct health {
	struct command *command;
	struct client client[ATTEMPTS_MAX], *current;
	size_t attempts;
	uint64_t deadline_ns, send_by_ns;
	bool probed;                    /* the current attempt has sent its probes */
	bool written, read, healthy;
	struct census all;
	const struct census_node *view; /* the node whose status outranks the others; nullptr: no node has replied */
	json_int_t target;              /* the view's commit index */
	bool settled;                   /* the target includes the probe, and is fixed so that busy members reach it */
	bool machine;                   /* the nodes run a --machine program, whose reads are commands too */
	bool named, hidden;             /* a member has replied to its name; none can, as behind another netfault */
	bool is_router;                 /* the last error shows that the server leads to several groups */
	struct identity_check identity;
	uint64_t ended_ns;              /* when the probes ended */
	char why[CLIENT_TEXT_BYTES];    /* the last error */
	enum wire_reason reason;
};

/* A leader of the previous release reports no silence.  A member that is cut off then shows it by having no leader. */
static bool is_cut_off(const struct health *h, const struct census_node *n, const json_t *follower)
{
	if (!census_leads(h->view) || n == h->view)
		return false;
	if (json_integer_value(json_object_get(follower, "silent_ms")) >= SILENT_MS)
		return true;
	return n && n->status && !json_equal(json_object_get(n->status, "leader"), json_object_get(h->view->status, "leader"));
}

/* Returns "down", "unreachable", "lagging" or "".  The leader's match index also shows a follower that cannot flush its log. */
static const char *trouble(const struct health *h, const char *name)
{
	const struct census_node *n = census_find(&h->all, name);
	const json_t *follower = json_object_get(json_object_get(h->view->status, "followers"), name);
	const json_t *match = h->settled ? json_object_get(follower, "match_index") : nullptr;
	bool acked = match && json_integer_value(match) >= h->target;
	bool replies = n && n->status && (h->ended_ns ? h->ended_ns : monotonic_ns()) < n->heard_ns + CENSUS_PATIENCE_NS;
	/* A follower may learn only from the next heartbeat that the last entry is committed. */
	bool behind = replies && census_number(n, "last_applied") < h->target - 1;

	if (!replies && !acked && !h->hidden)
		return "down";
	if (!acked && is_cut_off(h, n, follower))
		return "unreachable";
	return behind || (match && !acked) ? "lagging" : "";
}

static bool misses_voter(const struct health *h)
{
	size_t voters = json_array_size(json_object_get(h->view->status, "voters"));

	for (size_t i = 0; i < voters && census_member(h->view, i); i++) {
		const char *label = trouble(h, census_member(h->view, i));

		if (!strcmp(label, "down") || !strcmp(label, "unreachable"))
			return true;
	}
	return false;
}

/* True if waiting longer cannot improve the result. */
static bool is_done(const struct health *h)
{
	bool done = h->healthy && h->settled && (census_leads(h->view) || h->hidden);

	for (size_t i = 0; done && census_member(h->view, i); i++)
		done = !*trouble(h, census_member(h->view, i));
	return done || h->is_router || link_is_gone(&h->client->link);
}

/* Starts an attempt.  It has a new connection, preferably to the next address, unless the server is stdin. */
static void retry(struct health *h)
{
	struct command *c = h->command;

	h->probed = false;
	if (h->attempts && (!c->addresses || h->attempts == ATTEMPTS_MAX))
		return;
	if (h->attempts)
		c->client.link.at = (h->current->link.at + 1) % c->addresses;
	h->current = &h->client[h->attempts++];
	client_init(h->current, c->client.to);
	h->current->link = c->client.link;
}

/* Sends a request to a member, or to the usual destination if that is nullptr.  The next attempt repairs a failure. */
static void post(struct health *h, enum msg_id id, const char *type, const char *member)
{
	struct request r = census_request(h->command, member);

	r.type = type;
	if (id == WRITE)
		buf_printf(&r.members, h->machine ? "\"session\":\"%s\",\"seq\":2,\"command\":null" :
			   "\"key\":\"%s\",\"from\":0,\"to\":0,\"probe\":true", h->current->name);
	/* A router rejects this key, even if it passes status requests on to a group. */
	if (id == READ)
		buf_puts(&r.members, "\"key\":null,\"probe\":true");
	(void)!client_send(h->current, &r, id, h->send_by_ns);
	buf_release(&r.members);
}

/* Errors to the requests from before a group was detected must not count. */
static enum msg_id member_status_id(const struct health *h)
{
	return h->command->group ? GROUP_MEMBER_STATUS : MEMBER_STATUS;
}

/* The router knows the nodes of a remote group only by the group's name. */
static void detect_group(struct health *h)
{
	struct command *c = h->command;

	if (!h->named && c->to && strcmp(c->to, "*") != 0 && !census_find(&h->all, c->to))
		c->group = c->to;
}

/* Polls the statuses.  Sends the probes once per attempt, as soon as a status shows which state machine runs. */
static void ask(struct health *h)
{
	post(h, STATUS, "status", nullptr);
	if (!h->view || h->current->link.out < 0)
		return;
	for (size_t i = 0; census_member(h->view, i) && !h->hidden; i++)
		post(h, member_status_id(h), "status", census_member(h->view, i));
	if (!h->probed && !h->written)
		post(h, WRITE, h->machine ? "apply" : "cas", nullptr);
	if (!h->probed && !h->read && !h->machine)
		post(h, READ, "read", nullptr);
	h->probed = true;
}

static void take(struct health *h, const struct wire_line *reply)
{
	const struct census_node *n = census_take(&h->all, reply);
	bool is_write = client_is_reply(reply, WRITE), is_read = client_is_reply(reply, READ);
	uint64_t code;

	if (n && (!h->view || n == h->view || census_outranks(n, h->view))) {
		if (n != h->view || !h->settled)
			h->target = census_number(n, "commit_index");
		/* The former view may have been that of a removed node, which lists only nodes that have left. */
		h->hidden &= n == h->view;
		h->view = n;
		h->settled = h->written;
		h->machine = json_object_get(n->status, "machine_commands");
	}
	if (client_is_reply(reply, MEMBER_STATUS) || client_is_reply(reply, GROUP_MEMBER_STATUS)) {
		h->named |= n != nullptr;
		detect_group(h);
		h->hidden = !h->named && client_is_reply(reply, member_status_id(h));
	} else if (is_write && client_is_error(reply, h->machine ? WIRE_CRASH : WIRE_NO_KEY)) {
		h->written = true;
	} else if (is_read && (client_is(reply, "read_ok") || client_is_error(reply, WIRE_NO_KEY))) {
		h->read = true;
	} else if (client_error(reply, &code, h->why)) {
		h->reason = wire_reason_of(reply);
		/* After this error a router chooses another node for the connection. */
		h->probed &= h->reason != REASON_NOT_MEMBER;
		h->is_router = is_read ? code == WIRE_ABORT : !is_write && !h->command->to && command_exit(code) == EXIT_USAGE;
		if (h->is_router)
			return;
		if (code == WIRE_FORBIDDEN)
			die(EXIT_USAGE, "cannot check health: %s", h->why);
		/* A control socket, or a wrong --to, proves nothing about the cluster.  Another address may serve. */
		if (command_exit(code) == EXIT_USAGE && h->command->addresses <= 1)
			die(EXIT_USAGE, "cannot check health: %s", h->why);
	}
}

/* Appends "; LABEL: n2, n3" to the line for the members that have this trouble, and returns their names. */
static json_t *report_members(const struct health *h, const char *label, struct buf *line)
{
	json_t *names = json_array();

	for (size_t i = 0; census_member(h->view, i); i++) {
		if (strcmp(trouble(h, census_member(h->view, i)), label) != 0)
			continue;
		buf_printf(line, json_array_size(names) ? ", %.0s%s" : "; %s: %s", label, census_member(h->view, i));
		json_array_append_new(names, json_string(census_member(h->view, i)));
	}
	return names;
}

/* Appends the running nodes that were started as members, but have never joined. */
static void report_outsiders(const struct health *h, struct buf *line, json_t *object)
{
	json_t *outsiders = json_object_get(h->view->status, "outsiders"), *name;
	size_t i;

	json_array_foreach(outsiders, i, name)
		if (json_is_string(name))
			buf_printf(line, "%s%s", i ? ", " : "; not members until `kv join`: ", json_string_value(name));
	if (outsiders)
		json_object_set(object, "outsiders", outsiders);
}

/* Appends why members are down, unless that was requested.  Without any reply, the line has that already. */
static void report_exits(const struct health *h, struct buf *line, json_t *object)
{
	json_t *exits;

	if (h->healthy && !json_array_size(json_object_get(object, "down")))
		return;
	exits = command_exits(h->command, false);
	if (h->view)
		exits_describe(line, exits);
	if (json_array_size(exits))
		json_object_set(object, "exits", exits);
	json_decref(exits);
}

static bool has_applied_up_to(const struct census_node *n, json_int_t index)
{
	return census_number(n, "last_index") == index && census_number(n, "last_applied") == index;
}

/* Returns a member that only the first of the two nodes lists, or nullptr. */
static const char *extra_member(const struct census_node *n, const struct census_node *other)
{
	for (size_t i = 0; census_member(n, i); i++)
		if (!census_lists(other, census_member(n, i)))
			return census_member(n, i);
	return nullptr;
}

/* The initial members are not in the log, so nodes with equal logs disagree if they were started with different lists. */
static bool report_other_members(const struct health *h, struct buf *line)
{
	const json_int_t index = h->healthy ? census_number(h->view, "last_index") : 0;

	if (index <= 0 || h->hidden || !has_applied_up_to(h->view, index))
		return false;
	for (const struct census_node *n = h->all.node; n < h->all.node + h->all.nodes; n++) {
		const char *name;

		if (!n->status || !census_lists(h->view, n->name) || !has_applied_up_to(n, index))
			continue;
		name = extra_member(n, h->view);
		name = name ? name : extra_member(h->view, n);
		if (name) {
			buf_printf(line, "%s and %s disagree on whether %s is a member: they were started with different lists",
				   n->name, h->view->name, name);
			return true;
		}
	}
	return false;
}

/* Describes the first node whose repair is pending.  False: there is none. */
static bool report_repair(const struct health *h, struct buf *line)
{
	for (const struct census_node *n = h->all.node; n < h->all.node + h->all.nodes; n++) {
		const char *finding = json_string_value(json_object_get(n->status, "repairing"));

		if (finding && census_is_member(&h->all, n->name)) {
			buf_printf(line, "%s has not completed a repair: %s", n->name, finding);
			return true;
		}
	}
	return false;
}

/* Describes the first member that another node refuses for its release.  False: there is none. */
static bool report_outdated(const struct health *h, struct buf *line)
{
	for (const struct census_node *n = h->all.node; n < h->all.node + h->all.nodes; n++) {
		const char *name = json_string_value(json_array_get(json_object_get(n->status, "outdated"), 0));

		if (name && census_is_member(&h->all, n->name)) {
			buf_printf(line, "%s runs a release that is too old for %s: upgrade it and keep its directory", name, n->name);
			return true;
		}
	}
	return false;
}

/* Describes the first reason why the cluster is unhealthy even if it serves.  False: there is none. */
static bool report_defect(const struct health *h, struct buf *line)
{
	return health_identity_find_defect(&h->identity, line) || health_replicas_find_defect(&h->all, line) ||
	       report_outdated(h, line) || report_repair(h, line) || report_other_members(h, line) ||
	       (h->healthy && health_room_find_defect(h->view, line)) ||
	       (h->healthy && health_hosts_find_defect(&h->all, h->view, line));
}

static void report_notes(const struct health *h, struct buf *line, json_t *object)
{
	json_t *down = report_members(h, "down", line);
	json_t *unreachable = report_members(h, "unreachable", line);

	json_object_set_new(object, "down", down);
	json_object_set_new(object, "lagging", report_members(h, "lagging", line));
	health_replicas_report(&h->all, line, object);
	health_hosts_report(&h->all, h->view, line, object);
	health_room_report_leases(h->view, line, object);
	report_outsiders(h, line, object);
	health_room_report_memory(&h->all, h->view, line, object);
	health_room_report_disks(&h->all, h->view, line, object);
	report_exits(h, line, object);
	json_object_set_new(object, "unreachable", unreachable);
}

static json_t *report(const struct health *h, struct buf *line)
{
	const struct command *c = h->command;
	const char *leader = h->healthy ? json_string_value(json_object_get(h->view->status, "leader")) : nullptr;
	const char *why = *h->why || h->view ? h->why : h->current->why;
	bool has_defect = report_defect(h, line);
	bool healthy = h->healthy && !has_defect;
	bool is_unchecked = h->hidden && !census_leads(h->view);
	json_t *object = json_pack("{s:b, s:s?}", "healthy", healthy, "leader", leader);

	if (has_defect)
		why = nullptr;
	else if (healthy)
		buf_printf(line, "leader %s", leader ? leader : "unknown");
	else if (h->view)
		buf_printf(line, "no %s within %s", h->written ? "read confirmed" : "write committed", c->timeout);
	else
		buf_printf(line, "no reply from %s within %s", c->servers, c->timeout);
	if (!h->view)
		command_explain_silence(c, why, line);
	else if (!healthy && why && *why)
		buf_printf(line, ": %s", why);
	if (!healthy)
		json_object_set_new(object, "error", json_stringn(line->at, line->len));
	if (is_unchecked && healthy && c->fails_if_degraded)
		die(EXIT_USAGE, "cannot check the members through this server: name the group with --to, or use a node's own address");
	if (is_unchecked) {
		buf_puts(line, "; members not checked");
	} else if (h->view) {
		report_notes(h, line, object);
	} else if (c->json) {
		report_exits(h, line, object);
	}
	health_identity_report(&h->identity, object);
	if (h->view && !is_unchecked)
		json_object_set_new(object, "degraded", json_boolean(healthy && misses_voter(h)));
	return object;
}

static void run_probes(struct health *h)
{
	struct command *c = h->command;
	uint64_t start = monotonic_ns(), retry_ns = start;
	struct wire_line reply;

	h->deadline_ns = start + c->timeout_ns;
	for (uint64_t now = start; now < h->deadline_ns && !(h->attempts && is_done(h)); now = monotonic_ns()) {
		command_allow_start(c, h->reason);
		if (!h->healthy)
			h->deadline_ns = start + c->timeout_ns;
		if (now >= retry_ns && !h->healthy) {
			retry(h);
			retry_ns = now + earlier(RETRY_NS, c->timeout_ns / 4) + (now - start) / 8;
		}
		h->send_by_ns = earlier(h->deadline_ns, now + RETRY_NS + (now - start) / 2);
		ask(h);
		link_sleep_until(earlier(h->deadline_ns, now + earlier(MS_NS + (now - start) / 2, POLL_MAX_NS)));
		for (struct client *via = h->client; via < h->client + h->attempts; via++) {
			while (!h->is_router && via->link.in >= 0 && client_hear(via, &reply, 0) == 1)
				take(h, &reply);
			if (!h->healthy && h->written && (h->read || h->machine)) {
				h->healthy = true;
				h->current = via;
				h->deadline_ns = earlier(h->deadline_ns, monotonic_ns() + CENSUS_PATIENCE_NS);
			}
		}
	}
}

json_t *health_check(struct command *c, struct buf *text)
{
	struct health *h = must_calloc(1, sizeof(*h));
	json_t *verdict = nullptr;

	h->command = c;
	run_probes(h);
	h->ended_ns = monotonic_ns();
	if (h->is_router) {
		buf_puts(text, h->why);
	} else {
		health_identity_compare(&h->identity, &h->all, h->view);
		if (h->healthy)
			health_identity_search(&h->identity, c, h->current);
		verdict = report(h, text);
	}
	for (size_t i = 0; i < h->attempts; i++)
		client_release(&h->client[i]);
	health_identity_release(&h->identity);
	census_release(&h->all);
	free(h);
	return verdict;
}
