/* random: seeded random bytes, and calls that would reveal the real machine. */
#include "lib/simtime/linux.h"
#include "lib/simtime/signals.h"
#include "lib/base/clock.h"
#include "lib/base/err.h"
#include "lib/core/kit/splitmix.h"

#include <errno.h>
#include <sched.h>
#include <sys/prctl.h>
#include <sys/random.h>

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
		if (!tracee_store(t, at + done, some, part))
			return done ? (long)done : -EFAULT;
	}
	return (long)n;
}

static void on_getrandom(struct thread *t)
{
	/* The larger values have an unknown flag, or both GRND_INSECURE and GRND_RANDOM. */
	if ((uint32_t)t->call.a[2] <= (GRND_INSECURE | GRND_NONBLOCK))
		call_answer(t, random_fill(t, t->call.a[0], t->call.a[1]));
}

static bool names_thread(const struct thread *t)
{
	const int id = (int)t->call.a[0];

	return id >= 0 && tid_of(id) != INT32_MAX;
}

/* The program sees one processor, so that its threads do not spin while they wait for each other. */
static void on_getaffinity(struct thread *t)
{
	const uint64_t mask = 1;

	if (!(uint32_t)t->call.a[1] || t->call.a[1] % sizeof(mask))
		call_answer(t, -EINVAL);
	else if (!names_thread(t))
		call_answer(t, -ESRCH);
	else
		call_reply(t, t->call.a[2], &mask, sizeof(mask), sizeof(mask));
}

/* The program keeps its one processor. */
static void on_setaffinity(struct thread *t)
{
	cpu_set_t set = { 0 };

	if (!tracee_get(t, t->call.a[2], &set, earlier((uint32_t)t->call.a[1], sizeof(set))))
		call_answer(t, -EFAULT);
	else if (!names_thread(t))
		call_answer(t, -ESRCH);
	else
		call_answer(t, CPU_COUNT(&set) ? 0 : -EINVAL);
}

static void on_getcpu(struct thread *t)
{
	call_answer(t, 0);
	for (int i = 0; i < 2; i++)
		call_reply(t, t->call.a[i], &(int){ 0 }, t->call.a[i] ? sizeof(int) : 0, machine_result(&t->machine));
}

/* The kernel would restart a wait on the real clock. */
static void on_restart(struct thread *t)
{
	call_answer(t, -EINTR);
}

void call_missing(struct thread *t)
{
	call_answer(t, -ENOSYS);
}

/* PR_SET_DUMPABLE is ignored, because it could hide the memory from a tracer that is not root. */
static void on_prctl(struct thread *t)
{
	if ((int)t->call.a[0] == PR_SET_PDEATHSIG)
		signals_expect_at_exits();
	if ((int)t->call.a[0] == PR_SET_DUMPABLE && t->call.a[1] <= 1)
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

/* The result has real timestamps or inode numbers.  Hardly any program needs these calls. */
static void on_real(struct thread *t)
{
	run_unrepeatable("it makes system call %ld, whose result comes from the real machine", t->call.nr);
}

enum { FUTEX2_WAITV = 449, FUTEX2_WAKE = 454, FUTEX2_WAIT, FUTEX2_REQUEUE };       /* older headers lack these calls */

/* Many kernels are built without the missing calls, or deny them, so programs have a fallback. */
const struct handler random_calls[] = {
	{ SYS_getrandom, on_getrandom }, { SYS_sched_getaffinity, on_getaffinity }, { SYS_getcpu, on_getcpu },
	{ SYS_sched_setaffinity, on_setaffinity }, { SYS_restart_syscall, on_restart }, { SYS_prctl, on_prctl },
	{ SYS_ptrace, on_ptrace }, { SYS_syslog, on_real }, { SYS_bpf, on_real }, { SYS_getdents, on_real },
	{ SYS_rseq, call_missing }, { SYS_io_uring_setup, call_missing }, { SYS_io_setup, call_missing },
	{ SYS_perf_event_open, call_missing }, { SYS_userfaultfd, call_missing }, { SYS_fanotify_init, call_missing },
	{ FUTEX2_WAITV, call_missing }, { FUTEX2_WAKE, call_missing }, { FUTEX2_WAIT, call_missing },
	{ FUTEX2_REQUEUE, call_missing }, { SYS_vmsplice, call_missing }, { SYS_preadv2, call_missing },
	{ 0, NULL },
};
