/* thread: see thread.h */
#include "lib/base/os/thread.h"

#include <signal.h>

int helper_thread_start(pthread_t *thread, void *(*run)(void *), void *argument)
{
	pthread_attr_t attributes;
	sigset_t all, before;
	int why;

	pthread_attr_init(&attributes);
	pthread_attr_setstacksize(&attributes, HELPER_THREAD_STACK_BYTES);
	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &before);
	why = pthread_create(thread, &attributes, run, argument);
	pthread_sigmask(SIG_SETMASK, &before, nullptr);
	pthread_attr_destroy(&attributes);
	return why;
}
