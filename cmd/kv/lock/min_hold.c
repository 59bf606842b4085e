/* min_hold: see min_hold.h */
#include "cmd/kv/lock/min_hold.h"

#include <stdio.h>

static const uint64_t TTL_MIN_NS = 100 * MS_NS;

static void put_key(struct buf *b, const char *lock)
{
	buf_puts(b, "[\"hold\",");
	wire_put_string(b, lock, strlen(lock));
	buf_putc(b, ']');
}

static const struct wire_line *ask(struct command *c, struct request *r)
{
	const struct wire_line *reply = client_ask(&c->client, r, monotonic_ns() + c->timeout_ns);

	buf_release(&r->members);
	return reply;
}

/* Reads the name of the lock's hold.  The name is empty if there is none that was bound after the index `after`. */
static bool find(struct command *c, const char *lock, uint64_t after, char name[static LEASE_NAME_BYTES_MAX + 1])
{
	struct request r = { .type = "read" };
	const struct wire_line *reply;
	struct wire_value value;
	uint64_t index;

	put_key(request_field(&r, "key"), lock);
	request_flag(&r, "index", true);
	reply = ask(c, &r);
	if (reply)
		value = client_field(reply, "value");
	if (!reply || !client_number(reply, "index", &index) || index <= after ||
	    !wire_string(&value, name, LEASE_NAME_BYTES_MAX))
		*name = '\0';
	return reply;
}

void min_hold_resolve(struct command *c, const char *lock, char holder[static LEASE_NAME_BYTES_MAX + 1])
{
	char name[LEASE_NAME_BYTES_MAX + 1];

	if (find(c, lock, 0, name) && *name && strncmp(name, holder, strlen(holder)) != 0)
		memcpy(holder, name, sizeof(name));
}

/* The condition keeps a former holder from overwriting the key of its successor's hold. */
static void put_binding(struct buf *b, const struct min_hold *m, const struct lease *l)
{
	buf_puts(b, "[[\"unchanged\",");
	wire_put_string(b, l->lock, strlen(l->lock));
	buf_printf(b, ",%ju]", (uintmax_t)l->token);
	for (int i = 0; i < 2; i++) {
		buf_puts(b, i ? ",[\"bind\"," : ",[\"w\",");
		put_key(b, l->lock);
		buf_putc(b, ',');
		wire_put_string(b, m->name, strlen(m->name));
		buf_putc(b, ']');
	}
	buf_putc(b, ']');
}

/* Queues the hold, or binds its key.  Both can be repeated. */
static bool place(struct min_hold *m, struct command *c, struct lease *l)
{
	uint64_t ttl_ns = c->min_hold_ns < TTL_MIN_NS ? TTL_MIN_NS : c->min_hold_ns;
	bool queues = m->next == MIN_HOLD_QUEUE;
	struct request r = { .type = queues ? "lease" : "txn", .once = true };
	const struct wire_line *reply;

	if (queues) {
		snprintf(m->name, sizeof(m->name), "%.*s.hold", LEASE_NAME_BYTES_MAX - (int)strlen(".hold"), l->name);
		lease_put_begin(&r, m->name, l->lock, ttl_ns + MS_NS - 1);
		m->asked_ns = run_now_ns();
	} else {
		put_binding(request_field(&r, "txn"), m, l);
	}
	reply = ask(c, &r);
	if (!reply || client_is_forgotten(reply))
		return false;
	if (queues)
		m->over_ns = run_now_ns() + ttl_ns + ttl_ns / 1000;
	/* A short hold can expire before its key is bound. */
	if (client_is_ok(reply, r.type) ||
	    (!queues && client_is_error(reply, WIRE_ABORT) && run_now_ns() >= m->asked_ns + ttl_ns)) {
		m->next = queues ? MIN_HOLD_BIND : MIN_HOLD_READY;
	} else {
		l->state = LEASE_REFUSED;
		l->code = command_code(c, reply, l->text);
		l->reason = wire_reason_of(reply);
		/* With --else, a shard router passes the leases on, but it refuses the key. */
		if (!queues && l->code == WIRE_ABORT && !client_is_direct(&c->client) && *c->client.ring)
			snprintf(l->text, sizeof(l->text), "behind a shard router, --min-hold needs --to GROUP");
	}
	return true;
}

bool min_hold_step(struct min_hold *m, struct command *c, struct lease *l)
{
	if (m->next != MIN_HOLD_CHECK)
		return place(m, c, l);
	/* The token is the lease's id if the lock was free.  A key older than the lease is an imported copy. */
	if (l->lock && l->token != l->id && !find(c, l->lock, l->id, m->blocker))
		return false;
	if (!*m->blocker)
		m->next = c->min_hold_ns ? MIN_HOLD_QUEUE : MIN_HOLD_READY;
	return true;
}

void min_hold_end(struct min_hold *m, struct command *c, bool started)
{
	struct request r = { .type = "release", .once = true };

	if (!*m->name || (started && run_now_ns() < m->over_ns))
		return;
	lease_put_name(&r, m->name, 0);
	*m->name = '\0';
	ask(c, &r);
}
