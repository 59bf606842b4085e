/* overlap: see overlap.h. */
#include "cmd/simtime/files/overlap.h"
#include "lib/base/clock.h"
#include "cmd/simtime/files/names.h"
#include "cmd/simtime/files/opened.h"
#include "cmd/simtime/kit/config.h"

enum {
	/* This is shorter than any flush, so a change that does not wait for a flush precedes its end. */
	CHANGE_NS = 400000,
	/* Beside a thread that keeps waking up, thousands of such changes could trip a timeout.  Beyond a budget, they are quick. */
	QUICK_CHANGE_NS = 10000,
	BUDGET_NS = 50000000,
	BUDGET_SHARE = 8,               /* the budget grows by this part of the elapsed time */
	/* Each call costs real time, so a change also ends after so many calls of other threads.  Such a change is busy. */
	CHANGE_CALLS = 1000,
	QUICK_CHANGE_CALLS = 16,        /* after a series of busy changes, which indicates a thread that polls */
	BUSY_CHANGES_MAX = 4,
};

static uint64_t spent_ns;
static uint64_t busy_changes;           /* since the other threads were last idle during a change */
static bool has_met_spin;

static bool is_flushing(const struct thread *t)
{
	return t->wait.kind == WAIT_DISK && (t->registers_dirty || t->after_syscall);
}

static bool is_changing(const struct thread *t)
{
	return t->wait.kind == WAIT_DISK && !is_flushing(t);
}

static bool flushes_file_of(const struct thread *flusher, const struct thread *writer)
{
	struct opened flushed, written;

	if (flusher->call.nr == SYS_sync || flusher->call.nr == SYS_syncfs)
		return true;
	return opened_read(flusher, file_write_target(flusher), &flushed) && opened_read(writer, file_write_target(writer), &written) &&
	       flushed.st.st_ino == written.st.st_ino && flushed.st.st_dev == written.st.st_dev;
}

/* A long write ends before the flushes of its file do, so that the remedy can name the overlap. */
static void limit_deadline(struct thread *writer)
{
	for (const struct thread *t = tasks.threads; t; t = t->next)
		if (is_flushing(t) && flushes_file_of(t, writer))
			writer->wait.deadline_ns = earlier(writer->wait.deadline_ns, later(t->wait.deadline_ns - 1, deadline_after(CHANGE_NS)));
}

void overlap_limit_changes(void)
{
	for (struct thread *t = tasks.threads; t && !sim.host; t = t->next)
		if (is_changing(t))
			limit_deadline(t);
}

/* Otherwise any number of small writes would fit into a long one. */
static void shorten_long_writes(uint64_t skipped_ns)
{
	for (struct thread *t = tasks.threads; t; t = t->next)
		if (is_changing(t) && t->wait.deadline_ns > deadline_after(CHANGE_NS))
			t->wait.deadline_ns = later(t->wait.deadline_ns - skipped_ns, deadline_after(CHANGE_NS));
}

void overlap_skip_idle_time(void)
{
	for (struct thread *t = tasks.threads; t && sim.disk && !sim.host; t = t->next) {
		const uint64_t skipped_ns = later(t->wait.deadline_ns, sched.now_ns) - sched.now_ns;

		if (!is_changing(t) || schedule_due(t) < t->wait.deadline_ns)
			continue;
		spent_ns -= earlier(spent_ns, earlier(CHANGE_NS, skipped_ns));
		busy_changes = 0;
		t->wait.deadline_ns = sched.now_ns;
		shorten_long_writes(skipped_ns);
		return;
	}
}

/* The interrupted thread may be spinning on a lock of the delayed one.  Each further delay would then cost real time. */
void overlap_note_interrupt(void)
{
	for (const struct thread *t = tasks.threads; t && sim.disk && !sim.host; t = t->next)
		has_met_spin |= is_changing(t);
	if (has_met_spin)
		journal_note_gap(GAP_OVERLAP);
}

/* A descriptor may have become ready since the scheduler's last check. */
static bool may_others_run(const struct thread *caller, uint64_t until_ns)
{
	for (const struct thread *t = tasks.threads; t; t = t->next)
		if (t->wait.kind == WAIT_DESCRIPTOR || t->wait.kind == WAIT_RETRY || t->wait.kind == WAIT_POLL || t->wait.kind == WAIT_SELECT)
			return true;
	return schedule_due(caller) < until_ns;
}

/* Returns 0 for a call that takes no time.  A delayed open would make other threads miss the file, instead of its data. */
static uint64_t duration_of(struct thread *t, uint64_t change_ns)
{
	struct file_write w;

	switch (t->call.nr) {
	case SYS_write: case SYS_writev: case SYS_pwrite64: case SYS_pwritev: case SYS_pwritev2:
	case SYS_sendfile: case SYS_copy_file_range: case SYS_splice:
		if (!descriptor_will_change(t, (int)file_write_target(t)) || !file_write_read(t, &w))
			return 0;
		return change_ns + earlier(w.bytes, INT32_MAX) * BYTE_NS;
	case SYS_mmap:
		return 0;
	default:
		return file_call_normalize(t).nr == SYS_openat ? 0 : change_ns;
	}
}

static void delay_change(struct thread *t)
{
	const uint64_t change_ns = spent_ns < BUDGET_NS + sched.now_ns / BUDGET_SHARE ? CHANGE_NS : QUICK_CHANGE_NS;
	const uint64_t duration_ns = has_met_spin ? 0 : duration_of(t, change_ns);

	if (!duration_ns)
		return;
	if (!may_others_run(t, deadline_after(duration_ns))) {
		busy_changes = 0;
		return;
	}
	spent_ns += change_ns;
	wait_begin(t, WAIT_DISK, deadline_after(duration_ns));
	limit_deadline(t);
}

void overlap_begin_call(struct thread *caller, bool has_point)
{
	const bool is_polling = busy_changes >= BUSY_CHANGES_MAX;

	for (struct thread *t = tasks.threads; t; t = t->next) {
		if (!is_changing(t) || t->wait.deadline_ns <= sched.now_ns)
			continue;
		if (++t->wait.calls_meanwhile < (is_polling ? QUICK_CHANGE_CALLS : CHANGE_CALLS))
			continue;
		t->wait.deadline_ns = sched.now_ns;
		busy_changes++;
		if (is_polling)
			journal_note_gap(GAP_OVERLAP);
	}
	if (has_point)
		delay_change(caller);
}

/* Otherwise another thread's write could be recorded in between, with an outdated length.  A host saves the stop if it can. */
void overlap_finish_write(struct thread *t)
{
	if (sim.journal && ((sim.disk && !sim.host) || schedule_due(t) <= sched.now_ns))
		call_execute(t, &t->call);
}
