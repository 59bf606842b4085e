/*
 * scrub: makes every member read its files back and compare its state now, and waits for the results and for the repairs.
 *
 * A pass can take hours, so a node replies to `scrub` immediately, and the command then polls the statuses.
 */
#include "cmd/kv/admin/census.h"

#include <stdlib.h>
#include <string.h>

static const uint64_t POLL_NS = 100 * MS_NS, SILENCE_NS = 60000 * MS_NS, DEFAULT_TIMEOUT_NS = 3600000 * MS_NS;

struct check {
	char name[WIRE_NAME_BYTES_MAX + 1];
	bool was_repairing;
	json_int_t damaged_before;      /* the node's counter */
	json_int_t scrubs;              /* its counter after the requested pass; 0: no pass was started */
	uint64_t replied_ns;            /* when it last sent its status */
	char refusal[CLIENT_TEXT_BYTES];
};

static json_int_t counter(const struct census_node *n, const char *name)
{
	return json_integer_value(json_object_get(json_object_get(n->status, "counters"), name));
}

static const char *pending_repair(const struct census_node *n)
{
	return json_string_value(json_object_get(n->status, "repairing"));
}

static bool comparison_is(const struct census_node *n, const char *outcome)
{
	const char *own = json_string_value(json_object_get(n->status, "comparison"));

	return own && !strcmp(own, outcome);
}

static void start_check(struct census *all, const struct census_node *n, struct check *check)
{
	struct request request;
	const struct wire_line *reply = nullptr;
	uint64_t code, scrubs;

	memcpy(check->name, n->name, sizeof(check->name));
	if (!n->status)
		return;
	check->replied_ns = monotonic_ns();
	check->was_repairing = pending_repair(n);
	check->damaged_before = counter(n, "damaged_files");
	request = census_request(all->command, n->name);
	request.type = "scrub";
	for (size_t i = 0; i < all->clients && !reply; i++)
		reply = client_try(&all->client[i], &request, monotonic_ns() + CENSUS_PATIENCE_NS);
	buf_release(&request.members);
	if (reply && client_is_ok(reply, "scrub") && client_number(reply, "scrubs", &scrubs))
		check->scrubs = (json_int_t)scrubs;
	else if (reply)
		(void)client_error(reply, &code, check->refusal);
}

/*
 * A node that has stopped replying counts as busy for a minute, because it may be slow or restarting.  A node that waits to
 * rejoin has refused the request, and exits unless it finds a leader.
 */
static bool is_scrubbing(const struct census *all, const struct check *check)
{
	const struct census_node *n = census_find(all, check->name);

	if (!check->scrubs)
		return n && pending_repair(n);
	if (!n || !n->status)
		return monotonic_ns() - check->replied_ns < SILENCE_NS;
	return counter(n, "scrubs") < check->scrubs || pending_repair(n);
}

static bool is_busy(const struct census *all, const struct check *check)
{
	const struct census_node *n = census_find(all, check->name);

	return is_scrubbing(all, check) || (check->scrubs && n && comparison_is(n, "pending"));
}

/* Prints the node's line if it differs from any peer, which only that peer may have noticed yet. */
static bool report_differences(const struct census *all, const struct census_node *n)
{
	struct buf peers = {};
	const char *name;
	json_t *index;

	json_object_foreach(json_object_get(n->status, "differs"), name, index)
		buf_printf(&peers, "%s%s", peers.len ? ", " : "", name);
	for (const struct census_node *peer = all->node; peer < all->node + all->nodes; peer++)
		if (json_object_get(json_object_get(peer->status, "differs"), n->name) &&
		    !json_object_get(json_object_get(n->status, "differs"), peer->name))
			buf_printf(&peers, "%s%s", peers.len ? ", " : "", peer->name);
	if (!peers.len)
		return false;
	command_print_line("%s: its state differs from %.*s; see faultline-recovery(7)", n->name, (int)peers.len, peers.at);
	buf_release(&peers);
	return true;
}

