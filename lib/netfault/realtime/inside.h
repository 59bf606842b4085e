/*
 * inside: the network in real time: its structures, and what its files offer each other.
 *
 * A turn of the loop: every end that has something is read once, and its lines go to the queues of other ends (router.h);
 * and before the loop waits again, what is due is done (scheduler) and every queue is written (port).  So all that
 * came together leaves in one write an end, and a single line leaves at once.
 *
 * Invariant: memory of a port is freed, and one whose output failed is closed, at the end of a turn alone.
 */
#ifndef REALTIME_INSIDE_H
#define REALTIME_INSIDE_H

#include "lib/base/buf.h"
#include "lib/base/os/address.h"
#include "lib/netfault/kit/settings.h"
#include "lib/netfault/cluster/cluster.h"
#include "lib/netfault/cluster/exits.h"
#include "lib/netfault/realtime/net.h"
#include "lib/netfault/realtime/port/budget.h"
#include "lib/netfault/realtime/port/intake.h"
#include "lib/netfault/realtime/port/send_buffers.h"
#include "lib/netfault/realtime/port/watch.h"
#include "lib/netfault/evidence/words.h"

#include <stdbool.h>
#include <sys/types.h>
#include <uv.h>

enum {
	NET_READ_BYTES = 1 << 18,       /* asked of a read at once */
	NET_PIPE_BYTES = 1 << 20,       /* in a pipe to or from a node; less where nodes are many */
	NET_HOLD_BYTES = 1 << 20,       /* a client is held back while more than that waits, or half of --queue */
	NET_ASKS_MAX = 1024,            /* crashes and restarts of a node that wait for its end */
	NET_GRACE_MS = 2000,            /* between SIGTERM and SIGKILL */
};

/* An end of the traffic: a node, a peer, or a client. */
struct port {
	struct router_end end;          /* first: the router knows a port by it */
	struct net *net;
	struct watch *in, *out;         /* NULL: closed */
	struct buf partial;             /* of a line whose end has not come */
	uint64_t pace_ms;               /* when it said something last: a connection, the end of a line, or so much of one */
	size_t pace_len;                /* of `partial`, then */
	bool known;                     /* a first line has come, or need not */
	bool dismissed;                 /* we close it, and read no more of it */
	bool skipping;                  /* inside a line that is too long */
	struct buf queue;               /* waits to be written */
	struct budget_account account;
	struct intake_ticket ticket;
	struct send_buffer_slot *send_buffer;   /* NULL: it has no large one */
	bool full;                      /* the loop tells when `out` takes more */
	uint64_t full_ms;               /* since then */
	bool overflowed;                /* that lines were lost has been told */
	bool holds;                     /* it is held_by of some client that is not read */
	int broken;                     /* errno of a write that failed */
	bool gone;                      /* a client that is over: freed at the end of the turn */
	bool dirty;                     /* in net->dirty, for the end of the turn */
	struct port *next_dirty;

	/* Of a client: */
	struct port *next;              /* in net->clients */
	struct listener *listener;      /* that accepted it; NULL for stdin */
	struct restricted *restricted;  /* NULL: it has no client's name */
	struct port *held_by;           /* for whom too much waits to read on: a node it has sent to, or itself */
	struct timer *drain;            /* its input has ended, answers are waited for */
	bool drain_late;                /* the time for that was over at the last look */
	uint64_t drain_ends_ms;
};

/* What is to be done when a node is down. */
struct ask {
	bool restart;
	struct deferred_reply *asker; /* or NULL: a fault of its own */
};

struct child {
	struct port port;               /* up: until its pipe is closed or it ends */
	struct member *member;
	pid_t pid;                      /* 0: there is no process */
	bool asked_to_end;              /* what ends it is ours */
	bool overdue;                   /* it still ran when the grace period after SIGTERM expired */
	bool paused;                    /* by SIGSTOP */
	bool by_fault;                  /* a plan or the nemesis ends it: that is no news */
	struct watch *err;              /* its stderr */
	struct words words;             /* said on it */
	struct ask ask[NET_ASKS_MAX];
	size_t ask_count;
	struct timer *again;            /* --restart: it is started then */
	uint64_t lines_before;          /* that its earlier processes wrote */
	unsigned failed_starts;         /* --supervise: in a row */
	bool has_served;                /* --supervise: one of its processes started well */
};

