/* lease: see lease.h */
#include "lib/kv/lease.h"
#include "lib/base/value.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <unistd.h>

#define MS_NS UINT64_C(1000000)

enum { HOST_BYTES = 32 };       /* of its name that are shown */

/* Between tries: twice as long each time. */
static const uint64_t PATIENCE_NS = 500 * MS_NS, PATIENCE_MIN_NS = 50 * MS_NS, PATIENCE_MAX_NS = 2000 * MS_NS;
static const uint64_t PAUSE_NS = 10 * MS_NS, CONNECT_NS = 500 * MS_NS;

/* --- Its name, and what is said about it --- */

void lease_make_name(char name[static LEASE_NAME_BYTES_MAX + 1])
{
	char host[HOST_BYTES + 1] = "";
	uint64_t random;

	gethostname(host, HOST_BYTES);
	for (char *p = host; *p; p++)
		if (*p <= ' ' || *p > '~')
			*p = '-';       /* the system takes any bytes */
	if (getrandom(&random, sizeof random, 0) != sizeof random)
		die(EXIT_SYSTEM, "no random bytes: %s", strerror(errno));
	snprintf(name, LEASE_NAME_BYTES_MAX + 1, "%s.%jd.%012jx", host, (intmax_t)getpid(), (uintmax_t)(random >> 16));
}

void lease_put_name(struct buf *b, const char *name, uint64_t id)
{
	buf_puts(b, "\"lease\":");
	value_put(b, name, false);
	wire_put_unless_zero(b, "lease_id", id);
}

void lease_put_begin(struct buf *b, const char *name, const char *lock, uint64_t ttl_ns)
{
	lease_put_name(b, name, 0);
	buf_printf(b, ",\"ttl\":%ju", (uintmax_t)(ttl_ns / MS_NS));
	if (lock) {
		buf_puts(b, ",\"lock\":");
		value_put(b, lock, false);
	}
}

