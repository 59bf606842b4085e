/* renewal: see renewal.h */
#include "cmd/netfault/realtime/renewal.h"
#include "lib/base/os/thread.h"

#include <stdatomic.h>
#include <time.h>

enum {
	GROUPS = 2,
	TICK_MS = 1000 / GROUPS,
	PAUSE_MAX = 60,                 /* refused files are loaded again, because they may become valid, as after a step of the clock */
};

struct group {
	unsigned files;
	uint64_t stamp;                 /* at the previous attempt */
	bool is_pending;                /* the files with that stamp have not been applied */
	unsigned attempts;              /* with that stamp */
	struct buf logged;              /* the reason for the last failure */
};

/* While the thread runs, it alone uses the attempt and its group. */
struct attempt {
	const struct net_tls *options;
	struct group *group;
	unsigned files;                 /* those of the group that are watched */
	struct tls_credentials *former; /* a reference; nullptr between attempts */
	struct tls_credentials *loaded;
	struct buf why;
	pthread_t thread;
	atomic_bool is_done;
};

struct renewal {
	struct reload *reload;
	struct negotiations *negotiations;
	struct timer *timer;
	size_t ticks;
	struct group group[GROUPS];
	struct attempt attempt;
};

/* --- The thread --- */

/* True if the files have had the same stamp since the previous attempt. */
static bool is_steady(struct attempt *a)
{
	const uint64_t stamp = tls_files_stamp(a->options, a->files);

	if (stamp == a->group->stamp)
		return true;
	a->group->stamp = stamp;
	a->group->is_pending = true;
	a->group->attempts = 0;
	return false;
}

/* The pauses double at first. */
static bool is_due(struct group *g)
{
	g->attempts++;
	return g->is_pending && (!(g->attempts & (g->attempts - 1)) || g->attempts % PAUSE_MAX == 0);
}

static void discard(struct attempt *a)
{
	tls_credentials_release(a->loaded);
	a->loaded = nullptr;
}

static void load(struct attempt *a)
{
	const struct flaw *flaw;

	a->loaded = tls_credentials_load(a->options, a->files, a->former, &a->why);
	flaw = a->loaded ? flaws_first(&tls_summary(a->loaded)->flaws, FLAW_UNUSABLE_PART, &tls_summary(a->former)->flaws) : nullptr;
	if (!flaw)
		return;
	buf_puts(&a->why, flaw->text);
	discard(a);
}

static void *run_attempt(void *attempt)
{
	struct attempt *a = attempt;

	if (is_steady(a) && is_due(a->group)) {
		load(a);
		if (!is_steady(a)) {
			discard(a);
			a->why.len = 0;
		}
	}
	a->is_done = true;
	return nullptr;
}

/* --- The event loop --- */

static void log_failure(struct attempt *a)
{
	struct buf *logged = &a->group->logged;

	if (logged->len == a->why.len && !memcmp(logged->at, a->why.at, logged->len))
		return;
	warn("a changed TLS file is not used, and its former version stays in force: %.*s", (int)a->why.len, a->why.at);
	logged->len = 0;
	buf_add(logged, a->why.at, a->why.len);
}

static void apply(struct renewal *r)
{
	struct attempt *a = &r->attempt;
	const struct tls_summary *loaded = tls_summary(a->loaded);

	if (tls_files_equal(loaded->file, tls_summary(a->former)->file))
		return;
	if (a->group->files & 1U << NET_TLS_CLIENTS)
		warn("renewed the clients' authority from '%s'; revocations: %zu", loaded->file[NET_TLS_CLIENTS].path,
		     revocations_count(&loaded->revocations[TLS_CLIENTS]));
	else
		warn("renewed the certificate from '%s', or the hosts' authority", loaded->file[NET_TLS_CERTIFICATE].path);
	reload_use_credentials(r->reload, tls_credentials_retain(a->loaded));
	host_report_update(r->reload->report);
}

static void conclude(struct renewal *r)
{
	struct attempt *a = &r->attempt;

	/* The result would undo a reload that has happened meanwhile. */
	if (a->former != r->negotiations->credentials) {
		a->group->attempts = 0;
		return;
	}
	if (a->why.len) {
		log_failure(a);
	} else if (a->loaded) {
		a->group->is_pending = false;
		a->group->logged.len = 0;
		apply(r);
	}
}

static void release_attempt(struct attempt *a)
{
	discard(a);
	tls_credentials_release(a->former);
	a->former = nullptr;
	buf_release(&a->why);
}

static void start_attempt(struct renewal *r)
{
	struct attempt *a = &r->attempt;
	const bool has_expired = tls_summary(r->negotiations->credentials)->own_expiry_time <= time(nullptr);

	a->group = &r->group[r->ticks++ % GROUPS];
	a->files = a->group->files & (has_expired ? TLS_ALL_FILES : tls_files_watched(a->options));
	if (!a->files)
		return;
	a->former = tls_credentials_retain(r->negotiations->credentials);
	a->is_done = false;
	/* After a failure, the group's next turn tries again. */
	if (helper_thread_start(&a->thread, run_attempt, a))
		release_attempt(a);
}

static void on_tick(void *renewal)
{
	struct renewal *r = renewal;

	reload_log_flaws(r->reload);
	if (r->attempt.former) {
		if (!r->attempt.is_done)
			return;
		pthread_join(r->attempt.thread, nullptr);
		conclude(r);
		release_attempt(&r->attempt);
	}
	start_attempt(r);
}

struct renewal *renewal_start(struct reload *reload)
{
	struct ports *ports = reload->acceptor->ports;
	struct renewal *r;

	if (!ports->negotiations.credentials)
		return nullptr;
	r = must_malloc(sizeof(*r));
	*r = (struct renewal){
		.reload = reload, .negotiations = &ports->negotiations, .attempt.options = &ports->run->options->real_time.tls,
		.group = { { .files = TLS_ALL_FILES & ~(1U << NET_TLS_CLIENTS) }, { .files = 1U << NET_TLS_CLIENTS } },
	};
	reload_log_flaws(reload);
	timer_set(&r->timer, ports->loop, TICK_MS, true, on_tick, r);
	return r;
}

void renewal_stop(struct renewal *r)
{
	if (!r)
		return;
	timer_free(&r->timer);
	if (r->attempt.former)
		pthread_join(r->attempt.thread, nullptr);
	release_attempt(&r->attempt);
	for (size_t i = 0; i < GROUPS; i++)
		buf_release(&r->group[i].logged);
	free(r);
}
