/*
 * task: the program's threads and processes.
 *
 * As in Linux's task_struct, each module has its own group of fields.  The program sees virtual ids, which lie above
 * all kernel ids, so an untranslated id names no process.
 */
#ifndef SIMTIME_TASK_H
#define SIMTIME_TASK_H

#include "cmd/simtime/tracer/registers.h"

enum {
	CACHED_FDS_MAX = 1024,          /* descriptors whose kind is cached */
	ID_OUTSIDE = 1,                 /* the virtual id of any process outside the run */
	NO_SUCH_TID = INT32_MAX,
};

enum fd_kind {
	KIND_UNKNOWN,
	KIND_FILE,
	KIND_PIPE,
	KIND_SOCKET,
	KIND_OTHER,
	KIND_RANDOM,                    /* /dev/urandom */
	KIND_STDIN,                     /* from netfault */
	KIND_STDOUT,                    /* to netfault */
	KIND_INPUT,                     /* stdin without netfault: input.c fills it */
	KIND_OUTSIDE,                   /* the other end is outside the run */
	KIND_PROC,                      /* a file in /proc, or PROCFS_CPUS_ONLINE */
	KIND_STDERR,                    /* read by netfault, so a full pipe is no reason to wait in virtual time */
	KIND_INET,                      /* an emulated TCP or UDP socket */
	/* These come last, and occur only in the cache.  They are KIND_INET, with calls that take the fast path. */
	KIND_STREAM,                    /* reads that find data */
	KIND_QUEUED_STREAM,             /* on a host: also writes of up to QUEUED_BYTES_MAX in all */
};

/* Cached facts about a descriptor, which are valid as long as its kind is.  0: not known yet. */
struct fd_info {
	uint32_t inode;                 /* of KIND_INET */
	bool buffered;                  /* a regular file without O_DSYNC */
	bool writable;                  /* a file that is open for writing */
	bool flush_failed;              /* another flush of its file has failed, which its next flush reports */
	uint8_t special;                /* enum special */
	struct inode *file;
};

struct process {
	/* tracer */
	int pid, id;                    /* the kernel's id, and the virtual id */
	struct process *parent, *next;
	bool exited;
	int mem_fd, pidfd;
	uint64_t vdso;
	struct page *page;              /* nullptr until its first call */
	uint8_t fd_kind[CACHED_FDS_MAX];
	struct fd_info fd_info[CACHED_FDS_MAX];
	int listener;                   /* the socket on which it last accepted a connection */

	/* scheduler */
	bool polls_in_tracee;           /* the tracer cannot poll copies of its descriptors */
	struct epoll_cache {
		bool open;
		int fd, copy;           /* an epoll descriptor, and the tracer's copy of it */
		uint64_t epoch;         /* on a host: of the copy's last poll; or 0 */
		short revents;
	} epoll;
	int go_sysmon;                  /* the tid of Go's monitor thread; or 0 */
	int go_sysmon_ticks;            /* the short sleeps that it still needs */

	/* process */
	int group, session;             /* virtual ids */
	int stop_signal;                /* the signal that stopped it, until SIGCONT; or 0 */
	bool tried_rseq;                /* since its last exec */
	int state_change;               /* a stop signal or SIGCONT that the parent has not waited for */
};

enum wait_kind {
	WAIT_NONE,                      /* runnable */
	WAIT_TIME,
	WAIT_DISK,                      /* after a call for its flush, or before a change; no signal interrupts it */
	WAIT_STALL,                     /* before or after a call; no signal interrupts it either */
	WAIT_FUTEX,
	WAIT_DESCRIPTOR,                /* for `events` of `fd`; then the kernel runs the call */
	WAIT_RETRY,                     /* the same, or (events 0) for another thread's call; then the handlers run again */
	WAIT_POLL,
	WAIT_SELECT,
	WAIT_INPUT,                     /* a read of stdin before netfault has announced input */
	WAIT_CHILD,
	WAIT_SIGNAL,                    /* sigtimedwait or sigsuspend */
	/* A handler of a system call can start only the waits between WAIT_NONE and this line. */
	WAIT_VFORK,                     /* for its child to exec or exit */
	WAIT_STOPPED,                   /* by a signal, until SIGCONT */
	WAIT_EXITED,                    /* the thread has exited, or its creator has not stopped yet */
};

/* Identifies a futex: by process and address, or by file and offset. */
struct futex_key { uint64_t space, at; };

