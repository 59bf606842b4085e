/* lease: see lease.h */
#include "cmd/kv/lock/lease.h"
#include "lib/base/cli/value.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <unistd.h>

enum { HOST_BYTES = 32 };       /* of the host name in a lease's name */

static const uint64_t PATIENCE_NS = 500 * MS_NS, PATIENCE_MIN_NS = 50 * MS_NS, PATIENCE_MAX_NS = 2000 * MS_NS;
static const uint64_t PAUSE_NS = 10 * MS_NS, CONNECT_NS = 500 * MS_NS;

/* --- Names and request fields --- */

void lease_make_name(char name[static LEASE_NAME_BYTES_MAX + 1])
{
	char host[HOST_BYTES + 1] = "";
	uint64_t random;

	gethostname(host, HOST_BYTES);
	for (char *p = host; *p; p++)
		if (*p <= ' ' || *p > '~')
			*p = '-';       /* a host name may contain any bytes */
	if (getrandom(&random, sizeof random, 0) != sizeof random)
		die(EXIT_SYSTEM, "cannot get random bytes: %s", strerror(errno));
	snprintf(name, LEASE_NAME_BYTES_MAX + 1, "%s.%jd.%012jx", host, (intmax_t)getpid(), (uintmax_t)(random >> 16));
}

void lease_put_name(struct request *r, const char *name, uint64_t id)
{
	request_string(r, "lease", name);
	wire_put_unless_zero(&r->members, "lease_id", id);
}

void lease_put_begin(struct request *r, const char *name, const char *lock, uint64_t ttl_ns)
{
	lease_put_name(r, name, 0);
	request_number(r, "ttl", ttl_ns / MS_NS);
	if (lock)
		request_string(r, "lock", lock);
	request_flag(r, "new", !lock);  /* two users may choose the same name */
}

uint64_t lease_given_id(const struct command *c, const char *name)
{
	const char *ours = getenv("FAULTLINE_LEASE"), *text = c->lease_id;
	uint64_t id = 0;

	if (!text && ours && !strcmp(ours, name))
		text = getenv("FAULTLINE_LEASE_ID");
	if (text && (!value_index(text, &id) || !id))
		die_usage("%s '%s': must be a lease id, as printed by 'lease --index'",
			  c->lease_id ? "--lease-id" : "FAULTLINE_LEASE_ID", text);
	return id;
}

static bool binds_to(struct wire_text operations, const char *name)
{
	char lease[LEASE_NAME_BYTES_MAX + 1];
	struct wire_value operation, word;
	struct wire_walk all, one;

	for (bool more = wire_walk_init(&all, operations); more && wire_walk_next(&all, &operation);)
		if (wire_walk_init(&one, operation.json) && wire_walk_next(&one, &word) && wire_is(&word, "bind") &&
		    wire_walk_next(&one, &word) && wire_walk_next(&one, &word) &&
		    wire_string(&word, lease, LEASE_NAME_BYTES_MAX) && !strcmp(lease, name))
			return true;
	return false;
}

void lease_put_guard(struct request *txn, const struct command *c)
{
	const char *name = c->lease ? c->lease : getenv("FAULTLINE_LEASE");
	size_t start = strlen("\"txn\":");

	if (name && binds_to((struct wire_text){ txn->members.at + start, txn->members.len - start }, name))
		lease_put_name(txn, name, lease_given_id(c, name));
}

/* --- Time --- */

/* A lease is renewed three times per TTL, not counting retries. */
static uint64_t interval(const struct lease *l)
{
	return l->ttl_ns / 3;
}

bool lease_is_sure(const struct lease *l)
{
	return l->state == LEASE_HELD && run_now_ns() < l->sure_ns + interval(l);
}

/*
 * SIGKILL must come before the nodes can give the lock to another client.  The margin allows for clock drift (a
 * thousandth, which is more than clocks may differ) and for scheduling delays on a busy machine.
 */
struct run_limit lease_limit(const struct lease *l)
{
	uint64_t margin = l->ttl_ns / 1000 + earlier(l->ttl_ns / 20, 100 * MS_NS), grace = earlier(l->ttl_ns / 5, 10000 * MS_NS);
	uint64_t kill_ns = l->sure_ns + l->ttl_ns - margin;

	return (struct run_limit){ .term_ns = kill_ns - grace, .kill_ns = kill_ns };
}

/* --- Requests --- */

/* Ends the pending request.  The next one starts with the shortest patience and pause. */
static void rest(struct lease *l, uint64_t due_ns)
{
	uint64_t patience_ns = earlier(PATIENCE_NS, l->ttl_ns / 6);

	if (patience_ns < PATIENCE_MIN_NS)
		patience_ns = PATIENCE_MIN_NS;  /* a leader answers many keeps together */
	l->retry = (struct retry){ .clock = run_now_ns, .patience_ns = patience_ns, .patience_max_ns = PATIENCE_MAX_NS,
				   .pause_ns = PAUSE_NS, .due_ns = due_ns };
	l->first_ns = 0;
	request_restart(&l->request);
}

