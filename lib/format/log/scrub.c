/*
 * scrub: reads the manifest, the snapshots and the flushed log back from the disk, and checks them as a start would.
 *
 * Older snapshots count, because a follower may still receive one, and a salvage falls back on them.
 *
 * The owner chooses a slice, any thread reads it, and the owner then examines the result.  Files are replaced and dropped in the
 * meantime, so a finding counts only if the store still has the file that the slice was chosen from.
 */
#include "lib/base/err.h"
#include "lib/core/kit/knob.h"
#include "lib/format/log/damage.h"
#include "lib/format/log/inside.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#define SLICE_BYTES KNOB(SCRUB_SLICE_BYTES, 1 << 20)    /* a multiple of STORE_BLOCK_BYTES */

/* In the order of a pass. */
enum stage { MANIFEST, SNAPSHOT, LOG, PADDING, DONE };
enum result { MORE, INTACT, DAMAGED, FAILED };

struct scrub {
	enum stage stage;
	bool has_file;
	char name[FOLDER_NAME_BYTES_MAX];
	uint64_t read;                  /* bytes of that file */
	struct snapshot_lines lines;    /* a segment uses only the reader and the place */
	char *block;

	uint64_t snapshot, publications;
	uint32_t segment;
	struct store_pos log_end;       /* what was durable when the pass reached the log, or the padding */
	bool has_chain;
	uint32_t chain;

	enum result result;
	struct store_report report;
};

/* --- Reading --- */

/* The page cache would hide a bad disk.  Without O_DIRECT, the clean pages are evicted instead. */
static ssize_t read_uncached(struct store *s, struct scrub *c, size_t len)
{
	ssize_t got = -1;
	int error = EINVAL;

	for (int direct = 1; direct >= 0 && got < 0 && error == EINVAL; direct--) {
		int fd = folder_open(&s->folder, c->name, O_RDONLY | (direct ? O_DIRECT : 0));

		if (fd >= 0 && !direct)
			(void)posix_fadvise(fd, (off_t)c->read, (off_t)len, POSIX_FADV_DONTNEED);
		got = fd < 0 ? -1 : pread(fd, c->block, len, (off_t)c->read);
		error = errno;
		store_close_file(s, fd);
	}
	errno = error;
	return got;
}

static enum result read_failed(struct store *s, struct scrub *c)
{
	if (!folder_blames_file(errno))
		return MORE;    /* the slice is read again later */
	folder_fail(&s->folder, "read", c->name, &c->report);
	return DAMAGED;
}

/* --- Checking --- */

/* The manifest holds no data, so it is written again immediately. */
static enum result scrub_manifest(struct store *s, struct scrub *c)
{
	enum result result = INTACT;
	ssize_t got;

	pthread_mutex_lock(&s->manifest_lock);
	got = read_uncached(s, c, STORE_BLOCK_BYTES);
	if (got < 0) {
		result = read_failed(s, c);
		/* A file that cannot be read may not be writable either. */
		if (result == DAMAGED)
			(void)folder_remove(&s->folder, c->name);
	} else if (!manifest_is_current(s, c->block, (size_t)got)) {
		folder_say(&s->folder, c->name, &c->report, " is damaged");
		result = DAMAGED;
	}
	pthread_mutex_unlock(&s->manifest_lock);
	if (result == DAMAGED && (manifest_raise(s, (struct manifest){}, &c->report) || file_flush_names(s, &c->report)))
		return FAILED;
	return result;
}

static enum result scrub_snapshot(struct store *s, struct scrub *c)
{
	ssize_t got = read_uncached(s, c, SLICE_BYTES);
	const char *json;
	size_t len;

	if (got < 0)
		return read_failed(s, c);
	c->read += (uint64_t)got;
	line_feed(&c->lines.reader, c->block, (size_t)got);
	while ((json = snapshot_lines_next(&c->lines, &len)))
		if (!c->lines.lines)
			c->lines.why = store_snapshot_misnamed(json, len, c->snapshot);
	if (!c->lines.why && (size_t)got == SLICE_BYTES)
		return MORE;
	if (snapshot_lines_end(&c->lines, s, c->snapshot, c->read, &c->report))
		return DAMAGED;
	return sum_check(s, c->snapshot, c->lines.sum, c->publications, &c->report) ? DAMAGED : INTACT;
}

