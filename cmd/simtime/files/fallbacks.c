/* fallbacks: see fallbacks.h. */
#include "cmd/simtime/files/fallbacks.h"
#include "cmd/simtime/files/files.h"
#include "cmd/simtime/kit/refusals.h"
#include "lib/format/unsynced/journal.h"

#include <errno.h>
#include <string.h>

/* The start of struct io_uring_params, which older headers lack. */
struct ring_parameters { uint32_t submissions, completions, flags; };

enum { RING_NO_SQARRAY = 1 << 16, EPOLL_RING_ENTRIES = 256 };

/* Node can have libuv built in. */
static bool has_libuv(const struct thread *t)
{
	struct mapping m;

	for (uint64_t at = 0; mapping_after(t->tid, at, &m); at = m.to) {
		const char *name = strrchr(m.name, '/');

		if (name && (!strcmp(name, "/node") || strstr(name, "/libnode.so") || strstr(name, "/libuv.so")))
			return true;
	}
	return false;
}

/* Each event loop of libuv tries a ring that only batches epoll_ctl.  Its ring for files has other parameters. */
static bool is_epoll_ring(const struct thread *t)
{
	struct ring_parameters parameters;

	return t->call.nr == SYS_io_uring_setup && t->call.args[0] == EPOLL_RING_ENTRIES &&
	       tracee_read(t, t->call.args[1], &parameters, sizeof(parameters)) && !(parameters.flags & ~(uint32_t)RING_NO_SQARRAY) &&
	       has_libuv(t);
}

/* The other errors concern the network and the clock.  rseq only speeds up data structures in memory. */
static void record_refusal(const char *text, int error)
{
	const struct thread *t = sched.last;

	if (t && (error == ENOSYS || t->call.nr == SYS_io_submit) && t->call.nr != SYS_rseq && !is_epoll_ring(t))
		journal_note_refusal(text);
}

void fallbacks_begin(void)
{
	refusals_observe(record_refusal);
}
