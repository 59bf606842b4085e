/* keys: see keys.h */
#include "cmd/hashring/input/keys.h"

#include <arpa/inet.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/mark.h"
#include "cmd/hashring/input/csv.h"
#include "cmd/hashring/input/delimiter.h"

static const uint8_t none[FLOW_SLACK];

bool keys_none(const struct ring_key *key)
{
	return key->p == none;
}

static bool take_field(const struct ring_key *record, uint64_t field, char separator, struct ring_key *key)
{
	const uint8_t *at = record->p, *end = record->p + record->len, *stop;

	for (;;) {
		stop = memchr(at, separator, (size_t)(end - at));
		if (!--field)
			break;
		if (!stop)
			return false;
		at = stop + 1;
	}
	*key = (struct ring_key){ at, (size_t)((stop ? stop : end) - at) };
	return true;
}

/* A record has a newline only with -0, or as an operand. */
static bool is_blank(uint8_t byte)
{
	return byte == ' ' || byte == '\t' || byte == '\n';
}

static bool find_word(const struct ring_key *record, uint64_t field, struct ring_key *key)
{
	const uint8_t *at = record->p, *end = record->p + record->len, *start;

	do {
		while (at < end && is_blank(*at))
			at++;
		if (at == end)
			return false;
		for (start = at; at < end && !is_blank(*at); )
			at++;
	} while (--field);
	*key = (struct ring_key){ start, (size_t)(at - start) };
	return true;
}

bool keys_field(const struct keys_conf *conf, const struct ring_key *record, uint64_t field, struct ring_key *key)
{
	return conf->blanks ? find_word(record, field, key) : take_field(record, field, conf->separator, key);
}

static bool take_json(const struct keys_conf *conf, struct keys *k, size_t *text_len, struct flow_work *w,
		      const struct ring_key *record, size_t i)
{
	const struct json_path *paths[2] = { conf->path, conf->set };
	struct json_found found[2];
	struct json_scan scan;
	char *text;
	size_t mark = mark_utf8(record->p, record->len);
	int rc = json_scan(&scan, (const char *)record->p + mark, record->len - mark, paths, conf->set ? 2 : 1, found);

	if (rc) {
		flow_fail(w, rc == -1 ? EXIT_DATA : EXIT_SYSTEM, "invalid JSON at byte %zu: %s", mark + scan.at + 1, scan.error);
		return false;
	}
	k->set[i] = found[1];
	if (found[0].value.kind != WIRE_STRING && found[0].value.kind != WIRE_NUMBER) {
		k->key[i] = (struct ring_key){ none, 0 };
		if (conf->optional)
			return true;
		flow_fail(w, EXIT_DATA, found[0].value.kind == WIRE_ABSENT
			  ? "no value at the path of --json-key; use --else NODE for such lines"
			  : "the value at the path of --json-key is neither a string nor a number");
		return false;
	}
	if (found[0].value.kind == WIRE_NUMBER) {
		k->key[i] = (struct ring_key){ (const uint8_t *)found[0].value.json.p, found[0].value.json.len };
		return true;
	}
	if (!found[0].value.escaped) {
		k->key[i] = (struct ring_key){ (const uint8_t *)found[0].value.json.p + 1, found[0].value.json.len - 2 };
		return true;
	}
	text = k->text + *text_len;
	k->key[i] = (struct ring_key){ (const uint8_t *)text, wire_decode(&found[0].value, text) };
	*text_len += k->key[i].len;
	return true;
}

/* Decoded strings are no longer than their records.  Readers may read FLOW_SLACK bytes past the end. */
static void reserve_text(struct keys *k, const struct ring_key *record, size_t n)
{
	size_t want = FLOW_SLACK;

	for (size_t i = 0; i < n; i++)
		want += record[i].len;
	MUST_RESERVE(k->text, k->text_cap, want);
}

static bool take_missing_field(const struct keys_conf *conf, struct flow_work *w, struct ring_key *key)
{
	*key = (struct ring_key){ none, 0 };
	if (!conf->optional)
		flow_fail(w, EXIT_DATA, "no field %llu; %suse --else NODE for such lines", (unsigned long long)conf->field,
			  conf->blanks ? "" : "check the delimiter (-d), or ");
	return conf->optional;
}

