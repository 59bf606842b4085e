/* lineage_list: see lineage_list.h. */
#include "lib/node/kit/lineage_list.h"
#include "lib/base/clock.h"
#include "lib/format/log/record.h"

#include <inttypes.h>

int lineage_compare(const struct lineage_term *a, const struct lineage_term *b)
{
	if (a->term != b->term)
		return a->term < b->term ? -1 : 1;
	return strcmp(a->proposer, b->proposer);
}

bool lineage_add(struct lineage_list *list, const struct lineage_term *t)
{
	size_t at = 0;

	while (at < list->count && lineage_compare(&list->at[at], t) < 0)
		at++;
	if (at < list->count && !lineage_compare(&list->at[at], t)) {
		struct lineage_term *known = &list->at[at];

		if (t->commit > known->commit)
			known->commit = t->commit;
		if (known->nonce || !t->nonce)
			return false;
		known->nonce = t->nonce;
		known->start = t->start;
		return true;
	}
	if (list->count < LINEAGE_TERMS_MAX) {
		memmove(list->at + at + 1, list->at + at, (list->count++ - at) * sizeof(*t));
	} else if (at == 0) {
		return false;
	} else {
		memmove(list->at, list->at + 1, --at * sizeof(*t));
	}
	list->at[at] = *t;
	return true;
}

uint64_t lineage_reach(const struct lineage_list *list)
{
	uint64_t reach = list->count ? list->at[list->count - 1].start : 0;

	for (size_t i = 0; i < list->count; i++)
		reach = later(reach, list->at[i].commit);
	return reach;
}

void lineage_write(struct buf *b, const struct lineage_list *list, size_t newest)
{
	size_t first = list->count - earlier(newest, list->count);

	buf_putc(b, '[');
	for (size_t i = first; i < list->count; i++) {
		const struct lineage_term *t = &list->at[i];

		buf_printf(b, "%s[%" PRIu64 ",", i > first ? "," : "", t->term);
		wire_put_string(b, t->proposer, strlen(t->proposer));
		buf_printf(b, ",%" PRIu64 ",%" PRIu64 ",%" PRIu64 "]", t->nonce, t->start, t->commit);
	}
	buf_putc(b, ']');
}

static bool open_array(const struct wire_value *array, struct wire_walk *walk)
{
	return array->kind == WIRE_OTHER && *array->json.p == '[' && wire_walk_init(walk, array->json);
}

static bool next_number(struct wire_walk *walk, uint64_t *number)
{
	struct wire_value item;

	return wire_walk_next(walk, &item) && wire_u64(&item, number);
}

static bool read_list(const struct wire_value *array, struct lineage_list *list)
{
	struct wire_value item, proposer;
	struct wire_walk terms, facts;
	struct lineage_term t;

	list->count = 0;
	if (!open_array(array, &terms))
		return false;
	while (wire_walk_next(&terms, &item)) {
		if (!open_array(&item, &facts) || !next_number(&facts, &t.term) || !wire_walk_next(&facts, &proposer) ||
		    !wire_string(&proposer, t.proposer, WIRE_NAME_BYTES_MAX) || !next_number(&facts, &t.nonce) ||
		    !next_number(&facts, &t.start) || !next_number(&facts, &t.commit))
			return false;
		lineage_add(list, &t);
	}
	return true;
}

static bool parse_fields(struct wire_text json, struct lineage_list *list, uint64_t *cluster_id)
{
	struct wire_value field[2];

	wire_body(WIRE_NAMES("lineage", "cluster_id"), json, field);
	return read_list(&field[0], list) && wire_u64(&field[1], cluster_id);
}

bool lineage_parse_record(struct wire_text json, struct lineage_list *list, uint64_t *cluster_id)
{
	struct wire_walk w = { json.p, json.p + json.len };

	return WIRE_TAKE(&w, LINEAGE_RECORD_BEGIN) && parse_fields(json, list, cluster_id);
}

bool lineage_parse_header(struct wire_text json, struct lineage_list *list, uint64_t *cluster_id)
{
	return parse_fields(json, list, cluster_id);
}

