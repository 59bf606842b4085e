/* states: see states.h. */
#include "cmd/netfault/crashtest/states.h"
#include "lib/base/clock.h"
#include "lib/base/path.h"
#include "lib/base/write.h"
#include "cmd/netfault/crashtest/checks.h"
#include "cmd/netfault/crashtest/children.h"
#include "cmd/netfault/crashtest/tree.h"
#include "cmd/netfault/sandbox/scratch.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <unistd.h>

#define RESULTS "results"

enum { SMALL_SAMPLE = 20 };              /* at a point that resembles earlier ones */

const char *states_image(const struct program_point *point)
{
	return scratch_path(scratch_text("point.%ju", (uintmax_t)point->number));
}

/* --- Creating a state --- */

struct listing { const char *files; struct state_losses losses; };

static void add_loss(void *listing, const struct unsynced_lost *lost)
{
	struct listing *l = listing;
	const char *path = path_below(lost->path, l->files);

	if (!path)
		return;
	MUST_RESERVE(l->losses.loss, l->losses.room, l->losses.count + 1);
	l->losses.loss[l->losses.count++] = (struct state_loss){ lost->change, scratch_text("%s", path), lost->range.written_ns };
}

static void must_simulate(int why)
{
	if (why)
		die(EXIT_SYSTEM, "cannot simulate a power failure: %s", strerror(why));
}

struct state_losses states_create(const struct point_states *all, size_t i, const char *image)
{
	const char *journal = scratch_text("%s/" IMAGE_JOURNAL, image);
	struct listing listing = { .files = scratch_text("%s/" IMAGE_FILES, image) };
	uint64_t undone;

	workspace_copy(states_image(&all->point), image, IMAGE_JOURNAL);
	if (i > 0) {
		must_simulate(unsynced_crash(journal, &all->state[i].loss, &undone));
		unsynced_read_losses(journal, add_loss, &listing);
	}
	scratch_remove_tree(journal);
	scratch_remove_tree(scratch_text("%s/" UNSYNCED_ELSEWHERE, image));
	return listing.losses;
}

uint64_t states_loss_key(struct state_loss loss)
{
	char pattern[FAULT_FILE_BYTES_MAX + 1];

	kinds_pattern(pattern, loss.path);
	return fault_stream(loss.change == UNSYNCED_MODE ? 2 : state_loss_is_data(loss), pattern, "", 0, "", 0).key;
}

bool states_has_loss(const struct crash_state *s, uint64_t key)
{
	for (size_t i = 0; i < s->losses; i++)
		if (s->loss_key[i] == key)
			return true;
	return false;
}

/* --- Checking it once --- */

void states_forget_results(void)
{
	scratch_fresh(RESULTS);
}

static int open_status(const struct crash_state *s)
{
	return workspace_open(scratch_path(scratch_text(RESULTS "/status.%jx", (uintmax_t)s->id)), O_RDWR);
}

const char *states_log(const struct crash_state *s)
{
	return scratch_path(scratch_text(RESULTS "/log.%jx", (uintmax_t)s->id));
}

static void check_once(const struct workspace *w, const struct crash_state *s, const char *image, bool has_exited)
{
	const int fd = open_status(s);

	if (!flock(fd, LOCK_EX | LOCK_NB) && lseek(fd, 0, SEEK_END) == 0) {
		const int log = workspace_open(states_log(s), O_WRONLY | O_APPEND), status = checks_run(w, image, has_exited, log);

		close(log);
		if (!status)
			unlink(states_log(s));
		if (!write_all(fd, &status, sizeof(status)))
			die(EXIT_SYSTEM, "cannot save the result of a check: %s", strerror(errno));
	}
	close(fd);
}

int states_status(const struct crash_state *s)
{
	const int fd = open_status(s);
	int status;

	if (flock(fd, LOCK_SH) || read(fd, &status, sizeof(status)) != sizeof(status))
		die(EXIT_SYSTEM, "a check has no result");
	close(fd);
	return status;
}

