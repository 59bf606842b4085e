/* keyspace: the commands on keys of any type.  Only RENAME fetches a value. */
#include "cmd/kv-redis/commands/call.h"
#include "cmd/kv-redis/data/encoding.h"

void redis_exists(struct call *c)
{
	int64_t count = 0;

	for (size_t i = 1; i < c->argc; i++)
		count += call_exists(c, call_key(c, i));
	resp_put_integer(c->out, count);
}

void redis_type(struct call *c)
{
	struct view_entry *e = call_key(c, 1);

	resp_put_status(c->out, call_exists(c, e) ? encoding_type_name(e->type) : "none");
}

void redis_del(struct call *c)
{
	int64_t count = 0;

	for (size_t i = 1; i < c->argc; i++) {
		struct view_entry *e = call_key(c, i);

		if (!call_exists(c, e))
			continue;
		view_set(c->view, e, VIEW_DELETED);
		count++;
	}
	resp_put_integer(c->out, count);
}

static bool require_source(struct call *c)
{
	bool exists = call_value(c, call_key(c, 1)).p;

	if (!exists)
		resp_put_error(c->out, "ERR no such key");
	return exists;
}

/* The source has its entry already, so that lookup does not move the target's. */
static void move(struct call *c)
{
	struct view_entry *target = call_key(c, 2), *source = call_key(c, 1);

	if (source != target)
		view_move(c->view, source, target);
}

void redis_rename(struct call *c)
{
	/* The client needs the right to the target even if there is no source. */
	call_key(c, 2)->needs_write_right = true;
	if (!require_source(c))
		return;
	move(c);
	resp_put_status(c->out, "OK");
}

void redis_renamenx(struct call *c)
{
	bool is_free = !call_exists(c, call_key(c, 2));

	if (!require_source(c))
		return;
	if (is_free)
		move(c);
	resp_put_integer(c->out, is_free);
}
