/* instance: one server with its extensions.  Only the files at the top of this directory see all parts. */
#ifndef RAFT_INSTANCE_H
#define RAFT_INSTANCE_H

#include "lib/core/raft/extensions/membership.h"
#include "lib/core/raft/extensions/peer_hints.h"
#include "lib/core/raft/extensions/pre_vote.h"
#include "lib/core/raft/extensions/read.h"
#include "lib/core/raft/extensions/readmission.h"
#include "lib/core/raft/extensions/transfer.h"
#include "lib/core/raft/state/server.h"

struct raft {
	struct raft_server server;

	struct raft_pre_vote pre_vote;
	struct raft_transfer transfer;
	struct raft_reads reads;
	struct raft_membership membership;
	struct raft_peer_hints hints;
	struct raft_readmission readmission;

	const char *load_error;         /* why the first invalid record was refused, or nullptr */
	bool is_started;                /* the first step has run, so nothing more may be loaded */
	raft_index loaded_commit_index; /* takes effect in the first step */
};

/* Completes the recovery from stable storage, at the start of the first step. */
void raft_start(struct raft *);

#endif
