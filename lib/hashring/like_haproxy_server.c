/* like_haproxy_server: reads an HAProxy server's parameters, and computes the seed of its points. */
#include "lib/hashring/like_haproxy.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/err.h"
#include "lib/core/ring/hash.h"

enum { ID_STRIDE = 4096, TEMPLATE_MAX = 65535 };

/* Server parameters that are skipped, as of HAProxy 3.4: first those without a value, then those with one. */
static const char ignored[] =
	"agent-check allow-0rtt backup check check-reuse-pool check-send-proxy check-sni-auto check-ssl check-via-socks4 "
	"disabled enabled force-sslv3 force-tlsv10 force-tlsv11 force-tlsv12 force-tlsv13 no-agent-check no-backup no-check "
	"no-check-reuse-pool "
	"no-check-send-proxy no-check-sni-auto no-check-ssl no-renegotiate no-send-proxy no-send-proxy-v2 "
	"no-send-proxy-v2-ssl no-send-proxy-v2-ssl-cn no-sni-auto no-ssl no-ssl-reuse no-sslv3 no-tfo no-tls-tickets "
	"no-tlsv10 no-tlsv11 no-tlsv12 no-tlsv13 non-stick renegotiate send-proxy send-proxy-v2 send-proxy-v2-ssl "
	"send-proxy-v2-ssl-cn sni-auto ssl ssl-reuse stick strict-maxconn tfo tls-tickets";
static const char ignored_values[] =
	"addr agent-addr agent-inter agent-port agent-send alpn ca-file cc check-alpn check-pool-conn-name check-proto "
	"check-sni ciphers ciphersuites client-sigalgs cookie crl-file crt curves downinter error-limit fall fastinter "
	"healthcheck idle-ping init-addr init-state inter interface ktls log-bufsize log-proto max-reuse maxconn "
	"maxqueue minconn namespace npn observe on-error on-marked-down on-marked-up pool-conn-name pool-low-conn "
	"pool-max-conn pool-purge-delay port proto proxy-v2-options quic-cc-algo redir resolve-net resolve-opts "
	"resolve-prefer resolvers rise set-proxy-v2-tlv-fmt shard sigalgs slowstart sni socks4 source ssl-max-ver "
	"ssl-min-ver tcp-md5sig tcp-ut track usesrc verify verifyhost ws";

static int take_key(struct haproxy_server *s, const struct wire_text *w, struct nodes_fault *f)
{
	static const char *const keys[] = { "id", "id32", "addr", "addr-port", "guid" };

	for (s->key = 0; s->key < 5; s->key++)
		if (word_is(w, keys[s->key]))
			return 0;
	return nodes_fail(f, "hash-key '%.*s' is not understood", (int)w->len, w->p);
}

/* Parses the value of `id` or `weight`. */
static int take_number(uint32_t *to, const struct wire_text *name, const struct wire_text *value, int64_t most,
		       struct nodes_fault *f)
{
	int64_t number = word_number(value, most);

	if (number < 0)
		return nodes_fail(f, "%.*s '%.*s' is no number that HAProxy takes", (int)name->len, name->p, (int)value->len, value->p);
	*to = (uint32_t)number;
	return 0;
}

int haproxy_parameters(struct haproxy_server *s, const struct wire_text *w, size_t n, struct nodes_fault *f)
{
	for (size_t i = 0; i < n; i++) {
		const struct wire_text name = word_before(&w[i], '(');
		const struct wire_text value = i + 1 < n ? w[i + 1] : (struct wire_text){ "", 0 };
		int rc = 0;

		if (word_among(&name, "backup no-backup"))
			s->backup = word_is(&name, "backup");
		if (word_among(&name, "disabled enabled"))
			s->disabled = word_is(&name, "disabled");
		if (word_among(&name, ignored))
			continue;
		if (word_is(&name, "id"))
			rc = take_number(&s->id, &name, &value, INT32_MAX, f);
		else if (word_is(&name, "weight"))
			rc = take_number(&s->weight, &name, &value, 256, f);
		else if (word_is(&name, "hash-key"))
			rc = take_key(s, &value, f);
		else if (word_is(&name, "guid"))
			s->guid = value;
		else if (!word_among(&name, ignored_values))
			rc = nodes_fail(f, "'%.*s' is not understood", (int)w[i].len, w[i].p);
		if (rc)
			return rc;
		i++;
	}
	return 0;
}

