/* points: see points.h. */
#include "cmd/simtime/files/points.h"
#include "cmd/simtime/files/changes.h"
#include "cmd/simtime/files/disk.h"
#include "cmd/simtime/files/handlers.h"
#include "cmd/simtime/files/metadata.h"
#include "cmd/simtime/files/names.h"
#include "cmd/simtime/kit/config.h"

#include <stdio.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/resource.h>

static uint32_t watched;
static struct call_report report;

void points_watch(uint32_t calls)
{
	watched = calls;
}

static bool is_watched(enum fault_call call)
{
	return watched >> call & 1;
}

/* --- Reports --- */

static struct call_verdict send_report(struct point *point, enum fault_moment moment, const char *path, const char *new_path)
{
	const char *end = stpcpy(stpcpy(report.paths, path) + 1, new_path) + 1;
	struct call_verdict verdict;

	report.id = point->id;
	report.now_ns = sched.now_ns;
	report.call = point->call;
	report.moment = moment;
	verdict = sched.hooks->report_call(&report, (size_t)(end - (const char *)&report));
	watched = verdict.watched;
	if (verdict.error) {
		point->error = verdict.error;
		point->evicts = verdict.evicts;
	}
	if (verdict.stops)
		sched.hooks->end_turn(sched.now_ns);
	return verdict;
}

/* Returns true if the call is a write that must be torn. */
static bool begin(const struct thread *t, struct point *point, enum fault_call call, const char *path, const char *new_path)
{
	static uint64_t calls;
	struct call_verdict verdict;

	*point = (struct point){ .id = ++calls, .call = call };
	report.process = t->process->id;
	report.caller.thread = t->id;
	verdict = send_report(point, FAULT_BEFORE, path, new_path);
	point->is_followed = verdict.follows;
	return verdict.tears;
}

long points_end(struct point *point, long result)
{
	const bool is_flush = point->call == FAULT_CALL_FLUSH;

	report.has_failed = result < 0;
	if (is_flush)
		disk_fail_flush(nullptr);
	else if (point->is_followed)
		send_report(point, FAULT_DURING, "", "");
	if (is_flush || point->is_followed)
		send_report(point, FAULT_AFTER, "", "");
	if (point->error)
		result = disk_inject_error(point->error);
	*point = (struct point){};
	return result;
}

/* Returns false unless the descriptor refers to a file or directory on the disk that has a name, or may get one. */
static bool read_path(const struct thread *t, int fd, char path[PATH_MAX])
{
	return descriptor_kind(t, fd) == KIND_FILE && file_find_name(descriptor_path(t, fd).text, path) && disk_has_path(path);
}

/* --- Writes --- */

/* The limit on the size of files cuts any kind of write at an offset. */
static long write_up_to(struct thread *t, struct call as, off_t end)
{
	enum { NEW_LIMIT = POINTER_ARG(2), OLD_LIMIT = POINTER_ARG(3) };
	const struct call limit = { SYS_prlimit64, { 0, RLIMIT_FSIZE } };
	struct rlimit old = { RLIM_INFINITY, RLIM_INFINITY }, lowered;
	long result;

	inject_with_memory(t, limit, OLD_LIMIT, &old, sizeof(old));
	lowered = (struct rlimit){ MIN(old.rlim_cur, (rlim_t)end), old.rlim_max };
	inject_with_memory(t, limit, NEW_LIMIT, &lowered, sizeof(lowered));
	result = inject_syscall(t, as);
	inject_with_memory(t, limit, NEW_LIMIT, &old, sizeof(old));
	return result;
}

/* Linux can interrupt a write only between two pages.  This writes the first half of them, without a flush. */
static long tear(struct thread *t, struct file_write w, struct call as)
{
	const int error = disk_write_error(t, &w);
	struct flush omitted;
	struct opened o;
	uint64_t pages, in_page;
	off_t at;

	/* splice could block. */
	if (error || as.nr == SYS_splice || !opened_read(t, w.fd, &o))
		return error;
	at = file_write_offset(&w, &o);
	in_page = (uint64_t)at % BLOCK_BYTES;
	pages = howmany(in_page + MIN(w.bytes, INT32_MAX), BLOCK_BYTES);
	if (pages > 1)
		w.bytes = pages / 2 * BLOCK_BYTES - in_page;
	file_written(t, (int)w.fd);
	if (sim.journal)
		journal_before_write(t, &w, &omitted);
	return write_up_to(t, as, (off_t)((uint64_t)at + w.bytes));
}

long points_begin_write(struct thread *t, struct point *point, const struct file_write *w, struct call as)
{
	char path[PATH_MAX];

	if (!is_watched(FAULT_CALL_WRITE) || !w->bytes || !read_path(t, (int)w->fd, path))
		return 0;
	report.bytes = w->bytes;
	if (begin(t, point, FAULT_CALL_WRITE, path, "") && !point->error)
		return tear(t, *w, as);
	return -point->error;
}