/* A node elsewhere, and the connection to it.  At another address it is another peer. */
struct peer {
	struct port port;               /* up while there is one */
	char name[WIRE_NAME_BYTES_MAX + 1];
	const char *next;               /* in `given`: where the next attempt is made */
	char text[ADDRESS_BYTES_MAX + 1];       /* of `address` */
	struct address address;         /* of the last one */
	bool told;                      /* that it is not */
	struct watch *connecting;
	struct timer *timer;            /* of an attempt, or until the next one */
	uint64_t wait_ms;               /* before the next one */
	uint64_t since_ms;              /* when it was connected */
	uv_getaddrinfo_t lookup;        /* of its host's name */
	bool looking;
	struct addrinfo *hosts;         /* found last */
	size_t attempts;
	bool closed;                    /* for good */
	bool forgotten;                 /* and in net->peer no more: freed when nothing leads to it */
	char given[];                   /* its address; of a group: several, with commas */
};

/* Why a connection was closed by us. */
enum closing { CLOSED_FOREIGN, CLOSED_SLOW, CLOSED_UNREAD, CLOSED_SILENT, CLOSED_MANY, CLOSED_MEMORY, CLOSINGS };

struct listener {
	struct address address;
	char bound[ADDRESS_BYTES_MAX + 1];      /* the address, with the port that was chosen */
	enum access access;
	char client[WIRE_NAME_BYTES_MAX + 1];   /* whose rights its connections have; empty: all rights */
	bool manages;                   /* its clients may add and remove proxies */
	struct watch *watch;
	struct net *net;
	size_t connections;
	struct budget_holder holder;    /* of its connections without a client's name */
	uint64_t refused, warn_ms;      /* connections refused so far; the earliest time for the next warning */
	dev_t dev;                      /* of a Unix socket's file, which goes at the end */
	ino_t ino;
};

struct proxy_set;

struct net {
	struct run run;
	struct cluster cluster;
	const struct net_options *options;
	uv_loop_t loop;
	uv_prepare_t turn;
	uv_signal_t on_signal[4];
	struct child *child;
	size_t children, up, alive;     /* alive: with a process */
	struct peer *peer[NET_PEERS_MAX];
	size_t peers;
	struct listener listener[NET_LISTENS_MAX];
	size_t listeners;
	struct restrictions *restrictions;      /* NULL: there is no --rights */
	struct proxy_set *tcp;          /* NULL: there is no --tcp */
	struct port *clients, *own;     /* own: stdin and stdout; NULL once they are done with */
	size_t client_count;
	size_t descriptors;             /* that we may have */
	struct budget budget;
	struct intake intake;
	struct send_buffers send_buffers;
	uint64_t closings[CLOSINGS];
	struct timer *admit;            /* those who wait to be let in are looked at again */
	struct port *dirty;
	size_t hold_bytes;
	size_t crowd_bytes;             /* clients are held back while more than that is under way */
	uint64_t signal_ms;             /* when */
	uint64_t lost_down;             /* for nodes that were down, when the end began */
	struct timer *grace;
	uint64_t until_ns;              /* the run ends then */
	struct watch *due;              /* a timer that wakes the loop at due_ns */
	uint64_t due_ns;
	struct timer *flush;            /* of the trace */
	bool crowded;                   /* so much is under way that clients are held back */
	char chunk[NET_READ_BYTES];     /* what was read last, of any end */
};

static inline bool port_is_node(const struct port *p)
{
	return p->end.role != ROUTER_CLIENT;
}

/* False for stdin, and for the connection of another host. */
static inline bool port_is_accepted_client(const struct port *p)
{
	return p->end.access && p->end.access != ACCESS_PEERS;
}

/* --- port.c --- */

void port_open(struct port *, struct net *, int in, int out);
void port_throttle(struct router_end *sender, struct router_end *receiver);
void port_close(struct port *);
/* Whole lines to be written: the router's call. */
enum router_loss port_put(struct router_end *to, struct router_end *from, const char *lines, size_t len);
/* The same without the filter of a restricted connection. */
enum router_loss port_send(struct port *to, struct router_end *from, const char *lines, size_t len);
/* What has come so far and was not read. */
void port_read_rest(struct port *);
/* Writes what waits, without waiting, or, with `wait`, for as long as it takes. */
void port_flush(struct port *, bool wait);
/* The end of a turn. */
void port_turn(struct net *);
void port_touch(struct port *);
/* No client waits for this port any more, because it cannot read. */
void port_release_all(struct port *);
/* Counts the lines in its queue as lost. */
void port_lose_queue(const struct port *, enum router_loss);

