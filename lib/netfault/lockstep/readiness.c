/* readiness: see readiness.h */
#include "lib/netfault/lockstep/inside.h"
#include "lib/base/cli/duration.h"
#include "lib/base/visible.h"
#include "lib/netfault/kit/failure.h"

#include <string.h>
#include <sys/wait.h>

enum { QUOTED_LINES = 5, QUOTED_BYTES = 300 };

static const uint64_t LIMIT_NS = 60000000000, FIRST_TIMEOUT_NS = 10000000000;
static const uint64_t FIRST_PAUSE_NS = 100000000, PAUSE_NS_MAX = 1000000000;

/* --- Waiting --- */

static void start_parties(struct lockstep *l, size_t from, size_t to)
{
	for (size_t i = from; i < to && !l->run.over && !signals_came(); i++)
		party_start(&l->party[i]);
}

void readiness_start(struct lockstep *l)
{
	struct readiness *r = &l->readiness;
	const uint64_t until_ns = l->options->until_ns;

	if (!l->options->virtual_time.ready) {
		start_parties(l, 0, l->parties);
		return;
	}
	*r = (struct readiness){
		.probe = &l->party[l->parties - 1], .waiting = true,
		.limit_ns = until_ns == FAULT_NEVER ? LIMIT_NS : later(until_ns, LIMIT_NS),
		.timeout_ns = FIRST_TIMEOUT_NS, .pause_ns = FIRST_PAUSE_NS,
	};
	r->probe->end.label = scratch_text("the command of --ready");
	l->clients_left--;
	faults_hold(&l->cluster.faults);
	start_parties(l, 0, l->nodes);
	start_parties(l, l->parties - 1, l->parties);
}

void readiness_party_started(struct party *p)
{
	struct lockstep *l = p->l;
	struct readiness *r = &l->readiness;

	if (p != r->probe)
		return;
	l->until_ns = least(l->run.now_ns + r->timeout_ns, r->limit_ns);
	r->allowed_ns = l->until_ns - l->run.now_ns;
}

static void become_ready(struct lockstep *l)
{
	const uint64_t now_ns = l->run.now_ns, until_ns = l->options->until_ns;

	l->readiness.waiting = false;
	l->until_ns = until_ns == FAULT_NEVER ? FAULT_NEVER : now_ns + until_ns;
	if (!l->run.quiet)
		failure_record()->ready_ns = now_ns;
	faults_start(&l->cluster.faults);
	start_parties(l, l->nodes, l->parties - 1);
}

/* A later attempt may be killed before it prints anything. */
static void remember_log(struct readiness *r)
{
	if (*r->probe->words.last)
		memcpy(r->log, r->probe->words.last, sizeof(r->log));
}

static void schedule_retry(struct lockstep *l)
{
	struct readiness *r = &l->readiness;

	remember_log(r);
	r->probe->restart_ns = l->run.now_ns + r->pause_ns;
	r->pause_ns = least(2 * r->pause_ns, PAUSE_NS_MAX);
	l->until_ns = r->limit_ns;
	heap_set(l, r->probe, r->probe->restart_ns);
}

void readiness_probe_exited(struct lockstep *l, int status)
{
	l->readiness.status = status;
	l->readiness.hung = false;
	if (status)
		schedule_retry(l);
	else
		become_ready(l);
}

/* The host closes its connections first, so that no server keeps a session or a lock for the attempt. */
static void kill_attempt(struct party *probe)
{
	probe->kill_due = true;
	if (turn(probe, NULL, 0))
		post_lines(probe, probe->output.at, probe->turn_end);
	probe->kill_due = false;
	process_bury(probe);
}

void readiness_expire(struct lockstep *l)
{
	struct readiness *r = &l->readiness;

	if (r->probe->pid)
		r->longest_ns = later(r->longest_ns, r->allowed_ns);
	if (l->run.now_ns >= r->limit_ns) {
		l->run.over = true;
		return;
	}
	kill_attempt(r->probe);
	r->hung = true;
	r->timeout_ns *= 2;     /* the command may be a slow setup */
	schedule_retry(l);
}

/* --- A run that was never ready --- */

/* Appends the last lines of a host's log, each after the host's name. */
static void quote_log(struct buf *rows, const char *name, const char *log)
{
	const char *from = log + strlen(log);

	if (!*log)
		buf_printf(rows, "  %s has logged nothing\n", name);
	for (int lines = 0; from > log && lines < QUOTED_LINES; lines++) {
		const char *newline = memrchr(log, '\n', (size_t)(from - 1 - log));

		from = newline ? newline + 1 : log;
	}
	while (*from) {
		const size_t len = strcspn(from, "\n");

		buf_printf(rows, "  %s: %.*s\n", name, (int)least(len, QUOTED_BYTES), from);
		from += len + (from[len] == '\n');
	}
}

static void quote_logs(struct lockstep *l)
{
	struct readiness *r = &l->readiness;
	struct failure *f = failure_record();
	struct buf rows = { 0 };

	remember_log(r);
	quote_log(&rows, r->probe->end.name, r->log);
	for (size_t i = 0; i < l->nodes; i++)
		quote_log(&rows, l->party[i].end.name, l->party[i].words.last);
	visible_print(stderr, rows.at, rows.len);
	if (rows.len >= sizeof(f->rows))
		rows.len = (size_t)((char *)memrchr(rows.at, '\n', sizeof(f->rows) - 1) + 1 - rows.at);
	snprintf(f->rows, sizeof(f->rows), "%.*s", (int)rows.len, rows.at);
	buf_release(&rows);
}

static const char *probe_outcome(const struct readiness *r)
{
	if (r->hung)
		return scratch_text("does not exit within %ju s; a longer --until allows longer attempts",
				    (uintmax_t)(r->longest_ns / 1000000000));
	if (WIFSIGNALED(r->status))
		return scratch_text("is killed by signal %d", WTERMSIG(r->status));
	return scratch_text("exits with status %d", WEXITSTATUS(r->status));
}

void readiness_finish(struct lockstep *l)
{
	struct failure *f = failure_record();
	char limit[DURATION_BYTES];

	if (!l->readiness.waiting || l->run.status == EXIT_SYSTEM || signals_came())
		return;
	if (l->run.quiet) {
		l->run.status = EXIT_USAGE;
		return;
	}
	if (l->run.status == EXIT_NO) {
		const char *cause = scratch_text("%s", f->message);

		f->source = FAILURE_NONE;       /* otherwise the record keeps the first failure */
		failure_warn(FAILURE_INPUT, "", "the cluster did not get ready: %s", cause);
	} else if (l->run.status == EXIT_DONE) {
		duration_write(limit, l->readiness.limit_ns);
		failure_warn(FAILURE_INPUT, "", "the cluster is not ready after %s of virtual time: --ready '%s' %s",
			     limit, l->options->virtual_time.ready, probe_outcome(&l->readiness));
	}
	quote_logs(l);
	l->run.status = EXIT_USAGE;
}
