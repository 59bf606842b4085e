/* confinement: see confinement.h */
#include "cmd/kv-redis/process/confinement.h"
#include "lib/base/err.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/audit.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <linux/sockios.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#if defined(__x86_64__) && defined(__LP64__)
#define ARCHITECTURE AUDIT_ARCH_X86_64
#elif defined(__AARCH64EL__) && defined(__LP64__)
#define ARCHITECTURE AUDIT_ARCH_AARCH64
#endif

[[noreturn]]
static void fail(const char *what, const char *why)
{
	die(EXIT_SYSTEM, "cannot isolate the process: %s: %s", what, why);
}

#if defined(ARCHITECTURE) && defined(SYS_close_range)

enum { INSTRUCTIONS_MAX = 256 };

struct filter {
	struct sock_filter code[INSTRUCTIONS_MAX];
	unsigned short count;
};

/* Allows a call if one argument passes a test.  Only the low 32 bits are tested, and the kernel uses only those. */
struct rule {
	uint32_t call;
	unsigned argument;
	uint16_t test;                  /* BPF_JEQ, BPF_JGT or BPF_JSET */
	uint32_t value;
};

static const uint32_t harmless_calls[] = {
	/* descriptors */
	SYS_write, SYS_writev, SYS_close,
	/* waiting */
	SYS_epoll_create1, SYS_epoll_ctl, SYS_epoll_pwait, SYS_ppoll, SYS_clock_nanosleep, SYS_restart_syscall,
#ifdef SYS_poll
	SYS_epoll_wait, SYS_poll,
#endif
	/* memory; qsort calls sysinfo */
	SYS_brk, SYS_mremap, SYS_munmap, SYS_sysinfo,
	/* the process itself */
	SYS_getpid, SYS_gettid, SYS_rt_sigaction, SYS_rt_sigprocmask, SYS_rt_sigreturn, SYS_exit, SYS_exit_group,
	/* time and random numbers */
	SYS_clock_gettime, SYS_gettimeofday, SYS_setitimer, SYS_getrandom,
};

static void add(struct filter *f, struct sock_filter instruction)
{
	assert(f->count < INSTRUCTIONS_MAX);
	f->code[f->count++] = instruction;
}

static void add_load(struct filter *f, size_t offset)
{
	add(f, (struct sock_filter)BPF_STMT(BPF_LD | BPF_W | BPF_ABS, (uint32_t)offset));
}

/* Adds a test that skips `skipped` instructions if it fails. */
static void add_test(struct filter *f, uint16_t test, uint32_t value, uint8_t skipped)
{
	add(f, (struct sock_filter)BPF_JUMP(BPF_JMP | test | BPF_K, value, 0, skipped));
}

static void add_return(struct filter *f, uint32_t action)
{
	add(f, (struct sock_filter)BPF_STMT(BPF_RET | BPF_K, action));
}

/* Another architecture's calls, such as those of i386 on x86-64, have other numbers. */
static void add_architecture_check(struct filter *f)
{
	add_load(f, offsetof(struct seccomp_data, arch));
	add(f, (struct sock_filter)BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, ARCHITECTURE, 1, 0));
	add_return(f, SECCOMP_RET_KILL_PROCESS);
}

static void add_harmless_calls(struct filter *f)
{
	add_load(f, offsetof(struct seccomp_data, nr));
	for (size_t i = 0; i < sizeof(harmless_calls) / sizeof(*harmless_calls); i++) {
		add_test(f, BPF_JEQ, harmless_calls[i], 1);
		add_return(f, SECCOMP_RET_ALLOW);
	}
}

/* Adds the start of a rule.  A call that does not match also skips the next `skipped` instructions. */
static void add_match(struct filter *f, const struct rule *r, uint8_t skipped)
{
	add_load(f, offsetof(struct seccomp_data, nr));
	add_test(f, BPF_JEQ, r->call, skipped + 2);
	add_load(f, offsetof(struct seccomp_data, args) + r->argument * sizeof(uint64_t));
	add_test(f, r->test, r->value, skipped);
}

static void add_restricted_calls(struct filter *f)
{
	const struct rule rules[] = {
		/* The standard descriptors may be the operator's terminal, or a log that other processes share. */
		{ SYS_accept4, 0, BPF_JGT, STDERR_FILENO },
		{ SYS_shutdown, 0, BPF_JGT, STDERR_FILENO },
		{ SYS_read, 0, BPF_JGT, STDERR_FILENO },
		{ SYS_pread64, 0, BPF_JGT, STDERR_FILENO },
		{ SYS_recvfrom, 0, BPF_JGT, STDERR_FILENO },
		{ SYS_recvmsg, 0, BPF_JGT, STDERR_FILENO },
		{ SYS_mmap, 3, BPF_JSET, MAP_ANONYMOUS },
		{ SYS_madvise, 2, BPF_JEQ, MADV_DONTNEED },
		{ SYS_ioctl, 1, BPF_JEQ, SIOCOUTQ },
		/* send, which has no address */
		{ SYS_sendto, 5, BPF_JEQ, 0 },
		/* raise */
		{ SYS_tgkill, 0, BPF_JEQ, (uint32_t)getpid() },
#ifndef __GLIBC__
		/* musl's raise, and its malloc once brk has failed */
		{ SYS_tkill, 0, BPF_JEQ, (uint32_t)getpid() },
		{ SYS_mprotect, 2, BPF_JEQ, PROT_READ | PROT_WRITE },
#endif
	};

	for (size_t i = 0; i < sizeof(rules) / sizeof(*rules); i++) {
		add_match(f, &rules[i], 1);
		add_return(f, SECCOMP_RET_ALLOW);
	}
}

/* Adds a rule that also requires the value of a second argument. */
static void add_double_rule(struct filter *f, const struct rule *r, unsigned argument, uint32_t value)
{
	add_match(f, r, 3);
	add_load(f, offsetof(struct seccomp_data, args) + argument * sizeof(uint64_t));
	add_test(f, BPF_JEQ, value, 1);
	add_return(f, SECCOMP_RET_ALLOW);
}

void confinement_close_inherited(void)
{
	if (syscall(SYS_close_range, STDERR_FILENO + 1, ~0U, 0))
		fail("close_range", strerror(errno));
}

void confinement_enter(void)
{
	struct filter f = { .count = 0 };
	struct sock_fprog program = { .filter = f.code };

	add_architecture_check(&f);
	add_harmless_calls(&f);
	add_restricted_calls(&f);
	/* The server raises its own limit of open files, and sizes the send buffers of its Unix sockets. */
	add_double_rule(&f, &(struct rule){ SYS_prlimit64, 0, BPF_JEQ, 0 }, 1, RLIMIT_NOFILE);
	add_double_rule(&f, &(struct rule){ SYS_setsockopt, 0, BPF_JGT, STDERR_FILENO }, 2, SO_SNDBUF);
	add_return(&f, SECCOMP_RET_ERRNO | EPERM);
	program.len = f.count;
	/* In Debian 12, the @system-service of systemd allows prctl but not the system call seccomp. */
	if (prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) || prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program, 0, 0))
		fail("seccomp", strerror(errno));
	/* An emulator may accept the filter and ignore it. */
	if (open("/", O_PATH | O_CLOEXEC) >= 0)
		fail("seccomp", "the filter has no effect");
}

#else

void confinement_close_inherited(void)
{
	confinement_enter();
}

void confinement_enter(void)
{
	fail("seccomp", "the filter needs x86-64 or arm64, and Linux 5.9 or later");
}

#endif
