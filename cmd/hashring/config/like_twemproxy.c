/*
 * like_twemproxy: reads a pool's servers and settings from nutcracker.yml, or the servers from a list of
 * HOST:PORT:WEIGHT [NAME] lines.
 *
 * A template, or a file with a masked password, may not be valid YAML.  Such a file is read line by line, like a list.
 */
#include "cmd/hashring/config/like.h"

#include <string.h>

#include "lib/base/err.h"
#include "lib/core/ring/hash.h"
#include "cmd/hashring/config/yaml_tree.h"

enum { FILE_BYTES_MAX = 4 << 20, SERVERS_MAX = 100000 };

/* If a key has a hash tag, only the tag is hashed. */
static struct ring_key tagged(const struct ring_settings *set, struct ring_key key, uint8_t room[16])
{
	(void)room;
	return like_tag(key, set->tag[0], set->tag[1]);
}

static int parse_hash(struct like *like, const struct wire_text *value, struct nodes_fault *f)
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
	return nodes_fail(f, "unknown hash '%.*s': twemproxy has one_at_a_time, md5, crc16, crc32, crc32a, fnv1_64, "
			  "fnv1a_64, fnv1_32, fnv1a_32, hsieh, murmur and jenkins", WORD_ARG(*value));
}

static int parse_tag(struct like *like, const struct wire_text *value, struct nodes_fault *f)
{
	if (value->len != 2)
		return nodes_fail(f, "hash_tag '%.*s' must be two characters, such as \"{}\"", WORD_ARG(*value));
	memcpy(like->set.tag, value->p, 2);
	like->set.part = tagged;
	return 0;
}

static int parse_distribution(struct like *like, const struct wire_text *value, struct nodes_fault *f)
{
	if (word_is(value, "random"))
		return nodes_fail(f, "distribution 'random' sends each request to a random server, so keys have no owner");
	if (!word_among(value, "ketama modula"))
		return nodes_fail(f, "unknown distribution '%.*s': twemproxy has ketama, modula and random", WORD_ARG(*value));
	like->algo = ring_algo_find(word_is(value, "modula") ? "twemproxy-modula" : "twemproxy");
	return 0;
}

/* Parses HOST:PORT:WEIGHT or PATH:WEIGHT, with an optional name.  The text must outlive the nodes. */
static int parse_server(struct like *like, struct nodes *nodes, struct wire_text line, struct nodes_fault *f)
{
	const char *space = memrchr(line.p, ' ', line.len), *end = space ? space : line.p + line.len;
	const char *colon = memrchr(line.p, ':', (size_t)(end - line.p));
	const char *port = colon ? memrchr(line.p, ':', (size_t)(colon - line.p)) : nullptr;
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
	like->named[nodes->n] = space != nullptr;
	like->set.named = like->named;
	if (space)
		return nodes_add(nodes, space + 1, (size_t)(line.p + line.len - space - 1), (uint64_t)weight, nullptr, 0, f);
	return nodes_add(nodes, line.p, (size_t)(colon - line.p), (uint64_t)weight, nullptr, 0, f);
}

