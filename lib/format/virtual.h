/*
 * virtual: the protocol between netfault --virtual and simtime, which runs a node or client. The records have a fixed
 * size and host byte order. They use a Unix stream socket, whose descriptor is in FAULTLINE_VIRTUAL.
 *
 *   netfault -> simtime  struct virtual_go    The time is at_ns, and `bytes` of input are ready (0: a wake-up).
 *                                             Nothing else happens before until_ns, so run until then.
 *   simtime -> netfault  struct virtual_idle  The program is idle at now_ns, and its output is in the pipe. It waits
 *                                             for input or for wake_ns (UINT64_MAX: only for input).
 *
 * The program starts at the first `go`. Its time does not advance while it computes, but each clock read and each empty
 * poll costs `look_ns`. The program becomes idle with wake_ns = now_ns if its time passes until_ns, or if it reads a
 * clock after writing to stdout. A sleep that ends by until_ns needs no exchange if the program has written nothing.
 * Input arrives line by line: stdin is never read beyond the bytes that a `go` announced.
 *
 * All times are on the program's monotonic clock, which can drift but never jumps. Its wall clock shows
 * START_UNIX_NS + step_ns more. A step, and the end of a host's pause, are announced by a wake-up.
 */
#ifndef FORMAT_VIRTUAL_H
#define FORMAT_VIRTUAL_H

#include <signal.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/wait.h>

/* As `bytes` of a `go`: the run is over, and the program is left stopped for a debugger. */
#define VIRTUAL_STAND UINT64_MAX
/*
 * As `bytes` of a `go` to a host: simtime kills all processes and closes their sockets. It then goes on as a host
 * without processes, which finishes the closed connections and refuses new ones.
 */
#define VIRTUAL_KILL (UINT64_MAX - 1)

/* With the default cost of a look, the polls of a polling loop grow up to this duration (cmd/simtime/scheduler/stretch.c). */
enum { VIRTUAL_LOOK_NS = 10000, VIRTUAL_POLL_NS_MAX = 5000000 };

/*
 * "FD:SEED:LOOK_NS:START_UNIX_NS". With FD -1, time is real and only file changes are traced (lib/format/unsynced).
 * ":1" follows if the run has stalls.
 */
#define VIRTUAL_ENV "FAULTLINE_VIRTUAL"

/*
 * The run's start in nanoseconds of real time. Newer files belong to the run, even if an earlier incarnation made them.
 */
#define VIRTUAL_BEGAN_ENV "FAULTLINE_BEGAN"

/*
 * netfault --hosts: "OWN,FIRST,SECOND,...", this host's name and then all names in the order of their addresses. The
 * lines on stdin and stdout are then packets, which simtime itself reads and writes.
 */
#define VIRTUAL_HOSTS_ENV "FAULTLINE_HOSTS"
/* A connection request or a datagram of an adapter of kvload has this field, with its FAULTLINE_CLIENT plus 1. */
#define VIRTUAL_OWNER_KEY ",\"owner\":"
/* A packet with this text is a delayed acknowledgment. It can wait for the receiver's next turn, up to 40 ms. */
#define VIRTUAL_DELAYED "\"type\":\"ack\",\"delayed\":1"
enum { VIRTUAL_DELAYED_NS = 40000000 };
/*
 * Before a killed host restarts, netfault sends it the line VIRTUAL_HAND_OVER. simtime replies with a line that starts
 * with VIRTUAL_ORPHAN for each unfinished connection. These lines are the first input of the host's next simtime.
 */
#define VIRTUAL_HAND_OVER "hand over the orphans"
#define VIRTUAL_ORPHAN "orphaned connection \""
enum { VIRTUAL_FILES_MAX = 16384 };     /* a host's limit of open files */

/* The fault of a host's disk.  All zero: it works. */
struct virtual_disk {
	int32_t write_error, flush_error;       /* errno values */
	uint64_t delay_ns;                      /* added to each flush */
	uint64_t evicts;                        /* nonzero: the data of a failed flush leaves the cache early */
};

/* Before which deaths a program stays idle, to wait for VIRTUAL_STAND: none, that of its first process, or also any crash. */
enum virtual_hold { VIRTUAL_HOLD_NONE, VIRTUAL_HOLD_ROOT, VIRTUAL_HOLD_CRASHES };

/* Which exits of a host fail the run.  Such an exit must not wait for the host's last packets. */
enum virtual_fatal { VIRTUAL_FATAL_NONE, VIRTUAL_FATAL_UNINTENDED, VIRTUAL_FATAL_ALL };

/* A program stops on purpose by exit, abort or a signal to itself.  An invalid access is a bug in its error handling. */
static inline bool virtual_is_deliberate_exit(int status)
{
	const int sig = WIFSIGNALED(status) ? WTERMSIG(status) : WEXITSTATUS(status) - 128;      /* as from a shell */

	return sig != SIGSEGV && sig != SIGBUS && sig != SIGFPE;
}

struct virtual_go {
	uint64_t at_ns, until_ns;
	uint64_t bytes;                 /* bytes added to the stdin pipe since the last `go` */
	int64_t step_ns;                /* the sum of the steps of the wall clock */
	uint64_t paused;                /* nonzero: a host's processes are stopped, and only its network runs */
	struct virtual_disk disk;
	uint64_t watched;               /* as in struct call_verdict (call_report.h) */
	uint64_t may_stall;             /* nonzero: the calls at which a thread can stall are reported */
	uint64_t hold;                  /* enum virtual_hold */
	uint64_t fatal;                 /* enum virtual_fatal */
};

struct virtual_idle {
	uint64_t now_ns, wake_ns;
	uint64_t polls;                 /* nonzero: the program is in a polling loop, so a late wake_ns is no rest */
};

#endif
