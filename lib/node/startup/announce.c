/* announce: see announce.h. */
#include "lib/node/startup/announce.h"
#include "lib/base/err.h"
#include "lib/format/log/presence.h"
#include "lib/node/startup/directory.h"

#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

enum { LINGER_NS = 100000000 };

static struct node *starting_node;

void announce_send(struct node *node, struct wire_text dest, const char *fields)
{
	struct buf line = {};

	wire_begin(&line, node->env.id, node->env.id_len, dest.p, dest.len);
	buf_puts(&line, fields);
	wire_end(&line);
	outbox_add_line(node->outbox, &line);
	buf_release(&line);
}

void announce_data(struct node *node, struct wire_text dest)
{
	announce_send(node, dest, "\"type\":\"cluster_exists\"");
}

/* The node may exit or block before its next turn, which handles an error. */
static void announce_to_netfault(struct node *node)
{
	announce_data(node, TEXT("net"));
	(void)outbox_write(node->outbox, STDOUT_FILENO);
}

/* A directory that this user may not list is typically left from a start as another user. */
static bool has_data(const struct node *node)
{
	const struct node_options *options = node->env.options;

	return options->restore || directory_has_log(node) ||
	       (!options->is_volatile && store_presence(directory_path(node)) == STORE_HIDDEN);
}

void announce_opening(struct node *node)
{
	if (has_data(node) && !(node->serving && consensus_is_empty(node->consensus)))
		announce_to_netfault(node);
}

/* In virtual time, netfault ignores the data of a node that has started. */
void announce_cluster_id(struct node *node)
{
	const struct node_options *options = node->env.options;

	if (node->init.from_netfault && !options->lockstep && !options->is_volatile &&
	    !view_is_founding(consensus_view(node->consensus)))
		announce_data(node, TEXT("net"));
}

/* A node that reads a file or a terminal, or has no peers, is a plain filter, whose output has only replies. */
static bool has_network(const struct node_options *options)
{
	struct stat input;

	if (fstat(STDIN_FILENO, &input) || !(S_ISFIFO(input.st_mode) || S_ISSOCK(input.st_mode)))
		return false;
	return options->member_count > 1 || options->started_by_netfault;
}

static void announce_failure(enum exit_status status, const char *message)
{
	struct node *node = starting_node;
	const struct node_options *options = node->env.options;

	(void)message;
	if (status == EXIT_DONE || !has_network(options))
		return;
	announce_started();
	for (size_t i = 0; i < options->member_count; i++)
		if (!env_is_self(&node->env, options->members[i]))
			announce_data(node, wire_text_of(options->members[i]));
	announce_to_netfault(node);
	/* socat drops the unread output of a program that has failed. */
	nanosleep(&(struct timespec){ .tv_nsec = LINGER_NS }, nullptr);
}

void announce_starting(struct node *node)
{
	if (!has_data(node))
		return;
	starting_node = node;
	err_observe(announce_failure);
}

void announce_started(void)
{
	err_observe(nullptr);
}
