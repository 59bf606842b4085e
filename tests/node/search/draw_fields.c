/* The fields of each type of request. They look at the model's state, so that conditions often hold. */
#include "tests/node/search/draw_requests.h"

#include <inttypes.h>

enum { BIG_BYTES = 11000, DEPTH_MAX = 95 };

#define PICK(list) ((list)[draw_below(sizeof(list) / sizeof(*(list)))])

/* The same key can have two spellings. */
static const char *const keys[] = {
	"\"a\"", "\"b\"", "\"\\u0061\"", "\"ab\"", "\"list\"", "\"sum\"", "\"door\"", "7", "[\"slot\",1]", "\"é\"",
	"{\"x\":1,\"y\":2}", "{\"y\":2, \"x\":1}",
};
static const struct lease_kind { const char *name; unsigned ttl_ms; } plain_leases[] = {
	{ "x", 100 }, { "y", 300 }, { "z\\\"é", 1000 }, { "\\u0079", 300 },
}, client_leases[] = {
	{ "@a/x", 100 }, { "@a/y", 300 }, { "@b/z\\\"é", 1000 }, { "\\u0040a/y", 300 },
	{ "@a/w", 1000 }, { "@a/v", 1000 }, { "@b/y", 300 }, { "y", 1000 },
};

struct draft draft;
static struct buf *const out = &draft.body;

/* --- Parts --- */

static const struct lease_kind *pick_lease(void)
{
	return with.clients ? &PICK(client_leases) : &PICK(plain_leases);
}

/* As deep as a value may be, or nearly. */
static const char *deep_value(void)
{
	const char *text = text_of("%" PRIu64, ++draft.counter);

	for (uint64_t depth = DEPTH_MAX - draw_below(2); depth; depth--)
		text = text_of("[%s]", text);
	return text;
}

static const char *draw_key(void)
{
	if (with.same_text)
		return keys[draw_below(1 + set.seed % 2)];
	return with.many_keys && draw_chance(70) ? text_of("\"a%" PRIu64 "\"", draw_below(45)) : PICK(keys);
}

static const char *decoded(const char *name)
{
	return string_of(json_loads(text_of("\"%s\"", name), JSON_DECODE_ANY, nullptr));
}

static const struct cell *cell_of(const char *key)
{
	return &latest()->state->cell[key_number(json_loads(key, JSON_DECODE_ANY, nullptr))];
}

/* A request has room for one long value. */
static int padding(uint64_t most)
{
	int bytes = (int)(most + 1 - draw_scale(most));

	return with.big && out->len < 500 && draw_chance(30) ? bytes >> DRAW(0, 1, 3, 5) : 0;
}

/* Text of this length. Whatever cuts a file or a line into pieces has to mind characters of several bytes. */
static const char *filler(int bytes)
{
	char *text = text_of("%*s", bytes + 2, "é");

	for (int i = 0; with.odd_texts && i + 3 <= bytes; i += 3)
		memcpy(text + i, "€", 3);
	return text;
}

static const char *draw_value(void)
{
	static const char *const shapes[][2] = {
		{ "", "" }, { "", "" }, { "[", "]" }, { "[ ", " ]" },
		{ "{\"n\":", ",\"k\":\"é\\n\"}" }, { "\"", "€\"" },
	};
	const char *const *shape = PICK(shapes);
	int pad = padding(BIG_BYTES);

	if (with.same_text)
		return draw_chance(50) ? "0" : "1";
	if (with.odd_texts && draw_chance(10))
		return deep_value();
	if (!pad && with.odd_texts && draw_chance(30))
		pad = 60;
	if (pad)
		return text_of(draw_chance(50) ? "\"%" PRIu64 "%s\"" : "[%" PRIu64 ",\"%s\"]", ++draft.counter,
			       filler(pad));
	if (draw_chance(10))
		return draw_chance(50) ? "null" : "[]";
	return text_of("%s%" PRIu64 "%s", shape[0], ++draft.counter, shape[1]);
}

