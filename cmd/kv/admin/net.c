/*
 * net: what is asked of the network itself: faults, what is in force, and which nodes are elsewhere.
 *
 * A fault is ordered once: where no answer comes nobody knows whether it began, and a second crash would be
 * another one.  So only the connection is tried again, as long as nothing was sent.
 */
#include "cmd/kv/admin/net.h"
#include "cmd/kv/keys/data.h"
#include "lib/base/cli/value.h"
#include "lib/base/os/address.h"
#include "lib/format/plan/plan.h"
#include "lib/base/cli/opt.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

static const uint64_t PAUSE_NS = UINT64_C(20) * 1000000;

/* Returns the exit status for the network's meaning of an error code. */
static enum exit_status status_of(uint64_t code)
{
	if (code == WIRE_FORBIDDEN || code == WIRE_MALFORMED || code == WIRE_NOT_SUPPORTED)
		return EXIT_USAGE;
	return code == WIRE_ABORT || code == WIRE_PRECONDITION ? EXIT_NO : EXIT_SYSTEM;
}

static const struct wire_line *require(const struct command *c, const struct wire_line *answer, const char *type)
{
	char text[CLIENT_TEXT_BYTES];
	enum exit_status status;

	if (client_is_ok(answer, type))
		return answer;
	status = status_of(command_code(c, answer, text));
	die(status, "cannot %s: %s", strcmp(type, "rights") ? c->operand[0] : "reload the rights", text);
}

static const struct wire_line *call(struct command *c, struct request *r)
{
	return require(c, command_ask(c, r), r->type);
}

/* --- Questions, which may be asked again --- */

/* links, faults and proxies: one JSON object per line. */
static void list(struct command *c)
{
	const char *type = c->operand[0], *field = strcmp(type, "proxies") ? "faults" : type;
	struct wire_walk all = data_array(c, call(c, &(struct request){ .type = type }), field);
	struct wire_value element;

	while (wire_walk_next(&all, &element)) {
		value_print(&element, true, true);
		putchar('\n');
	}
}

static bool is_in(struct wire_walk names, const char *name)
{
	struct wire_value other;

	while (wire_walk_next(&names, &other))
		if (wire_is(&other, name))
			return true;
	return false;
}

static void nodes(struct command *c)
{
	const struct wire_line *answer = call(c, &(struct request){ .type = "nodes" });
	struct wire_walk all = data_array(c, answer, "nodes"), down = data_array(c, answer, "down");
	struct wire_value element;
	char name[WIRE_NAME_BYTES_MAX + 1];

	while (wire_walk_next(&all, &element)) {
		if (!wire_string(&element, name, WIRE_NAME_BYTES_MAX))
			continue;
		value_print(&element, false, true);
		puts(is_in(down, name) ? "\tdown" : "");
	}
}

/* --- Nodes elsewhere: to say it twice does no harm --- */

static void put_text(struct request *r, const char *name, const char *text)
{
	wire_put_string(request_field(r, name), text, strlen(text));
}

/* A node at one address, or a group at the first that answers of several. */
static void peer(struct command *c)
{
	char *text = c->operand[1], *equals = c->operands == 2 ? strchr(text, '=') : NULL;
	bool group = !strcmp(c->operand[0], "group");
	struct request r = { .type = "peer" };
	struct address address;
	const char *why;

	if (!equals)
		die_usage(group ? "net group takes NAME=ADDR[,ADDR...]" : "net peer takes NODE=ADDR");
	*equals = '\0';
	why = wire_name_wrong(text);
	if (!why && group)
		why = address_list_wrong(equals + 1);
	if (why || (!group && address_parse_tls(&address, equals + 1, &why)))
		die_usage("net %s '%s=%s': %s", c->operand[0], text, equals + 1, why);
	put_text(&r, "node", text);
	put_text(&r, "address", equals + 1);
	request_flag(&r, "group", group);
	call(c, &r);
}

/* --- Orders --- */

/* Sends the request once, and returns its reply.  Only the connection is retried. */
static const struct wire_line *ask_at_most_once(struct command *c, struct request *r)
{
	uint64_t deadline_ns = monotonic_ns() + c->timeout_ns;
	const struct wire_line *answer;

	while (client_open(&c->client, deadline_ns)) {
		if (!c->addresses || monotonic_ns() + PAUSE_NS >= deadline_ns)
			command_no_answer(c);
		link_sleep_until(monotonic_ns() + PAUSE_NS);
	}
	answer = client_try(&c->client, r, deadline_ns);
	if (!answer)
		command_no_answer(c);
	buf_release(&r->members);
	return answer;
}

