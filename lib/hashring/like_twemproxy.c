/*
 * like_twemproxy: reads a pool's servers and settings from nutcracker.yml, or the servers from a list of
 * HOST:PORT:WEIGHT [NAME] lines.
 */
#include "lib/hashring/like.h"

#include <string.h>

#include "lib/base/err.h"
#include "lib/core/ring/hash.h"
#include "lib/hashring/yaml_tree.h"

enum { FILE_BYTES_MAX = 4 << 20, SERVERS_MAX = 100000 };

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
	return nodes_fail(f, "unknown hash '%.100s': twemproxy has one_at_a_time, md5, crc16, crc32, crc32a, fnv1_64, "
			  "fnv1a_64, fnv1_32, fnv1a_32, hsieh, murmur and jenkins", value->p);
}

static int take_tag(struct like *like, const struct wire_text *value, struct nodes_fault *f)
{
	if (value->len != 2)
		return nodes_fail(f, "hash_tag '%.100s' must be two characters, such as \"{}\"", value->p);
	memcpy(like->set.tag, value->p, 2);
	like->set.part = tagged;
	return 0;
}

static int take_distribution(struct like *like, const struct wire_text *value, struct nodes_fault *f)
{
	if (word_is(value, "random"))
		return nodes_fail(f, "distribution 'random' sends each request to a random server, so keys have no owner");
	if (!word_among(value, "ketama modula"))
		return nodes_fail(f, "unknown distribution '%.100s': twemproxy has ketama, modula and random", value->p);
	like->algo = ring_algo_find(word_is(value, "modula") ? "twemproxy-modula" : "twemproxy");
	return 0;
}

/* Parses HOST:PORT:WEIGHT or PATH:WEIGHT, with an optional name.  The text must outlive the nodes. */
static int take_server(struct like *like, struct nodes *nodes, struct wire_text line, struct nodes_fault *f)
{
	const char *space = memrchr(line.p, ' ', line.len), *end = space ? space : line.p + line.len;
	const char *colon = memrchr(line.p, ':', (size_t)(end - line.p));
	const char *port = colon ? memrchr(line.p, ':', (size_t)(colon - line.p)) : NULL;
	bool has_port = port && word_number(&(struct wire_text){ port + 1, (size_t)(colon - port - 1) }, 65535) >= 0;
	int shown = line.len < 200 ? (int)line.len : 200;
	int64_t weight;

	if (!colon || (*line.p != '/' && !has_port))
		return nodes_fail(f, "invalid server '%.*s': write HOST:PORT:WEIGHT or /PATH:WEIGHT, then an optional name",
				  shown, line.p);
	weight = word_number(&(struct wire_text){ colon + 1, (size_t)(end - colon - 1) }, RING_WEIGHT_MAX);
	if (weight <= 0)
		return nodes_fail(f, "invalid server '%.*s': the weight must be a whole number from 1 to %d", shown, line.p,
				  RING_WEIGHT_MAX);
	MUST_RESERVE(like->named, like->named_room, nodes->n + 1);
	like->named[nodes->n] = space != NULL;
	like->set.named = like->named;
	if (space)
		return nodes_add(nodes, space + 1, (size_t)(line.p + line.len - space - 1), (uint64_t)weight, NULL, 0, f);
	return nodes_add(nodes, line.p, (size_t)(colon - line.p), (uint64_t)weight, NULL, 0, f);
}

static int take_servers(struct like *like, struct nodes *nodes, const struct yaml_value *servers, struct nodes_fault *f)
{
	if (servers->kind != YAML_SEQUENCE && servers->len)
		return nodes_fail(f, "servers must be a list: write one '- HOST:PORT:WEIGHT' per line");
	YAML_EACH_ITEM(server, servers) {
		struct wire_text text = yaml_text(server);

		f->line = server->line;
		if (nodes->n == SERVERS_MAX)
			return nodes_fail(f, "the pool has more than %d servers", SERVERS_MAX);
		text.p = nodes_keep(nodes, text.p, text.len);
		if (take_server(like, nodes, text, f))
			return -1;
	}
	return 0;
}

/* Without quotes, YAML reads the hash tags {} and [] as empty collections. */
static struct wire_text setting_text(const struct yaml_value *value)
{
	if (value->kind == YAML_SCALAR || value->len)
		return yaml_text(value);
	return (struct wire_text){ value->kind == YAML_MAPPING ? "{}" : "[]", 2 };
}

