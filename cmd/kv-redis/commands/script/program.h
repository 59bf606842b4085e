/*
 * program: compiles a script, and runs it.
 *
 * A program is the image of a Lua state that has the libraries and the compiled script, and that has never run a script.
 * Each run starts from a copy of the image, so nothing can pass from one run to the next.
 */
#ifndef KV_REDIS_SCRIPT_PROGRAM_H
#define KV_REDIS_SCRIPT_PROGRAM_H

#include "cmd/kv-redis/commands/call.h"
#include "cmd/kv-redis/commands/script/digest.h"
#include "cmd/kv-redis/commands/script/heap.h"

struct program {
	struct digest digest;
	struct heap_image *image;
	enum program_access { PROGRAM_UNDECLARED, PROGRAM_WRITES, PROGRAM_NO_WRITES } access;   /* by its #! line */
};

/* Sets the image, which the caller frees, and the access.  After a failure it replies, and returns false. */
bool program_compile(struct program *, struct call *, struct wire_text source);

/* Runs the program with the keys and arguments of this EVAL or EVALSHA, and replies.  A limit aborts the command. */
void program_run(const struct program *, struct call *, uint64_t seed);

#endif
