/*
 * flaws: what is wrong with a set of TLS files that could nevertheless be loaded.
 *
 * A *defect* is a flaw of the own certificate that keeps someone from connecting.  Any other flaw is a warning.  The list is
 * made once, when the files are loaded, so each flaw has the period in which it *applies*.
 */
#ifndef NETFAULT_REALTIME_TLS_FLAWS_H
#define NETFAULT_REALTIME_TLS_FLAWS_H

#include "lib/base/buf.h"

enum flaw_kind {
	FLAW_WARNING,
	FLAW_SHARED_AUTHORITY,       /* one authority can issue certificates for both roles */
	FLAW_UNUSABLE_PART,          /* a part of a file, or the clients' authority; it prevents only a renewal */
	/* The defects */
	FLAW_PEERS,                  /* affects only the other hosts */
	FLAW_DATES,
	FLAW_PURPOSE,
};

struct flaw {
	enum flaw_kind kind;
	int64_t from, until;            /* Unix times; it applies from the first and before the second */
	bool is_revocation;             /* a revocation has caused it */
	char *text;
};

struct flaws {
	struct flaw *at;
	size_t count, room;
};

/* Adds a flaw that always applies, unless the caller narrows its period.  The result is valid until the next call. */
[[gnu::format(printf, 3, 4)]]
struct flaw *flaws_add(struct flaws *, enum flaw_kind, const char *format, ...);
void flaws_release(struct flaws *);

/*
 * Returns the first flaw that applies now and whose kind is at least `least`, or nullptr.  With `known`, it skips those that must
 * not keep new files from replacing these: the flaws that apply there too, and those that a revocation has caused.
 */
const struct flaw *flaws_first(const struct flaws *, enum flaw_kind least, const struct flaws *known);
bool flaws_include(const struct flaws *, enum flaw_kind);
/* Returns why remote clients refuse the own certificate now, without any path, or nullptr. */
const char *flaws_obstacle(const struct flaws *);
/* Logs the flaws that apply now, except those in `logged`.  Then replaces `logged` with their texts. */
void flaws_log(const struct flaws *, struct buf *logged);

#endif
