/*
 * router: what the network is, in real and in virtual time: whose a name is, who takes what is for anyone, which faults a
 * line meets, what is lost and why, and what `net` itself says and obeys.
 *
 * An end is a node here, a node elsewhere, or a client.  Real time (this folder) and virtual time (lib/netfault/lockstep) have the
 * clock, the processes and the bytes: they hand over what an end wrote and say what is due; the router calls them back
 * (struct router_calls) for what an end gets and for what happens to a process.
 *
 * Invariant: a line that an end wrote was delivered, or lost and counted, or is under way in the traffic.
 */
#ifndef ROUTER_ROUTER_H
#define ROUTER_ROUTER_H

#include "lib/base/buf.h"
#include "lib/base/json/wire.h"
#include "lib/netfault/router/door.h"
#include "lib/netfault/router/fault_setup.h"
#include "lib/netfault/router/names.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

enum router_kind {
	ROUTER_NODE,
	ROUTER_PEER,                    /* a node elsewhere, or, with `group`, several */
	ROUTER_GROUP,                   /* the name of nodes here */
	ROUTER_CLIENT,
	ROUTER_SERVICE,                 /* one of Maelstrom's, in netfault itself */
	ROUTER_TCP,                     /* a server that connections pass through to: no line is for it */
};

/* Why a line was not carried. */
enum router_loss {
	ROUTER_TAKEN,                   /* it was */
	LOSS_NOBODY,                    /* its dest is no node, and no client has that name */
	LOSS_LEFT,                      /* the client has gone: it did not wait for its answer */
	LOSS_DOWN,                      /* the node does not run */
	LOSS_QUEUE,                     /* too much waits already */
	LOSS_NO_MESSAGE,                /* it has no src or no dest, or is too long */
	LOSS_REFUSED,                   /* it may not be said where it came in (door.h), and was no request */
	LOSS_TOLD,                      /* stdout failed: that was told, and its lines are not counted */
	LOSSES,
};

/* Part of what real or virtual time has of a node, a peer or a client. */
struct router_end {
	struct router *router;
	enum router_kind kind;
	enum door door;                 /* by which its lines come in */
	const char *name;               /* of a node or a peer */
	bool group;                     /* the name is that of several nodes: one of them gets what is for it */
	struct router_group *in;        /* of a node or a peer: those that it hears of; NULL: it is a group */
	char *label;                    /* in messages: "node 'n1'", "stdin" */
	bool up;                        /* lines are carried to it */
	bool refuses;                   /* a server, which takes no connections now */
	bool outside;                   /* a node that is none of --members */
	bool begun;                     /* a node here that has taken an init, in this process or one before */
	bool ready;                     /* and in this one */
	uint64_t init_by_ns;            /* with --maelstrom: the run ends if it is not ready then */
	uint64_t hinted_ns;             /* when this process was first told that another node is down; FAULT_NEVER */
	uint64_t started_ns;            /* of this process */
	uint64_t restart_ms;            /* --restart: the last delay */
	bool unended;                   /* that a line of its has no newline has been told */
	struct buf *inbox;              /* it is in netfault itself: lines for it wait there until the turn is over */
	uint64_t lines, wrong;          /* written by it so far; of them, no messages */

	/* Of a client: */
	struct router_end *preferred;   /* the node that gets its lines to "*" */
	uint64_t asked, answered;       /* requests that reached a node, and answers that reached the client */
	uint64_t reach;                 /* above each msg_id that it has used; UINT64_MAX: unknown, or it has a watch */
	uint64_t tag;                   /* of its aliases; 0: none of its names was in conflict */
	uint64_t rival;                 /* the tag of the last client that found one of its names taken */
	char long_name[WIRE_NAME_BYTES_MAX + 1];        /* the one name that its alias does not contain */
};

/* Nodes here that know of each other: a group (--group), or those that are in none. */
struct router_group {
	struct router_end end;          /* first: the router knows a group by it */
	struct router_end **node;       /* in router.node, where they follow each other */
	size_t count;
	size_t next;                    /* who is tried next for what is for anyone */
	struct router_end *serves;      /* of a group: gets what is for its name */
	struct buf members;             /* as init lists them: those of the beginning, whoever comes or goes */
};

