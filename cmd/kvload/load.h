/*
 * load: clients that ask a store over one stream, each with one request under way, and measure the answers.
 *
 * In a closed loop a client asks as soon as it has its answer, and perhaps has thought a while.  In an open loop (`rate`)
 * operations arrive by themselves: each is begun by a client that is free, or as soon as one is, and its time counts
 * from its arrival, so that a store that stands still is not asked less (no coordinated omission).
 *
 * An operation begins with its first request and ends with its answer.  Error 11 says that it did not
 * happen: it is asked again a little later, as the same operation.  What has no answer in time, and
 * errors that leave the outcome open (0, 13, those from 1000 on), are unknown; with sessions, they are asked again too,
 * as the store does it once however often it is asked.
 *
 * Time is the clock's, or, in lockstep, that of the lines.
 */
#ifndef KVLOAD_LOAD_H
#define KVLOAD_LOAD_H

#include "lib/base/json/wire.h"
#include "lib/base/histogram.h"
#include "cmd/kvload/workload.h"

#include <signal.h>
#include <stdbool.h>
#include <stdint.h>

enum {
	LOAD_CLIENTS_MAX = 100000,
	LOAD_ADAPTERS_MAX = 256,        /* clients with `exec` */
	LOAD_CODES = 1001,              /* codes from 1000 on are counted as 1000 */
	LOAD_NODES_MAX = 1024,
	LOAD_NAME_BYTES_MAX = 48,       /* of `name`: those of clients have a number behind it */
};

struct transcript;
struct series;

struct load_options {
	int in, out;                    /* do not block, but in lockstep */
	uint32_t clients;
	struct workload_options workload;
	uint64_t ops;                   /* so many, or 0: */
	uint64_t time_ns;               /* for that long */
	uint64_t warmup_ns;             /* before that: not measured */
	uint64_t timeout_ns;            /* of an operation, from its first request on */
	uint64_t retry_ns;              /* after error 11 */
	uint64_t rate;                  /* millionths of an operation a second, over all clients; 0: a closed loop */
	bool poisson;
	uint64_t think_ns;              /* between an answer and the next operation, 0 to twice as long; closed loop */
	bool sessions;
	uint64_t resend_ns;             /* with sessions: without an answer for so long a request is sent again */
	uint64_t epoch_ns;              /* the wall clock less the monotonic clock, for stamps; 0: requests have none */
	uint64_t session_nonce;         /* 0: sessions are called as the seed alone has it */
	const char *nodes[LOAD_NODES_MAX];      /* dest of a request is drawn from them */
	bool pins;                      /* each client keeps one of those nodes instead */
	size_t node_count;              /* 0: the leader, asked for by `status` */
	const char *name;               /* of clients, a number behind it; NULL: drawn from the seed */
	bool lockstep;
	const char *exec;               /* the adapter's command, which replaces the stream; NULL: none */
	char **argv;                    /* its words, with room for those of an operation */
	size_t argc;
	bool stay;                      /* it reads one operation per line */
	uint64_t recovery_ns;           /* the least time that the final reads wait for a replica; or 0 */
	bool strict;                    /* the run ends with reads at every node, and then with probes: see ending.c */
	uint32_t place;                 /* among the loads that share the transcript, from 0 */
	struct transcript *transcript;  /* NULL: none */
	struct series *series;          /* NULL: none */
};

struct load_result {
	uint64_t ops;                   /* that ended with an answer of the store: ok, or error 20 or 22 */
	uint64_t unknown, unanswered;   /* unanswered: those of the unknown that had no answer at all */
	uint64_t failed;                /* by other errors: they did not happen */
	uint64_t retries;               /* requests sent again */
	uint64_t queued;                /* of an open loop: arrived, and never begun */
	uint64_t error[LOAD_CODES];     /* answers, by code */
	uint64_t seconds_ns;            /* from the first measured operation to the last answer */
	uint64_t gap_ns;                /* the longest time without an answer of the store */
	bool has_gap;                   /* a strict run has warned that a node did not serve, or that probes failed */
	bool leftovers;                 /* a key had a value that this run did not write: see leftovers.h */
	char first_src[WIRE_NAME_BYTES_MAX + 8];        /* who asked first; empty: nobody */
	double first_s;                 /* when, in seconds from the beginning of the measurement */
	struct histogram latency_ns[WORKLOAD_KINDS], all_ns;
};

/* NULL; or what ended the run too early, a constant.  The result is filled in either case. */
const char *load_run(const struct load_options *, struct load_result *);

/* A handler of SIGINT or SIGTERM sets this to its signal. load_run then starts nothing more, and returns at once. */
extern volatile sig_atomic_t load_stopped;
/* A handler of SIGUSR1 sets this in a strict run.  load_run then starts no more operations of the load. */
extern volatile sig_atomic_t load_cut_short;

#endif
