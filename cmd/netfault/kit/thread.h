/* thread: starts a helper thread, which has a small stack and receives no signal. */
#ifndef NETFAULT_KIT_THREAD_H
#define NETFAULT_KIT_THREAD_H

#include <pthread.h>

/* Returns 0, or an errno. */
int helper_thread_start(pthread_t *, void *(*run)(void *), void *argument);

#endif
