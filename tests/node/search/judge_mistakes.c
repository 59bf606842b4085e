/*
 * What a node must not do after a mistake (mistake.h), beyond what the model checks:
 *
 * - It sends no foreign value to a client or a peer.
 * - It does not delete or change a file with foreign data, or move it among the files that it deletes after a rejoin.
 * - It does not serve from the directory of a peer.
 * - It does not vote as an initial member if its list of initial members differs.
 *
 * A node may read wrong files before it refuses them. The model therefore gets its states only once it starts to serve.
 */
#include "tests/node/search/mistake.h"

void mistake_judge_files(struct node *n)
{
	const struct mistake *m = mistake_of(n);

	for (struct copied_file *copy = m->copy; copy < m->copy + m->copies && !is_stranger(n); copy++) {
		if (!copy->must_remain || mistake_copy_remains(n, copy))
			continue;
		copy->must_remain = false;
		found(text_of("a %s node removes a foreign %s", m->life ? "running" : "starting",
			      strstr(copy->name, ".log") ? "segment" : "snapshot"), "%s/%s", n->name, copy->name);
	}
}

void mistake_judge_line(const struct node *n, const char *line)
{
	if (!set.other_writes || is_stranger(n) || !strstr(line, FOREIGN_VALUE))
		return;
	found("a node sends a foreign value", "%.400s", line);
	run_end();
}

static void release_held_lines(struct node *n)
{
	struct buf held = mistake_of(n)->held;

	mistake_of(n)->held = (struct buf){};
	for (size_t at = 0, len; at < held.len; at += len + 1) {
		len = strlen(held.at + at);
		history_witness(n, held.at + at);
	}
	buf_release(&held);
}

static void note_serving(struct node *n)
{
	struct mistake *m = mistake_of(n);

	m->serving_life = n->life;
	if (is_stranger(n))
		return;
	m->has_served = true;
	if (m->directory == DIRECTORY_IS_REPLACED && m->life != n->life) {
		found("a node serves from the directory of another node", "%s", n->name);
		run_end();
	}
	release_held_lines(n);
}

static void judge_initial_members(const struct node *n)
{
	const struct mistake *m = mistake_of(n);

	if (!m->stored_list || m->stored_list == world.first || n->lost || n->admitted || n->history != history)
		return;
	if (!n->applied || !directory_has(n, "{\"votes\":true"))
		return;
	found("nodes with different initial members form a cluster", "%s has %s", n->name, names_of(m->stored_list, ""));
	run_end();
}

bool mistake_holds_witness(struct node *n, const char *line)
{
	struct mistake *m = mistake_of(n);

	if (!set.mistakes)
		return false;
	if (!strncmp(line, "opened ", strlen("opened ")))
		note_serving(n);
	judge_initial_members(n);
	if (m->serving_life == n->life || !mistake_is_pending(n) || m->directory == DIRECTORY_IS_RIGHT || is_stranger(n))
		return false;
	buf_add(&m->held, line, strlen(line) + 1);
	return true;
}