static void fail(struct lease *l)
{
	l->retry.pause_max_ns = l->retry.patience_ns;
	retry_fail(&l->retry, false);
}

void lease_begin(struct lease *l, struct client *client)
{
	l->client = client;
	l->state = LEASE_ASKED;
	*l->text = '\0';
	l->doubtful = false;
	l->id = l->from = l->token = l->watch_id = 0;
	rest(l, 0);
	client_new_session(client);     /* keeps use no session, so the last one may be forgotten */
}

/* Starts or renews the watch for the lock.  A renewal has the same msg_id. */
static void watch(struct lease *l)
{
	struct request r = { .type = "watch" };

	request_string(&r, "key", l->lock);
	request_string(&r, "value", l->name);
	request_number(&r, "from", l->from ? l->from : l->id);
	request_number(&r, "for", l->ttl_ns / MS_NS);
	l->watch_id = client_send(l->client, &r, l->watch_id, monotonic_ns() + CONNECT_NS);
	buf_release(&r.members);
}

static void ask(struct lease *l)
{
	struct request *r = &l->request;

	r->once = l->state == LEASE_ASKED;
	r->type = r->once ? "lease" : "keep";
	if (r->once)
		lease_put_begin(r, l->name, l->lock, l->ttl_ns);
	else
		lease_put_name(r, l->name, l->id);
	if (!l->first_ns)
		l->first_ns = run_now_ns();
	if (!r->first_id)
		l->asked_held = l->state == LEASE_HELD;
	retry_start(&l->retry);
	if (!client_send(l->client, r, 0, monotonic_ns() + CONNECT_NS))
		fail(l);
	else if (l->state == LEASE_WAITS)
		watch(l);
	buf_release(&r->members);
}

/* --- Replies --- */

static void take_token(struct lease *l, const struct wire_value *token)
{
	if (l->state == LEASE_HELD)
		return;
	l->state = !l->lock || wire_u64(token, &l->token) ? LEASE_HELD : LEASE_WAITS;
}

static void refuse(struct lease *l, uint64_t code, const char *text)
{
	l->state = LEASE_REFUSED;
	l->code = code;
	l->reason = REASON_NONE;
	snprintf(l->text, sizeof(l->text), "%s", text);
}

static void take_error(struct lease *l, const struct command *c, const struct wire_line *line)
{
	l->code = command_code(c, line, l->text);
	l->reason = wire_reason_of(line);
	if (l->state == LEASE_ASKED && l->code == WIRE_CRASH) {
		/* The session is forgotten.  A second try cannot begin a second lease, as it has the same name. */
		client_new_session(l->client);
		request_restart(&l->request);
		l->doubtful = !l->lock;
	}
	if (client_may_ask_again(l->code))
		fail(l);
	else if (l->state == LEASE_ASKED && l->doubtful && l->code == WIRE_ABORT)
		refuse(l, WIRE_CRASH, "the session has expired, and an earlier attempt may have created the lease");
	else
		l->state = LEASE_REFUSED;
}

static void take_answer(struct lease *l, const struct command *c, const struct wire_line *line)
{
	struct wire_value field[2];
	bool began = l->state == LEASE_ASKED;
	uint64_t token;

	if (!client_is_ok(line, l->request.type)) {
		take_error(l, c, line);
		return;
	}
	wire_body(WIRE_NAMES("index", "token"), line->body, field);
	if (began && !wire_u64(&field[0], &l->id))
		command_strange(c, line);
	/* After a restore the lease may hold its lock with another token, or wait for it again. */
	if (l->lock && l->asked_held && (!wire_u64(&field[1], &token) || token != l->token))
		refuse(l, WIRE_PRECONDITION, "its fencing token is no longer valid");
	else
		take_token(l, &field[1]);
	l->sure_ns = l->first_ns;
	rest(l, l->sure_ns + interval(l));
	if (began && l->state == LEASE_WAITS)
		watch(l);
}

/* Handles the event that grants the lock, or the error that the node's history does not reach back far enough. */
static void take_watched(struct lease *l, const struct wire_line *line)
{
	struct wire_value index = client_field(line, "index");

	if (client_is(line, "event"))
		take_token(l, &index);
	else if (client_is(line, "error") && wire_u64(&index, &l->from))
		l->retry.due_ns = 0;
}

static void take(struct lease *l, const struct command *c, const struct wire_line *line)
{
	uint64_t id;

	if (client_number(line, client_is(line, "event") ? "watch" : "in_reply_to", &id) && id == l->watch_id)
		take_watched(l, line);
	else if (request_replied(&l->request, line))
		take_answer(l, c, line);
}

void lease_go_on(struct lease *l, const struct command *c)
{
	struct link *link = &l->client->link;
	struct wire_line line;
	int rc = 0;

	while (l->state != LEASE_REFUSED && link->in >= 0 && (rc = client_hear(l->client, &line, 0)) == 1)
		take(l, c, &line);
	if (rc < 0)
		fail(l);                /* the watch is lost with the connection */
	if (l->state == LEASE_REFUSED || run_now_ns() < l->retry.due_ns)
		return;
	if (l->request.first_id)
		retry_end(&l->retry, link);
	ask(l);
}