/* Returns nullptr, or what is wrong with the segment's next line. */
static const char *check_record(const struct store *s, struct scrub *c, const char *line, size_t len)
{
	const char *json = line + RECORD_HEAD_BYTES;
	uint32_t stated = c->chain;
	struct own_header header;
	uint64_t flush;

	if (!record_whole(line, len))
		return "the checksum does not match";
	len -= RECORD_HEAD_BYTES;
	if (!c->lines.byte) {
		if (!own_header_read(&header, json, len) || own_header_check(s, &header, c->name, &c->report) ||
		    header.segment != c->segment)
			return "the segment does not begin with its header";
		stated = header.chain;
	} else {
		(void)own_flush_read(json, len, &flush, &stated);
	}
	if (c->has_chain && stated != c->chain)
		return "records before this one were removed or inserted";
	c->has_chain = true;
	c->chain = record_crc_extend(stated, line, RECORD_CRC_BYTES);
	c->lines.ended = own_is_next(json, len);
	return nullptr;
}

static bool is_at_end(const struct scrub *c)
{
	return c->segment == c->log_end.segment ? c->lines.byte >= c->log_end.offset : c->lines.ended;
}

static enum result scrub_segment(struct store *s, struct scrub *c)
{
	ssize_t got = read_uncached(s, c, SLICE_BYTES);
	enum line_status status;
	const char *why = nullptr;
	char *line;
	size_t len;

	if (got < 0)
		return read_failed(s, c);
	c->read += (uint64_t)got;
	line_feed(&c->lines.reader, c->block, (size_t)got);
	while (!why && !is_at_end(c) && (status = line_next(&c->lines.reader, &line, &len)) != LINE_NONE) {
		why = status == LINE_WHOLE ? check_record(s, c, line, len) : "the line is too long";
		c->lines.byte += why ? 0 : len + 1;
	}
	if (!why && is_at_end(c))
		return INTACT;
	if (!why && (size_t)got == SLICE_BYTES)
		return MORE;
	folder_say(&s->folder, c->name, &c->report, ", byte %" PRIu64 ": %s", c->lines.byte, why ? why : "the file is truncated here");
	return DAMAGED;
}

/* A start refuses damaged padding if records may have been there. */
static enum result scrub_padding(struct store *s, struct scrub *c)
{
	int fd = folder_open(&s->folder, c->name, O_RDONLY), damage = -1;
	enum result result = INTACT;
	struct stat st;

	if (fd >= 0 && !fstat(fd, &st)) {
		(void)posix_fadvise(fd, c->log_end.offset, 0, POSIX_FADV_DONTNEED);
		damage = damage_judge(fd, c->log_end.offset, (uint64_t)st.st_size, false, &c->lines.reader);
	}
	if (damage < 0) {
		result = read_failed(s, c);
	} else if (damage > DAMAGE_TORN_FLUSH) {
		folder_say(&s->folder, c->name, &c->report, ", byte %" PRIu32 ": the end of the log is damaged", c->log_end.offset);
		result = DAMAGED;
	}
	store_close_file(s, fd);
	return result;
}

void store_scrub(struct store *s)
{
	static enum result (*const check[])(struct store *, struct scrub *) = {
		[MANIFEST] = scrub_manifest, [SNAPSHOT] = scrub_snapshot, [LOG] = scrub_segment, [PADDING] = scrub_padding,
	};

	s->scrub->result = check[s->scrub->stage](s, s->scrub);
}

/* --- The order of a pass --- */

static bool has_snapshot(const struct store *s, uint64_t index)
{
	char name[FOLDER_NAME_BYTES_MAX];
	struct stat st;

	snapshot_name(name, index, ".snapshot");
	return !fstatat(s->folder.fd, name, &st, AT_SYMLINK_NOFOLLOW);
}

struct older_search { uint64_t limit, found; };

static void note_older(void *ctx, const char *name)
{
	struct older_search *search = ctx;
	uint64_t index = store_snapshot_index(name, ".snapshot");

	if (index < search->limit)
		search->found = MAX(search->found, index);
}

