/* subscription: see subscription.h. */
#include "cmd/netfault/rights/subscription.h"
#include "cmd/netfault/rights/check.h"

enum {
	REQUEST_BYTES_MAX = 4096,       /* a node's limit for a watch request */
	CHANNELS_BYTES_MAX = REQUEST_BYTES_MAX / 2,
	STEM_BYTES_MAX = 256,
	RENEW_BYTES = 256 << 10,
	AHEAD_BYTES = 1 << 20,          /* that a node sends between two renewals */
};

void subscription_release(struct subscription *s)
{
	buf_release(&s->channels);
	buf_release(&s->fields);
	buf_release(&s->msg_id);
	*s = (struct subscription){};
}

/* --- The field `channels` --- */

/* At most `most` bytes of the stem, in whole UTF-8 characters. */
static struct wire_text start_of(const struct buf *stem, size_t most)
{
	size_t len = stem->len < most ? stem->len : most;

	while (len && len < stem->len && (stem->at[len] & 0xc0) == 0x80)
		len--;
	return (struct wire_text){ stem->at, len };
}

/* Lists the start of each readable stem.  False: the list is too long, or it selects everything. */
static bool put_channels(struct buf *out, const struct grants *grants, size_t stem_bytes)
{
	struct wire_text previous = {};

	out->len = 0;
	for (size_t i = 0; i < grants->count[RIGHT_READ]; i++) {
		struct wire_text stem = start_of(&grants->first[RIGHT_READ][i].stem, stem_bytes);

		if (!stem.len || out->len > CHANNELS_BYTES_MAX)
			return false;
		if (i && wire_text_equal(stem, previous))
			continue;
		buf_puts(out, i ? ",{\"json\":" : ",\"channels\":[{\"json\":");
		wire_put_string(out, stem.p, stem.len);
		buf_putc(out, '}');
		previous = stem;
	}
	buf_putc(out, ']');
	return previous.len && out->len <= CHANNELS_BYTES_MAX;
}

/* Shorter stems select more channels, and fewer of them differ. */
static void compute_channels(struct subscription *s, const struct grants *grants)
{
	s->has_channels = true;
	for (size_t stem_bytes = STEM_BYTES_MAX; stem_bytes; stem_bytes = stem_bytes * 3 / 4)
		if (put_channels(&s->channels, grants, stem_bytes))
			return;
	buf_release(&s->channels);
}

/* --- Renewals --- */

void subscription_request(struct subscription *s, const struct grants *grants, const struct wire_line *line, struct buf *out,
			  size_t body_start)
{
	enum { KEY, VALUE, FOR, FIELDS };
	struct wire_value field[FIELDS];

	if (wire_text_is(line->type, "unwatch"))
		s->fields.len = 0;
	if (!wire_text_is(line->type, "watch") || line->msg_id.kind == WIRE_ABSENT)
		return;
	wire_line_body(WIRE_NAMES("key", "value", "for"), line, field);
	if (field[KEY].kind == WIRE_ABSENT || field[VALUE].kind != WIRE_ABSENT || !check_is_messages(line->src, field[KEY].json))
		return;
	if (!s->has_channels)
		compute_channels(s, grants);
	if (s->channels.len) {
		out->len--;
		buf_add(out, s->channels.at, s->channels.len);
		buf_putc(out, '}');
	}
	s->fields.len = s->msg_id.len = s->removed = s->delivered = 0;
	if (field[FOR].kind == WIRE_ABSENT || out->len - body_start > REQUEST_BYTES_MAX)
		return;
	buf_add(&s->fields, out->at + body_start + 1, out->len - body_start - 2);
	buf_add(&s->msg_id, line->msg_id.json.p, line->msg_id.json.len);
}

void subscription_event(struct subscription *s, const struct wire_line *event, size_t received, size_t delivered,
			struct buf *to_nodes)
{
	struct wire_value id;

	wire_line_body(WIRE_NAMES("watch"), event, &id);
	if (!s->fields.len || id.kind == WIRE_ABSENT || !wire_text_equal(id.json, (struct wire_text){ s->msg_id.at, s->msg_id.len }))
		return;
	s->delivered += delivered;
	s->removed += received > delivered ? received - delivered : 0;
	if (s->removed < RENEW_BYTES || s->delivered >= AHEAD_BYTES)
		return;
	s->removed = 0;
	wire_begin(to_nodes, event->dest.p, event->dest.len, event->src.p, event->src.len);
	buf_add(to_nodes, s->fields.at, s->fields.len);
	wire_end(to_nodes);
}
