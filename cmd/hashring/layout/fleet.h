/*
 * fleet: nodes with the ring over them, made from what the command line says:
 * a list, a file or a state file.  All but fleet_try end the process with a message
 * where that cannot be done.
 */
#ifndef HASHRING_FLEET_H
#define HASHRING_FLEET_H

#include "lib/base/err.h"
#include "cmd/hashring/layout/state.h"

struct fleet_conf {
	const struct ring_algo *algo;   /* NULL: none was named */
	struct ring_conf ring;
	const char *list;               /* -n */
	const char *list_name;          /* what a message calls it; NULL: --nodes */
	const char *file;               /* -f */
	const char *state;              /* --state */
	bool like;                      /* the nodes are as the algorithm's program has them */
	const char *section;            /* of its configuration */
	const char *replication;        /* Cassandra's */
	uint32_t capacity;              /* of a new numbering; 0 chooses */
	bool numbered;                  /* the list's order is the numbering */
	bool warn_size;
	bool lazy;                      /* one thread looks keys up, and calls ring_prepare first */
};

/* The ring points into it: it stays where it was made. */
struct fleet {
	struct state state;             /* algorithm, nodes and, where there is one, the numbering */
	struct ring *ring;
	uint32_t replicas;              /* by conf.replication; 0: not said */
};

/* Which instructions this machine has, less those that FAULTLINE_CPU (scalar, avx2) forbids. */
unsigned fleet_cpu(void);

/* The SipHash key that a file of 16 to 4096 bytes stands for. */
void fleet_key(const char *path, uint8_t key[16]);

/* Why there is none. */
struct fleet_fault {
	enum exit_status status;        /* that a tool would end with */
	bool usage;                     /* the options are to blame */
	char why[2048];
};

/* From the conf's list, file and state.  0; or -1, with nothing to release. */
__attribute__((warn_unused_result))
int fleet_try(struct fleet *, const struct fleet_conf *, struct fleet_fault *);
void fleet_load(struct fleet *, const struct fleet_conf *);

/* Loads the conf's list or file into a zeroed state, in the user's order, and builds no ring. */
void fleet_load_nodes(struct state *, const struct fleet_conf *);

/*
 * OLD and NEW of --diff: each a list, a file of nodes or a state file.  A new list
 * of a numbered algorithm takes its numbering from the old one.
 */
void fleet_load_two(struct fleet *was, struct fleet *is, const struct fleet_conf *, const char *was_text,
		    const char *is_text);

/* Makes or changes the state file and says what it did on stderr. */
void fleet_update(const struct fleet_conf *);

void fleet_release(struct fleet *);

#endif