struct wait {
	enum wait_kind kind;
	bool ready;                     /* as of the last check */
	bool signalled;                 /* ready because the thread has a pending signal */
	uint64_t deadline_ns;
	uint64_t wall_ns;               /* the deadline on the wall clock, if it follows that; or 0 */
	uint64_t latest_ns;             /* TIME: idle time postpones the deadline up to this; or 0 */
	uint64_t number;                /* orders the waits by their start */
	bool has_sigmask;               /* the call replaces the thread's signal mask while it waits */
	uint64_t sigmask;

	int fd;                         /* DESCRIPTOR and RETRY */
	short events;
	uint64_t step;                  /* RETRY without events: sched.steps at the start */
	struct futex_key futex;         /* FUTEX */
	uint32_t futex_bitset;
	uint64_t signals;               /* SIGNAL: the awaited set */
	bool precedes_call;             /* STALL */
	uint64_t calls_meanwhile;       /* DISK, before a change: those of other threads */
	int child_pid, child_id;        /* VFORK */
};

/* A thread's priority as the program sees it.  All fields start as 0. */
struct priority {
	int nice, policy;
	int realtime;                   /* the priority under SCHED_FIFO and SCHED_RR */
	int io;                         /* as in ioprio_set */
	bool reset_on_fork;
};

/* A call that has been reported to netfault, and has not ended.  All zero: there is none. */
struct point {
	uint64_t id;
	unsigned call;                  /* enum fault_call */
	int error;                      /* the errno value with which it fails; or 0 */
	bool evicts, is_followed;       /* from its verdicts */
};

struct thread {
	/* tracer */
	int tid, id;                    /* the kernel's id, and the virtual id */
	struct process *process;
	struct thread *next;            /* in order of creation */
	bool started;                   /* its first stop has been seen */
	bool removed;                   /* it has exited, and is no longer in tasks.threads */
	struct call call;               /* the call at which it is stopped */
	struct registers regs;
	bool after_syscall;             /* the kernel has run the call */
	bool registers_dirty;           /* `regs` must be written before it resumes, usually because the call has a result */
	bool may_block_outside;         /* its call may block on a reader outside the run; no time passes */
	int signal;                     /* to deliver when it resumes */

	/* scheduler */
	struct wait wait;
	struct wait saved_wait;         /* WAIT_STOPPED: the wait to resume */
	bool known_ready;               /* its call will not block, unless another thread runs first */
	uint64_t progress;              /* kept across retries of a call: usually the bytes transferred so far */
	int64_t polls;                  /* since it last blocked; negative: credit */
	uint64_t stretch_ns;            /* the duration of its last poll, if that was stretched; or 0 */
	uint64_t clock_reads;           /* since it last blocked */

	/* process */
	struct priority priority;
	uint64_t clear_child_tid;       /* a futex to clear when it exits; or 0 */

	/* files */
	struct change *change;          /* --lose-unsynced: its call's directory change or flush; or nullptr */
	struct point point, flush_point;        /* a synchronous write has both */

	/* top level */
	uint64_t stall_id;              /* of its reported call, if it may stall after that; or 0 */
};

/* Handles the call before which the thread is stopped.  See cmd/simtime/syscalls.h. */
typedef void syscall_handler(struct thread *);

struct tasks {
	struct thread *threads;
	struct process *processes;
	struct process *root;           /* the run ends when it exits */
	int root_status;
	uint64_t threads_created;
};

extern struct tasks tasks __asm__("simtime_tasks");

int tasks_count_threads(void);
struct thread *thread_find(int tid);
/* Returns the thread, which is created if needed.  It is not runnable until it has a process. */
struct thread *thread_add(int tid, struct process *);
/* Unlinks the thread.  It stays valid until tasks_free_exited, because a caller may still hold a pointer. */
void thread_remove(struct thread *);
struct process *process_add(int pid, struct process *parent);
void process_open_memory(struct process *);             /* again, after exec */
void process_free(struct process *);                    /* after its parent has waited for it */
/* Frees the threads that have exited, and the exited processes that no parent can wait for. */
void tasks_free_exited(void);

int id_of(int tid);
int tid_of(int id);                                     /* or NO_SUCH_TID */
int tracer_id(void);                                    /* the virtual id of simtime itself */
struct process *process_of(const struct thread *, int id);      /* id 0: the caller's; or nullptr */
struct process *process_of_pidfd(const struct thread *, int fd);

#endif
