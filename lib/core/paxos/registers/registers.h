/*
 * registers: named values that need neither the log nor a leader.  They implement CASPaxos (Rystsov, "CASPaxos: Replicated State
 * Machines without logs", 2018).
 *
 * Each register is one instance of the single decision in section 2 of "Paxos Made Simple", with its own promise and accepted
 * proposal.  Any server may propose, and runs both phases for each request.
 *
 * CASPaxos changes one step of that algorithm.  After phase 1, Paxos must propose the value v with the highest ballot.  CASPaxos
 * proposes f(v), where f is the client's change, such as a compare-and-set.  The acceptors' rules are the same.  So the argument
 * that keeps a chosen value fixed now shows that each chosen value is derived from the one chosen before it.  The single decision
 * is the case where f sets an empty register and keeps any other.  The shell has the values, so it applies f.
 *
 * A register's first value fixes its kind: mutable (the flag `change` in paxos.h) or write-once.  Only a write-once register can
 * be known as chosen for good, and it then needs no further messages.
 *
 * Read acceptor.c and proposer.c first.  The registers share only the configuration, the incarnations and the reserved rounds
 * with the log.  epoch.h explains how they survive a change of the voters.
 */
#ifndef PAXOS_REGISTERS_REGISTERS_H
#define PAXOS_REGISTERS_REGISTERS_H

#include "lib/core/kit/index.h"
#include "lib/core/paxos/registers/pages.h"
#include "lib/core/paxos/state/server.h"

/* Rival proposers that outbid each other on one register: see backoff.h.  A duel can outlast its requests. */
struct paxos_duel {
	uint32_t defeats;               /* since this server's last success */
	uint64_t started_ns;            /* the first of them */
	uint64_t pause_until_ns;
};

/* One register.  A pointer to it is valid until another register is added. */
struct paxos_register_state {
	char *name;

	/* The acceptor, on stable storage */
	struct paxos_ballot promised;
	struct paxos_ballot accepted;   /* round 0: there is no value */
	bool is_mutable, is_chosen;

	/* The proposer */
	uint32_t request_count;
	uint64_t running_request;       /* the others wait for it; 0: none */
	struct paxos_duel duel;

	/* For sync.h */
	uint64_t names_digest;          /* of the table up to this register: see pages.h */
	uint64_t summary;               /* a hash of the name and the acceptor's state; 0 before the first record */
};

/* See table.h. */
struct paxos_register_table {
	struct paxos_register_state *item;
	size_t count, room;
	struct index by_name;
	uint64_t summary;               /* the sum of the registers' summaries */
};

/* See requests.h. */
struct paxos_requests {
	struct paxos_request *item;
	size_t count, room;
	size_t open;                    /* those that are not finished */
	uint64_t deadline_ns;           /* not after that of any open one */
};

/* The sources from which this server has merged all registers in the current epoch: see epoch.h. */
struct paxos_inheritance {
	paxos_member_set voters;        /* the sources that were voters in the previous epoch */
	bool has_history;               /* one source had all that was chosen before the previous epoch */
};

/* See sync.h.  The sources are the members by position, and last the server whose removal started the epoch. */
enum { PAXOS_SOURCES = PAXOS_MEMBERS_MAX + 1 };

struct paxos_source {
	struct paxos_pages pages;
	bool is_reading;                /* this server requests its pages; otherwise it only probes the source */
	uint64_t requested_ns;          /* when the awaited page was first requested */
	uint64_t alive_ns;              /* that time, or when a fragment last arrived from the source */
};

struct paxos_sync {
	uint64_t probe_ns;              /* when the next requests are due; 0: they need no timer */
	uint64_t first_probe_ns;        /* in this configuration; 0: none was sent */
	uint64_t next_source_ns;        /* a newcomer starts no further transfer before then */
	struct paxos_source source[PAXOS_SOURCES];
};

struct paxos_registers {
	struct paxos_server *server;
	struct paxos_register_table table;
	struct paxos_requests requests;
	uint64_t phase_ns;              /* the average duration of a phase */
	struct paxos_inheritance inherited;
	struct paxos_sync sync;

	/* The output of the running step */
	struct { struct paxos_register_out *item; size_t count, room; } events;
	struct { struct paxos_register *item; size_t count, room; } sync_registers;
	struct memory memory;           /* owns the arrays and the index */
};

#endif
