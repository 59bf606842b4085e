/* What happens to the directory of a node from outside: a power failure, damage, removal. */
#include "lib/base/err.h"
#include "lib/format/log/record.h"
#include "tests/node/search/world.h"

#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <glob.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

enum { SECTOR_BYTES = 512, BLOCK_BYTES = 4096 };

static int remove_one(const char *path, const struct stat *st, int kind, struct FTW *place)
{
	(void)st, (void)kind, (void)place;
	return remove(path);
}

void directory_remove(const char *path)
{
	if (nftw(path, remove_one, 4, FTW_DEPTH | FTW_PHYS) && errno != ENOENT)
		die(EXIT_SYSTEM, "cannot remove '%s': %s", path, strerror(errno));
}

glob_t directory_files(const char *path, const char *pattern)
{
	glob_t files = {};

	glob(text_of("%s/%s", path, pattern), GLOB_BRACE, nullptr, &files);
	return files;
}

static glob_t files_of(const struct node *n, const char *pattern)
{
	return directory_files(n->name, pattern);
}

void directory_clear(const char *path)
{
	glob_t files = directory_files(path, "*");

	for (size_t i = 0; i < files.gl_pathc; i++)
		directory_remove(files.gl_pathv[i]);
}

const char *directory_segment(const struct node *n, uint64_t file)
{
	glob_t files = files_of(n, "*.log");

	return files.gl_pathc ? files.gl_pathv[files.gl_pathc - 1 - file % files.gl_pathc] : nullptr;
}

const char *directory_snapshot_path(const struct node *n, uint64_t index)
{
	return text_of("%s/%016" PRIu64 ".snapshot", n->name, index);
}

uint64_t directory_snapshot(const struct node *n)
{
	glob_t files = files_of(n, "*.snapshot");

	return files.gl_pathc ? strtoull(strchr(files.gl_pathv[files.gl_pathc - 1], '/') + 1, nullptr, 10) : 0;
}

struct buf directory_read_file(const char *path)
{
	struct buf text = {};
	int fd = open(path, O_RDONLY | O_CLOEXEC);

	if (fd >= 0 && is_unopenable(fd)) {
		close(fd);
		fd = -1;
	}
	for (ssize_t got; fd >= 0 && (got = read(fd, buf_room(&text, BLOCK_BYTES), BLOCK_BYTES)) > 0;)
		text.len += (size_t)got;
	if (fd >= 0)
		close(fd);
	*buf_room(&text, 1) = '\0';
	return text;
}

void directory_copy_file(const char *from, const char *to)
{
	struct buf text = directory_read_file(from);
	int fd = open(to, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);

	if (fd < 0 || write(fd, text.at, text.len) != (ssize_t)text.len || close(fd))
		die(EXIT_SYSTEM, "cannot write '%s': %s", to, strerror(errno));
	buf_release(&text);
}

void directory_copy(const char *from, const char *to)
{
	glob_t files = directory_files(from, "*");

	directory_remove(to);
	if (mkdir(to, 0700))
		die(EXIT_SYSTEM, "cannot create '%s': %s", to, strerror(errno));
	for (size_t i = 0; i < files.gl_pathc; i++)
		directory_copy_file(files.gl_pathv[i], text_of("%s%s", to, strrchr(files.gl_pathv[i], '/')));
}

bool is_whole_snapshot(const char *text, size_t len)
{
	const char *last = nullptr;

	for (const char *line = text, *end; line < text + len; line = end + 1) {
		end = memchr(line, '\n', (size_t)(text + len - line));
		if (!end || !record_whole(line, (size_t)(end - line)))
			return false;
		last = line;
	}
	return last && !strncmp(last + RECORD_HEAD_BYTES, "{\"end\":", strlen("{\"end\":"));
}

bool directory_snapshot_is_whole(const struct node *n)
{
	struct buf text = directory_read_file(directory_snapshot_path(n, directory_snapshot(n)));
	bool whole = is_whole_snapshot(text.at, text.len);

	buf_release(&text);
	return whole;
}