static const char *seen_value(const char *key)
{
	const char *text = cell_of(key)->value && draw_chance(80) ? json_text(cell_of(key)->value) : "0";

	return strlen(text) + out->len < 500 && !strstr(text, "[[[[") ? text : "0";
}

/* Mostly one of the recent past; else one of the future or of the first cluster. */
static uint64_t draw_index(void)
{
	uint64_t top = visible(history->top), back = draw_scale(top < 200 ? top + 1 : 200) - 1;

	return draw_chance(85) ? top + 1 - back : draw_chance(50) ? top + draw_scale(50) : draw_scale(200);
}

void draw_maybe(unsigned percent, const char *fields)
{
	if (draw_chance(percent))
		buf_puts(out, fields);
}

/* The id of the lease, or of a former one of that name. */
static uint64_t lease_id(const char *name)
{
	uint64_t at = history->top - (draw_chance(70) ? 0 : draw_below(history->top));
	const struct lease *lease = model_lease(history->entry[at].state, decoded(name));

	return lease ? lease->id : 1;
}

/* One of the last calls whose request or reply has this type, or nullptr. */
static const struct call *recent(const char *type, size_t depth)
{
	const struct call *chosen = nullptr;

	for (size_t i = call_count, seen = 0; i-- > 0 && call_count - i < depth && seen < 4;)
		if ((has_type(calls[i]->request, type) || has_type(calls[i]->reply, type)) &&
		    !field(calls[i]->request, "bad") && !draw_below(++seen))
			chosen = calls[i];
	return chosen;
}

/* Takes the fields of an earlier request. */
static void repeat(const struct call *c, bool same_id)
{
	json_t *copy = json_copy(c->request);
	const char *text;

	if (!same_id)
		json_object_set_new(copy, "msg_id", json_integer((json_int_t)++draft.counter));
	text = json_dumps(copy, JSON_COMPACT);
	out->len = 0;
	buf_add(out, text, strlen(text) - 1);
}

/* --- Keys --- */

/* Equal times make several keys due at one tick. The longest time outlasts every run. */
static const char *draw_ttl(void)
{
	if (draw_chance(10))
		return draw_chance(70) ? "null" : "315619200000";
	if (draw_chance(50))
		return text_of("%" PRIu64, DRAW(20, 300, 1000));
	return text_of("%" PRIu64, draw_scale(SHORT_TTL_MS_MAX));
}

static void draw_ttl_field(void)
{
	if (with.expiry && draw_chance(60))
		buf_printf(out, ",\"ttl\":%s", with.same_text ? "100" : draw_ttl());
}

static void draw_write(void)
{
	buf_printf(out, ",\"key\":%s", draw_key());
	buf_printf(out, ",\"value\":%s", draw_value());
	draw_ttl_field();
}

static void draw_delete(void)
{
	buf_printf(out, ",\"key\":%s", draw_key());
}

static void draw_read(void)
{
	draw_delete();
	draw_maybe(30, ",\"index\":true");
	draw_maybe(10, ",\"stale\":true");
}

static void draw_cas(void)
{
	const char *key = draw_key();

	buf_printf(out, ",\"key\":%s,\"from\":%s", key, seen_value(key));
	buf_printf(out, ",\"to\":%s", draw_value());
	draw_maybe(30, ",\"create_if_not_exists\":true");
	draw_ttl_field();
}

static void draw_list(void)
{
	draw_maybe(40, ",\"prefix\":\"a\"");
	if (draw_chance(40))
		buf_printf(out, ",\"after\":%s", draw_key());
	if (draw_chance(40))
		buf_printf(out, ",\"limit\":%" PRIu64, draw_scale(20));
	draw_maybe(10, ",\"stale\":true");
}

