/* label: see label.h. */
#include "cmd/spacetime/player/label.h"
#include "cmd/spacetime/player/derive/paxos_log.h"
#include "cmd/spacetime/player/derive/raft_log.h"
#include "cmd/spacetime/player/derive/registers.h"

#include <sys/param.h>

enum { LABEL_BYTES = 24, VALUE_BYTES = 10 };

/* Returns "append 3" or "append 3-5". */
static const char *with_range(struct scene *s, const char *verb, uint64_t first, uint64_t count)
{
	if (count == 1)
		return scene_text(s, "%s %ju", verb, (uintmax_t)first);
	return scene_text(s, "%s %ju-%ju", verb, (uintmax_t)first, (uintmax_t)(first + count - 1));
}

static const char *label_raft(struct scene *s, const struct body *b, const struct fieldset *m)
{
	const char *vote = b->pre_vote ? "pre-vote" : "vote";

	if (fieldset_has_type(m, "request_vote"))
		return scene_text(s, "%s?", vote);
	if (fieldset_has_type(m, "request_vote_ok"))
		return scene_text(s, "%s: %s", vote, b->refused ? "no" : "yes");
	if (fieldset_has_type(m, "append_entries") && b->entries == 0)
		return "heartbeat";
	if (fieldset_has_type(m, "append_entries") && fieldset_has(m, "prev_log_index"))
		return with_range(s, "append", fieldset_number(m, "prev_log_index") + 1, b->entries);
	if (b->refused)
		return "rejected";
	if (fieldset_has(m, "match_index"))
		return with_range(s, "stored", fieldset_number(m, "match_index"), 1);
	return scene_text(s, "%s", b->type);
}

static const char *label_paxos(struct scene *s, const struct body *b, struct epoch ballot, const struct fieldset *m)
{
	uint64_t slot = fieldset_number(m, "slot"), count = b->entries + fieldset_number(m, "count");

	if (b->pre_vote)
		return scene_text(s, "pre-%s", b->type);
	if (fieldset_has_type(m, "chosen"))
		return scene_text(s, "chosen up to %ju", (uintmax_t)b->upto);
	if (slot > 0 && count > 0)
		return with_range(s, b->type, slot, count);
	return scene_text(s, "%s %s", b->type, epoch_name(s, ballot));
}

static const char *label_register(struct scene *s, const struct body *b, struct epoch ballot, const struct fieldset *m)
{
	const char *start = ballot.round ? scene_text(s, "%s %s", b->type, epoch_name(s, ballot)) : b->type;
	struct fieldset reported;

	fieldset_parse(&reported, fieldset_get(m, "accepted").json);
	if (reported.count > 0)
		m = &reported;
	if (!fieldset_has(m, "value"))
		return scene_text(s, "%s", start);
	return scene_text(s, "%s: %s", start, scene_excerpt(s, fieldset_unquote(fieldset_get(m, "value")), VALUE_BYTES));
}

static const char *label_other(struct scene *s, const struct body *b, const struct fieldset *m)
{
	const char *text = *b->operation ? b->operation : b->type;

	if (!strcmp(b->type, "error"))
		text = wire_text_is(fieldset_get(m, "code").json, "0") ? "error: timeout" : b->result;
	return scene_excerpt(s, wire_text_of(text), MAX(b->key.to, LABEL_BYTES));
}

void label_transit(struct scene *s, struct transit *t, const struct message *message, const struct fieldset *m)
{
	const struct body *b = &message->body;
	struct epoch epoch = epoch_parse(s, m, fieldset_has(m, "ballot") ? "ballot" : "term");

	if (raft_log_recognizes(m))
		t->label = label_raft(s, b, m);
	else if (paxos_log_recognizes(m))
		t->label = label_paxos(s, b, epoch, m);
	else if (registers_recognize(m))
		t->label = label_register(s, b, epoch, m);
	else
		t->label = label_other(s, b, m);
	t->colour = b->pre_vote ? 0 : epoch_colour(s, epoch);
	t->is_heartbeat = message->heartbeat;
	t->is_reply = body_is_reply(b);
}
