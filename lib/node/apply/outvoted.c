/* outvoted: see outvoted.h. */
#include "lib/base/clock.h"
#include "lib/base/err.h"
#include "lib/node/apply/state.h"

#include <inttypes.h>

#define UNKNOWN_OFFSET UINT64_MAX

/* --- The list --- */

bool apply_member_is_outvoted(const struct apply *a, const char *name)
{
	return outvoted_list_has_member(&a->outvoted.list, name);
}

bool apply_is_outvoted(const struct apply *a)
{
	return a->outvoted.has_self;
}

bool outvoted_needs_round(const struct apply *a)
{
	for (size_t i = 0; i < a->outvoted.list.count; i++)
		if (a->outvoted.list.item[i] % DIFFERENCE_KINDS == DIFFERENCE_OF_STATE)
			return true;
	return false;
}

static bool are_equal(const struct outvoted_list *one, const struct outvoted_list *other)
{
	return one->count == other->count && !memcmp(one->item, other->item, one->count * sizeof(*one->item));
}

static void replace_list(struct apply *a, const struct outvoted_list *list, uint64_t serial)
{
	struct outvoted *o = &a->outvoted;
	bool had_self = o->has_self;

	if (serial == o->serial && are_equal(list, &o->list))
		return;
	a->mismatch_file.is_outdated = true;
	o->list = *list;
	o->serial = serial;
	o->has_self = apply_member_is_outvoted(a, a->env->id);
	if (o->has_self && !had_self)
		warn("node '%s' is outvoted: it differs from a majority, so it forwards reads and does not lead", a->env->id);
	else if (!o->has_self && had_self)
		warn("node '%s' is no longer outvoted", a->env->id);
}

void outvoted_suspect_self(struct apply *a)
{
	enum difference_kind kind = apply_keys(a) ? DIFFERENCE_OF_STATE : DIFFERENCE_OF_ENTRIES;

	replace_list(a, &(struct outvoted_list){ .item = { outvoted_item(a->env->id, kind) }, .count = 1 }, 1);
}

/* --- The leader's review --- */

void outvoted_note_sums(struct apply *a, struct difference *last, uint64_t index, uint64_t theirs, uint64_t own)
{
	*last = (struct difference){ .epoch = a->view->epoch, .index = index, .offset = (theirs - own) & CHECKSUM_MASK };
	a->outvoted.has_news = true;
}

/* An agreement before this index does not show on which side of a mismatch a member is.  An earlier leader may have found one. */
static uint64_t first_relevant_index(const struct apply *a, enum difference_kind kind)
{
	uint64_t index = later(a->view->inherited, 1);

	if (kind == DIFFERENCE_OF_STATE)
		return later(index, a->comparison.round);
	for (const struct checksum_peer *p = a->checksum.peer; p < a->checksum.peer + a->checksum.peers; p++)
		index = later(index, p->differs);
	return index;
}

static uint64_t offset_of(const struct apply *a, const char *name, enum difference_kind kind)
{
	if (env_is_self(a->env, name))
		return 0;
	for (const struct checksum_peer *p = a->checksum.peer; p < a->checksum.peer + a->checksum.peers; p++) {
		const struct difference *last = &p->difference[kind];

		if (!strcmp(p->name, name) && last->epoch == a->view->epoch && last->index >= first_relevant_index(a, kind))
			return last->offset;
	}
	return UNKNOWN_OFFSET;
}

static uint32_t count_voters_with(const struct members *members, const uint64_t *offsets, uint64_t offset)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < members->count; i++)
		count += members->member[i].voter && offsets[i] == offset;
	return count;
}

/* Returns UNKNOWN_OFFSET if no majority is known to agree.  A sole voter agrees with no other. */
static uint64_t majority_offset(const struct members *members, const uint64_t *offsets)
{
	uint32_t voters = 0;

	for (uint32_t i = 0; i < members->count; i++)
		voters += members->member[i].voter;
	for (uint32_t i = 0; i < members->count && voters > 1; i++)
		if (count_voters_with(members, offsets, offsets[i]) > voters / 2)
			return offsets[i];
	return UNKNOWN_OFFSET;
}

