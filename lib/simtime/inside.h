/*
 * What the files of lib/simtime share: the threads, what they wait for, and who calls whom.
 *
 * Invariants
 *   - At most one thread runs.  All others stand in a ptrace stop: before a system call, or behind it.
 *   - What comes next is a function of the seed and of what the threads did.  The real clock is looked at only to end a
 *     thread that never stops, and that is told (unrepeatable).
 *   - The program sees ids of its own (ids.c), above all of the kernel's: one that slips through hits nobody.
 */
#ifndef SIMTIME_INSIDE_H
#define SIMTIME_INSIDE_H

#include "lib/simtime/machine.h"
#include "lib/simtime/simtime.h"

#include <poll.h>
#include <signal.h>
#include <stddef.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/types.h>

#define NEVER UINT64_MAX
#define SECOND_NS UINT64_C(1000000000)
/* The machine seems to have started so long before. */
#define BOOT_NS (1000 * SECOND_NS)

enum {
	CALL_NS = 100,                  /* what a call that stops costs */
	KINDS_MAX = 1024,               /* descriptors whose kind is remembered */
	POLLED_MAX = 4096,              /* in one poll */
	CLOCKS = 12,
};

enum wait_kind {
	WAIT_NONE,                      /* it can go on */
	WAIT_TIME,
	WAIT_FUTEX,
	WAIT_DESCRIPTOR,                /* for `events` of `fd`; then its call is made */
	WAIT_AGAIN,                     /* the same, or (events 0) for any call of another thread; then its own is taken again */
	WAIT_POLL, WAIT_SELECT,
	WAIT_INPUT,                     /* a read of stdin that nothing was told of yet */
	WAIT_CHILD,
	WAIT_SIGNAL,                    /* sigtimedwait: one of `set` */
	WAIT_VFORK,                     /* for its child to run a program or to end */
	WAIT_STOPPED,                   /* by a signal, until SIGCONT */
	WAIT_END,                       /* it has ended; its process has not */
};

struct wait {
	enum wait_kind kind;
	bool ready;                     /* as of the last look */
	bool signalled;                 /* ready, as a signal came that it takes */
	uint64_t deadline_ns;
	uint64_t number;                /* who began to wait first */
	int fd;
	short events;
	struct futex_word { uint64_t space, at; } word;
	uint64_t set;                   /* FUTEX: its bits; SIGNAL: the signals; AGAIN: calls taken before */
	const uint64_t *mask;           /* of signals while it waits, where the call brought one: `masked` */
	uint64_t masked;
};

/* Memory that a process shares with us, at PAGE_AT in it: its clock, which it reads without a stop. */
struct page;

enum kind {
	KIND_UNKNOWN, KIND_FILE, KIND_PIPE, KIND_SOCKET, KIND_OTHER,
	KIND_RANDOM,                    /* /dev/urandom */
	KIND_STDIN, KIND_STDOUT,        /* netfault's */
	KIND_INPUT,                     /* stdin where there is no netfault: input.c fills it */
	KIND_OUTSIDE,                   /* it leads out of the run */
	KIND_PROC,                      /* a file in /proc */
};

struct process {
	int pid, id;                    /* the kernel's, and what the program sees */
	int group, session;             /* ids */
	int stopped;                    /* by this signal, until SIGCONT; 0 */
	int news;                       /* one of the two, that its parent was not told of */
	struct process *parent, *next;
	int memory, pidfd;
	struct page *page;              /* NULL: not yet */
	uint64_t vdso;
	bool ended, asks_itself;        /* asks_itself: its descriptors can be polled only from within (signalfd) */
	int listener;                   /* that it took a connection from last */
	uint8_t kind[KINDS_MAX];
};

struct thread {
	int tid, id;
	struct process *process;
	struct thread *next;            /* in the order of their start */
	struct wait wait;
	struct wait held;               /* STOPPED: what it goes on with */
	struct call call;               /* that it stands before or behind */
	struct machine machine;
	bool behind;
	bool written;                   /* its registers are to be written before it goes on */
	bool begun;                     /* its first stop has come */
	bool patient;                   /* its call may wait for a reader outside: time stands still for that */
	uint64_t done;                  /* bytes that its call has moved so far */
	int signal;                     /* that it gets as it goes on */
	uint64_t clear_at;              /* a futex in its memory that is cleared at its end; 0 */
	struct change *change;          /* --lose-unsynced: of names, which its call makes; or NULL */
};

