/*
 * tracer: controls the program with ptrace, and knows nothing of time or of what a call means.
 *
 * A seccomp filter traps the calls that have a handler.  The tracer stops and resumes threads, accesses their memory and
 * descriptors, and runs calls in them.  A fast path lets frequent calls run without a stop.
 *
 * Invariants:
 * - At most one thread runs.  All others are in a ptrace stop, before or after a call.
 * - SIGKILL from outside can end a thread at any time.  Its calls then fail with ESRCH, and its handler continues.
 * - The real clock is read only to interrupt a thread that never stops, and the run is then reported as unrepeatable.
 *
 * Functions that return the result of a call return -errno on failure.
 */
#ifndef SIMTIME_TRACER_H
#define SIMTIME_TRACER_H

#include "cmd/simtime/kit/procfs.h"
#include "cmd/simtime/tracer/task.h"

#include <poll.h>
#include <sys/socket.h>
#include <sys/stat.h>

struct tracer_hooks {
	/* Handles any ptrace stop other than the exit of a call. */
	void (*stopped)(struct thread *, int status);
	void (*exited)(int tid, int status);
	/* True if a timer or another thread waits for the running thread to stop. */
	bool (*others_wait)(const struct thread *);
	bool (*is_emulated_socket)(uint64_t inode);
	/* Returns the text of a file in /proc/net for a read, or nullptr if it is not a list of sockets. */
	const struct buf *(*list_sockets)(const struct thread *, const char *name, bool from_start);
	/* Sends what the fast path has queued for a KIND_QUEUED_STREAM. */
	void (*send_queued)(struct thread *, int fd, const void *data, size_t n);
};

struct tracer {
	const struct tracer_hooks *hooks;
	volatile sig_atomic_t ticks;    /* of real time */
	uint64_t resumes;
	bool interrupted;               /* the last thread had to be interrupted */
};

extern struct tracer tracer __asm__("simtime_tracer");

/* --- ptrace.c --- */

enum { SYSCALL_STOP = SIGTRAP | 0x80 }; /* the stop signal at the exit of a call */

/* Returns the PTRACE_EVENT_ of a waitpid status, or 0. */
static inline int ptrace_event_of(int status)
{
	return status >> 16;
}

/* Runs `program`, which must not return, in a new process that is traced from its start.  Returns the pid. */
int tracer_spawn(void (*program)(void *), void *with);
void tracer_start_ticks(void);
void tracee_resume(struct thread *);
void tracee_resume_syscall(struct thread *);            /* it stops again at the exit of its call */
/* Returns the waitpid status of the next stop; -1: the thread has exited. */
int tracee_wait(struct thread *);
/* True if a thread that was in a ptrace stop has been killed since, usually from outside the run. */
bool tracee_was_killed(const struct thread *);
/* Waits until a process that was killed has exited. */
void tracee_await_exit(const struct process *);
/* Waits for the exit of a main thread, which waitpid does not report while other threads remain. */
void tracee_await_zombie(const struct thread *);

/* --- ptrace_denied.c --- */

/* Exits with advice, because the kernel denies tracing (process nullptr) or access to a process's memory. */
[[noreturn]]
void report_ptrace_denied(const struct process *, const char *why);

/* --- memory.c: these return false if the address is not mapped --- */

bool tracee_read(const struct thread *, uint64_t at, void *to, size_t n);
/* Reads a NUL-terminated string, truncated to fit. */
bool tracee_read_string(const struct thread *, uint64_t at, char *to, size_t n);
/* Writes the output of a call, which fails for read-only memory. */
bool tracee_write(const struct thread *, uint64_t at, const void *from, size_t n);
/* Writes even to read-only memory, to patch code or to translate an argument. */
bool tracee_poke(const struct thread *, uint64_t at, const void *from, size_t n);

/* --- timespec.c: times in the thread's memory.  An address of 0 is an absent argument. --- */

/* These return 0, -EFAULT or -EINVAL. */
long timespec_check(const struct thread *, uint64_t at);
long timeval_check(const struct thread *, uint64_t at);
/* These return nanoseconds, or NEVER for an absent argument. */
uint64_t timespec_read(const struct thread *, uint64_t at);
uint64_t timeval_read(const struct thread *, uint64_t at);
void timespec_write(const struct thread *, uint64_t at, uint64_t ns);
void timeval_write(const struct thread *, uint64_t at, uint64_t ns);

/* --- inject.c --- */

/* Sets the result of the thread's call.  If the call has not run yet, it is skipped. */
void call_return(struct thread *, long result);
/* Copies a call's output to the thread's memory, and sets the result to `result` or to EFAULT. */
void call_copy_out(struct thread *, uint64_t at, const void *from, size_t n, long result);
/* The same for an optional output, which is omitted if `at` is 0. */
void call_copy_optional(struct thread *, uint64_t at, const void *from, size_t n, long result);
/* Fails a call that Linux could have run, and records that for the report of a failure.  `what` names the call. */
void call_refuse(struct thread *, const char *what, int error);
/* Runs `as` instead of the thread's call, stops after it, and returns the result. */
long call_execute(struct thread *, const struct call *as);
/* The same for a call that has already started, such as vfork. */
long call_finish(struct thread *);
/* Runs an extra call in the thread, which is then stopped before its own call again. */
long inject_syscall(struct thread *, struct call);

/* Marks an argument as an offset into the memory that comes with a call. */
#define POINTER_ARG(index) (1U << (index))
enum { POLLED_MAX = 4096 };             /* descriptors in one poll by the tracer */
enum { SCRATCH_BYTES_MAX = (POLLED_MAX + 2) * sizeof(struct pollfd) };

