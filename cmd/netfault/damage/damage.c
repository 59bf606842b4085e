/* damage: see damage.h */
#include "cmd/netfault/damage/damage.h"
#include "lib/base/buf.h"
#include "lib/base/err.h"
#include "lib/base/json/text.h"
#include "cmd/netfault/points/kinds.h"

#include <errno.h>
#include <math.h>
#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

enum { MIXES, HOW, BY_SIZE, KIND, WHICH, OFFSET };      /* the random numbers of a choice */
enum { BLOCK_BYTES = 4096, MIXING_SEEDS = 4 };

uint64_t damage_size_min(const struct fault_file_damage *d)
{
	return d->how == FAULT_DAMAGE_REMOVE ? 0 : d->offset + 1;
}

/* --- The file --- */

/* A file and the hash of its kind. */
struct candidate { uint64_t kind; const struct host_file *file; };

/* The candidates of one kind. */
struct span { const struct candidate *first; size_t count; uint64_t written; };

static int compare_candidates(const void *one, const void *other)
{
	const struct candidate *a = one, *b = other;

	if (a->kind != b->kind)
		return a->kind < b->kind ? -1 : 1;
	return strcmp(a->file->name, b->file->name);
}

/* Returns the files in the order of their kinds.  The caller frees the array. */
static struct candidate *sort_by_kind(const struct host_files *all)
{
	struct candidate *sorted = must_calloc(all->count, sizeof(*sorted));
	char pattern[FAULT_FILE_BYTES_MAX + 1];

	for (size_t i = 0; i < all->count; i++) {
		kinds_pattern(pattern, all->file[i].name);
		sorted[i] = (struct candidate){ fault_stream(0, pattern, "", 0, "", 0).key, &all->file[i] };
	}
	qsort(sorted, all->count, sizeof(*sorted), compare_candidates);
	return sorted;
}

static struct span span_at(const struct candidate *first, const struct candidate *end)
{
	struct span span = { .first = first };

	while (first + span.count < end && first[span.count].kind == first->kind)
		span.written += first[span.count++].file->written;
	return span;
}

/*
 * Each kind draws its own score, as in rendezvous hashing, so the winner rarely changes when other files appear.  Most choices
 * favour the large kinds, which hold the data.  The others treat a small file of metadata like any other.
 */
static double score_of(struct span kind, struct fault_stream s)
{
	const double bytes = (double)kind.written, weights[] = { fmin(bytes, 1), sqrt(bytes), bytes, bytes };
	const double weight = weights[fault_below(s, BY_SIZE, sizeof(weights) / sizeof(*weights))];

	return weight / -log(fault_unit((struct fault_stream){ fault_bits(s, KIND) }, kind.first->kind));
}

static const struct host_file *choose_file(const struct host_files *all, struct fault_stream of_kind, struct fault_stream s)
{
	struct candidate *sorted = sort_by_kind(all), *end = sorted + all->count;
	struct span best = span_at(sorted, end), next;
	const struct candidate *c;
	const struct host_file *file;

	for (c = sorted + best.count; c < end; c += next.count) {
		next = span_at(c, end);
		if (score_of(next, of_kind) > score_of(best, of_kind))
			best = next;
	}
	c = best.first;
	for (uint64_t byte = fault_below(s, WHICH, best.written); best.written && byte >= c->file->written; c++)
		byte -= c->file->written;
	file = c->file;
	free(sorted);
	return file;
}

