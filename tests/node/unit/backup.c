/* tags=tool:raft-node,tool:paxos-node,tier:quick */
/* lib/format/log/backup: a file that is not the whole one, byte for byte, is refused, wherever it is cut into pieces. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "lib/base/buf.h"
#include "lib/format/log/backup.h"
#include "lib/format/log/store.h"
#include "lib/node/kit/snapshot_text.h"

#include <stdio.h>
#include <string.h>

static void add(struct buf *file, const char *json)
{
	size_t len = strlen(json);
	char *line = buf_room(file, len + 10);

	file->len += (size_t)(store_snapshot_line(line, json, len) - line);
}

static struct buf example(void)
{
	struct buf file = {};

	add(&file, "{\"backup\":1,\"protocol\":\"raft\",\"state\":\"keys\",\"number\":72,\"index\":90}");
	add(&file, "{\"key\":\"x\",\"value\":1,\"index\":2}");
	add(&file, "{\"key\":\"\xc3\xa9\",\"value\":[\"a\\\"b\"],\"index\":90}");
	add(&file, "{\"end\":true,\"lines\":3}");
	return file;
}

/* Records behind the header, or -1 where something is wrong. */
static int read_all(const char *bytes, size_t len, size_t piece)
{
	struct backup_reader *b = backup_new();
	struct wire_text json;
	int records = 0;

	for (size_t at = 0; at < len; at += piece) {
		backup_feed(b, bytes + at, len - at < piece ? len - at : piece);
		while (backup_next(b, &json))
			records++;
	}
	if (backup_wrong(b, true))
		records = -1;
	backup_free(b);
	return records;
}

static void a_whole_file_is_read_in_pieces_of_any_size(void **state)
{
	struct buf file = example();

	(void)state;
	for (size_t piece = 1; piece <= file.len; piece++)
		assert_int_equal(read_all(file.at, file.len, piece), 2);
	buf_release(&file);
}

static void the_header_says_what_it_is(void **state)
{
	struct buf file = example();
	struct backup_reader *b = backup_new();
	struct wire_text json;

	(void)state;
	assert_null(backup_head(b));
	backup_feed(b, file.at, file.len);
	assert_true(backup_next(b, &json));
	assert_string_equal(backup_head(b)->protocol, "raft");
	assert_int_equal(backup_head(b)->number, 72);
	assert_int_equal(backup_head(b)->index, 90);
	assert_false(backup_head(b)->program);
	backup_free(b);
	buf_release(&file);
}

static void no_byte_may_differ(void **state)
{
	struct buf file = example();

	(void)state;
	for (size_t i = 0; i < file.len; i++)
		for (int bit = 0; bit < 8; bit++) {
			file.at[i] = (char)(file.at[i] ^ 1 << bit);
			assert_int_equal(read_all(file.at, file.len, file.len), -1);
			file.at[i] = (char)(file.at[i] ^ 1 << bit);
		}
	buf_release(&file);
}

static void nothing_may_be_missing_or_follow(void **state)
{
	struct buf file = example();

	(void)state;
	for (size_t len = 0; len < file.len; len++)
		assert_int_equal(read_all(file.at, len, 7), -1);
	buf_putc(&file, '\n');
	assert_int_equal(read_all(file.at, file.len, 7), -1);
	buf_release(&file);
}

static void another_version_is_told_from_garbage(void **state)
{
	static const char no_header[] =
		"line 1, byte 0: the file is not a backup, is compressed, or is truncated in its header";
	static const struct { const char *head, *why; } known[] = {
		{ "{\"backup\":2,\"number\":{}}", "line 1, byte 0: the backup was written by a newer release" },
		{ "{\"backup\":1,\"protocol\":\"raft\"}", "line 1, byte 0: the backup header is invalid" },
		{ "{\"last_included_index\":7}", no_header },
		{ "{\"backup\":", no_header },
	};

	(void)state;
	for (size_t i = 0; i < sizeof(known) / sizeof(*known); i++) {
		struct backup_reader *b = backup_new();
		struct buf file = {};
		struct wire_text json;

		add(&file, known[i].head);
		backup_feed(b, file.at, file.len);
		assert_false(backup_next(b, &json));
		assert_string_equal(backup_wrong(b, false), known[i].why);
		backup_free(b);
		buf_release(&file);
	}
}

static void a_chunk_neither_starts_nor_ends_inside_a_character(void **state)
{
	static const char euros[] = "\xe2\x82\xac\xe2\x82\xac";
	struct buf message = {};

	(void)state;
	assert_int_equal(snapshot_put_chunk(&message, euros + 1, 5, 5), -1);
	assert_int_equal(message.len, 0);
	assert_int_equal(snapshot_put_chunk(&message, euros, 6, 5), 3);
	buf_release(&message);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_whole_file_is_read_in_pieces_of_any_size),
		cmocka_unit_test(the_header_says_what_it_is),
		cmocka_unit_test(no_byte_may_differ),
		cmocka_unit_test(nothing_may_be_missing_or_follow),
		cmocka_unit_test(another_version_is_told_from_garbage),
		cmocka_unit_test(a_chunk_neither_starts_nor_ends_inside_a_character),
	};

	return cmocka_run_group_tests(tests, nullptr, nullptr);
}
