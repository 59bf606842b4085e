/* scripts: see scripts.h */
#include "cmd/kv-redis/commands/script/scripts.h"
#include "lib/base/clock.h"
#include "cmd/kv-redis/data/encoding.h"

#include <stdio.h>

#define LOADED_KEY "[\"redis\",\"scripts\"]"
#define FLUSHES_KEY "[\"redis\",\"flushes\"]"
#define SOURCE_KEY "[\"redis\",\"script\",\"%s\"]"
#define NO_SCRIPT "NOSCRIPT No matching script. Please use EVAL."

enum { PREFETCHED_VALUES_MAX = 8 };

void scripts_init(struct scripts *s, bool are_disabled)
{
	s->are_disabled = are_disabled;
}

void scripts_begin_run(struct scripts *s, struct run_conditions run)
{
	cache_discard(&s->cache);
	progress_begin_run(&s->progress, run);
}

void scripts_accept(struct scripts *s)
{
	cache_accept(&s->cache);
	progress_accept(&s->progress);
}

/* --- The keys of the store.  An entry is valid until the next use of the view. --- */

static struct view_entry *read_key(struct call *c, const char *json)
{
	struct view_entry *e = view_json_entry(c->view, wire_text_of(json));

	view_get(c->view, e, false);
	return e;
}

static struct view_entry *source_entry(struct call *c, const struct digest *digest)
{
	char json[sizeof(SOURCE_KEY) + DIGEST_DIGITS];

	snprintf(json, sizeof(json), SOURCE_KEY, digest->hex);
	return view_json_entry(c->view, wire_text_of(json));
}

static struct wire_text read_source(struct call *c, const struct digest *digest)
{
	return view_get(c->view, source_entry(c, digest), false);
}

/* Returns one more than the number of flushes, or 0 if that number has not been fetched. */
static uint64_t read_generation(struct call *c)
{
	struct view_entry *e = read_key(c, FLUSHES_KEY);
	int64_t flushes;

	if (!e->fetched)
		return 0;
	if (!e->value.p || !resp_parse_integer(e->value, &flushes) || flushes < 0 || flushes == INT64_MAX)
		return 1;
	return (uint64_t)flushes + 1;
}

/* --- EVAL and EVALSHA --- */

/* Returns the compiled script, or nullptr after an error reply. */
static struct cached_program *compile(struct call *c, const struct digest *digest, struct wire_text source)
{
	struct cached_program *cached = cache_find(&c->scripts->cache, digest);
	struct program program = { .digest = *digest };

	if (!cached && program_compile(&program, c, source))
		cached = cache_add(&c->scripts->cache, &program);
	return cached;
}

static bool require_key_count(struct call *c)
{
	int64_t count;

	if (!resp_parse_integer(c->argv[CALL_SCRIPT_FIRST_KEY - 1], &count))
		resp_put_error(c->out, RESP_NOT_INTEGER);
	else if (count < 0)
		resp_put_error(c->out, "ERR Number of keys can't be negative");
	else if ((uint64_t)count > c->argc - CALL_SCRIPT_FIRST_KEY)
		resp_put_error(c->out, "ERR Number of keys can't be greater than number of args");
	else
		return true;
	return false;
}

/*
 * Returns the generation, or 0 if the script must wait for a fetch of it or of the declared keys.  The round then
 * discards this run, so the command needs no reply.
 */
static uint64_t fetch_inputs(struct call *c)
{
	size_t keys_end = CALL_SCRIPT_FIRST_KEY + call_script_keys(c->argv, c->argc);
	uint64_t generation = read_generation(c);
	/* A script with many keys often only deletes them. */
	bool wants_values = keys_end <= CALL_SCRIPT_FIRST_KEY + PREFETCHED_VALUES_MAX;

	for (size_t i = CALL_SCRIPT_FIRST_KEY; i < keys_end; i++)
		if (encoding_key_fits(c->state->database, c->argv[i]) && !view_prefetch(c->view, call_key(c, i), wants_values))
			generation = 0;
	return generation;
}

static void run(struct call *c, struct cached_program *cached, uint64_t generation, uint64_t seed)
{
	if (!cached)
		return;
	cache_make_known(&c->scripts->cache, cached, generation);
	program_run(&cached->program, c, seed);
}

void redis_eval(struct call *c)
{
	uint64_t seed = progress_begin_script(&c->scripts->progress), generation;
	struct digest digest;

	if (!require_key_count(c))
		return;
	generation = fetch_inputs(c);
	if (!generation)
		return;
	digest = digest_of(c->argv[1]);
	run(c, compile(c, &digest, c->argv[1]), generation, seed);
}