/* --- scheduler.c --- */

/* Time begins. */
void net_scheduler_start(struct net *);
/* At the end of a turn: what is due. */
void net_scheduler_turn(struct net *);
void net_scheduler_stop(struct net *);

/* --- child.c --- */

/* 0; or errno, where no process could be started. */
__attribute__((warn_unused_result))
int child_start(struct child *);
/* SIGCHLD: those that ended. */
void child_reap(struct net *);
/* The pipe from it was closed. */
void child_closed(struct child *);
/* To its whole process group.  One that waits to be started again is not. */
void child_signal(struct child *, int sig);
/* What happens to it by faults, and why it cannot as a client asks: the router's calls. */
void child_apply_fault(struct router_end *, const struct fault_order *);
const char *child_refuse(struct router_end *, enum fault_kind);

/* --- peer.c --- */

/* Makes the peers; and, where there are some, the first attempt to connect to all, for a little while. */
void peer_open_all(struct net *);
void peer_close_all(struct net *);
/* The connection ended, or failed with errno `why`: it is made again. */
void peer_lost(struct peer *, int why);
/* At the end of a turn: writing may have failed. */
void peer_turn(struct peer *);
/* A client says where a node or a group elsewhere is, or, with no address, that it has gone: the router's call. */
const char *peer_set(void *owner, const struct net_peer *);

/* --- bounds.c: what connections may take up --- */

/* The first bytes of a connection: true where they are no lines but another protocol.  It is closed at the end of the turn. */
bool bounds_foreign(struct port *, const char *bytes, size_t len);
/* More of a line that has not ended.  Where that is too much of all of them, the slowest are closed at the end of the turn. */
void bounds_add_partial(struct port *, const char *bytes, size_t len);
/* The line has ended, or is dropped; memory up to `keep` bytes stays. */
void bounds_drop(struct port *, size_t keep);
/* Who had so many is gone: the system gets them, however the heap lies. */
void bounds_trim_heap(size_t bytes);
/* Closes a connection at the end of the turn.  The first `why` of each kind is logged, unless it is NULL. */
void bounds_dismiss(struct port *, enum closing, const char *why);
/* Is there room for one more connection?  One that has said nothing makes some. */
bool bounds_admit(struct net *, const struct listener *);
/* One that was not let in. */
void bounds_refused(struct listener *);
/* At the end: how many were closed. */
void bounds_log_closed(const struct net *);

/* --- client.c --- */

/* Listens at the listener's address, without accepting yet.  Returns NULL, or why that failed. */
const char *listener_open(struct listener *, struct net *, void (*on_connection)(void *owner), void *owner);
/* Also removes a Unix socket's file, unless another file has replaced it. */
void listener_close(struct listener *);
/* Binds the addresses; ends the process where one cannot be had. */
void client_listen(struct net *);
/* Takes stdin and stdout as a client. */
void client_own(struct net *);
/* Is its input the terminal of a shell that runs us with `&`?  To read there would stop us; we serve those who connect. */
bool client_is_behind(const struct port *);
/* Its input ended, or failed with errno `why`. */
void client_ended(struct port *, int why);
/* At the end of a turn: all was written that could be, or writing failed. */
void client_turn(struct port *);
void client_close_all(struct net *);

/* --- tcp.c: connections that pass through (tcp.h) --- */

/* Opens the proxies of --tcp.  Exits if an address cannot be used. */
void tcp_open(struct net *);
/* Starts the workers.  Call it after client_listen: they must know the control sockets. */
void tcp_start(struct net *);
/* The router's call to add or remove a proxy. */
const char *tcp_set_proxy(void *owner, const struct net_tcp *, enum wire_code *);
void tcp_close(struct net *);
/* Sends changed faults to the workers: the router's call. */
void tcp_faults_changed(void *net, const struct fault_out *);
/* Crash, restart, pause and resume of a server. */
void tcp_apply_fault(struct router_end *, const struct fault_order *);

#endif
