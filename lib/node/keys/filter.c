/* filter: see filter.h */
#include "lib/node/keys/filter.h"
#include "lib/base/err.h"
#include "lib/base/json/canon.h"

static bool read_stem(struct buf *out, const struct wire_value *prefix)
{
	struct buf scratch = {};
	struct wire_text stem;
	bool is_valid = canon_stem(prefix, &stem, &scratch);

	if (is_valid && stem.len)
		buf_add(out, stem.p, stem.len);
	buf_release(&scratch);
	return is_valid;
}

static bool read_channels(struct kv_filter *f, const struct wire_value *channels)
{
	struct wire_value prefix;
	struct wire_walk walk;
	size_t room = 0;

	if (channels->kind == WIRE_ABSENT || f->value.len ||
	    !wire_text_is((struct wire_text){ f->key.at, f->key.len }, WIRE_MESSAGES_KEY))
		return true;
	if (!wire_walk_init(&walk, channels->json))
		return false;
	while (wire_walk_next(&walk, &prefix)) {
		MUST_RESERVE(f->channel, room, f->channels + 1);
		f->channel[f->channels] = (struct buf){};
		if (!read_stem(&f->channel[f->channels++], &prefix))
			return false;
	}
	return true;
}

const char *kv_filter_read(struct kv_filter *f, struct wire_text body)
{
	enum { KEY, VALUE, HOLDER, PREFIX, CHANNELS, FIELDS };
	struct buf *part[PREFIX] = { &f->key, &f->value, &f->holder };
	struct wire_value field[FIELDS];

	wire_body(WIRE_NAMES("key", "value", "holder", "prefix", "channels"), body, field);
	*f = (struct kv_filter){};
	if (!read_stem(&f->prefix, &field[PREFIX]))
		return "'prefix' must be a string";
	for (size_t i = 0; i < PREFIX; i++)
		if (field[i].kind != WIRE_ABSENT)
			canon_add(part[i], field[i].json);
	return read_channels(f, &field[CHANNELS]) ? nullptr : "'channels' must be an array of prefixes";
}

void kv_filter_release(struct kv_filter *f)
{
	buf_release(&f->prefix);
	buf_release(&f->key);
	buf_release(&f->value);
	buf_release(&f->holder);
	while (f->channels)
		buf_release(&f->channel[--f->channels]);
	free(f->channel);
	f->channel = nullptr;
}
