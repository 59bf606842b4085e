/*
 * like_twemproxy: reads a pool's servers from a whole nutcracker.yml, or from bare HOST:PORT:WEIGHT [NAME] lines.
 *
 * Only the YAML that twemproxy uses is parsed: a map of maps, with one value per line and one list of strings.
 */
#include "lib/hashring/like.h"

#include <stdlib.h>
#include <string.h>

#include "lib/base/err.h"
#include "lib/core/ring/hash.h"

struct line {
	const char *p;                  /* without the comment and the surrounding white space */
	size_t len, indent, number;
};

struct cursor {
	const char *at, *end;
	size_t number;
};

/* Reads the next line that is not blank.  Returns false at the end. */
static bool next_line(struct cursor *c, struct line *l)
{
	while (c->at < c->end) {
		const char *begin = c->at, *stop = memchr(begin, '\n', (size_t)(c->end - begin)), *p = begin;

		stop = stop ? stop : c->end;
		c->at = stop + (stop < c->end);
		c->number++;
		while (p < stop && strchr(" \t\r", *p) && *p)
			p++;
		*l = (struct line){ .p = p, .indent = (size_t)(p - begin), .number = c->number };
		while (p < stop && (*p != '#' || (p > l->p && p[-1] != ' ')))
			p++;
		while (p > l->p && strchr(" \t\r", p[-1]) && p[-1])
			p--;
		l->len = (size_t)(p - l->p);
		if (l->len && !wire_text_is((struct wire_text){ l->p, l->len }, "---"))
			return true;
	}
	return false;
}

/* Splits a line of the form KEY: VALUE. Returns false for any other line. */
static bool take_pair(const struct line *l, struct wire_text *key, struct wire_text *value)
{
	const char *colon = memchr(l->p, ':', l->len), *end = l->p + l->len;

	if (!colon || (colon + 1 < end && colon[1] != ' '))
		return false;
	*key = (struct wire_text){ l->p, (size_t)(colon - l->p) };
	for (colon++; colon < end && *colon == ' '; colon++)
		;
	*value = (struct wire_text){ colon, (size_t)(end - colon) };
	if (value->len >= 2 && (*colon == '"' || *colon == '\'') && end[-1] == *colon)
		*value = (struct wire_text){ colon + 1, value->len - 2 };
	return true;
}

/* If a key has a hash tag, only the tag is hashed. */
static struct ring_key tagged(const struct ring_settings *set, struct ring_key key, uint8_t room[16])
{
	(void)room;
	return like_tag(key, set->tag[0], set->tag[1]);
}

static int take_hash(struct like *like, const struct wire_text *value, struct nodes_fault *f)
{
	static const struct { const char *name; ring_key_hash *hash; } hashes[] = {
		{ "one_at_a_time", one_at_a_time }, { "md5", md5_word }, { "crc16", crc16_wide }, { "crc32", crc32_part },
		{ "crc32a", crc32_key }, { "fnv1_64", fnv1_64_low }, { "fnv1a_64", fnv1a_64_low }, { "fnv1_32", fnv1_32 },
		{ "fnv1a_32", fnv1a_32 }, { "hsieh", hsieh }, { "murmur", murmur2 }, { "jenkins", jenkins },
	};

	for (size_t i = 0; i < sizeof hashes / sizeof *hashes; i++) {
		if (!word_is(value, hashes[i].name))
			continue;
		like->set.key_hash = hashes[i].hash;
		return 0;
	}
	return nodes_fail(f, "hash '%.*s' is none of twemproxy's", (int)value->len, value->p);
}

