/* like_haproxy_server: reads an HAProxy server's parameters, and computes the seed of its points. */
#include "cmd/hashring/config/haproxy/like_haproxy.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/err.h"
#include "lib/core/ring/hash.h"

enum { ID_STRIDE = 4096, TEMPLATE_MAX = 65535 };

/* The server parameters of HAProxy 3.4: first those without a value, then those with one. */
static const char flags[] =
	"agent-check allow-0rtt backup check check-reuse-pool check-send-proxy check-sni-auto check-ssl check-via-socks4 "
	"disabled enabled force-sslv3 force-tlsv10 force-tlsv11 force-tlsv12 force-tlsv13 no-agent-check no-backup no-check "
	"no-check-reuse-pool "
	"no-check-send-proxy no-check-sni-auto no-check-ssl no-renegotiate no-send-proxy no-send-proxy-v2 "
	"no-send-proxy-v2-ssl no-send-proxy-v2-ssl-cn no-sni-auto no-ssl no-ssl-reuse no-sslv3 no-tfo no-tls-tickets "
	"no-tlsv10 no-tlsv11 no-tlsv12 no-tlsv13 non-stick renegotiate send-proxy send-proxy-v2 send-proxy-v2-ssl "
	"send-proxy-v2-ssl-cn sni-auto ssl ssl-reuse stick strict-maxconn tfo tls-tickets";
static const char with_value[] =
	"addr agent-addr agent-inter agent-port agent-send alpn ca-file cc check-alpn check-pool-conn-name check-proto "
	"check-sni ciphers ciphersuites client-sigalgs cookie crl-file crt curves downinter error-limit fall fastinter "
	"guid hash-key healthcheck id idle-ping init-addr init-state inter interface ktls log-bufsize log-proto max-reuse "
	"maxconn maxqueue minconn namespace npn observe on-error on-marked-down on-marked-up pool-conn-name pool-low-conn "
	"pool-max-conn pool-purge-delay port proto proxy-v2-options quic-cc-algo redir resolve-net resolve-opts "
	"resolve-prefer resolvers rise set-proxy-v2-tlv-fmt shard sigalgs slowstart sni socks4 source ssl-max-ver "
	"ssl-min-ver tcp-md5sig tcp-ut track usesrc verify verifyhost weight ws";

static int parse_hash_key(struct haproxy_server *s, const struct wire_text *w, struct nodes_fault *f)
{
	static const char *const keys[] = { "id", "id32", "addr", "addr-port", "guid" };

	for (s->key = 0; s->key < 5; s->key++)
		if (word_is(w, keys[s->key]))
			return 0;
	return nodes_fail(f, "unknown hash-key '%.*s': expected id, id32, addr, addr-port or guid", WORD_ARG(*w));
}

/* Parses the value of `id` or `weight`. */
static int parse_number(uint32_t *to, const struct wire_text *name, const struct wire_text *value, int64_t most,
			struct nodes_fault *f)
{
	int64_t number = word_number(value, most);

	if (number < 0)
		return nodes_fail(f, "%.*s '%.*s' is not a whole number from 0 to %lld%s", WORD_ARG(*name), WORD_ARG(*value),
				  (long long)most, word_has(value, "$") ? ": replace the variable with its value" : "");
	*to = (uint32_t)number;
	return 0;
}

static void parse_flag(struct haproxy_server *s, const struct wire_text *name)
{
	if (word_among(name, "backup no-backup"))
		s->backup = word_is(name, "backup");
	if (word_among(name, "disabled enabled"))
		s->disabled = word_is(name, "disabled");
	if (word_among(name, "agent-check no-agent-check"))
		s->agent = word_is(name, "agent-check");
}

static int parse_value(struct haproxy_server *s, const struct wire_text *name, const struct wire_text *value,
		       struct nodes_fault *f)
{
	if (word_is(name, "id"))
		return parse_number(&s->id, name, value, INT32_MAX, f);
	if (word_is(name, "weight"))
		return parse_number(&s->weight, name, value, 256, f);
	if (word_is(name, "hash-key"))
		return parse_hash_key(s, value, f);
	if (word_is(name, "guid"))
		s->guid = *value;
	if (word_is(name, "track"))
		s->track = *value;
	s->cookie |= word_is(name, "cookie");
	s->resolvers |= word_is(name, "resolvers");
	return 0;
}

static int parse_parameters(struct like *like, struct haproxy_server *s, const struct wire_text *w, size_t n,
			    struct nodes_fault *f)
{
	bool after_unknown = false;     /* the next word may be the value of an unknown parameter */

