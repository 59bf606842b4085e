/* inodes: see inodes.h */
#include "lib/format/inodes.h"
#include "lib/base/buf.h"
#include "lib/base/err.h"

#include <errno.h>
#include <fcntl.h>
#include <search.h>
#include <stdatomic.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

/* Virtual inode numbers are above those of any file system with 32-bit inodes. */
#define NUMBER_MIN (UINT64_C(1) << 40)

/* The count is atomic, because all nodes run at once while they shut down. */
struct header { _Atomic uint64_t entries; uint64_t numbers[2]; };

enum { CHUNK_BYTES = 1 << 16, CHUNK_ENTRIES = (CHUNK_BYTES - sizeof(struct header)) / sizeof(struct inode) };

/* The file is mapped in chunks, so that it can grow without moving an entry.  Only the first header is used. */
struct chunk { struct header header; struct inode entry[CHUNK_ENTRIES]; };

struct inodes {
	int fd;
	struct buf chunks;              /* pointers to those that this process has mapped */
	struct header *header;
	void *index;                    /* a tsearch tree of this process: the last entry of each key */
	uint64_t indexed;               /* the entries that the index covers */
};

[[noreturn]]
static void fail(void)
{
	die(EXIT_SYSTEM, "cannot store the virtual inode numbers and times of files in memory: %s", strerror(errno));
}

static struct chunk *chunk_at(struct inodes *table, size_t n)
{
	void *chunk;

	for (size_t mapped; (mapped = table->chunks.len / sizeof(chunk)) <= n;) {
		const off_t offset = (off_t)mapped * CHUNK_BYTES;

		while (fallocate(table->fd, 0, offset, CHUNK_BYTES))
			if (errno != EINTR)
				fail();
		chunk = mmap(nullptr, CHUNK_BYTES, PROT_READ | PROT_WRITE, MAP_SHARED, table->fd, offset);
		if (chunk == MAP_FAILED)
			fail();
		buf_add(&table->chunks, &chunk, sizeof(chunk));
	}
	memcpy(&chunk, table->chunks.at + n * sizeof(chunk), sizeof(chunk));
	return chunk;
}

static struct inode *entry_at(struct inodes *table, uint64_t n)
{
	return &chunk_at(table, n / CHUNK_ENTRIES)->entry[n % CHUNK_ENTRIES];
}

struct inodes *inodes_open(int fd)
{
	struct inodes *table = must_calloc(1, sizeof(*table));

	table->fd = fd >= 0 ? fd : memfd_create("inodes", 0);
	if (table->fd < 0 || fcntl(table->fd, F_SETFD, FD_CLOEXEC))
		fail();
	table->header = &chunk_at(table, 0)->header;
	return table;
}

int inodes_descriptor(const struct inodes *table)
{
	return table->fd;
}

static void keep_entry(void *entry)
{
	(void)entry;
}

void inodes_close(struct inodes *table)
{
	if (!table)
		return;
	tdestroy(table->index, keep_entry);
	for (size_t n = 0; n < table->chunks.len / sizeof(void *); n++)
		munmap(chunk_at(table, n), CHUNK_BYTES);
	buf_release(&table->chunks);
	close(table->fd);
	free(table);
}

static int compare_keys(const void *left, const void *right)
{
	return memcmp(left, right, offsetof(struct inode, number));
}

struct inode *inodes_find(struct inodes *table, uint64_t dev, uint64_t ino)
{
	const struct inode key = { .dev = dev, .ino = ino };
	struct inode **found;

	for (; table->indexed < table->header->entries; table->indexed++) {
		struct inode *entry = entry_at(table, table->indexed);

		found = tsearch(entry, &table->index, compare_keys);
		if (!found)
			fail();
		*found = entry;
	}
	found = tfind(&key, &table->index, compare_keys);
	return found ? *found : nullptr;
}

uint64_t inodes_count(const struct inodes *table)
{
	return table->header->entries;
}

struct inode *inodes_add(struct inodes *table, const struct inode *from)
{
	struct inode *entry = entry_at(table, table->header->entries++);

	*entry = *from;
	return entry;
}

uint64_t inodes_next_number(struct inodes *table, bool in_proc)
{
	return NUMBER_MIN + ++table->header->numbers[in_proc];
}

/* Returns the entry of the file that had this real inode when the table had `count` entries, or nullptr. */
static const struct inode *find_earlier(struct inodes *table, uint64_t dev, uint64_t ino, uint64_t count)
{
	while (count--) {
		const struct inode *entry = entry_at(table, count);

		if (entry->dev == dev && entry->ino == ino)
			return entry;
	}
	return nullptr;
}

/* A file that was saved as a hard link has never lost its last link, and still has its entry. */
void inodes_restored(void *inodes, dev_t dev, ino_t old, uint64_t tag, const struct stat *now)
{
	const struct inode *removed = find_earlier(inodes, dev, old, tag);
	struct inode copy;

	if (!removed || !removed->removed)
		return;
	copy = *removed;
	copy.dev = now->st_dev;
	copy.ino = now->st_ino;
	copy.number = removed->number ? removed->number : old;
	copy.real_born_ns = 0;
	copy.removed = false;
	inodes_add(inodes, &copy);
}

void inodes_note_all(struct inodes *table)
{
	for (uint64_t n = 0; n < table->header->entries; n++)
		entry_at(table, n)->noted = true;
}
