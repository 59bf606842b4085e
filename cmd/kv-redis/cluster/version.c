/* version: see version.h */
#include "cmd/kv-redis/cluster/version.h"
#include "lib/base/err.h"

/* The nodes wait for a silent member, and all clients wait meanwhile.  So a refusal is reused for this many times as long. */
enum { REFUSAL_REUSE = 4 };

#define KEY "[\"redis\",\"version\"]"

enum backend_outcome version_require_4(struct backend *b)
{
	uint64_t start_ns = monotonic_ns();
	enum backend_outcome outcome;

	if (b->has_version_4)
		return BACKEND_OK;
	if (start_ns < b->refused_until_ns)
		return backend_fail(b, BACKEND_OUTDATED, "%s", b->refusal);
	/* Only a change is logged.  A deletion also fits on a full disk. */
	buf_puts(&backend_begin(b, "txn")->members, "\"txn\":[[\"get\"," KEY "],[\"d\"," KEY "]]");
	outcome = backend_query(b);
	b->has_version_4 = outcome == BACKEND_OK;
	if (outcome == BACKEND_OUTDATED) {
		uint64_t now_ns = monotonic_ns();

		if (!b->refused_until_ns)
			warn("%s: %s; until then, WATCH can overlook a key that is created and deleted", b->servers, b->why);
		b->refused_until_ns = now_ns + REFUSAL_REUSE * (now_ns - start_ns);
		memcpy(b->refusal, b->why, sizeof(b->refusal));
	}
	return outcome;
}
