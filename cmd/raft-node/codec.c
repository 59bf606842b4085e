/*
 * raft_codec: see raft/codec.h
 *
 * The fields are named as in Figures 2 and 13 of the extended paper; `round`, `transfer`, `pre_vote` and
 * `incarnation` are only there where they say something.
 *
 * A hello has its incarnation as the msg_id, which the reply repeats.
 */
#include "cmd/raft-node/codec.h"
#include "lib/base/err.h"
#include "lib/node/command.h"
#include "lib/node/kit/members.h"

#include <assert.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>

enum { TYPES = RAFT_HELLO_OK + 1, FIELDS_MAX = 8 };

struct kind { const char *type; const char *fields[FIELDS_MAX + 1]; };

static const struct kind kinds[TYPES] = {
	[RAFT_REQUEST_VOTE] = { "request_vote", { "term", "last_log_index", "last_log_term", "pre_vote", "transfer" } },
	[RAFT_REQUEST_VOTE_OK] = { "request_vote_ok", { "term", "vote_granted", "pre_vote", "incarnation", "votes" } },
	[RAFT_APPEND_ENTRIES] = { "append_entries",
		{ "term", "prev_log_index", "prev_log_term", "leader_commit", "round", "entries" } },
	[RAFT_APPEND_ENTRIES_OK] = { "append_entries_ok",
		{ "term", "success", "match_index", "conflict_index", "conflict_term", "round", "incarnation" } },
	[RAFT_INSTALL_SNAPSHOT] = { "install_snapshot",
		{ "term", "last_included_index", "last_included_term", "offset", "data", "done" } },
	[RAFT_INSTALL_SNAPSHOT_OK] = { "install_snapshot_ok", { "term", "offset" } },
	[RAFT_TIMEOUT_NOW] = { "timeout_now", { "term" } },
	[RAFT_HELLO] = { "hello", { "incarnation", "forgot" } },
	[RAFT_HELLO_OK] = { "hello_ok", { "incarnation", "known", "forgot" } },
};

struct raft_names {
	struct wire_names *kind[TYPES];
};

const char *raft_type(unsigned i)
{
	return i < TYPES ? kinds[i].type : NULL;
}

struct raft_names *raft_names_new(void)
{
	struct raft_names *names = must_calloc(1, sizeof(*names));

	for (int i = 0; i < TYPES; i++)
		names->kind[i] = wire_names_new(kinds[i].fields);
	return names;
}

void raft_names_free(struct raft_names *names)
{
	for (int i = 0; i < TYPES; i++)
		wire_names_free(names->kind[i]);
	free(names);
}

/* --- Configurations --- */

void raft_config_lists(struct buf *b, const struct raft_config *c)
{
	struct members all;

	memcpy(&all, c, sizeof(all));
	members_write(b, &all);
	members_write_incarnations(b, &all);
}

void raft_config_write(struct buf *b, const struct raft_config *c)
{
	buf_puts(b, "{\"type\":\"config\",");
	raft_config_lists(b, c);
	buf_putc(b, '}');
}

bool raft_config_read(struct wire_text command, struct raft_config *c)
{
	json_t *tree = json_loadb(command.p, command.len, 0, NULL);
	struct members all;
	bool good = members_read(tree, &all);

	memcpy(c, &all, sizeof(all));
	json_decref(tree);
	return good;
}

/* --- Entries --- */

void raft_texts_clear(struct raft_texts *t)
{
	memory_release(&t->configs);
	t->count = 0;
}

void raft_texts_release(struct raft_texts *t)
{
	raft_texts_clear(t);
	free(t->entry);
	free(t->text);
	*t = (struct raft_texts){ 0 };
}

static struct raft_entry *add(struct raft_texts *t, uint64_t term, struct wire_text command)
{
	MUST_RESERVE(t->entry, t->room, t->count + 1);
	MUST_RESERVE(t->text, t->text_room, t->count + 1);
	t->entry[t->count] = (struct raft_entry){ .term = term, .bytes = (uint32_t)command.len };
	t->text[t->count] = command;
	return &t->entry[t->count++];
}

void raft_texts_add_command(struct raft_texts *t, struct wire_text command)
{
	add(t, 0, command);
}

void raft_texts_add(struct raft_texts *t, uint64_t term, struct wire_text command)
{
	struct raft_entry *e = add(t, term, command);
	struct raft_config *config;

	if (!members_are_in(command))
		return;
	if (!MEMORY_NEW(&t->configs, config, 1))
		die_of_memory(sizeof(*config));
	if (raft_config_read(command, config) && config->count)
		e->config = config;
}