	for (size_t i = 0; i < n; i++) {
		const struct wire_text name = word_before(&w[i], '(');
		const struct wire_text value = i + 1 < n ? w[i + 1] : (struct wire_text){ "", 0 };
		const bool may_be_value = after_unknown;

		after_unknown = false;
		if (word_among(&name, flags)) {
			parse_flag(s, &name);
		} else if (word_among(&name, with_value)) {
			if (parse_value(s, &name, &value, f))
				return -1;
			i++;
		} else if (!may_be_value) {
			if (like_unknown(like, "server parameter", &w[i], "weight hash-key backup disabled", f))
				return -1;
			after_unknown = true;
		}
	}
	return 0;
}

/* Computes the seed of a server's points. 0 means that the seed comes from the server's id. */
static int compute_seed(const struct haproxy_server *s, const struct wire_text *address, uint32_t *seed,
			struct nodes_fault *f)
{
	const char *colon = memrchr(address->p, ':', address->len);
	struct wire_text host = { address->p, colon ? (size_t)(colon - address->p) : address->len };
	struct wire_text port = { colon ? colon + 1 : "0", colon ? address->len - host.len - 1 : 1 };
	uint32_t word, key = 0;
	uint8_t place[16];
	size_t bytes;

	*seed = s->key == KEY_GUID && s->guid.len ? xxh32(s->guid.p, s->guid.len, 0) : 0;
	if ((s->key != KEY_ADDR && s->key != KEY_ADDR_PORT) || *host.p == '/' || (host.len > 4 && !memcmp(host.p, "unix", 4)))
		return 0;
	if (*host.p == '[' && host.len > 2)
		host = (struct wire_text){ host.p + 1, host.len - 2 };
	bytes = like_address(host.p, host.len, place);
	if (!bytes || word_number(&port, 65535) < 0)
		return nodes_fail(f, "'hash-key addr' hashes the server's IP address, and hashring does not resolve '%.*s': "
				  "replace it with IP:PORT", WORD_ARG(*address));
	if (s->key == KEY_ADDR_PORT)
		key = haproxy_mix((uint32_t)word_number(&port, 65535));
	memcpy(&word, place, sizeof word);
	*seed = bytes == sizeof place ? xxh32(place, bytes, key) : haproxy_mix(key + word);
	return 0;
}

static int add_server(struct haproxy_servers *all, const struct wire_text *name, const struct haproxy_server *s,
		      uint32_t seed, struct nodes_fault *f)
{
	const bool out = s->disabled || s->backup;
	const uint32_t at = all->nodes->n;

	MUST_RESERVE(all->id, all->id_room, at + 1);
	MUST_RESERVE(all->like->seed, all->seed_room, at + 1);
	all->id[at] = (struct haproxy_id){ s->id, s->key == KEY_ID32 };
	all->like->seed[at] = seed;
	all->like->out += out;
	return nodes_add(all->nodes, name->p, name->len, out ? 0 : s->weight, nullptr, 0, f);
}

/* Parses a template's FIRST-LAST or NUMBER.  Returns the number of servers, or 0 if the word is invalid. */
static uint32_t template_range(const struct wire_text *w, uint32_t *first)
{
	const struct wire_text from = word_before(w, '-'), to = from.len < w->len ? word_from(w, from.len + 1) : *w;
	const int64_t low = from.len < w->len ? word_number(&from, TEMPLATE_MAX) : 1, high = word_number(&to, TEMPLATE_MAX);

	*first = (uint32_t)low;
	return low < 0 || high < low ? 0 : (uint32_t)(high - low + 1);
}

uint32_t haproxy_count_servers(const struct haproxy_line *l)
{
	uint32_t first, count;

	if (!word_is(l->word, "server-template"))
		return word_is(l->word, "server");
	count = l->n > 2 ? template_range(&l->word[2], &first) : 0;
	return count ? count : 1;
}

/* server-template PREFIX RANGE ADDRESS */
static int add_template(struct haproxy_servers *all, const struct wire_text *w, struct haproxy_server *s, uint32_t seed,
			struct nodes_fault *f)
{
	uint32_t first;
	const uint32_t count = template_range(&w[2], &first);

	if (!count)
		return nodes_fail(f, "'%.*s' is not a number of servers or a range such as 1-8, up to %d", WORD_ARG(w[2]),
				  TEMPLATE_MAX);
	if (s->resolvers)
		like_warn(all->like, f->line, "'server-template' takes its servers from DNS, and hashring assumes that all %u "
			  "are up: if `show servers state` differs, list the servers in a copy of the file", count);
	for (uint32_t i = first; i < first + count; i++) {
		char name[RING_NAME_BYTES_MAX + 1];
		int len = snprintf(name, sizeof name, "%.*s%u", (int)(w[1].len < 200 ? w[1].len : 200), w[1].p, i);
		struct wire_text kept = { nodes_keep(all->nodes, name, (size_t)len), (size_t)len };

		if (add_server(all, &kept, s, seed, f))
			return -1;
		s->id = 0;      /* an explicit id applies only to the first server */
	}
	return 0;
}

