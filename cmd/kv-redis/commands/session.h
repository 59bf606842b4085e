/*
 * session: one connection without its I/O: the commands received, the state, and the replies to send.
 *
 * A run executes the next commands on a draft of the state, and appends tentative replies.  Starting another run
 * discards both, and session_accept makes them final.  So a round can repeat, or drop, any commands that it has run.
 */
#ifndef KV_REDIS_SESSION_H
#define KV_REDIS_SESSION_H

#include "cmd/kv-redis/commands/call.h"

struct listing;

struct redis_session {
	uint64_t id;
	struct call_statistics *statistics;
	struct scripts *scripts;
	struct resp_parser parser;
	struct call_state state, draft;
	struct watch_set watches;
	bool is_at_step;                /* the last run stopped before a CALL_STEPPED command */
	bool awaits_health;             /* the last run stopped before an INFO */
	bool input_ended;               /* the client sends no further command */
	uint64_t retry_ns;              /* not 0: the next command has failed without a reply, and runs again from this time on */
	struct subscriber subscriber;
	struct listing *listing;        /* the listing in progress, or nullptr */
	size_t steps;                   /* of the WATCH in progress */
	size_t refused_until;           /* commands up to this number get TRYAGAIN if they use the store */
	/* In this round, the command with this number gets the error with which it was aborted. */
	struct { size_t number; char *error; } aborted;
	bool ended_by_failure;          /* `state.quit` was set by a failure of the parser, not by QUIT */

	struct buf replies;
	size_t final_bytes;             /* the part of `replies` that may be sent */
};

struct redis_run {
	struct view *view;              /* nullptr: stop before a command that needs the store */
	size_t operations_max;          /* of the view, unless one command alone needs more */
	size_t commands_max;
	size_t input_bytes_max, reply_bytes_max;        /* stop after the command that reaches either */
	const char *error;              /* if not nullptr, commands with one of `error_flags` get it instead of running */
	unsigned error_flags;

	/* Results */
	size_t commands, store_commands, input_bytes, reply_bytes;
	bool may_have_changed;          /* a command that can write has run */
};

void redis_session_init(struct redis_session *, uint64_t id, struct call_statistics *, struct scripts *);
void redis_session_release(struct redis_session *);

/* The memory in use for commands, watched keys and replies. */
size_t redis_session_bytes(const struct redis_session *);
/* The memory that its buffers have allocated beyond that. */
size_t redis_session_spare_bytes(const struct redis_session *);
/* Reduces the spare memory to an eighth of that in use.  As a wait for the store does, it invalidates the arguments. */
void redis_session_shrink(struct redis_session *);
/* The number of complete commands that have not been accepted. */
size_t redis_session_pending(const struct redis_session *);

/* Stops before a CALL_STEPPED command, and before one that might not fit into the view's transaction. */
void redis_session_run(struct redis_session *, struct redis_run *);
void redis_session_accept(struct redis_session *);

/* Starts a run whose commands the caller executes.  Returns false if they would be queued by MULTI, or refused. */
bool redis_session_begin_direct(struct redis_session *);
/* Reads the next command of such a run, which must exist.  The result is valid until the next use of any session. */
const struct resp_arguments *redis_session_take(struct redis_session *);

/*
 * Starts a run of the next command, which is CALL_STEPPED, and fills in the call.  The caller accepts the run after the
 * last step.  The arguments are valid until the next wait for the store, or the next use of any session.
 */
void redis_session_begin_step(struct redis_session *, struct call *);

/*
 * Fails the commands received so far, as far as they use the store.  Some client libraries resend a whole pipeline if
 * its first reply is TRYAGAIN.  It also keeps a long pipeline from waiting once per round.
 */
void redis_session_refuse_received(struct redis_session *);

/*
 * True if this command is repeated after a transient failure.  Client libraries renew their subscriptions by themselves
 * and ignore an error, so they would stay connected and never get a message.
 */
bool redis_session_outlasts_outage(const struct redis_session *, const struct call *);

/* Adds a message to the final replies, before any tentative ones. */
void redis_session_push(struct redis_session *, struct wire_text);
/* Removes final replies that were sent. */
void redis_session_sent(struct redis_session *, size_t bytes);

#endif