/* Returns the index of the newest snapshot before this one, or 0. */
static uint64_t older_snapshot(struct store *s, uint64_t index)
{
	struct older_search search = { .limit = index };

	return index && !folder_list(&s->folder, note_older, &search) ? search.found : 0;
}

static bool file_is_current(const struct store *s, const struct scrub *c)
{
	if (c->stage == SNAPSHOT)
		return c->publications == s->publications && (c->snapshot == s->snapshot_newest || has_snapshot(s, c->snapshot));
	/* A later flush overwrites the padding, perhaps while it is being read. */
	if (c->stage == PADDING && (s->flush_under_way || store_pos_is_before(c->log_end, s->durable_end)))
		return false;
	return c->stage == MANIFEST || (c->segment >= s->segment[0].number && c->segment > s->abandoned);
}

/* A snapshot that is published during the pass waits for the next pass.  The file that was being read then is read again. */
static void next_file(struct store *s, struct scrub *c, bool was_intact)
{
	c->has_file = false;
	c->has_chain &= was_intact;
	if (c->stage == MANIFEST) {
		c->stage = SNAPSHOT;
		c->publications = s->publications;
		c->snapshot = s->snapshot_newest;
	} else if (c->stage == SNAPSHOT) {
		if (!c->snapshot || c->publications == s->publications || !has_snapshot(s, c->snapshot))
			c->snapshot = older_snapshot(s, c->snapshot);
		c->publications = s->publications;
		c->stage = c->snapshot ? SNAPSHOT : LOG;
		c->segment = s->segment[0].number;
		c->log_end = s->durable_end;
	} else if (c->stage == PADDING) {
		c->stage = DONE;
	} else if (c->segment < c->log_end.segment) {
		c->segment++;
	} else {
		c->stage = PADDING;
		c->log_end = s->durable_end;
		c->segment = c->log_end.segment;
	}
	if (c->stage >= LOG && !store_pos_is_before((struct store_pos){ c->segment, 0 }, c->log_end))
		c->stage = DONE;
}

static void open_file(struct scrub *c)
{
	c->has_file = true;
	c->read = 0;
	line_release(&c->lines.reader);
	c->lines = (struct snapshot_lines){};
	line_init(&c->lines.reader, STORE_LINE_BYTES_MAX);
	if (c->stage == MANIFEST)
		snprintf(c->name, sizeof(c->name), "%s", STORE_MANIFEST_NAME);
	else if (c->stage == SNAPSHOT)
		snapshot_name(c->name, c->snapshot, ".snapshot");
	else
		store_segment_name(c->name, c->segment);
}

void store_scrub_stop(struct store *s)
{
	if (!s->scrub)
		return;
	line_release(&s->scrub->lines.reader);
	free(s->scrub->block);
	free(s->scrub);
	s->scrub = nullptr;
}

bool store_scrub_begin(struct store *s)
{
	struct scrub *c = s->scrub;

	if (s->folder.fd < 0)
		return false;
	if (!c) {
		c = s->scrub = must_calloc(1, sizeof(*c));
		c->block = aligned_alloc(STORE_BLOCK_BYTES, SLICE_BYTES);
		if (!c->block)
			die_of_memory(SLICE_BYTES);
	}
	while (c->stage != DONE && ((c->stage == SNAPSHOT && !c->snapshot) || !file_is_current(s, c)))
		next_file(s, c, false);
	if (c->stage == DONE) {
		store_scrub_stop(s);
		return false;
	}
	if (!c->has_file)
		open_file(c);
	return true;
}

int store_scrub_end(struct store *s, struct store_damage *damage)
{
	struct scrub *c = s->scrub;
	bool is_damaged = c->result == DAMAGED && file_is_current(s, c);

	*damage = (struct store_damage){
		.segment = c->stage >= LOG ? c->segment : 0, .snapshot = c->stage == SNAPSHOT ? c->snapshot : 0, .report = c->report,
	};
	if (c->result == FAILED)
		return STORE_ESYSTEM;
	if (c->result != MORE)
		next_file(s, c, c->result == INTACT);
	return is_damaged ? STORE_ECORRUPT : 0;
}
