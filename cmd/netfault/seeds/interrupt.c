/* interrupt: reports the progress of a search that a signal or its budget has stopped, and how to continue it. */
#include "cmd/netfault/seeds/inside.h"

void interrupt_print(const struct seeds_range *range, int sig, struct progress *p, const char *done)
{
	const size_t gaps_max = SEEDS_PARTS_MAX - range->parts;
	const char *name = !sig ? "the end of --budget" : sig == SIGINT ? "SIGINT" : sig == SIGHUP ? "SIGHUP" : "SIGTERM";
	struct buf passed = {}, remaining = {};
	uint64_t from = 0;

	/* Unfinished runs at the end belong to the rest.  So do those for which --seeds has no room. */
	while (p->count && (p->running[p->count - 1] + 1 == p->next || p->count > gaps_max))
		p->next = p->running[--p->count];
	for (size_t i = 0; i < p->count; i++) {
		seeds_range_print(&passed, range, from, p->running[i]);
		from = p->running[i] + 1;
		seeds_range_print(&remaining, range, p->running[i], from);
	}
	seeds_range_print(&passed, range, from, p->next);
	seeds_range_print(&remaining, range, p->next, range->count);
	buf_putc(&remaining, '\0');
	warn("interrupted by %s: %ju of %ju seed%s %s%s%.*s", name, (uintmax_t)(p->next - p->count),
	     (uintmax_t)range->count, range->count == 1 ? "" : "s", done, passed.len ? ": " : "", (int)passed.len,
	     passed.len ? passed.at : "");
	if (*remaining.at)
		warn("to continue, run the same command with --seeds %s", remaining.at);
	buf_release(&passed);
	buf_release(&remaining);
}
