/* tags=tool:raft-node,tool:paxos-node,tier:quick */
/*
 * libFuzzer: the templates for plain writes and forwarded requests, batches and replies agree with the general paths.
 *
 * An input is lines.  Each request that a leader would log joins a batch, and an invalid line ends that batch.  A body that is a batch
 * itself, however malformed, goes to a third store, which must survive it.
 */
#include "tests/fuzz/fuzz.h"
#include "tests/node/unit/batch_twins.h"

static struct twins twins, victim;

static void end_batch(void)
{
	if (!twins.count)
		return;
	twins_pack(&twins);
	twins_apply(&twins);
}

static void handle_line(struct wire_text text)
{
	struct wire_line line;
	struct batch batch;
	const char *error;
	bool is_request;

	check_template(text);
	check_forward_items(text);
	check_wide_readers(text);
	check_reply(wire_text_of("n1"), text);
	if (wire_parse(&line, text.p, text.len) || twins.count == BATCH_COMMANDS_MAX) {
		end_batch();
		return;
	}
	is_request = kv_classify(line.type.p, line.type.len, line.body.p, line.body.len, &error).kind != KV_UNKNOWN && !error;
	if (batch_parse(line.body, &batch)) {
		/* No client can make a leader log a batch of its own. */
		CHECK(!is_request);
		kv_apply_batch(victim.batched, ++victim.batched_index, &batch, &victim.batched_reply, nullptr);
	} else if (is_request) {
		twins_add(&twins, line.body);
	}
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct buf snapshot;

	twins_init(&twins);
	twins_init(&victim);
	for (size_t at = 0, len; at < size; at += len + 1) {
		const uint8_t *newline = memchr(data + at, '\n', size - at);

		len = newline ? (size_t)(newline - data) - at : size - at;
		handle_line((struct wire_text){ (const char *)data + at, len });
	}
	end_batch();
	twins_compare_and_reload(&twins);
	snapshot = reload(&victim.batched);
	buf_release(&snapshot);
	twins_release(&twins);
	twins_release(&victim);
	return 0;
}
