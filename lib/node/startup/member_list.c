/* member_list: see member_list.h. */
#include "lib/node/startup/member_list.h"
#include "lib/node/startup/directory.h"

/* Appends a space and the names as one shell word. */
static void put_list(struct buf *text, const struct members *members)
{
	struct buf list = { 0 };

	for (uint32_t i = 0; i < members->count; i++)
		buf_printf(&list, "%s%s", i ? "," : "", members->member[i].name);
	buf_putc(&list, '\0');
	buf_put_shell_word(text, list.at);
	buf_release(&list);
}

static void advise_growth(struct buf *text, const struct members *current, const struct members *listed)
{
	const char *separator = "";

	buf_puts(text, "; to grow it, restart netfault with `--members");
	put_list(text, current);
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
	put_list(text, current);
	buf_puts(text, ", and change them with `kv join NAME` and `kv leave NAME`");
}

/*
 * An init may name other nodes than the initial members, because some have joined or left since, or will.  But if the
 * named nodes that are not members could form a majority, they may be another cluster.  A cluster with a restore id
 * (consensus/restore_id.c) ignores such a one anyway.
 */
static bool is_plausible(const struct node *node, uint32_t common, uint32_t listed, uint32_t current)
{
	if (node->env.options->member_count)
		return false;
	if (consensus_view(node->consensus)->restore_id || (node->init.is_unlisted && common == listed))
		return true;
	return 2 * common > listed && 2 * common > current;
}

const char *member_list_check(struct node *node, const char *named)
{
	const char *initial = store_cluster(storage_store(node->storage));
	struct buf *error = &node->init.error;
	struct standing standing;
	struct members listed;
	uint32_t common = 0;

	/* A joiner gets its members from the log, whatever the init names. */
	if (node->init.restarted || node->env.is_rejoining || !strcmp(initial, DIRECTORY_JOINER) || !strcmp(initial, named))
		return NULL;
	consensus_standing(node->consensus, &standing);
	directory_parse_members(named, &listed);
	for (uint32_t i = 0; i < listed.count; i++)
		common += members_find(&standing.members, listed.member[i].name) != NULL;
	if (is_plausible(node, common, listed.count, standing.members.count))
		return NULL;
	error->len = 0;
	buf_printf(error, "the cluster of node '%s' was created with the members %s, not %s", node->env.id, initial, named);
	if (node->env.options->member_count)
		buf_puts(error, "; omit --nodes, or give it the list of init");
	else if (consensus_is_empty(node->consensus))
		buf_puts(error, "; its directory has no client's data, so delete it");
	else if (common == standing.members.count)
		advise_growth(error, &standing.members, &listed);
	else
		advise_change(error, &standing.members);
	buf_putc(error, '\0');
	return error->at;
}
