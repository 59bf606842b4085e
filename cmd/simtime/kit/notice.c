/* notice: see notice.h */
#include "cmd/simtime/kit/notice.h"
#include "lib/base/err.h"
#include "lib/format/notice.h"
#include "lib/format/phrases.h"

#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static int channel = -1;
static unsigned party;

static void send_notice(enum notice_kind kind, const char *prefix, const char *text)
{
	char line[NOTICE_BYTES_MAX];
	size_t len;

	snprintf(line, sizeof(line), "%u %c%s%s", party, kind, prefix, text);
	len = strcspn(line, "\n");
	line[len] = '\n';
	(void)!write(channel, line, len + 1);
}

/* A program that cannot be executed has the shell's statuses, and is not simtime's failure. */
static void on_message(enum exit_status status, const char *message)
{
	static const char unrepeatable[] = PHRASE_UNREPEATABLE ": ";
	static bool sent;

	if (status == EXIT_SYSTEM) {
		send_notice(NOTICE_FAILED, "", message);
	} else if (!sent && !strncmp(message, unrepeatable, strlen(unrepeatable))) {
		send_notice(NOTICE_UNREPEATABLE, "", message + strlen(unrepeatable));
		sent = true;
	}
}

/* A signal from another process may be the program's, for its whole group.  simtime_exit bypasses this handler. */
static void on_fatal_signal(int signal, siginfo_t *info, void *context)
{
	(void)context;
	if (info->si_code > 0 || info->si_pid == getpid())
		send_notice(NOTICE_FAILED, "killed by a signal: ", sigdescr_np(signal));
	raise(signal);
}

unsigned notice_party(void)
{
	return party;
}

bool notice_refusal(const char *text)
{
	if (channel < 0)
		return false;
	send_notice(NOTICE_REFUSED, "", text);
	return true;
}

void notice_disk_error(uint64_t now_ns)
{
	char time[24];

	snprintf(time, sizeof(time), "%ju", (uintmax_t)now_ns);
	if (channel >= 0)
		send_notice(NOTICE_DISK_ERROR, "", time);
}

void notice_open(void)
{
	static const int fatal[] = { SIGABRT, SIGBUS, SIGFPE, SIGILL, SIGSEGV, SIGXCPU, SIGXFSZ };
	const struct sigaction report = { .sa_sigaction = on_fatal_signal, .sa_flags = (int)(SA_SIGINFO | SA_RESETHAND) };
	const char *given = getenv(NOTICE_ENV);
	struct sigaction old;

	if (!given || sscanf(given, "%d:%u", &channel, &party) != 2)
		return;
	unsetenv(NOTICE_ENV);
	fcntl(channel, F_SETFD, FD_CLOEXEC);
	err_observe(on_message);
	/* The program must inherit an ignored signal, and a sanitizer keeps its handlers. */
	for (size_t i = 0; i < sizeof(fatal) / sizeof(*fatal); i++)
		if (!sigaction(fatal[i], nullptr, &old) && old.sa_handler == SIG_DFL)
			sigaction(fatal[i], &report, nullptr);
	send_notice(NOTICE_STARTED, "", "");
}
