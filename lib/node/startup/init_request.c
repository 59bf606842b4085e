/* init_request: see init_request.h. */
#include "lib/node/startup/init_request.h"
#include "lib/base/err.h"
#include "lib/node/startup/startup.h"

const char *init_request_accept(struct node *node, const struct wire_line *line)
{
	struct origin from = { .src = line->src, .msg_id = line->msg_id.json };
	struct wire_value field[3], item;
	struct wire_walk walk;
	char id[WIRE_NAME_BYTES_MAX + 1], name[NODE_MEMBERS_MAX][WIRE_NAME_BYTES_MAX + 1];
	const char *names[NODE_MEMBERS_MAX], *why;
	size_t count = 0;
	/* A wrong first init means that the network is misconfigured.  A later one, or a client's, is an ordinary error. */
	bool is_first = !node->serving || (node->counters.lines == 1 && wire_text_is(line->src, "net"));

	wire_body(WIRE_NAMES("node_id", "node_ids", "restarted"), line->body, field);
	if (!wire_string(&field[0], id, WIRE_NAME_BYTES_MAX) || !*id)
		return "node_id must be a name of at most 64 bytes";
	if (field[1].kind != WIRE_OTHER || !wire_walk_init(&walk, field[1].json))
		return "node_ids must be an array of names";
	while (wire_walk_next(&walk, &item)) {
		if (count == NODE_MEMBERS_MAX || !wire_string(&item, name[count], WIRE_NAME_BYTES_MAX) || !*name[count])
			return "node_ids must be an array of at most 64 names of at most 64 bytes each";
		names[count] = name[count];
		count++;
	}
	if (!count)
		return "node_ids is empty";
	why = startup_init(node, &(struct startup_request){
		.id = id, .members = names, .count = count, .restarted = wire_true(&field[2]),
		.from_netfault = wire_text_is(line->src, "net"),
	});
	if (why && is_first)
		die(EXIT_USAGE, "init: %s", why);
	if (why)
		return why;
	if (is_first)
		consensus_receive_init(node->consensus, line);
	/* A script that feeds a node by hand may expect each reply before the next `idle`.  A --machine has no batches. */
	node->may_collect = node->env.options->under_netfault && !node->env.options->machine;
	startup_reply_to_init(node, &from);
	return nullptr;
}
