/* like_cassandra: reads the nodes' tokens from the output of `nodetool ring`, or from suffixes of their names. */
#include "cmd/hashring/config/like.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/err.h"
#include "lib/core/kit/digits.h"

static void add_token(struct like *like, int64_t token, uint32_t node)
{
	MUST_RESERVE(like->token, like->token_room, like->set.tokens + 1);
	like->set.token = like->token;
	like->token[like->set.tokens++] = (struct ring_token){ token, node };
}

/* Parses a signed 64-bit decimal number and advances *at past it.  Returns false if there is none. */
static bool read_token(const char **at, const char *end, int64_t *token)
{
	const bool negative = *at < end && **at == '-';
	uint64_t n;
	const char *after = digits_read(*at + negative, end, &n);

	if (!after || n > (uint64_t)INT64_MAX + negative)
		return false;
	*token = (int64_t)(negative ? UINT64_C(0) - n : n);
	*at = after;
	return true;
}

uint32_t like_tokens(struct like *like, struct nodes *nodes)
{
	uint32_t with = 0, live = 0, without = RING_NONE;

	if (like->set.tokens)
		return RING_NONE;
	for (uint32_t i = 0; i < nodes->n; i++) {
		struct ring_node *node = &nodes->at[i];
		const char *at = memrchr(node->name, '@', node->name_len), *p = at, *end = node->name + node->name_len;
		int64_t token;

		if (!node->weight)
			continue;
		live++;
		if (!at) {
			without = i;
			continue;
		}
		with++;
		do {
			p++;
			if (!read_token(&p, end, &token) || (p < end && *p != '+'))
				return i;
			add_token(like, token, i);
		} while (p < end);
		if (node->name_len > RING_NAME_BYTES_MAX)
			node->name_len = (uint16_t)(at - node->name);
		if (!node->name_len || node->name_len > RING_NAME_BYTES_MAX)
			return i;
	}
	return with && with < live ? without : RING_NONE;
}

/* The data centre that is being read from the output of `nodetool ring`. */
struct centre {
	struct wire_text name;
	struct wire_text last;          /* the greatest token, which is printed above the table */
	int64_t seen;                   /* the token of the latest line */
	unsigned n;                     /* its position, from 1 */
};

char like_zone_char(char c)
{
	if ((unsigned char)c <= ' ' || c == ',')
		return '_';
	return c;
}

static size_t put_zone(char *to, size_t room, const struct wire_text *centre, const char *rack, const char *end)
{
	size_t n = 0;

	for (size_t i = 0; i < centre->len && n < room - 1; i++)
		to[n++] = like_zone_char(centre->p[i]);
	to[n++] = '/';
	for (; rack < end && n < room; rack++)
		to[n++] = like_zone_char(*rack);
	return n;
}

/* Returns the end of the rack, which the status may follow without a space.  nullptr: there is no status. */
static const char *rack_end(const struct wire_text *status)
{
	static const char *const known[] = { "Up", "Down", "?" };
	const char *end = status->p + status->len;

	for (size_t i = 0; i < 3; i++)
		if (status->len >= strlen(known[i]) && !memcmp(end - strlen(known[i]), known[i], strlen(known[i])))
			return end - strlen(known[i]);
	return nullptr;
}

/* RandomPartitioner prints numbers of up to 127 bits, ByteOrderedPartitioner hex, and OrderPreservingPartitioner any text. */
static bool read_murmur3_token(const struct wire_text *word, int64_t *token)
{
	const char *p = word->p, *end = word->p + word->len;

	if (word->len > 1 && *p == '0')
		return false;
	return read_token(&p, end, token) && (p == end || !isalpha((unsigned char)*p));
}

/* Parses ADDRESS RACK STATUS STATE LOAD OWNS TOKEN; RACK is any words, LOAD one or two.  Returns 1 for other lines. */
static int parse_line(struct like *like, struct nodes *nodes, const struct wire_text *w, size_t n,
		      struct centre *centre, struct nodes_fault *f)
{
	const size_t load = n > 5 && word_among(&w[n - 3], "bytes KB MB GB TB KiB MiB GiB TiB") ? n - 4 : n - 3;
	const char *rack, *end;
	char zone[RING_NAME_BYTES_MAX];
	uint32_t node;
	int64_t token;

