/* machine: the calls that would reveal the real machine: its random numbers, processors and memory. */
#include "cmd/simtime/kit/config.h"
#include "cmd/simtime/kit/rng.h"
#include "cmd/simtime/kit/unrepeatable.h"
#include "cmd/simtime/process/handlers.h"
#include "cmd/simtime/process/process.h"
#include "lib/base/err.h"
#include "lib/base/os/simulated.h"

#include <errno.h>
#include <sched.h>
#include <sys/param.h>
#include <sys/prctl.h>
#include <sys/random.h>
#include <sys/sysinfo.h>

long random_fill(struct thread *t, uint64_t at, size_t n)
{
	uint64_t some[512];

	for (size_t done = 0, part; done < n; done += part) {
		part = MIN(n - done, sizeof(some));
		for (size_t i = 0; i < (part + 7) / 8; i++)
			some[i] = rng_u64();
		if (!tracee_write(t, at + done, some, part))
			return done ? (long)done : -EFAULT;
	}
	return (long)n;
}

void sys_getrandom(struct thread *t)
{
	/* The larger values have an unknown flag, or both GRND_INSECURE and GRND_RANDOM. */
	if ((uint32_t)t->call.args[2] <= (GRND_INSECURE | GRND_NONBLOCK))
		call_return(t, random_fill(t, t->call.args[0], t->call.args[1]));
}

static bool names_thread(const struct thread *t)
{
	const int id = (int)t->call.args[0];

	return id >= 0 && tid_of(id) != NO_SUCH_TID;
}

/* The program sees one processor, so that its threads do not spin while they wait for each other. */
void sys_sched_getaffinity(struct thread *t)
{
	const uint64_t mask = 1;

	if (!(uint32_t)t->call.args[1] || t->call.args[1] % sizeof(mask))
		call_return(t, -EINVAL);
	else if (!names_thread(t))
		call_return(t, -ESRCH);
	else
		call_copy_out(t, t->call.args[2], &mask, sizeof(mask), sizeof(mask));
}

/* The program keeps its one processor. */
void sys_sched_setaffinity(struct thread *t)
{
	cpu_set_t set = {};

	if (!tracee_read(t, t->call.args[2], &set, MIN((uint32_t)t->call.args[1], sizeof(set))))
		call_return(t, -EFAULT);
	else if (!names_thread(t))
		call_return(t, -ESRCH);
	else
		call_return(t, CPU_COUNT(&set) ? 0 : -EINVAL);
}

void sys_getcpu(struct thread *t)
{
	call_return(t, 0);
	for (int i = 0; i < 2; i++)
		call_copy_optional(t, t->call.args[i], &(int){ 0 }, sizeof(int), registers_result(&t->regs));
}

void sys_sysinfo(struct thread *t)
{
	struct sysinfo info;

	count_clock_read(t);
	memset(&info, 0, sizeof(info));         /* the padding too */
	info.uptime = (long)((BOOT_NS + sched.now_ns) / SECOND_NS);
	info.totalram = MEMORY_BYTES;
	info.freeram = MEMORY_BYTES / 2;
	info.procs = (unsigned short)tasks_count_threads();
	info.mem_unit = 1;
	call_copy_out(t, t->call.args[0], &info, sizeof(info), 0);
}

/* The kernel would restart a wait on the real clock. */
void sys_restart_syscall(struct thread *t)
{
	call_return(t, -EINTR);
}

/* glibc tries rseq at the start of each program, so only a second attempt is the program's own. */
void sys_rseq(struct thread *t)
{
	if (t->process->tried_rseq)
		call_refuse(t, "rseq", ENOSYS);
	else
		call_return(t, -ENOSYS);
	t->process->tried_rseq = true;
}

/* PR_SET_DUMPABLE is ignored, because it could hide the memory from a tracer that is not root. */
void sys_prctl(struct thread *t)
{
	if ((int)t->call.args[0] == PR_SET_PDEATHSIG)
		signals_expect_at_exits();
	if ((int)t->call.args[0] == PR_SIMULATED)
		call_return(t, 0);
	if ((int)t->call.args[0] == PR_SET_DUMPABLE && t->call.args[1] <= 1)
		call_return(t, 0);
}

/* The kernel refuses, as a thread can have only one tracer.  gdb does not explain that; a nested simtime does. */
void sys_ptrace(struct thread *t)
{
	static bool warned;

	if (!warned && t->call.args[0] != PTRACE_SEIZE)
		warn("a program of the run is to trace another one, which cannot be had in virtual time: see --until");
	warned = true;
}

/* The result has real timestamps or inode numbers.  Hardly any program needs these calls. */
void sys_unrepeatable(struct thread *t)
{
	mark_unrepeatable("it makes system call %ld, whose result comes from the real machine", t->call.nr);
}
