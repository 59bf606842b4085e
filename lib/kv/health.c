/*
 * health: proves that a cluster commits a write and confirms a read, and finds the members that are down or lagging.
 *
 * A status proves nothing, because a deposed leader still reports that it leads.  The write probe is a request that the
 * state machine rejects after it is committed: a cas of a random key or, for --machine, the second command of a session
 * that does not exist.  So the probe changes no key, creates no session and never reaches a --machine program.
 *
 * All groups are checked concurrently.  Each retry opens another connection and keeps the earlier ones, so a frozen or
 * partitioned host cannot hide the others, and a slow reply still counts.
 */
#include "lib/base/visible.h"
#include "lib/kv/census.h"

#include <stdlib.h>
#include <string.h>

enum { GROUPS_MAX = 1024, CONNECTIONS_MAX = 32, SAMPLE_KEYS = 2048 };
/* A msg_id is 1 + the group's number * KINDS + its kind. */
enum kind { STATUS, MEMBER_STATUS, WRITE, READ, NULL_KEY, SAMPLE, LAST_SAMPLE, KINDS };

static const uint64_t RETRY_NS = 500 * MS_NS, TICK_MAX_NS = 100 * MS_NS;
static const json_int_t PROVEN = INT64_MAX;     /* see authority */

struct group {
	char name[WIRE_NAME_BYTES_MAX + 1];     /* the dest of its requests */
	json_t *statuses;               /* by node: the latest status */
	const json_t *view;             /* the most authoritative of them, or NULL */
	bool named, unnamed;            /* a status request to a member by its name succeeded; one was rejected */
	bool written, read;
	json_int_t base;                /* the commit index before the first probe */
	uint64_t probed_ns, served_ns;  /* 0: not yet */
	struct client *via;             /* the connection that served */
	char why[CLIENT_TEXT_BYTES];    /* the last error */
};

struct health {
	struct command *command;
	struct client client[CONNECTIONS_MAX], *newest;
	struct group group[GROUPS_MAX];         /* 0: the address itself; the others are behind a router */
	size_t clients, groups;
	bool listed, partial;           /* all groups are known; some may still be missing */
	uint64_t retried_ns, open_until_ns;
};

/* --- Members --- */

static json_int_t number(const json_t *object, const char *name)
{
	return json_integer_value(json_object_get(object, name));
}

static bool leads(const json_t *status)
{
	return json_equal(json_object_get(status, "id"), json_object_get(status, "leader"));
}

/* A leader that has committed the probe is not deposed.  Without one, the greatest commit index counts. */
static json_int_t authority(const struct group *g, const json_t *status)
{
	json_int_t commit = number(status, "commit_index");

	return !status ? -1 : leads(status) && g->probed_ns && commit > g->base ? PROVEN : 2 * commit + leads(status);
}

/* Returns the i-th of the voters and learners, or NULL. */
static const char *member(const struct group *g, size_t i)
{
	const json_t *voters = json_object_get(g->view, "voters"), *learners = json_object_get(g->view, "learners");
	size_t count = json_array_size(voters);

	return json_string_value(i < count ? json_array_get(voters, i) : json_array_get(learners, i - count));
}

/* The members of a group behind another netfault cannot be addressed.  Only their leader knows about them. */
static bool is_hidden(const struct group *g)
{
	return g->unnamed && !g->named;
}

/*
 * Returns "down", "lagging" or NULL.  The target is fixed, so a busy follower reaches it.  The leader's match index
 * shows a follower that applies entries but cannot flush them.
 */
static const char *trouble(const struct group *g, const char *name)
{
	const json_t *status = json_object_get(g->statuses, name);
	const json_t *follower = json_object_get(json_object_get(g->view, "followers"), name);
	bool known = follower && authority(g, g->view) == PROVEN, acked = number(follower, "match_index") > g->base;

	if (!status && !is_hidden(g) && !(known && acked))
		return "down";
	return (known && !acked) || (status && number(status, "last_applied") < g->base) ? "lagging" : NULL;
}

