/* readiness: see readiness.h */
#include "cmd/netfault/lockstep/readiness.h"
#include "lib/base/cli/duration.h"
#include "lib/base/visible.h"
#include "cmd/netfault/kit/failure.h"
#include "cmd/netfault/sandbox/scratch.h"
#include "cmd/netfault/sandbox/signals.h"

#include <assert.h>
#include <sys/wait.h>

enum { QUOTED_LINES = 5, QUOTED_BYTES = 300 };

static const uint64_t LIMIT_NS = 60000000000, FIRST_TIMEOUT_NS = 10000000000;
static const uint64_t FIRST_PAUSE_NS = 100000000, PAUSE_NS_MAX = 1000000000;

/* --- Waiting --- */

static void start_parties(struct parties *all, size_t from, size_t to)
{
	for (size_t i = from; i < to && !all->run->over && !signals_came(); i++)
		party_start(&all->party[i]);
}

static void on_probe_started(void *readiness)
{
	struct readiness *r = readiness;
	struct parties *all = r->all;

	all->agenda->until_ns = least(all->run->now_ns + r->timeout_ns, r->limit_ns);
	r->allowed_ns = all->agenda->until_ns - all->run->now_ns;
}

static void become_ready(struct readiness *r)
{
	struct parties *all = r->all;
	const uint64_t now_ns = all->run->now_ns, until_ns = all->run->options->until_ns;

	r->waiting = false;
	all->agenda->until_ns = until_ns == FAULT_NEVER ? FAULT_NEVER : now_ns + until_ns;
	if (!all->run->quiet)
		failure_record()->ready_ns = now_ns;
	faults_start(&all->cluster->faults);
	start_parties(all, all->nodes, all->count - 1);
}

/* A later attempt may be killed before it prints anything. */
static void remember_log(struct readiness *r)
{
	if (*r->probe->process->pipes.words.last)
		memcpy(r->log, r->probe->process->pipes.words.last, sizeof(r->log));
}

static void schedule_retry(struct readiness *r)
{
	struct parties *all = r->all;

	remember_log(r);
	r->probe->restart_ns = all->run->now_ns + r->pause_ns;
	r->pause_ns = least(2 * r->pause_ns, PAUSE_NS_MAX);
	all->agenda->until_ns = r->limit_ns;
	party_schedule(r->probe);
}

static void on_probe_exited(void *readiness, int status)
{
	struct readiness *r = readiness;

	r->status = status;
	r->hung = false;
	if (status)
		schedule_retry(r);
	else
		become_ready(r);
}

void readiness_start(struct readiness *r, struct parties *all)
{
	const uint64_t until_ns = all->run->options->until_ns;

	*r = (struct readiness){ .all = all };
	if (!all->run->options->virtual_time.ready) {
		start_parties(all, 0, all->count);
		return;
	}
	*r = (struct readiness){
		.all = all, .probe = &all->party[all->count - 1], .waiting = true,
		.limit_ns = until_ns == FAULT_NEVER ? LIMIT_NS : later(until_ns, LIMIT_NS),
		.timeout_ns = FIRST_TIMEOUT_NS, .pause_ns = FIRST_PAUSE_NS,
	};
	r->probe->end.label = scratch_text("the command of --ready");
	r->probe->supervisor = (struct party_supervisor){ .started = on_probe_started, .exited = on_probe_exited, .owner = r };
	all->clients_left--;
	faults_hold(&all->cluster->faults);
	start_parties(all, 0, all->nodes);
	start_parties(all, all->count - 1, all->count);
}

/* The host closes its connections first, so that no server keeps a session or a lock for the attempt. */
static void kill_attempt(struct party *probe)
{
	probe->turn.kills = true;
	if (turn_execute(&probe->turn, nullptr, 0))
		party_route(probe, probe->process->pipes.output.at, probe->turn.end);
	probe->turn.kills = false;
	party_reap(probe);
}

void readiness_expire(struct readiness *r)
{
	struct parties *all = r->all;

	assert(all->agenda->until_ns <= r->limit_ns);
	if (r->probe->process->pid)
		r->longest_ns = later(r->longest_ns, r->allowed_ns);
	if (all->run->now_ns >= r->limit_ns) {
		run_end(all->run);
		return;
	}
	kill_attempt(r->probe);
	r->hung = true;
	r->timeout_ns *= 2;     /* the command may be a slow setup */
	schedule_retry(r);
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

static void quote_logs(struct readiness *r)
{
	struct parties *all = r->all;
	struct failure *f = failure_record();
	struct buf rows = {};

	remember_log(r);
	quote_log(&rows, r->probe->end.name, r->log);
	for (size_t i = 0; i < all->nodes; i++)
		quote_log(&rows, all->party[i].end.name, all->party[i].process->pipes.words.last);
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

void readiness_finish(struct readiness *r)
{
	struct parties *all = r->all;
	struct failure *f = failure_record();
	char limit[DURATION_BYTES];

	if (!r->waiting || all->run->status == EXIT_SYSTEM || signals_came())
		return;
	if (all->run->quiet) {
		all->run->status = EXIT_USAGE;
		return;
	}
	if (all->run->status == EXIT_NO) {
		const char *cause = scratch_text("%s", f->message);

		f->source = FAILURE_NONE;       /* otherwise the record keeps the first failure */
		failure_warn(FAILURE_INPUT, "", "the cluster did not get ready: %s", cause);
	} else if (all->run->status == EXIT_DONE) {
		duration_write(limit, r->limit_ns);
		failure_warn(FAILURE_INPUT, "", "the cluster is not ready after %s of virtual time: --ready '%s' %s",
			     limit, all->run->options->virtual_time.ready, probe_outcome(r));
	}
	quote_logs(r);
	all->run->status = EXIT_USAGE;
}
