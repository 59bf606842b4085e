/*
 * receive: a snapshot that comes in chunks.
 *
 * Its lines are checked as they come, so that nothing has to be read again before it gets its name.
 */
#include "lib/format/log/inside.h"

#include <inttypes.h>

static int begin(struct store *s, uint64_t index, struct store_report *report)
{
	snapshot_file_abandon(s, &s->received);
	line_release(&s->received_lines.reader);
	s->received_lines = (struct snapshot_lines){ 0 };
	line_init(&s->received_lines.reader, STORE_LINE_BYTES_MAX);
	return snapshot_file_open(s, &s->received, index, ".received.part", report);
}

int store_snapshot_receive(struct store *s, uint64_t index, uint64_t offset, const char *bytes, size_t len,
			   struct store_report *report)
{
	size_t json_len;

	if (offset == 0) {
		int rc = begin(s, index, report);

		if (rc)
			return rc;
	}
	if (s->received.fd < 0 || s->received.index != index || s->received.bytes != offset) {
		folder_say(&s->folder, NULL, report,
			   ": the chunk at byte %" PRIu64 " of snapshot %" PRIu64 " is out of sequence", offset, index);
		return STORE_ENONE;
	}
	if (!s->received_lines.why) {
		line_feed(&s->received_lines.reader, bytes, len);
		while (snapshot_lines_next(&s->received_lines, &json_len))
			;
	}
	return snapshot_file_write(s, &s->received, bytes, len, report);
}

uint64_t store_snapshot_received_lines(const struct store *s)
{
	return s->received_lines.lines;
}

void store_snapshot_discard(struct store *s, uint64_t upto)
{
	if (s->received.index > upto || s->received.fd < 0)
		return;
	snapshot_file_abandon(s, &s->received);
	line_release(&s->received_lines.reader);
}

int store_snapshot_install(struct store *s, uint64_t index, uint64_t *bytes, struct store_report *report)
{
	struct snapshot_lines *lines = &s->received_lines;
	int rc;

	if (s->received.fd < 0 || s->received.index != index) {
		folder_say(&s->folder, NULL, report, ": snapshot %" PRIu64 " was not received", index);
		return STORE_ENONE;
	}
	*bytes = s->received.bytes;
	s->received.sum = lines->sum;
	rc = snapshot_lines_end(lines, s, index, s->received.bytes, report);
	/* After a crash, a start accepts the snapshot of a former cluster only if the manifest lists it. */
	if (!rc && origin_adopt_snapshot(s, s->received.name) && index > s->snapshot_newest)
		rc = manifest_raise(s, (struct manifest){ .sum = sum_of_snapshot(index, s->received.sum) }, report);
	if (!rc)
		rc = snapshot_file_publish(s, &s->received, report);
	snapshot_file_abandon(s, &s->received);
	line_release(&lines->reader);
	return rc;
}
