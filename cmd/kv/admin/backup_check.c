/* backup --check: verifies a backup without a cluster, with the reader of --restore, and describes it. */
#include "lib/format/log/backup.h"
#include "cmd/kv/keys/contents.h"
#include "cmd/kv/command/source.h"
#include "lib/base/sharing.h"

#include <errno.h>
#include <inttypes.h>
#include <jansson.h>
#include <unistd.h>

enum { READ_BYTES = 1 << 18 };

static size_t read_some(int fd, const char *name, char bytes[static READ_BYTES])
{
	ssize_t len;

	do
		len = read_blocking(fd, bytes, READ_BYTES);
	while (len < 0 && errno == EINTR);
	if (len < 0)
		die(EXIT_SYSTEM, "cannot read '%s': %s", name, strerror(errno));
	return (size_t)len;
}

static void add_records(struct backup_reader *reader, struct contents *contents)
{
	struct wire_text record;

	while (backup_next(reader, &record)) {
		const char *wrong;

		contents->program = backup_head(reader)->program;
		wrong = contents_add(contents, record);
		if (wrong) {
			backup_reject(reader, wrong);
			return;
		}
	}
}

/* Reads the whole file, and exits unless it is a complete backup. */
static void verify(int fd, const char *name, struct backup_reader *reader, struct contents *contents)
{
	static char bytes[READ_BYTES];
	size_t len = read_some(fd, name, bytes);
	const char *wrong = nullptr;

	if (!len)
		die(EXIT_DATA, "'%s', line 1, byte 0: the file is empty", name);
	while (len && !wrong) {
		backup_feed(reader, bytes, len);
		add_records(reader, contents);
		len = backup_wrong(reader, false) ? 0 : read_some(fd, name, bytes);
		wrong = backup_wrong(reader, !len);
	}
	if (wrong)
		die(EXIT_DATA, "'%s', %s", name, wrong);
}

static void print_json(const struct backup_head *head, const struct contents *contents)
{
	uint64_t index = head->index + contents->offset;

	command_print_object(json_pack("{s:I,s:o,s:I,s:s,s:s}",
				       "index", (json_int_t)index,
				       "keys", head->program ? json_null() : json_integer((json_int_t)contents->keys),
				       "registers", (json_int_t)contents->registers,
				       "state", head->program ? "program" : "keys",
				       "protocol", head->protocol));
}

static void put_count(struct buf *text, uint64_t count, const char *noun)
{
	buf_printf(text, ", %" PRIu64 " %s%s", count, noun, count == 1 ? "" : "s");
}

static void print_text(const struct backup_head *head, const struct contents *contents)
{
	struct buf text = {};

	buf_printf(&text, "valid: index %" PRIu64, head->index + contents->offset);
	if (head->program)
		buf_puts(&text, ", the state of a --machine program");
	else
		put_count(&text, contents->keys, "key");
	if (contents->registers)
		put_count(&text, contents->registers, "Paxos register");
	command_print_line("%.*s", (int)text.len, text.at);
	buf_release(&text);
}

void command_backup_check(struct command *c)
{
	int fd = source_open(c, c->operand[0], "the backup");
	struct backup_reader *reader = backup_new();
	struct contents contents = {};

	verify(fd, source_name(c->operand[0]), reader, &contents);
	if (c->json)
		print_json(backup_head(reader), &contents);
	else
		print_text(backup_head(reader), &contents);
	contents_release(&contents);
	backup_free(reader);
	close(fd);
}
