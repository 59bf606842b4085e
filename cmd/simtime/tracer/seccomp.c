/*
 * seccomp: builds the filters that trap system calls.  All other calls go straight to the kernel.
 *
 * File lookups give the same results in each run until the program changes a file, creates a child, pipe or socket, or
 * learns its id.  A second filter traps them only from then on, so that a program starts without a stop at each lookup.
 */
#include "cmd/simtime/kit/config.h"
#include "cmd/simtime/tracer/page.h"
#include "lib/base/err.h"

#include <errno.h>
#include <limits.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <unistd.h>

/* The instructions of a filter.  A jump skips `yes` or `no` instructions. */
#define LOAD(offset) ((struct sock_filter)BPF_STMT(BPF_LD | BPF_W | BPF_ABS, (uint32_t)(offset)))
#define LOAD_FIELD(field) LOAD(offsetof(struct seccomp_data, field))
#define JUMP_IF(test, value, yes, no) ((struct sock_filter)BPF_JUMP(BPF_JMP | (test) | BPF_K, value, yes, no))
#define RETURN(action) ((struct sock_filter)BPF_STMT(BPF_RET | BPF_K, action))

enum mode { MODE_PLAIN = 1, MODE_JOURNAL = 2, MODE_REALTIME = 4, MODE_ANY = 7 };
enum test { HAS_BITS, AT_MOST, ABOVE };

/* In some modes, a call is trapped only if the low half of an argument passes a test. */
static const struct seccomp_rule {
	uint32_t nr;
	int argument;
	enum test test;
	uint32_t value;
	unsigned modes;
} rules[] = {
	{ SYS_mmap, 2, HAS_BITS, PROT_EXEC, MODE_PLAIN },
	{ SYS_mmap, 3, HAS_BITS, MAP_SHARED, MODE_REALTIME },
	{ SYS_mprotect, 2, HAS_BITS, PROT_WRITE, MODE_JOURNAL | MODE_REALTIME },
	{ SYS_open, 1, HAS_BITS, OPEN_CHANGES, MODE_ANY },
	{ SYS_openat, 2, HAS_BITS, OPEN_CHANGES, MODE_ANY },
	/* In real time, the journal skips writes to stdout and stderr. */
	{ SYS_write, 0, ABOVE, STDERR_FILENO, MODE_REALTIME },
	{ SYS_writev, 0, ABOVE, STDERR_FILENO, MODE_REALTIME },
	{ SYS_fstat, 0, AT_MOST, STDERR_FILENO, MODE_PLAIN | MODE_JOURNAL },
	{ SYS_newfstatat, 0, AT_MOST, STDERR_FILENO, MODE_PLAIN | MODE_JOURNAL },
	{ SYS_statx, 0, AT_MOST, STDERR_FILENO, MODE_PLAIN | MODE_JOURNAL },
	/* All requests that involve ids are above TCGETS, which programs try on every file. */
	{ SYS_ioctl, 1, ABOVE, TCGETS, MODE_ANY },
};

static enum trap traps[SYSCALLS_MAX];
static bool traps_lookups;

void seccomp_set_trap(long nr, enum trap trap)
{
	traps[nr] = trap;
}

static const struct seccomp_rule *find_rule(uint32_t nr)
{
	enum mode mode = MODE_PLAIN;

	if (sim.realtime)
		mode = MODE_REALTIME;
	else if (sim.journal || sim.stalls)     /* both need every mmap */
		mode = MODE_JOURNAL;
	for (size_t i = 0; i < sizeof(rules) / sizeof(*rules); i++)
		if (rules[i].nr == nr && rules[i].modes & mode)
			return &rules[i];
	return nullptr;
}

/* --- Pieces of a filter.  Each starts with the call's number in the accumulator. --- */

static void add(struct sock_fprog *program, struct sock_filter code)
{
	program->filter[program->len++] = code;
}

/* BPF jumps are short, so each call has its own comparison and its own return.  The fast path's own calls pass. */
static void add_trap(struct sock_fprog *program, uint32_t nr)
{
	const size_t address = offsetof(struct seccomp_data, instruction_pointer);
	const uint32_t fast_path = fast_path_call_site(nr);

	if (fast_path) {
		add(program, JUMP_IF(BPF_JEQ, nr, 0, 6));
		add(program, LOAD(address + sizeof(uint32_t)));
		add(program, JUMP_IF(BPF_JEQ, 0, 0, 3));
		add(program, LOAD(address));
		add(program, JUMP_IF(BPF_JEQ, fast_path, 0, 1));
		add(program, RETURN(SECCOMP_RET_ALLOW));
	} else {
		add(program, JUMP_IF(BPF_JEQ, nr, 0, 1));
	}
	add(program, RETURN(SECCOMP_RET_TRACE));
}