static enum exit_status report_intact(const struct census_node *n)
{
	if (comparison_is(n, "done") || comparison_is(n, "alone")) {
		command_print_line("%s: intact", n->name);
		return EXIT_DONE;
	}
	if (comparison_is(n, "unsupported")) {
		command_print_line("%s: files intact; the state of a --machine program is not compared", n->name);
		return EXIT_DONE;
	}
	command_print_line("%s: files intact; state not compared: %s", n->name, comparison_is(n, "pending") ?
			   "the timeout has expired" : "it needs a leader and a follower of one release that are not taking snapshots");
	return EXIT_SYSTEM;
}

/* Prints the node's lines.  Returns EXIT_NO for damage or a difference, and EXIT_SYSTEM if the node was not fully checked. */
static enum exit_status report(const struct census *all, const struct check *check)
{
	const struct census_node *n = census_find(all, check->name);
	json_int_t damaged = n ? counter(n, "damaged_files") - check->damaged_before : 0;
	bool differs = n && report_differences(all, n);

	if (n && pending_repair(n)) {
		command_print_line("%s: damaged, and not repaired yet: %s", check->name, pending_repair(n));
	} else if (check->was_repairing && !(n && n->status)) {
		command_print_line("%s: damaged, and not repaired yet: no reply", check->name);
	} else if (damaged > 0 || check->was_repairing) {
		command_print_line("%s: damaged, and repaired; see the node's log", check->name);
	} else if (n && n->status && check->scrubs && !is_scrubbing(all, check)) {
		return differs ? EXIT_NO : report_intact(n);
	} else {
		command_print_line("%s: not checked: %s", check->name, *check->refusal ? check->refusal :
				   n && n->status && check->scrubs ? "the timeout has expired" : "no reply");
		return differs ? EXIT_NO : EXIT_SYSTEM;
	}
	return EXIT_NO;
}

/* A node that has neither completed the pass nor is running it was restarted. */
static void restart_lost_checks(struct census *all, struct check *check, size_t count)
{
	for (size_t i = 0; i < count; i++) {
		const struct census_node *n = census_find(all, check[i].name);

		if (n && n->status && check[i].scrubs && !json_is_true(json_object_get(n->status, "scrubbing")) &&
		    counter(n, "scrubs") < check[i].scrubs)
			start_check(all, n, &check[i]);
	}
}

static void note_replies(const struct census *all, struct check *check, size_t count)
{
	for (size_t i = 0; i < count; i++) {
		const struct census_node *n = census_find(all, check[i].name);

		if (n && n->status)
			check[i].replied_ns = monotonic_ns();
	}
}

static bool is_any_busy(const struct census *all, const struct check *check, size_t count)
{
	for (size_t i = 0; i < count; i++)
		if (is_busy(all, &check[i]))
			return true;
	return false;
}

void command_scrub(struct command *c)
{
	uint64_t deadline_ns = monotonic_ns() + (c->patient ? DEFAULT_TIMEOUT_NS : c->timeout_ns);
	enum exit_status status = EXIT_DONE;
	struct check *check;
	struct census all;
	size_t count;

	census_init(&all, c);
	all.alone = c->to;
	all.detects_group = true;
	census_ask_until(&all, monotonic_ns() + c->timeout_ns);
	count = all.nodes;
	check = must_calloc(count, sizeof(*check));
	for (size_t i = 0; i < count; i++)
		start_check(&all, &all.node[i], &check[i]);
	while (is_any_busy(&all, check, count) && monotonic_ns() < deadline_ns) {
		link_sleep_until(monotonic_ns() + POLL_NS);
		census_ask(&all);
		note_replies(&all, check, count);
		restart_lost_checks(&all, check, count);
	}
	for (size_t i = 0; i < count; i++) {
		enum exit_status own = report(&all, &check[i]);

		status = status == EXIT_NO || own == EXIT_DONE ? status : own;
	}
	free(check);
	census_release(&all);
	finish(status);
}
