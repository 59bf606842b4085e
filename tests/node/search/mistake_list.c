/*
 * Mistakes in the list of members (mistake.h). The node starts with other --nodes than the cluster's initial members. For a node
 * that should join, any list is a mistake: the operator has forgotten --join.
 */
#include "tests/node/search/mistake.h"

void mistake_list_members(struct node *n, uint64_t off_ns, nodeset list)
{
	if (!list || n->history != history)
		return;
	/* If all initial members are empty and have the right list, they create a new cluster. */
	if (list == world.first && (!n->joins || !mistake_leaves_survivor(n)))
		return;
	mistake_stop(n, off_ns);
	mistake_of(n)->listed = list;
}

/* True if all nodes of the list have started with it and with empty directories. That is a correct first start of another cluster. */
static bool founds_own_cluster(nodeset list)
{
	EACH_NODE(n, list)
		if (mistake_of(n)->stored_list != list || n->rejoins || (n->history == history && n->flushed))
			return false;
	return true;
}

void mistake_note_list(struct node *n)
{
	struct mistake *m = mistake_of(n);

	if (directory_has(n, "{\"log\":") || m->directory == FILES_ARE_COPIED || m->directory == DIRECTORY_IS_REPLACED)
		return;
	m->stored_list = m->listed;
	if (!(m->listed & n->bit) || m->listed == world.first || !founds_own_cluster(m->listed))
		return;
	EACH_NODE(founder, m->listed)
		stranger_begin(founder, true);
}
