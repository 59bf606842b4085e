/*
 * runtime: the top level's view of a node: its modules, and the state of its start-up and of its event loop.
 *
 * Only the top level (the files directly in lib/node, and startup/) may include this file.  The modules and the drivers
 * pass a `struct node *` along as an opaque handle.  lib/modules lists the order in which modules may use each other.
 */
#ifndef NODE_RUNTIME_H
#define NODE_RUNTIME_H

#include "lib/base/line.h"
#include "lib/format/log/aside.h"
#include "lib/node/kit/queue.h"
#include "lib/node/monitor.h"
#include "lib/node/reclaim.h"
#include "lib/node/requests/requests.h"
#include "lib/node/startup/huge_pages.h"

/* An `init` can arrive before the directory is loaded. */
struct pending_init {
	struct queue requests;          /* the inits to answer once loading ends */
	char *members;                  /* the members that the last init names, as JSON, or nullptr */
	char *other_nodes;              /* the members of --nodes, as JSON, if the directory was created with others */
	struct store_report nodes_mismatch;     /* describes that difference */
	bool restarted;                 /* the last init has "restarted":true, so its list may be out of date */
	bool is_unlisted;               /* netfault's last init does not list this node as a member */
	bool from_netfault;             /* some init has come from `net` */
	struct buf error;               /* the text that startup_init has returned last */
};

/* The state of startup/rejoin.c. */
struct rejoin {
	uint64_t review_ns;
	struct aside_files old;         /* a worker may be writing this */
	uint64_t expiry_ns;             /* of the oldest of those files; 0: there is none */
	uint64_t demoted_epoch, demoted_index;  /* that leader listed this node as a learner when this was its last index */
	bool is_demoted;
	uint64_t admitted_records;      /* the re-admission is durable with this many records; 0: it has not happened */
	bool is_busy;                   /* a worker runs */
	int error;                      /* the worker writes these two */
	struct store_report report;
};

struct node {
	struct node_env env;
	struct counters counters;

	struct storage *storage;
	struct outbox *outbox;
	struct consensus *consensus;
	struct apply *apply;
	struct space *space;
	struct requests *requests;

	/* startup/ */
	struct loading *loading;        /* not nullptr while the directory is being loaded */
	struct damaged *damaged;        /* not nullptr while the node waits to rejoin, because the directory is damaged */
	struct member_poll *member_poll;        /* not nullptr while the node waits for a peer to confirm its list of members */
	struct rejoin rejoin;
	bool serving;                   /* it is loaded, and the node takes part in the cluster */
	struct pending_init init;
	struct huge_pages huge_pages;

	/* protocol.c */
	bool warned_of_batch;           /* a batch has arrived despite --no-batch */

	/* input.c, turn.c */
	struct line_reader input;
	struct { char **text; size_t count, room; } kept;       /* this turn's lines that are outside of `input` */
	bool may_collect;               /* in lockstep, under a network that wakes the node: see burst.h */
	bool repeat_turn;               /* another turn is due immediately */
	bool output_closed;             /* stdout has no reader, so the node is stopping */
	struct monitor monitor;
	struct reclaim reclaim;
	struct state_log *state_log;    /* nullptr before the protocol's first step, and with --quiet */

	/* loop.c, lockstep.c */
	struct loop *loop;              /* nullptr in lockstep */
	bool sigpipe_ignored;           /* the parent process has set SIGPIPE to be ignored */
	int signal;                     /* the signal that asks the node to stop, or 0 */
};

/* Discards whatever was loaded, and closes the directory.  The node must not be serving. */
void node_reset_modules(struct node *);

#endif