static bool are_all_voters_listed(const struct apply *a, const struct members *members)
{
	for (uint32_t i = 0; i < members->count; i++)
		if (members->member[i].voter && !apply_member_is_outvoted(a, members->member[i].name))
			return false;
	return true;
}

static void list_members(const struct apply *a, const struct members *members, enum difference_kind kind, struct outvoted_list *list)
{
	uint64_t offsets[MEMBERS_MAX], majority;
	bool releases_all;

	for (uint32_t i = 0; i < members->count; i++)
		offsets[i] = offset_of(a, members->member[i].name, kind);
	majority = majority_offset(members, offsets);
	releases_all = !count_voters_with(members, offsets, UNKNOWN_OFFSET) && are_all_voters_listed(a, members);
	for (uint32_t i = 0; i < members->count; i++) {
		uint64_t item = outvoted_item(members->member[i].name, kind);
		bool is_outvoted = outvoted_list_has_item(&a->outvoted.list, item);

		if (majority != UNKNOWN_OFFSET && offsets[i] != UNKNOWN_OFFSET)
			is_outvoted = offsets[i] != majority;
		else if (majority == UNKNOWN_OFFSET && releases_all)
			is_outvoted = false;
		if (is_outvoted)
			list->item[list->count++] = item;
	}
}

void outvoted_turn(struct apply *a)
{
	struct outvoted *o = &a->outvoted;
	struct outvoted_list list;
	struct members members;

	if (!a->view->leads || (!o->has_news && !o->has_self))
		return;
	o->has_news = false;
	list.count = 0;
	consensus_members(a->consensus, &members);
	list_members(a, &members, DIFFERENCE_OF_ENTRIES, &list);
	list_members(a, &members, DIFFERENCE_OF_STATE, &list);
	if (are_equal(&list, &o->list))
		return;
	replace_list(a, &list, o->serial + 1);
	checksum_send_soon(a);
}

/* --- The field --- */

void outvoted_put_field(const struct apply *a, bool has_checksum, struct buf *b)
{
	const struct outvoted *o = &a->outvoted;

	if (!o->list.count && !(o->serial && has_checksum))
		return;
	buf_printf(b, ",\"outvoted\":[%" PRIu64, o->serial);
	for (size_t i = 0; i < o->list.count; i++)
		buf_printf(b, ",%" PRIu64, o->list.item[i]);
	buf_putc(b, ']');
}

/* A leader also drops a member that has left.  Such a node lists itself again when it returns.  Returns true if it has done so. */
static bool keep_self_listed(const struct apply *a, struct outvoted_list *list)
{
	size_t before = list->count;

	for (enum difference_kind kind = 0; kind < DIFFERENCE_KINDS && list->count < OUTVOTED_ITEMS_MAX; kind++) {
		uint64_t item = outvoted_item(a->env->id, kind);
		bool has_agreed = !a->view->leads && offset_of(a, a->view->leader, kind) == 0;

		if (outvoted_list_has_item(&a->outvoted.list, item) && !outvoted_list_has_item(list, item) && !has_agreed)
			list->item[list->count++] = item;
	}
	return list->count > before;
}

void apply_read_outvoted(struct apply *a, struct wire_text peer, const struct wire_value *field)
{
	struct outvoted_list list;
	uint64_t serial;

	if (!outvoted_list_parse(field, &list, &serial))
		return;
	/* Two leaders may have given the same number to different lists. */
	if (serial < a->outvoted.serial || (serial == a->outvoted.serial && !wire_text_is(peer, a->view->leader)))
		return;
	if (keep_self_listed(a, &list))
		serial++;
	replace_list(a, &list, serial);
}

void outvoted_load(struct apply *a, const struct mismatch_record *record)
{
	replace_list(a, &record->outvoted, record->serial);
}