bool directory_file_has(const char *path, const char *words)
{
	struct buf text = directory_read_file(path);
	bool has = strstr(text.at, words);

	buf_release(&text);
	return has;
}

bool directory_has(const struct node *n, const char *words)
{
	glob_t files = files_of(n, "*.log");
	bool has = false;

	for (size_t i = 0; i < files.gl_pathc && !has; i++)
		has = directory_file_has(files.gl_pathv[i], words);
	return has;
}

/* --- Power --- */

void directory_open_journal(struct node *n)
{
	n->journal_fd = memfd_create("journal", MFD_CLOEXEC);
	if (n->journal_fd < 0 || ftruncate(n->journal_fd, sizeof(*n->journal)))
		die(EXIT_SYSTEM, "cannot make a journal: %s", strerror(errno));
	n->journal = mmap(nullptr, sizeof(*n->journal), PROT_READ | PROT_WRITE, MAP_SHARED, n->journal_fd, 0);
	if (n->journal == MAP_FAILED)
		die(EXIT_SYSTEM, "cannot map a journal: %s", strerror(errno));
}

void directory_forget_journal(struct node *n)
{
	if (n->journal)
		n->journal->calls = n->journal->bytes = 0;
}

static void undo_name(const struct node *n, const struct disk_call *call)
{
	const char *name = text_of("%s/%s", n->name, call->name), *other = text_of("%s/%s", n->name, call->other);

	tell("the power failure undoes the %s of %s", call->kind == CALL_CREATE ? "creation" :
	     call->kind == CALL_RENAME ? "renaming" : "removal", name);
	if (call->kind == CALL_CREATE)
		unlink(name);
	else
		rename(other, name);
}

static int open_inode(const glob_t *files, uint64_t inode)
{
	struct stat st;

	for (size_t i = 0; i < files->gl_pathc; i++)
		if (!stat(files->gl_pathv[i], &st) && st.st_ino == inode)
			return open(files->gl_pathv[i], O_WRONLY | O_CLOEXEC);
	return -1;
}

/* Each sector keeps its new bytes or gets the old ones back. A file that grew may be cut anywhere in its new part. */
static void undo_write(const struct journal *journal, const struct disk_call *call, int fd, uint64_t percent)
{
	uint64_t end = call->offset + call->bytes, size = (uint64_t)lseek(fd, 0, SEEK_END);

	for (uint64_t at = call->offset, next; at < end; at = next) {
		next = (at / SECTOR_BYTES + 1) * SECTOR_BYTES;
		next = next < end ? next : end;
		if (random_below(&world.dice, 100) < percent)
			(void)!pwrite(fd, journal->replaced + call->at + (at - call->offset), next - at, (off_t)at);
	}
	if (size > call->size && random_below(&world.dice, 100) < percent) {
		uint64_t kept = random_below(&world.dice, size - call->size) / SECTOR_BYTES * SECTOR_BYTES;

		(void)!ftruncate(fd, (off_t)(call->size + (percent == 100 ? 0 : kept)));
	}
}

/* Names reach the disk in their order, so only the last changes of names are undone. */
void directory_cut_power(struct node *n)
{
	const struct journal *journal = n->journal;
	uint64_t percent = random_below(&world.dice, 2) ? 100 : 50;
	glob_t files;

	for (uint32_t i = journal->calls; i-- > 0;) {
		if (journal->call[i].kind == CALL_WRITE)
			continue;
		if (random_below(&world.dice, 100) >= percent)
			break;
		undo_name(n, &journal->call[i]);
	}
	files = files_of(n, "*");
	for (uint32_t i = journal->calls; i-- > 0;) {
		const struct disk_call *call = &journal->call[i];
		int fd = call->kind == CALL_WRITE ? open_inode(&files, call->inode) : -1;

		if (fd < 0)
			continue;
		tell("the power failure undoes %" PRIu64 " %% of a write of %s at byte %" PRIu64, percent, n->name,
		     call->offset);
		undo_write(journal, call, fd, percent);
		close(fd);
	}
	directory_forget_journal(n);
}

