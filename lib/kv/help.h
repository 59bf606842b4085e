/* help: the examples of kv's commands, and its advice for the words that users of other stores guess. */
#ifndef KV_HELP_H
#define KV_HELP_H

#include "lib/base/cli/opt.h"
#include "lib/kv/command/command.h"

extern const struct opt_guess help_guesses[];

/* For opt_tool.explain.  Every command has examples, which work on the cluster of START_CLUSTER. */
void help_explain(const char *command, bool is_brief);

/*
 * Exits with the usage error for `kv leader` without a name, whose author probably wants the cluster's leader.
 * `servers` has the arguments of -s, and may be empty.
 */
__attribute__((noreturn))
void help_refuse_leader(struct buf *servers);

#endif
