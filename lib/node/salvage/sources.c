/* sources: see sources.h. */
#include "lib/node/salvage/sources.h"
#include "lib/base/clock.h"
#include "lib/base/err.h"
#include "lib/base/path.h"
#include "lib/format/log/aside.h"
#include "lib/node/keys/mark.h"
#include "lib/node/salvage/meter.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

void sources_check(int rc, const struct store_report *report)
{
	if (rc == STORE_ELOCKED)
		die(EXIT_SYSTEM, "%s: stop all nodes before a salvage", report->text);
	if (rc)
		die(EXIT_SYSTEM, "%s", report->text);
}

/* --- Opening --- */

void sources_warn_foreign(const struct source *s, uint64_t index)
{
	warn("ignoring the snapshot at index %" PRIu64 " in '%s', which belongs to another cluster", index, s->path);
}

static void add_source(struct sources *all, char *path, bool is_former)
{
	struct source *s = &all->source[all->count];
	char *marker = path_of(path, ASIDE_MARKER);
	struct store_report report;

	*s = (struct source){ .number = all->count++, .path = path, .is_former = is_former, .is_rejoining = !access(marker, F_OK) };
	s->origin = s->number;
	free(marker);
	sources_check(remains_open(&s->files, path, &report), &report);
	s->facts = remains_facts(s->files);
	if (remains_check_origin(s->files, &report) == STORE_EFOREIGN)
		die(EXIT_DATA, "%s: move the other cluster's files out of that directory", report.text);
	if (s->facts->foreign_snapshot)
		sources_warn_foreign(s, s->facts->foreign_snapshot);
	s->committed = s->highest = s->facts->newest_snapshot;
	s->has_data = s->facts->newest_snapshot > 0;
}

/* Returns the source that is this directory, or nullptr. */
static struct source *find_directory(struct sources *all, const struct stat *dir)
{
	struct stat st;

	for (struct source *s = all->source; s < all->source + all->count; s++)
		if (!stat(s->path, &st) && st.st_dev == dir->st_dev && st.st_ino == dir->st_ino)
			return s;
	return nullptr;
}

static void add_operand(struct sources *all, const char *path)
{
	const struct source *same;
	struct stat st;

	if (stat(path, &st))
		die(EXIT_USAGE, "cannot open '%s': %s", path, strerror(errno));
	if (!S_ISDIR(st.st_mode))
		die(EXIT_USAGE, "'%s' is not a directory", path);
	same = find_directory(all, &st);
	if (same)
		die(EXIT_USAGE, "'%s' and '%s' are the same directory", same->path, path);
	add_source(all, must_strdup(path), false);
}

static void add_former_files(struct sources *all, struct source *parent)
{
	struct aside_place place = aside_locate(parent->path);
	char *path = path_of(parent->path, place.name);
	struct source *former;
	struct stat st;

	if (stat(path, &st) || !S_ISDIR(st.st_mode)) {
		free(path);
		return;
	}
	if (place.is_ambiguous)
		warn("the marker of a rejoin in '%s' is damaged: reading '%s', which may be outdated; "
		     "leave the subdirectory with the node's newest files there, and move the others elsewhere", parent->path, path);
	else if (place.is_guess)
		warn("the marker of a rejoin in '%s' is damaged: assuming that the node's former files are in '%s'", parent->path, path);
	if (find_directory(all, &st))
		free(path);
	else
		add_source(all, path, true);
	former = find_directory(all, &st);
	if (!former)
		return;
	former->is_uncertain = place.is_ambiguous && former->is_former;
	if (!place.is_moving)
		return;
	parent->is_uncertain = place.is_ambiguous;
	remains_share_sum(parent->files, former->files);
	former->origin = parent->origin;
}

static void leave_out(struct sources *all, struct source *s, const char *why)
{
	warn("ignoring '%s', which %s", s->path, why);
	remains_close(s->files);
	free(s->path);
	for (all->count--; s < all->source + all->count; s++) {
		*s = s[1];
		s->number--;
	}
}

/* --- The survey --- */

struct surveyor {
	struct sources *all;
	struct source *source;
	struct meter meter;
};

