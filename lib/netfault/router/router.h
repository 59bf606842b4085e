/*
 * router: the network logic that real and virtual time share. It maps names to endpoints, picks a node for lines to "*"
 * or a group, applies faults, counts lost lines, and implements the pseudo-node `net`.
 *
 * An end (endpoint) is a local node, a peer (a remote node) or a client. lib/netfault/realtime and
 * lib/netfault/lockstep own the clock, the processes and the I/O. They pass the router each line that an end writes,
 * and call it when something is due. The router calls back (struct router_calls) to deliver lines and to apply faults
 * to processes.
 *
 * Invariant: each line that an end wrote was delivered, was counted as lost, or is in flight in the traffic.
 */
#ifndef ROUTER_ROUTER_H
#define ROUTER_ROUTER_H

#include "lib/base/os/address.h"
#include "lib/base/buf.h"
#include "lib/base/json/wire.h"
#include "lib/netfault/rights/access.h"
#include "lib/netfault/network/fault_setup.h"
#include "lib/netfault/kit/names.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

enum router_kind {
	ROUTER_NODE,
	ROUTER_PEER,                    /* a remote node or, with `group`, a remote group */
	ROUTER_GROUP,                   /* the name of a group of local nodes */
	ROUTER_CLIENT,
	ROUTER_SERVICE,                 /* a Maelstrom service, built into netfault */
	ROUTER_TCP,                     /* a server behind the TCP proxy; it receives no lines */
};

/* Why a line was not delivered. */
enum router_loss {
	ROUTER_DELIVERED,               /* not lost */
	LOSS_UNKNOWN_DEST,              /* its dest is neither a node nor a client */
	LOSS_LEFT,                      /* the client disconnected before the reply */
	LOSS_DOWN,                      /* the node does not run */
	LOSS_QUEUE,                     /* the queue is full */
	LOSS_NO_MESSAGE,                /* it has no src or no dest, or is too long */
	LOSS_REFUSED,                   /* it broke an access rule (access.h) and was not a request */
	LOSS_REPORTED,                  /* stdout failed; that was reported, so the lines are not */
	LOSSES,
};

/* How a node's last process has ended. */
struct router_exit {
	bool has_happened, was_requested;
	int status;                     /* of waitpid */
	char *message;                  /* its last line on standard error, or NULL */
};

/* The router's part of a node, peer or client. Real and virtual time embed it in their own structs. */
struct router_end {
	struct router *router;
	enum router_kind kind;
	enum access access;             /* the rules that apply to its lines */
	const char *name;               /* of a node or a peer */
	bool group;                     /* the name stands for several nodes; one gets each line */
	struct router_group *in;        /* the group of a node or peer; NULL: the end is a group */
	char *label;                    /* in messages: "node 'n1'", "stdin" */
	char *const *argv;              /* of a local process; its owner keeps it */
	const char *directory;          /* where that process starts; NULL: here */
	bool up;                        /* lines can be delivered to it */
	bool refuses;                   /* a TCP server that currently refuses connections */
	bool outside;                   /* a node that --members does not list */
	bool initialized;               /* a local node that has replied to init, in any incarnation */
	bool ready;                     /* with --maelstrom: this incarnation has replied */
	uint64_t init_by_ns;            /* with --maelstrom: the run ends if it is not ready by then */
	uint64_t hinted_ns;             /* when this incarnation first got peer_down, or FAULT_NEVER */
	uint64_t started_ns;            /* when this incarnation started */
	uint64_t restart_ms;            /* --restart: the last delay */
	bool has_started;               /* this incarnation has replied to init, or has exited */
	bool holds_data, is_empty;      /* what the node has last reported of its directory */
	bool has_lists;                 /* the last report of its siblings has named some */
	struct router_exit last_exit;
	bool warned_partial;            /* its missing final newline has been reported */
	struct buf *inbox;              /* of a built-in end: its lines wait here until the turn ends */
	uint64_t lines, malformed;      /* lines that it wrote; how many of them were malformed */

