/*
 * ext4: replays the journal on a model of ext4 with its defaults: data=ordered, delalloc, dioread_nolock,
 * auto_da_alloc and commit=5.  pages.c models each file.
 *
 * All metadata changes join one running transaction, and a power failure keeps those up to the last commit.  A commit
 * happens for a flush that needs one, and 5 s after the transaction's first change.  Dirty pages are written back for a
 * flush, for auto_da_alloc, and after 35 s.  Other processes and memory pressure can cause both at any moment, so the
 * seed adds a commit, and some writeback for each file.
 *
 * The model never loses more than Linux can, because an impossible state is a wrong verdict against a correct program.
 * tests/netfault/unit/unsynced_image.c checks that it can lose all that Linux does.
 */
#include "lib/format/unsynced/pages.h"
#include "lib/base/clock.h"

#include <fcntl.h>
#include <stdlib.h>

#define NEVER UINT64_MAX
#define COMMIT_NS UINT64_C(5000000000)
/* vm.dirty_expire_centisecs plus vm.dirty_writeback_centisecs */
#define WRITEBACK_NS UINT64_C(35000000000)
/* The longest time that a write to the disk takes. */
#define TRANSFER_NS UINT64_C(100000000)

enum { EXTRA_WRITEBACKS_MAX = 3 };

/* A file during one replay. */
struct replayed {
	struct inode inode;
	enum mood mood;                 /* LOSE: no extra writeback; KEEP: after each change; MIX: at random moments */
	uint64_t modified_ns;
	uint64_t writeback_ns, transfer_ns;     /* deadlines */
	bool listed;
	struct replayed *next;          /* in the list of files with dirty or sending pages */
};

/* A commit or a writeback that the program has not caused.  It follows the step with this index. */
struct extra {
	size_t step;
	uint64_t order;
	struct replayed *file;          /* nullptr: a commit */
	uint64_t from, to;
};

struct replay {
	struct crash *c;
	struct memory *memory;
	struct volume volume;
	struct replayed *busy;
	struct extra *extra;
	size_t extras;
	uint64_t now_ns, replayed_ns;   /* replayed_ns: the time of the last change to names */
	uint64_t commit_ns, due_ns;     /* the deadline of the commit; and none of a file is before due_ns */
};

/* --- Commits and writeback --- */

/* Chooses how much of the pending I/O has completed. */
static void make_progress(struct replay *x, struct replayed *f)
{
	static const enum mood moods[4] = { LOSE, MIX, KEEP, KEEP };

	pages_complete(&f->inode, 0, NEVER, moods[crash_choose(x->c, MIX, 0, 3)]);
}

static void commit(struct replay *x)
{
	for (struct replayed **link = &x->busy, *f; (f = *link);) {
		pages_write_ordered(&f->inode);
		make_progress(x, f);
		f->listed = f->inode.dirty || f->inode.sending;
		if (f->listed) {
			link = &f->next;
		} else {
			f->writeback_ns = f->transfer_ns = NEVER;
			*link = f->next;
		}
	}
	x->volume.commits++;
	x->volume.barriers++;
	x->volume.changed = false;
	x->commit_ns = NEVER;
	x->c->commit_ns = x->replayed_ns;
}

static void set_deadline(struct replay *x, uint64_t *deadline_ns, uint64_t delay_ns)
{
	*deadline_ns = x->now_ns + delay_ns;
	x->due_ns = earlier(x->due_ns, *deadline_ns);
}

static void start_writeback(struct replay *x, struct replayed *f, uint64_t from, uint64_t to, unsigned how)
{
	make_progress(x, f);
	pages_send(&f->inode, from, to, how);
	set_deadline(x, &f->transfer_ns, TRANSFER_NS);
}

/* Starts the timers for what has become dirty. */
static void note_changes(struct replay *x, struct replayed *f)
{
	if (x->volume.changed && x->commit_ns == NEVER)
		x->commit_ns = x->now_ns + COMMIT_NS;
	if (!f)
		return;
	if (!f->inode.dirty)
		f->writeback_ns = NEVER;
	else if (f->writeback_ns == NEVER)
		set_deadline(x, &f->writeback_ns, WRITEBACK_NS);
	if (f->listed || !(f->inode.dirty || f->inode.sending))
		return;
	f->listed = true;
	f->next = x->busy;
	x->busy = f;
}

static void expire_files(struct replay *x)
{
	x->due_ns = NEVER;
	for (struct replayed *f = x->busy; f; f = f->next) {
		if (f->transfer_ns <= x->now_ns) {
			pages_complete(&f->inode, 0, NEVER, KEEP);
			f->transfer_ns = NEVER;
		}
		if (f->writeback_ns <= x->now_ns) {
			start_writeback(x, f, 0, NEVER, SEND_WAITING);
			f->writeback_ns = NEVER;
		}
		x->due_ns = earlier(x->due_ns, earlier(f->transfer_ns, f->writeback_ns));
	}
	note_changes(x, nullptr);
}

