/*
 * report: repeats the failing run and keeps its processes' files, trace, output, log and diagram. Then it prints the
 * command that reproduces the run. A file that cannot be written does not prevent the report.
 */
#include "lib/base/duration.h"
#include "lib/base/path.h"
#include "lib/base/shell.h"
#include "lib/netfault/seeds/inside.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

enum { NAME_BYTES = 32, READ_BYTES = 1 << 16 };


/* Runs a shell command, and discards what it prints. */
static bool succeeds(const char *directory, const char *command, const char *argument)
{
	struct buf printed = { 0 };
	bool done = shell_reads(directory, command, argument, &printed);

	buf_release(&printed);
	return done;
}

/* Returns the directory of --keep, or a new one: seed-7, or seed-7.2 if seed-7 exists.  The caller frees the name. */
static char *make_directory(const struct seeds_options *o, uint64_t seed)
{
	char name[NAME_BYTES], *made;

	if (o->keep) {
		if (!succeeds(NULL, "mkdir -p -- \"$0\"", o->keep))
			warn("cannot make '%s'", o->keep);
		return must_strdup(o->keep);
	}
	snprintf(name, sizeof(name), "seed-%ju", (uintmax_t)seed);
	made = path_make_new(name);
	if (!made)
		warn("cannot make '%s': %s", name, strerror(errno));
	return made ? made : must_strdup(name);
}

static void make(void *what, uint64_t i, struct recipe *r)
{
	(void)i;
	recipe_copy(r, what);
}

static bool ended(void *what, uint64_t i, const struct verdict *v)
{
	(void)what;
	(void)i;
	(void)v;
	return true;
}

/* --- Parts of the report --- */

static void print_part(struct buf *b, const char *what, uint64_t left, uint64_t before)
{
	if (before)
		buf_printf(b, "%s%ju of %ju %s", b->len ? ", " : "", (uintmax_t)left, (uintmax_t)before, what);
}

static void print_shrunk(const struct shrunk *s)
{
	char until[DURATION_BYTES], before[DURATION_BYTES];
	struct buf b = { 0 };

	if (s->late) {
		puts("  there was no time to make it smaller: give --shrink more");
		return;
	}
	if (!s->runs)
		return;
	if (!s->planned) {
		puts(s->again ? "  it does not fail with its faults as a plan: nothing is left out"
			      : "  it did not fail a second time, so that nothing is left out");
		return;
	}
	print_part(&b, "faults", s->faults, s->faults_before);
	print_part(&b, "requests", s->requests, s->requests_before);
	duration_write(until, s->until_ns);
	duration_write(before, s->until_before_ns);
	printf("  %.*s%s%s of %s are enough, as %ju runs show\n", (int)b.len, b.at ? b.at : "", b.len ? ", " : "", until, before,
	       (uintmax_t)s->runs);
	buf_release(&b);
}

static void write_input(struct pool *p, const char *directory)
{
	struct buf b = { 0 };
	ssize_t got;

	for (off_t at = 0; p->input >= 0 && (got = pread(p->input, buf_room(&b, READ_BYTES), READ_BYTES, at)) > 0; at += got)
		b.len += (size_t)got;
	if (b.len)
		path_write(directory, "input", b.at, b.len);
	buf_release(&b);
}

/* --- The report --- */

void report(struct pool *p, const struct seeds_options *o, const struct recipe *r, const struct shrunk *s)
{
	static const char draw[] = "spacetime trace >picture.svg || { rm -f picture.svg; false; }";
	char *directory = make_directory(o, r->seed), *plan = path_of(directory, "plan");
	struct buf text = { 0 };
	struct recipe kept, shown;
	struct verdict v;
	bool drawn, written;

	if (r->plan.len)
		path_write(directory, "plan", r->plan.at, r->plan.len);
	write_input(p, directory);
	recipe_copy(&shown, r);
	recipe_remove(&shown, "keep");
	recipe_copy(&kept, &shown);
	recipe_add(&kept, "keep", directory);
	(void)pool_first(p, 1, make, ended, &kept, &v);
	/* A workload writes its own log and diagram. */
	written = recipe_find(r, "workload") || path_write(directory, "log", v.log.at, v.log.len);
	drawn = written && (recipe_find(r, "workload") || succeeds(directory, draw, "sh"));
	if (v.status)
		verdict_reason(&v, &text);
	else
		buf_puts(&text, "not each time: it is not a function of its seed");
	printf("seed %ju fails: %.*s\n", (uintmax_t)r->seed, (int)text.len, text.at);
	print_shrunk(s);
	if (written)
		printf("  %s has trace, log%s and what its processes wrote\n", directory, drawn ? ", picture.svg" : "");
	buf_clear(&text, SIZE_MAX);
	recipe_print(&text, &shown, plan);
	printf("  %.*s", (int)text.len, text.at);
	if (p->input >= 0 && lseek(p->input, 0, SEEK_END) > 0)
		printf(" <%s/input", directory);
	else
		printf(" </dev/null");
	putchar('\n');
	verdict_release(&v);
	recipe_release(&kept);
	recipe_release(&shown);
	free(directory);
	free(plan);
	buf_release(&text);
}
