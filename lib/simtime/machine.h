/*
 * machine: the registers of a thread at a system call, on x86-64 and arm64.
 */
#ifndef SIMTIME_MACHINE_H
#define SIMTIME_MACHINE_H

#include <elf.h>
#include <linux/audit.h>
#include <signal.h>
#include <stdbool.h>
#include <stdint.h>
#include <string.h>
#include <sys/ptrace.h>
#include <sys/uio.h>
#include <sys/user.h>

struct call { long nr; uint64_t a[6]; };        /* nr -1: none */

#define MACHINE_X32 UINT32_C(0x40000000)        /* set in x32's call numbers */

struct machine {
	struct user_regs_struct r;
	long nr;                /* arm64 keeps the call number in another register set */
};

static inline bool machine_regset(enum __ptrace_request request, int tid, uintptr_t set, void *at, size_t bytes)
{
	struct iovec io = { .iov_base = at, .iov_len = bytes };

	return !ptrace(request, tid, set, &io);
}

#if defined(__x86_64__)

#define MACHINE_AUDIT AUDIT_ARCH_X86_64

static inline bool machine_read(int tid, struct machine *m)
{
	return machine_regset(PTRACE_GETREGSET, tid, NT_PRSTATUS, &m->r, sizeof(m->r));
}

static inline bool machine_write(int tid, struct machine *m)
{
	return machine_regset(PTRACE_SETREGSET, tid, NT_PRSTATUS, &m->r, sizeof(m->r));
}

static inline struct call machine_call(const struct machine *m)
{
	return (struct call){ (long)m->r.orig_rax, { m->r.rdi, m->r.rsi, m->r.rdx, m->r.r10, m->r.r8, m->r.r9 } };
}

static inline void machine_set_arguments(struct machine *m, const struct call *c)
{
	m->r.rdi = c->a[0];
	m->r.rsi = c->a[1];
	m->r.rdx = c->a[2];
	m->r.r10 = c->a[3];
	m->r.r8 = c->a[4];
	m->r.r9 = c->a[5];
}

static inline void machine_set_number(struct machine *m, long nr)
{
	m->r.orig_rax = (uint64_t)nr;
}

static inline long machine_result(const struct machine *m)
{
	return (long)m->r.rax;
}

static inline void machine_set_result(struct machine *m, long result)
{
	m->r.rax = (uint64_t)result;
}

/* After a call: rewinds the thread to the call instruction, so that it makes call `c` next. */
static inline void machine_repeat(struct machine *m, const struct call *c)
{
	machine_set_arguments(m, c);
	m->r.rax = (uint64_t)c->nr;
	m->r.orig_rax = UINT64_MAX;
	m->r.rip -= 2;
}

static inline uint64_t machine_stack(const struct machine *m)
{
	return m->r.rsp;
}

/* Returns the address of the next instruction. */
static inline uint64_t machine_at(const struct machine *m)
{
	return m->r.rip;
}

#elif defined(__aarch64__)

#ifndef NT_ARM_SYSTEM_CALL
#define NT_ARM_SYSTEM_CALL 0x404
#endif
#define MACHINE_AUDIT AUDIT_ARCH_AARCH64

/* The handlers of calls that arm64 lacks, such as alarm, are unused. */
#pragma GCC diagnostic ignored "-Wunused-function"

static inline bool machine_read(int tid, struct machine *m)
{
	int nr = -1;

	if (!machine_regset(PTRACE_GETREGSET, tid, NT_PRSTATUS, &m->r, sizeof(m->r)) ||
	    !machine_regset(PTRACE_GETREGSET, tid, NT_ARM_SYSTEM_CALL, &nr, sizeof(nr)))
		return false;
	m->nr = nr;
	return true;
}

static inline bool machine_write(int tid, struct machine *m)
{
	int nr = (int)m->nr;

	return machine_regset(PTRACE_SETREGSET, tid, NT_PRSTATUS, &m->r, sizeof(m->r)) &&
		machine_regset(PTRACE_SETREGSET, tid, NT_ARM_SYSTEM_CALL, &nr, sizeof(nr));
}

static inline struct call machine_call(const struct machine *m)
{
	struct call c = { .nr = m->nr };

	memcpy(c.a, m->r.regs, sizeof(c.a));
	return c;
}

static inline void machine_set_arguments(struct machine *m, const struct call *c)
{
	memcpy(m->r.regs, c->a, sizeof(c->a));
}

static inline void machine_set_number(struct machine *m, long nr)
{
	m->nr = nr;
}

static inline long machine_result(const struct machine *m)
{
	return (long)m->r.regs[0];
}

static inline void machine_set_result(struct machine *m, long result)
{
	m->r.regs[0] = (uint64_t)result;
}

static inline void machine_repeat(struct machine *m, const struct call *c)
{
	machine_set_arguments(m, c);
	m->r.regs[8] = (uint64_t)c->nr;
	m->nr = -1;
	m->r.pc -= 4;
}

static inline uint64_t machine_stack(const struct machine *m)
{
	return m->r.sp;
}

static inline uint64_t machine_at(const struct machine *m)
{
	return m->r.pc;
}

#else
#error "simtime knows the registers of x86-64 and arm64"
#endif

/* True if the seccomp filter raised this signal for a 32-bit call. */
static inline bool machine_is_foreign(const siginfo_t *info)
{
	return info->si_signo == SIGSYS && info->si_code > 0 &&
		(info->si_arch != MACHINE_AUDIT || (unsigned)info->si_syscall >= MACHINE_X32);
}

#endif