static void add_met(struct members *met, const struct wire_value *name, uint64_t incarnation)
{
	struct member member = { .voter = true, .incarnation = incarnation };

	if (!wire_string(name, member.name, WIRE_NAME_BYTES_MAX) || met->count == MEMBERS_MAX)
		return;
	for (uint32_t i = 0; i < met->count; i++)
		if (met->member[i].incarnation == incarnation && !strcmp(met->member[i].name, member.name))
			return;
	met->member[met->count++] = member;
}

static void survey_state(struct sources *all, struct source *s, struct wire_text json)
{
	enum { COMMIT, CHOSEN, MET, COUNTED, INCARNATION, VOTES, CLUSTER, CLUSTER_ID, AFTER, VERSION, FIELDS };
	struct wire_value field[FIELDS];
	uint64_t number;

	wire_body(WIRE_NAMES("commit", "chosen", "met", "counted", "incarnation", "votes", "cluster", "cluster_id", "after", "version"),
		  json, field);
	if (wire_u64(&field[COMMIT], &number) || wire_u64(&field[CHOSEN], &number) || wire_u64(&field[AFTER], &number))
		s->committed = later(s->committed, number);
	if (field[MET].kind == WIRE_ABSENT && field[COUNTED].kind == WIRE_ABSENT)
		wire_u64(&field[INCARNATION], &s->incarnation);
	else if (wire_u64(&field[INCARNATION], &number))
		add_met(&all->met, &field[field[MET].kind == WIRE_ABSENT ? COUNTED : MET], number);
	if (field[VOTES].kind != WIRE_ABSENT)
		s->vote = wire_true(&field[VOTES]) ? VOTE_YES : VOTE_NO;
	wire_u64(&field[CLUSTER], &s->restore_id);
	if (wire_u64(&field[AFTER], &number))
		s->inherited = later(s->inherited, number);
	if (wire_u64(&field[CLUSTER_ID], &s->cluster_id) && s->cluster_id == IDENTITY_FOUNDING && field[AFTER].kind != WIRE_ABSENT)
		s->proposed_id = 0;
	if (wire_u64(&field[VERSION], &number) && number > NODE_VERSION)
		die(EXIT_USAGE, "'%s' has version %" PRIu64 " of the store, but this program supports versions up to %d",
		    s->path, number, NODE_VERSION);
}

static void survey_record(void *ctx, struct wire_text json, struct store_pos pos)
{
	struct surveyor *surveyor = ctx;
	struct source *s = surveyor->source;
	struct wire_walk w = { json.p, json.p + json.len };
	struct wire_text command;
	struct json_scan scan;
	struct mark mark;
	uint64_t index;

	(void)pos;
	if (surveyor->all->options->protocol->entry_of(json, &index, &command)) {
		s->has_data = true;
		s->highest = later(s->highest, index);
		if (mark_parse(command, &mark) && mark.has_id) {
			s->proposed_id = mark.id;
			s->inherited = later(s->inherited, index - 1);
		}
	} else if (WIRE_TAKE(&w, "{\"instance\":") || WIRE_TAKE(&w, "{\"slot\":") || WIRE_TAKE(&w, "{\"index\":")) {
		s->has_data = true;
	} else if (!json_scan(&scan, json.p, json.len, nullptr, 0, nullptr)) {
		survey_state(surveyor->all, s, json);
	}
}

static void survey_header(void *ctx, struct wire_text json)
{
	struct wire_value id;

	wire_body(WIRE_NAMES("cluster_id"), json, &id);
	wire_u64(&id, &((struct source *)ctx)->snapshot_id);
}

static void survey_advanced(void *ctx, uint64_t bytes)
{
	meter_add(&((struct surveyor *)ctx)->meter, bytes);
}

static void check_header(const struct sources *all, const struct source *s)
{
	const struct remains_header *header = &s->facts->header;
	struct wire_value kind = { WIRE_STRING, wire_text_of(header->kind ? header->kind : ""), false };

	if (s->facts->has_mixed_headers)
		die(EXIT_USAGE, "'%s' has segments of several nodes", s->path);
	if (header->kind && !header->id)
		die(EXIT_USAGE, "'%s' has log format version %" PRIu64 ", which this program does not support", s->path, header->version);
	if (header->kind && !wire_is(&kind, all->options->protocol->name))
		die(EXIT_USAGE, "'%s' belongs to a %.*s-node, not to a %s", s->path, (int)kind.json.len - 2, kind.json.p + 1,
		    err_tool_name());
}