/* --- Damage --- */

/* Where the last record of the file begins. */
static size_t last_record(int fd)
{
	size_t len = (size_t)lseek(fd, 0, SEEK_END);
	char *text = must_malloc(len);

	if (pread(fd, text, len, 0) != (ssize_t)len)
		len = 0;
	while (len && text[len - 1] == '\n')
		len--;
	while (len && text[len - 1] != '\n')
		len--;
	free(text);
	return len;
}

static bool spoil(int fd, enum damage how, size_t at)
{
	static const char zeros[BLOCK_BYTES];
	size_t size = (size_t)lseek(fd, 0, SEEK_END), block = at / BLOCK_BYTES * BLOCK_BYTES;
	char byte;

	if (how == DAMAGE_TRUNCATE)
		return !ftruncate(fd, (off_t)(at % 2 ? at : block));
	if (how == DAMAGE_ZERO)
		return pwrite(fd, zeros, size - block < BLOCK_BYTES ? size - block : BLOCK_BYTES, (off_t)block) > 0;
	if (pread(fd, &byte, 1, (off_t)at) != 1 || byte == '\n')
		return false;
	byte ^= 1;
	return pwrite(fd, &byte, 1, (off_t)at) == 1;
}

/* The file gets the contents of the one before it, if both are segments or both are snapshots. */
static bool replace(int fd, const glob_t *files, size_t i)
{
	struct buf text = {};
	bool done;

	if (i && strlen(files->gl_pathv[i - 1]) == strlen(files->gl_pathv[i]))
		text = directory_read_file(files->gl_pathv[i - 1]);
	done = text.len && !ftruncate(fd, 0) && pwrite(fd, text.at, text.len, 0) > 0;
	buf_release(&text);
	return done;
}

/* A block of some file lands here. A block within one record is left out, because it can look like a torn write. */
static bool misdirect(int fd, const glob_t *files, size_t at)
{
	struct buf text = directory_read_file(files->gl_pathv[random_below(&world.dice, files->gl_pathc)]);
	size_t size = (size_t)lseek(fd, 0, SEEK_END), to = at / BLOCK_BYTES * BLOCK_BYTES, from, len;
	char old[BLOCK_BYTES];
	bool done;

	while (text.len && text.at[text.len - 1] == '\n')
		text.len--;
	from = random_below(&world.dice, text.len) / BLOCK_BYTES * BLOCK_BYTES;
	len = MIN(MIN(BLOCK_BYTES, size - to), text.len - from);
	done = pread(fd, old, len, (off_t)to) == (ssize_t)len && at - to < len && old[at - to] != text.at[from + at - to] &&
	       memchr(text.at + from, '\n', len) && pwrite(fd, text.at + from, len, (off_t)to) > 0;
	buf_release(&text);
	return done;
}

static bool damage_file(int fd, enum damage how, const glob_t *files, size_t i, size_t at)
{
	switch (how) {
	case DAMAGE_REMOVE:
		return !unlink(files->gl_pathv[i]);
	case DAMAGE_REPLACE:
		return replace(fd, files, i);
	case DAMAGE_MISDIRECT:
		return misdirect(fd, files, at);
	case DAMAGE_UNOPENABLE:
		return !fchmod(fd, S_IRUSR | S_IWUSR | UNOPENABLE_MODE);
	default:
		return spoil(fd, how, at);
	}
}

static uint64_t in_manifest(const struct node *n, const char *name)
{
	const char *field = strstr(directory_read_file(text_of("%s/manifest", n->name)).at, text_of("\"%s\":", name));

	return field ? strtoull(strchr(field, ':') + 1, nullptr, 10) : NEVER;
}