/* What the group told of a session, as another group may know it: less of it, or a request more. */
static void put_session(const json_t *told)
{
	json_t *operation = json_deep_copy(told);
	json_t *seq = json_array_get(operation, 2), *answers = json_array_get(operation, 3);

	if (!strchr(string_of(json_array_get(operation, 1)), ':')) {
		for (size_t i = draw_chance(50) ? json_array_size(answers) : 0; i-- > 0;)
			json_array_set_new(answers, i, json_null());
		if (draw_chance(20)) {
			json_integer_set(seq, json_integer_value(seq) + 1);
			json_array_append_new(answers, json_pack("{s:s,s:s}", "type", "read_ok", "value",
								 text_of("%80s", "")));
		}
		if (json_array_size(answers) > 16)
			json_array_remove(answers, 0);
	}
	buf_puts(out, json_dumps(operation, JSON_COMPACT));
}

/* Sessions that only another group has had. */
static void put_foreign_sessions(void)
{
	for (uint64_t i = 0, count = draw_scale(14); i < count; i++)
		buf_printf(out, "%s[\"session\",\"t%" PRIu64 "\",2,[null,{\"type\":\"write_ok\"}]]", i ? "," : "", i);
}

static bool draw_merge(void)
{
	const struct call *page = with.merges && draw_chance(30) ? recent("sessions_ok", 200) : nullptr;
	const json_t *items = page ? field(page->reply, "items") : nullptr;
	size_t start = out->len;

	if (with.merges && !page && draw_chance(25))
		put_foreign_sessions();
	for (size_t i = 0; i < json_array_size(items); i++) {
		if (draw_chance(10) || out->len + strlen(json_text(json_array_get(items, i))) > BIG_BYTES)
			continue;
		draw_maybe(out->len > start ? 100 : 0, ",");
		put_session(json_array_get(items, i));
	}
	return out->len > start;
}

static void draw_operation(const char *key)
{
	switch (draw_below(with.leases ? 12 : 10)) {
	case 0: case 1: buf_printf(out, "[\"r\",%s,null]", key); break;
	case 2: buf_printf(out, "[\"w\",%s,%s]", key, draw_value()); break;
	case 3: case 4:
		key = draw_chance(70) ? "\"list\"" : key;
		buf_printf(out, "[\"append\",%s,%s]", key, draw_value());
		break;
	case 5:
		key = draw_chance(70) ? "\"sum\"" : key;
		buf_printf(out, "[\"add\",%s,%s%s]", key, draw_chance(30) ? "-" : "",
			   draw_chance(90) ? "1" : "4503599627370496");
		break;
	case 6: buf_printf(out, "[\"d\",%s]", key); break;
	case 7: buf_printf(out, "[\"is\",%s,%s]", key, seen_value(key)); break;
	case 8: buf_printf(out, "[\"missing\",%s]", key); break;
	case 9:
		buf_printf(out, "[\"unchanged\",%s,%" PRIu64 "]", key,
			   draw_chance(50) ? cell_of(key)->index : draw_index());
		break;
	default: buf_printf(out, "[\"bind\",%s,\"%s\"]", key, pick_lease()->name);
	}
}

/* Often the lowest index with which `absent` holds, or the one before it. */
static uint64_t draw_absent_index(const char *key)
{
	uint64_t lowest = model_last_deletion(latest()->state, key_number(json_loads(key, JSON_DECODE_ANY, nullptr)));

	return lowest && draw_chance(60) ? lowest - draw_chance(30) : draw_index();
}

static void draw_expiry_operation(const char *key)
{
	switch (draw_below(5)) {
	case 0: case 1: buf_printf(out, "[\"get\",%s]", key); break;
	case 2: buf_printf(out, "[\"absent\",%s,%" PRIu64 "]", key, draw_absent_index(key)); break;
	default:
		if (draw_chance(cell_of(key)->value ? 30 : 85))
			buf_printf(out, "[\"w\",%s,%s],", key, draw_value());
		buf_printf(out, "[\"ttl\",%s,%s]", key, draw_chance(25) ? "\"keep\"" : draw_ttl());
	}
}

