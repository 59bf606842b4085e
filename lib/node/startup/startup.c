/* startup: see startup.h. */
#include "lib/node/startup/startup.h"
#include "lib/base/err.h"
#include "lib/format/log/aside.h"
#include "lib/node/startup/announce.h"
#include "lib/node/startup/damaged.h"
#include "lib/node/startup/directory.h"
#include "lib/node/startup/load.h"
#include "lib/node/startup/member_list.h"
#include "lib/node/startup/member_poll.h"
#include "lib/node/startup/notify.h"
#include "lib/node/startup/rejoin.h"
#include "lib/node/startup/restore.h"

#include <stdlib.h>

void startup_reply_to_init(struct node *node, const struct origin *from)
{
	if (node->loading || node->damaged || node->member_poll)
		queue_push(&node->init.requests, 0, from, (struct wire_text){});
	else if (wire_text_is(from->src, "net") && consensus_is_empty(node->consensus))
		outbox_reply(node->outbox, from, TEXT("\"type\":\"init_ok\",\"empty\":true"));
	else
		outbox_reply(node->outbox, from, TEXT("\"type\":\"init_ok\""));
}

static void reply_to_pending_inits(struct node *node)
{
	for (struct waiting *w; (w = queue_front(&node->init.requests)); queue_pop(&node->init.requests)) {
		struct origin from = waiting_origin(w);

		startup_reply_to_init(node, &from);
	}
}

static void start_serving(struct node *node)
{
	free(node->init.other_nodes);
	node->init.other_nodes = nullptr;
	announce_started();
	node->serving = true;
	requests_start(node->requests);
	space_start(node->space);
	rejoin_start(node);
	if (node->init.is_unlisted && !node->env.is_rejoining)
		consensus_set_outsider(node->consensus);
	consensus_start(node->consensus);
	reply_to_pending_inits(node);
	notify_ready(&node->env);
}

static void finish_loading(struct node *node)
{
	if (member_list_check(node))
		member_poll_begin(node);
	else
		start_serving(node);
}

/* A node with --id has started before its init. */
static void finish_poll(struct node *node)
{
	if (node->serving)
		reply_to_pending_inits(node);
	else
		start_serving(node);
}

void startup_release(struct node *node)
{
	load_release(node);
	damaged_release(node);
	member_poll_release(node);
	queue_release(&node->init.requests);
	buf_release(&node->init.error);
	free(node->init.members);
	free(node->init.other_nodes);
}

/* --- Opening --- */

static int ignore_record(void *ctx, const char *json, size_t len, struct store_pos pos, const char **why)
{
	(void)ctx, (void)json, (void)len, (void)pos, (void)why;
	return 0;
}

/* The log names no members.  Unless that is damage, the first start was interrupted, and the node waits for an init. */
static void close_without_members(struct node *node)
{
	struct store_report torn, report = {};
	int rc = store_replay(storage_store(node->storage), ignore_record, nullptr, &torn, &report);

	if (rc) {
		damaged_begin(node, rc, &report);
		return;
	}
	warn("node '%s' is new and has no cluster configuration: use --nodes or --join, or send an init message",
	     node->env.id);
	storage_close(node->storage);
}

static bool is_joiner(const struct node *node)
{
	return node->env.options->join || node->init.is_unlisted;
}

/* The text of the initial members, which the caller frees.  nullptr: the directory has to supply it. */
static char *initial_text(const struct node *node, const char *const *members, size_t count)
{
	if (is_joiner(node))
		return must_strdup(DIRECTORY_JOINER);
	return count ? directory_format_members(members, count) : nullptr;
}

/* --nodes may name the current members in place of the initial ones, which only the loaded directory can show. */
static int open_despite_nodes(struct node *node, const char *named, struct store_report *report)
{
	struct pending_init *init = &node->init;
	int rc;

	init->nodes_mismatch = *report;
	free(init->other_nodes);
	init->other_nodes = must_strdup(named);
	rc = directory_try_open(node, nullptr, report);
	if (!rc && !store_cluster(storage_store(node->storage)))
		node_die(STORE_EOTHER, "%s", init->nodes_mismatch.text);
	return rc;
}

static void open_directory(struct node *node, const char *initial)
{
	const struct node_options *o = node->env.options;
	struct store_report report = {};
	int rc;

	rejoin_detect(node);
	/* The backup is older than the cluster that a rejoining node returns to. */
	if (o->restore && node->env.is_rejoining)
		warn("node '%s' ignores --restore, because '%s/" ASIDE_MARKER "' marks it as rejoining a cluster that exists", node->env.id,
		     directory_path(node));
	else if (o->restore && !node->init.is_unlisted)
		restore_directory(node, initial);
	rc = directory_try_open(node, !initial && node->env.is_rejoining ? DIRECTORY_JOINER : initial, &report);
	if (rc == STORE_EOTHER && o->member_count)
		rc = open_despite_nodes(node, initial, &report);
	if (rc) {
		damaged_begin(node, rc, &report);
		return;
	}
	if (!store_cluster(storage_store(node->storage))) {
		close_without_members(node);
		return;
	}
	if (o->machine)
		load_begin(node, &external_machine, external_machine_open(node, o->machine, o->machine_timeout_ns, o->lockstep));
	else
		load_begin(node, &kv_machine, kv_machine_open(o->seed));
	if (load_some(node, true))
		finish_loading(node);
}

