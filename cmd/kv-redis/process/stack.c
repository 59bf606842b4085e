/* stack: see stack.h */
#include "cmd/kv-redis/process/stack.h"
#include "lib/base/err.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

enum {
	STACK_BYTES = 8 << 20,          /* Linux' default limit; only the pages in use take memory */
	GUARD_BYTES = 1 << 20,          /* more than any frame, and a multiple of any page size */
	SWITCH_SIGNAL = SIGURG,         /* debuggers pass it on without a stop */
};

static struct {
	void (*function)(void *);
	void *argument;
	struct sigaction action;
	sigset_t mask;
} caller;

static void enter(int signal_number)
{
	sigaction(signal_number, &caller.action, nullptr);
	sigprocmask(SIG_SETMASK, &caller.mask, nullptr);
	caller.function(caller.argument);
	abort();
}

static stack_t map_stack(void)
{
	char *guard = mmap(nullptr, GUARD_BYTES + STACK_BYTES, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_STACK, -1, 0);

	if (guard == MAP_FAILED || mprotect(guard + GUARD_BYTES, STACK_BYTES, PROT_READ | PROT_WRITE))
		die_of_memory(STACK_BYTES);
	return (stack_t){ .ss_sp = guard + GUARD_BYTES, .ss_size = STACK_BYTES };
}

void stack_run(void (*function)(void *), void *argument)
{
	const struct sigaction action = { .sa_handler = enter, .sa_flags = SA_ONSTACK };
	const stack_t stack = map_stack();
	sigset_t switch_signal;

#ifdef __SANITIZE_ADDRESS__
	/* On a signal stack, ASan takes a lock in each longjmp.  The sandbox's timer could interrupt it, and jump too. */
	function(argument);
#endif
	caller.function = function;
	caller.argument = argument;
	sigemptyset(&switch_signal);
	sigaddset(&switch_signal, SWITCH_SIGNAL);
	/* The signal stays blocked until the old mask and action are saved, because it may already be pending. */
	if (!sigprocmask(SIG_BLOCK, &switch_signal, &caller.mask) && !sigaltstack(&stack, nullptr) &&
	    !sigaction(SWITCH_SIGNAL, &action, &caller.action) && !raise(SWITCH_SIGNAL))
		sigprocmask(SIG_UNBLOCK, &switch_signal, nullptr);
	die(EXIT_SYSTEM, "cannot switch to the server's stack: %s", strerror(errno));
}