static void draw_txn(void)
{
	const char *key = draw_key(), *lease = pick_lease()->name;

	buf_puts(out, ",\"txn\":[");
	for (uint64_t i = draw_merge(), count = DRAW(1, 1, 2, 3, 6); i < count; i++) {
		draw_maybe(i ? 100 : 0, ",");
		if (with.expiry && draw_chance(50))
			draw_expiry_operation(draw_chance(50) ? key : draw_key());
		else
			draw_operation(draw_chance(50) ? key : draw_key());
	}
	buf_putc(out, ']');
	if (with.expiry)
		draw_maybe(25, ",\"brief\":true");
	if (with.leases && draw_chance(10))
		buf_printf(out, ",\"lease\":\"%s\",\"lease_id\":%" PRIu64, lease, lease_id(lease));
}

static void draw_sessions(void)
{
	if (draw_chance(30))
		buf_printf(out, ",\"after\":\"s%" PRIu64 "\"", draw_below(draft.counter));
	draw_maybe(30, ",\"limit\":2");
}

/* --- Leases and watches --- */

static void put_lease(const char *name, unsigned id_percent)
{
	buf_printf(out, ",\"lease\":\"%s\"", name);
	if (draw_chance(id_percent))
		buf_printf(out, ",\"lease_id\":%" PRIu64, lease_id(name));
}

static void draw_lease(void)
{
	const struct lease_kind *lease = pick_lease();

	put_lease(lease->name, 15);
	buf_printf(out, ",\"ttl\":%u", draw_chance(95) ? lease->ttl_ms : 200);
	if (draw_chance(70))
		buf_printf(out, ",\"lock\":%s", draw_chance(85) ? "\"door\"" : draw_key());
	draw_maybe(20, ",\"new\":true");
}

static void draw_release(void)
{
	put_lease(pick_lease()->name, 50);
}

static void draw_keep(void)
{
	const struct lease_kind *leases = with.clients ? client_leases : plain_leases;

	if (draw_chance(80)) {
		draw_release();
		return;
	}
	buf_printf(out, ",\"leases\":[\"%s\",\"%s\",\"%s\"]", leases[0].name, leases[1].name, leases[2].name);
	for (int i = draw_chance(50) ? 0 : 3; i < 3; i++)
		buf_printf(out, "%s%" PRIu64 "%s", i ? "," : ",\"lease_ids\":[", lease_id(leases[i].name),
			   i == 2 ? "]" : "");
}

static void draw_watch(void)
{
	const struct call *old = draw_chance(60) ? recent("watch", 200) : nullptr;

	if (old && field(old->request, "for")) {
		json_t *copy = json_copy(old->request);

		if (draw_chance(50))
			json_object_set_new(copy, "from", json_integer((json_int_t)draw_index()));
		repeat(&(struct call){ .request = copy }, true);
		draft.node = old->node;
		draft.client = old->client;
		return;
	}
	if (draw_chance(30))
		buf_printf(out, ",\"key\":%s", draw_key());
	else
		draw_maybe(30, ",\"prefix\":\"a\"");
	draw_maybe(10, with.leases ? ",\"value\":\"y\"" : ",\"value\":null");
	if (draw_chance(50))
		buf_printf(out, ",\"from\":%" PRIu64, draw_index());
	if (draw_chance(50))
		buf_printf(out, ",\"for\":%" PRIu64, DRAW(100, 500, 3000));
}

static void draw_unwatch(void)
{
	const struct call *old = recent("watch", 200);

	if (!old)
		return;
	draft.node = old->node;
	draft.client = old->client;
	if (draw_chance(70))
		buf_printf(out, ",\"watch\":%s", json_text(field(old->request, "msg_id")));
}

/* --- Others --- */

