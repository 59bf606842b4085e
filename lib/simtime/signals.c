/* signals: who takes one that was sent, and what it says of its sender. */
#include "lib/simtime/inside.h"

#include <errno.h>
#include <unistd.h>

#define BIT(signal) (UINT64_C(1) << ((signal) - 1))
/* What does nothing where there is no handler. */
#define IGNORED (BIT(SIGCHLD) | BIT(SIGURG) | BIT(SIGWINCH) | BIT(SIGCONT))
#define STOPS (BIT(SIGTSTP) | BIT(SIGTTIN) | BIT(SIGTTOU))

struct signals { uint64_t own, shared, blocked, ignored, caught; };

static bool signals_of(const struct thread *t, struct signals *s)
{
	char text[4096];

	kernel_text(text, sizeof(text), KERNEL_PATH("/proc/%d/status", t->tid));
	*s = (struct signals){ kernel_number(text, "SigPnd:", 16), kernel_number(text, "ShdPnd:", 16),
			       kernel_number(text, "SigBlk:", 16), kernel_number(text, "SigIgn:", 16),
			       kernel_number(text, "SigCgt:", 16) };
	return *text != '\0';
}

/* One of these signals that it takes, and that does something. */
static bool takes(const struct thread *t, const struct signals *s, uint64_t pending)
{
	uint64_t blocked = t->wait.mask ? *t->wait.mask : s->blocked;

	if (t->wait.kind == WAIT_SIGNAL && pending & t->wait.set)
		return true;
	return (pending & ~blocked & (s->caught | ~(s->ignored | IGNORED))) != 0;
}

bool signals_there(const struct thread *t)
{
	struct signals s;

	return signals_of(t, &s) && takes(t, &s, s.own | s.shared);
}

/* The first that may take what was sent to the process does. */
static void look_at(const struct process *p)
{
	bool taken = false;

	for (struct thread *t = sim.threads; t; t = t->next) {
		struct signals s;

		if (t->process != p || t->wait.kind == WAIT_END || t->wait.kind == WAIT_STOPPED || !signals_of(t, &s))
			continue;
		if (!takes(t, &s, s.own | (taken ? 0 : s.shared)))
			continue;
		taken = taken || takes(t, &s, s.shared);
		if (t->wait.kind != WAIT_NONE && t->wait.kind != WAIT_VFORK && !t->wait.ready)
			wait_interrupt(t);
	}
}

void signals_look(const struct process *p)
{
	for (const struct process *q = sim.processes; q; q = q->next)
		if (!q->ended && (!p || p == q))
			look_at(q);
}

/* --- From outside --- */

static volatile sig_atomic_t came;

/* A terminal, timeout(1) and netfault send to all in our group: it is the same signal then, as the first is still there. */
static void pass_on(int signal)
{
	int saved = errno;

	if (sim.root && !sim.root->ended)
		kill(sim.root->pid, signal);
	came = 1;
	errno = saved;
}

void signals_open(void)
{
	static const int passed[] = { SIGHUP, SIGINT, SIGQUIT, SIGUSR1, SIGUSR2, SIGTERM };
	struct sigaction before, pass = { .sa_handler = pass_on };

	for (size_t i = 0; i < sizeof(passed) / sizeof(*passed); i++)
		if (!sigaction(passed[i], NULL, &before) && before.sa_handler != SIG_IGN)
			sigaction(passed[i], &pass, NULL);
}

/* When they come is up to whoever sends them.  Under netfault it is the end, which is no part of the run: time passes freely. */
bool signals_arrived(void)
{
	static sig_atomic_t looked;
	bool did = came;

	/* A terminal sends to the program alone. */
	if (sim.unrepeatable && looked != sim.ticks)
		signals_look(NULL);
	looked = sim.ticks;
	came = 0;
	if (did) {
		sim.unrepeatable = true;
		sim.control = -1;
		sim.until_ns = NEVER;
		/* One that has stopped itself is to hear of it, too. */
		process_continue(sim.root);
		signals_look(NULL);
	}
	return did;
}

/* --- What it says of its sender --- */

static const struct process *child_with_news(const struct process *parent)
{
	const struct process *p = sim.processes;

	while (p && (p->parent != parent || !p->news))
		p = p->next;
	return p;
}

/* The sender's id; and of a child not what it cost, but whether it was stopped, as we have sent that ourselves. */
static void translate(const struct process *p, siginfo_t *info)
{
	const struct process *child = info->si_signo == SIGCHLD && info->si_pid == getpid() ? child_with_news(p) : NULL;

	if ((info->si_code > 0 && info->si_signo != SIGCHLD) || info->si_code == SI_TIMER)
		return;
	info->si_pid = child ? child->id : id_of(info->si_pid);
	if (child) {
		info->si_code = child->news == SIGCONT ? CLD_CONTINUED : CLD_STOPPED;
		info->si_status = child->news;
	}
	if (info->si_signo == SIGCHLD)
		info->si_utime = info->si_stime = 0;
}

/* It is about to be killed. */
static void abandon_all(const struct process *p)
{
	for (const struct thread *t = sim.threads; t; t = t->next)
		if (t->process == p)
			futex_abandon(t);
}

