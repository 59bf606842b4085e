/* mistake: see mistake.h */
#include "cmd/hashring/nodes/mistake.h"

#include <ctype.h>
#include <fnmatch.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "lib/base/buf.h"
#include "lib/base/err.h"
#include "lib/base/path.h"
#include "cmd/hashring/nodes/server.h"

#define DIGITS "0123456789"

struct pattern {
	const char *glob;
	const char *advice;
};

static const char heading[] = "looks like a heading; remove the line or start it with #";
static const char markup[] = "looks like markup or a comment; remove the line or start it with #";
static const char quotes[] = "contains a quote; remove the quotes";
static const char setting[] = "looks like a setting; list only the nodes, one per line";
static const char variable[] = "looks like a variable that was not expanded; write its value";
static const char range[] = "looks like a range, which hashring does not expand; list each node";

/* True if the name has a byte that one of the patterns needs.  Nearly all names have none, and there may be millions. */
static bool is_unusual(struct wire_text name)
{
	bool word = false;

	for (size_t i = 0; i < name.len; i++) {
		unsigned char c = (unsigned char)name.p[i];

		if ((c >= '0' && c <= '9') || ((c | 0x20) >= 'a' && (c | 0x20) <= 'z'))
			word = true;
		else if (c != '-' && c != '_' && c != '.' && c != ':')
			return true;
		else if (c == '.' && i && name.p[i - 1] == '.')
			return true;
	}
	return !word || name.p[name.len - 1] == ':';
}

/* Returns the advice of the first pattern that matches.  A pattern without advice marks a legitimate form. */
static const char *match(struct wire_text name, const struct pattern *pattern)
{
	char text[RING_NAME_BYTES_MAX + 1];

	snprintf(text, sizeof text, "%.*s", (int)name.len, name.p);
	while (pattern->glob && fnmatch(pattern->glob, text, FNM_CASEFOLD))
		pattern++;
	return pattern->advice;
}

static const char *mistake_anywhere(struct wire_text name)
{
	static const struct pattern patterns[] = {
		{ "[\"']*", quotes }, { "*[\"']", quotes },
		{ "$[a-z_(]*", variable }, { "*${*", variable }, { "*{{*", variable },
		{ "*?;*", "contains a semicolon, which separates nothing here; use commas in a list and lines in a file" },
		{ "*|*", "contains '|', which separates nothing here; use commas in a list and lines in a file" },
		{ "*\\[*::*]*", nullptr }, { "*\\[*:*:*:*]*", nullptr },   /* IPv6 addresses */
		{ "*{*..*}*", range },
		{ "?*\\[*[0-9][-:][0-9]*]*", range }, { "?*\\[?[-:]?]*", range },
		{ "[0-9]*..[0-9]*", range },
		{ "*\xe2\x80*", "contains a typographic dash, quote or invisible character; type the name again" },
		{ "*\xef\xbf\xbd*", "contains U+FFFD, which replaces bytes that were not text; type the name again" },
		{},
	};

	return match(name, patterns);
}

static bool is_column_heading(struct wire_text name)
{
	static const char *const headings[] = {
		"name", "node", "nodes", "host", "hosts", "hostname", "server", "servers", "address", "ip",
		"node_name", "host_name", "server_name", "ip_address", "host:port", "endpoint", "instance",
	};

	for (size_t i = 0; i < sizeof headings / sizeof *headings; i++)
		if (name.len == strlen(headings[i]) && !strncasecmp(name.p, headings[i], name.len))
			return true;
	return false;
}

static bool has_weight(struct wire_text name)
{
	const char *equals = memrchr(name.p, '=', name.len);

	if (memchr(name.p, '?', name.len))      /* the query of a URL */
		return false;
	return equals && equals > name.p && server_number(equals + 1, name.len - (size_t)(equals + 1 - name.p)) != UINT64_MAX;
}

static bool is_punctuation(struct wire_text name)
{
	for (size_t i = 0; i < name.len; i++)
		if (!ispunct((unsigned char)name.p[i]) || name.p[i] == ':')
			return false;
	return true;
}

const char *mistake_in_file(struct wire_text name, bool first)
{
	static const struct pattern patterns[] = {
		{ "*::", nullptr }, { "\\[*:*:*]", nullptr },      /* IPv6 addresses */
		{ "\\[*]", heading }, { "*:", heading },
		{ "```*", markup }, { "~~~*", markup }, { "---*", markup }, { "===*", markup },
		{ "|*|", markup }, { "<*>", markup }, { "//*", markup }, { "/\\**", markup },
		{ "\\*\\**", markup }, { ";*", markup },
		{ "`*", quotes },
		{ "ansible_*=*", setting }, { "*=[[(\"']*", setting },
		{},
	};
	const char *advice;

	if (first && is_column_heading(name))
		return heading;
	if (!is_unusual(name))
		return nullptr;
	if (is_punctuation(name))
		return markup;
	if (has_weight(name))
		return "looks like NAME=WEIGHT; in a file, write NAME WEIGHT";
	advice = match(name, patterns);
	return advice ? advice : mistake_anywhere(name);
}