static size_t take_csv(const struct keys_conf *conf, struct keys *k, struct flow_work *w, const struct ring_key *record,
		       size_t n)
{
	uint8_t *text;

	reserve_text(k, record, n);
	text = (uint8_t *)k->text;
	for (size_t i = 0; i < n; i++) {
		uint64_t bad;
		const char *error = csv_field(record[i], conf->separator, conf->field, text, &k->key[i], &bad);

		if (error) {
			flow_fail(w, EXIT_DATA, "field %llu %s", (unsigned long long)bad, error);
			return i;
		}
		if (!k->key[i].p && !take_missing_field(conf, w, &k->key[i]))
			return i;
		text += k->key[i].len;
	}
	return n;
}

/* True if only spaces are between `at` and the start of its field. */
static bool starts_field(const uint8_t *record, const uint8_t *at, char separator)
{
	while (at > record && at[-1] == ' ')
		at--;
	return at == record || at[-1] == (uint8_t)separator;
}

/* True if --csv may find another key: a field up to the key starts with a quote, or a quoted field spans lines. */
static bool has_quoted_field(const struct keys_conf *conf, struct ring_key record, const struct ring_key *key)
{
	struct csv_scan scan = { .separator = conf->separator, .terminator = '\n' };
	const uint8_t *start = record.p + mark_utf8(record.p, record.len), *end = record.p + record.len;
	const uint8_t *key_end = keys_none(key) ? end : key->p + key->len, newline[] = "\n";

	for (const uint8_t *quote = start; quote < key_end && (quote = memchr(quote, '"', (size_t)(key_end - quote))); quote++)
		if (starts_field(start, quote, conf->separator))
			return true;
	return memchr(key_end, '"', (size_t)(end - key_end)) && !csv_record_end(&scan, record.p, end) &&
	       !csv_record_end(&scan, newline, newline + 1);
}

/* Logs with fields separated by spaces usually have quotes, and their users count words. */
static void warn_of_quotes(const struct keys_conf *conf, struct keys *k, struct flow_work *w, const struct ring_key *record,
			   size_t n)
{
	if (w->warning || conf->separator == ' ' || conf->separator == '"')
		return;
	if (!w->records)
		k->quotes = !w->block.p || memchr(w->block.p, '"', w->block.len);
	for (size_t i = 0; i < n && k->quotes; i++) {
		if (has_quoted_field(conf, record[i], &k->key[i])) {
			flow_warn(w, i, "a field is quoted, but the line is split at every delimiter and the quotes are kept; "
					"use --csv to parse quoted fields");
			return;
		}
	}
}

/* True if a carriage return seems to end a line inside the record. */
static bool has_inner_line(const struct keys_conf *conf, struct ring_key record)
{
	const uint8_t *cr = memchr(record.p, '\r', record.len), *end = record.p + record.len;

	while (cr && cr < end && *cr == '\r')
		cr++;
	if (!cr || cr == end || *cr == (uint8_t)conf->separator)
		return false;
	return !conf->path || memmem(record.p, record.len, "}\r{", 3);
}

/* Warns if the first records suggest that the lines or the fields are split in the wrong places. */
static void warn_of_splitting(const struct keys_conf *conf, struct flow_work *w, const struct ring_key *record, size_t n)
{
	const char *warning = conf->field ? delimiter_warning(conf, record, n) : NULL;
	struct ring_key last;

	if (!warning && conf->columns && !keys_field(conf, record, conf->columns, &last))
		warning = "the line has fewer fields than the header, so the column's name may select the wrong field; "
			  "give -k the field's number, or use --csv if a name is quoted";
	if (w->block.p && !conf->csv && has_inner_line(conf, record[0]))
		warning = "a carriage return does not end a line; " FLOW_CR_ADVICE;
	if (warning)
		flow_warn(w, 0, warning);
}