/* The same with the tracer's `memory`, which is copied to the thread's stack and back. */
long inject_with_memory(struct thread *, struct call, unsigned pointer_args, void *memory, size_t bytes);

/* --- seccomp.c --- */

enum trap {
	TRAP_NEVER,
	TRAP_ALWAYS,
	TRAP_LOOKUP,                    /* only after seccomp_trap_lookups */
};

void seccomp_set_trap(long nr, enum trap);
/* Installs the filter for this process and its descendants. */
void seccomp_install(void);
/* Starts to trap the calls that look up files by name.  The thread must be stopped before a call. */
void seccomp_trap_lookups(struct thread *);
/* Exits because the thread made a 32-bit call (is_foreign_syscall). */
[[noreturn]]
void refuse_foreign_syscall(const struct thread *);

/* --- vdso.c, page.c and fast_path.c: calls without a stop --- */

enum {
	CLOCKS = 12,                    /* the ids below this can be read without a stop */
	QUEUED_BYTES_MAX = 1 << 15,     /* that a thread writes to sockets between two stops */
};

/* What a thread may do until its next stop. */
struct page_grant {
	uint64_t now_ns;
	uint64_t read_ns;               /* the cost of a clock read */
	uint64_t limit_ns;              /* a clock read that reaches this time stops */
	const uint64_t *clock_base_ns;  /* each clock's reading at time 0; NEVER: make the call */
	uint64_t stdin_bytes;           /* of netfault's input, ready to read */
	bool fast_calls;                /* reads, writes and closes may skip their stops */
};

/* What it has done. */
struct page_usage {
	uint64_t now_ns;
	uint64_t stdin_bytes_left;
	bool wrote_stdout;
};

void vdso_exec(struct thread *);        /* after exec: turns the vDSO's functions into calls */
void page_open(struct thread *);        /* at the first call: maps the page */
void page_share(struct process *child, const struct process *parent);
void page_close(struct process *);
/* The process must have a page. */
void page_grant(const struct thread *, const struct page_grant *);      /* before the thread resumes */
struct page_usage page_collect(const struct thread *);                  /* after it has stopped */
void page_send_queued(struct thread *);                                 /* after that */
/* After a trapped call: tries to patch its C function, so that later calls need not stop. */
void fast_path_patch(const struct thread *);
bool fast_path_is_copy(uint64_t at);    /* x86-64: is this the instruction that copies the data of a write? */

/* --- mutex.c --- */

/* Call this after the thread's mmap has mapped code at `address`.  It acts only on the GNU C library. */
void mutex_redirect(const struct thread *, uint64_t address);

/* --- fd_kind.c: the cache of what the descriptors are --- */

/* The subtype of a descriptor of KIND_OTHER.  A timerfd is emulated by an eventfd.  The subtypes after eventfd are not writable. */
enum special { SPECIAL_UNKNOWN, SPECIAL_NONE, SPECIAL_EVENTFD, SPECIAL_SIGNALFD, SPECIAL_EPOLL, SPECIAL_PIDFD };

enum fd_kind descriptor_kind(const struct thread *, int fd);
void descriptor_set_kind(const struct thread *, int fd, enum fd_kind);
enum special descriptor_special(const struct thread *, int fd);
uint64_t descriptor_inode(const struct thread *, int fd);
/* Returns the cached facts.  If the descriptor is beyond the cache, they are empty and valid until the next call. */
struct fd_info *descriptor_info(const struct thread *, int fd);
/* Returns the link in /proc for a descriptor or AT_FDCWD. */
struct procfs_path descriptor_path(const struct thread *, int fd);

/* --- remote_fd.c: calls on the program's descriptors.  The thread must be stopped before its own call. --- */

/* Returns the tracer's copy of a descriptor, or -1. */
int remote_fd_copy(const struct process *, int fd);
/* Runs a call whose first argument is a descriptor, on a copy or else in the thread.  See inject_with_memory. */
long remote_fd_call(struct thread *, struct call, unsigned pointer_args, void *memory, size_t bytes);
bool descriptor_blocks(struct thread *, int fd);
void descriptor_set_blocking(struct thread *, int fd, bool blocks);
/* True if the descriptor is open for reading (POLLIN) or for writing (POLLOUT). */
bool descriptor_permits(struct thread *, int fd, short events);
/* Reads an option of SOL_SOCKET, which is zero if fd is not a socket. */
void descriptor_option(struct thread *, int fd, int name, void *to, size_t bytes);
/* Runs an extra call while the blocking descriptor `fd` is non-blocking. */
long inject_nonblocking(struct thread *, int fd, struct call);

/* --- pass_fd.c --- */

/*
 * Passes a descriptor of the tracer to the program, and returns its number.  It replaces descriptor `at`, also in an
 * epoll instance, or is a new one with `flags` (O_CLOEXEC) if `at` is -1.  -EXDEV: another network namespace.
 */
long remote_fd_install(struct thread *, int own, int at, int flags);

/* --- outside.c: what is not part of the run --- */

void outside_open(void);
/* True if the run inherited this file, or if it is a terminal. */
bool outside_is_inherited(const struct stat *);
void outside_add_own_pid(const struct process *);
bool outside_is_own_pid(int pid);                       /* is it, or was it, part of the run? */
/* True if the kernel's socket has a peer outside the run, which is reported.  `to`: the address to connect to. */
bool outside_peer(struct thread *, int fd, const struct sockaddr_storage *to);
void outside_report(const struct sockaddr_storage *);   /* an IPv4 or IPv6 peer */
void outside_report_wait(void);                         /* a thread reads from outside */

#endif
