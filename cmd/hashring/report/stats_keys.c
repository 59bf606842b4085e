/* The part of stats that reports the most frequent keys: see stats.h. */
#include "cmd/hashring/report/stats.h"

#include <stdlib.h>
#include <string.h>

#include "lib/base/visible.h"
#include "cmd/hashring/route/emit.h"

/* One key's row of the report. */
struct row {
	struct ring_key key;
	uint64_t count;
	char *owners;                   /* their names, as text or JSON */
	size_t owners_len;
};

static struct row row_of(const struct stats *s, struct route_work *w, uint32_t i, bool json)
{
	const struct ring_node *nodes = s->route->nodes->at;
	const struct top_key *k = &s->keys.key[i];
	struct row row = { .key = { s->keys.text + k->at, k->len }, .count = k->count };
	const bool list = s->route->replicas > 1;
	struct ring_key hashed = row.key;
	struct flow_work flow = {};
	uint32_t n;
	char *end;

	encoding_reserve(s->route->keys.encoding, &w->keys.decoded, &row.key, 1);
	keys_hashed(&s->route->keys, &w->keys.decoded, &hashed);        /* only valid keys were counted */
	ring_hash(s->route->ring, &hashed, 1, w->hash);
	route_hashes(s->route, w, &flow, 1);
	n = w->picker ? w->owners[0] : 1;
	row.owners = must_malloc(2 + n * (size_t)EMIT_JSON_NAME_MAX);
	end = json ? emit_json_names(row.owners, nodes, w->owner, n, list) : emit_names(row.owners, nodes, w->owner, n);
	row.owners_len = (size_t)(end - row.owners);
	return row;
}

static uint32_t rows(const struct stats *s)
{
	return s->top < s->keys.keys ? s->top : s->keys.keys;
}

/* A key that is not UTF-8 is escaped as for a terminal. */
static void print_json(FILE *out, const struct ring_key *key)
{
	char *shown = must_malloc(6 * key->len + 1);
	const char *text = (const char *)key->p;
	size_t len = key->len;

	if (!json_utf8(text, len)) {
		len = visible_text(text, len, "", shown);
		text = shown;
	}
	emit_json_string(out, text, len);
	free(shown);
}

void stats_keys_json(FILE *out, const struct stats *s)
{
	struct route_work *w = route_open(s->route);

	for (uint32_t i = 0; i < rows(s); i++) {
		struct row row = row_of(s, w, i, true);

		fprintf(out, "{\"key\":");
		print_json(out, &row.key);
		fprintf(out, ",\"count\":%llu,\"%s\":", (unsigned long long)row.count, s->route->replicas > 1 ? "nodes" : "node");
		fwrite(row.owners, 1, row.owners_len, out);
		fprintf(out, "}\n");
		free(row.owners);
	}
	route_close(w);
}

void stats_keys_table(FILE *out, const struct stats *s, int width)
{
	struct route_work *w = route_open(s->route);

	width = (width + 1) * (int)s->route->replicas - 1;
	fprintf(out, "\n%-*s %12s %8s  key\n", width, "node", "count", "share");
	for (uint32_t i = 0; i < rows(s); i++) {
		struct row row = row_of(s, w, i, false);

		fprintf(out, "%-*.*s %12llu %7.3f%%  ", width, (int)row.owners_len, row.owners, (unsigned long long)row.count,
			100 * (double)row.count / (double)s->records);
		fwrite(row.key.p, 1, row.key.len, out);
		putc('\n', out);
		free(row.owners);
	}
	if (s->keys.missed)
		fprintf(out, "\nEach count may be up to %llu too low: there were too many distinct keys to count exactly.\n",
			(unsigned long long)s->keys.missed);
	route_close(w);
}
