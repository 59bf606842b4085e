/* pages: follows a file's pages and length from the page cache to the disk. */
#include "lib/format/unsynced/pages.h"
#include "lib/base/clock.h"

#include <string.h>

/* --- Commits and barriers --- */

static struct page *update(const struct inode *i, struct page *p)
{
	if (p->barriers != i->volume->barriers)
		p->safe_ns = p->received_ns;
	if (p->commits != i->volume->commits) {
		p->attached = p->written;
		p->detached_ns = p->zeros_ns;
	}
	p->barriers = i->volume->barriers;
	p->commits = i->volume->commits;
	return p;
}

uint64_t pages_surviving_size(struct inode *i)
{
	if (i->commits != i->volume->commits)
		i->committed_size = i->disk_size;
	i->commits = i->volume->commits;
	return i->committed_size;
}

uint64_t pages_surviving_version(struct inode *i, struct page *p, enum mood mood)
{
	if (!update(i, p)->attached)
		return p->detached_ns;
	if (p->safe_ns != p->received_ns && crash_choose(i->volume->c, mood, 0, 1))
		return p->received_ns;
	return p->safe_ns;
}

void pages_touch_inode(struct inode *i, bool essential)
{
	i->volume->changed = true;
	i->sync_commit = i->volume->commits + 1;
	if (essential)
		i->datasync_commit = i->sync_commit;
}

static void set_disk_size(struct inode *i, uint64_t size)
{
	pages_surviving_size(i);
	pages_touch_inode(i, size != i->disk_size);
	i->disk_size = size;
}

static void raise_disk_size(struct inode *i, uint64_t size)
{
	size = earlier(size, i->size);
	if (size > i->disk_size)
		set_disk_size(i, size);
}

/* --- Pages --- */

void pages_open(struct inode *i, struct volume *volume, const struct file *f, struct memory *memory)
{
	*i = (struct inode){ volume, .size = f->first_size, .disk_size = f->first_size,
			     .committed_size = f->first_size };
	for (size_t k = 0; k < f->touches; k = touch_next_unit(f, k))
		i->pages++;
	CRASH_NEW(memory, i->page, i->pages);
	for (size_t k = 0, n = 0; k < f->touches; k = touch_next_unit(f, k)) {
		const bool written = f->touch[k].r->extent == EXTENT_WRITTEN;

		i->page[n++] = (struct page){ f->touch + k, f->touch + touch_next_unit(f, k), f->touch[k].at,
					      .mapped = written, .written = written, .attached = written };
	}
}

/* Returns the first page that ends after the offset. */
static struct page *page_from(const struct inode *i, uint64_t at)
{
	size_t low = 0, high = i->pages;

	while (low < high) {
		const size_t middle = (low + high) / 2;

		if (i->page[middle].at + BLOCK_BYTES <= at)
			low = middle + 1;
		else
			high = middle;
	}
	return i->page + low;
}

static bool overlaps(const struct page *p, uint64_t from, uint64_t to)
{
	return p->at < to && p->at + BLOCK_BYTES > from;
}

/* Returns the page after `p`, or the first for nullptr, that the DATA record touches.  Returns nullptr after the last. */
static struct page *next_page(const struct inode *i, const struct record *r, struct page *p)
{
	p = p ? p + 1 : page_from(i, r->at);
	if (p == i->page + i->pages || p->at >= r->at + r->span)
		return nullptr;
	while (p->touch->r != r)
		p->touch++;
	/* The record has saved the stores before it, so they have happened. */
	p->guessed = false;
	return update(i, p);
}

/* Returns the DATA entry after `e` that belongs to the same SIZE or CUT, or nullptr. */
static const struct entry *next_part(const struct entry *e)
{
	return e->next && entry_is_part(e->next) ? e->next : nullptr;
}

static void make_dirty(struct inode *i, struct page *p, const struct record *r)
{
	if (!p->dirty && !p->mapped)
		p->delayed = r->extent != EXTENT_UNWRITTEN;
	p->extends |= earlier(r->to, p->at + BLOCK_BYTES) > i->disk_size;
	p->cached_ns = r->ns;
	i->dirty += !p->dirty;
	p->dirty = true;
	if (p->listed)
		return;
	p->listed = true;
	p->next = i->busy;
	i->busy = p;
}

bool pages_have_delayed(const struct inode *i)
{
	for (const struct page *p = i->busy; p; p = p->next)
		if (p->delayed && !p->guessed)
			return true;
	return false;
}

/* --- Writeback --- */

static void complete(struct inode *i, struct page *p)
{
	if (!p->sending)
		return;
	update(i, p);
	/* The disk may have stored the version that it had in its cache. */
	if (p->safe_ns != p->received_ns && crash_choose(i->volume->c, MIX, 0, 1))
		p->safe_ns = p->received_ns;
	p->received_ns = p->sent_ns;
	p->sending = false;
	i->sending--;
	i->volume->changed = true;
	if (p->written)
		return;
	p->written = true;
	pages_touch_inode(i, true);
}

/* With dioread_nolock, the length rises before the data arrives.  A commit in between leaves zeros. */
static void send(struct inode *i, struct page *p, uint64_t to)
{
	complete(i, p);
	if (p->delayed)
		pages_touch_inode(i, true);
	if (!p->mapped)
		raise_disk_size(i, p->at + BLOCK_BYTES);
	else if (p->extends)
		raise_disk_size(i, earlier(to, p->at + BLOCK_BYTES));
	p->sent_ns = p->cached_ns;
	i->sending++;
	i->dirty--;
	p->sending = p->mapped = true;
	p->dirty = p->guessed = p->ordered = p->extends = p->delayed = false;
}