static int take_setting(struct like *like, const struct wire_text *key, const struct wire_text *value,
			struct nodes_fault *f)
{
	if (word_among(key, "hash hash_tag distribution"))
		like_say(like, "%s%.*s %.*s", *like->said ? ", " : "", (int)key->len, key->p, (int)value->len, value->p);
	if (word_is(key, "hash"))
		return take_hash(like, value, f);
	if (word_is(key, "hash_tag")) {
		if (value->len != 2)
			return nodes_fail(f, "hash_tag '%.*s' is not two characters", (int)value->len, value->p);
		memcpy(like->set.tag, value->p, 2);
		like->set.part = tagged;
	} else if (word_is(key, "distribution")) {
		if (word_is(value, "random"))
			return nodes_fail(f, "distribution: random sends a key to any server: it has no owner");
		if (!word_among(value, "ketama modula"))
			return nodes_fail(f, "distribution '%.*s' is none of twemproxy's", (int)value->len, value->p);
		like->algo = ring_algo_find(word_is(value, "modula") ? "twemproxy-modula" : "twemproxy");
	} else if (word_is(key, "servers") && value->len) {
		return nodes_fail(f, "servers stand on lines of their own");
	} else if (!word_among(key, "listen timeout backlog client_connections tcpkeepalive reuseport redis redis_auth redis_db "
			       "preconnect auto_eject_hosts server_connections server_retry_timeout server_failure_limit servers")) {
		return nodes_fail(f, "'%.*s' is no setting of a pool", (int)key->len, key->p);
	}
	return 0;
}

/* Parses HOST:PORT:WEIGHT or PATH:WEIGHT, with an optional name. */
static int take_server(struct like *like, struct nodes *nodes, const struct line *l, struct nodes_fault *f)
{
	const char *space = memrchr(l->p, ' ', l->len);
	struct wire_text server = { l->p, space ? (size_t)(space - l->p) : l->len };
	const char *colon = memrchr(server.p, ':', server.len), *port;
	int64_t weight;
	bool placed;

	if (!colon)
		return nodes_fail(f, "'%.*s' is no HOST:PORT:WEIGHT and name", (int)l->len, l->p);
	weight = word_number(&(struct wire_text){ colon + 1, server.len - (size_t)(colon + 1 - server.p) },
			     RING_WEIGHT_MAX);
	port = memrchr(server.p, ':', (size_t)(colon - server.p));
	placed = *server.p == '/' ||
		 (port && word_number(&(struct wire_text){ port + 1, (size_t)(colon - port - 1) }, 65535) >= 0);
	if (weight <= 0 || !placed)
		return nodes_fail(f, "'%.*s' is no HOST:PORT:WEIGHT with a weight from 1 on", (int)server.len, server.p);
	MUST_RESERVE(like->named, like->named_room, nodes->n + 1);
	like->named[nodes->n] = space != NULL;
	like->set.named = like->named;
	if (space)
		return nodes_add(nodes, space + 1, (size_t)(l->p + l->len - space - 1), (uint64_t)weight, NULL, 0, f);
	return nodes_add(nodes, server.p, (size_t)(colon - server.p), (uint64_t)weight, NULL, 0, f);
}

/* Reads a pool from its first line on, or bare server lines. */
static int take_pool(struct like *like, struct nodes *nodes, struct cursor c, struct nodes_fault *f)
{
	struct wire_text key, value;
	struct line l;

	while (next_line(&c, &l)) {
		f->line = l.number;
		if (l.len > 2 && *l.p == '-' && l.p[1] == ' ') {
			do {
				l.p++;
				l.len--;
			} while (l.len && *l.p == ' ');
		} else if (take_pair(&l, &key, &value)) {
			if (!l.indent)
				break;
			if (take_setting(like, &key, &value, f))
				return -1;
			continue;
		}
		if (l.len >= 2 && strchr("\"'", *l.p) && l.p[l.len - 1] == *l.p) {
			l.p++;
			l.len -= 2;
		}
		if (take_server(like, nodes, &l, f))
			return -1;
	}
	return 0;
}

int like_twemproxy(struct like *like, struct nodes *nodes, const char *text, size_t len, struct nodes_fault *f)
{
	struct cursor c = { text, text + len, 0 }, from = c;
	struct like_sections pools = { 0 };
	struct wire_text name = { "", 0 }, value;
	struct line l;
	bool bare = false;

	while (next_line(&c, &l)) {
		struct wire_text key;

		if (l.indent || *l.p == '-' || !take_pair(&l, &key, &value)) {
			bare |= !pools.n;
			continue;
		}
		if (like->section && !word_is(&key, like->section))
			continue;
		like_section(&pools, &key);
		name = key;
		from = c;
	}
	if ((!bare || like->section) && like_sections_end(&pools, like, "pool", "", f))
		return -1;
	if (pools.n)
		like_say(like, "pool %.*s", (int)name.len, name.p);
	return take_pool(like, nodes, from, f);
}
