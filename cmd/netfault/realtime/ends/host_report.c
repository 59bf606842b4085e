/* host_report: see host_report.h */
#include "cmd/netfault/realtime/ends/host_report.h"
#include "cmd/netfault/kit/message.h"

enum { UPDATE_MS = 1000, NAMED_CLIENTS_MAX = 1000 };

static void put_client(struct buf *b, const char *name, const struct tenant *t)
{
	message_put_string(b, b->at[b->len - 1] == '{' ? "" : ",", name);
	buf_printf(b, ":[%zu,%ju,%ju]", t->connections, (uintmax_t)t->refused_connections, (uintmax_t)t->refused_requests);
}

/* Each name becomes three time series, so their number is limited. */
static void put_clients(struct buf *b, const struct tenants *tenants)
{
	struct tenant others = {};
	const struct tenant *t;
	size_t count = 0;

	buf_puts(b, ",\"clients\":{");
	LINKED_EACH(t, &tenants->list, link) {
		if (count++ < NAMED_CLIENTS_MAX) {
			put_client(b, *t->name ? t->name : "_local", t);
			continue;
		}
		others.connections += t->connections;
		others.refused_connections += t->refused_connections;
		others.refused_requests += t->refused_requests;
	}
	if (count > NAMED_CLIENTS_MAX)
		put_client(b, "_others", &others);
	buf_putc(b, '}');
}

/* Returns why remote clients or peers cannot use this host, or nullptr. */
static const char *find_obstacle(const struct host_report *r)
{
	const struct tls_credentials *credentials = r->ports->negotiations.credentials;
	const char *of_certificates = credentials ? flaws_obstacle(&tls_summary(credentials)->flaws) : nullptr;

	if (r->restrictions->awaiting == AWAITING_RULES)
		return "it lacks the allow lines of the other hosts";
	if (of_certificates)
		return of_certificates;
	for (size_t i = 0; i < r->listeners->count; i++)
		if (!r->listeners->listener[i].watch)
			return "it cannot listen at its address";
	return nullptr;
}

static void put_certificates(struct buf *b, const struct tls_summary *s)
{
	const struct revocations *hosts = &s->revocations[TLS_HOSTS], *clients = &s->revocations[TLS_CLIENTS];

	wire_put_unless_zero(b, "revocations", clients->names);
	wire_put_unless_zero(b, "revoked_certificates", clients->serials + hosts->serials);
	wire_put_unless_zero(b, "revocations_checksum", clients->names_checksum);
	buf_printf(b, ",\"revocation_lists_checksum\":%ju", (uintmax_t)(clients->serials_checksum ^ hosts->serials_checksum << 1));
	buf_printf(b, ",\"expiry\":%jd,\"renewal\":%jd,\"shared_authority\":%s", (intmax_t)s->expiry_time, (intmax_t)s->renewal_time,
		   flaws_include(&s->flaws, FLAW_SHARED_AUTHORITY) ? "true" : "false");
}

static void put_fields(struct buf *b, const struct host_report *r)
{
	const struct tls_credentials *credentials = r->ports->negotiations.credentials;
	const struct restrictions *rights = r->restrictions;
	const char *obstacle = find_obstacle(r);

	buf_printf(b, "\"type\":\"rights\",\"checksum\":%ju,\"refusals\":%ju,\"writers\":%zu", (uintmax_t)rights->checksum,
		   (uintmax_t)rights->refusals, rights->writers);
	if (credentials)
		put_certificates(b, tls_summary(credentials));
	if (rights->awaiting)
		message_put_string(b, ",\"awaiting\":", rights->awaiting == AWAITING_RULES ? "rules" : "peers");
	if (obstacle)
		message_put_string(b, ",\"refusing\":", obstacle);
	put_clients(b, rights->tenants);
}

void host_report_send(const struct host_report *r, struct port *node)
{
	struct buf line = {};

	if (!r->fields.len)
		return;
	wire_begin(&line, "net", strlen("net"), node->end.name, strlen(node->end.name));
	buf_add(&line, r->fields.at, r->fields.len);
	wire_end(&line);
	(void)port_send(node, nullptr, line.at, line.len);
	buf_release(&line);
}

void host_report_update(struct host_report *r)
{
	struct buf former = r->fields;
	struct port *node;

	if (!former.len && !r->restrictions->checksum && !r->restrictions->awaiting && !r->ports->negotiations.credentials)
		return;
	r->fields = (struct buf){};
	put_fields(&r->fields, r);
	if (!former.len || former.len != r->fields.len || memcmp(former.at, r->fields.at, former.len) != 0) {
		LINKED_EACH(node, &r->ports->nodes, link)
			if (node->end.up)
				host_report_send(r, node);
	}
	buf_release(&former);
}

static void on_timer(void *report)
{
	host_report_update(report);
}

void host_report_open(struct host_report *r, const struct restrictions *restrictions, const struct listeners *listeners)
{
	const struct net_real_time *o = &restrictions->ports->run->options->real_time;

	*r = (struct host_report){ .ports = restrictions->ports, .restrictions = restrictions, .listeners = listeners };
	host_report_update(r);
	if (o->rights || r->ports->negotiations.credentials)
		timer_set(&r->timer, r->ports->loop, UPDATE_MS, true, on_timer, r);
}

void host_report_close(struct host_report *r)
{
	timer_free(&r->timer);
	buf_release(&r->fields);
}
