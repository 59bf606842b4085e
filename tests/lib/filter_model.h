/* filter_model: decides whether one change matches one filter, as a reference for the index of watches. */
#ifndef TESTS_FILTER_MODEL_H
#define TESTS_FILTER_MODEL_H

#include "lib/base/json/canon.h"
#include "lib/node/keys/changes.h"
#include "lib/node/keys/filter.h"

static inline struct wire_text model_text(const struct buf *b)
{
	return (struct wire_text){ b->len ? b->at : "", b->len };
}

static inline bool model_has_channel(const struct kv_filter *f, struct wire_text value)
{
	struct wire_value message, channel;
	struct wire_walk messages, parts;

	for (bool more = wire_walk_init(&messages, value); more && wire_walk_next(&messages, &message); )
		if (wire_walk_init(&parts, message.json) && wire_walk_next(&parts, &channel))
			for (size_t i = 0; i < f->channels; i++)
				if (wire_text_starts(channel.json, model_text(&f->channel[i])))
					return true;
	return false;
}

static inline bool model_has_value(const struct kv_filter *f, const struct wire_text piece[2])
{
	struct buf whole = {}, value = {};
	bool matches;

	if (!piece[0].p)
		return false;
	buf_add(&whole, piece[0].p, piece[0].len);
	if (piece[1].len)
		buf_add(&whole, piece[1].p, piece[1].len);
	canon_add(&value, model_text(&whole));
	matches = f->channels ? model_has_channel(f, model_text(&value)) :
		wire_text_equal(model_text(&value), model_text(&f->value)) || wire_text_equal(model_text(&value), model_text(&f->holder));
	buf_release(&whole);
	buf_release(&value);
	return matches;
}

static inline bool model_filter_matches(const struct kv_filter *f, const struct kv_change *change)
{
	return (!f->key.len || wire_text_equal(model_text(&f->key), change->key)) &&
	       wire_text_starts(change->key, model_text(&f->prefix)) &&
	       ((!f->value.len && !f->channels) || model_has_value(f, change->value));
}

#endif