static void advance(struct replay *x, uint64_t to_ns)
{
	while ((x->now_ns = earlier(x->commit_ns, x->due_ns)) <= to_ns) {
		if (x->due_ns == x->now_ns)
			expire_files(x);
		else
			commit(x);
	}
	x->now_ns = to_ns;
}

/* --- The program's calls --- */

static void on_change(struct replay *x, struct replayed *f, const struct entry *e)
{
	const struct record *r = e->r;

	if (r->flags & DATA_IMAGE && r->kind == RECORD_DATA)
		pages_image(&f->inode, e);
	else if (r->kind == RECORD_CUT)
		pages_cut(&f->inode, e);
	else
		pages_write(&f->inode, e);
	if (!record_sets_time(r))
		return;
	/* A new modification time makes fsync commit. */
	if ((x->now_ns >= f->modified_ns + TICK_NS && !(r->flags & CHANGE_SAME_TICK)) || crash_choose(x->c, MIX, 0, 1))
		pages_touch_inode(&f->inode, false);
	f->modified_ns = x->now_ns;
}

/* auto_da_alloc starts the writeback of a file that has pages without blocks.  It does not wait. */
static void allocate_delayed(struct replay *x, struct replayed *f)
{
	if (pages_have_delayed(&f->inode) || f->inode.untraced)
		start_writeback(x, f, 0, NEVER, 0);
}

static void on_name(struct replay *x, struct replayed *f, const struct entry *e)
{
	const struct record *r = e->r;

	if (r->kind == RECORD_RENAMED && r->saved)
		allocate_delayed(x, f);
	pages_touch_inode(&f->inode, r->kind == RECORD_MADE && !(r->flags & MADE_LINK));
	x->replayed_ns = r->ns;
}

static void write_and_wait(struct replay *x, struct replayed *f, uint64_t from, uint64_t to)
{
	start_writeback(x, f, from, to, SEND_GUESSED | SEND_WAITING);
	pages_complete(&f->inode, from, to, KEEP);
}

static uint64_t end_of(const struct record *r)
{
	return r->span ? r->at + r->span : NEVER;
}

/* A flush commits only if the running transaction has the inode.  It always empties the disk's cache. */
static void on_flush(struct replay *x, struct replayed *f, const struct record *r)
{
	const struct inode *i = &f->inode;

	write_and_wait(x, f, r->at, end_of(r));
	if (r->flags & FLUSH_DIRECTORY ||
	    (r->flags & FLUSH_DATA ? i->datasync_commit : i->sync_commit) > x->volume.commits)
		commit(x);
	x->volume.barriers++;
}

static void on_sync(struct replay *x)
{
	for (struct replayed *f = x->busy; f; f = f->next)
		write_and_wait(x, f, 0, NEVER);
	commit(x);
}

static void on_writeback(struct replay *x, struct replayed *f, const struct record *r)
{
	if (r->flags & SYNC_FILE_RANGE_WAIT_BEFORE)
		pages_complete(&f->inode, r->at, end_of(r), KEEP);
	if (r->flags & SYNC_FILE_RANGE_WRITE)
		start_writeback(x, f, r->at, end_of(r), SEND_GUESSED);
	if (r->flags & SYNC_FILE_RANGE_WAIT_AFTER)
		pages_complete(&f->inode, r->at, end_of(r), KEEP);
}

static void replay_entry(struct replay *x, const struct entry *e)
{
	struct replayed *f = e->file->replayed;

	switch (e->r->kind) {
	case RECORD_DATA: case RECORD_SIZE: case RECORD_CUT:
		on_change(x, f, e);
		if (f->mood == KEEP)
			write_and_wait(x, f, 0, NEVER);
		break;
	case RECORD_FLUSHED: case RECORD_RANGE:
		on_flush(x, f, e->r);
		break;
	case RECORD_ALL:
		on_sync(x);
		break;
	case RECORD_WRITEBACK:
		on_writeback(x, f, e->r);
		break;
	case RECORD_CLOSED:
		allocate_delayed(x, f);
		break;
	default:
		on_name(x, f, e);
	}
	note_changes(x, f);
}

/* --- What the seed adds --- */

/* Chooses an index below n.  Each order of magnitude of its distance from the last one is equally likely. */
static size_t choose_recent(struct crash *c, size_t n)
{
	unsigned bits = 0;

	while ((size_t)1 << bits < n)
		bits++;
	bits = (unsigned)crash_choose(c, MIX, 1, bits);
	return n - 1 - crash_choose(c, MIX, 0, earlier(n, (size_t)1 << bits) - 1);
}

