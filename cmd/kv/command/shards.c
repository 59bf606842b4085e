/* shards: see shards.h */
#include "cmd/kv/command/shards.h"

#define META "meta"

struct command *shards_open_command(const struct command *c, const char *group)
{
	struct command *copy = must_malloc(sizeof(*copy));

	*copy = *c;
	copy->to = copy->group = group;
	client_init(&copy->client, group ? group : "*");
	copy->client.extends = c->client.extends;
	link_init(&copy->client.link, copy->address, copy->addresses);
	return copy;
}

void shards_close_command(struct command *c)
{
	client_release(&c->client);
	free(c);
}

static struct shard *append_shard(struct shards *all)
{
	MUST_RESERVE(all->shard, all->room, all->count + 1);
	return &all->shard[all->count++];
}

static bool parse_shards(struct shards *all, const struct wire_line *reply)
{
	struct wire_value field[2];
	struct wire_walk walk;

	all->count = all->reply.len = 0;
	buf_add(&all->reply, reply->body.p, reply->body.len);
	wire_body(WIRE_NAMES("version", "shards"), (struct wire_text){ all->reply.at, all->reply.len }, field);
	if (!wire_u64(&field[0], &all->version) || !field[1].kind || !wire_walk_init(&walk, field[1].json))
		return false;
	while (wire_walk_body(&walk, WIRE_NAMES("group", "needs"), field)) {
		struct shard *shard = append_shard(all);

		shard->needs = field[1].json;
		if (!wire_string(&field[0], shard->group, WIRE_NAME_BYTES_MAX) || !field[1].kind)
			return false;
	}
	return all->count > 0;
}

bool shards_fetch(struct shards *all, const struct command *c)
{
	const struct wire_line *reply;
	struct command *router;
	bool is_router;

	if (c->to || !c->addresses)
		return false;
	router = shards_open_command(c, nullptr);
	reply = command_ask(router, &(struct request){ .type = "shards" });
	is_router = client_is(reply, "shards_ok") && parse_shards(all, reply);
	shards_close_command(router);
	return is_router;
}

/* netfault reports an unknown name immediately.  Silence means that the group exists, and is down. */
void shards_add_meta(struct shards *all, const struct command *c)
{
	struct request status = { .type = "status", .is_final = shards_is_unavailable };
	const struct wire_line *reply;
	struct command *meta;

	for (size_t i = 0; i < all->count; i++)
		if (!strcmp(all->shard[i].group, META))
			return;
	meta = shards_open_command(c, META);
	reply = client_ask(&meta->client, &status, monotonic_ns() + c->timeout_ns);
	if (!reply || !client_is_error(reply, WIRE_NO_NODE))
		*append_shard(all) = (struct shard){ .group = META, .needs = wire_text_of("[]") };
	shards_close_command(meta);
}

void shards_release(struct shards *all)
{
	free(all->shard);
	buf_release(&all->reply);
}

bool shards_starts_group(const struct shards *all, size_t i)
{
	return !i || strcmp(all->shard[i - 1].group, all->shard[i].group) != 0;
}

bool shards_is_unavailable(const struct wire_line *reply)
{
	return client_is_error(reply, WIRE_UNAVAILABLE);
}

void shards_explain(struct buf *why, const char *group, const struct wire_line *refusal)
{
	char text[CLIENT_TEXT_BYTES] = "unexpected reply";
	uint64_t code;

	if (client_error(refusal, &code, text) && wire_reason_of(refusal) == REASON_MISSING_NEEDS)
		buf_printf(why, "group '%s' does not serve all its keys, because a move is running or was interrupted", group);
	else
		buf_printf(why, "group '%s' is unavailable: %s", group, text);
}
