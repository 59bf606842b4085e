/* like_haproxy_balance: reads the `balance` line, which selects the part of a request that HAProxy hashes. */
#include "cmd/hashring/config/haproxy/like_haproxy.h"

#include <arpa/inet.h>
#include <string.h>

/* A longer header name counts as any header, which bounds the work of comparing it with each rule. */
enum { ARGUMENT_BYTES_MAX = 255 };

/* The sample fetches and converters that yield text.  HAProxy hashes other results as numbers or other bytes. */
static const char texts[] =
	"base capture.req.hdr capture.req.method capture.req.uri cook cookie hdr method path pathq query rdp_cookie req.cook "
	"req.fhdr req.hdr req.rdp_cookie req.ssl_sni ssl_fc_sni str unique-id url url_param urlp";
static const char text_converters[] =
	"bytes concat field host_only lower ltrim regsub rtrim upper url_dec url_enc word";
static const char addresses[] = "src dst fc_src fc_dst hdr_ip req.hdr_ip";

/* The inputs of each sample fetch.  No rule changes the value of a fetch that is not listed. */
static const struct fetch {
	const char *names;
	unsigned inputs;
	const char *header;             /* nullptr: the argument names the header or variable, if there is one */
} fetches[] = {
	{ "base", HAPROXY_PATH | HAPROXY_HEADER, "host" },
	{ "cook cookie req.cook", HAPROXY_HEADER, "cookie" },
	{ "hdr hdr_ip req.fhdr req.hdr req.hdr_ip", HAPROXY_HEADER, nullptr },
	{ "method", HAPROXY_METHOD, nullptr },
	{ "path", HAPROXY_PATH, nullptr },
	{ "pathq", HAPROXY_PATH | HAPROXY_QUERY, nullptr },
	{ "query", HAPROXY_QUERY, nullptr },
	{ "url", HAPROXY_AUTHORITY | HAPROXY_PATH | HAPROXY_QUERY, nullptr },
	{ "url_param urlp", HAPROXY_PARAMETER, nullptr },
	{ "src", HAPROXY_SOURCE, nullptr },
	{ "dst", HAPROXY_DESTINATION, nullptr },
	{ "var", HAPROXY_VARIABLE, nullptr },
};

/* `balance source` */
static uint32_t address_hash(const void *p, size_t len)
{
	uint8_t address[16] = {};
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

struct wire_text haproxy_argument(const struct wire_text *w)
{
	const struct wire_text call = word_before(w, ','), name = word_before(&call, '(');
	const struct wire_text rest = word_from(&call, name.len + 1);

	return word_before(&rest, ')');
}

static void set_inputs(struct haproxy_balance *b, const struct wire_text *name, const struct wire_text *expression)
{
	for (const struct fetch *x = fetches; x < fetches + sizeof fetches / sizeof *fetches; x++) {
		if (!word_among(name, x->names))
			continue;
		b->inputs = x->inputs;
		b->argument = x->header ? (struct wire_text){ x->header, strlen(x->header) } : haproxy_argument(expression);
		if (b->argument.len > ARGUMENT_BYTES_MAX)
			b->argument.len = 0;
	}
}

static int fail_expression(const char *kind, const struct wire_text *name, struct nodes_fault *f)
{
	return nodes_fail(f, "the %s '%.*s' is not supported in 'balance hash': hashring supports only expressions that "
			  "are known to yield text or an IP address", kind, WORD_ARG(*name));
}

static int parse_expression(struct haproxy_balance *b, const struct wire_text *w, struct nodes_fault *f)
{
	const char *at = w->p, *end = at + w->len;
	struct wire_text name;
	const char *converters;

	next_name(&at, end, &name);
	set_inputs(b, &name, w);
	b->addresses = word_among(&name, addresses);
	converters = b->addresses ? "ipmask" : text_converters;
	if (b->addresses)
		b->part = like_address_part;
	else if (word_among(&name, "hdr req.hdr") && !memchr(w->p, ',', w->len))
		b->part = last_value;
	if (!b->addresses && !word_among(&name, texts) && !word_is(&name, "var"))
		return fail_expression("sample fetch", &name, f);
	while (next_name(&at, end, &name))
		if (!word_among(&name, converters))
			return fail_expression("converter", &name, f);
	return 0;
}

bool haproxy_is_text(const struct wire_text *expression)
{
	struct haproxy_balance b = {};
	struct nodes_fault ignored;

	return !parse_expression(&b, expression, &ignored) && !b.addresses && !(b.inputs & HAPROXY_VARIABLE);
}

static int parse_uri(struct haproxy_balance *b, const struct wire_text *w, size_t n, struct nodes_fault *f)
{
	b->part = uri_part;
	for (size_t i = 0; i < n; i++) {
		const int64_t number = i + 1 < n ? word_number(&w[i + 1], UINT16_MAX) : -1;

		if (word_is(&w[i], "whole"))
			b->uri.query = true;
		else if (word_is(&w[i], "path-only"))
			b->uri.path = true;
		else if (!word_among(&w[i], "len depth") || number < 0)
			return nodes_fail(f, "invalid argument '%.*s' of 'balance uri': expected whole, path-only, len N or "
					  "depth N", WORD_ARG(w[i]));
		else if (word_is(&w[i++], "len"))
			b->uri.len = (uint32_t)number;
		else
			b->uri.depth = (uint32_t)number;
	}
	b->inputs = HAPROXY_PATH | (b->uri.query ? HAPROXY_QUERY : 0) | (b->uri.path ? 0 : HAPROXY_AUTHORITY);
	return 0;
}

bool haproxy_hashes(const struct wire_text *algorithm)
{
	const struct wire_text name = word_before(algorithm, '(');

	return word_among(&name, "source uri url_param hdr hash");
}

int haproxy_balance(struct haproxy_balance *b, const struct wire_text *w, size_t n, struct nodes_fault *f)
{
	struct wire_text by = n > 1 ? word_before(&w[1], '(') : (struct wire_text){ "roundrobin", 10 };

	*b = (struct haproxy_balance){ .name = by };
	if (word_is(&by, "source")) {
		b->addresses = true;
		b->hash = address_hash;
		b->inputs = HAPROXY_SOURCE;
	} else if (word_is(&by, "url_param")) {
		b->inputs = HAPROXY_PARAMETER;
	} else if (word_is(&by, "uri")) {
		return parse_uri(b, w + 2, n - 2, f);
	} else if (word_is(&by, "hdr")) {
		b->part = first_value;
		set_inputs(b, &by, &w[1]);
		if (n > 2)
			return nodes_fail(f, "the argument '%.*s' of 'balance hdr' is not supported", WORD_ARG(w[2]));
	} else if (word_is(&by, "hash")) {
		if (n < 3)
			return nodes_fail(f, "'balance hash' needs a sample expression");
		b->name.len = (size_t)(w[2].p + w[2].len - b->name.p);
		return parse_expression(b, &w[2], f);
	}
	return 0;
}