struct sim {
	const struct simtime_options *options;
	uint64_t now_ns, look_ns, start_unix_ns;
	uint64_t slept_ns;              /* how much of it passed while nobody could go on */
	uint64_t draws;                 /* the state of all that is random */
	struct thread *threads, *last;  /* last: who ran last; NULL */
	struct process *processes, *root;
	int root_status;
	unsigned switch_every;          /* at one stop in so many another thread goes on */
	bool changed;                   /* descriptors may have become ready */
	uint64_t waits, taken;          /* so far: waits, and calls */
	bool internet;                  /* it has sockets of that kind */
	bool journal, follows;          /* --lose-unsynced; and nothing else, in real time */
	volatile sig_atomic_t ticks;    /* of real time */
	bool unrepeatable;
	bool interrupted;               /* the thread that ran last would not have stopped */

	/* Under netfault. */
	int control;                    /* -1: alone */
	uint64_t until_ns;              /* nothing comes before that */
	bool spoke;                     /* something was written to stdout since the last idle */
	uint64_t told;                  /* bytes of input not read yet */
	bool closed;                    /* no more will come */
};

/* The symbol has a prefix, because tests link these files with others. */
extern struct sim sim __asm__("simtime_sim");

/* --- run.c --- */

/* The real clock had a say: told once, with the reason. */
__attribute__((format(printf, 1, 2)))
void run_unrepeatable(const char *fmt, ...);
/* The kernel lets us not trace (NULL), or not look into a process, for this reason: the end, with what to do. */
__attribute__((noreturn))
void obstacle_report(const struct process *, const char *why);
/* `program`, which does not return, in a process of its own that is traced from its begin on: its pid. */
int run_traced(void (*program)(void *), void *with);
/* Such a program: another one, by its words. */
void run_words(void *argv);
/* What a thread stopped for, other than the end of a call. */
void run_event(struct thread *, int status);

/* --- random.c --- */

uint64_t random_draw(void);
/* So many random bytes into its memory: the result of a read. */
long random_fill(struct thread *, uint64_t at, size_t n);
void call_missing(struct thread *);     /* a handler that answers ENOSYS */

/* --- tracee.c: threads by ptrace.  Memory: false where there is none. --- */

bool tracee_get(const struct thread *, uint64_t at, void *to, size_t n);
bool tracee_put(const struct thread *, uint64_t at, const void *from, size_t n);
/* A text with its NUL; cut where it is longer. */
bool tracee_get_text(const struct thread *, uint64_t at, char *to, size_t n);
void tracee_go(struct thread *);
/* Its next stop, as waitpid has it; -1: it has ended. */
int tracee_wait(struct thread *);
/* The result of its call, which is not made, or which it stands behind. */
void call_answer(struct thread *, long result);
/* Makes `as` in place of its call: its result; it stands behind it then. */
long call_make(struct thread *, const struct call *as);
/* The same where it has begun: it stopped in the midst of it. */
long call_end(struct thread *);
/* Makes another call: it stands before its own all the same. */
long call_make_other(struct thread *, struct call);
/* Waits until the process has ended: it was killed. */
void tracee_end(const struct process *);
/* Formats a short path, such as one in /proc.  The result is valid until the end of the calling statement. */
#define KERNEL_PATH(...) kernel_path(__VA_ARGS__).text
struct kernel_path { char text[64]; };
__attribute__((format(printf, 1, 2)))
struct kernel_path kernel_path(const char *fmt, ...);
/* Reads the start of such a file, or the target of such a link.  The text is "" if there is none. */
void kernel_text(char *text, size_t bytes, const char *path);
bool kernel_link(char *text, size_t bytes, const char *path);
/* The number behind `key` in it; 0: there is none. */
uint64_t kernel_number(const char *text, const char *key, int base);

/* --- process.c --- */

struct thread *thread_find(int tid);
struct thread *thread_add(int tid, struct process *);
struct process *process_add(int pid, struct process *parent);
void process_child(struct thread *, int event);         /* PTRACE_EVENT_CLONE, FORK or VFORK */
void process_exec(struct thread *);
/* Of its call, which makes a thread or a process. */
uint64_t process_clone_flags(const struct thread *);
/* The signal stops it or lets it go on, which the kernel is not told of. */
void process_stop(struct process *, int signal);
void process_continue(struct process *);
void thread_ended(int tid, int status);
void threads_bury(void);                /* memory of those that have ended goes back */
void process_free(struct process *);    /* its parent knows of its end */

/* --- children.c --- */

bool child_ready(const struct thread *);

/* --- schedule.c --- */

/* Who goes on: time passes where nobody can. */
struct thread *schedule_next(void);
/* The first time at which anything else happens. */
uint64_t schedule_due(const struct thread *except);
/* It was interrupted: time passes as if it had waited, and others have a turn. */
void schedule_pass_over(const struct thread *);

