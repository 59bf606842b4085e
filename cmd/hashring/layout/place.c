/* place: see place.h */
#include "cmd/hashring/layout/place.h"

#include <stdlib.h>
#include <string.h>

#include "lib/core/kit/sort.h"
#include "lib/format/operation_table.h"
#include "cmd/hashring/input/keys.h"

enum { KEEP_BYTES = 1 << 16, EXCERPT_BYTES = 64 };

void place_init(struct place *p)
{
	static const char *const path[REQUEST_PARTS] = {
		"src", "dest", "body.type", "body.msg_id", "body.key", "body.txn", "body.needs", "body.session",
	};

	for (size_t i = 0; i < REQUEST_PARTS; i++)
		if (json_path_init(&p->path[i], path[i]))
			die(EXIT_SYSTEM, "cannot allocate the path of '%s'", path[i]);
}

void place_release(struct place *p)
{
	for (size_t i = 0; i < REQUEST_PARTS; i++)
		json_path_release(&p->path[i]);
	buf_release(&p->why);
	buf_release(&p->key);
	buf_release(&p->text);
	free(p->slot);
}

bool place_read(struct request *r, const struct place *p, const char *line, size_t len)
{
	const struct json_path *path[REQUEST_PARTS];
	struct json_scan scan;

	for (size_t i = 0; i < REQUEST_PARTS; i++)
		path[i] = &p->path[i];
	r->line = (struct wire_text){ line, len };
	return !json_scan(&scan, line, len, path, REQUEST_PARTS, r->part) && r->part[REQUEST_SRC].value.kind == WIRE_STRING &&
	       r->part[REQUEST_DEST].value.kind == WIRE_STRING && r->part[REQUEST_TYPE].value.kind == WIRE_STRING &&
	       r->part[REQUEST_MSG_ID].value.kind != WIRE_OTHER;
}

/* --- Keys --- */

static enum wire_code refuse(struct place *p, enum wire_code code, const char *why)
{
	buf_clear(&p->why, KEEP_BYTES);
	buf_add(&p->why, why, strlen(why) + 1);
	p->reason = code == WIRE_ABORT ? REASON_UNROUTABLE : REASON_NONE;
	return code;
}

static enum wire_code refuse_owners(struct place *p, struct wire_text first, struct wire_text other, uint32_t owner)
{
	const struct ring_node *node = p->fleet->state.nodes.at;

	buf_clear(&p->why, KEEP_BYTES);
	buf_puts(&p->why, "the keys have several owners: ");
	buf_excerpt(&p->why, first.p, first.len, EXCERPT_BYTES);
	buf_printf(&p->why, " belongs to %.*s, ", (int)node[p->owner].name_len, node[p->owner].name);
	buf_excerpt(&p->why, other.p, other.len, EXCERPT_BYTES);
	buf_printf(&p->why, " to %.*s", (int)node[owner].name_len, node[owner].name);
	if (p->hash_tag)
		buf_puts(&p->why, "; keys with the same tag stay together, as in {cart7}/items and {cart7}/sum");
	buf_putc(&p->why, '\0');
	p->reason = REASON_SEVERAL_OWNERS;
	return WIRE_ABORT;
}

/* The store treats all spellings of a real number as one key, and 0 and -0 too, but they would hash differently. */
static bool is_placed(const struct wire_value *key)
{
	if (key->kind != WIRE_NUMBER)
		return key->kind == WIRE_STRING;
	for (size_t i = 0; i < key->json.len; i++)
		if (key->json.p[i] != '-' && (key->json.p[i] < '0' || key->json.p[i] > '9'))
			return false;
	return !wire_text_is(key->json, "-0");
}

/* Decodes the key to the bytes that hashring would take from an operand or through --json-key. */
static struct ring_key key_of(struct place *p, const struct wire_value *value)
{
	char *text;
	size_t len = value->json.len;

	buf_clear(&p->key, KEEP_BYTES);
	text = buf_room(&p->key, len + FLOW_SLACK);
	if (value->kind == WIRE_STRING)
		len = wire_decode(value, text);
	else
		memcpy(text, value->json.p, len);
	return (struct ring_key){ (const uint8_t *)text, len };
}

static void add_slot(struct place *p, uint64_t hash)
{
	struct ring_why why;

	ring_explain(p->fleet->ring, hash, &why);
	MUST_RESERVE(p->slot, p->slots_room, p->slots + 1);
	p->slot[p->slots++] = why.slot;
}

/* Sorts the slots and removes duplicates. */
static void sort_slots(struct place *p)
{
	size_t n = 0;

	if (p->slots < 2)
		return;
	qsort(p->slot, p->slots, sizeof *p->slot, sort_compare_u32);
	for (size_t i = 1; i < p->slots; i++)
		if (p->slot[i] != p->slot[n])
			p->slot[++n] = p->slot[i];
	p->slots = n + 1;
}

/* `first` is the request's first key, which set p->owner.  It may be `value` itself. */
static enum wire_code add_key(struct place *p, const struct wire_value *value, const struct wire_value *first)
{
	uint8_t address[16];
	struct ring_key key;
	uint32_t owner;
	uint64_t hash;

