/*
 * The registers of Paxos. A plan gives each `change` a new value that begins with a number of its own, so the values
 * form a tree by their `from`. All values that clients see have to lie on one path, which never gets shorter.
 */
#include "lib/base/err.h"
#include "tests/node/search/judge.h"

#include <stdlib.h>

/* Number 0 is null. */
static struct value {
	json_t *json;
	unsigned parent;
	unsigned sent, refused, won;    /* requests that want it */
	uint64_t seen_ns;
} values[REGISTER_VALUES_MAX];

struct reg {
	struct reg *next;
	const char *name;
	json_t *proposals, *chosen;
	uint64_t chosen_ns;
	unsigned tip;
	bool changes;                   /* some change of it was sent */
};

static struct reg *regs;

static struct reg *reg_of(const char *name)
{
	struct reg *r = regs;

	while (r && strcmp(r->name, name))
		r = r->next;
	if (r)
		return r;
	r = must_malloc(sizeof(*r));
	*r = (struct reg){ .next = regs, .name = name, .proposals = json_array() };
	return regs = r;
}

static unsigned number_of(const json_t *value)
{
	return (unsigned)strtoul(string_of(value), nullptr, 10) % REGISTER_VALUES_MAX;
}

static bool leads_to(unsigned earlier, unsigned later)
{
	while (later > earlier)
		later = values[later].parent;
	return later == earlier;
}

/* The last value that a client had seen before this time. */
static unsigned floor_at(const struct reg *r, uint64_t ns)
{
	unsigned number = r->tip;

	while (number && (!values[number].seen_ns || values[number].seen_ns >= ns))
		number = values[number].parent;
	return number;
}

json_t *register_value(const char *name)
{
	unsigned tip = reg_of(name)->tip;

	return tip ? values[tip].json : json_null();
}

void register_sent(const struct call *c)
{
	struct reg *r = reg_of(string_of(field(c->request, "instance")));
	struct value *to = &values[number_of(field(c->request, "to"))];

	json_array_append(r->proposals, field(c->request, "value"));
	r->changes |= has_type(c->request, "change");
	if (to == values)
		return;
	to->json = field(c->request, "to");
	to->parent = number_of(field(c->request, "from"));
	to->sent++;
	if (to <= values + to->parent)
		die(EXIT_DATA, "the values of a register have to grow in a plan");
}

static void wrong(const struct call *c, const char *kind)
{
	found(kind, "%s at %s gets %s; the last value seen is %s", shown(c->request), c->node->name, shown(c->reply),
	      shown(register_value(string_of(field(c->request, "instance")))));
}

static void judge_propose(const struct call *c, struct reg *r)
{
	json_t *value = field(c->reply, "value");
	size_t i = 0;

	if (code_of(c->reply) == UNEQUAL && !r->changes)
		wrong(c, "wrong answer to propose");
	if (!value)
		return;
	while (i < json_array_size(r->proposals) && !json_equal(json_array_get(r->proposals, i), value))
		i++;
	if (i == json_array_size(r->proposals) || r->tip || (r->chosen && !json_equal(r->chosen, value)))
		wrong(c, "a register is decided twice");
	if (!r->chosen)
		r->chosen_ns = world.now_ns;
	r->chosen = value;
}

/* May the register have had another value than this one since the call was sent? */
static bool may_differ(const struct call *c, const struct reg *r, unsigned from)
{
	if (floor_at(r, c->sent_ns) != from || json_array_size(r->proposals) || history->former)
		return true;
	for (unsigned i = from + 1; i < REGISTER_VALUES_MAX; i++)
		if (values[i].parent == from && values[i].sent > values[i].refused)
			return true;
	return false;
}

static void judge_change(const struct call *c, struct reg *r)
{
	unsigned to = number_of(field(c->request, "to")), from = number_of(field(c->request, "from"));
	unsigned seen = number_of(field(c->reply, "value")), floor = floor_at(r, c->sent_ns);
	int code = code_of(c->reply);

	values[to].refused += code != NO_ERROR && code != TIMEOUT && code != FORGOTTEN;
	if ((code == UNEQUAL || code == MISSING) && to && (!may_differ(c, r, from) || (code == MISSING && floor)))
		wrong(c, "a change is refused without a reason");
	if (code == NO_ERROR) {
		if (to && (seen != to || values[to].won++))
			wrong(c, "a change wins twice");
		if (!leads_to(floor, to ? from : seen) || (seen && r->chosen))
			wrong(c, "a register goes back");
		else if (leads_to(r->tip, seen))
			r->tip = seen;
		else if (!leads_to(seen, r->tip))
			wrong(c, "a register forks");
		if (!values[seen].seen_ns)
			values[seen].seen_ns = world.now_ns;
	}
	for (unsigned number = r->tip; number; number = values[number].parent)
		if (values[number].sent == values[number].refused)
			wrong(c, "a refused change is done");
}

void judge_register(const struct call *c)
{
	struct reg *r = reg_of(string_of(field(c->request, "instance")));

	if (has_type(c->request, "propose"))
		judge_propose(c, r);
	else
		judge_change(c, r);
}

void registers_judge_backup(const json_t *records, uint64_t sent_ns)
{
	for (const struct reg *r = regs; r; r = r->next) {
		const json_t *value = field(field(records, r->name), "value");

		if (!leads_to(floor_at(r, sent_ns), number_of(value)) ||
		    (r->chosen && r->chosen_ns < sent_ns && !json_equal(value, r->chosen)))
			found("a backup has a stale register", "%s is %s there", r->name, shown(value));
	}
}

void registers_begin(const json_t *records)
{
	for (unsigned i = 0; i < REGISTER_VALUES_MAX; i++)
		values[i].seen_ns = values[i].won = values[i].refused = 0;
	for (struct reg *r = regs; r; r = r->next) {
		const json_t *record = field(records, r->name);
		bool changes = json_is_true(field(record, "change"));

		r->chosen = changes ? nullptr : field(record, "value");
		r->tip = changes ? number_of(field(record, "value")) : 0;
		r->chosen_ns = values[r->tip].seen_ns = world.now_ns;
	}
}
