/* restricted: see restricted.h */
#include "lib/netfault/realtime/ends/restricted.h"
#include "lib/netfault/realtime/port/reclaim.h"

#include <sys/stat.h>

enum { REPORT_MS = 1000, LOG_PERIOD_MS = 60000, LOG_LINES_PER_PERIOD = 10, KEPT_BYTES = 1 << 20 };
enum log_kind { LOG_CONNECTIONS, LOG_REFUSALS, LOG_KINDS };

/* Each client has its own limits, so that it cannot hide the lines about another. */
struct client_log {
	struct client_log *next;
	char client[WIRE_NAME_BYTES_MAX + 1];
	uint64_t events[LOG_KINDS];     /* in this period */
	struct budget_holder holder;
};

struct restricted {
	struct restrictions *all;
	struct port *port;
	struct guard guard;
	struct client_log *log;
	struct buf unwatches;
};

/* --- The log and the metrics --- */

static struct client_log *log_of(struct restrictions *all, const char *client)
{
	struct client_log *log;

	for (log = all->logs; log; log = log->next)
		if (!strcmp(log->client, client))
			return log;
	log = must_calloc(1, sizeof(*log));
	snprintf(log->client, sizeof(log->client), "%s", client);
	log->next = all->logs;
	all->logs = log;
	return log;
}

static void end_log_period(void *restrictions)
{
	static const char *const kinds[LOG_KINDS] = { "connections", "refusals" };
	const struct restrictions *all = restrictions;

	for (struct client_log *log = all->logs; log; log = log->next) {
		for (enum log_kind kind = 0; kind < LOG_KINDS; kind++) {
			if (log->events[kind] > LOG_LINES_PER_PERIOD)
				warn("client '%s' had %ju %s within a minute, of which %d were logged", log->client,
				     (uintmax_t)log->events[kind], kinds[kind], LOG_LINES_PER_PERIOD);
			log->events[kind] = 0;
		}
	}
}

/* Counts an event.  Returns true if it is to be logged. */
static bool count_event(struct restricted *r, enum log_kind kind)
{
	struct restrictions *all = r->all;

	if (!all->log_period)
		timer_set(&all->log_period, all->ports->loop, LOG_PERIOD_MS, false, end_log_period, all);
	return ++r->log->events[kind] <= LOG_LINES_PER_PERIOD;
}

static void send_report(const struct restrictions *all, struct port *node)
{
	struct buf line = { 0 };

	wire_begin(&line, "net", strlen("net"), node->end.name, strlen(node->end.name));
	buf_printf(&line, "\"type\":\"rights\",\"checksum\":%ju,\"refusals\":%ju,\"writers\":%zu", (uintmax_t)all->checksum,
		   (uintmax_t)all->refusals, rules_writers(&all->rules));
	wire_end(&line);
	(void)port_send(node, NULL, line.at, line.len);
	buf_release(&line);
}

void restrictions_report(const struct restrictions *all, struct port *node)
{
	if (all->checksum)
		send_report(all, node);
}

static void report_to_all(void *restrictions)
{
	const struct restrictions *all = restrictions;
	struct port *node;

	LINKED_EACH(node, &all->ports->nodes, link)
		if (node->end.up)
			send_report(all, node);
}

static void count_refusal(struct restricted *r, const char *why)
{
	struct restrictions *all = r->all;

	all->refusals++;
	if (!all->report)
		timer_set(&all->report, all->ports->loop, REPORT_MS, false, report_to_all, all);
	if (count_event(r, LOG_REFUSALS))
		warn("refused: %s", why);
}

/* --- The rules --- */

void restrictions_open(struct restrictions *all, struct ports *ports)
{
	*all = (struct restrictions){ .ports = ports, .rules = ports->run->options->real_time.rules };
	all->checksum = rules_checksum(all->rules.at, all->rules.count);
}

void restrictions_close(struct restrictions *all)
{
	end_log_period(all);
	for (struct client_log *log = all->logs, *next; log; log = next) {
		next = log->next;
		free(log);
	}
	timer_free(&all->report);
	timer_free(&all->log_period);
	guard_output_release(&all->received);
	guard_output_release(&all->sent);
	rules_release(&all->rules);
}

const char *restrictions_load(struct restrictions *all)
{
	const char *path = all->ports->run->options->real_time.rights, *fault;
	struct stat file;

	/* A pipe is empty by now, which would mean all rights. */
	if (!stat(path, &file) && !S_ISREG(file.st_mode))
		return "--rights does not name a regular file";
	fault = rules_load(&all->rules, path);
	if (!fault)
		all->checksum = rules_checksum(all->rules.at, all->rules.count);
	return fault;
}

