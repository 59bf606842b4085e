/* instance: one server with its extensions and registers.  Only the files at the top of this directory see all parts. */
#ifndef PAXOS_INSTANCE_H
#define PAXOS_INSTANCE_H

#include "lib/core/paxos/extensions/membership.h"
#include "lib/core/paxos/extensions/peer_hints.h"
#include "lib/core/paxos/extensions/pre_prepare.h"
#include "lib/core/paxos/extensions/read.h"
#include "lib/core/paxos/extensions/readmission.h"
#include "lib/core/paxos/extensions/transfer.h"
#include "lib/core/paxos/registers/registers.h"

struct paxos {
	struct paxos_server server;

	struct paxos_pre_prepare pre_prepare;
	struct paxos_peer_hints hints;
	struct paxos_transfer transfer;
	struct paxos_reads reads;
	struct paxos_membership membership;
	struct paxos_fencing fencing;
	struct paxos_readmission readmission;

	struct paxos_registers registers;

	const char *load_error;         /* why the first invalid record was refused, or nullptr */
	bool is_started;                /* the first step has run, so nothing more may be loaded */
	paxos_slot loaded_chosen_upto;  /* takes effect in the first step */
};

/* Call it when the members, their roles or the base quorums have changed. */
void paxos_update_roles(struct paxos *);
/* Completes the recovery from stable storage, at the start of the first step. */
void paxos_start(struct paxos *);

#endif