/* True if the group serves, and its members have either caught up or had their time. */
static bool is_done(const struct group *g, uint64_t now)
{
	bool well = authority(g, g->view) == PROVEN || (is_hidden(g) && !leads(g->view));

	for (size_t i = 0; member(g, i); i++)
		well = well && !trouble(g, member(g, i));
	return g->served_ns && (well || now >= g->served_ns + CENSUS_PATIENCE_NS);
}

/* --- Requests --- */

static void post(struct health *h, const struct group *g, enum kind kind, const char *to, struct request r)
{
	uint64_t msg_id = 1 + (uint64_t)(g - h->group) * KINDS + kind;

	r.to = to;
	if (monotonic_ns() < h->open_until_ns)
		(void)!client_send(g->via ? g->via : h->newest, &r, msg_id, h->open_until_ns);
	buf_release(&r.members);
}

/* A router rejects this key, even if it passes a status request on to a group. */
static void post_null_key(struct health *h, enum kind kind)
{
	struct request r = { .type = "read" };

	buf_puts(&r.members, "\"key\":null,\"stale\":true");
	post(h, h->group, kind, "*", r);
}

static void probe(struct health *h, struct group *g, const char *to)
{
	bool machine = json_object_get(g->view, "machine_commands");
	struct request write = { .type = machine ? "apply" : "cas" }, read = { .type = "read" };

	g->read |= machine;             /* its reads are commands too */
	if (!g->written) {
		buf_printf(&write.members, machine ? "\"session\":\"%s\",\"seq\":2,\"command\":null" :
			   "\"key\":\"%s\",\"from\":0,\"to\":0", h->newest->name);
		post(h, g, WRITE, to, write);
	}
	if (!g->read) {
		request_string(&read, "key", h->newest->name);
		post(h, g, READ, to, read);
	}
}

static void ask(struct health *h, struct group *g, uint64_t now)
{
	const char *name;
	json_t *status;

	post(h, g, STATUS, g->name, (struct request){ .type = "status" });
	for (size_t i = 0; member(g, i) && !is_hidden(g); i++)
		post(h, g, MEMBER_STATUS, member(g, i), (struct request){ .type = "status" });
	/* One probe per attempt.  It waits a little for the leader's commit index. */
	if (g->served_ns || !g->view || g->probed_ns >= h->retried_ns ||
	    (now < h->retried_ns + RETRY_NS / 2 && !leads(g->view) && !is_hidden(g)))
		return;
	if (!g->probed_ns)
		g->base = number(g->view, "commit_index");
	/* The network may have chosen a node that is cut off, so a retry also goes to each node that claims to lead. */
	json_object_foreach(g->statuses, name, status)
		if (g->probed_ns && g->named && leads(status) && !h->command->to)
			probe(h, g, name);
	probe(h, g, g->name);
	g->probed_ns = now;
}

/* Starts an attempt on a new connection, preferably to the next address. */
static void retry(struct health *h, uint64_t now)
{
	struct command *c = h->command;

	h->retried_ns = now;
	if (!h->clients || (c->addresses && h->clients < CONNECTIONS_MAX)) {
		size_t at = h->clients ? (h->newest->link.at + 1) % c->addresses : 0;

		h->newest = &h->client[h->clients++];
		client_init(h->newest, c->client.to);
		h->newest->link = c->client.link;
		h->newest->link.at = at;
	}
	if (c->to || h->listed)
		return;
	post(h, h->group, STATUS, "*", (struct request){ .type = "status" });
	post_null_key(h, NULL_KEY);
}

/* --- Groups --- */

static void add_group(struct health *h, const char *name)
{
	for (size_t i = 0; i < h->groups; i++)
		if (!strcmp(h->group[i].name, name))
			return;
	if (h->groups == GROUPS_MAX)
		return;
	snprintf(h->group[h->groups].name, sizeof(h->group->name), "%s", name);
	h->group[h->groups++].statuses = json_object();
}

