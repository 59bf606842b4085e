/* like_haproxy_balance: reads the `balance` line, which selects the part of a request that HAProxy hashes. */
#include "lib/hashring/like_haproxy.h"

#include <arpa/inet.h>
#include <string.h>

/* The sample fetches and converters that yield text.  HAProxy hashes other results as numbers or other bytes. */
static const char texts[] =
	"base capture.req.hdr capture.req.method capture.req.uri cook cookie hdr method path pathq query rdp_cookie req.cook "
	"req.fhdr req.hdr req.rdp_cookie req.ssl_sni ssl_fc_sni unique-id url url_param urlp";
static const char text_converters[] =
	"bytes concat field host_only lower ltrim regsub rtrim upper url_dec url_enc word";
static const char addresses[] = "src dst fc_src fc_dst hdr_ip req.hdr_ip";

/* `balance source` */
static uint32_t address_hash(const void *p, size_t len)
{
	uint8_t address[16] = { 0 };
	uint32_t word[4];

	like_address(p, len, address);
	memcpy(word, address, sizeof word);
	return ntohl(word[0] ^ word[1] ^ word[2] ^ word[3]);
}

static struct ring_key uri_part(const struct ring_settings *set, struct ring_key key, uint8_t room[16])
{
	const uint8_t *end = key.p + key.len, *host = memmem(key.p, key.len, "://", 3);
	uint32_t slashes = 0;
	size_t len = 0;

	(void)room;
	if (set->uri.path && host && *key.p != '/') {
		key.p = memchr(host + 3, '/', (size_t)(end - host - 3));
		key.p = key.p ? key.p : end;
		key.len = (size_t)(end - key.p);
	}
	if (set->uri.len && key.len > set->uri.len)
		key.len = set->uri.len;
	for (; len < key.len && (key.p[len] != '?' || set->uri.query); len++)
		if (key.p[len] == '/' && slashes++ == set->uri.depth && set->uri.depth)
			break;
	return (struct ring_key){ key.p, len };
}

/* Returns the first or last value of a header.  Commas separate the values, except inside quotes. */
static struct ring_key value_of(struct ring_key key, bool last)
{
	const uint8_t *p = key.p, *end = p + key.len, *begin = p;
	bool quoted = false;

	for (; p < end && (*p != ',' || quoted || last); p++) {
		if (*p == '"')
			quoted = !quoted;
		else if (*p == ',' && !quoted)
			begin = p + 1;
		else if (*p == '\\' && quoted && p + 1 < end)
			p++;
	}
	while (begin < p && (*begin == ' ' || *begin == '\t'))
		begin++;
	while (begin < p && (p[-1] == ' ' || p[-1] == '\t'))
		p--;
	return (struct ring_key){ begin, (size_t)(p - begin) };
}

static struct ring_key first_value(const struct ring_settings *set, struct ring_key key, uint8_t room[16])
{
	(void)set;
	(void)room;
	return value_of(key, false);
}

static struct ring_key last_value(const struct ring_settings *set, struct ring_key key, uint8_t room[16])
{
	(void)set;
	(void)room;
	return value_of(key, true);
}

/* Reads the next name from FETCH(ARGUMENTS),CONVERTER(ARGUMENTS),... */
static bool next_name(const char **at, const char *end, struct wire_text *name)
{
	const char *p = *at;
	int depth = 0;

	*name = (struct wire_text){ p, 0 };
	while (p < end && *p != '(' && *p != ',')
		p++;
	name->len = (size_t)(p - name->p);
	for (; p < end && (depth || *p != ','); p++)
		depth += (*p == '(') - (*p == ')');
	*at = p + (p < end);
	return name->len;
}

static int take_expression(struct haproxy_balance *b, const struct wire_text *w, struct nodes_fault *f)
{
	const char *at = w->p, *end = at + w->len;
	struct wire_text name;
	const char *converters;

	next_name(&at, end, &name);
	b->addresses = word_among(&name, addresses);
	converters = b->addresses ? "ipmask" : text_converters;
	if (b->addresses)
		b->part = like_address_part;
	else if (word_among(&name, "hdr req.hdr") && !memchr(w->p, ',', w->len))
		b->part = last_value;
	if (!b->addresses && !word_among(&name, texts))
		return nodes_fail(f, "'%.*s' of balance hash is not understood", (int)name.len, name.p);
	while (next_name(&at, end, &name))
		if (!word_among(&name, converters))
			return nodes_fail(f, "'%.*s' of balance hash is not understood", (int)name.len, name.p);
	return 0;
}

static int take_uri(struct haproxy_balance *b, const struct wire_text *w, size_t n, struct nodes_fault *f)
{
	b->part = uri_part;
	for (size_t i = 0; i < n; i++) {
		const int64_t number = i + 1 < n ? word_number(&w[i + 1], UINT16_MAX) : -1;

		if (word_is(&w[i], "whole"))
			b->uri.query = true;
		else if (word_is(&w[i], "path-only"))
			b->uri.path = true;
		else if (!word_among(&w[i], "len depth") || number < 0)
			return nodes_fail(f, "'%.*s' of balance uri is not understood", (int)w[i].len, w[i].p);
		else if (word_is(&w[i++], "len"))
			b->uri.len = (uint32_t)number;
		else
			b->uri.depth = (uint32_t)number;
	}
	return 0;
}

int haproxy_balance(struct haproxy_balance *b, const struct wire_text *w, size_t n, struct nodes_fault *f)
{
	struct wire_text by = n > 1 ? word_before(&w[1], '(') : (struct wire_text){ "roundrobin", 10 };

	*b = (struct haproxy_balance){ .name = by, .hashes = word_among(&by, "source uri url_param hdr hash") };
	if (word_is(&by, "source")) {
		b->addresses = true;
		b->hash = address_hash;
	} else if (word_is(&by, "uri")) {
		return take_uri(b, w + 2, n - 2, f);
	} else if (word_is(&by, "hdr")) {
		b->part = first_value;
		if (n > 2)
			return nodes_fail(f, "'%.*s' of balance hdr is not understood", (int)w[2].len, w[2].p);
	} else if (word_is(&by, "hash")) {
		if (n < 3)
			return nodes_fail(f, "balance hash without an expression");
		b->name.len = (size_t)(w[2].p + w[2].len - b->name.p);
		return take_expression(b, &w[2], f);
	}
	return 0;
}