/* Computes the seed of a server's points. 0 means that the seed comes from the server's id. */
static int take_seed(const struct haproxy_server *s, const struct wire_text *address, uint32_t *seed,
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
		return nodes_fail(f, "hash-key addr needs an address, and '%.*s' is none", (int)address->len, address->p);
	if (s->key == KEY_ADDR_PORT)
		key = haproxy_mix((uint32_t)word_number(&port, 65535));
	memcpy(&word, place, sizeof word);
	*seed = bytes == sizeof place ? xxh32(place, bytes, key) : haproxy_mix(key + word);
	return 0;
}

static int add_server(struct haproxy_servers *all, struct nodes *nodes, const struct wire_text *name,
		      const struct haproxy_server *s, uint32_t seed, struct nodes_fault *f)
{
	const bool out = s->disabled || s->backup;

	if (nodes_add(nodes, name->p, name->len, out ? 0 : s->weight, NULL, 0, f))
		return -1;
	MUST_RESERVE(all->at, all->room, all->n + 1);
	MUST_RESERVE(all->seed, all->seed_room, all->n + 1);
	all->at[all->n] = *s;
	all->seed[all->n++] = seed;
	all->out += out;
	return 0;
}

/* server-template PREFIX FIRST-LAST or PREFIX NUMBER */
static int add_template(struct haproxy_servers *all, struct nodes *nodes, const struct wire_text *w,
			struct haproxy_server *s, uint32_t seed, struct nodes_fault *f)
{
	const char *dash = memchr(w[2].p, '-', w[2].len);
	const struct wire_text from = { w[2].p, dash ? (size_t)(dash - w[2].p) : 0 };
	const struct wire_text to = dash ? (struct wire_text){ dash + 1, w[2].len - from.len - 1 } : w[2];
	int64_t i = dash ? word_number(&from, TEMPLATE_MAX) : 1, last = word_number(&to, TEMPLATE_MAX);

	if (i < 0 || last < i)
		return nodes_fail(f, "'%.*s' is no number of servers", (int)w[2].len, w[2].p);
	for (; i <= last; i++) {
		char name[RING_NAME_BYTES_MAX + 1];
		int len = snprintf(name, sizeof name, "%.*s%lld", (int)(w[1].len < 200 ? w[1].len : 200), w[1].p, (long long)i);
		struct wire_text kept = { nodes_keep(nodes, name, (size_t)len), (size_t)len };

		if (add_server(all, nodes, &kept, s, seed, f))
			return -1;
		s->id = 0;      /* an explicit id applies only to the first server */
	}
	return 0;
}

int haproxy_take_server(struct haproxy_servers *all, struct nodes *nodes, const struct haproxy_server *defaults,
			const struct wire_text *w, size_t n, struct nodes_fault *f)
{
	const size_t fixed = word_is(w, "server-template") ? 4 : 3;
	struct haproxy_server s = *defaults;
	uint32_t seed;

	if (n < fixed)
		return nodes_fail(f, "a server has a name and an address");
	for (size_t i = 0; i < w[1].len; i++)
		if (strchr("$\"'\\", w[1].p[i]))
			return nodes_fail(f, "the name %.*s has a variable or quotes in it", (int)w[1].len, w[1].p);
	for (size_t i = fixed; i < n && all->disabled; i++)
		if (word_is(&w[i], "track"))
			return nodes_fail(f, "track beside disabled servers is not understood");
	if (haproxy_parameters(&s, w + fixed, n - fixed, f) || take_seed(&s, &w[fixed - 1], &seed, f))
		return -1;
	return fixed == 4 ? add_template(all, nodes, w, &s, seed, f) : add_server(all, nodes, &w[1], &s, seed, f);
}

static bool among(const uint32_t *ids, uint32_t n, uint32_t id)
{
	while (n && ids[n - 1] != id)
		n--;
	return n > 0;
}

/* A server without an id gets the first free number at or after its position. */
void haproxy_number(struct haproxy_servers *all)
{
	uint32_t *ids = must_malloc((all->n + (size_t)1) * sizeof *ids), given = 0, next = 1;

	for (uint32_t i = 0; i < all->n; i++)
		if (all->at[i].id)
			ids[given++] = all->at[i].id;
	for (uint32_t i = 0; i < all->n; i++, next++) {
		uint32_t id = all->at[i].id;

		while (!id && among(ids, given, next))
			next++;
		id = id ? id : next;
		if (!all->seed[i])
			all->seed[i] = all->at[i].key == KEY_ID32 ? haproxy_mix(htonl(id)) : id * ID_STRIDE;
	}
	free(ids);
}