void restrictions_announce(struct restrictions *all)
{
	if (all->checksum)
		warn("the clients' rights have changed: their checksum is %ju", (uintmax_t)all->checksum);
	else
		warn("no 'allow' line is left: every client can access all keys");
	report_to_all(all);
}

void restrictions_trim(struct restrictions *all)
{
	buf_clear(&all->sent.to_client, KEPT_BYTES);
}

/* --- Connections --- */

const char *restricted_split_address(const char *option, const char *text, char client[static WIRE_NAME_BYTES_MAX + 1])
{
	struct wire_text name = { text, strcspn(text, "=:") };
	const char *fault = wire_text_is(name, RESTRICTED_ANY_CLIENT) ? NULL : rules_name_fault(name);

	*client = '\0';
	if (text[name.len] != '=')
		return text;
	if (fault)
		die_usage("%s '%s': %s", option, text, fault);
	snprintf(client, WIRE_NAME_BYTES_MAX + 1, "%.*s", (int)name.len, name.p);
	return text + name.len + 1;
}

struct restricted *restricted_new(struct restrictions *all, struct port *p, const char *client)
{
	struct restricted *r = must_calloc(1, sizeof(*r));

	*r = (struct restricted){ .all = all, .port = p, .log = log_of(all, client) };
	guard_init(&r->guard, client, &all->rules);
	p->account.holder = &r->log->holder;
	free(p->end.label);
	p->end.label = ends_label("client", client);
	if (count_event(r, LOG_CONNECTIONS))
		warn("%s connected%s", p->end.label, all->checksum ? "" : ", and can access all keys: there is no 'allow' line");
	return r;
}

void restricted_free(struct restricted *r)
{
	if (!r)
		return;
	guard_release(&r->guard);
	buf_release(&r->unwatches);
	free(r);
}

/* The guard remembers names, which count against the client's budget. */
static void charge_names(const struct restricted *r)
{
	r->port->account.extra_bytes = scope_bytes(&r->guard.holder.scope);
}

void restricted_update(struct restricted *r)
{
	guard_set_rules(&r->guard, &r->all->rules);
	charge_names(r);
}

static struct wire_text next_line(const char **lines, const char *end)
{
	const char *start = *lines, *newline = memchr(start, '\n', (size_t)(end - start));

	*lines = newline + 1;
	return (struct wire_text){ start, (size_t)(newline - start) };
}

void restricted_receive(struct restricted *r, const char *lines, const char *end)
{
	struct guard_output *out = &r->all->received;
	size_t bytes = r->port->account.extra_bytes;

	r->port->end.is_guarded = r->guard.has_rules;
	while (lines < end) {
		enum check_verdict verdict = guard_request(&r->guard, next_line(&lines, end), out);

		r->port->end.lines += verdict != CHECK_ALLOWED;
		if (verdict == CHECK_FORBIDDEN)
			count_refusal(r, out->why.at);
		else if (verdict == CHECK_MALFORMED)
			losses_malformed(&r->all->ports->router->losses, &r->port->end, out->why.at);
	}
	charge_names(r);
	if (out->to_client.len)
		(void)port_send(r->port, NULL, out->to_client.at, out->to_client.len);
	if (out->to_nodes.len)
		router_lines(r->all->ports->router, &r->port->end, out->to_nodes.at, out->to_nodes.at + out->to_nodes.len);
	buf_clear(&out->to_client, KEPT_BYTES);
	buf_clear(&out->to_nodes, KEPT_BYTES);
	if (r->port->account.extra_bytes != bytes)
		reclaim_enforce(r->port);
}

struct wire_text restricted_filter(struct restricted *r, const char *lines, const char *end)
{
	struct guard_output *out = &r->all->sent;

	buf_clear(&out->to_client, KEPT_BYTES);
	while (lines < end)
		if (guard_reply(&r->guard, next_line(&lines, end), out) == CHECK_FORBIDDEN)
			count_refusal(r, out->why.at);
	charge_names(r);
	if (out->to_nodes.len) {
		buf_add(&r->unwatches, out->to_nodes.at, out->to_nodes.len);
		out->to_nodes.len = 0;
		port_touch(r->port);
	}
	return (struct wire_text){ out->to_client.at, out->to_client.len };
}

void restricted_turn(struct restricted *r)
{
	struct buf lines = r->unwatches;

	if (!lines.len)
		return;
	r->unwatches = (struct buf){ 0 };
	router_lines(r->all->ports->router, &r->port->end, lines.at, lines.at + lines.len);
	buf_release(&lines);
}
