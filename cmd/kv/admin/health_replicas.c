/* health_replicas: see health_replicas.h */
#include "cmd/kv/admin/health_replicas.h"

#include <string.h>

typedef bool status_test(const json_t *status);

static bool is_outvoted(const json_t *status)
{
	return json_is_true(json_object_get(status, "outvoted"));
}

/* The previous release has only the count since its start. */
static bool has_answered_differently(const json_t *status)
{
	return json_is_true(json_object_get(status, "answers_differed")) || json_integer_value(json_object_get(status, "answers_differ")) > 0;
}

static json_t *members_that(const struct census *all, status_test *passes)
{
	json_t *names = json_array();

	for (const struct census_node *n = all->node; n < all->node + all->nodes; n++)
		if (passes(n->status) && census_is_member(all, n->name))
			json_array_append_new(names, json_string(n->name));
	return names;
}

/* Appends the names between the two texts.  Returns false, and appends nothing, if no member passes the test. */
static bool describe_members(const struct census *all, status_test *passes, const char *before, const char *after, struct buf *line)
{
	json_t *names = members_that(all, passes);
	size_t count = json_array_size(names);

	for (size_t i = 0; i < count; i++)
		buf_printf(line, "%s%s", i ? ", " : before, json_string_value(json_array_get(names, i)));
	if (count)
		buf_puts(line, after);
	json_decref(names);
	return count > 0;
}

static void set_members(const struct census *all, status_test *passes, const char *field, json_t *object)
{
	json_t *names = members_that(all, passes);

	if (json_array_size(names))
		json_object_set(object, field, names);
	json_decref(names);
}

/* Describes the pairs of nodes whose entries or states differ.  False: no node reports any. */
static bool report_differences(const struct census *all, struct buf *line)
{
	size_t pairs = 0;

	for (const struct census_node *n = all->node; n < all->node + all->nodes; n++) {
		const char *name;
		json_t *index;

		json_object_foreach(json_object_get(n->status, "differs"), name, index) {
			const struct census_node *peer = census_find(all, name);
			bool peer_first = strverscmp(name, n->name) < 0;

			if (peer_first && peer && json_object_get(json_object_get(peer->status, "differs"), n->name))
				continue;
			buf_printf(line, "%s%s and %s at or before index %" JSON_INTEGER_FORMAT,
				   pairs++ ? ", " : "replicas differ: ", peer_first ? name : n->name,
				   peer_first ? n->name : name, json_integer_value(index));
		}
	}
	return pairs > 0;
}

bool health_replicas_find_defect(const struct census *all, struct buf *line)
{
	return report_differences(all, line) ||
	       describe_members(all, is_outvoted, "replicas differ: a majority has another state than ", "", line) ||
	       describe_members(all, has_answered_differently, "replicas differ: the --machine program on ",
				" has given other replies than clients received (see faultline-machine(5))", line);
}

void health_replicas_report(const struct census *all, struct buf *line, json_t *object)
{
	describe_members(all, is_outvoted, "; outvoted: ", "", line);
	set_members(all, is_outvoted, "outvoted", object);
	set_members(all, has_answered_differently, "answers_differed", object);
}
