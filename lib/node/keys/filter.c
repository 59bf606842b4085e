/* filter: see filter.h */
#include "lib/node/keys/filter.h"
#include "lib/base/json/canon.h"

const char *kv_filter_read(struct kv_filter *f, struct wire_text body)
{
	enum { KEY, VALUE, HOLDER, PREFIX, FIELDS };
	struct buf *part[PREFIX] = { &f->key, &f->value, &f->holder }, scratch = { 0 };
	struct wire_value field[FIELDS];
	struct wire_text stem;

	wire_body(WIRE_NAMES("key", "value", "holder", "prefix"), body, field);
	*f = (struct kv_filter){ 0 };
	if (!canon_stem(&field[PREFIX], &stem, &scratch))
		return "'prefix' must be a string";
	if (stem.len)
		buf_add(&f->prefix, stem.p, stem.len);
	buf_release(&scratch);
	for (size_t i = 0; i < PREFIX; i++)
		if (field[i].kind != WIRE_ABSENT)
			canon_add(part[i], field[i].json);
	return NULL;
}

void kv_filter_release(struct kv_filter *f)
{
	buf_release(&f->prefix);
	buf_release(&f->key);
	buf_release(&f->value);
	buf_release(&f->holder);
}

static bool is(const struct buf *canonical, struct wire_text text)
{
	return wire_text_equal((struct wire_text){ canonical->at, canonical->len }, text);
}

/* True if the two pieces together form a value with this canonical form. */
static bool has_value(const struct buf *canonical, const struct wire_text value[2])
{
	struct buf whole = { 0 }, scratch = { 0 };
	bool yes;

	if (!value[0].p)
		return false;
	if (!value[1].len && canon_is_plain(value[0]))
		return is(canonical, value[0]);
	buf_add(&whole, value[0].p, value[0].len);
	buf_add(&whole, value[1].p, value[1].len);
	canon_add(&scratch, (struct wire_text){ .p = whole.at, .len = whole.len });
	yes = is(canonical, (struct wire_text){ .p = scratch.at, .len = scratch.len });
	buf_release(&whole);
	buf_release(&scratch);
	return yes;
}

bool kv_filter_fits(const struct kv_filter *f, const struct kv_change *change)
{
	struct wire_text prefix = { .p = f->prefix.at, .len = f->prefix.len };

	return (!f->key.len || is(&f->key, change->key)) && (!prefix.len || wire_text_starts(change->key, prefix)) &&
	       (!f->value.len || has_value(&f->value, change->value) || (f->holder.len && has_value(&f->holder, change->value)));
}

static bool equal(const struct buf *a, const struct buf *b)
{
	return a->len == b->len && (!a->len || !memcmp(a->at, b->at, a->len));
}

bool kv_filter_same(const struct kv_filter *a, const struct kv_filter *b)
{
	return equal(&a->prefix, &b->prefix) && equal(&a->key, &b->key) && equal(&a->value, &b->value);
}