static void draw_apply(void)
{
	if (with.bad_commands && draw_chance(2))
		buf_printf(out, ",\"command\":\"%s\"", draw_chance(40) ? "hang" : draw_chance(70) ? "crash" : "babble");
	else
		buf_printf(out, ",\"command\":%" PRIu64 ",\"x\":\"%*s\"", ++draft.counter, padding(BIG_BYTES), "");
}

/* Some registers are contested just now, by both kinds of request. */
static const char *draw_instance(char kind)
{
	uint64_t number = 1 + draw_below(with.many_keys ? 30 : 3);

	if (draw_chance(25))
		return text_of("m%" PRIu64, world.now_ns / (SECOND / 2));
	return text_of("%c%" PRIu64 "%s", kind, number, draw_ending(number + 2, 250));
}

static void draw_propose(void)
{
	buf_printf(out, ",\"instance\":\"%s\"", draw_instance('p'));
	buf_printf(out, ",\"value\":\"p%" PRIu64 "%*s\"", ++draft.counter, padding(BIG_BYTES), "");
}

static void draw_change(void)
{
	const struct call *old = draw_chance(with.same_text ? 50 : 5) ? recent("change", 5) : nullptr;
	const char *name = draw_instance('r');

	if (old) {
		repeat(old, false);
		return;
	}
	buf_printf(out, ",\"instance\":\"%s\"", name);
	if (draw_chance(40))
		return;
	buf_printf(out, ",\"to\":\"%" PRIu64 "%*s\"", ++draft.counter, padding(BIG_BYTES / 2), "");
	buf_printf(out, ",\"from\":%s", json_text(register_value(decoded(name))));
}

static void draw_join(void)
{
	nodeset outside = world.all & ~members();

	buf_printf(out, ",\"node\":\"%s\"", draw_name(outside && draw_chance(70) ? outside : 2 * world.all + 1));
}

static void draw_leave(void)
{
	buf_printf(out, ",\"node\":\"%s\"", draw_name(draw_chance(80) ? members() : world.all));
}

static void draw_transfer(void)
{
	if (draw_chance(60))
		buf_printf(out, ",\"to\":\"%s\"", draw_name(world.all));
}

static void draw_backup(void)
{
	const struct call *old = draw_chance(35) ? recent("backup_ok", RECENT) : nullptr;

	if (old) {
		buf_printf(out, ",\"backup\":%" PRIu64 ",\"offset\":%" PRIu64, number_in(old->reply, "backup"),
			   draw_below(DRAW(1000, 4000, 50000)));
		draft.node = old->node;
	}
	draw_maybe(10, ",\"stale\":true");
}

/* The entries of leaders are no requests. */
static void draw_malformed(void)
{
	static const char *const bodies[] = {
		"\"noop\"", "\"config\",\"voters\":[\"n1\"],\"learners\":[]",
		"\"expire\",\"lease\":\"x\",\"index\":1,\"since\":0",
		"\"expire\"", "\"answered\",\"upto\":999", "\"passed_over\",\"index\":5",
		"\"write\",\"key\":1", "\"read\"",
		"\"txn\",\"txn\":[[\"w\"]]", "\"txn\",\"txn\":[[\"session\",\"s\",3,[]]]",
		"\"lease\",\"lease\":\"x\",\"ttl\":1",
		"\"keep\"", "\"keep\",\"leases\":[1]", "\"watch\",\"from\":-1", "\"watch\",\"prefix\":1", "\"join\"",
		"\"leave\",\"node\":7", "\"transfer\",\"to\":[]", "\"backup\",\"backup\":\"x\"", "\"apply\"",
		"\"propose\",\"instance\":\"\",\"value\":1", "\"change\",\"instance\":\"r1\",\"to\":1",
		"\"write\",\"key\":1,\"value\":1,\"seq\":1", "\"delete\",\"key\":1,\"session\":\"s\",\"seq\":0",
		"\"list\",\"limit\":0", "\"read\",\"key\":1,\"needs\":1", "\"forward\",\"epoch\":1,\"requests\":[]",
		"\"tick\",\"after\":0,\"elapsed\":9000000,\"upto\":999", "\"write\",\"key\":1,\"value\":1,\"ttl\":-1",
		"\"txn\",\"txn\":[[\"ttl\",1,3155760000001]]", "\"cas\",\"key\":1,\"from\":1,\"to\":1,\"ttl\":true",
	};

	out->len = 0;
	buf_printf(out, "{\"bad\":true,\"msg_id\":%" PRIu64 ",\"type\":%s", ++draft.counter, PICK(bodies));
}

