/* notices: reads what each simtime reports about itself (lib/format/notice.h). */
#include "lib/netfault/lockstep/inside.h"
#include "lib/format/notice.h"
#include "lib/netfault/evidence/blame.h"
#include "lib/netfault/kit/failure.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

static int channel[2] = { -1, -1 };

char *notices_variable(struct party *p)
{
	if (channel[0] < 0 && pipe2(channel, O_CLOEXEC | O_NONBLOCK))
		die(EXIT_SYSTEM, "cannot create a pipe: %s", strerror(errno));
	p->unconfirmed = true;
	p->excused_until_ns = 0;
	return scratch_text(NOTICE_ENV "=%d:%td", channel[1], p - p->l->party);
}

void notices_inherit(void)
{
	fcntl(channel[1], F_SETFD, 0);
}

static void fail(struct party *p, const char *why)
{
	blame_output(why, strlen(why));
	failure_warn(FAILURE_SYSTEM, "", "simtime has failed for %s: %s", p->end.label, why);
	run_stop(&p->l->run, EXIT_SYSTEM);
}

static void handle_notice(struct lockstep *l, const char *line)
{
	struct failure *f = failure_record();
	char *rest;
	const size_t number = strtoul(line, &rest, 10);

	if (number >= l->parties || *rest++ != ' ')
		return;
	if (*rest == NOTICE_STARTED)
		l->party[number].unconfirmed = false;
	else if (*rest == NOTICE_DISK_ERROR)
		disk_note_error(&l->party[number], strtoull(rest + 1, NULL, 10));
	else if (*rest == NOTICE_REFUSED)
		blame_refusal(l->party[number].end.name, rest + 1);
	else if (*rest == NOTICE_FAILED)
		fail(&l->party[number], rest + 1);
	else if (*rest == NOTICE_UNREPEATABLE && !*f->unrepeatable)
		snprintf(f->unrepeatable, sizeof(f->unrepeatable), "%s: %s", l->party[number].end.label, rest + 1);
}

void notices_read(struct lockstep *l)
{
	struct buf lines = { 0 };
	ssize_t got;

	while ((got = read(channel[0], buf_room(&lines, PIPE_BUF), PIPE_BUF)) > 0)
		lines.len += (size_t)got;
	buf_putc(&lines, '\0');
	for (char *rest = lines.at; rest;)
		handle_notice(l, strsep(&rest, "\n"));
	buf_release(&lines);
}

void notices_collect(struct party *p, int status)
{
	const char *error = failure_error(p->end.name);

	if (channel[0] < 0)
		return;
	notices_read(p->l);
	/* The host's namespaces, the exec or the dynamic loader have failed. */
	if (p->unconfirmed && !exit_is_expected(status))
		fail(p, *error ? error : WIFSIGNALED(status) ? strsignal(WTERMSIG(status)) : "it cannot start");
	p->unconfirmed = false;
}