	/* Clients only: */
	bool is_guarded;                /* the check of rights has written each of its lines */
	bool manages;                   /* it came through a Unix or loopback listener that allows control */
	bool has_other_name;            /* a --client that has sent a line under another name than its own */
	struct router_end *preferred;   /* the node that gets its lines to "*" */
	uint64_t requests, replies;     /* requests that reached a node; replies that reached the client */
	uint64_t reach;                 /* above each msg_id that it has used; UINT64_MAX: unknown, or it has a watch */
	uint64_t tag;                   /* of its aliases; 0: none of its names was in conflict */
	uint64_t rival;                 /* the tag of the last client that found one of its names taken */
	char long_name[WIRE_NAME_BYTES_MAX + 1];        /* the one name that its alias does not contain */
};

/* Local nodes that form one cluster: a --group, or all nodes that are in no group. */
struct router_group {
	struct router_end end;          /* must be first: the router casts it to the group */
	struct router_end **node;       /* a slice of router.node */
	size_t count;
	size_t next;                    /* round-robin cursor for choosing a node */
	struct router_end *serves;      /* the node that gets the lines for the group's name */
	struct buf members;             /* node_ids for init: always the initial members */
};

/* A TCP proxy. */
struct router_proxy {
	struct router_end end;          /* must be first: the router casts it */
	const char *listen;             /* with the port that was chosen */
	char server[ADDRESS_BYTES_MAX + 1];
};

struct router_calls {
	/* Updates now_ns. NULL if now_ns is always current. */
	void (*update_clock)(struct router *);
	/* Delivers whole lines to an end that is up. `from` is NULL for the router or a sender that has left. */
	enum router_loss (*put)(struct router_end *to, struct router_end *from, const char *lines, size_t len);
	/* Applies a process fault, such as a crash or a pause, to a local node or a TCP server. */
	void (*apply_fault)(struct router_end *, const struct fault_order *);
	/* Returns why a client's request to crash or restart the node must be refused, or NULL. */
	const char *(*refuse)(const struct router_end *, enum fault_kind);
	/*
	 * Sets the address of a remote node or group; a NULL address removes it. The name and the address are already
	 * validated. Returns NULL, or the reason for a refusal. The callback is NULL if peers cannot change.
	 */
	const char *(*peer)(struct router *, const struct net_peer *);
	/* Adds a proxy or, without `server`, removes it. Returns NULL, or the reason for a refusal and its code. */
	const char *(*proxy)(struct router *, const struct net_tcp *, enum wire_code *);
	/* Reads the file of --rights again. Returns NULL, or the reason for a refusal. */
	const char *(*reload_rights)(struct router *);
	/* Called after faults have started or ended. May be NULL. */
	void (*faults_changed)(struct router *);
	/* The same, with the orders that were applied. May be NULL. */
	void (*faults_applied)(struct router *, const struct fault_out *);
	/* Ends the run with this status. */
	void (*end)(struct router *, enum exit_status);
	/* During a replay: true if the trace has the fault that a client requests. If NULL, the fault is applied. */
	bool (*replayed)(struct router *, enum fault_kind, uint64_t *id);
};

struct router {
	const struct net_options *options;
	const struct router_calls *calls;
	uint64_t now_ns;                /* since the start; never decreases */
	uint64_t fault_origin_ns;       /* when the fault model's clock showed 0; not 0 only with --ready */
	size_t fault_steps;             /* real time: how many more deadlines of faults this turn may apply */
	bool quiet;                     /* print no warnings: the second run of --twice */
	bool closing;                   /* shutting down: lines for unknown names do not count as lost */
	struct fault_setup faults;
	struct names names;             /* maps names to ends; nodes and peers keep their names */
	struct router_end *node[FAULT_NODES_MAX];       /* local nodes, then peers, in the order given */
	struct router_end *listed[FAULT_NODES_MAX];     /* in init's order: sorted by name if there are peers */
	size_t nodes, here;             /* all nodes; the local ones, which come first */
	struct router_proxy *proxy[NET_TCPS_MAX];       /* the oldest first */
	size_t proxies;
	struct router_group single;     /* the local nodes in no group, which come first */
	struct router_group *group;     /* as given */
	struct router_end *any;         /* the group that "*" means, if all nodes are in one */
	bool unclear;                   /* "*" could be any of several groups */
	struct router_end *wire;        /* in a run without nodes: the end that gets every line */
	struct traffic_link *unnamed;   /* the link of the wire's lines without src and dest */
	uint64_t lost[LOSSES];
	bool faulted;                   /* the plan or the nemesis has started a fault */
	bool hinted_maelstrom;          /* the hint about --maelstrom was printed or is not needed */
	uint64_t malformed_clients;     /* clients that have sent a malformed line */
	bool warned_refused[ACCESS_WHYS];
	struct router_requester *requester;     /* the client whose crash or restart is being applied */
	struct builtin_endpoint *builtin;       /* built-in ends: services, and the workload's clients */
	size_t builtins;
	size_t unready;                 /* running local nodes that have not replied to init */
	bool all_ready;                 /* all nodes were ready at some point */
	struct buf held;                /* requests that wait for a node to be ready, with newlines */
	size_t held_bytes_max;
	uint64_t numbers;               /* the next Maelstrom id */
	uint64_t between;               /* lines between nodes and services since all were ready */
	FILE *history;                  /* of the workload; or NULL */
	struct buf numbered;            /* outgoing lines, each with its Maelstrom id */
	struct buf line;                /* the line being built */
	struct buf for_any;             /* a line for a group, rewritten for its nodes */
	uint64_t tags;                  /* alias tags issued so far */
	struct buf aliased, unaliased;  /* a request with an alias as its src; a reply with the client's own name */
};