bool lineage_parse_message(const struct wire_line *line, struct lineage_list *list)
{
	struct wire_value field;

	wire_line_body(WIRE_NAMES("lineage"), line, &field);
	return read_list(&field, list);
}

/* --- Forks --- */

static void check_pair(const struct lineage_term *a, const struct lineage_term *b, struct lineage_fork *fork)
{
	int order = lineage_compare(a, b);
	const struct lineage_term *older = order < 0 ? a : b, *newer = order < 0 ? b : a;

	if (order && newer->nonce && newer->start < older->commit)
		fork->lost = earlier(fork->lost, newer->start);
	if (!order && a->nonce && b->nonce && a->nonce != b->nonce)
		fork->reused = earlier(fork->reused, earlier(a->start, b->start));
}

struct lineage_fork lineage_find_fork(const struct lineage_list *ours, const struct lineage_list *theirs)
{
	struct lineage_fork fork = { LINEAGE_NO_FORK, LINEAGE_NO_FORK };

	for (size_t i = 0; i < ours->count; i++)
		for (size_t j = 0; j < theirs->count; j++)
			check_pair(&ours->at[i], &theirs->at[j], &fork);
	return fork;
}

/* --- A damaged log --- */

/* Parses the term or the ballot of an entry's record.  Returns false for a record of another kind. */
static bool parse_entry_term(struct wire_text json, struct lineage_term *t)
{
	struct wire_walk w = { json.p, json.p + json.len };
	struct wire_value proposer;
	uint64_t index;

	*t->proposer = '\0';
	if (WIRE_TAKE(&w, "{\"index\":"))
		return wire_take_u64(&w, &index) && WIRE_TAKE(&w, ",\"term\":") && wire_take_u64(&w, &t->term);
	return WIRE_TAKE(&w, "{\"slot\":") && wire_take_u64(&w, &index) && WIRE_TAKE(&w, ",\"ballot\":[") && wire_take_u64(&w, &t->term) &&
	       WIRE_TAKE(&w, ",") && wire_take_string(&w, &proposer) && wire_string(&proposer, t->proposer, WIRE_NAME_BYTES_MAX);
}

/* An entry of the newest term shows that no earlier hole has hidden a later one. */
void lineage_remains_record(struct lineage_remains *r, struct wire_text json)
{
	struct lineage_term *newest = r->list.count ? &r->list.at[r->list.count - 1] : nullptr, entry;
	struct wire_walk w = { json.p, json.p + json.len };
	uint64_t index;

	if (lineage_parse_record(json, &r->list, &r->cluster_id))
		r->is_in_newest_term = true;
	else if (newest && parse_entry_term(json, &entry) && lineage_compare(&entry, newest) >= 0)
		r->is_in_newest_term = !lineage_compare(&entry, newest);
	else if (newest && r->is_in_newest_term && WIRE_TAKE(&w, "{\"commit\":") && wire_take_u64(&w, &index))
		newest->commit = later(newest->commit, index);
}

/* A hole may hide the lineage of a later term, unless it is a single line of another kind. */
void lineage_remains_hole(struct lineage_remains *r, const struct remains_hole *hole)
{
	struct lineage_term entry;

	if (hole->corrected.p)
		lineage_remains_record(r, hole->corrected);
	else if (hole->bytes > RECORD_EXTRA_BYTES + hole->text.len || !hole->text.p || !parse_entry_term(hole->text, &entry))
		r->is_in_newest_term = false;
}

static void read_snapshot_header(void *ctx, struct wire_text json)
{
	struct lineage_remains *r = ctx;
	struct lineage_list list;
	uint64_t cluster_id;

	if (!parse_fields(json, &list, &cluster_id))
		return;
	if (!r->list.count || (cluster_id == r->cluster_id && lineage_reach(&list) > lineage_reach(&r->list)))
		*r = (struct lineage_remains){ .list = list, .cluster_id = cluster_id };
}

void lineage_remains_snapshots(struct lineage_remains *r, struct remains *files)
{
	remains_read_headers(files, read_snapshot_header, r);
}