/* The fast path, for an entry that is formatted as a node writes it.  After a mismatch, the walk is unchanged. */
static bool take_entry(struct wire_walk *walk, uint64_t *term, struct wire_value *command)
{
	struct wire_walk w = *walk;

	if (!WIRE_TAKE(&w, "{\"term\":") || !wire_take_u64(&w, term) || !WIRE_TAKE(&w, ",\"command\":") ||
	    *w.p != '{' || !wire_take_value(&w, command) || !WIRE_TAKE(&w, "}"))
		return false;
	if (WIRE_TAKE(&w, ",{"))
		w.p--;
	else if (!WIRE_TAKE(&w, "]"))
		return false;
	*walk = w;
	return true;
}

static bool read_entry(struct wire_walk *walk, uint64_t *term, struct wire_value *command)
{
	struct wire_value field[2];

	if (take_entry(walk, term, command))
		return true;
	if (!wire_walk_body(walk, WIRE_NAMES("term", "command"), field))
		return false;
	*command = field[1];
	return wire_u64(&field[0], term) && command_is_one(command);
}

static bool read_entries(const struct wire_value *list, struct raft_texts *out)
{
	struct wire_value command;
	struct wire_walk walk;
	uint64_t term;

	if (list->kind == WIRE_ABSENT)
		return true;
	if (list->kind != WIRE_OTHER || *list->json.p != '[' || !wire_walk_init(&walk, list->json))
		return false;
	while (!wire_walk_ended(&walk)) {
		if (!read_entry(&walk, &term, &command))
			return false;
		raft_texts_add(out, term, command.json);
	}
	return true;
}

/* --- Bodies --- */

static bool optional(const struct wire_value *v, uint64_t *to)
{
	*to = 0;
	return v->kind == WIRE_ABSENT || wire_null(v) || wire_u64(v, to);
}

static bool flag(const struct wire_value *v, bool *to)
{
	*to = wire_true(v);
	return *to || v->kind == WIRE_ABSENT || v->kind == WIRE_OTHER;
}

static bool read_fields(const struct wire_value *f, struct raft_message *m, struct raft_texts *texts,
			struct wire_value *data)
{
	if (!raft_is_hello(m) && !wire_u64(&f[0], &m->term))
		return false;
	switch (m->type) {
	case RAFT_REQUEST_VOTE:
		return wire_u64(&f[1], &m->last_log_index) && wire_u64(&f[2], &m->last_log_term) &&
		       flag(&f[3], &m->pre_vote) && flag(&f[4], &m->transfer);
	case RAFT_REQUEST_VOTE_OK:
		return flag(&f[1], &m->vote_granted) && f[1].kind != WIRE_ABSENT && flag(&f[2], &m->pre_vote) &&
		       optional(&f[3], &m->incarnation) && flag(&f[4], &m->votes);
	case RAFT_APPEND_ENTRIES:
		if (!wire_u64(&f[1], &m->prev_log_index) || !wire_u64(&f[2], &m->prev_log_term) ||
		    !wire_u64(&f[3], &m->leader_commit) || !optional(&f[4], &m->round) ||
		    !read_entries(&f[5], texts))
			return false;
		m->entries = texts->entry;
		m->count = (uint32_t)texts->count;
		return true;
	case RAFT_APPEND_ENTRIES_OK:
		return flag(&f[1], &m->success) && f[1].kind != WIRE_ABSENT && optional(&f[2], &m->match_index) &&
		       optional(&f[3], &m->conflict_index) && optional(&f[4], &m->conflict_term) &&
		       optional(&f[5], &m->round) && optional(&f[6], &m->incarnation);
	case RAFT_INSTALL_SNAPSHOT:
		*data = f[4];
		return wire_u64(&f[1], &m->last_included_index) && wire_u64(&f[2], &m->last_included_term) &&
		       wire_u64(&f[3], &m->offset) && data->kind == WIRE_STRING && flag(&f[5], &m->done);
	case RAFT_INSTALL_SNAPSHOT_OK:
		return wire_u64(&f[1], &m->offset);
	case RAFT_TIMEOUT_NOW:
		return true;
	case RAFT_HELLO:
		return wire_u64(&f[0], &m->incarnation) && flag(&f[1], &m->forgot);
	case RAFT_HELLO_OK:
		return optional(&f[0], &m->incarnation) && flag(&f[1], &m->known) && flag(&f[2], &m->forgot);
	}
	return false;
}

/* A client's request can have the type hello too, but no incarnation. */
static bool is_ours(int type, const struct wire_line *line, const struct wire_value *f, struct raft_message *m)
{
	if (type == RAFT_HELLO)
		return f[0].kind != WIRE_ABSENT;
	return type != RAFT_HELLO_OK || wire_u64(&line->in_reply_to, &m->asked);
}

bool raft_body_read(const struct raft_names *names, const struct wire_line *line, struct raft_message *m,
		    struct raft_texts *texts, struct wire_value *data, const char **why)
{
	struct wire_value field[FIELDS_MAX];
	int type = 0;