/* Call before any process starts. Exits if the options, the plan or the trace are invalid. */
void router_open(struct router *, const struct net_options *, const struct router_calls *, bool quiet);
/* Frees the copies of a long line.  Call it while no line is being routed. */
void router_trim(struct router *);
/* Reports lost lines and closes the trace. Returns `status`, or EXIT_SYSTEM if the trace could not be written. */
enum exit_status router_close(struct router *, enum exit_status);

/* Like warn, but prints nothing if the router is quiet. */
__attribute__((format(printf, 2, 3)))
void router_warn(const struct router *, const char *fmt, ...);

/* Adds a node or peer whose `name` and `kind` are set. Add local nodes first. Exits if the name is unusable. */
void router_add(struct router *, struct router_end *);
/*
 * Add and remove a peer during the run. Adding returns false if there are too many names. The caller frees a removed
 * peer's label. If the peer sends more lines, the caller must stop it and call names_forget before freeing it.
 */
__attribute__((warn_unused_result))
bool router_add_peer(struct router *, struct router_end *);
void router_remove_peer(struct router *, struct router_end *);
/* Returns a label such as "node 'n1'". The caller frees it. */
char *router_label(const char *what, const char *name);
/* Returns the argv of a node's command, with {id} replaced. */
char **router_words(const struct net_options *, const struct net_node *);
void router_free_words(char **);
/* Raises the limit on open descriptors as far as possible.  Returns the new limit. */
size_t router_raise_limit(void);

/* --- router.c: lines --- */

/* Routes whole lines that the end wrote. Consecutive lines for the same end are delivered in one batch. */
void router_lines(struct router_end *from, const char *lines, const char *end);
/* Routes one line. line[len] is its newline. */
void router_line(struct router_end *from, const char *line, size_t len);
/* Counts a malformed line, and logs why. */
void router_malformed(struct router_end *from, const char *why);
void router_too_long(struct router_end *from);
/* Logs that a node's last output lacks a newline. Called when the output ends or a reply is overdue. */
void router_warn_partial_line(struct router_end *from);
/* Delivers the next message that is due. */
void router_arrival(struct router *);

/* --- router/alias.c: names of clients --- */

/*
 * Maps `src`, now `owner`'s, to `from`, unless the name is not a client's. Returns false if there are too many names.
 */
bool router_learn(struct router_end *from, struct wire_text src, const struct router_end *owner);
/* True if the client's line has a msg_id. Raises the client's `reach` to cover it. */
bool router_track_request(struct router_end *from, const char *line, size_t len, const char *dest_end);
/* As router_learn.  If the name is in conflict, the line is replaced by `aliased`, valid until the next call. */
bool router_claim(struct router_end *from, const char **line, size_t len, struct wire_text src);
/* Returns the recipient of a line for a name of `to`, which has a tag. For a former client, that end is down. */
struct router_end *router_recipient(struct router_end *to, struct wire_text dest, const char *line, size_t len);
/* Returns the line with the client's own name as dest. It is valid until the next call. */
const char *router_unalias(const struct router_end *to, const char *line, size_t *len);
/* The client's `reach` if a reply or an event can still come for it, else 0. */
uint64_t router_owed(const struct router_end *client);
void router_readdress(struct buf *line, struct wire_text src, struct wire_text dest, struct wire_text body);