static size_t take_keys(const struct keys_conf *conf, struct keys *k, struct flow_work *w, const struct ring_key *record,
			size_t n)
{
	size_t i = 0, text_len = 0;

	if (conf->path) {
		reserve_text(k, record, n);
		while (i < n && take_json(conf, k, &text_len, w, &record[i], i))
			i++;
		return i;
	}
	if (!conf->field) {
		memcpy(k->key, record, n * sizeof *record);
		return n;
	}
	if (conf->csv)
		return take_csv(conf, k, w, record, n);
	if (conf->blanks) {
		while (i < n && (find_word(&record[i], conf->field, &k->key[i]) || take_missing_field(conf, w, &k->key[i])))
			i++;
		return i;
	}
	while (i < n && (take_field(&record[i], conf->field, conf->separator, &k->key[i]) ||
			 take_missing_field(conf, w, &k->key[i])))
		i++;
	warn_of_quotes(conf, k, w, record, i);
	return i;
}

/* A key is hashed the same anywhere in a stream, so bytes that an editor added are reported once, not removed. */
static void warn_of_editor(const struct ring_key *key)
{
	const uint8_t *p = key->p;

	if (key->len > 1 && !p[0] != !p[1])
		warn("the first key has a NUL byte, as in UTF-16; it is hashed too, so convert the input to UTF-8");
	if (key->len > 1 && p[0] == '"' && p[key->len - 1] == '"')
		warn("the first key is in quotes, which are hashed too; remove them, or use --csv -k 1");
	if (mark_utf8(key->p, key->len))
		warn("the first key starts with a byte order mark, which is hashed too; save the file without it");
	if (key->len && key->p[key->len - 1] == '\r')
		warn("the first key ends with a carriage return, which is hashed too; remove it with tr -d '\\r'");
}

struct ring_key like_tag(struct ring_key key, char open, char close)
{
	const uint8_t *end = key.p + key.len, *from = key.len ? memchr(key.p, open, key.len) : NULL, *to = NULL;

	if (from)
		to = memchr(from + 1, close, (size_t)(end - from - 1));
	return to && to > from + 1 ? (struct ring_key){ from + 1, (size_t)(to - from - 1) } : key;
}

size_t like_address(const void *text, size_t len, uint8_t address[16])
{
	char copy[INET6_ADDRSTRLEN];

	if (!len || len >= sizeof copy)
		return 0;
	memcpy(copy, text, len);
	copy[len] = '\0';
	return inet_pton(AF_INET, copy, address) == 1 ? 4 : inet_pton(AF_INET6, copy, address) == 1 ? 16 : 0;
}

struct ring_key keys_tag(struct ring_key key)
{
	return like_tag(key, '{', '}');
}

const char *keys_hashed(const struct keys_conf *conf, struct buf *room, struct ring_key *key)
{
	const char *error = conf->encoding ? encoding_decode(conf->encoding, room, key) : NULL;
	uint8_t address[16];

	if (error)
		return error;
	if (conf->addresses && !keys_none(key) && !like_address(key->p, key->len, address))
		return "the key is not an IP address, but this configuration hashes IP addresses";
	if (conf->tag)
		*key = keys_tag(*key);
	return NULL;
}

static size_t take_parts(const struct keys_conf *conf, struct keys *k, struct flow_work *w, size_t n)
{
	k->hashed = memcpy(k->part, k->key, n * sizeof *k->key);
	encoding_reserve(conf->encoding, &k->decoded, k->key, n);
	for (size_t i = 0; i < n; i++) {
		const char *error = keys_hashed(conf, &k->decoded, &k->part[i]);

		if (error) {
			flow_fail(w, EXIT_DATA, "%s", error);
			return i;
		}
	}
	return n;
}

size_t keys_take(const struct keys_conf *conf, struct keys *k, struct flow_work *w, const struct ring_key *record,
		 size_t n)
{
	bool first = w->text_begins && !w->records && n;
	size_t done;

	if (first && mark_utf16(record->p, record->len)) {
		flow_fail(w, EXIT_DATA, "the input is UTF-16; convert it to UTF-8");
		return 0;
	}
	if (first)
		warn_of_splitting(conf, w, record, n);
	done = take_keys(conf, k, w, record, n);
	if (first && done && !conf->path && !conf->csv && !conf->encoding && !(w->warning && !w->warning_record))
		warn_of_editor(&k->key[0]);
	k->hashed = k->key;
	return conf->encoding || conf->tag || conf->addresses ? take_parts(conf, k, w, done) : done;
}

void keys_release(struct keys *k)
{
	free(k->text);
	buf_release(&k->decoded);
}
