/* relay: see relay.h */
#include "cmd/hashring/nodes/relay.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/err.h"
#include "lib/core/ring/settings.h"
#include "cmd/hashring/nodes/nodes_word.h"
#include "cmd/hashring/nodes/server.h"

#define DIFFERS "hashring has the layouts of Python's carbon, and carbon-c-relay's differ; see hashring-layouts(7)"

static bool is_layout(const struct ring_algo *algo, const char *name)
{
	return algo && !strcmp(ring_algo_name(algo), name);
}

/* True if a word of the line is HOST:PORT=INSTANCE, or a dotted HOST=INSTANCE with letters.  Two colons precede our weights. */
static bool has_instance_after_equals(struct wire_text line)
{
	unsigned colons = 0, dots = 0;

	for (size_t i = 0; i + 1 < line.len; i++) {
		const unsigned char c = (unsigned char)line.p[i];

		if (c == '=' && (colons == 1 || (!colons && dots && isalpha((unsigned char)line.p[i + 1]))))
			return true;
		colons += c == ':';
		dots += c == '.';
		if (c == ',' || c == ']' || c == '"' || isspace(c))
			colons = dots = 0;
	}
	return false;
}

/* True for `cluster NAME`.  A node named cluster is followed by its weight. */
static bool starts_cluster_statement(struct wire_text line)
{
	const char *at = line.p, *end = line.p + line.len;
	size_t len = word(&at, end);

	if (!wire_text_is((struct wire_text){ at, len }, "cluster"))
		return false;
	at += len;
	len = word(&at, end);
	return len && server_number(at, len) == UINT64_MAX;
}

static struct wire_text text_before(struct wire_text text, char byte)
{
	const char *found = memchr(text.p, byte, text.len);

	return found ? (struct wire_text){ text.p, (size_t)(found - text.p) } : text;
}

void relay_check_syntax(const struct ring_algo *algo, struct wire_text text)
{
	static bool reported;

	if (!is_layout(algo, "carbon_ch") && !is_layout(algo, "fnv1a_ch"))
		return;
	for (size_t at = 0; !reported && at < text.len; ) {
		struct wire_text line = text_before((struct wire_text){ text.p + at, text.len - at }, '\n');

		at += line.len + 1;
		line = text_before(text_before(line, '#'), ';');
		reported = true;
		if (starts_cluster_statement(line))
			warn("the file looks like carbon-c-relay's configuration, which hashring does not read; " DIFFERS);
		else if (has_instance_after_equals(line))
			warn("HOST:PORT=INSTANCE is carbon-c-relay's syntax; here '=' starts a weight, so write HOST:PORT:INSTANCE; "
			     DIFFERS);
		else
			reported = false;
	}
}

/* Returns a node with weight whose instance is missing or repeated, or nullptr. */
static const struct ring_node *find_indistinct(const struct nodes *nodes)
{
	struct wire_text *seen = must_calloc(nodes->n, sizeof *seen);
	const struct ring_node *found = nullptr;
	uint32_t n = 0;

	for (const struct ring_node *node = nodes->at; !found && node < nodes->at + nodes->n; node++) {
		if (!node->weight)
			continue;
		seen[n] = server_instance(node->name, node->name_len);
		if (!seen[n].p)
			found = node;
		for (uint32_t earlier = 0; !found && earlier < n; earlier++)
			if (wire_text_equal(seen[earlier], seen[n]))
				found = node;
		n++;
	}
	free(seen);
	return found;
}

void relay_check_instances(const struct ring_algo *algo, const struct nodes *nodes)
{
	static bool reported;
	const struct ring_node *node;

	if (reported || !is_layout(algo, "fnv1a_ch") || nodes->live < 2 || nodes->n > RING_CARBON_NODES_MAX)
		return;
	node = find_indistinct(nodes);
	if (!node)
		return;
	reported = true;
	if (server_instance(node->name, node->name_len).p)
		warn("'%.*s' repeats an instance, and fnv1a_ch hashes only the instance, so the load is very uneven; " DIFFERS,
		     (int)node->name_len, node->name);
	else
		warn("'%.*s' has no instance: Python carbon's fnv1a_ch, which hashring reproduces, then hashes neither host nor port; "
		     "carbon-c-relay does, and gets other owners; see hashring-layouts(7)", (int)node->name_len, node->name);
}