/* --- router/any.c: lines for "*" or a group --- */

/* Returns the node for a client's line to "*". If there is none, counts the line as lost and returns NULL. */
struct router_end *router_any_node(struct router_end *client);
/* For a local group, returns the node that serves it, which is up if any is. Returns any other end itself. */
struct router_end *router_serving(struct router_end *);
/* Examines a reply from the node that serves the client. After error 11, later requests go to another node. */
void router_declined(struct router_end *client, struct router_end *by, const char *line, size_t len, const char *dest_end);
/*
 * Rewrites the dest of a line for a group to "*", which any node accepts, as does a netfault that does not know the
 * group's name. The result is valid until the next call.
 */
const char *router_for_any(struct router *, const char *line, size_t *len, struct wire_text dest);

/* --- router/admit.c: enforcing the access rules --- */

/* Classifies a name. `owner` may be NULL. */
enum access_name router_classify(const struct router_end *owner, struct wire_text name);
/*
 * Returns the class of the sender for the access rules. A remote group has its own namespace, so a reply from one of
 * its nodes to a client is accepted even if a local node has the same name.
 */
enum access_name router_sender_class(const struct router_end *from, enum access_name src_is, enum access_name dest_is);
/* True if the line is accepted. A refused line gets an error reply, or is counted as lost. */
bool router_admit(struct router_end *from, const char *line, size_t len, struct wire_text src, struct wire_text dest);

/* Examines the first lines of a peer. Warns if they are the hello of a node with another name. */
void router_check_peer_name(const struct router_end *peer, const char *lines, const char *end);
/* Replies to a connection's request for an unknown dest with the list of nodes. Returns false if it sent no reply. */
bool router_reject_unknown_dest(struct router_end *from, const char *line, size_t len, struct wire_text dest);

/* --- router/control.c: faults, and messages between `net` and the nodes --- */

/* Applies the faults that are due. router_faults_due returns the time of the next one, or FAULT_NEVER. */
void router_faults(struct router *);
uint64_t router_faults_due(const struct router *);
/* For --ready: no fault applies between these two calls.  The second one starts the fault model's clock. */
void router_hold_faults(struct router *);
void router_release_faults(struct router *);
/* Call when a node's process has started, to send its init, and when it has exited, with the status of waitpid. */
void router_started(struct router_end *);
void router_exited(struct router_end *, int status, bool requested);
/* Logs how a process ended.  `fails`: this fails the run.  `restarts`: also sets and logs the end's next restart_ms. */
void router_log_exit(struct router_end *, int status, bool fails, bool restarts);
/* True if the status of waitpid is a normal reaction to SIGTERM or SIGKILL. */
bool is_expected_exit(int status);
/* Logs the errno of a process that did not start.  Returns EXIT_SYSTEM if a retry may help, else EXIT_USAGE. */
enum exit_status router_cannot_start(const struct router_end *, const char *program, int why);
/* Returns the cause if the process has exited because a script cannot run (lib/base/os/script.h), and otherwise NULL. */
const char *router_script_fault(const struct router_end *, int status);
/* Sends peer_down to the other local nodes of its group and, if `everywhere`, to the peers. */
void router_down(struct router_end *, bool everywhere);
/* Applies a fault. Returns NULL and sets *id, to 0 if the fault has none, or returns why it failed. */
const char *router_order(struct router *, const struct fault_order *, uint64_t *id);
/* Handles a node's line for `net`, such as the reply to init. */
void router_handle_init_reply(struct router_end *node, const char *line, size_t len);
/* Sends router.line, which bypasses the faults. */
void router_send_direct(struct router_end *to, const char *src, struct wire_text dest);

/* --- router/siblings.c: what empty nodes must know about the other local nodes --- */

/* Call when a node's process has started. Appends fields to its init, if it needs them before its first step. */
void router_siblings_start(struct router_end *, struct buf *init);
/* Examines a node's line for `net`. */
void router_siblings_receive(struct router_end *, const struct wire_line *);
void router_siblings_exit(struct router_end *, int status, bool requested);

/* --- router/exits.c: why nodes are down --- */

/* Keeps the last message of a node that has exited. `lines` is the end of its standard error. */
void router_note_last_words(struct router_end *, const char *lines);
/* Appends the fields of exits_ok to router.line. The details are those messages, and the path of the log. */
void router_put_exits(struct router *, bool with_details);