/* A router, or a network with several groups, rejects a status request with a list: "...: a, b and c", or "a, ...". */
static bool take_groups(struct health *h, const struct wire_line *reply)
{
	char text[2 * CLIENT_TEXT_BYTES], *list, *name;
	struct wire_value field = client_field(reply, "text");
	bool net = wire_text_is(reply->src, "net");

	if (!wire_string(&field, text, sizeof(text) - 1) || !(list = strstr(text, net ? "none: " : "(--to): ")))
		return false;
	h->listed |= !strstr(list, "...");
	h->partial = !h->listed;
	for (list = strchr(list, ' '); (name = strsep(&list, ", "));)
		if (*name && strcmp(name, "...") != 0 && !(net && !strcmp(name, "and")))
			add_group(h, name);
	return true;
}

/* Where the list is cut short or missing, the router names the owners when it rejects a txn that spans two groups. */
static void sample_groups(struct health *h)
{
	h->partial = true;
	for (int key = 1; key <= SAMPLE_KEYS; key++) {
		struct request r = { .type = "txn" };

		buf_printf(&r.members, "\"stale\":true,\"txn\":[[\"r\",0,null],[\"r\",%d,null]]", key);
		post(h, h->group, SAMPLE, "*", r);
	}
	/* The router rejects this request itself, after it has handled the samples. */
	post_null_key(h, LAST_SAMPLE);
}

/* --- Replies --- */

static void take_status(struct group *g, const struct wire_line *reply)
{
	json_t *status = json_loadb(reply->body.p, reply->body.len, 0, NULL);
	const char *name = json_string_value(json_object_get(status, "id"));

	if (name)
		json_object_set(g->statuses, name, status);
	json_decref(status);
	g->view = NULL;
	json_object_foreach(g->statuses, name, status)
		if (authority(g, status) > authority(g, g->view))
			g->view = status;
}

static void take(struct health *h, struct client *via, const struct wire_line *reply)
{
	char text[CLIENT_TEXT_BYTES] = "unexpected reply", first[WIRE_NAME_BYTES_MAX + 1], second[sizeof(first)];
	uint64_t id, code = UINT64_MAX;
	struct group *g;
	enum kind kind;

	if (!wire_u64(&reply->in_reply_to, &id) || (id - 1) / KINDS >= h->groups)
		return;
	g = &h->group[(id - 1) / KINDS];
	kind = (enum kind)((id - 1) % KINDS);
	client_error(reply, &code, text);
	if (kind == MEMBER_STATUS)
		*(client_is(reply, "status_ok") ? &g->named : &g->unnamed) = true;
	if (client_is(reply, "status_ok")) {
		take_status(g, reply);
	} else if (kind == NULL_KEY && code == WIRE_ABORT && !h->listed) {
		sample_groups(h);
	} else if (kind == SAMPLE && sscanf(text, "%*[^:]: 0 belongs to %64[^,], %*d to %64s", first, second) == 2) {
		add_group(h, first);
		add_group(h, second);
	} else if (kind == LAST_SAMPLE) {
		h->listed = true;
		h->partial = false;
	} else if ((kind == WRITE || kind == READ) && (code == WIRE_NO_KEY || (code == WIRE_CRASH && g->read))) {
		*(kind == WRITE ? &g->written : &g->read) = true;
		g->via = g->written && g->read && !g->via ? via : g->via;
		g->served_ns = g->via && !g->served_ns ? monotonic_ns() : g->served_ns;
	} else if (kind == WRITE || kind == READ || (kind == STATUS && (g != h->group || !take_groups(h, reply)))) {
		/* A control socket, or a wrong --to, says nothing about the cluster. */
		if (g == h->group && h->command->addresses <= 1 && command_exit(code) == EXIT_USAGE)
			die(EXIT_USAGE, "cannot check health: %s", text);
		memcpy(g->why, text, sizeof(text));
	}
}

/* --- The verdict --- */

/* Appends "; LABEL: n2, n3" and sets the same field, for the members that have this trouble. */
static void report_members(const struct group *g, const char *label, struct buf *line, json_t *object)
{
	json_t *names = json_array();

	for (size_t i = 0; member(g, i); i++) {
		if (!trouble(g, member(g, i)) || strcmp(trouble(g, member(g, i)), label) != 0)
			continue;
		buf_printf(line, json_array_size(names) ? ", %.0s%s" : "; %s: %s", label, member(g, i));
		json_array_append_new(names, json_string(member(g, i)));
	}
	json_object_set_new(object, label, names);
}