static const struct wire_line *call_at_most_once(struct command *c, struct request *r)
{
	return require(c, ask_at_most_once(c, r), r->type);
}

static void proxy(struct command *c)
{
	struct request r = { .type = "proxy" };
	char *listen = c->operands == 2 ? strchr(c->operand[1], '=') : NULL;
	char *server = listen ? strrchr(listen + 1, '=') : NULL;

	if (!server)
		die_usage("net proxy takes NAME=LISTEN=SERVER, as in db=0=localhost:5432");
	*listen++ = *server++ = '\0';
	put_text(&r, "node", c->operand[1]);
	put_text(&r, "listen", listen);
	put_text(&r, "server", server);
	data_print_member(c, call_at_most_once(c, &r), "listen");
}

/* start, forget and unproxy.  Only forget can be repeated without an error. */
static void add_or_remove(struct command *c)
{
	struct request r = { .type = c->operand[0] };
	const char *why;

	if (c->operands != 2)
		die_usage("net %s takes NODE", r.type);
	why = wire_name_wrong(c->operand[1]);
	if (why)
		die_usage("net %s '%s': %s", r.type, c->operand[1], why);
	put_text(&r, "node", c->operand[1]);
	(strcmp(r.type, "forget") ? call_at_most_once : call)(c, &r);
}

/* `{"type":"crash","node":"n1"}` in two: the msg_id comes between them. */
static struct request split(struct buf *text)
{
	static const char before[] = "{\"type\":\"";
	struct request r = { .type = text->at + strlen(before) };
	char *end = memchr(text->at + strlen(before), '"', text->len - strlen(before));

	*end++ = '\0';
	end += *end == ',';
	buf_add(&r.members, end, (size_t)(text->at + text->len - end) - 1);
	return r;
}

static void print_warning(const struct wire_line *reply)
{
	char text[CLIENT_TEXT_BYTES];
	struct wire_value warning;

	wire_line_body(WIRE_NAMES("warning"), reply, &warning);
	if (wire_string(&warning, text, sizeof(text) - 1))
		warn("%s", text);
}

/* Exits with the right form if the fault is a setting of links, as in `net delay 100ms`. */
static void refuse_setting(const char *kv, char **operand)
{
	static const struct { const char *word, *setting, *example; } guesses[] = {
		{ "delay", "delay", "100ms" }, { "latency", "delay", "100ms" }, { "slow", "delay", "100ms" },
		{ "loss", "loss", "5%" }, { "drop", "loss", "5%" }, { "duplicate", "duplicate", "5%" },
		{ "reorder", "reorder", "5%" }, { "corrupt", "corrupt", "5%" }, { "truncate", "truncate", "5%" },
		{ "rate", "rate", "1mbit" }, { "bandwidth", "rate", "1mbit" }, { "chunk", "chunk", "1K" },
		{ "close", "close", "2s" }, { "reset", "reset", "+0s" }, { "limit", "limit", "64K" },
	};
	struct wire_text word = { operand[0], strcspn(operand[0], "=") };
	const char *typed = word.p[word.len] ? word.p + word.len + 1 : operand[1] ? operand[1] : "";

	for (size_t i = 0; i < sizeof(guesses) / sizeof(*guesses); i++) {
		const char *setting = guesses[i].setting;
		struct fault_settings settings = { 0 };
		struct plan_error error;

		if (!wire_text_is(word, guesses[i].word))
			continue;
		if (plan_setting(&settings, setting, strlen(setting), typed, strlen(typed), &error))
			typed = guesses[i].example;
		die_usage("%s is a setting of links; for all links, use: %s net link '*>*' %s=%s",
			  setting, kv, setting, typed);
	}
}

/* Returns the exit status.  After a refusal, the reason is in `why`. */
static enum exit_status send_order(struct command *c, const struct fault_order *o, char why[static CLIENT_TEXT_BYTES])
{
	enum exit_status status = EXIT_DONE;
	const struct wire_line *reply;
	struct buf text = { 0 };
	struct request r;

	plan_print(&text, o, false);
	r = split(&text);
	reply = ask_at_most_once(c, &r);
	if (client_is_ok(reply, r.type))
		print_warning(reply);
	else
		status = status_of(command_code(c, reply, why));
	buf_release(&text);
	return status;
}

