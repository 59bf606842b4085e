/* disk: on a host, a flush takes virtual time.  Otherwise no crash could come between a write and its flush. */
#include "lib/simtime/inside.h"

enum { FLUSH_NS_MIN = 500000, FLUSH_NS_MAX = 4500000 };

static void on_flush(struct thread *t)
{
	if (descriptor_kind(t, (int)t->call.a[0]) == KIND_FILE)
		wait_begin(t, WAIT_DISK, clock_after(FLUSH_NS_MIN + random_draw() % (FLUSH_NS_MAX - FLUSH_NS_MIN)));
}

const struct handler disk_calls[] = {
	{ SYS_fsync, on_flush }, { SYS_fdatasync, on_flush },
	{ 0, NULL },
};