struct router_calls {
	/* Brings now_ns up to date; NULL: it always is. */
	void (*look)(struct router *);
	/* `count` lines, each with its newline, for an end that is up.  `from` wrote them, or is NULL: the router, or one that left. */
	enum router_loss (*put)(struct router_end *to, struct router_end *from, const char *lines, size_t len, size_t count);
	/* A crash, a pause and the like of a node here. */
	void (*befall)(struct router_end *, const struct fault_order *);
	/* Why a node cannot be crashed or started again as a client asks; NULL: it can. */
	const char *(*refuse)(const struct router_end *, enum fault_kind);
	/*
	 * A node or a group elsewhere is reached at that address from now on; NULL: it is forgotten.  Name and address are right.  NULL,
	 * or why it cannot be.  No such call: the network stays as it began.
	 */
	const char *(*peer)(struct router *, const struct net_peer *);
	/* The run ends, with that status. */
	void (*end)(struct router *, enum exit_status);
	/* In the repetition of a trace: the fault that a client asks for is in the trace, or not.  NULL: it is carried out. */
	bool (*replayed)(struct router *, enum fault_kind, uint64_t *id);
};

struct router {
	const struct net_options *options;
	const struct router_calls *calls;
	uint64_t now_ns;                /* since the start; never falls */
	bool quiet;                     /* nothing is told: the second of two runs */
	bool deaf;                      /* it ends: what nodes still say to clients is no loss */
	struct fault_setup faults;
	struct names names;             /* to ends; those of nodes and peers stay theirs */
	struct router_end **node;       /* nodes here, then peers, as given */
	struct router_end **listed;     /* the same in the order that init has: the names' where there are peers */
	size_t nodes, here;             /* all; the first so many are here */
	struct router_group single;     /* nodes here that are in no group, which come first */
	struct router_group *group;     /* as given */
	struct router_end *any;         /* the group that "*" is, where all nodes are in one */
	bool unclear;                   /* "*" could be any of several groups */
	struct router_end *wire;        /* without nodes: who gets everything */
	struct traffic_link *unnamed;   /* of its lines that name nobody */
	uint64_t lost[LOSSES];
	bool told_nobody;
	bool told_maelstrom;            /* that there is an option for nodes like these */
	uint64_t told_wrong;            /* clients that said what is no message */
	bool told_refused[DOOR_WHYS];
	struct router_asker *asker;     /* a client whose crash or restart is being carried out */
	struct router_inside *inside;   /* services, and the clients of a workload */
	size_t insides;
	size_t unready;                 /* nodes here that run and have not answered their init */
	bool all_ready;                 /* they had, once */
	struct buf held;                /* requests that wait for that, each with its newline */
	uint64_t numbers;               /* given to lines for nodes */
	uint64_t between;               /* lines from nodes and services to others of them, while a workload asks */
	FILE *history;                  /* of the workload; or NULL */
	struct buf numbered;            /* lines with theirs */
	struct wire_names *error_names; /* of the members of an error: code, text */
	struct buf line;                /* being made */
	struct buf for_any;             /* a line for a group, as its nodes get it */
	uint64_t tags;                  /* given to clients */
	struct buf aliased, unaliased;  /* a request with an alias as its src; a reply with the client's own name */
};

/* Before anything is started: what is not right with options, plan or trace ends the process. */
void router_open(struct router *, const struct net_options *, const struct router_calls *, bool quiet);
/* Lines lost are told; the trace is closed.  `status`, or EXIT_SYSTEM where it could not be written. */
enum exit_status router_close(struct router *, enum exit_status);

/* As warn, but where the router is quiet. */
__attribute__((format(printf, 2, 3)))
void router_warn(const struct router *, const char *fmt, ...);

/* A node or a peer, `name` and `kind` set; those here come first.  Ends the process where its name cannot be had. */
void router_add(struct router *, struct router_end *);
/*
 * A peer comes, or goes, while the run goes on.  False: there are too many names.  Of one that has gone the label is the caller's
 * to free, and what it still says has to end before it is freed: names_forget takes back what it has said by then.
 */