void points_sys_write(struct thread *t)
{
	struct file_write w;
	long result;

	if (!is_watched(FAULT_CALL_WRITE) || !descriptor_will_change(t, (int)file_write_target(t)) || !file_write_read(t, &w))
		return;
	result = points_begin_write(t, &t->point, &w, t->call);
	if (result)
		call_return(t, result);
}

/* Stores cannot be traced, so a crash test takes the mapping for a write. */
void points_sys_mmap(struct thread *t)
{
	const uint64_t *args = t->call.args;
	char path[PATH_MAX];

	if (!sim.host && is_watched(FAULT_CALL_WRITE) && args[2] & PROT_WRITE && (args[3] & (MAP_SHARED | MAP_ANONYMOUS)) == MAP_SHARED &&
	    read_path(t, (int)args[4], path))
		begin(t, &t->point, FAULT_CALL_WRITE, path, "");
}

/* --- Flushes and sends --- */

void points_begin_flush(const struct thread *t, struct point *point, int fd)
{
	struct mapping mapped;
	char path[PATH_MAX];

	if (!is_watched(FAULT_CALL_FLUSH) || t->call.nr == SYS_sync_file_range)
		return;
	if (t->call.nr == SYS_sync || t->call.nr == SYS_syncfs)
		begin(t, point, FAULT_CALL_FLUSH, "", "");
	else if (t->call.nr != SYS_msync && read_path(t, fd, path))
		begin(t, point, FAULT_CALL_FLUSH, path, "");
	else if (t->call.nr == SYS_msync && disk_find_msync_file(t, &mapped))
		begin(t, point, FAULT_CALL_FLUSH, mapped.name, "");
}

void points_complete_flush(struct point *point)
{
	if (point->is_followed)
		send_report(point, FAULT_DURING, "", "");
	if (point->error)
		disk_fail_flush(point);
}

void points_sent(const struct thread *t)
{
	struct point point;

	if (!is_watched(FAULT_CALL_SEND))
		return;
	begin(t, &point, FAULT_CALL_SEND, "", "");
	points_end(&point, 0);
}

/* --- Names and lengths --- */

static void begin_change(struct thread *t, enum fault_call call, const char *path, const char *new_path)
{
	if (!disk_has_path(path))
		return;
	begin(t, &t->point, call, path, new_path);
	if (t->point.error)
		call_return(t, -t->point.error);
}

void points_begin_chmod(struct thread *t, const char *path)
{
	if (is_watched(FAULT_CALL_MODE))
		begin_change(t, FAULT_CALL_MODE, path, "");
}

void points_sys_ftruncate(struct thread *t)
{
	const int fd = (int)t->call.args[0];
	char path[PATH_MAX];

	if (is_watched(FAULT_CALL_TRUNCATE) && descriptor_will_change(t, fd) && read_path(t, fd, path))
		begin_change(t, FAULT_CALL_TRUNCATE, path, "");
}

/* Handles open and truncate. */
void points_sys_open(struct thread *t)
{
	const struct call c = file_call_normalize(t);
	const uint64_t flags = c.nr == SYS_truncate ? O_TRUNC : c.args[2];
	struct place p;

	if (!is_watched(FAULT_CALL_CREATE) || !(flags & (O_CREAT | O_TRUNC)) || !file_place_opened(t, &c, &p))
		return;
	if (!p.there && flags & O_CREAT)
		begin_change(t, FAULT_CALL_CREATE, p.path, "");
	else if ((flags & (O_TRUNC | O_EXCL)) == O_TRUNC && !stat(p.path, &p.st) && S_ISREG(p.st.st_mode))
		begin_change(t, FAULT_CALL_TRUNCATE, p.path, "");
}

/* A call that must fail, because a name exists or is missing, is not reported. */
void points_sys_change_name(struct thread *t)
{
	const struct call c = file_call_normalize(t);
	const uint64_t *args = c.nr == SYS_linkat ? c.args + 2 : c.args;
	const bool creates = c.nr == SYS_linkat || c.nr == SYS_mknodat;
	struct place from, to;

	if (!is_watched(FAULT_CALL_CREATE) || !file_place(t, args[0], args[1], &from) || from.there == creates)
		return;
	if (c.nr != SYS_renameat2)
		begin_change(t, creates ? FAULT_CALL_CREATE : FAULT_CALL_UNLINK, from.path, "");
	else if (file_place(t, args[2], args[3], &to) && !(to.there && args[4] & RENAME_NOREPLACE))
		begin_change(t, FAULT_CALL_RENAME, from.path, to.path);
}