static void survey(struct sources *all)
{
	struct surveyor surveyor = { .all = all };
	struct remains_visitor visitor = { .record = survey_record, .advanced = survey_advanced, .ctx = &surveyor };
	struct store_report report;
	uint64_t bytes = 0;

	for (size_t i = 0; i < all->count; i++)
		bytes += all->source[i].facts->log_bytes;
	meter_start(&surveyor.meter, "checking the logs", bytes);
	for (struct source *s = all->source; s < all->source + all->count; s++) {
		const struct remains_facts *facts = s->facts;

		surveyor.source = s;
		sources_check(remains_survey(s->files, &visitor, &report), &report);
		remains_read_headers(s->files, survey_header, s);
		check_header(all, s);
		if (*facts->unopened.text)
			warn("%s", facts->unopened.text);
		if (facts->holes)
			warn("'%s/%08" PRIu32 ".log', byte %" PRIu32 ": records are damaged or missing (places in this log: %zu)",
			     s->path, facts->first_hole.segment, facts->first_hole.offset, facts->holes);
	}
}

/* --- Clusters --- */

/* A directory without damage and without the record is older than cluster ids. */
static bool has_no_id(const struct source *s)
{
	return s->cluster_id == IDENTITY_NONE && !s->facts->holes;
}

static bool have_other_members(const struct source *a, const struct source *b)
{
	const char *one = a->facts->header.cluster, *other = b->facts->header.cluster;

	return one && other && *one == '[' && *other == '[' && strcmp(one, "[]") != 0 && strcmp(other, "[]") != 0 && strcmp(one, other) != 0;
}

/* A cluster that started without an id gets an even one (consensus/identity.c). */
static bool contradicts(const struct source *s, const struct source *known)
{
	if (s->restore_id != known->restore_id && (s->restore_id || !s->facts->holes) && (known->restore_id || !known->facts->holes))
		return true;
	if (identity_is_id(s->cluster_id) && identity_is_id(known->cluster_id))
		return s->cluster_id != known->cluster_id;
	if (has_no_id(s) && known->cluster_id % 2)
		return true;
	return have_other_members(s, known);
}

/* True for a directory that has not recorded the cluster's id, and whose entries may come from another attempt to found one. */
static bool is_unconfirmed(const struct source *s, const struct source *known)
{
	uint64_t id = identity_is_id(known->cluster_id) ? known->cluster_id : known->proposed_id;

	if (s == known || identity_is_id(s->cluster_id) || !identity_is_id(id) || s->proposed_id == id)
		return false;
	/* If the record of the id is damaged, the one before it is the last.  The log may then have several proposals. */
	return id % 2 && (s->proposed_id || (s->cluster_id == IDENTITY_FOUNDING && !s->facts->holes));
}

/* The source that best identifies the cluster. */
static struct source *find_reference(struct sources *all)
{
	struct source *best = nullptr;
	int best_rank = -1;

	for (struct source *s = all->source; s < all->source + all->count; s++) {
		int rank = 4 * !s->is_former + (identity_is_id(s->cluster_id) ? 3 : s->proposed_id ? 2 : !s->facts->holes);

		if (rank > best_rank) {
			best = s;
			best_rank = rank;
		}
	}
	return best;
}

/* An incarnation is random, so only the peers in its own cluster have recorded it. */
static bool is_doubtful(const struct sources *all, const struct source *s, const struct source *known)
{
	for (uint32_t i = 0; i < all->met.count; i++)
		if (s->incarnation && all->met.member[i].incarnation == s->incarnation)
			return false;
	if (s->snapshot_id && s->snapshot_id == known->cluster_id)
		return false;
	return (identity_is_id(known->cluster_id) || known->proposed_id) && !identity_is_id(s->cluster_id) && !s->proposed_id &&
	       s->facts->holes;
}

void sources_confirm(struct sources *all, const struct source *confirmed)
{
	for (struct source *s = all->source; s < all->source + all->count; s++)
		s->is_doubtful &= s->origin != confirmed->origin;
}

static void keep_one_cluster(struct sources *all)
{
	for (size_t i = all->count; i--;)
		if (!all->source[i].has_data)
			leave_out(all, &all->source[i], "has no entries and no snapshot");
	if (!all->count)
		die(EXIT_DATA, "nothing to salvage: no directory has an intact entry or a snapshot; "
		    "specify the directory that each node had as --data");
	for (size_t i = all->count; i--;) {
		struct source *s = &all->source[i], *known = find_reference(all);

		if (contradicts(s, known) && !s->is_former)
			die(EXIT_USAGE, "'%s' and '%s' belong to different clusters", known->path, s->path);
		if (contradicts(s, known))
			leave_out(all, s, "belongs to another cluster");
		else if (is_unconfirmed(s, known))
			leave_out(all, s, "has no record of this cluster's id");
		else
			s->is_doubtful = is_doubtful(all, s, known);
	}
}