__attribute__((warn_unused_result))
bool router_add_peer(struct router *, struct router_end *);
void router_remove_peer(struct router *, struct router_end *);
/* "node 'n1'", for the caller to free. */
char *router_label(const char *what, const char *name);
/* The words of a node's command, NULL behind the last. */
char **router_words(const struct net_options *, const struct net_node *);
void router_free_words(char **);
/* Raises the limit on open descriptors as far as possible.  Returns the new limit. */
size_t router_raise_limit(void);

/* --- router.c: lines --- */

/* Whole lines that the end wrote; neighbours for one end go on as one piece. */
void router_lines(struct router_end *from, const char *lines, const char *end);
/* One of them, its newline at line[len]. */
void router_line(struct router_end *from, const char *line, size_t len);
/* A line that is no message, and why. */
void router_wrong(struct router_end *from, const char *why);
void router_too_long(struct router_end *from);
/* The last thing that a node said has no newline behind it, and nothing more comes, or somebody waits for it in vain. */
void router_unended(struct router_end *from);
/* The next message that has arrived by now. */
void router_arrival(struct router *);

/* --- router/alias.c: names of clients --- */

/* The name, which is `owner`'s so far, leads to the end from now on, unless it is a node's.  False: too many names. */
bool router_learn(struct router_end *from, struct wire_text src, const struct router_end *owner);
/* Does the line of a client have a msg_id?  If so, the client's `reach` covers it from now on. */
bool router_asks(struct router_end *from, const char *line, size_t len, const char *dest_end);
/* As router_learn.  If the name is in conflict, the line is replaced by `aliased`, valid until the next call. */
bool router_claim(struct router_end *from, const char **line, size_t len, struct wire_text src);
/* The recipient of a line for a name of `to`, which has a tag.  A line for a former client gets an end that is down. */
struct router_end *router_recipient(struct router_end *to, struct wire_text dest, const char *line, size_t len);
/* The line as the client gets it; valid until the next call. */
const char *router_unalias(const struct router_end *to, const char *line, size_t *len);
/* The client's `reach` if a reply or an event can still come for it, else 0. */
uint64_t router_owed(const struct router_end *client);
void router_readdress(struct buf *line, struct wire_text src, struct wire_text dest, struct wire_text body);

/* --- router/any.c: who takes what is for anyone --- */

/* Who gets what is for "*", for a client; NULL: nobody does, and the line is lost and counted. */
struct router_end *router_anyone(struct router_end *client);
/* Who gets what is for this name: of a group here a node, up if any of them is. */
struct router_end *router_serving(struct router_end *);
/* A client got an answer from who serves it.  If that one cannot serve now, another one gets what comes next. */
void router_declined(struct router_end *client, struct router_end *by, const char *line, size_t len, const char *dest_end);
/*
 * A line for a group, as it goes there: with "*" as dest, so that a netfault which does not know the group's name takes it, and
 * any node.  Valid until the next one.
 */
const char *router_for_any(struct router *, const char *line, size_t *len, struct wire_text dest);

/* --- router/access.c: what may be said --- */

/* Of a name that is `owner`'s, if anybody's. */
enum door_name router_whose(const struct router_end *owner, struct wire_text name);
/*
 * The same of who says something to whom, as far as it is about what may be said.  A group elsewhere has names of its own: what a
 * node there answers to a client passes, even if one here has that name.
 */
enum door_name router_speaker(const struct router_end *from, enum door_name src_is, enum door_name dest_is);
/* Does the line pass?  One that does not is answered, or lost and counted. */
bool router_lets_in(struct router_end *from, const char *line, size_t len, struct wire_text src, struct wire_text dest);

/* A client's connection asks somebody who is not there: it is told so, and which nodes there are.  False: it asks nothing. */
bool router_asks_nobody(struct router_end *from, const char *line, size_t len, struct wire_text dest);

/* --- router/control.c: faults, and what `net` says and obeys --- */