static int take_setting(struct like *like, struct nodes *nodes, const struct yaml_value *key, struct nodes_fault *f)
{
	struct wire_text name = yaml_text(key), value = setting_text(yaml_after(key));

	f->line = key->line;
	if (word_among(&name, "hash hash_tag distribution"))
		like_say(like, "%s%s %.100s", *like->said ? ", " : "", name.p, value.p);
	if (word_is(&name, "hash"))
		return take_hash(like, &value, f);
	if (word_is(&name, "hash_tag"))
		return take_tag(like, &value, f);
	if (word_is(&name, "distribution"))
		return take_distribution(like, &value, f);
	if (word_is(&name, "servers"))
		return take_servers(like, nodes, yaml_after(key), f);
	if (word_is(&name, "<<"))
		return nodes_fail(f, "twemproxy does not support merge keys (<<): write the settings in the pool");
	if (!word_among(&name, "listen timeout backlog client_connections tcpkeepalive reuseport redis redis_auth redis_db "
			"preconnect auto_eject_hosts server_connections server_retry_timeout server_failure_limit"))
		like_warn(like, key->line, "'%.100s' is not a setting of twemproxy and is ignored: check its spelling", name.p);
	return 0;
}

static int take_pool(struct like *like, struct nodes *nodes, const struct yaml_value *pool, struct nodes_fault *f)
{
	f->line = pool->line;
	if (pool->kind != YAML_MAPPING)
		return take_servers(like, nodes, pool, f);
	YAML_EACH_KEY(key, pool)
		if (take_setting(like, nodes, key, f))
			return -1;
	return 0;
}

/* The documents map the names of pools to their settings.  A lone pool may lack its name. */
static int take_documents(struct like *like, struct nodes *nodes, const struct yaml_value *documents, struct nodes_fault *f)
{
	const struct yaml_value *chosen = NULL;
	struct like_sections pools = { 0 };

	YAML_EACH_ITEM(document, documents) {
		if (document->kind != YAML_MAPPING)
			continue;
		if (!like->section && yaml_is(yaml_find(document, "servers", yaml_equals), YAML_SEQUENCE))
			return take_pool(like, nodes, document, f);
		YAML_EACH_KEY(key, document) {
			struct wire_text name = yaml_text(key);

			if (like->section && !word_is(&name, like->section))
				continue;
			like_section(&pools, &name);
			chosen = key;
		}
	}
	if (like_sections_end(&pools, like, "pool", "", f) || !chosen)
		return -1;
	like_say(like, "pool %s", chosen->text);
	return take_pool(like, nodes, yaml_after(chosen), f);
}

/* Removes the dash and the quotes of a line that was copied from a pool. */
static struct wire_text bare(struct wire_text line)
{
	if (line.len > 2 && line.p[0] == '-' && line.p[1] == ' ') {
		do {
			line.p++;
			line.len--;
		} while (*line.p == ' ');
	}
	if (line.len >= 2 && (*line.p == '"' || *line.p == '\'') && line.p[line.len - 1] == *line.p)
		return (struct wire_text){ line.p + 1, line.len - 2 };
	return line;
}

static bool next_line(struct yaml_line *line)
{
	while (yaml_next_line(line))
		if (!word_is(&line->text, "---"))
			return true;
	return false;
}

int like_twemproxy(struct like *like, struct nodes *nodes, const char *text, size_t len, struct nodes_fault *f)
{
	struct yaml_line line = { .next = text, .end = text + len };
	struct yaml_tree tree;
	int rc;

	if (next_line(&line) && !like->section && *line.text.p != '{' && !yaml_starts_mapping(line.text)) {
		do {
			f->line = line.number;
			rc = take_server(like, nodes, bare(line.text), f);
		} while (!rc && next_line(&line));
		return rc;
	}
	if (len > FILE_BYTES_MAX)
		return nodes_fail(f, "the YAML is larger than %d MiB: remove the pools that are not needed", FILE_BYTES_MAX >> 20);
	rc = yaml_tree_parse(&tree, text, len, f) ? -1 : take_documents(like, nodes, tree.root, f);
	yaml_tree_release(&tree);
	return rc;
}