void signal_arrives(struct thread *t, int signal)
{
	struct signals s;
	siginfo_t info;

	t->signal = signal;
	if (ptrace(PTRACE_GETSIGINFO, t->tid, NULL, &info))
		return;
	if (machine_is_foreign(&info))
		calls_refuse(t);
	translate(t->process, &info);
	ptrace(PTRACE_SETSIGINFO, t->tid, NULL, &info);
	if (BIT(signal) & IGNORED || !signals_of(t, &s) || (s.caught | s.ignored) & BIT(signal))
		return;
	if (signal == SIGSTOP || BIT(signal) & STOPS) {
		t->signal = 0;
		process_stop(t->process, signal);
		return;
	}
	/* It is deadly, for all of its threads. */
	abandon_all(t->process);
	tracee_go(t);
	tracee_end(t->process);
}

/* --- Calls that send --- */

static bool stops(const struct process *p, int signal)
{
	struct signals s = { 0 };

	for (const struct thread *t = sim.threads; t; t = t->next)
		if (t->process == p && signals_of(t, &s))
			break;
	return signal == SIGSTOP || (BIT(signal) & STOPS & ~(s.blocked | s.caught | s.ignored));
}

/* Makes the call, which sends to this process; `at` is the signal's place in it. */
static long send_to(struct thread *t, struct process *p, struct call c, int at)
{
	int signal = (int)c.a[at];
	bool stop = signal > 0 && signal <= 64 && stops(p, signal);
	long result;

	if (signal == SIGKILL)
		abandon_all(p);
	if (stop)
		c.a[at] = 0;
	result = call_make_other(t, c);
	if (result || p->ended)
		return result;
	if (stop)
		process_stop(p, signal);
	else if (signal == SIGCONT)
		process_continue(p);
	if (signal == SIGKILL)
		tracee_end(p);          /* it is gone when the call is over */
	else if (signal && !stop)
		signals_look(p);
	return 0;
}

/* To a group, or (-1) to all but the caller: to those of the run alone.  The caller is the last. */
static long send_to_many(struct thread *t, int id)
{
	int group = id ? -id : t->process->group;
	long result = -ESRCH;

	for (int own = 0; own < 2; own++)
		for (struct process *p = sim.processes, *next; p; p = next) {
			struct call c = t->call;

			next = p->next;
			if (p->ended || (p == t->process) != own || (id == -1 ? own : p->group != group))
				continue;
			c.a[0] = (uint64_t)p->pid;
			result = send_to(t, p, c, 1);
		}
	return result;
}

static void on_kill(struct thread *t)
{
	struct call c = t->call;
	bool to_thread = c.nr == SYS_tgkill || c.nr == SYS_rt_tgsigqueueinfo;
	int id = (int)c.a[0], at = to_thread ? 2 : 1;
	struct process *p;

	if (c.nr == SYS_kill && id <= 0) {
		call_answer(t, send_to_many(t, id));
		return;
	}
	if (c.nr == SYS_pidfd_send_signal) {
		p = process_of_pidfd(t, id);
	} else {
		const struct thread *to = thread_find(tid_of(to_thread ? (int)c.a[1] : id));

		p = to ? to->process : process_of(t, id);
		c.a[0] = (uint64_t)(int64_t)tid_of(id);
	}
	if (to_thread)
		c.a[1] = (uint64_t)(int64_t)tid_of((int)c.a[1]);
	call_answer(t, p ? send_to(t, p, c, at) : call_make_other(t, c));
}

/* --- Calls that wait --- */

/* Until a signal comes that the mask lets through: the kernel sets it, and gives it back. */
static void on_sigsuspend(struct thread *t)
{
	t->wait.set = 0;
	if (tracee_get(t, t->call.a[0], &t->wait.masked, sizeof(t->wait.masked)))
		t->wait.mask = &t->wait.masked;
	wait_begin(t, WAIT_SIGNAL, NEVER);
	signals_look(t->process);
}

static void on_sigtimedwait(struct thread *t)
{
	uint64_t ns = t->call.a[2] ? clock_get_timespec(t, t->call.a[2]) : NEVER, set = 0;
	struct signals s;
	siginfo_t info;

	tracee_get(t, t->call.a[0], &set, sizeof(set));
	if (signals_of(t, &s) && (s.own | s.shared) & set) {
		if (call_make(t, &t->call) > 0 && t->call.a[1] && tracee_get(t, t->call.a[1], &info, sizeof(info))) {
			translate(t->process, &info);
			tracee_put(t, t->call.a[1], &info, sizeof(info));
		}
		return;
	}
	t->wait.set = set;
	wait_begin(t, WAIT_SIGNAL, clock_after(ns));
}

static void on_pause(struct thread *t)
{
	wait_begin(t, WAIT_TIME, NEVER);
}

const struct handler signal_calls[] = {
	{ SYS_kill, on_kill }, { SYS_tkill, on_kill }, { SYS_tgkill, on_kill }, { SYS_rt_sigqueueinfo, on_kill },
	{ SYS_rt_tgsigqueueinfo, on_kill }, { SYS_pidfd_send_signal, on_kill },
	{ SYS_rt_sigsuspend, on_sigsuspend }, { SYS_rt_sigtimedwait, on_sigtimedwait },
#ifdef __x86_64__
	{ SYS_pause, on_pause },
#endif
	{ 0, NULL },
};
