/* reload: see reload.h */
#include "cmd/hashring/reload.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include <sodium.h>

#include "cmd/hashring/input/flow_io.h"
#include "cmd/hashring/route/emit.h"

enum {
	YOUNG_NS = 50 * 1000000,        /* file timestamps may advance only every 10 ms */
	READ_BYTES = 1 << 16,
};

/* --- Has it changed? --- */

static bool same_time(const struct timespec *a, const struct timespec *b)
{
	return a->tv_sec == b->tv_sec && a->tv_nsec == b->tv_nsec;
}

static bool same_file(const struct stat *a, const struct stat *b)
{
	return a->st_dev == b->st_dev && a->st_ino == b->st_ino && a->st_size == b->st_size &&
	       same_time(&a->st_mtim, &b->st_mtim) && same_time(&a->st_ctim, &b->st_ctim);
}

static bool is_young(const struct stat *st)
{
	struct timespec now;
	int64_t age_ns;

	clock_gettime(CLOCK_REALTIME, &now);
	age_ns = (now.tv_sec - st->st_ctim.tv_sec) * INT64_C(1000000000) + now.tv_nsec - st->st_ctim.tv_nsec;
	return age_ns >= 0 && age_ns < YOUNG_NS;
}

/* The digest is all zeros for an unreadable or non-regular file.  Loading the file reports the error. */
static void digest_of(const char *path, bool file, uint8_t digest[32])
{
	crypto_generichash_state state;
	int fd = file ? open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK) : -1;     /* it may be a FIFO by now */
	uint8_t block[READ_BYTES];
	ssize_t n = -1;

	crypto_generichash_init(&state, nullptr, 0, 32);
	while (fd >= 0 && (n = flow_read(fd, block, sizeof block)) > 0)
		crypto_generichash_update(&state, block, (size_t)n);
	crypto_generichash_final(&state, digest, 32);
	if (n < 0)
		memset(digest, 0, 32);
	if (fd >= 0)
		close(fd);
}

/* True if the file's content has changed since the last call.  A later read sees at least that version. */
static bool has_changed(struct reload *r)
{
	uint8_t was[sizeof r->digest];
	struct stat st;

	if (stat(r->path, &st))
		st = (struct stat){};
	if (same_file(&st, &r->seen) && !r->young)
		return false;
	r->seen = st;
	r->young = is_young(&st);
	memcpy(was, r->digest, sizeof was);
	digest_of(r->path, S_ISREG(st.st_mode), r->digest);
	return memcmp(was, r->digest, sizeof was) != 0;
}

/* --- Nodes --- */

void reload_init(struct reload *r, const struct job *j)
{
	*r = (struct reload){ .conf = &j->fleet, .fleet = r->room };
	if (j->reload) {
		r->path = j->fleet.state ? j->fleet.state : j->fleet.file;
		has_changed(r);
		if (r->seen.st_ino && !S_ISREG(r->seen.st_mode))
			die_usage("--reload: '%s' is not a regular file, so it cannot be read again", r->path);
	}
	fleet_load(r->fleet, &j->fleet);
}

/* Refuses another layout or number of slots: a reload may move only the keys of nodes that join or leave. */
static int check_layout(const struct reload *r, const struct state *is, struct fleet_fault *f)
{
	const struct state *was = &r->fleet->state;

	if (was->algo != is->algo)
		snprintf(f->why, sizeof f->why, "%s: the layout changed to %s from %s", r->path, ring_algo_name(is->algo),
			 ring_algo_name(was->algo));
	else if (ring_algo_traits(is->algo) & RING_SLOTTED && was->numbering.buckets != is->numbering.buckets)
		snprintf(f->why, sizeof f->why, "%s: the number of slots changed to %u from %u", r->path, is->numbering.buckets,
			 was->numbering.buckets);
	else
		return 0;
	return -1;
}

/* Like fleet_try, but refuses non-regular files, which could block on open, and changes of layout. */
static int load(const struct reload *r, struct fleet *next, struct fleet_fault *f)
{
	if (r->seen.st_ino && !S_ISREG(r->seen.st_mode)) {
		snprintf(f->why, sizeof f->why, "%s: not a regular file", r->path);
		return -1;
	}
	if (fleet_try(next, r->conf, f))
		return -1;
	if (!check_layout(r, &next->state, f))
		return 0;
	fleet_release(next);
	return -1;
}

bool reload_poll(struct reload *r)
{
	struct fleet *next = &r->room[r->fleet == r->room];
	struct fleet_fault fault;

	fleet_release(next);    /* the previous nodes may have been in use until this call */
	if (!r->path || !has_changed(r))
		return false;
	if (load(r, next, &fault)) {
		if (strcmp(r->logged.why, fault.why) != 0)
			warn("%s (keeping the previous nodes)", fault.why);
		r->logged = fault;
		return false;
	}
	warn("%s: reloaded: %u node%s", r->path, next->state.nodes.n, next->state.nodes.n == 1 ? "" : "s");
	*r->logged.why = '\0';
	r->fleet = next;
	return true;
}

void reload_release(struct reload *r)
{
	fleet_release(&r->room[0]);
	fleet_release(&r->room[1]);
}

/* --- Lines with their owners --- */

/* Everything that is derived from the nodes, and rebuilt after a reload. */
struct lines {
	const struct job *job;
	struct reload reload;
	struct route route;
	struct emit emit;
	struct flow_sink sink;          /* emit's */
	void *scratch;                  /* the sink's */
};

static void lines_init(struct lines *l)
{
	const struct job *j = l->job;

	l->route = job_route(j, l->reload.fleet);
	l->emit = job_emit(j, &l->route);
	emit_init(&l->emit);
	l->sink = emit_sink(&l->emit);
	l->scratch = l->sink.open(l->sink.self);
}

static void lines_release(struct lines *l)
{
	l->sink.close(l->sink.self, l->scratch);
	emit_release(&l->emit);
}

/* Checks for new nodes at the start of each block, because the read of the block may have waited for hours. */
static size_t lines_batch(void *self, struct flow_work *w, const struct ring_key *record, size_t n)
{
	struct lines *l = self;

	if (n && !w->records && reload_poll(&l->reload)) {
		lines_release(l);
		lines_init(l);
	}
	w->scratch = l->scratch;
	return l->sink.batch(l->sink.self, w, record, n);
}

enum exit_status reload_run(const struct job *j)
{
	struct flow_input input = job_input(j);
	struct lines l = { .job = j };
	struct flow_sink sink = { .self = &l, .batch = lines_batch };

	reload_init(&l.reload, j);
	lines_init(&l);
	job_print_header(j);
	flow_run(&input, &sink, 1);
	lines_release(&l);
	reload_release(&l.reload);
	return EXIT_DONE;
}
