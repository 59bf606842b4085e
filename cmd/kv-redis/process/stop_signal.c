/* stop_signal: see stop_signal.h */
#include "cmd/kv-redis/process/stop_signal.h"

#include <stddef.h>

volatile sig_atomic_t stop_signal;

static void on_stop_signal(int signal_number)
{
	if (stop_signal) {
		signal(signal_number, SIG_DFL);
		raise(signal_number);
	}
	stop_signal = signal_number;
}

void stop_signal_catch(sigset_t *caught)
{
	static const int signals[] = { SIGINT, SIGTERM, SIGHUP };
	struct sigaction action = { .sa_handler = on_stop_signal }, old;

	/* The timer of scripts must not jump out of this handler. */
	sigfillset(&action.sa_mask);
	sigemptyset(caught);
	for (size_t i = 0; i < sizeof(signals) / sizeof(*signals); i++) {
		if (sigaction(signals[i], nullptr, &old) || old.sa_handler == SIG_IGN)
			continue;
		sigaction(signals[i], &action, nullptr);
		sigaddset(caught, signals[i]);
	}
}