/* The fault is first sent as it was typed, so that any node, proxy or client with the name `leader` takes precedence. */
static void order(struct command *c)
{
	char why[CLIENT_TEXT_BYTES], leader[WIRE_NAME_BYTES_MAX + 1];
	enum exit_status status;
	struct fault_order o;
	struct plan_error error;

	for (size_t i = 1; i < c->operands; i++)
		c->operand[i] = opt_list_trim(c->operand[i]);
	if (plan_words(&o, (int)c->operands, c->operand, &error))
		die_usage("%s", error.why);
	status = send_order(c, &o, why);
	if (status == EXIT_USAGE && net_name_leader(c, &o, leader)) {
		status = send_order(c, &o, why);
		if (status || isatty(STDERR_FILENO))
			warn("'" NET_LEADER "' is %s", leader);
	}
	if (status) {
		warn("cannot %s: %s", c->operand[0], why);
		if (status == EXIT_USAGE)
			net_advise_on_roles(c);
		die_silently(status);
	}
	if (o.settings.set & FAULT_SET_RESET && !(o.settings.set & FAULT_SET_RESET_RELATIVE) && !o.settings.reset_ns)
		warn("reset=0s turns resets off; reset=+0s resets connections immediately");
	if (o.settings.set & FAULT_SET_LIMIT && !(o.settings.set & FAULT_SET_LIMIT_RELATIVE) && !o.settings.limit_bytes)
		warn("limit=0 turns the limit off; limit=+0 closes connections immediately");
	fault_order_release(&o);
}

static void reload_rights(struct command *c)
{
	call(c, &(struct request){ .type = "rights" });
}

/* --- The commands --- */

static const struct {
	struct opt_command is;
	command_run *run;
} others[] = {
	{ { "faults", "", .help = "list the active faults with their ids", .elsewhere = "list ls show status",
	    .heading = "Other commands" }, list },
	{ { "links", "", .help = "list the faults, except those of netfault --link" }, list },
	{ { "nodes", "", .help = "list the nodes, and mark those that are down", .elsewhere = "ps members" }, nodes },
	{ { "start", "NODE", .help = "start one more node, for 'kv join'" }, add_or_remove },
	{ { "peer", "NODE=ADDR", .help = "set the address of a remote node" }, peer },
	{ { "group", "NAME=ADDR,...", .help = "set the addresses of a remote group" }, peer },
	{ { "forget", "NODE", .help = "remove the address of a node or group, or a hub's dead node" }, add_or_remove },
	{ { "proxy", "NAME=LISTEN=SERVER", .help = "add a TCP proxy" }, proxy },
	{ { "unproxy", "NODE", .help = "remove a TCP proxy" }, add_or_remove },
	{ { "proxies", "", .help = "list the TCP proxies" }, list },
	{ { "rights", "", .help = "reload netfault's rights and certificates", .elsewhere = "reload" }, reload_rights },
};
enum { OTHERS = sizeof(others) / sizeof(*others) };

const struct opt_command *net_command(size_t i)
{
	size_t faults = 0;

	while (plan_command(faults))
		faults++;
	if (i < faults)
		return plan_command(i);
	return i - faults < OTHERS ? &others[i - faults].is : NULL;
}

void net_list_faults(struct buf *b)
{
	for (size_t i = 0; plan_command(i); i++)
		buf_printf(b, "%s%s", !i ? "" : plan_command(i + 1) ? ", " : " and ", plan_command(i)->name);
}

void net_check_command(const char *kv, char **operand)
{
	const char *word = operand[0] ? operand[0] : "", *meant;
	const struct opt_command *alias = opt_command_alias(net_command, word);
	struct buf advice = { 0 };

	if (alias && !strcmp(alias->name, word))
		return;
	if (!operand[0]) {
		net_list_faults(&advice);
		die_usage("net takes FAULT ...; the faults are %.*s; see 'kv help net'", (int)advice.len, advice.at);
	}
	refuse_setting(kv, operand);
	if (opt_is_among("add add-node join grow scale", word))
		die_usage("'%s' is not a fault: to add nodes to the cluster, see 'kv help join'", word);
	meant = alias ? alias->name : opt_command_near(net_command, word);
	if (meant)
		buf_printf(&advice, ": did you mean '%s'?", meant);
	buf_puts(&advice, meant ? "  The faults are " : ".  The faults are ");
	net_list_faults(&advice);
	die_usage("'%s' is not a fault%.*s; see 'kv help net'", word, (int)advice.len, advice.at);
}

void command_net(struct command *c)
{
	if (c->to)
		die_usage("--to does not apply to net");
	c->client.to = "net";
	for (size_t i = 0; i < OTHERS; i++) {
		if (strcmp(c->operand[0], others[i].is.name) != 0)
			continue;
		if (c->operands > 1 && !*others[i].is.operands)
			die_usage("net %s takes no operands", c->operand[0]);
		others[i].run(c);
		return;
	}
	order(c);
}
