/* external_inside: what external.c and external_snapshot.c share. */
#ifndef NODE_EXTERNAL_INSIDE_H
#define NODE_EXTERNAL_INSIDE_H

#include "lib/kv/session.h"
#include "lib/node/external_checks.h"
#include "lib/node/external_program.h"
#include "lib/node/external_queue.h"
#include "lib/node/external_text.h"
#include "lib/node/machine.h"

#define PASSED_OVER "\"type\":\"error\",\"code\":14,\"text\":\"" MACHINE_PASSED_OVER "\""

struct external {
	struct node *node;
	struct program_options options;
	char *command;
	struct program *program;
	bool asked;                     /* the program was given something: it is not as new */
	bool hung;                      /* it has failed, or hangs in lockstep: it is of no more use */
	bool works;                     /* it, or a program before it, has answered a line */
	bool probe;                     /* it must answer a request for a snapshot before it gets a command */
	uint64_t last_answered;         /* the command of its last answer, or 0 if that answered no command */
	struct external_queue queue;
	size_t command_bytes;           /* of the commands in it */
	size_t in_sessions;             /* how many of them are of sessions */
	size_t snapshots;               /* in it; all but the last were abandoned */
	struct sessions sessions;
	enum { SNAPSHOT_OFF, SNAPSHOT_ASKED, SNAPSHOT_NONE, SNAPSHOT_HERE } snapshot;
	struct buf snapshot_lines;      /* HERE: not handed out yet */
	struct buf restore;             /* the program's state, between reset and loaded */
	struct buf inside;              /* the answer last made */
	uint64_t given;                 /* commands, ever */
	struct external_texts texts;
	struct checks checks;
};

/* --- external.c --- */

void external_ask(struct external *e, struct waiting w);

/* --- external_snapshot.c; those that take `m` are members of struct machine --- */

void external_ask_snapshot(struct external *e);
void external_take_snapshot(struct external *e, struct wire_text value);
void external_snapshot_begin(void *m);
enum machine_more external_snapshot_next(void *m, size_t bytes, struct buf *lines);
void external_snapshot_abandon(void *m);
void external_init_sessions(struct external *e);
void external_reset(void *m);
bool external_load(void *m, const char *line, size_t len);
void external_loaded(void *m, uint64_t index);

#endif