bool directory_has_dropped(const struct node *n, const char *segment)
{
	uint64_t first = in_manifest(n, "first");

	return first != NEVER && strtoull(strchr(segment, '/') + 1, nullptr, 10) < first;
}

/* Does the next start have to read this file? Only a manifest that names the newest snapshot settles that. */
static bool is_needed(const struct node *n, const char *path, size_t at)
{
	uint64_t number = strtoull(strchr(path, '/') + 1, nullptr, 10), snapshot = directory_snapshot(n);
	char *needed = strstr(directory_read_file(text_of("%s/manifest", n->name)).at, "\"needed\":[");
	uint64_t segment = needed ? strtoull(strchr(needed, '[') + 1, &needed, 10) : 0;

	if (in_manifest(n, "snapshot") != snapshot)
		return false;
	if (strstr(path, ".snapshot"))
		return number == snapshot;
	if (needed && (number < segment || (number == segment && at < strtoull(needed + 1, nullptr, 10))))
		return false;
	return number >= in_manifest(n, "first") && number <= in_manifest(n, "last");
}

/* A change that leaves the last line a valid start of a record passes as a torn write. A wrong checksum does not. */
static size_t byte_at(uint64_t place, size_t last_record)
{
	return place == LAST_RECORD ? last_record + 1 + last_record % 4 : last_record * (place % 1000) / 1000;
}

bool directory_damage(struct node *n, enum damage how, uint64_t file, uint64_t place)
{
	glob_t files = files_of(n, file == OLDEST_SEGMENT ? "*.log" :
				file < SNAPSHOTS_ONLY ? "{*.snapshot,*.log}" : "*.snapshot");
	size_t last = files.gl_pathc - 1;
	size_t i = files.gl_pathc && file != OLDEST_SEGMENT ? last - file % SNAPSHOTS_ONLY % files.gl_pathc : 0;
	const char *path = files.gl_pathc ? files.gl_pathv[i] : nullptr;
	int fd = path ? open(path, O_RDWR | O_CLOEXEC) : -1;
	size_t records = fd < 0 ? 0 : last_record(fd), at = byte_at(place, records);
	bool done = false, needed = path && is_needed(n, path, at);
	bool is_new = path && strstr(path, ".snapshot") && directory_snapshot(n) > n->report.snapshot;

	/* Without its only file the directory would be an empty one, which is another fault. */
	if (records && (files.gl_pathc > 1 || file == SNAPSHOTS_ONLY || how == DAMAGE_FLIP || how == DAMAGE_ZERO || how >= DAMAGE_MISDIRECT))
		done = damage_file(fd, how, &files, i, at);
	if (fd >= 0)
		close(fd);
	if (!done)
		return false;
	tell("%s is damaged at byte %zu of %zu", path, at, records);
	n->must_refuse = needed;
	if (n->damaged_ns != NEVER)
		n->damaged_ns = is_new ? NEVER : world.now_ns;
	return true;
}

/* The newest segment with records stays as it is. Its older copy would be a rollback, which rollback.c covers. */
bool directory_restore_older(struct node *n, const char *older, uint64_t file)
{
	glob_t segments = files_of(n, "*.log"), files = directory_files(older, "{*.log,*.snapshot,manifest}");
	const char *newest = nullptr;
	bool done = false;

	for (size_t i = 0; i < segments.gl_pathc; i++)
		if (directory_file_has(segments.gl_pathv[i], "{"))
			newest = strchr(segments.gl_pathv[i], '/');
	for (size_t i = 0; i < files.gl_pathc && newest; i++) {
		const char *name = strchr(files.gl_pathv[i], '/');

		if ((file != ALL_FILES && i != file % files.gl_pathc) || !strcmp(name, newest))
			continue;
		tell("%s%s is replaced with an older copy", n->name, name);
		directory_copy_file(files.gl_pathv[i], text_of("%s%s", n->name, name));
		done = true;
	}
	return done;
}
