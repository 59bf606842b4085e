/*
 * node: the runtime that makes a process of a protocol's core and a state machine.
 *
 * JSON lines come in on stdin and go out on stdout; records go to the durable log in another thread, one flush
 * at a time, and everything that waited meanwhile goes with the next (group commit).  In lockstep time is what the lines
 * say, the flush happens within the line, and the process is a function of its input.
 *
 * node_run returns when stdin ends or a signal asks for it; bad configurations, damaged logs and failing
 * disks end the process with the exit status of err.h and a message.
 */
#ifndef NODE_NODE_H
#define NODE_NODE_H

#include "lib/base/os/memory_limit.h"
#include "lib/core/kit/knob.h"
#include "lib/node/keys/kv.h"
#include "lib/node/protocol.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { NODE_MEMBERS_MAX = 64 };
enum { NODE_VERSION = KV_VERSION };     /* the newest commands that this node understands: see consensus/upgrade.c */
enum { NODE_BASE_VERSION = 6 };         /* those of the previous release: each peer must understand them */
#define NODE_REQUESTS_MAX KNOB(NODE_REQUESTS_MAX, 1 << 16)  /* waiting at a node; one more is refused with error 11 */
/* of those that wait for a leader or its answer */
#define NODE_REQUEST_BYTES_MAX KNOB(NODE_REQUEST_BYTES_MAX, 256 << 20)
/* not yet read by whoever reads stdout; what is more is dropped and counted */
#define NODE_OUTPUT_BYTES_MAX KNOB(NODE_OUTPUT_BYTES_MAX, 256 << 20)
/* Of records that wait for a flush, and of cached entries that are not applied yet: see storage/flush.c. */
#define NODE_BACKLOG_BYTES KNOB(NODE_BACKLOG_BYTES, 32 << 20)
/* Each stage of a turn stops after the item that reaches this many bytes, and the next turn continues: see turn.c. */
#define NODE_STAGE_BYTES KNOB(NODE_STAGE_BYTES, 1 << 20)
/* Of one turn.  With fewer small writes, a batch would gain little, and the log is easier to read without one. */
#define NODE_BUSY_COMMANDS KNOB(BATCH_BUSY_COMMANDS, 8)
#define NODE_WATCHES_MAX KNOB(NODE_WATCHES_MAX, 100000)
#define NODE_CHANGES_MAX KNOB(NODE_CHANGES_MAX, 1000)  /* join, leave and transfer that wait */
#define NODE_LINE_BYTES KNOB(NODE_LINE_BYTES, 12 << 20)  /* of a client's line, the default */
/* more than the longest: what an entry travels with */
#define NODE_LINE_SLACK_BYTES KNOB(NODE_LINE_SLACK_BYTES, 1 << 20)
/* of entries' texts kept in memory once applied and durable */
#define NODE_CACHE_BYTES KNOB(NODE_CACHE_BYTES, 2 << 20)

struct node_options {
	const struct protocol *protocol;
	const void *own;                /* the protocol's own options, or NULL */
	const char *id;                 /* NULL: init says it */
	const char *members[NODE_MEMBERS_MAX];          /* the initial ones; none and no `join`: init names them */
	const char *untrimmed[NODE_MEMBERS_MAX];        /* the same, with the blanks that --nodes had around them */
	size_t member_count;
	bool members_split;             /* the only member is from the last of several --nodes options */
	bool join;                      /* knows no cluster: waits to be taken in */
	bool start_with_majority;       /* an empty directory may vote without a reply from every initial member */
	const char *data;               /* NULL: ./ID.PROTOCOL */
	bool is_volatile;
	const char *restore;            /* a backup that the directory begins with, or NULL */
	bool anew;                      /* make a cluster of this node alone of what the directory has, and return */
	struct {
		bool on, may_lose_writes;
		char **directories;
		size_t count;
	} salvage;                      /* write a backup from these directories, and return */
	uint32_t segment_bytes;
	uint64_t election_min_ns, election_max_ns, heartbeat_ns;
	uint64_t request_timeout_ns;
	uint64_t snapshot_entries, snapshot_bytes;      /* of the log since the last; 0: that is no reason */
	bool postpones_snapshots;       /* --snapshot-every was not given */
	bool no_batch;                  /* as the leader, log one command per entry */
	size_t line_max;                /* of a client's line */
	struct memory_limit memory;     /* the budget; 0 bytes: there is none */
	bool lockstep;
	bool under_netfault;            /* lockstep comes from the environment, as netfault sets it */
	bool started_by_netfault;       /* known before the init, in real time too */
	bool lease_reads;
	uint64_t priority;              /* the healthy voter with the highest one should lead */
	uint64_t seed;
	bool seeded;                    /* else one is drawn */
	const char *machine;            /* a command for sh, or NULL: lib/node/keys */
	uint64_t machine_timeout_ns;
	const char *metrics;            /* a file, or NULL */
	uint64_t metrics_every_ns;
	bool quiet;                     /* log no state changes */
	int notify_fd;                  /* -1: none */
};

/* Returns the signal that ended it, or 0 at the end of stdin. */
int node_run(const struct node_options *);

#endif
