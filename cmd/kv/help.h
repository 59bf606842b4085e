/* help: the examples of kv's commands, and its advice for the words that users of other stores guess. */
#ifndef KV_HELP_H
#define KV_HELP_H

#include "lib/base/cli/opt.h"
#include "cmd/kv/command/command.h"

extern const struct opt_guess help_guesses[];

/* For opt_tool.explain.  Every command has examples, which work on the cluster of START_CLUSTER. */
void help_explain(const char *command, bool is_brief);

/*
 * Exits with a usage error that has the right command, if the words are a usual wrong guess.  `words` are the command and
 * its operands, and end with nullptr.  `servers` has the arguments of -s, and may be empty.
 */
void help_check_guess(const struct opt_tool *, const struct buf *servers, char **words);

#endif
