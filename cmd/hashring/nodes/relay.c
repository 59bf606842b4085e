/* relay: see relay.h */
#include "cmd/hashring/nodes/relay.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "lib/base/err.h"
#include "lib/core/ring/settings.h"
#include "cmd/hashring/nodes/server.h"

#define DIFFERS "hashring has the layouts of Python's carbon, and carbon-c-relay's differ; see hashring-layouts(7)"

static bool is_layout(const struct ring_algo *algo, const char *name)
{
	return algo && !strcmp(ring_algo_name(algo), name);
}

/* True for HOST:PORT=INSTANCE in a list or file.  The same text would be a weight here. */
static bool has_instance_after_equals(struct wire_text text)
{
	for (size_t i = 0; i < text.len; i++) {
		size_t start = i;

		if (text.p[i] != '=')
			continue;
		while (start && isdigit((unsigned char)text.p[start - 1]))
			start--;
		/* A port has more digits than the usual numeric instance, as in HOST:PORT:1=0. */
		if (i - start >= 3 && start && text.p[start - 1] == ':')
			return true;
	}
	return false;
}

/* True for `cluster NAME carbon_ch ... ;`. */
static bool has_cluster_statement(struct wire_text text)
{
	return memmem(text.p, text.len, "cluster", strlen("cluster")) && memmem(text.p, text.len, "_ch", strlen("_ch")) &&
	       memchr(text.p, ';', text.len) && !memmem(text.p, text.len, "DESTINATIONS", strlen("DESTINATIONS"));
}

void relay_check_syntax(const struct ring_algo *algo, struct wire_text text)
{
	static bool reported;

	if (reported || !text.len || !(is_layout(algo, "carbon_ch") || is_layout(algo, "fnv1a_ch")))
		return;
	reported = true;
	if (has_cluster_statement(text))
		warn("the file looks like carbon-c-relay's configuration, which hashring does not read; " DIFFERS);
	else if (has_instance_after_equals(text))
		warn("HOST:PORT=INSTANCE is carbon-c-relay's syntax; here '=' starts a weight, so write HOST:PORT:INSTANCE; " DIFFERS);
	else
		reported = false;
}

/* Returns a node with weight whose instance is missing or repeated, or NULL. */
static const struct ring_node *find_indistinct(const struct nodes *nodes)
{
	struct wire_text *seen = must_calloc(nodes->n, sizeof *seen);
	const struct ring_node *found = NULL;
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