static int parse_servers(struct like *like, struct nodes *nodes, const struct yaml_value *servers,
			 struct nodes_fault *f)
{
	if (servers->kind != YAML_SEQUENCE && servers->len)
		return nodes_fail(f, "servers must be a list: write one '- HOST:PORT:WEIGHT' per line");
	YAML_EACH_ITEM(server, servers) {
		struct wire_text text = yaml_text(server);

		f->line = server->line;
		if (server->kind != YAML_SCALAR)
			return nodes_fail(f, "this server is not a string: write it as \"HOST:PORT:WEIGHT\", with the quotes");
		if (nodes->n == SERVERS_MAX)
			return nodes_fail(f, "the pool has more than %d servers", SERVERS_MAX);
		text.p = nodes_keep(nodes, text.p, text.len);
		if (parse_server(like, nodes, text, f))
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

static bool is_setting(const struct wire_text *name)
{
	return word_among(name, "hash hash_tag distribution servers listen timeout backlog client_connections tcpkeepalive "
			  "reuseport redis redis_auth redis_db preconnect auto_eject_hosts server_connections "
			  "server_retry_timeout server_failure_limit");
}

/* Ignores the settings that do not affect the owners. */
static int parse_value(struct like *like, const struct wire_text *name, const struct wire_text *value,
		       struct nodes_fault *f)
{
	if (!word_among(name, "hash hash_tag distribution"))
		return 0;
	like_summarize(like, "%s%.*s %.*s", *like->summary ? ", " : "", WORD_ARG(*name), WORD_ARG(*value));
	if (word_is(name, "hash"))
		return parse_hash(like, value, f);
	if (word_is(name, "hash_tag"))
		return parse_tag(like, value, f);
	return parse_distribution(like, value, f);
}

static int parse_setting(struct like *like, struct nodes *nodes, const struct yaml_value *key, struct nodes_fault *f)
{
	struct wire_text name = yaml_text(key), value = setting_text(yaml_after(key));

	f->line = key->line;
	if (word_is(&name, "servers"))
		return parse_servers(like, nodes, yaml_after(key), f);
	if (word_is(&name, "<<"))
		return nodes_fail(f, "twemproxy does not support merge keys (<<): write the settings in the pool");
	if (!is_setting(&name))
		like_warn(like, key->line, "'%.100s' is not a setting of twemproxy and is ignored: check its spelling", name.p);
	return parse_value(like, &name, &value, f);
}

static int parse_pool(struct like *like, struct nodes *nodes, const struct yaml_value *pool, struct nodes_fault *f)
{
	f->line = pool->line;
	if (pool->kind != YAML_MAPPING)
		return parse_servers(like, nodes, pool, f);
	YAML_EACH_KEY(key, pool)
		if (parse_setting(like, nodes, key, f))
			return -1;
	return 0;
}

/* The documents map the names of pools to their settings.  A lone pool may lack its name. */
static int parse_documents(struct like *like, struct nodes *nodes, const struct yaml_value *documents,
			   struct nodes_fault *f)
{
	const struct yaml_value *chosen = nullptr;
	struct like_sections pools = {};

	YAML_EACH_ITEM(document, documents) {
		if (document->kind != YAML_MAPPING)
			continue;
		if (!like->section && yaml_is(yaml_find(document, "servers", yaml_equals), YAML_SEQUENCE))
			return parse_pool(like, nodes, document, f);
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
	like_summarize(like, "pool %s", chosen->text);
	return parse_pool(like, nodes, yaml_after(chosen), f);
}

static struct wire_text unquoted(struct wire_text text)
{
	while (text.len && (*text.p == ' ' || *text.p == '\t'))
		text = word_from(&text, 1);
	if (text.len >= 2 && (*text.p == '"' || *text.p == '\'') && text.p[text.len - 1] == *text.p)
		return (struct wire_text){ text.p + 1, text.len - 2 };
	return text;
}

static bool next_line(struct yaml_line *line)
{
	while (yaml_next_line(line))
		if (!word_is(&line->text, "---"))
			return true;
	return false;
}

/* Splits a line KEY: VALUE.  Returns false for any other line. */
static bool split_pair(struct wire_text line, struct wire_text *key, struct wire_text *value)
{
	*key = word_before(&line, ':');
	*value = word_from(&line, key->len + 1);
	if (key->len == line.len || word_starts(&line, "- ") || (value->len && *value->p != ' ' && *value->p != '\t'))
		return false;
	*value = unquoted(*value);
	return true;
}

/* A pool starts with a key that is not indented. */
static bool starts_pool(const struct yaml_line *line, const char *text, struct wire_text *name)
{
	struct wire_text value;

	return (line->text.p == text || line->text.p[-1] == '\n') && split_pair(line->text, name, &value);
}

static int parse_line(struct like *like, struct nodes *nodes, struct wire_text line, struct nodes_fault *f)
{
	struct wire_text name, value;

	if (!split_pair(line, &name, &value))
		return parse_server(like, nodes, unquoted(word_starts(&line, "- ") ? word_from(&line, 2) : line), f);
	if (!is_setting(&name) || (word_is(&name, "servers") && value.len))
		return nodes_fail(f, "unexpected '%.*s': write one setting of twemproxy or one server per line", WORD_ARG(line));
	return parse_value(like, &name, &value, f);
}

/* `line` is the first line of the list. */
static int parse_list(struct like *like, struct nodes *nodes, struct yaml_line line, struct nodes_fault *f)
{
	do {
		f->line = line.number;
		if (parse_line(like, nodes, line.text, f))
			return -1;
	} while (next_line(&line));
	return 0;
}

/* Reads the lines of the selected pool, or all lines if the text names no pool. */
static int parse_lines(struct like *like, struct nodes *nodes, const char *text, size_t len, struct nodes_fault *f)
{
	struct yaml_line line = { .next = text, .end = text + len }, first = line;
	struct like_sections pools = {};
	struct wire_text name;

	while (next_line(&line)) {
		if (!starts_pool(&line, text, &name) || (like->section && !word_is(&name, like->section)))
			continue;
		like_section(&pools, &name);
		like_summarize(like, "pool %.*s", WORD_ARG(name));
		first = line;
	}
	if ((pools.n || like->section) && like_sections_end(&pools, like, "pool", "", f))
		return -1;
	for (line = first; next_line(&line) && !starts_pool(&line, text, &name); ) {
		f->line = line.number;
		if (parse_line(like, nodes, line.text, f))
			return -1;
	}
	return 0;
}

/*
 * YAML joins a line to the server before it if the line is indented further, and joins all servers if they lack dashes.
 * Returns true with the fault set if that happened.
 */
static bool has_joined_servers(const struct yaml_value *root, struct nodes_fault *f)
{
	for (const struct yaml_value *key = root; key + 1 < yaml_after(root); key++) {
		const struct yaml_value *servers = key + 1;

		if (!yaml_equals(key, "servers") || servers->kind == YAML_MAPPING)
			continue;
		for (const struct yaml_value *v = servers; v < yaml_after(servers); v++) {
			if (!v->plain || !strchr(v->text, ':') || (v != servers && strchr(v->text, ' ') == strrchr(v->text, ' ')))
				continue;
			f->line = v->line;
			nodes_fail(f, "invalid server '%.100s': each needs its own line '- HOST:PORT:WEIGHT [NAME]', with the same "
				   "indentation", v->text);
			return true;
		}
	}
	return false;
}

/* The fault has the syntax error, and keeps it if the lines do not make a pool either. */
static int parse_invalid_yaml(struct like *like, struct nodes *nodes, const char *text, size_t len,
			      struct nodes_fault *f)
{
	struct nodes_fault unused = {};

	if (parse_lines(like, nodes, text, len, &unused) || !nodes->n)
		return -1;
	like_warn(like, f->line, "%s; twemproxy would refuse this file, so check the summary of what hashring read", f->why);
	return 0;
}

int like_twemproxy(struct like *like, struct nodes *nodes, const char *text, size_t len, struct nodes_fault *f)
{
	struct yaml_line line = { .next = text, .end = text + len };
	struct yaml_tree tree;
	int rc;

	if (next_line(&line) && !like->section && *line.text.p != '{' && !yaml_starts_mapping(line.text))
		return word_has(&line.text, ":") ? parse_list(like, nodes, line, f) :
		       parse_lines(like, nodes, text, len, f);
	if (len > FILE_BYTES_MAX)
		return nodes_fail(f, "the YAML is larger than %d MiB: remove the pools that are not needed", FILE_BYTES_MAX >> 20);
	if (yaml_tree_parse(&tree, text, len, f))
		rc = tree.invalid ? parse_invalid_yaml(like, nodes, text, len, f) : -1;
	else if (has_joined_servers(tree.root, f))
		rc = parse_invalid_yaml(like, nodes, text, len, f);
	else
		rc = parse_documents(like, nodes, tree.root, f);
	yaml_tree_release(&tree);
	return rc;
}