/* --- Nodes --- */

static void parse_initial(const char *text, struct members *members)
{
	json_t *config = json_pack("{s:o*}", "voters", json_loads(text, 0, nullptr));

	if (!members_read(config, members))
		members->count = 0;
	json_decref(config);
}

static void find_initial_members(struct sources *all)
{
	const struct node_options *o = all->options;

	for (size_t i = 0; i < all->count && !all->initial.count; i++)
		if (all->source[i].facts->header.cluster)
			parse_initial(all->source[i].facts->header.cluster, &all->initial);
	if (all->initial.count)
		return;
	for (size_t i = 0; i < o->member_count; i++) {
		struct member *member = &all->initial.member[all->initial.count++];

		snprintf(member->name, sizeof(member->name), "%s", o->members[i]);
		member->voter = true;
	}
}

/* Without a header, the incarnation or the manifest identifies the node. */
bool source_has_name(const struct sources *all, const struct source *s, const char *name)
{
	struct buf json = {};
	bool is_owner;

	if (*s->name)
		return !strcmp(s->name, name);
	for (uint32_t i = 0; i < all->met.count; i++)
		if (all->met.member[i].incarnation == s->incarnation)
			return !strcmp(all->met.member[i].name, name);
	wire_put_string(&json, name, strlen(name));
	is_owner = s->facts->has_manifest && s->facts->owner == store_crc32c(json.at, json.len);
	buf_release(&json);
	return is_owner;
}

static void find_name(struct sources *all, struct source *s)
{
	const char *id = s->facts->header.id;

	if (id)
		wire_string(&(struct wire_value){ WIRE_STRING, wire_text_of(id), strchr(id, '\\') != nullptr }, s->name, WIRE_NAME_BYTES_MAX);
	for (uint32_t i = 0; i < all->met.count && !*s->name; i++)
		if (source_has_name(all, s, all->met.member[i].name))
			memcpy(s->name, all->met.member[i].name, sizeof(s->name));
}

/* A crash during a rejoin can leave a part of one incarnation's files in `damaged`. */
static void refuse_copies(const struct sources *all)
{
	for (const struct source *a = all->source; a < all->source + all->count; a++)
		for (const struct source *b = all->source; b < a; b++)
			if (*a->name && !strcmp(a->name, b->name) && a->incarnation == b->incarnation && !a->is_former && !b->is_former)
				die(EXIT_USAGE, "'%s' and '%s' are both directories of node '%s': specify only the newer one",
				    b->path, a->path, a->name);
}

void sources_open(struct sources *all, const struct node_options *options)
{
	all->options = options;
	for (size_t i = 0; i < options->salvage.count; i++)
		add_operand(all, options->salvage.directories[i]);
	for (size_t i = 0; i < options->salvage.count; i++)
		add_former_files(all, &all->source[i]);
	survey(all);
	keep_one_cluster(all);
	find_initial_members(all);
	for (struct source *s = all->source; s < all->source + all->count; s++) {
		if (!s->is_doubtful)
			sources_confirm(all, s);
		find_name(all, s);
		all->committed = later(all->committed, s->committed);
	}
	refuse_copies(all);
}

void sources_close(struct sources *all)
{
	for (size_t i = 0; i < all->count; i++) {
		remains_close(all->source[i].files);
		free(all->source[i].path);
	}
}

/* --- Entries --- */

struct wire_text source_entry(const struct sources *all, struct source *s, struct store_pos run, uint64_t index)
{
	struct wire_text json, command = {};
	struct store_report report;
	uint64_t found = 0;

	if (s->run.segment != run.segment || s->run.offset != run.offset || index < s->next_index)
		sources_check(remains_seek(s->files, run, &report), &report);
	s->run = run;
	s->next_index = index + 1;
	do
		sources_check(remains_next(s->files, &json, &report), &report);
	while (!all->options->protocol->entry_of(json, &found, &command) || found != index);
	return command;
}
