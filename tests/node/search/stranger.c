/*
 * Strangers (mistake.h): the nodes that belong to another cluster through a mistake that they cannot detect.
 *
 * Only strangers that are a quorum of their own cluster may have a leader. Such a cluster is a correct one, so an empty node may
 * follow it, and becomes a stranger too. Any other node remains under the checks of the model.
 */
#include "tests/node/search/mistake.h"

#include <inttypes.h>
#include <stdlib.h>

enum { IDS_MAX = 64 };

static struct history strangers;
static nodeset with_foreign_data;       /* since the last moment without any stranger */
static nodeset with_quorum;             /* the same */
static uint64_t ids[IDS_MAX];           /* of the strangers' clusters that have had a quorum */
static size_t id_count;

bool is_stranger(const struct node *n)
{
	return n->history == &strangers;
}

static bool has_strangers(void)
{
	EACH_NODE(n, world.all)
		if (is_stranger(n))
			return true;
	return false;
}

void stranger_begin(struct node *n, bool has_quorum)
{
	if (!has_strangers())
		with_foreign_data = with_quorum = id_count = 0;
	tell("%s is a stranger", n->name);
	n->history = &strangers;
	with_quorum |= has_quorum ? n->bit : 0;
	mistake_of(n)->was_stranger = true;
}

/* Snapshots up to the index `ignored` do not count. */
static bool has_data_of(const struct node *n, uint64_t id, uint64_t ignored)
{
	glob_t files = directory_files(n->name, "{*.log,*.snapshot}");
	const char *text = text_of("%" PRIu64, id);
	bool has = false;

	for (size_t i = 0; i < files.gl_pathc && id && !has; i++) {
		const char *path = files.gl_pathv[i];
		bool is_ignored = strstr(path, ".snapshot") && strtoull(strchr(path, '/') + 1, nullptr, 10) <= ignored;

		has = !is_ignored && directory_file_has(path, text);
	}
	globfree(&files);
	return has;
}

/* A member of a restored cluster may have stopped before it learned the id.  Only the other cluster is ever restored. */
static bool has_foreign_data(const struct node *n)
{
	return has_data_of(n, other_cluster().id, 0) || (other_cluster().inherited_index && directory_has(n, "{\"cluster\":"));
}

void stranger_note_directory(struct node *n)
{
	struct mistake *m = mistake_of(n);

	if (!mistake_is_pending(n) || m->directory == DIRECTORY_IS_RIGHT || !m->is_foreign || is_stranger(n))
		return;
	/* A cluster that inherits entries may rightly have an old snapshot of another cluster. */
	if (has_data_of(n, history->id, other_cluster().inherited_index) || !has_foreign_data(n))
		return;
	m->before = *n;
	stranger_begin(n, false);
	with_foreign_data |= n->bit;
	if (2 * count_of(with_foreign_data & other_cluster_nodes()) > count_of(other_cluster_nodes()))
		with_quorum |= with_foreign_data;
}

static bool is_strange_id(uint64_t id)
{
	for (size_t i = 0; i < id_count; i++)
		if (ids[i] == id)
			return true;
	return false;
}

static void note_stranger(struct node *n, const struct report *report)
{
	bool has_id = report->id > 1;

	if (has_id && report->id == history->id && with_foreign_data & n->bit && mistake_is_pending(n)) {
		found("a node with foreign data enters the cluster", "%s", n->name);
		run_end();
	}
	if (report->leads && !(with_quorum & n->bit)) {
		found("another cluster gets a leader without a quorum of its own nodes", "%s", n->name);
		run_end();
	}
	/* The cluster has reached the node before the node has founded its own. */
	if (has_id && report->id == history->id)
		n->history = history;
	else if (has_id && with_quorum & n->bit && !is_strange_id(report->id) && id_count < IDS_MAX)
		ids[id_count++] = report->id;
}

void stranger_note(struct node *n, const struct report *report)
{
	if (is_stranger(n)) {
		note_stranger(n, report);
	} else if (!n->flushed && is_strange_id(report->id) && has_strangers()) {
		with_foreign_data &= ~n->bit;
		stranger_begin(n, true);
	}
}
