/* random: seeded random bytes, and calls that would reveal the real machine. */
#include "lib/simtime/inside.h"
#include "lib/base/err.h"
#include "lib/core/kit/splitmix.h"

#include <errno.h>
#include <sys/prctl.h>

uint64_t random_draw(void)
{
	return splitmix_next(&sim.draws);
}

long random_fill(struct thread *t, uint64_t at, size_t n)
{
	uint64_t some[512];

	for (size_t done = 0, part; done < n; done += part) {
		part = n - done < sizeof(some) ? n - done : sizeof(some);
		for (size_t i = 0; i < (part + 7) / 8; i++)
			some[i] = random_draw();
		if (!tracee_put(t, at + done, some, part))
			return done ? (long)done : -EFAULT;
	}
	return (long)n;
}

static void on_getrandom(struct thread *t)
{
	call_answer(t, random_fill(t, t->call.a[0], t->call.a[1]));
}

/* The program sees one processor, so that its threads do not spin while they wait for each other. */
static void on_getaffinity(struct thread *t)
{
	const uint64_t mask = 1;
	bool written = t->call.a[1] >= sizeof(mask) && tracee_put(t, t->call.a[2], &mask, sizeof(mask));

	call_answer(t, written ? (long)sizeof(mask) : -EINVAL);
}

static void on_getcpu(struct thread *t)
{
	const uint32_t zero = 0;

	for (int i = 0; i < 2; i++)
		if (t->call.a[i])
			tracee_put(t, t->call.a[i], &zero, sizeof(zero));
	call_answer(t, 0);
}

static void on_nothing(struct thread *t)
{
	call_answer(t, 0);
}

void call_missing(struct thread *t)
{
	call_answer(t, -ENOSYS);
}

/* PR_SET_DUMPABLE is ignored, because it could hide the memory from a tracer that is not root. */
static void on_prctl(struct thread *t)
{
	if (t->call.a[0] == PR_SET_DUMPABLE)
		call_answer(t, 0);
}

/* The kernel refuses, as a thread can have only one tracer.  gdb does not explain that; a nested simtime does. */
static void on_ptrace(struct thread *t)
{
	static bool told;

	if (!told && t->call.a[0] != PTRACE_SEIZE)
		warn("a program of the run is to trace another one, which cannot be had in virtual time: see --until");
	told = true;
}

/* The kernel would restart a wait on the real clock. */
static void on_restart(struct thread *t)
{
	call_answer(t, -EINTR);
}

const struct handler random_calls[] = {
	{ SYS_getrandom, on_getrandom }, { SYS_sched_getaffinity, on_getaffinity }, { SYS_sched_setaffinity, on_nothing },
	{ SYS_getcpu, on_getcpu }, { SYS_prctl, on_prctl }, { SYS_rseq, call_missing },
	{ SYS_io_uring_setup, call_missing }, { SYS_restart_syscall, on_restart }, { SYS_ptrace, on_ptrace },
	{ 0, NULL },
};