static bool is_to_send(const struct page *p, unsigned how)
{
	return p->dirty && (!p->guessed || how & SEND_GUESSED) && (!p->sending || how & SEND_WAITING);
}

/* Searches the range or the list, whichever is shorter. */
void pages_send(struct inode *i, uint64_t from, uint64_t to, unsigned how)
{
	struct page *const first = page_from(i, from), *const end = i->page + i->pages;

	if (to - from < i->dirty * BLOCK_BYTES) {
		for (struct page *p = first; p < end && p->at < to; p++)
			if (is_to_send(p, how))
				send(i, p, to);
	} else {
		for (struct page *p = i->busy; p; p = p->next)
			if (overlaps(p, from, to) && is_to_send(p, how))
				send(i, p, to);
	}
	if (i->untraced)
		raise_disk_size(i, to);
}

void pages_complete(struct inode *i, uint64_t from, uint64_t to, enum mood mood)
{
	for (struct page **link = &i->busy, *p; i->sending && (p = *link);) {
		if (p->sending && overlaps(p, from, to) && crash_choose(i->volume->c, mood, 0, 1))
			complete(i, p);
		p->listed = p->dirty || p->sending;
		if (p->listed)
			link = &p->next;
		else
			*link = p->next;
	}
}

void pages_write_ordered(struct inode *i)
{
	for (struct page *p = i->busy; p && i->ordered; p = p->next)
		if (p->ordered) {
			send(i, p, 0);
			complete(i, p);
		}
	i->ordered = false;
}

/* --- Records --- */

/* An append to a block that exists needs no allocation, so the new length does not wait for the data. */
static void extend_in_place(struct inode *i, const struct page *p)
{
	const uint64_t end = p->at + BLOCK_BYTES;

	if (!p->mapped || earlier(end, i->size) <= i->disk_size)
		return;
	/* The kernel looks at the last block of each folio, and a folio can have several. */
	if (i->size <= end || crash_choose(i->volume->c, MIX, 0, 1))
		raise_disk_size(i, end);
}

void pages_write(struct inode *i, const struct entry *e)
{
	const uint64_t old_size = i->size;

	if (e->r->kind == RECORD_SIZE) {
		i->size = e->size;
		i->untraced |= i->size > (e->r->span == OFFSET_MAX ? old_size : e->r->span);
		/* FALLOC_FL_COLLAPSE_RANGE or another node can have shortened the file without a record. */
		if (i->size < i->disk_size)
			set_disk_size(i, i->size);
		e = next_part(e);
	}
	for (; e; e = entry_is_part(e) ? next_part(e) : nullptr)
		for (struct page *p = nullptr; (p = next_page(i, e->r, p));) {
			make_dirty(i, p, e->r);
			if (p->at + BLOCK_BYTES > old_size && i->size > old_size)
				extend_in_place(i, p);
		}
}

void pages_image(struct inode *i, const struct entry *e)
{
	for (struct page *p = nullptr; (p = next_page(i, e->r, p));) {
		const bool dirty = p->dirty;

		if (!p->touch->stored)
			continue;
		/* Older dirty data is certain to be written back, and the model cannot separate the two. */
		make_dirty(i, p, e->r);
		p->guessed = !dirty;
	}
}

/*
 * A freed block keeps its contents until the commit, because ext4 does not reuse it before.  FALLOC_FL_ZERO_RANGE
 * only marks the block as unwritten, so later writeback changes it in place.
 */
static void discard(struct inode *i, struct page *p, const struct record *r, bool frees)
{
	i->dirty -= p->dirty;
	if (p->attached && frees) {
		p->detached_ns = p->received_ns;
		p->attached = false;
	}
	p->zeros_ns = r->ns;
	p->dirty = p->ordered = p->delayed = p->mapped = p->written = false;
}

/* True if the page's current record has saved more than zeros.  Stores without an image can have filled a hole. */
static bool had_data(const struct page *p)
{
	static const char zeros[BLOCK_BYTES];
	char bytes[BLOCK_BYTES] = {};

	touch_undo(p->touch, BLOCK_BYTES, bytes);
	return memcmp(bytes, zeros, BLOCK_BYTES) != 0;
}

static void cut_page(struct inode *i, struct page *p, const struct record *cut, const struct record *r)
{
	const bool whole = p->at >= cut->from && p->at + BLOCK_BYTES <= cut->to;

	if (whole || cut->flags & CUT_TRUNCATES)
		complete(i, p);
	if (whole) {
		discard(i, p, r, !(cut->flags & CUT_ALLOCATES));
	} else if (p->dirty || p->mapped || had_data(p)) {
		make_dirty(i, p, r);
		p->ordered |= p->written && cut->flags & CUT_TRUNCATES;
		i->ordered |= p->ordered;
	}
}

static void allocate(struct inode *i, const struct record *r)
{
	/* Whether the range had holes is not recorded. */
	pages_touch_inode(i, crash_choose(i->volume->c, MIX, 0, 1));
	for (struct page *p = page_from(i, r->from); p < i->page + i->pages && p->at < r->to; p++)
		p->delayed = false;
}

void pages_cut(struct inode *i, const struct entry *e)
{
	const struct record *r = e->r;
	const bool punches = r->flags & CUT_PUNCHES && r->from < i->size;

	i->size = e->size;
	for (const struct entry *part = e; (part = next_part(part));)
		for (struct page *p = nullptr; (p = next_page(i, part->r, p));)
			cut_page(i, p, r, part->r);
	if (r->flags & CUT_TRUNCATES)
		set_disk_size(i, i->size);
	if (punches)
		pages_touch_inode(i, true);
	if (r->flags & CUT_ALLOCATES)
		allocate(i, r);
	if (punches || r->flags & CUT_EXTENDS)
		raise_disk_size(i, r->to);
}
