/* exit: ends simtime with the program's status. */
#include "cmd/simtime/simtime.h"

#include <signal.h>
#include <sys/resource.h>
#include <sys/wait.h>

void simtime_exit(int status)
{
	if (WIFSIGNALED(status)) {
		/* The program has written the core file already. */
		setrlimit(RLIMIT_CORE, &(struct rlimit){ 0, 0 });
		signal(WTERMSIG(status), SIG_DFL);
		raise(WTERMSIG(status));
	}
	finish((enum exit_status)WEXITSTATUS(status));
}