const char *mistake_in_list(struct wire_text name)
{
	if (!is_unusual(name))
		return nullptr;
	for (const char *pair = "[]{}()"; *pair; pair += 2) {
		const char *open = memchr(name.p, pair[0], name.len);

		if (open && !memchr(name.p, pair[1], name.len))
			return open == name.p ? "starts with a bracket; write the list as a,b,c" : range;
	}
	return mistake_anywhere(name);
}

/* True for N-M with N < M. */
static bool is_number_range(const char *word)
{
	const char *dash = strchr(word, '-');
	const uint64_t last = dash ? server_number(dash + 1, strlen(dash + 1)) : UINT64_MAX;

	return last != UINT64_MAX && server_number(word, (size_t)(dash - word)) < last;
}

/* True for a file that exists, and for the usual names of a file or of standard input. */
static bool is_file_name(const char *word)
{
	static const char *const usual[] = {
		"-", "/dev/stdin", "*.txt", "*.list", "*.conf", "*.cfg", "*.csv", "*.json", "*.yaml", "*.yml", "*.state", "*.old", "*.new",
	};
	struct stat st;

	if (!stat(word, &st) && (S_ISREG(st.st_mode) || S_ISFIFO(st.st_mode)))
		return true;
	for (size_t i = 0; i < sizeof usual / sizeof *usual; i++)
		if (!fnmatch(usual[i], word, 0))
			return true;
	return false;
}

void mistake_single_node(const char *option, const char *list)
{
	uint64_t count = server_number(list, strlen(list));
	if (count > 1 && count != UINT64_MAX)
		warn("%s %s is one node named '%s', not %s nodes; list the names, such as a,b,c or \"$(seq -s, 0 %llu)\"", option,
		     list, list, list, (unsigned long long)count - 1);
	else if (is_number_range(list))
		warn("%s: '%s' is used as a node's name, but %s", option, list, range);
}

/* Skips the @ with which curl names a file. */
static const char *without_at_sign(const char *word)
{
	return word + (*word == '@');
}

void mistake_file_as_list(const char *list)
{
	struct buf word = {};

	if (strchr(list, ',') || !is_file_name(without_at_sign(list)))
		return;
	buf_put_shell_word(&word, without_at_sign(list));
	warn("--nodes %s is one node named '%s'; to read the nodes from that file, use -f%.*s", list, list, (int)word.len, word.at);
	buf_release(&word);
}

void mistake_missing_file(const char *which, const char *list, bool other_is_file)
{
	const char *remedy = "correct the file's name";
	struct buf weighted = {}, word = {};

	if (strpbrk(list, ",=") || !(other_is_file || is_file_name(without_at_sign(list))))
		return;
	if (*list == '@')
		remedy = "to read a file, omit the @";
	else if (!strcmp(list, "-"))
		remedy = "to read the output of a command, use <(COMMAND)";
	buf_printf(&weighted, "%s=1", list);
	buf_putc(&weighted, '\0');
	buf_put_shell_word(&word, weighted.at);
	warn("%s '%s' is not an existing file, so it is used as a node's name; %s, or write%.*s if it is a node", which, list,
	     remedy, (int)word.len, word.at);
	buf_release(&weighted);
	buf_release(&word);
}

/* True if the two words have digits, and differ in nothing else. */
static bool are_numbered_alike(const char *a, const char *b)
{
	if (!strpbrk(a, DIGITS) || !strcmp(a, b))
		return false;
	while (*a && *b) {
		size_t digits_a = strspn(a, DIGITS), digits_b = strspn(b, DIGITS);

		if (digits_a && digits_b) {
			a += digits_a;
			b += digits_b;
		} else if (*a++ != *b++) {
			return false;
		}
	}
	return !*a && !*b;
}

void mistake_spaced_list(const char *list, const char *key)
{
	const uint64_t count = server_number(list, strlen(list));

	if (count > 1 && count != UINT64_MAX)   /* mistake_single_node has the better remedy */
		return;
	if (!strchr(list, ',') && are_numbered_alike(list, key))
		warn("'%s' is used as a key, not as a node; separate nodes by commas without spaces", key);
}

void mistake_file_as_key(const char *key)
{
	struct buf word = {};
	struct stat st;

	if (stat(key, &st) || !S_ISREG(st.st_mode))
		return;
	buf_put_shell_word(&word, key);
	warn("'%s' is used as a key; to read the keys from that file, use <%.*s", key, (int)word.len - 1, word.at + 1);
	buf_release(&word);
}

void mistake_suggest_like(const struct ring_algo *algo, const char *path, struct nodes_fault *f)
{
	static const struct pattern configurations[] = {
		{ "*nginx*", "nginx" }, { "*haproxy*", "haproxy" }, { "*nutcracker*", "twemproxy" }, { "*twemproxy*", "twemproxy" },
		{ "*nodes.conf", "redis" }, { "*.conf", "PROGRAM" }, { "*.cfg", "PROGRAM" }, { "*.yml", "PROGRAM" },
		{ "*.yaml", "PROGRAM" }, {},
	};
	const char *program = match(wire_text_of(path_name(path)), configurations);
	size_t len = strlen(f->why);

	if (algo && (ring_algo_traits(algo) & (RING_SECTIONED | RING_TOKENED) || !strcmp(ring_algo_name(algo), "redis")))
		program = ring_algo_name(algo);
	else if (!program && f->configuration)
		program = "PROGRAM";
	if (program && !f->too_many && !strstr(f->why, "--like"))
		snprintf(f->why + len, sizeof f->why - len, "; to read a program's own configuration, use --like %s", program);
}

