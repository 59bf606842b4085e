/* registers: the registers of a thread at a system call, on x86-64 and arm64. */
#ifndef SIMTIME_REGISTERS_H
#define SIMTIME_REGISTERS_H

#include "cmd/simtime/kit/abi.h"

#include <elf.h>
#include <linux/audit.h>
#include <signal.h>
#include <stdint.h>
#include <string.h>
#include <sys/ptrace.h>
#include <sys/uio.h>
#include <sys/user.h>

#define X32_SYSCALL_BIT UINT32_C(0x40000000)        /* set in x32's call numbers */

struct registers {
	struct user_regs_struct user;
	long nr;                /* arm64 keeps the call number in another register set */
};

static inline bool registers_transfer(enum __ptrace_request request, int tid, uintptr_t set, void *at, size_t bytes)
{
	struct iovec io = { .iov_base = at, .iov_len = bytes };

	return !ptrace(request, tid, set, &io);
}

#if defined(__x86_64__)

#define NATIVE_AUDIT_ARCH AUDIT_ARCH_X86_64

static inline bool registers_read(int tid, struct registers *regs)
{
	return registers_transfer(PTRACE_GETREGSET, tid, NT_PRSTATUS, &regs->user, sizeof(regs->user));
}

static inline bool registers_write(int tid, struct registers *regs)
{
	return registers_transfer(PTRACE_SETREGSET, tid, NT_PRSTATUS, &regs->user, sizeof(regs->user));
}

static inline struct call registers_call(const struct registers *regs)
{
	const struct user_regs_struct *r = &regs->user;

	return (struct call){ (long)r->orig_rax, { r->rdi, r->rsi, r->rdx, r->r10, r->r8, r->r9 } };
}

static inline void registers_set_arguments(struct registers *regs, const struct call *c)
{
	regs->user.rdi = c->args[0];
	regs->user.rsi = c->args[1];
	regs->user.rdx = c->args[2];
	regs->user.r10 = c->args[3];
	regs->user.r8 = c->args[4];
	regs->user.r9 = c->args[5];
}

static inline void registers_set_number(struct registers *regs, long nr)
{
	regs->user.orig_rax = (uint64_t)nr;
}

static inline long registers_result(const struct registers *regs)
{
	return (long)regs->user.rax;
}

static inline void registers_set_result(struct registers *regs, long result)
{
	regs->user.rax = (uint64_t)result;
}

/* After a call: rewinds the thread to the call instruction, so that it makes call `c` next. */
static inline void registers_rewind(struct registers *regs, const struct call *c)
{
	registers_set_arguments(regs, c);
	regs->user.rax = (uint64_t)c->nr;
	regs->user.orig_rax = UINT64_MAX;
	regs->user.rip -= 2;
}

static inline uint64_t registers_stack_pointer(const struct registers *regs)
{
	return regs->user.rsp;
}

/* Returns the address of the next instruction. */
static inline uint64_t registers_instruction_pointer(const struct registers *regs)
{
	return regs->user.rip;
}

#elif defined(__aarch64__)

#ifndef NT_ARM_SYSTEM_CALL
#define NT_ARM_SYSTEM_CALL 0x404
#endif
#define NATIVE_AUDIT_ARCH AUDIT_ARCH_AARCH64

static inline bool registers_read(int tid, struct registers *regs)
{
	int nr = -1;

	if (!registers_transfer(PTRACE_GETREGSET, tid, NT_PRSTATUS, &regs->user, sizeof(regs->user)) ||
	    !registers_transfer(PTRACE_GETREGSET, tid, NT_ARM_SYSTEM_CALL, &nr, sizeof(nr)))
		return false;
	regs->nr = nr;
	return true;
}

static inline bool registers_write(int tid, struct registers *regs)
{
	int nr = (int)regs->nr;

	return registers_transfer(PTRACE_SETREGSET, tid, NT_PRSTATUS, &regs->user, sizeof(regs->user)) &&
		registers_transfer(PTRACE_SETREGSET, tid, NT_ARM_SYSTEM_CALL, &nr, sizeof(nr));
}

static inline struct call registers_call(const struct registers *regs)
{
	struct call c = { .nr = regs->nr };

	memcpy(c.args, regs->user.regs, sizeof(c.args));
	return c;
}

static inline void registers_set_arguments(struct registers *regs, const struct call *c)
{
	memcpy(regs->user.regs, c->args, sizeof(c->args));
}

static inline void registers_set_number(struct registers *regs, long nr)
{
	regs->nr = nr;
}

static inline long registers_result(const struct registers *regs)
{
	return (long)regs->user.regs[0];
}

static inline void registers_set_result(struct registers *regs, long result)
{
	regs->user.regs[0] = (uint64_t)result;
}

static inline void registers_rewind(struct registers *regs, const struct call *c)
{
	registers_set_arguments(regs, c);
	regs->user.regs[8] = (uint64_t)c->nr;
	regs->nr = -1;
	regs->user.pc -= 4;
}

static inline uint64_t registers_stack_pointer(const struct registers *regs)
{
	return regs->user.sp;
}

static inline uint64_t registers_instruction_pointer(const struct registers *regs)
{
	return regs->user.pc;
}

#else
#error "simtime knows the registers of x86-64 and arm64"
#endif

/* True if the seccomp filter raised this signal for a 32-bit call. */
static inline bool is_foreign_syscall(const siginfo_t *info)
{
	return info->si_signo == SIGSYS && info->si_code > 0 &&
		(info->si_arch != NATIVE_AUDIT_ARCH || (unsigned)info->si_syscall >= X32_SYSCALL_BIT);
}

#endif
