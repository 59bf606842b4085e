/*
 * node_program_rig: a state machine that replies only when the test says so, like a --machine program.
 *
 * It has no state.  It records the calls that it gets for expect_program.
 */
#ifndef TESTS_NODE_PROGRAM_RIG_H
#define TESTS_NODE_PROGRAM_RIG_H

#include "tests/node/unit/node_rig.h"

#define COMMAND "{'type':'apply','command':1}"

static struct {
	struct buf calls;
	bool full;                      /* it accepts no further command */
} program;

#define expect_program(expected) assert_string_equal(take_calls(&program.calls), expected)

static inline void program_record(const char *call, uint64_t index)
{
	buf_printf(&program.calls, "%s%s", program.calls.len ? " " : "", call);
	if (index)
		buf_printf(&program.calls, "(%" PRIu64 ")", index);
}

static inline struct kv_class program_classify(void *state, struct wire_text type, struct wire_text body,
						  const char **error)
{
	(void)state, (void)body, (void)error;
	return wire_text_is(type, "apply") ? (struct kv_class){ KV_WRITE, 1 } : (struct kv_class){ KV_UNKNOWN, 0 };
}

static inline bool program_apply(void *state, uint64_t index, struct wire_text command, struct buf *reply)
{
	(void)state, (void)command, (void)reply;
	program_record("apply", index);
	return false;
}

static inline bool program_pass_over(void *state, uint64_t index, struct wire_text command, struct buf *reply)
{
	(void)state, (void)command, (void)reply;
	program_record("pass_over", index);
	return false;
}

static inline void program_put_checks(const void *state, uint64_t after, uint64_t upto, struct buf *entry)
{
	(void)state, (void)after, (void)upto, (void)entry;
}

static inline bool program_ready(void *state)
{
	(void)state;
	return !program.full;
}

static inline void program_snapshot_begin(void *state)
{
	(void)state;
	program_record("snapshot", 0);
}

static inline enum machine_more program_snapshot_next(void *state, size_t bytes, struct buf *lines)
{
	(void)state, (void)bytes, (void)lines;
	return MACHINE_END;
}

static inline void program_reset(void *state)
{
	(void)state;
	program_record("reset", 0);
}

static inline void program_close(void *state)
{
	(void)state;
	buf_release(&program.calls);
	program.full = false;
}

static const struct machine program_machine = {
	.classify = program_classify, .apply = program_apply, .pass_over = program_pass_over,
	.put_checks = program_put_checks, .ready = program_ready, .snapshot_begin = program_snapshot_begin,
	.snapshot_next = program_snapshot_next, .reset = program_reset, .close = program_close,
};

/* Starts a node with --machine, which decides in the log whether a command is final or skipped. */
static inline void start_program(enum module module)
{
	rig_start((struct setup){ .module = module, .machine = &program_machine });
	options.machine = "program";
}

/* The program replies to the commands up to this index. */
static inline void program_replies(uint64_t upto)
{
	for (uint64_t index = apply_index(node.apply) + 1; index <= upto; index++)
		apply_machine_replied(node.apply, index, json_text("'type':'apply_ok','result':%" PRIu64, index));
}

#endif
