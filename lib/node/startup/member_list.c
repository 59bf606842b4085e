/* member_list: see member_list.h. */
#include "lib/node/startup/member_list.h"
#include "lib/base/err.h"
#include "lib/node/startup/directory.h"

static void advise_growth(struct buf *text, const struct members *current, const struct members *listed)
{
	const char *separator = "";

	buf_puts(text, "; to grow it, restart netfault with `--members");
	members_put_list(text, current);
	buf_puts(text, "` as its first option, and run `");
	for (uint32_t i = 0; i < listed->count; i++) {
		if (members_find(current, listed->member[i].name))
			continue;
		buf_printf(text, "%skv join", separator);
		buf_put_shell_operands(text, &(const char *){ listed->member[i].name }, 1);
		separator = " && ";
	}
	buf_putc(text, '`');
}

static void advise_change(struct buf *text, const struct members *current)
{
	buf_puts(text, "; start it with its members");
	members_put_list(text, current);
	buf_puts(text, ", as in `netfault -n");
	members_put_list(text, current);
	buf_puts(text, "`, and change them with `kv join NAME` and `kv leave NAME`");
}

static uint32_t count_common(const struct members *listed, const struct members *current)
{
	uint32_t common = 0;

	for (uint32_t i = 0; i < listed->count; i++)
		common += members_find(current, listed->member[i].name) != nullptr;
	return common;
}

/*
 * An init may name other nodes than the initial members, because some have joined or left since, or will.  But if the
 * named nodes that are not members could form a majority, they may be another cluster.  A cluster with a restore id
 * (consensus/restore_id.c) ignores such a one anyway.  With --nodes, a list must name exactly the current members.
 */
static bool is_plausible(const struct node *node, const char *named, const struct members *current)
{
	struct members listed;
	uint32_t common;

	directory_parse_members(named, &listed);
	common = count_common(&listed, current);
	if (node->env.options->member_count)
		return common == listed.count && common == current->count;
	if (consensus_view(node->consensus)->restore_id || (node->init.is_unlisted && common == listed.count))
		return true;
	return 2 * common > listed.count && 2 * common > current->count;
}

static bool nodes_option_fits(const struct node *node, const struct members *current)
{
	return !node->init.other_nodes || node->env.is_rejoining || is_plausible(node, node->init.other_nodes, current);
}

static bool init_fits(const struct node *node, const struct members *current)
{
	const char *initial = store_cluster(storage_store(node->storage)), *named = node->init.members;

	/* A joiner gets its members from the log, whatever the init names. */
	if (!named || node->init.restarted || node->env.is_rejoining || !strcmp(initial, DIRECTORY_JOINER))
		return true;
	return !strcmp(initial, named) || is_plausible(node, named, current);
}

bool member_list_fits(const struct node *node, const struct members *current)
{
	return nodes_option_fits(node, current) && init_fits(node, current);
}

static void explain_init(struct node *node, const struct members *current)
{
	struct buf *error = &node->init.error;
	struct members listed;

	directory_parse_members(node->init.members, &listed);
	buf_printf(error, "the cluster of node '%s' was created with the members %s, not %s", node->env.id,
		   store_cluster(storage_store(node->storage)), node->init.members);
	if (node->env.options->member_count)
		buf_puts(error, "; omit --nodes, or give it the list of init");
	else if (consensus_is_empty(node->consensus))
		buf_puts(error, "; its directory has no client's data, so delete it");
	else if (count_common(&listed, current) == current->count)
		advise_growth(error, current, &listed);
	else
		advise_change(error, current);
}

const char *member_list_check(struct node *node)
{
	struct buf *error = &node->init.error;
	struct standing standing;

	consensus_standing(node->consensus, &standing);
	if (member_list_fits(node, &standing.members))
		return nullptr;
	error->len = 0;
	if (nodes_option_fits(node, &standing.members))
		explain_init(node, &standing.members);
	else
		buf_puts(error, node->init.nodes_mismatch.text);
	buf_putc(error, '\0');
	return error->at;
}

void member_list_refuse(struct node *node, const char *hint)
{
	struct standing standing;

	consensus_standing(node->consensus, &standing);
	die(EXIT_USAGE, "%s%s%s", nodes_option_fits(node, &standing.members) ? "init: " : "", node->init.error.at, hint);
}