/* True if the text has the name, and then the separator after any white space. */
static bool has_setting(struct wire_text text, const char *name, char separator)
{
	const char *at = text.p, *end = text.p + text.len;

	while ((at = memmem(at, (size_t)(end - at), name, strlen(name)))) {
		at += strlen(name);
		while (at < end && isspace((unsigned char)*at))
			at++;
		if (at < end && *at == separator)
			return true;
	}
	return false;
}

/* mcrouter allows comments and macros in its JSON, so its files are recognized by their settings and not parsed. */
void mistake_unread_configuration(struct nodes *nodes, struct wire_text text, struct nodes_fault *f)
{
	static const char mcrouter[] = "hashring does not read mcrouter's JSON configuration; it needs the list of one pool's "
				       "servers, one per line and in order, as from: jq -r '.pools.NAME.servers[]'";
	static const char carbon[] = "hashring does not read carbon.conf; pass the value of DESTINATIONS to --nodes";
	static const struct { const char *layout, *name; char separator; const char *error; } signs[] = {
		{ "mcrouter", "\"pools\"", ':', mcrouter }, { "mcrouter", "\"servers\"", ':', mcrouter },
		{ "mcrouter", "\"route\"", ':', mcrouter }, { "mcrouter", "\"routes\"", ':', mcrouter },
		{ "carbon_ch", "DESTINATIONS", '=', carbon }, { "fnv1a_ch", "DESTINATIONS", '=', carbon },
	};

	if (!nodes->algo || f->too_many || !text.len)
		return;
	for (size_t i = 0; i < sizeof signs / sizeof *signs; i++) {
		if (!strcmp(signs[i].layout, ring_algo_name(nodes->algo)) && has_setting(text, signs[i].name, signs[i].separator)) {
			nodes->doubts = 0;
			f->line = 0;
			nodes_fail(f, "%s", signs[i].error);
			return;
		}
	}
}

const char *mistake_in_algorithm(const char *name)
{
	static const char rendezvous[] = "rendezvous hashing is 'hrw' here; 'rendezvous-hash' is pymemcache's RendezvousHash";
	static const char memcached[] = "the layout depends on the client and its settings; see the table of clients in hashring-layouts(7)";
	static const char carbon[] = "use carbon's ROUTER_HASH_TYPE: 'carbon_ch' (its default) or 'fnv1a_ch'";
	static const char relay[] = "carbon-c-relay's jump_fnv1a_ch has no layout here, and its other types differ from carbon's; "
				    "see hashring-layouts(7)";
	static const char circle[] = "consistent hashing on a ring is 'ring', the default";
	static const struct pattern terms[] = {
		{ "rendezvous", rendezvous }, { "rendezvous?hashing", rendezvous }, { "highest*", rendezvous },
		{ "hrw*", rendezvous },
		{ "consistent*", circle }, { "karger", circle },
		{ "memcache", memcached }, { "memcached", memcached }, { "pylibmc", memcached }, { "php*", memcached },
		{ "mod", memcached }, { "modul[ao]", memcached }, { "python-memcache*", memcached },
		{ "jump*fnv*", relay }, { "jump*ch", relay }, { "*c?relay*", relay },
		{ "sarama?*", memcached }, { "carbon*", carbon }, { "graphite*", carbon },
		{ "fnv*", "FNV-1a is 'fnv1a_ch' in Graphite, and 'sarama' in Go's Kafka client" },
		{ "django*", memcached }, { "flask*", memcached }, { "rails*", memcached }, { "laravel*", memcached },
		{ "symfony*", memcached }, { "spring*", memcached }, { "python*", memcached }, { "npm*", memcached },
		{ "cache::*", memcached }, { "libketama", memcached }, { "franz*", memcached }, { "kcat", memcached },
		{ "kafka?*", memcached }, { "pymemcache?*", memcached },
		{ "ketama?weighted", "libmemcached's weighted ketama is 'libmemcached'" },
		{ "murmur2*", "the murmur2 partitioner of Kafka's Java client is 'kafka'" },
		{ "crc32", "the CRC-32 partitioner of librdkafka is 'librdkafka'" },
		{ "confluent*", "Confluent's Java client is 'kafka', and its other clients are 'librdkafka'" },
		{ "envoy", "use 'envoy-ring' for RING_HASH or 'envoy-maglev' for MAGLEV" },
		{ "valkey*", "use 'redis'" }, { "redis?cluster", "use 'redis'" }, { "scylla*", "use 'cassandra'" },
		{ "nutcracker", "use 'twemproxy'" }, { "jump?*", "use 'jump'" }, { "anchor?*", "use 'anchor'" },
		{},
	};

	return match((struct wire_text){ name, strlen(name) }, terms);
}
