/* completion: completes keys and nodes for the shell.  It offers nothing unless the store replies quickly. */
#include "lib/base/cli/opt.h"
#include "cmd/kv/admin/net.h"
#include "cmd/kv/command/command.h"
#include "lib/base/cli/value.h"
#include "lib/format/plan/plan.h"

#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

static const uint64_t PATIENCE_NS = 250 * MS_NS;

/* A hard limit, because a host name lookup may take longer than a user will wait. */
enum { LIMIT_S = 1 };

[[noreturn]]
static void give_up(int signal)
{
	(void)signal;
	_exit(EXIT_SYSTEM);
}

static void offer_word(const char *word)
{
	opt_offer(word, nullptr);
}

/* Offers the links between a node or server and the clients. */
static void offer_links(const char *node)
{
	char link[WIRE_NAME_BYTES_MAX + sizeof("client<>")];

	snprintf(link, sizeof(link), "client>%s", node);
	opt_offer(link, nullptr);
	snprintf(link, sizeof(link), "%s>client", node);
	opt_offer(link, nullptr);
}

/* Offers the strings of an array, or the first string of each pair in it. */
static void offer_all(struct wire_value array, void (*offer)(const char *))
{
	struct wire_walk walk;
	struct wire_value element;
	struct buf word = {};

	if (array.kind != WIRE_OTHER || !wire_walk_init(&walk, array.json))
		return;
	while (wire_walk_next(&walk, &element)) {
		(void)value_elements(element, &element, 1);
		if (element.kind != WIRE_STRING)
			continue;
		word.len = 0;
		word.len = wire_decode(&element, buf_room(&word, element.json.len + 1));
		buf_putc(&word, '\0');
		if (strlen(word.at) + 1 == word.len)
			offer(word.at);
	}
	buf_release(&word);
}

/* Offers the words in these fields of the reply.  Returns false if the request fails. */
static bool offer_from_reply(struct command *c, const char *to, struct request *r, const char *const *names,
			     void (*offer)(const char *))
{
	const struct wire_line *answer;

	c->client.to = to;
	answer = client_ask(&c->client, r, monotonic_ns() + PATIENCE_NS);
	if (!answer || !client_is_ok(answer, r->type))
		return false;
	for (size_t i = 0; names[i]; i++)
		offer_all(client_field(answer, names[i]), offer);
	return true;
}

static void offer_keys(struct command *c, const char *begun)
{
	static const char *const items[] = { "items", nullptr };
	struct request r = { .type = "list" };

	request_flag(&r, "stale", true);
	request_flag(&r, "sizes", true);
	wire_put_string(request_field(&r, "prefix"), begun, strlen(begun));
	(void)offer_from_reply(c, "*", &r, items, offer_word);
	buf_release(&r.members);
}

/* The router also knows nodes that are not members yet, but not every address leads to a router. */
static void offer_nodes(struct command *c, void (*offer)(const char *))
{
	static const char *const nodes[] = { "nodes", nullptr }, *const members[] = { "voters", "learners", nullptr };

	if (!offer_from_reply(c, "net", &(struct request){ .type = "nodes" }, nodes, offer))
		(void)offer_from_reply(c, "*", &(struct request){ .type = "status" }, members, offer);
}

static void offer_faults(void)
{
	for (size_t i = 0; net_command(i); i++)
		opt_offer(net_command(i)->name, net_command(i)->help);
}

/* Only the nodes of a cluster have a leader, and they reply to status. */
static void offer_leader(struct command *c, const char *fault, void (*offer)(const char *))
{
	static const char *const none[] = { nullptr };

	for (size_t i = 0; plan_command(i); i++)
		if (!strcmp(plan_command(i)->name, fault) && !opt_is_among("heal calm", fault) &&
		    offer_from_reply(c, "*", &(struct request){ .type = "status" }, none, offer))
			offer(NET_LEADER);
}

static bool is_one(const char *what, const char *const *words)
{
	while (*words && strcmp(*words, what) != 0)
		words++;
	return *words;
}

/* NAME is a key if it names a lock, but not if it names a lease. */
static bool is_key(const struct opt_asked *asked)
{
	static const char *const keys[] = { "K", "P", "PREFIX", nullptr }, *const of_locks[] = { "lock", "elect", "leader", nullptr };

	return is_one(asked->what, keys) ||
	       (!strcmp(asked->what, "NAME") && asked->operands && is_one(asked->operand[0], of_locks));
}

/* net link LINK */
static bool is_link(const struct opt_asked *asked)
{
	return !strcmp(asked->what, "FAULT") && asked->operands == 2 && !strcmp(asked->operand[1], "link");
}

void command_offer(struct command *c, const struct opt_asked *asked)
{
	static const char *const nodes[] = { "NODE", "FAULT", nullptr };
	void (*offer)(const char *) = is_link(asked) ? offer_links : offer_word;

	signal(SIGALRM, give_up);
	alarm(LIMIT_S);
	if (!strcmp(asked->what, "FAULT") && asked->operands == 1)
		offer_faults();
	else if (is_key(asked))
		offer_keys(c, asked->begun);
	else if (is_one(asked->what, nodes))
		offer_nodes(c, offer);
	if (!strcmp(asked->what, "FAULT") && asked->operands > 1)
		offer_leader(c, asked->operand[1], offer);
}
