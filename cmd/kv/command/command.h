/*
 * command: the commands of the tool kv.  They print: answers on stdout, what went wrong on stderr.
 */
#ifndef KV_COMMAND_H
#define KV_COMMAND_H

#include "lib/base/cli/duration.h"
#include "lib/base/err.h"
#include "lib/client/client.h"
#include "lib/client/servers.h"

/* What the options and operands say. */
struct command {
	const char *name;
	char **operand;
	size_t operands;
	struct address address[SERVERS_MAX];
	size_t addresses;               /* none: standard input and output */
	const char *servers;            /* as they were given, for messages; NULL: the command needs none */
	bool has_server_option;         /* `servers` comes from -s, not from FAULTLINE_SERVER */
	const char *to;                 /* NULL: any node */
	const char *group;              /* equals `to` if that is known to be a group behind a router; else NULL */
	const char *timeout;            /* as it was given, for messages */
	uint64_t timeout_ns;
	bool patient;                   /* nobody gave a time: see command_give_time */
	char own_timeout[DURATION_BYTES];
	bool raw, json, json_keys, stale, create, watch, binary, index, all, sessions, operations, initial, check, keys;
	bool fails_if_degraded;
	const char *from;               /* of put: a file; of watch: an index; or NULL */
	const char *prefix, *lease, *exec, *since, *condition;  /* or NULL */
	const char *lease_id;           /* or NULL */
	uint64_t ttl_ns, wait_ns;       /* ttl_ns 0: put sets no timer; wait_ns UINT64_MAX: for ever */
	uint64_t min_hold_ns;           /* 0: the lock is released when the command exits */
	uint64_t debounce_ns;           /* 0: --exec runs its command for each change */
	enum exit_status conflict_status;       /* for a busy lock; any status from 0 to 255 */
	char node[WIRE_NAME_BYTES_MAX + 1];     /* that has what is asked for in pieces */
	const char *about;              /* the operand that messages name, or NULL */
	struct client client;
};

/* A command returns if it succeeds.  Otherwise it exits with its status. */
typedef void command_run(struct command *);

command_run command_get, command_put, command_cas, command_delete, command_list, command_txn, command_apply;
command_run command_add, command_import, command_watch, command_wait_for, command_status, command_wait;
command_run command_health, command_scrub;
command_run command_lock, command_elect, command_leader, command_lease, command_keep, command_release, command_leases;
command_run command_join, command_leave, command_transfer, command_snapshot, command_backup, command_backup_check;
command_run command_net;
command_run command_propose, command_change;

/* For TAB: keys and nodes, from the addresses of the command. */
struct opt_asked;
void command_offer(struct command *, const struct opt_asked *);

/* --- For the commands --- */

/* Prints a line of JSON.  Takes the reference. */
struct json_t;
void command_print_object(struct json_t *);
/* Prints one line of at most 8 KiB, with control characters escaped, whatever the nodes have sent. */
__attribute__((format(printf, 1, 2)))
void command_print_line(const char *fmt, ...);

/* Appends "kv" as the start of a command that the user can paste, with -s unless `servers` is empty. */
void command_put_invocation(struct buf *, const char *servers);

/* Where nobody gave a time, a request of many megabytes has more: it is written to the disks of a majority. */
void command_give_time(struct command *, size_t request_bytes);

/* Sends the request, frees its members and returns the final reply.  Exits with status 4 if there is none. */
const struct wire_line *command_ask(struct command *, struct request *);
/* The same, but it returns only a successful reply, as command_require does. */
const struct wire_line *command_call(struct command *, struct request *);
/* Reports why the command's client has no final reply, and exits with status 4. */
__attribute__((noreturn))
void command_no_answer(const struct command *);
/* The same with another explanation, which may be NULL. */
__attribute__((noreturn))
void command_give_up(const struct command *, const char *why, enum wire_reason);
/* Extends a default timeout if the reason is that a new cluster is postponed.  command_ask does not need it. */
void command_allow_start(struct command *, enum wire_reason);
/* Prints the message of command_no_answer, followed by the consequence, and returns. */
void command_warn_silence(const struct command *, const char *why, const char *consequence);
/* As exits_query, at the command's addresses. */
struct json_t *command_exits(const struct command *, bool all);
/* Appends `why`, which may be NULL, and the nodes that have exited. */
void command_explain_silence(const struct command *, const char *why, struct buf *);

/*
 * Returns EXIT_DONE for a successful reply to a request of this type.  Otherwise it prints the reason and returns the
 * status: the answer is no, the request is wrong, or the system failed.
 */
__attribute__((warn_unused_result))
enum exit_status command_expect(const struct command *, const struct wire_line *answer, const char *type);
/* The same, but it exits with that status.  Returns the successful reply. */
const struct wire_line *command_require(const struct command *, const struct wire_line *answer, const char *type);

/* The end, with status 2, where the answer is that the network knows no such node. */
void command_need_node(const struct command *, const struct wire_line *answer);

/* The code of an error answer, and its text; any other answer than that is strange. */
uint64_t command_code(const struct command *, const struct wire_line *answer, char text[static CLIENT_TEXT_BYTES]);

/* The exit status for an error with this code. */
enum exit_status command_exit(uint64_t code);

/* An answer that is not what its type promises: the end, exit 4. */
__attribute__((noreturn))
void command_strange(const struct command *, const struct wire_line *answer);

#endif
