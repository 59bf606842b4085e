/*
 * No node removes the last intact copy of a committed write.
 *
 * Without a rollback, the model checks that, because a quorum keeps every write.  With set.last_copies, rollback.c writes keys
 * between its copy and its one rollback, and the nodes that keep their directories are then damaged.  After each of these faults,
 * this file reads the directories, with no code of the nodes but the checksum.  An acknowledged key must then remain:
 *
 * - in the current files of some node, if a directory proves that it is committed;
 * - at least in the files from before a rejoin, if a damaged directory has it, with or without such a proof.
 *
 * The proof is a commit record after the entry, or an intact node's snapshot.  "Undetected rollbacks" in faultline-log(5) lists
 * what voids it: damage to the last lineage record or between the entry and the commit record, and lineages that fit by chance.
 */
#include "lib/format/log/record.h"
#include "tests/node/search/judge.h"

#include <glob.h>
#include <stdlib.h>

enum copy { NO_COPY, UNPROVEN, PROVEN };

static bool is_acknowledged[ROLLBACK_PROBES_MAX];
static size_t write_count;              /* above the highest acknowledged number */
static unsigned required[ROLLBACK_PROBES_MAX];  /* a bit per enum copy, for the two checks */
static const char *intact_lineage[NODES];       /* the last such record before the damage */
static uint64_t intact_commit[NODES];

/* What one directory holds, by the number of the key. */
struct holdings {
	enum copy copy[ROLLBACK_PROBES_MAX];
	uint64_t index[ROLLBACK_PROBES_MAX];     /* of the entry that awaits a commit record, or 0 */
	const char *lineage;
	uint64_t commit;
};

void last_copy_note_write(size_t number)
{
	is_acknowledged[number] = true;
	if (number >= write_count)
		write_count = number + 1;
}

bool last_copy_may_damage(const struct node *n)
{
	return set.last_copies && rollback_count() && !n->damaged && !n->lost;
}

/* --- Reading a directory --- */

static bool parse_number(const char *json, const char *begin, uint64_t *number)
{
	if (strncmp(json, begin, strlen(begin)) != 0)
		return false;
	*number = strtoull(json + strlen(begin), nullptr, 10);
	return true;
}

static void add_keys(struct holdings *h, const char *text, enum copy copy, uint64_t index)
{
	static const char prefix[] = "\"" PROBE_KEY_PREFIX;

	while ((text = strstr(text, prefix))) {
		size_t number = strtoull(text += strlen(prefix), nullptr, 10) % ROLLBACK_PROBES_MAX;

		if (copy > h->copy[number])
			h->copy[number] = copy;
		h->index[number] = index;
	}
}

static void add_record(struct holdings *h, const char *json)
{
	uint64_t index = 0;
	bool is_entry = parse_number(json, "{\"index\":", &index) || parse_number(json, "{\"slot\":", &index);
	bool is_commit = parse_number(json, "{\"commit\":", &index);

	for (size_t i = 0; i < write_count && index; i++) {
		if (is_commit && h->index[i] && h->index[i] <= index)
			h->copy[i] = PROVEN;
		if (is_entry && (set.paxos ? h->index[i] == index : h->index[i] >= index))
			h->index[i] = 0;
	}
	if (is_commit)
		h->commit = index;
	if (is_entry)
		add_keys(h, json, UNPROVEN, index);
	if (!strncmp(json, "{\"lineage\":", strlen("{\"lineage\":")))
		h->lineage = text_of("%s", json);
}

static void add_segment(struct holdings *h, struct buf text)
{
	size_t len;

	for (char *line = text.at; line < text.at + text.len; line += len + 1) {
		len = strcspn(line, "\n");
		line[len] = '\0';
		if (record_whole(line, len))
			add_record(h, line + RECORD_HEAD_BYTES);
		else if (len)
			memset(h->index, 0, write_count * sizeof(*h->index));
	}
}