uint64_t lease_given_id(const struct command *c, const char *name)
{
	const char *ours = getenv("FAULTLINE_LEASE"), *text = c->lease_id;
	uint64_t id = 0;

	if (!text && ours && !strcmp(ours, name))
		text = getenv("FAULTLINE_LEASE_ID");
	if (text && (!value_index(text, &id) || !id))
		die_usage("%s '%s': must be an id, as 'lease --index' prints it",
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

void lease_put_guard(struct buf *members, const struct command *c)
{
	const char *name = c->lease ? c->lease : getenv("FAULTLINE_LEASE");
	size_t start = strlen("\"txn\":");

	if (!name || !binds_to((struct wire_text){ members->at + start, members->len - start }, name))
		return;
	buf_putc(members, ',');
	lease_put_name(members, name, lease_given_id(c, name));
}

/* --- Time --- */

/* Three tries are sent in its time, and more where one is not answered. */
static uint64_t interval(const struct lease *l)
{
	return l->ttl_ns / 3;
}

bool lease_is_sure(const struct lease *l)
{
	return l->state == LEASE_HELD && run_now_ns() < l->sure_ns + interval(l);
}

/*
 * SIGKILL comes before the nodes can give the lock to another: by what clocks differ in speed (a thousandth is more than they
 * may), and by what a busy machine needs to act.
 */
struct run_limit lease_limit(const struct lease *l)
{
	uint64_t margin = l->ttl_ns / 1000 + earlier(l->ttl_ns / 20, 100 * MS_NS), grace = earlier(l->ttl_ns / 5, 10000 * MS_NS);
	uint64_t kill_ns = l->sure_ns + l->ttl_ns - margin;

	return (struct run_limit){ .term_ns = kill_ns - grace, .kill_ns = kill_ns };
}

/* --- Asking --- */

/* As before the first try. */
static void be_patient(struct lease *l)
{
	l->pause_ns = PAUSE_NS;
	l->patience_ns = earlier(PATIENCE_NS, l->ttl_ns / 6);
	if (l->patience_ns < PATIENCE_MIN_NS)
		l->patience_ns = PATIENCE_MIN_NS;       /* a leader answers many keeps together */
}

void lease_begin(struct lease *l, struct client *client)
{
	l->client = client;
	l->state = LEASE_ASKED;
	*l->text = '\0';
	l->doubtful = false;
	l->id = l->from = l->token = l->first_ns = l->first_id = l->watch_id = l->next_ns = 0;
	be_patient(l);
	client_new_session(client);     /* keeps do not use the last one: the nodes may have forgotten it */
	client->seq++;                  /* of this request, however often it is sent */
}

/* The same request again, as the nodes want it: they forget a watch whose client says nothing. */
static void watch(struct lease *l)
{
	struct buf b = { 0 };
	struct request r = { .type = "watch" };
	uint64_t last = l->client->msg_id;

	buf_puts(&b, "\"key\":");
	value_put(&b, l->lock, false);
	buf_puts(&b, ",\"value\":");
	value_put(&b, l->name, false);
	buf_printf(&b, ",\"from\":%ju,\"for\":%ju", (uintmax_t)(l->from ? l->from : l->id),
		   (uintmax_t)(l->ttl_ns / MS_NS));
	r.members = (struct wire_text){ b.at, b.len };
	if (l->watch_id)
		l->client->msg_id = l->watch_id - 1;
	l->watch_id = client_post(l->client, l->client->to, &r, monotonic_ns() + CONNECT_NS);
	if (l->client->msg_id < last)
		l->client->msg_id = last;
	buf_release(&b);
}

static void pause_now(struct lease *l)
{
	l->silent = false;
	l->next_ns = run_now_ns() + l->pause_ns;
	l->pause_ns = earlier(2 * l->pause_ns, l->patience_ns);
}

static void ask(struct lease *l)
{
	bool begins = l->state == LEASE_ASKED;
	struct request r = { .type = begins ? "lease" : "keep", .once = begins };
	struct buf b = { 0 };
	uint64_t now = run_now_ns(), id;

	if (begins)
		lease_put_begin(&b, l->name, l->lock, l->ttl_ns);
	else
		lease_put_name(&b, l->name, l->id);
	if (begins && !l->lock)
		buf_puts(&b, ",\"new\":true");         /* people choose its name: two may take the same */
	r.members = (struct wire_text){ b.at, b.len };
	if (!l->first_ns)
		l->first_ns = now;
	id = client_post(l->client, l->client->to, &r, monotonic_ns() + CONNECT_NS);
	buf_release(&b);
	if (!id) {
		pause_now(l);
		return;
	}
	if (!l->first_id) {
		l->first_id = id;
		l->asked_held = l->state == LEASE_HELD;
	}
	l->last_id = id;
	l->silent = true;
	l->next_ns = now + l->patience_ns;
	if (l->state == LEASE_WAITS)
		watch(l);
}

/* --- Answers --- */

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
	snprintf(l->text, sizeof(l->text), "%s", text);
}

static void take_error(struct lease *l, const struct command *c, const struct wire_line *line)
{
	l->code = command_code(c, line, l->text);
	if (l->state == LEASE_ASKED && l->code == WIRE_CRASH) {
		/* The session is forgotten.  A second try cannot begin a second lease, as it has the same name. */
		client_new_session(l->client);
		l->client->seq++;
		l->first_id = 0;
		l->doubtful = !l->lock;
	}
	if (client_may_ask_again(l->code))
		pause_now(l);
	else if (l->state == LEASE_ASKED && l->doubtful && l->code == WIRE_ABORT)
		refuse(l, WIRE_CRASH, "the nodes have forgotten whether an earlier try created the lease");
	else
		l->state = LEASE_REFUSED;
}

static void take_answer(struct lease *l, const struct command *c, const struct wire_line *line)
{
	struct wire_value field[2];
	bool began = l->state == LEASE_ASKED;
	uint64_t token;

	if (!client_is(line, began ? "lease_ok" : "keep_ok")) {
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
	l->next_ns = l->sure_ns + interval(l);
	l->first_ns = l->first_id = 0;
	be_patient(l);
	if (began && l->state == LEASE_WAITS)
		watch(l);
}

/*
 * The change that gives us the lock; or the node does not remember as far back as we ask.  A node of release 0.1.0 tells of every
 * change.
 */
static void take_watched(struct lease *l, const struct wire_line *line)
{
	struct wire_value field[2];

	wire_body(WIRE_NAMES("index", "value"), line->body, field);
	if (client_is(line, "event") && wire_is(&field[1], l->name))
		take_token(l, &field[0]);
	else if (client_is(line, "error") && wire_u64(&field[0], &l->from))
		l->next_ns = 0;
}

static void take(struct lease *l, const struct command *c, const struct wire_line *line)
{
	struct wire_value watched = client_field(line, "watch");
	uint64_t id;

	if (!wire_u64(client_is(line, "event") ? &watched : &line->in_reply_to, &id))
		return;
	if (id == l->watch_id)
		take_watched(l, line);
	else if (l->first_id && id >= l->first_id && id <= l->last_id)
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
		pause_now(l);           /* a watch is lost, too */
	if (l->state == LEASE_REFUSED || run_now_ns() < l->next_ns)
		return;
	if (l->first_id) {
		/* Perhaps another address, or another connection, leads to one that is better off. */
		if (l->silent || link->addresses > 1)
			link_close(link);
		l->patience_ns = earlier(PATIENCE_MAX_NS, l->patience_ns * (1 + l->silent));
	}
	ask(l);
}