static bool has_word(const struct haproxy_line *l, const char *word)
{
	for (size_t i = 1; i < l->n; i++)
		if (word_is(&l->word[i], word))
			return true;
	return false;
}

static void add_number(struct haproxy_servers *all, struct numbering *set, uint64_t number)
{
	if (numbering_add(set, &all->memory, number) == INDEX_NONE)
		die_of_memory(sizeof *set->keys * set->room);
}

void haproxy_find_disabled(struct haproxy_servers *all, const struct haproxy_file *file)
{
	struct haproxy_line l;

	for (uint32_t i = 0; i < file->sections; i++) {
		for (haproxy_lines(&l, file, &file->section[i]); haproxy_next(&l); ) {
			const bool disabled = has_word(&l, "disabled");

			if ((!disabled && !has_word(&l, "track")) || !word_among(l.word, "server server-template default-server"))
				continue;
			all->disabled |= disabled;
			if (word_is(l.word, "server") && all->suspects.count < LIKE_SERVERS_MAX)
				add_number(all, &all->suspects, xxh64(l.word[1].p, l.word[1].len, 0));
			else
				all->all_suspect = true;
		}
	}
}

/* `target` is [BACKEND/]SERVER. */
static bool may_be_disabled(const struct haproxy_servers *all, const struct wire_text *target)
{
	const struct wire_text backend = word_before(target, '/');
	const struct wire_text name = backend.len < target->len ? word_from(target, backend.len + 1) : *target;

	return all->disabled && (all->all_suspect || numbering_find(&all->suspects, xxh64(name.p, name.len, 0)) != INDEX_NONE);
}

static int parse_defaults(struct haproxy_servers *all, const struct haproxy_line *l, struct nodes_fault *f)
{
	const struct haproxy_server was = all->defaults, *is = &all->defaults;

	if (parse_parameters(all->like, &all->defaults, l->word + 1, l->n - 1, f))
		return -1;
	if (l->condition && (is->weight != was.weight || is->key != was.key || is->disabled != was.disabled ||
			     is->backup != was.backup))
		return haproxy_fail_condition(l, f);
	return 0;
}

static void check_server(struct haproxy_servers *all, const struct haproxy_server *s, size_t line)
{
	if (s->agent && !all->agent)
		like_warn(all->like, line, "'agent-check' lets an agent change a server's weight, and hashring uses the "
			  "configured weights: check that `show servers state` agrees with them");
	if (s->track.len && !s->disabled && may_be_disabled(all, &s->track))
		like_warn(all->like, line, "'track %.*s' may refer to a disabled server, and hashring assumes that this server "
			  "is up: if it is not, add 'disabled' to it in a copy of the file", WORD_ARG(s->track));
	all->agent |= s->agent;
	all->cookie |= s->cookie;
}

int haproxy_parse_server(struct haproxy_servers *all, const struct haproxy_line *l, struct nodes_fault *f)
{
	const struct wire_text *w = l->word;
	const size_t fixed = word_is(w, "server-template") ? 4 : 3;
	struct haproxy_server s = all->defaults;
	uint32_t seed;

	if (word_is(w, "default-server"))
		return parse_defaults(all, l, f);
	if (l->condition)
		return haproxy_fail_condition(l, f);
	if (l->n < fixed)
		return nodes_fail(f, "incomplete line: expected '%s'",
				  fixed == 4 ? "server-template PREFIX NUMBER ADDRESS" : "server NAME ADDRESS");
	for (size_t i = 0; i < w[1].len; i++)
		if (strchr("$\"'\\", w[1].p[i]))
			return nodes_fail(f, "the server name %.*s contains a variable or quotes: replace it with the plain name",
					  WORD_ARG(w[1]));
	if (parse_parameters(all->like, &s, w + fixed, l->n - fixed, f) || compute_seed(&s, &w[fixed - 1], &seed, f))
		return -1;
	check_server(all, &s, l->number);
	return fixed == 4 ? add_template(all, w, &s, seed, f) : add_server(all, &w[1], &s, seed, f);
}

/* A server without an id gets the first free number at or after its position. */
void haproxy_servers_end(struct haproxy_servers *all)
{
	struct numbering given = {};
	uint32_t next = 1;

	for (uint32_t i = 0; i < all->nodes->n; i++)
		if (all->id[i].id)
			add_number(all, &given, all->id[i].id);
	for (uint32_t i = 0; i < all->nodes->n; i++, next++) {
		uint32_t id = all->id[i].id;

		while (!id && numbering_find(&given, next) != INDEX_NONE)
			next++;
		id = id ? id : next;
		if (!all->like->seed[i])
			all->like->seed[i] = all->id[i].mixed ? haproxy_mix(htonl(id)) : id * ID_STRIDE;
	}
	free(all->id);
	memory_release(&all->memory);
}
