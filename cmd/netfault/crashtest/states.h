/*
 * states: creates and checks the states of one crash point, in a worker process.
 *
 * The workers share a file for each distinct state.  The one that locks it first runs the check, and stores the status there.
 */
#ifndef CRASHTEST_STATES_H
#define CRASHTEST_STATES_H

#include "lib/format/unsynced/unsynced.h"
#include "cmd/netfault/crashtest/execution.h"

enum { STATE_LOSSES_MAX = 64 };

struct crash_state {
	struct unsynced_loss loss;      /* unless it is the kill */
	uint64_t files_hash, contents_hash;     /* see struct file_tree */
	uint64_t id;                    /* a hash of all that the check can see */
	uint64_t first_lost_ns;         /* of the earliest write that it has lost; or UINT64_MAX */
	size_t losses;
	uint64_t loss_key[STATE_LOSSES_MAX];    /* distinct results of states_loss_key */
};

/* The worker fills in all but `point`, in shared memory. */
struct point_states {
	struct program_point point;
	struct crash_state state[1 + UNSYNCED_SAMPLE_MAX];      /* the kill, and then the power failures */
	size_t count;
	bool is_complete;
};

/* Returns the path of the point's image. */
const char *states_image(const struct program_point *);
/* Tests the point's states, as far as the deadline allows. */
void states_test(const struct workspace *, struct point_states *);
/* The next two start a worker, and wait for it.  This one tests only the kill. */
struct crash_state states_test_kill(const struct workspace *, const struct program_point *);
/* Repeats the check of state i, with its output in the file `log`.  Returns its status, and stores no result. */
int states_repeat(const struct workspace *, const struct point_states *, size_t i, const char *log);
/* Call before the first check, and whenever the results so far are void. */
void states_forget_results(void);

/* Returns the status of the state's check, for which it may wait. */
int states_status(const struct crash_state *);
/* Returns the path of the output of a check that has failed. */
const char *states_log(const struct crash_state *);

/* A change that a power failure has lost. */
struct state_loss {
	enum unsynced_change change;
	const char *path;
	uint64_t written_ns;            /* of data: the time of the earliest lost write */
};
struct state_losses { struct state_loss *loss; size_t count, room; };

/* Creates a new image with state i.  The caller frees the array of its losses. */
struct state_losses states_create(const struct point_states *, size_t i, const char *image);
/* Two losses have one key if both are of data, of names or of modes, and their files have the same pattern. */
uint64_t states_loss_key(struct state_loss);
bool states_has_loss(const struct crash_state *, uint64_t key);

static inline bool state_loss_is_data(struct state_loss loss)
{
	return loss.change == UNSYNCED_WRITE || loss.change == UNSYNCED_TRUNCATE;
}

#endif