/* The result is valid until the next call. */
static const struct holdings *read_holdings(const char *pattern, enum copy in_snapshot)
{
	static struct holdings h;
	glob_t files = {};

	memset(&h, 0, sizeof(h));
	glob(text_of("%s/{*.log,*.snapshot}", pattern), GLOB_BRACE, nullptr, &files);
	for (size_t i = 0; i < files.gl_pathc; i++) {
		struct buf text = directory_read_file(files.gl_pathv[i]);

		if (strstr(files.gl_pathv[i], ".log"))
			add_segment(&h, text);
		else if (is_whole_snapshot(text.at, text.len))
			add_keys(&h, text.at, in_snapshot, 0);
		buf_release(&text);
	}
	globfree(&files);
	return &h;
}

/* --- Lineages --- */

enum { TERM, PROPOSER, NONCE, START, COMMIT };

static uint64_t fact(const json_t *term, size_t position)
{
	return (uint64_t)json_integer_value(json_array_get(term, position));
}

/* Returns the terms of a record, of which the newest has committed this index. */
static json_t *terms_of(const char *record, uint64_t commit)
{
	json_t *terms = field(json_loads(record ? record : "", 0, nullptr), "lineage");
	json_t *newest = json_array_get(terms, json_array_size(terms) - 1);

	if (newest && commit > fact(newest, COMMIT))
		json_array_set_new(newest, COMMIT, json_integer((json_int_t)commit));
	return terms;
}

/* One term has two elections, or a leader has not inherited what an earlier term has committed. */
static bool terms_conflict(const json_t *a, const json_t *b)
{
	int order = fact(a, TERM) != fact(b, TERM) ? (fact(a, TERM) < fact(b, TERM) ? -1 : 1) :
		strcmp(string_of(json_array_get(a, PROPOSER)), string_of(json_array_get(b, PROPOSER)));
	const json_t *older = order < 0 ? a : b, *newer = order < 0 ? b : a;

	if (!order)
		return fact(a, NONCE) && fact(b, NONCE) && fact(a, NONCE) != fact(b, NONCE);
	return fact(newer, NONCE) && fact(newer, START) < fact(older, COMMIT);
}

static bool lineages_conflict(const json_t *a, const json_t *b)
{
	for (size_t i = 0; i < json_array_size(a); i++)
		for (size_t j = 0; j < json_array_size(b); j++)
			if (terms_conflict(json_array_get(a, i), json_array_get(b, j)))
				return true;
	return false;
}

/* True if some node's present lineage contradicts one from the time of the faults. */
static bool is_rollback_visible(void)
{
	EACH_NODE(n, world.all) {
		const struct holdings *h = read_holdings(n->name, PROVEN);
		const json_t *now = terms_of(h->lineage, h->commit);

		for (size_t i = 0; i < NODES; i++)
			if (lineages_conflict(terms_of(intact_lineage[i], intact_commit[i]), now))
				return true;
	}
	return false;
}

/* --- The check --- */

void last_copy_note_fault(void)
{
	if (!set.last_copies)
		return;
	memset(required, 0, sizeof(required));
	EACH_NODE(n, world.all) {
		const struct holdings *h = read_holdings(n->name, n->damaged ? UNPROVEN : PROVEN);
		const char **lineage = &intact_lineage[n - world.node];

		if (!n->damaged) {
			*lineage = h->lineage;
			intact_commit[n - world.node] = h->commit;
		}
		for (size_t i = 0; i < write_count; i++) {
			enum copy copy = n->damaged && h->copy[i] ? UNPROVEN : NO_COPY;

			if (h->copy[i] == PROVEN && h->lineage && *lineage && !strcmp(h->lineage, *lineage))
				copy = PROVEN;
			if (is_acknowledged[i] && copy)
				required[i] |= 1U << copy | (unsigned)n->damaged << UNPROVEN;
		}
	}
}

static void require_copies(const char *pattern, enum copy check, const char *kind)
{
	const struct holdings *h = read_holdings(pattern, PROVEN);

	for (size_t i = 0; i < write_count; i++) {
		if (!(required[i] & 1U << check) || h->copy[i])
			continue;
		found(kind, PROBE_KEY_PREFIX "%zu", i);
		run_end();
	}
}

void last_copy_judge(void)
{
	if (!set.last_copies)
		return;
	require_copies("n?{,/damaged*,/before-rejoin*}", UNPROVEN, "the last copy of a write is deleted");
	if (is_rollback_visible())
		require_copies("n?", PROVEN, "the last copy of a committed write is given up");
}