/* --- wait.c --- */

void wait_begin(struct thread *, enum wait_kind, uint64_t deadline_ns);
/* Is it over, as far as that can be seen from outside? */
bool wait_ready(struct thread *);
/* It goes on, as that is over.  False: it is not, any more. */
bool wait_end(struct thread *);
void wait_late(struct thread *);
void wait_interrupt(struct thread *);

/* --- calls.c --- */

/* What is done where a system call stops.  Each file has a table of those that are its own; the last has no `take`. */
struct handler { long nr; void (*take)(struct thread *); };
extern const struct handler clock_calls[], timer_calls[], futex_calls[], random_calls[], descriptor_calls[], poll_calls[],
	transfer_calls[], lock_calls[], process_calls[], child_calls[], id_calls[], signal_calls[], file_calls[], tsc_calls[];
/* Those that tell of files by name: they stop once there is something to say (calls_watch). */
extern const struct handler name_calls[], proc_calls[];
/* With --lose-unsynced: before any other. */
extern const struct handler journal_calls[];
/* Once the options are known. */
void calls_open(void);
void calls_take(struct thread *);
/* What it waited for is there. */
void calls_again(struct thread *);
/* It called as 32-bit programs do (machine_is_foreign). */
__attribute__((noreturn))
void calls_refuse(const struct thread *);
/* The filter, for this process and all that it starts. */
void calls_filter(void);
/* From here on name_calls and proc_calls stop.  The thread stands before a call. */
void calls_watch(struct thread *);

/* --- journal.c --- */

/* Where netfault asks for it. */
void journal_begin(void);
/* The call that makes `change` is made. */
void journal_end(struct thread *, long result);

/* --- follow.c --- */

/* `program`, which does not return, in a process of its own, to its end: as waitpid has it. */
int follow_program(void (*program)(void *), void *with);

/* --- clocks.c --- */

uint64_t clock_base(int clock);         /* what it shows at time 0; NEVER: there is no such clock */
uint64_t clock_after(uint64_t ns);      /* so long from now */
uint64_t clock_when(int clock, uint64_t shows_ns);
uint64_t clock_get_timespec(const struct thread *, uint64_t at);      /* nanoseconds */
void clock_put_timespec(const struct thread *, uint64_t at, uint64_t ns);
uint64_t clock_get_timeval(const struct thread *, uint64_t at);
void clock_put_timeval(const struct thread *, uint64_t at, uint64_t ns);
void clock_look(void);

/* --- timers.c --- */

void timers_ring(void);
uint64_t timers_due(void);
void timers_forget(const struct process *, int fd);     /* -1: all of it */
void timers_exec(const struct process *);               /* a new program: some go on */

/* --- futex.c --- */

void futex_clear(const struct thread *);        /* at its end */
/* Before its end: who waits for its locks gets them, where they are robust. */
void futex_abandon(const struct thread *);

/* --- descriptors.c --- */

enum kind descriptor_kind(const struct thread *, int fd);
void descriptor_found(const struct thread *, int fd, enum kind);

/* --- transfers.c --- */

/* It waits where its first argument, a descriptor that blocks, is not ready. */
void transfer_await(struct thread *, short events);
/* Until another thread has done something; then its call is taken again. */
void wait_for_others(struct thread *);
/* Answers a read with what `from` puts into memory. */
void transfer_read(struct thread *, long (*from)(struct thread *, uint64_t at, size_t n));
void descriptor_block(struct thread *, int fd, bool blocks);
/* A write goes on until all is written, however slow the reader is. */
void transfer_write(struct thread *, bool socket);

/* --- locks.c --- */

/* Takes an open of a FIFO, which waits for the other end; false: it is none, or does not wait. */
bool fifo_open(struct thread *, const char *path);

/* --- outside.c --- */

void outside_open(void);
/* Did the run begin with it, or is it a terminal? */
bool outside_given(const struct stat *);
void outside_process(const struct process *);           /* it is ours */
bool outside_knows(int pid);                            /* is it, or was it, ours? */
void outside_bound(struct thread *, int fd);            /* so is the port that this socket has */
void outside_settle(void);                              /* all that was sent on sockets has arrived */
/* Is the other end of a socket outside?  That is told.  `to`: its address, where it may not be connected yet; or NULL. */
bool outside_peer(struct thread *, int fd, const struct sockaddr_storage *to);

/* --- input.c --- */

void stdin_open(void);
void outside_heard(void);               /* a thread reads what is outside: that is told */

/* Before time passes: true where something may have come meanwhile, so that all are looked at again. */
bool outside_wait(uint64_t due);

