/* directory: see directory.h. */
#include "lib/node/startup/directory.h"
#include "lib/base/err.h"
#include "lib/format/log/aside.h"
#include "lib/format/log/presence.h"
#include "lib/node/kit/repair.h"

#include <limits.h>
#include <stdlib.h>

void directory_set_node_id(struct node *node, const char *id)
{
	snprintf(node->env.id, sizeof(node->env.id), "%s", id);
	node->env.id_len = strlen(node->env.id);
}

const char *directory_path(const struct node *node)
{
	const struct node_options *options = node->env.options;
	static char own[NAME_MAX + 1];

	snprintf(own, sizeof(own), "%s.%s", node->env.id, options->protocol->name);
	return options->data ? options->data : own;
}

bool directory_has_log(const struct node *node)
{
	const char *path = directory_path(node);

	return !node->env.options->is_volatile && (aside_is_marked(path) || store_presence(path) == STORE_PRESENT);
}

int directory_try_open(struct node *node, const char *members, struct store_report *report)
{
	const struct node_options *o = node->env.options;
	const char *id = node->env.id;
	struct store_options options = {
		.dir = directory_path(node), .kind = o->protocol->name, .id = id, .cluster = members,
		.cluster_if_new = !o->member_count && !o->join,       /* the list comes from an init */
		.segment_bytes = o->segment_bytes,
	};

	if (!o->data && strchr(id, '/'))
		die_usage("node '%s' needs --data because its name contains a slash", id);
	if (o->is_volatile) {
		options.dir = nullptr;
		warn("node '%s' keeps its state only in memory: "
		     "its votes and acknowledged writes are lost when it exits", id);
	}
	repair_set_directory(options.dir);
	return storage_open(node->storage, &options, report);
}

void directory_open(struct node *node, const char *members)
{
	struct store_report report;

	node_check(directory_try_open(node, members, &report), &report);
}

/* --- The initial members --- */

static int by_name(const void *a, const void *b)
{
	return strcmp(*(const char *const *)a, *(const char *const *)b);
}

char *directory_format_members(const char *const *names, size_t count)
{
	const char **sorted = must_calloc(count, sizeof(*sorted));
	json_t *list = json_array();
	char *text;

	for (size_t i = 0; i < count; i++)
		sorted[i] = names[i];
	qsort(sorted, count, sizeof(*sorted), by_name);
	for (size_t i = 0; i < count; i++) {
		if (i && !strcmp(sorted[i], sorted[i - 1]))
			die(EXIT_USAGE, "node '%s' is listed twice", sorted[i]);
		json_array_append_new(list, json_string(sorted[i]));
	}
	text = json_dumps(list, JSON_COMPACT);
	json_decref(list);
	free(sorted);
	return text;
}

void directory_parse_members(const char *text, struct members *all)
{
	json_t *list = json_loads(text, JSON_DECODE_ANY, nullptr), *name;
	size_t i;

	*all = (struct members){};
	json_array_foreach(list, i, name) {
		struct member *m = &all->member[all->count];

		if (all->count == MEMBERS_MAX || !json_is_string(name))
			continue;
		snprintf(m->name, sizeof(m->name), "%s", json_string_value(name));
		m->voter = true;
		all->count++;
	}
	json_decref(list);
}

void directory_initial_members(const struct node *node, struct members *all)
{
	directory_parse_members(node->env.is_rejoining ? DIRECTORY_JOINER : store_cluster(storage_store(node->storage)), all);
	if (all->count && !members_find(all, node->env.id))
		die_usage("this node is not one of the initial members: to add it to an existing cluster, use --join");
}