	if (n < 5 || load < 3 || !word_among(&w[load - 1], "Normal Leaving Joining Moving ?"))
		return 1;
	rack = w[1].p;
	end = rack_end(&w[load - 2]);
	if (!end || word_is(&w[n - 1], "-"))
		return 1;
	if (!read_murmur3_token(&w[n - 1], &token))
		return nodes_fail(f, "the token '%.*s' is not a signed 64-bit number without leading zeros, so the cluster has "
				  "another partitioner, such as RandomPartitioner or ByteOrderedPartitioner; "
				  "only Murmur3Partitioner is supported", WORD_ARG(w[n - 1]));
	centre->seen = token;
	if (word_is(&w[load - 1], "Joining"))
		return 0;
	while (end > rack && end[-1] == ' ')
		end--;
	node = nodes->n ? nodes_find(nodes, w->p, w->len) : RING_NONE;
	if (node == RING_NONE) {
		node = nodes->n;
		if (node == LIKE_SERVERS_MAX)
			return nodes_fail(f, "the ring has more than %d nodes", LIKE_SERVERS_MAX);
		if (nodes_add(nodes, w->p, w->len, 1, zone, put_zone(zone, sizeof zone, &centre->name, rack, end), f))
			return -1;
	}
	add_token(like, token, node);
	return 0;
}

/* Detects truncated output: a data centre's last line must have the token that is printed above its table. */
static int end_centre(const struct like *like, const struct centre *centre, struct nodes_fault *f)
{
	const char *p = centre->last.p;
	int64_t token;

	if (!centre->n || !read_token(&p, centre->last.p + centre->last.len, &token) || centre->seen == token ||
	    (like->set.tokens && like->token[like->set.tokens - 1].token == token))
		return 0;
	return nodes_fail(f, "data centre '%.*s' ends before its last token: the output of `nodetool ring` is truncated",
			  WORD_ARG(centre->name));
}

int like_cassandra(struct like *like, struct nodes *nodes, const char *text, size_t len, struct nodes_fault *f)
{
	struct wire_text w[LIKE_WORDS_MAX];
	struct centre centre = { .name = { "", 0 }, .last = { "", 0 } };

	if (!memmem(text, len, "Datacenter:", 11))
		return nodes_parse_file(nodes, text, len, f);
	f->line = 0;
	for (const char *at = text, *stop; at < text + len; at = stop + 1) {
		size_t n;
		int rc;

		stop = memchr(at, '\n', (size_t)(text + len - at));
		stop = stop ? stop : text + len;
		n = like_words(at, stop, '\0', w);
		f->line++;
		if (n > 1 && word_is(w, "Datacenter:")) {
			if (end_centre(like, &centre, f))
				return -1;
			centre = (struct centre){
				.name = { w[1].p, (size_t)(w[n - 1].p + w[n - 1].len - w[1].p) }, .last = { "", 0 }, .n = centre.n + 1,
			};
		} else if (n == 1 && *w->p != '=') {
			centre.last = *w;
		} else if (n > 1 && !word_among(w, "Address Warning: To Note:")) {
			rc = parse_line(like, nodes, w, n, &centre, f);
			if (rc > 0 && *w->p == '|')
				rc = nodes_fail(f, "this is the output of `nodetool status`, which has no tokens: use `nodetool ring`");
			if (rc > 0)
				rc = nodes_fail(f, "'%.*s' is not a line of `nodetool ring`: expected address, rack, status, state, "
						"load, ownership and token", (int)(stop - at < 60 ? stop - at : 60), at);
			if (rc)
				return rc;
		}
	}
	if (end_centre(like, &centre, f))
		return -1;
	like_summarize(like, "nodetool ring, %u data centre%s, %u tokens", centre.n, centre.n == 1 ? "" : "s",
		       like->set.tokens);
	return 0;
}