/* --- router/request.c: clients' requests to `net` --- */

void router_request(struct router_end *from, const char *line, size_t len);
/* Appends a name to an open JSON array. */
void router_put_name(struct buf *array, const char *name);

/*
 * The reply to a client's crash or restart waits until all named nodes are down or up. A callback that finishes later
 * calls router_wait, and passes the result to router_waited when it is done. `why` is 0 or an errno value.
 */
struct router_requester *router_wait(struct router *);
void router_waited(struct router *, struct router_requester *, int why);

/*
 * Replies with error 11 to a request that no node of the group could be given, even if another netfault forwarded it.
 * The client then knows that the request had no effect, and can retry.
 */
void router_unserved(struct router *, const char *group, const char *line, size_t len);

/* --- router/builtin.c: services, and the clients of a workload --- */

void router_builtin_open(struct router *);
void router_builtin_close(struct router *);
/* Runs the built-in services and clients. router_builtin_due returns the time of their next turn, or FAULT_NEVER. */
void router_builtin_turn(struct router *);
uint64_t router_builtin_due(const struct router *);

/* --- router/maelstrom.c: how Maelstrom treats its nodes --- */

/* Call when a node has replied to init, or has exited without a reply. */
void router_is_ready(struct router_end *);
/* With --maelstrom, ends the run because the node failed to initialize. `how` is the reason. */
void router_no_init(struct router_end *, const char *how);
/* Suspends the init timeout of a paused node, and restarts it when the node resumes. */
void router_hold_init(struct router_end *, bool stands);
/* Returns the earliest init deadline, or FAULT_NEVER. Call router_check_inits when it has passed. */
uint64_t router_next_init(const struct router *);
void router_check_inits(struct router *);
/* Holds back a client's request until the nodes have replied to init. Returns false if it need not wait. */
bool router_holds(struct router_end *from, const struct router_end *to, const char *line, size_t len);
/*
 * Call when a client's replies are overdue, or a node has exited by itself. If the cause may be a Maelstrom node that
 * runs without --maelstrom, these suggest the option, once.
 */
void router_hint_no_reply(struct router *);
void router_hint_exit(struct router_end *, int status);
/* As wire_parse, but reads a null msg_id or in_reply_to as absent, as Maelstrom does. */
int router_parse(struct wire_line *, const char *text, size_t len);
/* Returns the lines, each with a Maelstrom "id" field. The result is valid until the next call. */
const char *router_number(struct router *, const char *lines, size_t *len);

/* --- Shared by the router's files --- */

/* Delivers lines to an end that is up, through its inbox or the `put` callback. */
enum router_loss router_deliver(struct router_end *to, struct router_end *from, const char *lines, size_t len);

/* Traces a line that bypasses the faults. Returns its link, or NULL if there is no trace. */
struct traffic_link *router_trace(struct router *, struct wire_text src, struct wire_text dest, const char *line, size_t len);
/* Delivers one line. A loss is counted and, unless the link is NULL, traced. */
enum router_loss router_put(struct router *, struct traffic_link *, struct router_end *to, struct router_end *from,
			    const char *line, size_t len);

/* Empties a buffer for its next lines, and returns it. */
static inline struct buf *router_blank(struct buf *b)
{
	buf_clear(b, 1 << 16);
	return b;
}

/* Returns the src of init messages. */
static inline const char *router_init_from(const struct router *r)
{
	return r->options->cluster.maelstrom ? "c0" : "net";
}

static inline bool router_owns(const struct router_end *e, struct wire_text name)
{
	return e->kind != ROUTER_CLIENT && wire_text_is(name, e->name);
}

/*
 * Returns the value of "type" if that field directly follows dest, as it usually does, else NULL. dest_end is the end
 * of dest, or NULL if dest is not a slice of the line.
 */
static inline const char *router_type_at(const char *line, size_t len, const char *dest_end)
{
	static const char before[] = "\",\"body\":{\"type\":\"";

	if (!dest_end || (size_t)(line + len - dest_end) <= strlen(before) || memcmp(dest_end, before, strlen(before)) != 0)
		return NULL;
	return dest_end + strlen(before);
}

static inline void router_update_clock(struct router *r)
{
	if (r->calls->update_clock)
		r->calls->update_clock(r);
}

#endif