/* A request of a session comes again, mostly one whose outcome is unknown. */
static void draw_retry(void)
{
	const struct call *chosen = nullptr;
	size_t depth = DRAW(10, RECENT, 200), total = 0;

	for (size_t i = call_count; i-- > 0 && call_count - i < depth;) {
		int code = calls[i]->reply ? code_of(calls[i]->reply) : TIMEOUT;
		size_t weight = code == TIMEOUT || code == UNAVAILABLE || code == ABORT ? 8 : 1;

		if (!field(calls[i]->request, "session") || field(calls[i]->request, "bad"))
			continue;
		total += weight;
		if (draw_below(total) < weight)
			chosen = calls[i];
	}
	out->len = 0;
	if (chosen)
		repeat(chosen, false);
}

/* --- All types --- */

static const bool always = true;
static bool has_keys;

static struct kind kinds[] = {
	{ &has_keys, "write", draw_write, 40, NEEDS | SESSION }, { &has_keys, "read", draw_read, 30, NEEDS | SESSION },
	{ &has_keys, "cas", draw_cas, 20, NEEDS | SESSION }, { &has_keys, "delete", draw_delete, 10, NEEDS | SESSION },
	{ &has_keys, "list", draw_list, 10, NEEDS | SESSION }, { &with.txn, "txn", draw_txn, 60, NEEDS | SESSION },
	{ &with.leases, "lease", draw_lease, 20, NEEDS | SESSION }, { &with.leases, "keep", draw_keep, 40, NEEDS },
	{ &with.leases, "release", draw_release, 5, NEEDS | SESSION }, { &with.watches, "watch", draw_watch, 12, 0 },
	{ &with.watches, "unwatch", draw_unwatch, 2, 0 }, { &with.merges, "sessions", draw_sessions, 10, NEEDS },
	{ &with.machine, "apply", draw_apply, 80, SESSION }, { &with.registers, "propose", draw_propose, 15, 0 },
	{ &with.registers, "change", draw_change, 60, 0 }, { &with.members, "join", draw_join, 5, 0 },
	{ &with.members, "leave", draw_leave, 3, 0 }, { &with.anew, "join", draw_join, 3, 0 },
	{ &with.transfers, "transfer", draw_transfer, 4, 0 }, { &with.backups, "backup", draw_backup, 8, 0 },
	{ &always, "snapshot", nullptr, 1, 0 }, { &with.snapshots, "snapshot", nullptr, 1, 0 }, { &always, "status", nullptr, 1, 0 },
	{ &with.malformed, "", draw_malformed, 5, 0 }, { &with.sessions, "", draw_retry, 40, 0 },
};

const struct kind *draw_kind(bool evenly)
{
	static uint64_t total;
	uint64_t place;
	struct kind *k;

	has_keys = !with.machine;
	if (!total)
		for (k = kinds; k < kinds + sizeof(kinds) / sizeof(*kinds); k++) {
			k->weight *= *k->feature * DRAW(1, 10, 30, 30, 90) * draw_emphasis(k->feature);
			total += k->weight;
		}
	while (evenly) {
		k = &PICK(kinds);
		if (k->weight)
			return k;
	}
	for (k = kinds, place = draw_below(total); place >= k->weight; k++)
		place -= k->weight;
	return k;
}
