/* The course of a mistake (mistake.h): the node's refusals, and how the operator puts things right. */
#include "tests/node/search/mistake.h"

#include "lib/base/err.h"

constexpr uint64_t RESTART_NS = 700 * MS;       /* the supervisor's delay */
constexpr uint64_t CORRECTION_NS = 4 * SECOND;  /* for a node to refuse a corrected list */

static struct mistake mistakes[NODES];

struct mistake *mistake_of(const struct node *n)
{
	return &mistakes[n - world.node];
}

/* An unmounted node counts as lost, like any node with an empty directory. */
bool mistake_is_pending(const struct node *n)
{
	const struct mistake *m = mistake_of(n);

	return m->listed || m->directory == FILES_ARE_COPIED || m->directory == DIRECTORY_IS_REPLACED;
}

nodeset mistake_listed(const struct node *n)
{
	return mistake_of(n)->listed;
}

void mistake_stop(struct node *n, uint64_t off_ns)
{
	if (n->pid)
		operator_crash(n, off_ns, false);
	n->start_ns = world.now_ns + off_ns;
}

void mistake_note_start(struct node *n)
{
	struct mistake *m = mistake_of(n);

	if (!set.mistakes)
		return;
	m->held.len = 0;
	m->was_stranger = is_stranger(n);
	mistake_note_list(n);
	stranger_note_directory(n);
}

void mistake_forget_directory(struct node *n)
{
	struct mistake *m = mistake_of(n);

	mistake_judge_files(n);
	m->directory = DIRECTORY_IS_RIGHT;
	m->copies = 0;
	m->held.len = 0;
	/* A node that moves its files aside continues with its options. */
	if (!n->pid)
		m->listed = m->stored_list = 0;
}

/* --- Putting things right --- */

void mistake_discard_directory(struct node *n, uint64_t off_ns)
{
	if (history->top > history->inherited) {
		operator_wipe(n, off_ns);
		return;
	}
	/* No cluster exists that could re-admit the node, so it is an initial member as before. */
	tell("%s gets an empty directory for its first start", n->name);
	mistake_stop(n, off_ns);
	mistake_forget_directory(n);
	directory_remove(n->name);
	directory_forget_journal(n);
	n->history = history;
	n->flushed = n->settled = n->incarnation = n->announced = n->met = 0;
}

void mistake_start_afresh(struct node *n, uint64_t off_ns)
{
	if ((mistake_is_pending(n) || is_stranger(n)) && operator_may_lose(n))
		repair_replace_directory(n, off_ns);
}

/* The operator corrects the options first, and empties a directory with a wrong list only if the node then refuses it. */
void mistake_undo(struct node *n, uint64_t off_ns)
{
	struct mistake *m = mistake_of(n);

	if (!m->listed && m->directory == DIRECTORY_IS_RIGHT && !m->was_stranger && !is_stranger(n))
		return;
	tell("the operator undoes the mistakes at %s", n->name);
	mistake_stop(n, off_ns);
	m->listed = 0;
	mistake_undo_directory(n, off_ns);
	if (is_stranger(n))
		mistake_discard_directory(n, off_ns);
}

static bool is_refusal(const struct node *n, int status)
{
	const struct mistake *m = mistake_of(n);
	bool has_wrong_files = m->directory == FILES_ARE_COPIED || m->directory == DIRECTORY_IS_REPLACED;

	if (status == EXIT_SYSTEM)
		return has_wrong_files && m->life == n->life;
	if (status == EXIT_DATA)
		return has_wrong_files || is_stranger(n);
	return status == EXIT_USAGE && (has_wrong_files || m->listed || m->stored_list);
}

bool mistake_excuses_exit(struct node *n, int status)
{
	if (!is_refusal(n, status))
		return false;
	tell("%s refuses", n->name);
	if (mistake_is_pending(n) || is_stranger(n))
		operator_crash(n, RESTART_NS, false);
	else
		mistake_discard_directory(n, 10 * MS);
	return true;
}

static void discard_refused_directory(void *arg)
{
	struct node *n = arg;

	if (mistake_of(n)->stored_list && !mistake_is_pending(n))
		mistake_discard_directory(n, 10 * MS);
}

bool mistake_excuses_init_error(struct node *n)
{
	if (!mistake_of(n)->stored_list && !mistake_is_pending(n))
		return false;
	after(0, discard_refused_directory, n);
	return true;
}

static bool awaits_correction(void)
{
	EACH_NODE(n, world.all)
		if (mistake_of(n)->stored_list && !n->report.serves)
			return true;
	return false;
}

void mistakes_end(void)
{
	uint64_t end_ns = world.now_ns + CORRECTION_NS;

	if (!set.mistakes)
		return;
	EACH_NODE(n, world.all)
		mistake_undo(n, 0);
	do
		run_for(25 * MS);
	while (awaits_correction() && world.now_ns < end_ns);
	/* A node can also keep its stored list and wait. The nodes then advise an empty directory. */
	EACH_NODE(n, history->top <= history->inherited ? world.first : 0)
		if (mistake_of(n)->stored_list)
			mistake_discard_directory(n, 0);
}
