/* restricted: see restricted.h. */
#include "lib/netfault/realtime/ends/restricted.h"
#include "lib/netfault/realtime/inside.h"
#include "lib/netfault/rights/guard.h"

#include <stdlib.h>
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

struct restrictions {
	struct rules rules;
	uint32_t checksum;
	uint64_t refusals;
	struct client_log *logs;
	struct timer *report, *log_period;
	struct guard_output received, sent;     /* two, because routing a request can deliver a reply */
};

struct restricted {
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
static bool count_event(struct port *p, enum log_kind kind)
{
	struct restrictions *all = p->net->restrictions;

	if (!all->log_period)
		timer_set(&all->log_period, &p->net->loop, LOG_PERIOD_MS, false, end_log_period, all);
	return ++p->restricted->log->events[kind] <= LOG_LINES_PER_PERIOD;
}

static void send_report(struct port *node)
{
	const struct restrictions *all = node->net->restrictions;
	struct buf line = { 0 };

	wire_begin(&line, "net", strlen("net"), node->end.name, strlen(node->end.name));
	buf_printf(&line, "\"type\":\"rights\",\"checksum\":%ju,\"refusals\":%ju,\"writers\":%zu", (uintmax_t)all->checksum,
		   (uintmax_t)all->refusals, rules_writers(&all->rules));
	wire_end(&line);
	(void)port_send(node, NULL, line.at, line.len);
	buf_release(&line);
}

void restricted_report(struct port *node)
{
	if (node->net->restrictions && node->net->restrictions->checksum)
		send_report(node);
}

static void report_to_all(void *net)
{
	struct net *n = net;

	for (size_t i = 0; i < n->children; i++)
		if (n->child[i].port.end.up)
			send_report(&n->child[i].port);
}

static void count_refusal(struct port *p, const char *why)
{
	struct restrictions *all = p->net->restrictions;

	all->refusals++;
	if (!all->report)
		timer_set(&all->report, &p->net->loop, REPORT_MS, false, report_to_all, p->net);
	if (count_event(p, LOG_REFUSALS))
		warn("refused: %s", why);
}

/* --- The rules --- */

void restricted_open(struct net *n)
{
	if (!n->options->real_time.rights)
		return;
	n->restrictions = must_calloc(1, sizeof(*n->restrictions));
	n->restrictions->rules = n->options->real_time.rules;
	n->restrictions->checksum = rules_checksum(n->options->real_time.rules.at, n->options->real_time.rules.count);
}

void restricted_close(struct net *n)
{
	struct restrictions *all = n->restrictions;

	if (!all)
		return;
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
	free(all);
}

const char *restricted_reload(void *owner)
{
	struct net *n = owner;
	struct restrictions *all = n->restrictions;
	uint32_t former = all->checksum;
	const char *fault;
	struct stat file;

	/* A pipe is empty by now, which would mean all rights. */
	if (!stat(n->options->real_time.rights, &file) && !S_ISREG(file.st_mode))
		return "--rights does not name a regular file";
	fault = rules_load(&all->rules, n->options->real_time.rights);
	if (fault)
		return fault;
	all->checksum = rules_checksum(all->rules.at, all->rules.count);
	for (struct port *p = n->clients; p; p = p->next) {
		if (p->restricted)
			guard_set_rules(&p->restricted->guard, &all->rules);
		/* See "The first rule" in the design. */
		if (!former && all->checksum && p->in && p->listener && *p->listener->client)
			client_ended(p, 0);
	}
	if (all->checksum == former)
		return NULL;
	if (all->checksum)
		warn("the clients' rights have changed: their checksum is %ju", (uintmax_t)all->checksum);
	else
		warn("no 'allow' line is left: every client can access all keys");
	report_to_all(n);
	return NULL;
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

void restricted_attach(struct port *p, const char *client)
{
	struct restrictions *all = p->net->restrictions;
	struct buf label = { 0 };

	p->restricted = must_calloc(1, sizeof(*p->restricted));
	p->restricted->log = log_of(all, client);
	p->account.holder = &p->restricted->log->holder;
	guard_init(&p->restricted->guard, client, &all->rules);
	buf_printf(&label, "client '%s'%c", client, '\0');
	free(p->end.label);
	p->end.label = must_strdup(label.at);
	buf_release(&label);
	if (count_event(p, LOG_CONNECTIONS))
		warn("%s connected%s", p->end.label, all->checksum ? "" : ", and can access all keys: there is no 'allow' line");
}

void restricted_detach(struct port *p)
{
	if (!p->restricted)
		return;
	guard_release(&p->restricted->guard);
	buf_release(&p->restricted->unwatches);
	free(p->restricted);
}

size_t restricted_bytes(const struct port *p)
{
	return p->restricted && p->out && !p->dismissed ? scope_bytes(&p->restricted->guard.holder.scope) : 0;
}

bool restricted_lacks_name(const struct port *p)
{
	return p->listener && *p->listener->client && !p->restricted && p->net->restrictions->checksum;
}

static struct wire_text next_line(const char **lines, const char *end)
{
	const char *start = *lines, *newline = memchr(start, '\n', (size_t)(end - start));

	*lines = newline + 1;
	return (struct wire_text){ start, (size_t)(newline - start) };
}

void restricted_receive(struct port *p, const char *lines, const char *end)
{
	struct guard_output *out = &p->net->restrictions->received;
	size_t bytes = restricted_bytes(p);

	p->end.is_guarded = p->restricted->guard.has_rules;
	while (lines < end) {
		enum check_verdict verdict = guard_request(&p->restricted->guard, next_line(&lines, end), out);

		p->end.lines += verdict != CHECK_ALLOWED;
		if (verdict == CHECK_FORBIDDEN)
			count_refusal(p, out->why.at);
		else if (verdict == CHECK_MALFORMED)
			losses_malformed(&p->net->cluster.router.losses, &p->end, out->why.at);
	}
	if (out->to_client.len)
		(void)port_send(p, NULL, out->to_client.at, out->to_client.len);
	if (out->to_nodes.len)
		router_lines(&p->net->cluster.router, &p->end, out->to_nodes.at, out->to_nodes.at + out->to_nodes.len);
	buf_clear(&out->to_client, KEPT_BYTES);
	buf_clear(&out->to_nodes, KEPT_BYTES);
	if (restricted_bytes(p) != bytes)
		budget_enforce(p);
}

struct wire_text restricted_filter(struct port *p, const char *lines, const char *end)
{
	struct guard_output *out = &p->net->restrictions->sent;

	buf_clear(&out->to_client, KEPT_BYTES);
	while (lines < end)
		if (guard_reply(&p->restricted->guard, next_line(&lines, end), out) == CHECK_FORBIDDEN)
			count_refusal(p, out->why.at);
	if (out->to_nodes.len) {
		buf_add(&p->restricted->unwatches, out->to_nodes.at, out->to_nodes.len);
		out->to_nodes.len = 0;
		port_touch(p);
	}
	return (struct wire_text){ out->to_client.at, out->to_client.len };
}

void restricted_trim(struct net *n)
{
	if (n->restrictions)
		buf_clear(&n->restrictions->sent.to_client, KEPT_BYTES);
}

void restricted_turn(struct port *p)
{
	struct buf lines = p->restricted->unwatches;

	if (!lines.len)
		return;
	p->restricted->unwatches = (struct buf){ 0 };
	router_lines(&p->net->cluster.router, &p->end, lines.at, lines.at + lines.len);
	buf_release(&lines);
}
