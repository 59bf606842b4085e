/*
 * options: what netfault's options say, made into struct net_options.
 *
 * One function an option that names something or that lib/format/plan reads; what is not right ends the process with status
 * 2 and a line that names the option and its text, or the plan's file and line.
 */
#ifndef NETFAULT_OPTIONS_H
#define NETFAULT_OPTIONS_H

#include "lib/base/cli/opt.h"
#include "cmd/netfault/maelstrom/maelstrom.h"
#include "cmd/netfault/kit/settings.h"

/* An option as it was given. */
struct net_word {
	int id;
	bool is_short;
	const char *name, *argument;            /* the long name */
	char flag[sizeof("--") + OPT_NAME_BYTES_MAX];
};

/* It lives as long as the process, and is never released. */
struct net_setup {
	struct net_word *word;                  /* all options; ends with a zeroed element */
	const char **traced;                    /* options.given, with room for one more option */
	struct net_options options;             /* its pointers lead to what follows */
	struct net_node node[NET_NODES_MAX];
	size_t single;                          /* nodes that are in no group: the first ones */
	struct net_group group[NET_NODES_MAX];
	struct net_node client[NET_PROCESSES_MAX];
	struct net_peer peer[NET_PEERS_MAX];
	struct net_listen listen[NET_LISTENS_MAX];
	struct net_tcp tcp[NET_TCPS_MAX];
	struct maelstrom_options workload;      /* no workload: there is none */
	struct fault_order *order;              /* --link and --plan */
	struct net_place *place;                /* of each */
	size_t orders;
	bool plan_is_stdin;                     /* of one --plan */
	bool plan_is_piped;                     /* one --plan cannot be read a second time */
};

/* All zero before; then everything is as without options. */
void net_setup_init(struct net_setup *);

/* -n, --peer, --group, --client, --listen and its like; the option's argument is kept. */
void net_setup_nodes(struct net_setup *, const struct opt_state *);
void net_setup_peer(struct net_setup *, const struct opt_state *);
void net_setup_group(struct net_setup *, const struct opt_state *);
void net_setup_client(struct net_setup *, const struct opt_state *);
/* Adds the client host of --ready, if that was given.  Call it after all other options. */
void net_setup_ready(struct net_setup *);
/* Decides whether the run is a hub.  Call it after all options. */
void net_setup_hub(struct net_setup *);
void net_setup_tcp(struct net_setup *, const struct opt_state *);
void net_setup_service(struct net_setup *, const struct opt_state *);
void net_setup_rights(struct net_setup *, const char *path);
void net_setup_listen(struct net_setup *, const struct opt_state *, enum access);
void net_setup_relay(struct net_setup *, const struct opt_state *);
void net_setup_background(struct net_setup *, const struct opt_state *);
/* --loss .. --rate, the name without its hyphens. */
void net_setup_fault(struct net_setup *, const struct opt_state *, const char *name);
void net_setup_link(struct net_setup *, const struct opt_state *);
void net_setup_plan(struct net_setup *, const struct opt_state *);
void net_setup_nemesis(struct net_setup *, const struct opt_state *);

/* After the last option: the members, the commands, and what faults there may be. */
void net_setup_check(struct net_setup *);
/* The part of that which is about faults. */
void net_setup_check_faults(struct net_setup *);
/* Takes seed and date from the trace of --replay, or chooses a seed, which it prints if the run is sure to use it. */
void net_setup_seed(struct net_setup *);
/* Then: exits if the run would empty or remove a file that it has yet to read. */
void net_setup_check_files(const struct net_setup *);

/* Warns of the first planned fault that can have no effect. */
void net_warn_without_effect(const struct net_setup *);

#endif
