/* notices: see notices.h */
#include "cmd/netfault/lockstep/observers/notices.h"
#include "lib/format/notice.h"
#include "cmd/netfault/cluster/exits.h"
#include "cmd/netfault/evidence/blame.h"
#include "cmd/netfault/kit/failure.h"

#include <sys/wait.h>
#include <unistd.h>

static void fail(struct process *p, const char *why)
{
	blame_output(why, strlen(why));
	failure_warn(FAILURE_SYSTEM, "", "simtime has failed for %s: %s", p->end->label, why);
	run_stop(p->run, EXIT_SYSTEM);
}

static void handle_notice(struct disks *disks, const char *line)
{
	const struct processes *all = disks->all;
	struct failure *f = failure_record();
	char *rest;
	const size_t number = strtoul(line, &rest, 10);

	if (number >= all->count || *rest++ != ' ')
		return;
	if (*rest == NOTICE_STARTED)
		all->process[number].unconfirmed = false;
	else if (*rest == NOTICE_DISK_ERROR)
		disk_note_error(&disks->disk[number], strtoull(rest + 1, nullptr, 10));
	else if (*rest == NOTICE_REFUSED)
		blame_refusal(all->process[number].end->name, rest + 1);
	else if (*rest == NOTICE_FAILED)
		fail(&all->process[number], rest + 1);
	else if (*rest == NOTICE_UNREPEATABLE && !*f->unrepeatable)
		snprintf(f->unrepeatable, sizeof(f->unrepeatable), "%s: %s", all->process[number].end->label, rest + 1);
}

void notices_read(struct disks *disks)
{
	struct buf lines = {};
	ssize_t got;

	while ((got = read(processes_notice_fd(), buf_room(&lines, PIPE_BUF), PIPE_BUF)) > 0)
		lines.len += (size_t)got;
	buf_putc(&lines, '\0');
	for (char *rest = lines.at; rest;)
		handle_notice(disks, strsep(&rest, "\n"));
	buf_release(&lines);
}

void notices_collect(struct disks *disks, struct process *p, int status)
{
	const char *error = failure_error(p->end->name);

	if (processes_notice_fd() < 0)
		return;
	notices_read(disks);
	/* The host's namespaces, the exec or the dynamic loader have failed. */
	if (p->unconfirmed && !exit_is_expected(status))
		fail(p, *error ? error : WIFSIGNALED(status) ? strsignal(WTERMSIG(status)) : "it cannot start");
	p->unconfirmed = false;
}