static void add_rule(struct sock_fprog *program, const struct seccomp_rule *rule)
{
	add(program, JUMP_IF(BPF_JEQ, rule->nr, 0, 4));
	add(program, LOAD(offsetof(struct seccomp_data, args) + (size_t)rule->argument * sizeof(uint64_t)));
	switch (rule->test) {
	case HAS_BITS:
		add(program, JUMP_IF(BPF_JSET, rule->value, 0, 1));
		break;
	case AT_MOST:
		add(program, JUMP_IF(BPF_JGT, rule->value, 1, 0));
		break;
	case ABOVE:
		add(program, JUMP_IF(BPF_JGT, rule->value, 0, 1));
		break;
	}
	add(program, RETURN(SECCOMP_RET_TRACE));
	add(program, RETURN(SECCOMP_RET_ALLOW));
}

/*
 * A poll with a timeout of 0 is trapped only so that a busy loop lets time pass.  Go's scheduler makes one before
 * each wait.  It reads the clock anyway, so these polls go straight to the kernel.
 */
static void allow_go_polls(struct sock_fprog *program)
{
	add(program, JUMP_IF(BPF_JEQ, SYS_epoll_pwait, 0, 6));
	add(program, LOAD_FIELD(args[2]));
	add(program, JUMP_IF(BPF_JEQ, GO_EVENTS, 0, 3));
	add(program, LOAD_FIELD(args[3]));
	add(program, JUMP_IF(BPF_JEQ, 0, 0, 1));
	add(program, RETURN(SECCOMP_RET_ALLOW));
	add(program, RETURN(SECCOMP_RET_TRACE));
}

/* A call of another ABI has other numbers.  It raises SIGSYS: see is_foreign_syscall. */
static void load_native_number(struct sock_fprog *program)
{
	add(program, LOAD_FIELD(arch));
	add(program, JUMP_IF(BPF_JEQ, NATIVE_AUDIT_ARCH, 0, 3));
	add(program, LOAD_FIELD(nr));
	add(program, JUMP_IF(BPF_JGE, X32_SYSCALL_BIT, 0, 2));
	add(program, JUMP_IF(BPF_JGE, 2 * X32_SYSCALL_BIT, 1, 0));
	add(program, RETURN(SECCOMP_RET_TRAP));
}

/* --- The two filters --- */

void seccomp_install(void)
{
	struct sock_filter code[2 * SYSCALLS_MAX + 32];
	struct sock_fprog program = { .filter = code };

	load_native_number(&program);
	if (sim.host)
		allow_go_polls(&program);
	for (uint32_t nr = 0; nr < SYSCALLS_MAX; nr++) {
		const struct seccomp_rule *rule = find_rule(nr);

		if (rule)
			add_rule(&program, rule);
		else if (traps[nr] == TRAP_ALWAYS)
			add_trap(&program, nr);
	}
	add(&program, RETURN(SECCOMP_RET_ALLOW));
	if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) || prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program))
		die(EXIT_SYSTEM, "cannot filter system calls: %s", strerror(errno));
}

/* The thread installs this filter.  The filter borrows the top of its stack, which is sure to be mapped. */
void seccomp_trap_lookups(struct thread *t)
{
	struct filter { struct sock_fprog program; struct sock_filter code[64]; } filter = { .program.len = 0 }, saved;
	const uint64_t at = registers_stack_pointer(&t->regs);

	if (traps_lookups || !tracee_read(t, at, &saved, sizeof(saved)))
		return;
	traps_lookups = true;
	filter.program.filter = filter.code;
	add(&filter.program, LOAD_FIELD(nr));
	for (uint32_t nr = 0; nr < SYSCALLS_MAX; nr++)
		if (traps[nr] == TRAP_LOOKUP)
			add_trap(&filter.program, nr);
	add(&filter.program, RETURN(SECCOMP_RET_ALLOW));
	filter.program.filter = (void *)(uintptr_t)(at + offsetof(struct filter, code));
	tracee_poke(t, at, &filter, sizeof(filter));
	inject_syscall(t, (struct call){ SYS_seccomp, { SECCOMP_SET_MODE_FILTER, SECCOMP_FILTER_FLAG_TSYNC, at } });
	tracee_poke(t, at, &saved, sizeof(saved));
}

void refuse_foreign_syscall(const struct thread *t)
{
	char program[PATH_MAX];

	procfs_readlink(program, sizeof(program), PROCFS_PATH("/proc/%d/exe", t->process->pid));
	die(EXIT_SYSTEM, "'%s' calls the kernel as 32-bit programs do, which virtual time does not have: "
	    "build it for 64 bits", program);
}
