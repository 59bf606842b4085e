/*
 * Full disks. A lack of space may delay or refuse a write, but it ends no running node and refuses no read. The other
 * checks cover the rest: a refused write has no effect, and all requests work again when there is room.
 */
#include "tests/search/judge.h"

void space_fill(struct node *n, uint64_t ns, uint64_t left_bytes)
{
	n->full_ns = ns == NEVER ? NEVER : world.now_ns + ns;
	n->full_bytes = volume_used_bytes(AT_FDCWD, n->name) + left_bytes + 1;
	world.lacked_space = true;
}

uint64_t space_volume_bytes(const struct node *n)
{
	if (n->full_ns > world.now_ns)
		return n->full_bytes;
	return world.now_ns < world.quiet_ns ? 0 : set.volume_kb << 10;
}

/* A node may fail to create its directory's files, or to flush its last records when it is told to stop. */
bool space_excuses_exit(const struct node *n, const char *errors)
{
	return n->order.volume_bytes && strstr(errors, "No space left") && (!n->opened || n->may_end);
}

bool space_is_refusal(const json_t *reply)
{
	return code_of(reply) == UNAVAILABLE && strstr(string_of(field(reply, "text")), "disk");
}

void space_judge_refusal(const struct call *c)
{
	bool reads = has_type(c->request, "read") || has_type(c->request, "list") || has_type(c->request, "keep");

	if (!world.lacked_space && !set.volume_kb)
		found("a request is refused for space that is there", "%s gets %s", shown(c->request), shown(c->reply));
	else if (reads && !c->writes)
		found("a full disk refuses a read or a renewal", "%s gets %s", shown(c->request), shown(c->reply));
}