static void add_extra(struct replay *x, struct extra extra)
{
	extra.order = crash_choose(x->c, MIX, 0, UINT32_MAX) << 32 | x->extras;
	x->extra[x->extras++] = extra;
}

/* Chooses a writeback after one of the file's changes: of all pages, of the first ones, or of any range. */
static void add_writeback(struct replay *x, const struct file *file)
{
	struct crash *c = x->c;
	const struct inode *i = &file->replayed->inode;
	struct extra extra = { file->change[choose_recent(c, file->changes)], .file = file->replayed, .to = NEVER };
	const uint64_t shape = i->pages ? crash_choose(c, MIX, 0, 2) : 0;

	if (crash_choose(c, MIX, 0, 1))
		extra.step = crash_choose(c, MIX, extra.step, c->steps);
	if (shape) {
		const size_t last = choose_recent(c, i->pages);

		extra.to = i->page[last].at + BLOCK_BYTES;
		extra.from = shape == 1 ? 0 : i->page[choose_recent(c, last + 1)].at;
	}
	add_extra(x, extra);
}

static void open_file(struct replay *x, struct file *file)
{
	struct replayed *f;

	CRASH_NEW(x->memory, f, 1);
	*f = (struct replayed){ .modified_ns = x->c->began_ns, .writeback_ns = NEVER, .transfer_ns = NEVER };
	pages_open(&f->inode, &x->volume, file, x->memory);
	file->replayed = f;
	if (!file->changes)
		return;
	f->mood = crash_mood(x->c, UNSYNCED_DATA);
	for (uint64_t n = f->mood == MIX ? crash_choose(x->c, MIX, 1, EXTRA_WRITEBACKS_MAX) : 0; n; n--)
		add_writeback(x, file);
}

static int by_moment(const void *left, const void *right)
{
	const struct extra *a = left, *b = right;

	if (a->step != b->step)
		return a->step < b->step ? -1 : 1;
	return a->order < b->order ? -1 : a->order > b->order;
}

/* The files are visited in the order of the steps, because the list of files depends on inode numbers. */
static void choose_extras(struct replay *x)
{
	struct crash *c = x->c;
	const enum mood mood = crash_mood(c, UNSYNCED_NAMES);
	size_t files = 0;

	for (struct file *f = c->files; f; f = f->older, files++)
		f->replayed = nullptr;
	CRASH_NEW(x->memory, x->extra, files * EXTRA_WRITEBACKS_MAX + 1);
	if (mood != LOSE)
		add_extra(x, (struct extra){ .step = mood == KEEP ? c->steps : choose_recent(c, c->steps + 1) });
	for (size_t i = 0; i < c->steps; i++)
		if (!c->step[i].e->file->replayed)
			open_file(x, c->step[i].e->file);
	qsort(x->extra, x->extras, sizeof(*x->extra), by_moment);
}

static void run_extra(struct replay *x, const struct extra *extra)
{
	if (extra->file)
		start_writeback(x, extra->file, extra->from, extra->to, SEND_GUESSED | SEND_WAITING);
	else
		commit(x);
	note_changes(x, extra->file);
}

/* --- The power failure --- */

static void fail_power(struct replay *x, struct file *file)
{
	struct replayed *f = file->replayed;
	const enum mood mood = crash_mood(x->c, UNSYNCED_DATA);

	make_progress(x, f);
	if (file->changes)
		file->size = pages_surviving_size(&f->inode);
	for (size_t k = 0, n = 0; k < file->touches; k = touch_next_unit(file, k))
		file->touch[k].kept_ns = pages_surviving_version(&f->inode, &f->inode.page[n++], mood);
	file->replayed = nullptr;
}

void ext4_decide(struct crash *c, uint64_t now_ns)
{
	struct memory memory = {};
	struct replay x = { c, &memory, { .c = c }, .commit_ns = NEVER, .due_ns = NEVER };
	const struct extra *extra;

	c->commit_ns = 0;
	choose_extras(&x);
	extra = x.extra;
	/* The power failure is one more step, which extras can follow. */
	for (size_t i = 0; i <= c->steps; i++) {
		advance(&x, i < c->steps ? c->step[i].ns : larger(now_ns, x.now_ns));
		if (i < c->steps)
			replay_entry(&x, c->step[i].e);
		for (; extra < x.extra + x.extras && extra->step == i; extra++)
			run_extra(&x, extra);
	}
	for (size_t i = 0; i < c->steps; i++)
		if (c->step[i].e->file->replayed)
			fail_power(&x, c->step[i].e->file);
	memory_release(&memory);
}
