/* transfer: see transfer.h. */
#include "lib/core/kit/consensus/transfer.h"

#include <assert.h>
#include <string.h>

void transfer_start(struct leader_transfer *t, const char *target, uint64_t deadline_ns)
{
	size_t length = strlen(target);

	assert(!transfer_is_running(t));
	assert(length > 0);
	assert(length <= TRANSFER_NAME_BYTES_MAX);
	memcpy(t->target, target, length + 1);
	t->deadline_ns = deadline_ns;
}

bool transfer_has_target(const struct leader_transfer *t, const char *name)
{
	return transfer_is_running(t) && strcmp(t->target, name) == 0;
}

void transfer_notify(struct leader_transfer *t)
{
	assert(transfer_is_running(t));
	t->is_notified = t->has_notified = true;
}

void transfer_cancel(struct leader_transfer *t)
{
	t->target[0] = '\0';
	t->is_notified = false;
}

void transfer_clear(struct leader_transfer *t)
{
	transfer_cancel(t);
	t->has_notified = false;
}