void redis_evalsha(struct call *c)
{
	uint64_t seed = progress_begin_script(&c->scripts->progress), generation;
	struct cached_program *cached = nullptr;
	struct wire_text source = {};
	struct digest digest;
	bool is_digest, is_known;

	if (c->argv[1].len != DIGEST_DIGITS) {
		resp_put_error(c->out, NO_SCRIPT);
		return;
	}
	if (!require_key_count(c))
		return;
	generation = fetch_inputs(c);
	is_digest = digest_parse(c->argv[1], &digest);
	if (is_digest)
		cached = cache_find(&c->scripts->cache, &digest);
	if (cached && !generation)
		return;
	is_known = cache_is_known(cached, generation);
	if (is_digest && !is_known)
		source = read_source(c, &digest);
	if (!generation)
		return;
	if (is_known)
		run(c, cached, generation, seed);
	else if (source.p)
		run(c, compile(c, &digest, source), generation, seed);
	else
		resp_put_error(c->out, NO_SCRIPT);
}

/* --- SCRIPT --- */

/* Returns the list of the loaded scripts.  Any other value of its key counts as an empty list. */
static struct fields *read_loaded(struct call *c)
{
	return view_fields(read_key(c, LOADED_KEY));
}

static void delete_source(struct call *c, struct wire_text name)
{
	struct digest digest;

	if (digest_parse(name, &digest))
		view_set(c->view, source_entry(c, &digest), VIEW_DELETED);
}

/* Clients reload a script after NOSCRIPT, so eviction bounds the store without failing an application. */
static void store_source(struct call *c, const struct digest *digest, struct wire_text source)
{
	struct fields *loaded = read_loaded(c);
	struct wire_text oldest, unused;
	size_t cursor = 0;

	if (loaded->count >= REDIS_LOADED_SCRIPTS_MAX && fields_next(loaded, &cursor, &oldest, &unused)) {
		delete_source(c, oldest);
		fields_delete(loaded, oldest);
	}
	fields_set(loaded, wire_text_of(digest->hex), wire_text_of(""));
	view_update_fields(c->view, read_key(c, LOADED_KEY), REDIS_HASH);
	view_set(c->view, source_entry(c, digest), source);
}

void redis_script_load(struct call *c)
{
	struct digest digest = digest_of(c->argv[2]);

	if (!compile(c, &digest, c->argv[2]))
		return;
	if (!read_source(c, &digest).p)
		store_source(c, &digest, c->argv[2]);
	resp_put_string(c->out, digest.hex);
}

static bool exists(struct call *c, struct wire_text name, uint64_t generation)
{
	struct digest digest;

	if (!digest_parse(name, &digest))
		return false;
	return cache_is_known(cache_find(&c->scripts->cache, &digest), generation) || read_source(c, &digest).p;
}

void redis_script_exists(struct call *c)
{
	uint64_t generation = read_generation(c);

	resp_put_array(c->out, c->argc - 2);
	for (size_t i = 2; i < c->argc; i++)
		resp_put_integer(c->out, exists(c, c->argv[i], generation));
}

void redis_script_flush(struct call *c)
{
	struct wire_text name, unused;
	const struct fields *loaded;
	uint64_t generation;

	if (c->argc > 3 || (c->argc == 3 && !resp_is_word(c->argv[2], "sync") && !resp_is_word(c->argv[2], "async"))) {
		resp_put_error(c->out, "ERR SCRIPT FLUSH only support SYNC|ASYNC option");
		return;
	}
	loaded = read_loaded(c);
	for (size_t cursor = 0; fields_next(loaded, &cursor, &name, &unused); )
		delete_source(c, name);
	view_set(c->view, read_key(c, LOADED_KEY), VIEW_DELETED);
	generation = read_generation(c);
	view_set_integer(c->view, read_key(c, FLUSHES_KEY), (int64_t)generation);
	resp_put_status(c->out, "OK");
}

/* --- TIME --- */

void redis_time(struct call *c)
{
	enum { US_PER_SECOND = 1000000 };
	uint64_t us = c->view ? progress_time_us(&c->scripts->progress) : realtime_us();

	resp_put_array(c->out, 2);
	resp_put_decimal(c->out, us / US_PER_SECOND);
	resp_put_decimal(c->out, us % US_PER_SECOND);
}