	while (type < TYPES && !wire_text_is(line->type, kinds[type].type))
		type++;
	if (type == TYPES)
		return false;
	*m = (struct raft_message){ .type = (enum raft_message_type)type };
	memcpy(m->peer, line->src.p, line->src.len);
	raft_texts_clear(texts);
	wire_line_body(names->kind[type], line, field);
	if (!is_ours(type, line, field, m))
		return false;
	if (!read_fields(field, m, texts, data))
		*why = "a field of this message is missing or invalid";
	return true;
}

static void put(struct buf *b, const char *name, uint64_t value)
{
	buf_puts(b, name);
	buf_u64(b, value);
}

static void put_self(struct buf *b, const char *name, const char *self)
{
	buf_puts(b, name);
	wire_put_string(b, self, strlen(self));
}

void raft_body_write(struct buf *b, const struct raft_message *m, const char *self)
{
	buf_puts(b, "\"type\":\"");
	buf_puts(b, kinds[m->type].type);
	if (!raft_is_hello(m))
		put(b, "\",\"term\":", m->term);
	switch (m->type) {
	case RAFT_REQUEST_VOTE:
		put_self(b, ",\"candidate_id\":", self);
		put(b, ",\"last_log_index\":", m->last_log_index);
		put(b, ",\"last_log_term\":", m->last_log_term);
		buf_puts(b, m->pre_vote ? ",\"pre_vote\":true" : "");
		buf_puts(b, m->transfer ? ",\"transfer\":true" : "");
		return;
	case RAFT_REQUEST_VOTE_OK:
		buf_puts(b, m->vote_granted ? ",\"vote_granted\":true" : ",\"vote_granted\":false");
		buf_puts(b, m->pre_vote ? ",\"pre_vote\":true" : "");
		buf_puts(b, m->incarnation && m->votes ? ",\"votes\":true" : "");
		break;
	case RAFT_APPEND_ENTRIES:
		put_self(b, ",\"leader_id\":", self);
		put(b, ",\"prev_log_index\":", m->prev_log_index);
		put(b, ",\"prev_log_term\":", m->prev_log_term);
		put(b, ",\"leader_commit\":", m->leader_commit);
		break;
	case RAFT_APPEND_ENTRIES_OK:
		buf_puts(b, m->success ? ",\"success\":true" : ",\"success\":false");
		put(b, ",\"match_index\":", m->match_index);
		if (!m->success && m->conflict_index)
			put(b, ",\"conflict_index\":", m->conflict_index);
		if (!m->success && m->conflict_term)
			put(b, ",\"conflict_term\":", m->conflict_term);
		break;
	case RAFT_INSTALL_SNAPSHOT:
		put_self(b, ",\"leader_id\":", self);
		put(b, ",\"last_included_index\":", m->last_included_index);
		put(b, ",\"last_included_term\":", m->last_included_term);
		put(b, ",\"offset\":", m->offset);
		return;
	case RAFT_INSTALL_SNAPSHOT_OK:
		put(b, ",\"offset\":", m->offset);
		return;
	case RAFT_TIMEOUT_NOW:
		put_self(b, ",\"leader_id\":", self);
		return;
	case RAFT_HELLO:
		put(b, "\",\"msg_id\":", m->incarnation);
		buf_puts(b, m->forgot ? ",\"forgot\":true" : "");
		break;
	case RAFT_HELLO_OK:
		put(b, "\",\"in_reply_to\":", m->asked);
		buf_puts(b, m->known ? ",\"known\":true" : "");
		buf_puts(b, m->forgot ? ",\"forgot\":true" : "");
		break;
	}
	if (m->round)
		put(b, ",\"round\":", m->round);
	if (m->incarnation)
		put(b, ",\"incarnation\":", m->incarnation);
}

/* --- Records --- */

size_t raft_record_begin(char *out, uint64_t index, uint64_t term)
{
	struct buf b = { .at = out, .room = RAFT_RECORD_BEGIN_BYTES };

	buf_puts(&b, "{\"index\":");
	buf_u64(&b, index);
	buf_puts(&b, ",\"term\":");
	buf_u64(&b, term);
	buf_puts(&b, ",\"command\":");
	assert(b.at == out);
	return b.len;
}

bool raft_record_entry(struct wire_text json, uint64_t *index, uint64_t *term, struct wire_text *command)
{
	struct wire_walk w = { json.p, json.p + json.len };

	if (!WIRE_TAKE(&w, "{\"index\":") || !wire_take_u64(&w, index) || !WIRE_TAKE(&w, ",\"term\":") ||
	    !wire_take_u64(&w, term) || !WIRE_TAKE(&w, ",\"command\":"))
		return false;
	if (w.end - w.p < 3 || w.end[-1] != '}' || !*index)
		return false;
	*command = (struct wire_text){ w.p, (size_t)(w.end - 1 - w.p) };
	return true;
}
