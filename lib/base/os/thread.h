/* thread: starts a helper thread, which has a small stack and receives no signal. */
#ifndef BASE_OS_THREAD_H
#define BASE_OS_THREAD_H

#include <pthread.h>

enum { HELPER_THREAD_STACK_BYTES = 512 << 10 };

/* Returns 0, or an errno. */
int helper_thread_start(pthread_t *, void *(*run)(void *), void *argument);

#endif
