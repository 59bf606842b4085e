/* bad_input: see bad_input.h */
#include "cmd/netfault/lockstep/bad_input.h"
#include "lib/base/os/shell.h"
#include "lib/base/pattern.h"
#include "cmd/netfault/cluster/script.h"
#include "cmd/netfault/kit/failure.h"
#include "cmd/netfault/sandbox/scratch.h"
#include "lib/format/phrases.h"

#include <sys/wait.h>

/* Returns the last line of an ended process's stderr that matches the pattern, or nullptr. */
static const char *last_match(const struct process *p, const char *pattern)
{
	const char *found = nullptr;

	for (char *rest = scratch_text("%s", p->pipes.words.last), *line; (line = strsep(&rest, "\n"));)
		if (pattern_matches(pattern, line))
			found = line;
	return found;
}

const char *bad_input_find(const struct disks *disks, const struct process *p, int status)
{
	/* The words of dash, bash and Python. */
	const char *missing = last_match(p, ": [0-9]+: .*: not found$|: command not found$|^ModuleNotFoundError: ");
	const char *error = failure_error(p->end->name), *kvload = last_match(p, "^kvload: ");
	const char *fault = script_fault_of_member(p->member, status);
	int code = WIFEXITED(status) ? WEXITSTATUS(status) : 0;

	/* The damage may have hit a script that the node has written. */
	if (disks->disk[p->index].is_damaged)
		return nullptr;
	if (fault && (code == SHELL_CANNOT_RUN || code == SHELL_NOT_FOUND))
		return fault;
	if (code == SHELL_CANNOT_RUN || code == SHELL_NOT_FOUND)
		return missing ? missing : *error ? error : "a command is missing or not executable";
	/* A server with a damaged file can return garbage, which is not the fault of its adapter. */
	if (kvload && (code == EXIT_USAGE || (code == EXIT_DATA && !disks->has_lost_data)))
		return missing && strstr(kvload, PHRASE_NO_COMMAND) ? missing : kvload;
	/* A script can hide the status of a missing command. */
	if (!missing || (p->end->role == ROUTER_CLIENT && !status))
		return nullptr;
	return !strcmp(missing, error) || (kvload && strstr(kvload, PHRASE_NO_WRITE)) ? missing : nullptr;
}