static void test_next(const struct workspace *w, struct point_states *all, struct unsynced_loss loss)
{
	const char *image = scratch_text("%s.state", states_image(&all->point));
	struct crash_state *s = &all->state[all->count];
	struct state_losses losses;
	struct file_tree files;

	*s = (struct crash_state){ .loss = loss, .first_lost_ns = UINT64_MAX };
	losses = states_create(all, all->count++, image);
	for (size_t i = 0; i < losses.count && s->losses < STATE_LOSSES_MAX; i++)
		if (!states_has_loss(s, states_loss_key(losses.loss[i])))
			s->loss_key[s->losses++] = states_loss_key(losses.loss[i]);
	for (size_t i = 0; i < losses.count; i++)
		if (losses.loss[i].change == UNSYNCED_WRITE)
			s->first_lost_ns = earlier(s->first_lost_ns, losses.loss[i].written_ns);
	free(losses.loss);
	files = file_tree_read(scratch_text("%s/" IMAGE_FILES, image));
	s->files_hash = files.hash;
	s->contents_hash = files.contents_hash;
	s->id = splitmix_mix(files.hash) + 2 * all->point.printed + all->point.has_exited;
	file_tree_release(&files);
	check_once(w, s, image, all->point.has_exited);
	scratch_remove_tree(image);
}

static void test_kill(const struct workspace *w, struct point_states *all)
{
	all->count = 0;
	test_next(w, all, (struct unsynced_loss){});
}

/* The extremes after the exit are the most likely to fail, so they are tested in any case. */
static bool has_time(const struct workspace *w, const struct point_states *all, const struct unsynced_loss *loss)
{
	return monotonic_ns() < w->deadline_ns || (all->point.has_exited && loss->extreme);
}

void states_test(const struct workspace *w, struct point_states *all)
{
	const struct unsynced_loss base = { .seed = splitmix_mix(w->options.seed) + all->point.number, .ext4 = w->options.ext4, .lists = true };
	struct unsynced_sample sample;

	test_kill(w, all);
	must_simulate(unsynced_sample(scratch_text("%s/" IMAGE_JOURNAL, states_image(&all->point)), &base, &sample));
	if (!sample.is_complete && !all->point.is_rare)
		sample.count = earlier(sample.count, SMALL_SAMPLE);
	for (size_t i = 0; i < sample.count && has_time(w, all, &sample.loss[i]); i++)
		test_next(w, all, sample.loss[i]);
	all->is_complete = sample.is_complete && all->count > sample.count;
}

/* --- Single checks --- */

/* This is in shared memory.  A check needs a process of its own, because all children are killed afterwards. */
struct single_check {
	const struct workspace *workspace;
	struct point_states states;
	size_t state;
	const char *log;
	int status;
};

static void run_single(struct single_check *check, void (*task)(void *))
{
	struct single_check *shared = children_share(sizeof(*shared));

	*shared = *check;
	children_await_worker(children_start(&(struct spawn){ .function = task, .with = shared, .death_signal = SIGKILL }).pid);
	*check = *shared;
	munmap(shared, sizeof(*shared));
}

static void test_single_kill(void *single)
{
	struct single_check *check = single;

	test_kill(check->workspace, &check->states);
}

struct crash_state states_test_kill(const struct workspace *w, const struct program_point *point)
{
	struct single_check check = { w, .states.point = *point };

	run_single(&check, test_single_kill);
	return check.states.state[0];
}

static void repeat_single(void *single)
{
	struct single_check *check = single;
	const char *image = scratch_path("repeated");

	free(states_create(&check->states, check->state, image).loss);
	check->status = checks_run(check->workspace, image, check->states.point.has_exited, workspace_open(check->log, O_WRONLY | O_APPEND));
	scratch_remove_tree(image);
}

int states_repeat(const struct workspace *w, const struct point_states *all, size_t i, const char *log)
{
	struct single_check check = { w, *all, .state = i, .log = log };

	run_single(&check, repeat_single);
	return check.status;
}
