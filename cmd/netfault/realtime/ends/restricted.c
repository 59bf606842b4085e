/* restricted: see restricted.h */
#include "cmd/netfault/realtime/ends/restricted.h"
#include "cmd/netfault/realtime/port/listener.h"
#include "cmd/netfault/realtime/port/reclaim.h"
#include "cmd/netfault/rights/client_name.h"

#include <sys/stat.h>

enum { KEPT_BYTES = 1 << 20 };

struct restricted {
	struct restrictions *all;
	struct port *port;
	struct guard guard;
	struct tenant *tenant;
	struct buf unwatches;
};

static void count_refusal(struct restricted *r, const char *why)
{
	struct restrictions *all = r->all;

	all->refusals++;
	r->tenant->refused_requests++;
	/* probation.c has logged why all requests are refused. */
	if (!all->awaiting && tenants_count_event(all->tenants, r->tenant, TENANT_REFUSAL))
		warn("refused: %s", why);
}

/* --- The rules --- */

static void summarize_rules(struct restrictions *all)
{
	all->checksum = rules_checksum(all->rules.at, all->rules.count);
	all->writers = rules_writers(&all->rules);
}

void restrictions_open(struct restrictions *all, struct ports *ports, struct tenants *tenants)
{
	*all = (struct restrictions){ .ports = ports, .tenants = tenants, .rules = ports->run->options->real_time.rules };
	summarize_rules(all);
}

void restrictions_close(struct restrictions *all)
{
	guard_output_release(&all->received);
	guard_output_release(&all->sent);
	rules_release(&all->rules);
}

const char *restrictions_load(struct restrictions *all)
{
	const char *path = all->ports->run->options->real_time.rights, *fault;
	const uint32_t former = all->checksum;
	struct stat file;

	/* A pipe is empty by now, which would mean all rights. */
	if (!stat(path, &file) && !S_ISREG(file.st_mode))
		return "--rights does not name a regular file";
	fault = rules_load(&all->rules, path);
	if (fault)
		return fault;
	summarize_rules(all);
	if (all->checksum && all->checksum != former)
		warn("the clients' rights have changed: their checksum is %ju", (uintmax_t)all->checksum);
	else if (all->checksum != former)
		warn("no 'allow' line is left: every client can access all keys");
	return nullptr;
}

const char *restrictions_suspension(const struct restrictions *all)
{
	if (all->awaiting == AWAITING_RULES)
		return "this host refuses remote clients, because it lacks the allow lines of the other hosts: see its log";
	return all->awaiting ? "this new host serves remote clients only after it has reached the other hosts" : nullptr;
}

void restrictions_trim(struct restrictions *all)
{
	buf_clear(&all->sent.to_client, KEPT_BYTES);
}

/* --- Connections --- */

const char *restricted_name_fault(struct wire_text name)
{
	return wire_text_is(name, RESTRICTED_UNLISTED) || client_name_is_short_form(name) ? nullptr : client_name_fault(name);
}

const char *restricted_split_address(const char *option, const char *text, char client[static WIRE_NAME_BYTES_MAX + 1])
{
	struct wire_text name = { text, strcspn(text, "=:") };
	const char *fault = wire_text_is(name, LISTENER_ANY_CLIENT) ? nullptr : restricted_name_fault(name);

	*client = '\0';
	if (text[name.len] != '=')
		return text;
	if (fault)
		die_usage("%s '%s': %s", option, text, fault);
	snprintf(client, WIRE_NAME_BYTES_MAX + 1, "%.*s", (int)name.len, name.p);
	return text + name.len + 1;
}

struct restricted *restricted_new(struct restrictions *all, struct port *p, struct tenant *tenant)
{
	struct restricted *r = must_calloc(1, sizeof(*r));

	*r = (struct restricted){ .all = all, .port = p, .tenant = tenant };
	guard_init(&r->guard, tenant->name, &all->rules);
	guard_suspend(&r->guard, restrictions_suspension(all));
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
	guard_suspend(&r->guard, restrictions_suspension(r->all));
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
		(void)port_send(r->port, nullptr, out->to_client.at, out->to_client.len);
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
	r->unwatches = (struct buf){};
	router_lines(r->all->ports->router, &r->port->end, lines.at, lines.at + lines.len);
	buf_release(&lines);
}
