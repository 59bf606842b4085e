/* gaps: the changes that the journal cannot undo, and the calls that were refused, so that a verdict can name them. */
#include "lib/format/unsynced/writer.h"
#include "lib/base/err.h"
#include "lib/base/path.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

const char *unsynced_gap_text(enum unsynced_gap gap)
{
	static const char *const texts[UNSYNCED_GAPS] = {
		[GAP_LARGE_MAPPING] = "stores to a mapped file that is too large",
		[GAP_MANY_MAPPINGS] = "stores to more than 256 mapped files",
		[GAP_UNREADABLE] = "changes to a file that only another user can read",
		[GAP_UNSEARCHABLE] = "changes to names below a directory without search permission",
		[GAP_SHIFT] = "inserted or collapsed ranges of a file",
		[GAP_STORE_ORDER] = "crashes between stores through a mapping",
		[GAP_OWNER] = "lost changes of owner",
		[GAP_TIMES] = "lost changes of timestamps",
		[GAP_EXTENDED_ATTRIBUTES] = "extended attributes",
		[GAP_OVERLAP] = "overlapping writes and flushes beside a thread that spins or polls",
	};

	return texts[gap];
}

void journal_note_gap(enum unsynced_gap gap)
{
	journal_head->gaps |= 1U << gap;
}

unsigned unsynced_gaps(const char *directory)
{
	struct journal_head *head = journal_map(directory, 0);
	unsigned gaps;

	if (!head)
		return 0;
	gaps = (unsigned)head->gaps;
	journal_unmap(head);
	return gaps;
}

void unsynced_read_refusals(const char *directory, struct buf *lines)
{
	char *path = path_of(directory, REFUSED_NAME), line[LINE_MAX];
	FILE *file = fopen(path, "re");

	while (file && fgets(line, sizeof(line), file))
		buf_puts(lines, line);
	if (file)
		fclose(file);
	free(path);
}

void journal_note_refusal(const char *text)
{
	static struct buf noted;
	char *path;
	FILE *file;

	if (noted.len && memmem(noted.at, noted.len, text, strlen(text)))
		return;
	buf_puts(&noted, text);
	path = path_of(journal_directory, REFUSED_NAME);
	file = fopen(path, "ae");
	if (!file || fprintf(file, "%s\n", text) < 0 || fclose(file))
		die(EXIT_SYSTEM, "cannot write '%s': %s", path, strerror(errno));
	free(path);
}
