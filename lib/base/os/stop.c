/* stop: see stop.h */
#include "lib/base/os/stop.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <unistd.h>

enum { PATIENCE_S = 1 };

static volatile sig_atomic_t held, came, input = -1, input_ended;

static void die_of(int sig)
{
	signal(sig, SIG_DFL);
	raise(sig);
}

static void on_stop(int sig)
{
	if (!held) {
		die_of(sig);
		return;
	}
	came = sig;
	alarm(PATIENCE_S);
}

static void on_alarm(int sig)
{
	(void)sig;
	die_of(came);
}

static void catch(int sig, void (*handler)(int))
{
	struct sigaction action = { .sa_handler = handler, .sa_flags = (int)SA_RESETHAND }, old;

	sigemptyset(&action.sa_mask);
	if (!sigaction(sig, NULL, &old) && old.sa_handler == SIG_DFL)
		sigaction(sig, &action, NULL);
}

void stop_init(void)
{
	catch(SIGTERM, on_stop);
	catch(SIGINT, on_stop);
	catch(SIGALRM, on_alarm);
}

void stop_hold(void)
{
	held = 1;
}

void stop_release(void)
{
	held = 0;
	if (came)
		die_of(came);
}

/* A read that waits ends with EINTR, and the next one finds nothing. */
static void on_input_end(int sig)
{
	int error = errno, nothing = open("/dev/null", O_RDONLY | O_CLOEXEC);

	input_ended = sig;
	if (nothing < 0 || dup2(nothing, input) < 0)
		die_of(sig);
	close(nothing);
	errno = error;
}

void stop_input(int fd)
{
	struct sigaction action = { .sa_handler = on_input_end, .sa_flags = (int)SA_RESETHAND }, old;

	input = fd;
	sigemptyset(&action.sa_mask);
	if (!sigaction(SIGINT, NULL, &old) && old.sa_handler != SIG_IGN)
		sigaction(SIGINT, &action, NULL);
}

void stop_input_end(void)
{
	if (input_ended)
		die_of(input_ended);
}
