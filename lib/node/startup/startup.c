/* startup: see startup.h. */
#include "lib/node/startup/startup.h"
#include "lib/base/err.h"
#include "lib/node/startup/directory.h"
#include "lib/node/startup/load.h"
#include "lib/node/startup/notify.h"
#include "lib/node/startup/restore.h"

#include <stdlib.h>

/*
 * An init may name other nodes than the initial members, because some have joined or left since, or will.  But if the
 * named nodes that are not members could form a majority, they may be another cluster.  A cluster with a restore id
 * (consensus/restore_id.c) ignores such a one anyway.  Returns NULL, or the text of the mismatch.
 */
static const char *check_members(struct node *node, const char *named)
{
	const char *initial = store_cluster(storage_store(node->storage));
	struct buf *error = &node->init.error;
	struct standing standing;
	struct members listed;
	uint32_t common = 0;

	/* A joiner gets its members from the log, whatever the init names. */
	if (node->init.restarted || !strcmp(initial, DIRECTORY_JOINER) || !strcmp(initial, named))
		return NULL;
	consensus_standing(node->consensus, &standing);
	directory_parse_members(named, &listed);
	for (uint32_t i = 0; i < listed.count; i++)
		common += members_find(&standing.members, listed.member[i].name) != NULL;
	if (!node->env.options->member_count && (consensus_view(node->consensus)->restore_id ||
						 (2 * common > listed.count && 2 * common > standing.members.count)))
		return NULL;
	error->len = 0;
	buf_printf(error, "the cluster of node '%s' was created with the members %s, not %s%c",
		   node->env.id, initial, named, 0);
	return error->at;
}

void startup_reply_to_init(struct node *node, const struct origin *from)
{
	if (node->loading)
		queue_push(&node->init.requests, 0, from, (struct wire_text){ 0 });
	else
		outbox_reply(node->outbox, from, TEXT("\"type\":\"init_ok\""));
}

/* The directory is loaded. */
static void start_serving(struct node *node)
{
	struct pending_init *init = &node->init;
	const char *why = init->members ? check_members(node, init->members) : NULL;

	if (why)
		die(EXIT_USAGE, "init: %s", why);
	node->serving = true;
	requests_start(node->requests);
	space_start(node->space);
	consensus_start(node->consensus);
	for (struct waiting *w; (w = queue_front(&init->requests)); queue_pop(&init->requests)) {
		struct origin from = waiting_origin(w);

		startup_reply_to_init(node, &from);
	}
	notify_ready(&node->env);
}

void startup_continue(struct node *node)
{
	if (load_some(node, false))
		start_serving(node);
}

void startup_release(struct node *node)
{
	load_release(node);
	queue_release(&node->init.requests);
	buf_release(&node->init.error);
	free(node->init.members);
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
	struct store_report torn, report;

	node_check(store_replay(storage_store(node->storage), ignore_record, NULL, &torn, &report), &report);
	warn("node '%s' is new and has no cluster configuration: use --nodes or --join, or send an init message",
	     node->env.id);
	storage_close(node->storage);
}

/* The text of the initial members, which the caller frees.  NULL: the directory has to supply it. */
static char *initial_text(const struct node_options *options, const char *const *members, size_t count)
{
	if (options->join)
		return must_strdup(DIRECTORY_JOINER);
	return count ? directory_format_members(members, count) : NULL;
}

static void open_node(struct node *node, const char *const *members, size_t count)
{
	const struct node_options *o = node->env.options;
	char *initial = initial_text(o, members, count);

	if (o->restore)
		restore_directory(node, initial);
	directory_open(node, initial);
	free(initial);
	if (!store_cluster(storage_store(node->storage))) {
		close_without_members(node);
		return;
	}
	if (o->machine)
		load_begin(node, &external_machine, external_machine_open(node, o->machine, o->machine_timeout_ns, o->lockstep));
	else
		load_begin(node, &kv_machine, kv_machine_open(o->seed));
	if (load_some(node, true))
		start_serving(node);
}

const char *startup_init(struct node *node, const char *id, const char *const *members, size_t count, bool restarted)
{
	struct pending_init *init = &node->init;

	init->restarted = restarted;
	if (*node->env.id && !env_is_self(&node->env, id)) {
		init->error.len = 0;
		buf_printf(&init->error, "this is node '%s', not '%s'%c", node->env.id, id, 0);
		return init->error.at;
	}
	if (!node->serving && !node->loading) {
		directory_set_node_id(node, id);
		open_node(node, members, count);
	}
	if (!count)
		return NULL;
	free(init->members);
	init->members = directory_format_members(members, count);
	return node->serving ? check_members(node, init->members) : NULL;
}

/* --- Options --- */

/* True if the node has a directory that was created with these members. */
static bool began_with(struct node *node, const char *const *members)
{
	const char *stored;
	char *text;
	bool same;

	if (node->env.options->is_volatile || !directory_has_log(node, node->env.id))
		return false;
	text = directory_format_members(members, node->env.options->member_count);
	directory_open(node, NULL);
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
	const char *why = NULL;

	if (!o->id)
		return;
	directory_set_node_id(node, o->id);
	if (o->member_count || o->join || (!o->is_volatile && directory_has_log(node, o->id)))
		why = startup_init(node, o->id, members_of_options(node), o->member_count, false);
	if (why)
		die(EXIT_USAGE, "init: %s", why);
}