/* Writes a glob for the name.  A star stands for what a plan cannot hold: the start of a long name, or bytes that are not text. */
static void write_glob(char glob[FAULT_FILE_BYTES_MAX + 1], const char *name)
{
	const bool is_text = json_utf8(name, strlen(name));
	struct buf b = {};
	const char *start;

	buf_puts(&b, *name == '/' ? "" : "./");
	for (const unsigned char *c = (const unsigned char *)name; *c; c++) {
		if (strchr("*?[\\", *c))
			buf_putc(&b, '\\');
		buf_putc(&b, (char)(*c < ' ' || (*c > '~' && !is_text) ? '*' : *c));
	}
	buf_putc(&b, '\0');
	start = b.at;
	if (b.len > FAULT_FILE_BYTES_MAX + 1) {
		*glob++ = '*';
		for (start += b.len - FAULT_FILE_BYTES_MAX; *start && (*start & 0x80 || start[-1] == '\\');)
			start++;
	}
	memcpy(glob, start, strlen(start) + 1);
	buf_release(&b);
}

/* --- The choice --- */

/* A flipped bit is the hardest to detect.  An offset rules out the removal. */
static enum fault_damage_how choose_how(const struct fault_file_damage *d, struct fault_stream s)
{
	static const enum fault_damage_how how[] = {
		FAULT_DAMAGE_FLIP, FAULT_DAMAGE_FLIP, FAULT_DAMAGE_FLIP, FAULT_DAMAGE_ZERO, FAULT_DAMAGE_TRUNCATE, FAULT_DAMAGE_REMOVE,
	};

	return how[fault_below(s, HOW, sizeof(how) / sizeof(*how) - d->has_offset)];
}

const struct host_file *damage_choose(struct fault_file_damage *d, const struct host_files *all, uint64_t seed, uint64_t at_ns)
{
	const struct fault_stream of_seed = fault_stream(seed, "damage", "", 0, "", 0);
	const struct fault_stream now = { fault_bits((struct fault_stream){ fault_bits(of_seed, at_ns) }, all->host) };
	const struct fault_stream of_kind = fault_below(of_seed, MIXES, MIXING_SEEDS) ? of_seed : now;
	const struct host_file *f = choose_file(all, of_kind, now);

	write_glob(d->file, f->name);
	if (!d->how)
		d->how = choose_how(d, of_kind);
	if (!d->has_offset)
		d->offset = host_file_find_written(f, fault_below(now, OFFSET, f->written));
	d->has_offset = d->how != FAULT_DAMAGE_REMOVE;
	return f;
}

/* --- The change.  Each function returns false with errno on failure. --- */

/* The offset determines the bit, so a line of a plan needs no field for it. */
static bool flip_bit(int fd, uint64_t offset)
{
	unsigned char byte;

	if (pread(fd, &byte, 1, (off_t)offset) != 1)
		return false;
	byte ^= 1U << splitmix_mix(offset) % 8;
	return pwrite(fd, &byte, 1, (off_t)offset) == 1;
}

static bool zero_block(int fd, uint64_t offset, uint64_t size)
{
	static const char zeros[BLOCK_BYTES];
	const uint64_t start = offset - offset % BLOCK_BYTES, len = MIN(BLOCK_BYTES, size - start);

	return pwrite(fd, zeros, len, (off_t)start) == (ssize_t)len;
}

static bool change(const struct fault_file_damage *d, const struct host_file *f, int fd)
{
	if (d->how == FAULT_DAMAGE_FLIP)
		return flip_bit(fd, d->offset);
	if (d->how == FAULT_DAMAGE_ZERO)
		return zero_block(fd, d->offset, f->size);
	if (d->how == FAULT_DAMAGE_TRUNCATE)
		return !ftruncate(fd, (off_t)d->offset);
	return host_file_remove(f);
}

int damage_apply(const struct fault_file_damage *d, const struct host_file *f, struct inodes *inodes)
{
	const int fd = host_file_open(f);
	struct inode *inode;
	struct stat st;
	int why;

	if (fd < 0)
		return errno;
	why = change(d, f, fd) ? 0 : errno;
	if (!fstat(fd, &st) && (inode = inodes_find(inodes, st.st_dev, st.st_ino)))
		inode->removed = !st.st_nlink;
	close(fd);
	/* A failing disk does not update timestamps. */
	inodes_note_all(inodes);
	return why;
}