static void open_node(struct node *node, const char *const *members, size_t count)
{
	char *initial = initial_text(node, members, count);

	open_directory(node, initial);
	free(initial);
}

void startup_continue(struct node *node)
{
	char *stored;

	if (node->loading) {
		if (load_some(node, false))
			finish_loading(node);
	} else if (node->member_poll) {
		if (member_poll_turn(node))
			finish_poll(node);
	} else if (damaged_turn(node, &stored)) {
		open_directory(node, stored ? stored : is_joiner(node) ? DIRECTORY_JOINER : node->init.members);
		free(stored);
	}
}

/* netfault starts the nodes outside its --members so that they can join. */
static bool is_unlisted(const struct node *node, const struct startup_request *request)
{
	const struct node_options *o = node->env.options;

	for (size_t i = 0; i < request->count; i++)
		if (!strcmp(request->members[i], request->id))
			return false;
	return request->from_netfault && !o->join;
}

/* Only the first line from netfault can stop a node that is serving.  Any other init gets an error. */
static const char *check_late_init(struct node *node, const struct startup_request *request)
{
	const char *why = member_list_check(node);

	if (!why || !request->from_netfault || node->counters.lines != 1)
		return why;
	member_poll_begin(node);
	return nullptr;
}

const char *startup_init(struct node *node, const struct startup_request *request)
{
	struct pending_init *init = &node->init;

	init->restarted = request->restarted;
	init->is_unlisted = is_unlisted(node, request);
	init->from_netfault |= request->from_netfault;
	if (!*node->env.id)
		directory_set_node_id(node, request->id);
	if (request->from_netfault)
		announce_opening(node);
	if (!env_is_self(&node->env, request->id)) {
		init->error.len = 0;
		buf_printf(&init->error, "this is node '%s', not '%s'%s%c", node->env.id, request->id,
			   request->from_netfault && node->counters.lines == 1 ? "; under netfault, omit --id or write --id {id}" : "", 0);
		return init->error.at;
	}
	if (request->count) {
		free(init->members);
		init->members = directory_format_members(request->members, request->count);
	}
	if (node->loading || node->damaged || node->member_poll)
		return nullptr;
	if (node->serving)
		return check_late_init(node, request);
	open_node(node, request->members, request->count);
	return nullptr;
}

/* --- Options --- */

/* True if the node has a directory that was created with these members. */
static bool began_with(struct node *node, const char *const *members)
{
	const char *stored;
	char *text;
	bool same;

	if (!directory_has_log(node))
		return false;
	text = directory_format_members(members, node->env.options->member_count);
	directory_open(node, nullptr);
	stored = store_cluster(storage_store(node->storage));
	same = stored && !strcmp(stored, text);
	storage_close(node->storage);
	free(text);
	return same;
}

/* Returns the names of --nodes.  They keep their blanks only if the directory or --id has those blanks too. */
static const char *const *members_of_options(struct node *node)
{
	const struct node_options *o = node->env.options;
	bool trimmed = false, id_has_blanks = false;

	for (size_t i = 0; i < o->member_count; i++) {
		if (!o->members[i][strspn(o->members[i], " \t")] && !env_is_self(&node->env, o->members[i]))
			warn("--nodes: the blank name '%s' counts as a member: remove the extra comma", o->members[i]);
		if (!strcmp(o->members[i], o->untrimmed[i]))
			continue;
		trimmed = true;
		id_has_blanks |= env_is_self(&node->env, o->untrimmed[i]);
	}
	if (o->members_split && !began_with(node, o->untrimmed) && !began_with(node, o->members))
		die_usage("--nodes is repeated, which would create a cluster of '%s' alone: "
			  "give one list, as in --nodes n1,n2,n3", o->members[0]);
	if (!trimmed || (!id_has_blanks && !began_with(node, o->untrimmed)))
		return o->members;
	warn("--nodes: the blanks are part of the names, as they are in %s; for plain names, %s",
	     id_has_blanks ? "--id" : "the node's directory",
	     id_has_blanks ? "remove them from --id" : "restore a backup into empty directories");
	return o->untrimmed;
}

void startup_begin(struct node *node)
{
	const struct node_options *o = node->env.options;
	struct startup_request request = { .id = o->id, .count = o->member_count };
	const char *why;

	if (!o->id)
		return;
	directory_set_node_id(node, o->id);
	announce_starting(node);
	if (!o->member_count && !o->join && !directory_has_log(node))
		return;
	request.members = members_of_options(node);
	why = startup_init(node, &request);
	if (why)
		die(EXIT_USAGE, "init: %s", why);
}
