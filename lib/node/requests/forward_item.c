/* forward_item: see forward_item.h. */
#include "lib/node/requests/forward_item.h"
#include "lib/base/json/wire.h"

static bool is_object(const struct wire_value *value)
{
	return value->kind == WIRE_OTHER && *value->json.p == '{';
}

static bool match_body(struct wire_walk *walk, struct forward_item *item)
{
	struct wire_value value;

	item->is_plain_write = false;
	if (WIRE_TAKE(walk, "{\"type\":\"write_ok\"}"))
		return true;
	item->is_plain_write = plain_write_match(walk, &item->write);
	return item->is_plain_write || (wire_take_value(walk, &value) && is_object(&value));
}

[[gnu::flatten]]
bool forward_item_match(struct wire_walk *items, struct forward_item *item)
{
	struct wire_walk walk = *items;

	if (!WIRE_TAKE(&walk, "{\"id\":") || !wire_take_u64(&walk, &item->number) || !WIRE_TAKE(&walk, ",\"body\":"))
		return false;
	item->body.p = walk.p;
	if (!match_body(&walk, item))
		return false;
	item->body.len = (size_t)(walk.p - item->body.p);
	item->was_sent = false;
	item->has_client = WIRE_TAKE(&walk, ",\"client\":");
	if (item->has_client && !wire_take_u64(&walk, &item->client_id))
		return false;
	if (WIRE_TAKE(&walk, "},{"))
		walk.p--;
	else if (!WIRE_TAKE(&walk, "}]"))
		return false;
	*items = walk;
	return true;
}

bool forward_item_parse(struct wire_walk *items, struct forward_item *item)
{
	enum { ID, BODY, VERSION_4, CLIENT, SENT, FIELDS };
	struct wire_value field[FIELDS], other, *body = &field[BODY];

	*item = (struct forward_item){};
	if (!wire_walk_body(items, WIRE_NAMES("id", "body", "version_4", "client", "sent"), field))
		return wire_walk_next(items, &other);
	wire_u64(&field[ID], &item->number);
	if (field[VERSION_4].kind != WIRE_ABSENT)
		body = &field[VERSION_4];
	if (is_object(body))
		item->body = body->json;
	item->has_client = wire_u64(&field[CLIENT], &item->client_id);
	item->was_sent = wire_true(&field[SENT]);
	return true;
}