/* --- files.c --- */

enum { FILE_PATH = 4096 + 64 };

void files_open(void);                  /* the run begins */
void files_settle(const struct thread *);    /* before each call: the last one is over */
/* The path for us, of what the program names by a directory and memory with a path (0: the descriptor alone). */
enum named { BY_NOTHING, BY_DESCRIPTOR, BY_PATH } file_path(const struct thread *, int dir, uint64_t at, char path[FILE_PATH]);
void file_written(struct thread *, int fd);
uint64_t file_number(const char *path); /* that the program sees of one that the run made; 0: the kernel's */

/* --- proc.c --- */

void proc_begin(struct thread *);       /* a new program, before its first call */
bool proc_has(uint64_t dev);            /* is that device /proc? */
struct kernel_path proc_directory(const struct thread *, int dir);      /* the link for a descriptor or AT_FDCWD */
void proc_real(const struct thread *, int dir, char *path, size_t n);    /* ids in it become the kernel's */
/* Makes the call with the kernel's ids in the path at `at`; false: there are none. */
bool proc_call(struct thread *, int dir, uint64_t at);
/* Answers getdents64 of a directory with ids (`fd`: its path for us); false: it has none. */
bool proc_list(struct thread *, const char *fd);

/* --- texts.c --- */

/* A read of a file in /proc: answered where its text would differ from run to run. */
void text_read(struct thread *);

/* --- copies.c --- */

/* poll with no time to wait. */
int descriptors_poll(struct thread *, struct pollfd *, size_t);
bool descriptor_ready(struct thread *, int fd, short events);
/* A copy of it, or -1. */
int descriptor_copy(const struct process *, int fd);
/*
 * The result of a call about its first argument, a descriptor: made by a copy, or by the thread, which stands before its own.
 * `pointers` has a bit for each argument that is an address: counted from the start of `memory`.
 */
long descriptor_ask(struct thread *, struct call, unsigned pointers, void *memory, size_t bytes);
bool descriptor_blocks(struct thread *, int fd);
/* An eventfd gets more, or loses all.  False: no thread of its process can be asked to. */
bool counter_add(const struct process *, int fd, uint64_t count);
void counter_clear(struct thread *, int fd);

/* --- tsc.c --- */

void tsc_open(void);                    /* for this process, and all that it starts */
void tsc_exec(struct thread *);         /* a new program */
/* Did the signal come from an instruction that asks the processor?  Then it is answered. */
bool tsc_read(struct thread *, int signal);

/* --- polls.c --- */

/* Answers with what is ready, or `late`, with that nothing is.  False: it waits on. */
bool poll_end(struct thread *, bool late);
/* The descriptors that it waits for: at most POLLED_MAX. */
size_t polls_of(const struct thread *, struct pollfd *);

/* --- ids.c --- */

int id_of(int tid);
int tid_of(int id);
struct process *process_of(const struct thread *, int id);      /* 0: its own; NULL: none */
struct process *process_of_pidfd(const struct thread *, int fd);

/* --- signals.c --- */

/* What is sent to us is for the program. */
void signals_open(void);
/* Was something?  Whoever takes it stops waiting. */
bool signals_arrived(void);
/* Signals were sent: whoever will take one stops waiting.  NULL: of any process. */
void signals_look(const struct process *);
/* Is one there that it takes while it waits as it does? */
bool signals_there(const struct thread *);
void signal_arrives(struct thread *, int signal);

/* --- page.c --- */

void page_exec(struct thread *);        /* a new program: its clocks become calls */
void page_open(struct thread *);        /* at its first call: they are read without one */
void page_lend(const struct thread *);  /* it goes on */
void page_take(const struct thread *);  /* it has stopped */
void page_share(struct process *child, const struct process *parent);
void page_close(struct process *);

/* --- stand.c: --until --- */

uint64_t stand_due(uint64_t due);       /* then, or at that moment: whichever is first */
void stand_look(void);                  /* has it come? */
/* All processes are left standing, until they or we are ended. */
__attribute__((noreturn))
void stand_still(void);

/* --- spared.c --- */

/* It made a call that stops: does it have to? */
void spared_look(const struct thread *);
/* Where calls of this number come from that need not stop; 0: nowhere. */
uint32_t spared_from(uint32_t nr);

/* --- control.c --- */

void control_open(void);
void control_first(void);
/* All that is to be done is done: until `wake_ns`, or until something comes. */
void control_idle(uint64_t wake_ns);
/* Up to n bytes of what was told of, into its memory. */
long stdin_read(struct thread *, uint64_t at, size_t n);

#endif