static json_t *report_group(const struct health *h, const struct group *g, struct buf *line)
{
	const struct command *c = h->command;
	const char *why = *g->why || g->view ? g->why : h->newest->why;
	const char *leader = json_string_value(json_object_get(g->view, "leader"));
	json_t *object = json_pack("{s:b, s:s?}", "healthy", !!g->served_ns, "leader", g->served_ns ? leader : NULL);
	size_t start = line->len;

	if (g->served_ns)
		buf_printf(line, "leader %s", leader ? leader : "unknown");
	else if (g->view)
		buf_printf(line, "no %s within %s", g->written ? "read confirmed" : "write committed", c->timeout);
	else
		buf_printf(line, "no reply from %s within %s", g == h->group ? c->servers : g->name, c->timeout);
	if (!g->served_ns && why && *why)
		buf_printf(line, ": %s", why);
	if (!g->served_ns)
		json_object_set_new(object, "error", json_stringn(line->at + start, line->len - start));
	if (is_hidden(g) && !leads(g->view)) {
		buf_puts(line, "; members not checked");
	} else if (g->view) {
		report_members(g, "down", line, object);
		report_members(g, "lagging", line, object);
	}
	return object;
}

static bool report(const struct health *h)
{
	json_t *groups = json_object(), *all;
	struct buf line = { 0 };
	bool healthy = !h->partial;
	char *text, *shown;

	for (size_t i = h->groups > 1; i < h->groups; i++)
		healthy = healthy && h->group[i].served_ns;
	buf_puts(&line, healthy ? "healthy: " : "unhealthy: ");
	for (size_t i = 1; i < h->groups; i++) {
		buf_printf(&line, "%sgroup %s (", i > 1 ? ", " : "", h->group[i].name);
		json_object_set_new(groups, h->group[i].name, report_group(h, &h->group[i], &line));
		buf_putc(&line, ')');
	}
	if (h->partial && h->groups > 1)
		buf_puts(&line, "; the router has not listed all groups");
	all = h->groups > 1 ? json_pack("{s:b, s:O}", "healthy", healthy, "groups", groups) :
			      report_group(h, h->group, &line);
	text = json_dumps(all, JSON_COMPACT | JSON_ENSURE_ASCII);
	shown = must_malloc(6 * line.len + 1);
	shown[visible_text(line.at, line.len, "", shown)] = '\0';
	puts(h->command->json ? text : shown);
	free(text);
	free(shown);
	json_decref(all);
	json_decref(groups);
	buf_release(&line);
	return healthy;
}

void command_health(struct command *c)
{
	static struct health h;
	uint64_t start = monotonic_ns(), deadline = start + c->timeout_ns, retry_ns = start, tick = MS_NS;
	struct wire_line reply;
	bool waiting = true, served = false;

	h.command = c;
	add_group(&h, c->client.to);
	for (uint64_t now = start; waiting && now < deadline; now = monotonic_ns()) {
		h.open_until_ns = earlier(deadline, now + RETRY_NS + (now - start) / 2);
		if (now >= retry_ns && !served) {
			retry(&h, now);
			retry_ns = now + RETRY_NS + (now - start) / 8;
		}
		for (size_t i = h.groups > 1; i < h.groups; i++)
			if (!is_done(&h.group[i], now))
				ask(&h, &h.group[i], now);
		link_sleep_until(earlier(deadline, monotonic_ns() + tick));
		tick = earlier(tick + tick / 2, TICK_MAX_NS);
		for (struct client *via = h.client; via < h.client + h.clients; via++)
			while (via->link.in >= 0 && client_hear(via, &reply, 0) == 1)
				take(&h, via, &reply);
		waiting = h.partial;
		served = !h.partial;
		for (size_t i = h.groups > 1; i < h.groups; i++) {
			waiting |= !is_done(&h.group[i], monotonic_ns());
			served &= h.group[i].served_ns != 0;
		}
	}
	finish(report(&h) ? EXIT_DONE : EXIT_NO);
}