	if (value->kind == WIRE_ABSENT)
		return refuse(p, WIRE_MALFORMED, "no key");
	if (!is_placed(value))
		return refuse(p, WIRE_ABORT, "only keys that are strings or whole numbers can be routed");
	key = key_of(p, value);
	key = p->hash_tag ? keys_tag(key) : key;
	if (p->fleet->state.like.addresses && !like_address(key.p, key.len, address))
		return refuse(p, WIRE_ABORT, "the key is not an IP address, but this configuration hashes IP addresses");
	ring_hash(p->fleet->ring, &key, 1, &hash);
	ring_owner(p->fleet->ring, &hash, 1, &owner);
	if (p->fleet->state.nodes.at[owner].name_len > WIRE_NAME_BYTES_MAX)
		return refuse(p, WIRE_ABORT, "the owner's name is longer than 64 bytes, the limit of dest");
	if (p->needs)
		add_slot(p, hash);
	if (p->owner != RING_NONE && p->owner != owner)
		return refuse_owners(p, first->json, value->json, owner);
	p->owner = owner;
	return 0;
}

#define INDEX_IS_LOCAL "a log index is valid in one group only, and keys can move: "

/* Returns why an operation of this kind cannot be routed, or nullptr. */
static const char *unroutable(const struct place *p, enum op_kind kind)
{
	if (op_rows[kind].operands == OPERANDS_SESSION)
		return "a condition on a session has no key, so it cannot be routed; select a node with --to";
	if (!p->needs || op_rows[kind].operands != OPERANDS_KEY_INDEX)
		return nullptr;
	return kind == OP_ABSENT ? INDEX_IS_LOCAL "use \"missing\" in place of \"absent\"" :
				   INDEX_IS_LOCAL "use \"is\" in place of \"unchanged\"";
}

static enum wire_code add_operations(struct place *p, const struct wire_value *txn)
{
	struct wire_value first = { .kind = WIRE_ABSENT }, operation, name, key;
	struct wire_walk walk, inner;

	if (txn->kind != WIRE_OTHER || *txn->json.p != '[')
		return refuse(p, WIRE_MALFORMED, "the txn is not an array");
	for (bool more = wire_walk_init(&walk, txn->json); more && wire_walk_next(&walk, &operation);) {
		enum wire_code code;
		enum op_kind kind;
		const char *why;

		if (!wire_walk_init(&inner, operation.json) || !wire_walk_next(&inner, &name) || !wire_walk_next(&inner, &key))
			return refuse(p, WIRE_MALFORMED, "an operation without a key");
		if (op_kind_of(&name, &kind) && (why = unroutable(p, kind)))
			return refuse(p, WIRE_ABORT, why);
		if (first.kind == WIRE_ABSENT)
			first = key;
		code = add_key(p, &key, &first);
		if (code)
			return code;
	}
	sort_slots(p);
	return p->slots > PLACE_NEEDS_MAX ? refuse(p, WIRE_ABORT, "the keys are in more than 1000 slots") : 0;
}

enum wire_code place_find(const struct request *r, struct place *p)
{
	enum request_id id = request_id_of_value(&r->part[REQUEST_TYPE].value);
	const struct wire_value *key = &r->part[REQUEST_KEY].value;

	p->owner = RING_NONE;
	p->slots = 0;
	if (request_row_has_single_key(&request_rows[id]))
		return add_key(p, key, key);
	return id == REQUEST_txn ? add_operations(p, &r->part[REQUEST_TXN].value) : 0;
}

enum wire_code place_find_key(const struct wire_value *key, struct place *p)
{
	p->owner = RING_NONE;
	p->slots = 0;
	return add_key(p, key, key);
}

/* --- Writing --- */

void place_put_marker(struct buf *out, uint32_t slot, bool is_first)
{
	buf_puts(out, is_first ? "[\"slot\"," : ",[\"slot\",");
	buf_u64(out, slot);
	buf_putc(out, ']');
}

/* Writes [["slot",17],...]. Even [] tells the node that the request was routed, so its session may span groups. */
static void put_needs(struct place *p, struct buf *out)
{
	buf_putc(out, '[');
	for (size_t i = 0; i < p->slots; i++)
		place_put_marker(out, p->slot[i], !i);
	buf_putc(out, ']');
}

/* Copies the text up to `cut`, then `with` in place of `cut`. */
static void put_edited(struct buf *out, const char **at, struct wire_text cut, const struct buf *with)
{
	buf_add(out, *at, (size_t)(cut.p - *at));
	buf_add(out, with->at, with->len);
	*at = cut.p + cut.len;
}

void place_send(const struct request *r, struct place *p, struct wire_text node, struct buf *out)
{
	const struct json_found *needs = &r->part[REQUEST_NEEDS];
	struct wire_text dest = r->part[REQUEST_DEST].value.json, cut = needs->value.json;
	const char *at = r->line.p, *end = at + r->line.len;
	bool there = needs->value.kind != WIRE_ABSENT;

	buf_clear(&p->text, KEEP_BYTES);
	buf_clear(&p->key, KEEP_BYTES);
	wire_put_string(&p->key, node.p, node.len);
	/* A client's own `needs` is overwritten: only the router sets that field. */
	if (there || p->slots || r->part[REQUEST_SESSION].value.kind != WIRE_ABSENT) {
		if (!there) {
			cut = (struct wire_text){ needs->object_end, 0 };
			buf_puts(&p->text, ",\"needs\":");
		}
		put_needs(p, &p->text);
		if (cut.p < dest.p)
			put_edited(out, &at, cut, &p->text);
	}
	put_edited(out, &at, dest, &p->key);
	if (p->text.len && cut.p > dest.p)
		put_edited(out, &at, cut, &p->text);
	buf_add(out, at, (size_t)(end - at));
	buf_putc(out, '\n');
}