/* The faults that are due now, and when there are more; FAULT_NEVER. */
void router_faults(struct router *);
uint64_t router_faults_due(const struct router *);
/* A process of the node has been started: it gets its init.  It has ended, with that status of waitpid. */
void router_started(struct router_end *);
void router_ended(struct router_end *, int status, bool asked);
/* Logs how a process ended.  `fails`: this fails the run.  `restarts`: also sets and logs the end's next restart_ms. */
void router_log_exit(struct router_end *, int status, bool fails, bool restarts);
/* True if the status of waitpid is a normal reaction to SIGTERM or SIGKILL. */
bool router_obeyed(int status);
/* Logs the errno of a process that did not start.  Returns EXIT_SYSTEM if a retry may help, else EXIT_USAGE. */
enum exit_status router_cannot_start(const struct router_end *, const char *program, int why);
/* The other nodes are told that it is down: those here, and, where `everywhere`, those elsewhere too. */
void router_down(struct router_end *, bool everywhere);
/* A fault that is not a client's.  What cannot be carried out is left out. */
void router_order(struct router *, const struct fault_order *);
/* A line to `net`. */
void router_obey(struct router_end *from, const char *line, size_t len);

/*
 * A crash that a client asks for is answered when all the nodes that it names are down, and a restart when they are up: who
 * carries it out and needs time for that takes r->asker along, and says when that is done; why: 0 or errno.
 */
struct router_asker *router_wait(struct router *);
void router_waited(struct router *, struct router_asker *, int why);

/*
 * No node of the group could be given the line.  A client that asks hears so at once, whoever passed its request on: it may ask
 * again, and knows that nothing has happened.
 */
void router_unserved(struct router *, const char *group, const char *line, size_t len);

/* --- router/builtin.c: services, and the clients of a workload --- */

void router_open_inside(struct router *);
void router_close_inside(struct router *);
/* What services and clients in here have to do now, and when there is more; FAULT_NEVER. */
void router_inside_turn(struct router *);
uint64_t router_inside_due(const struct router *);

/* --- router/maelstrom.c: how Maelstrom treats its nodes --- */

/* A node has been started; it has answered its init, or has ended before that. */
void router_await_init(struct router_end *);
void router_is_ready(struct router_end *);
/* It does not begin at all, as `how` says: without its answer the run ends. */
void router_no_init(struct router_end *, const char *how);
/* It stands still, or goes on: only then does its time for the answer run. */
void router_hold_init(struct router_end *, bool stands);
/* When the time of the next node is over that has not answered, FAULT_NEVER; and then. */
uint64_t router_next_init(const struct router *);
void router_look_at_inits(struct router *);
/* Is it a request that has to wait for a node's answer to its init?  Then it is kept. */
bool router_holds(struct router_end *from, const struct router_end *to, const char *line, size_t len);
/*
 * Without --maelstrom: a client waits in vain for answers, or a node has ended by itself.  Where that may be as the node was written for
 * Maelstrom, the option is named, once.
 */
void router_unanswered(struct router *);
void router_ended_itself(struct router_end *, int status);
/* The lines with a number each, as "id"; valid until the next call. */
const char *router_number(struct router *, const char *lines, size_t *len);

/* --- Between the two --- */

/* Lines for an end that is up: into its inbox, or by the calls. */
enum router_loss router_carry(struct router_end *to, struct router_end *from, const char *lines, size_t len, size_t count);

/* A line that passes no faults is in the trace, if there is one; NULL: there is none. */
struct traffic_link *router_trace(struct router *, struct wire_text src, struct wire_text dest, const char *line, size_t len);
/* To an end; what was sent on the link could not be delivered where this is not taken. */
enum router_loss router_put(struct router *, struct traffic_link *, struct router_end *to, struct router_end *from,
			    const char *line, size_t len);

/* Who sends a node its init. */
static inline const char *router_init_from(const struct router *r)
{
	return r->options->maelstrom ? "c0" : "net";
}

static inline bool router_owns(const struct router_end *e, struct wire_text name)
{
	return e->kind != ROUTER_CLIENT && wire_text_is(name, e->name);
}

static inline struct wire_text router_text(const char *s)
{
	return (struct wire_text){ s, strlen(s) };
}

/*
 * The type of a line where it usually is, right behind dest, which ends at dest_end or is not in the line (NULL); NULL: it is not
 * there.
 */
static inline const char *router_type_at(const char *line, size_t len, const char *dest_end)
{
	static const char before[18] = "\",\"body\":{\"type\":\"";

	if (!dest_end || (size_t)(line + len - dest_end) <= sizeof(before) || memcmp(dest_end, before, sizeof(before)) != 0)
		return NULL;
	return dest_end + sizeof(before);
}

static inline void router_look(struct router *r)
{
	if (r->calls->look)
		r->calls->look(r);
}

#endif
