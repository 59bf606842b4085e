/* server: see server.h */
#include "cmd/hashring/nodes/server.h"

#include <arpa/inet.h>
#include <string.h>

#include "lib/core/kit/digits.h"

uint64_t server_number(const char *s, size_t len)
{
	uint64_t v;

	return len <= 18 && digits_read(s, s + len, &v) == s + len ? v : UINT64_MAX;
}

static const char *colon_after_host(const char *name, const char *end)
{
	const char *host = *name == '[' ? memchr(name, ']', (size_t)(end - name)) : name;

	return host ? memchr(host, ':', (size_t)(end - host)) : nullptr;
}

size_t server_weight(const struct ring_algo *algo, const char *name, size_t len, uint64_t *weight)
{
	const bool path = *name == '/' && strncmp(ring_algo_name(algo), "spymemcached", 12) != 0;
	const char *end = name + len, *last = memrchr(name, ':', len), *port = len ? colon_after_host(name, end) : nullptr;
	const char *query = memmem(name, len, "/?", 2);

	if (query && query > name) {
		*weight = server_number(query + 2, (size_t)(end - query - 2));
		return *weight == UINT64_MAX ? 0 : (size_t)(query - name);
	}
	if (!last || last == name)
		return 0;
	*weight = server_number(last + 1, (size_t)(end - last - 1));
	if (*weight == UINT64_MAX)
		return 0;
	/* After a path, the last number is the weight.  A host needs a port first, and brackets if it has colons. */
	if (!path && (!port || port == last || server_number(port + 1, (size_t)(last - port - 1)) == UINT64_MAX))
		return 0;
	return (size_t)(last - name);
}

struct wire_text server_instance(const char *name, size_t len)
{
	const char *end = name + len, *port = colon_after_host(name, end);
	const char *colon = port ? memchr(port + 1, ':', (size_t)(end - port - 1)) : nullptr;

	return colon ? (struct wire_text){ colon + 1, (size_t)(end - colon - 1) } : (struct wire_text){};
}

static bool is_port(const char *p, const char *end)
{
	uint64_t port = server_number(p, (size_t)(end - p));

	return *p != '0' && port >= 1 && port <= 65535;
}

static bool is_ipv6(const char *p, const char *end)
{
	char text[INET6_ADDRSTRLEN] = "";
	uint8_t address[16];

	if (end - p < (ptrdiff_t)sizeof text)
		memcpy(text, p, (size_t)(end - p));
	return inet_pton(AF_INET6, text, address) == 1;
}

bool server_is(const struct ring_algo *algo, const char *name, size_t len)
{
	const char *program = ring_algo_name(algo), *end = name + len, *colon, *last;
	const char *slash = !strncmp(program, "spymemcached", 12) ? memrchr(name, '/', len) : nullptr;

	if (!slash && *name == '/')
		return true;
	if (!strncmp(program, "nginx", 5) && len > 5 && !memcmp(name, "unix:", 5))
		return true;
	if (slash)
		name = slash + 1;
	colon = name < end ? colon_after_host(name, end) : nullptr;
	last = memrchr(name, ':', (size_t)(end - name));
	if (*name == '[')
		return end[-1] == ']' || (colon && colon[-1] == ']' && is_port(colon + 1, end));
	if (colon == last)
		return name < end && (!colon || (colon > name && is_port(colon + 1, end)));
	return is_ipv6(name, end) || (is_ipv6(name, last) && is_port(last + 1, end));
}
