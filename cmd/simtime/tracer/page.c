/* page: maps the shared page into each process, and exchanges its fields at each stop.  See page.h. */
#include "cmd/simtime/tracer/page.h"
#include "cmd/simtime/kit/config.h"
#include "lib/base/err.h"

#include <assert.h>
#include <errno.h>
#include <sys/mman.h>
#include <unistd.h>

enum {
	FAST_CALLS_MAX = 256,           /* calls in a row without a stop; then other threads get a turn */
	MUTEX_LOCKS_MAX = 10000,        /* the same for calls of pthread_mutex_lock */
};

/* Writes the code from `start` to `end` at the offset `at`.  The next part of the page is at `limit`. */
static bool write_code(int fd, const char *start, const char *end, off_t at, off_t limit)
{
	assert(at + (end - start) <= limit);
	return pwrite(fd, start, (size_t)(end - start), at) >= 0;
}

/* Fills the program's empty memfd, and maps it in the tracer.  Returns nullptr if the thread has been killed. */
static struct page *map(const struct thread *t, int fd)
{
	int own = open(PROCFS_PATH("/proc/%d/fd/%d", t->process->pid, fd), O_RDWR | O_CLOEXEC);
	struct page *page;

	if (own < 0 && tracee_was_killed(t))
		return nullptr;
	if (own < 0 || ftruncate(own, PAGE_BYTES) ||
	    !write_code(own, vdso_code, vdso_code_end, CLOCK_CODE_AT, FAST_PATH_CODE_AT) ||
	    !write_code(own, fast_path_code, fast_path_code_end, FAST_PATH_CODE_AT, MUTEX_CODE_AT) ||
	    !write_code(own, mutex_code, mutex_code_end, MUTEX_CODE_AT, QUEUE_AT))
		die(EXIT_SYSTEM, "cannot share memory with a program: %s", strerror(errno));
	page = mmap(nullptr, PAGE_BYTES, PROT_READ | PROT_WRITE, MAP_SHARED, own, 0);
	close(own);
	if (page == MAP_FAILED)
		die(EXIT_SYSTEM, "cannot share memory with a program: %s", strerror(errno));
	return page;
}

void page_open(struct thread *t)
{
	static struct page unshared = { .sharers = 1 << 30 };
	struct process *p = t->process;
	const uint64_t name = p->vdso;          /* any string will do */
	const uint64_t protection = PROT_READ | PROT_WRITE | PROT_EXEC, flags = MAP_SHARED | MAP_FIXED_NOREPLACE;
	long fd = -1, at;

	if (name)
		fd = inject_syscall(t, (struct call){ SYS_memfd_create, { name, MFD_CLOEXEC } });
	if (fd >= 0)
		p->page = map(t, (int)fd);
	if (!p->page) {
		p->page = &unshared;
		return;
	}
	p->page->sharers = 1;
	at = inject_syscall(t, (struct call){ SYS_mmap, { PAGE_AT, PAGE_BYTES, protection, flags, (uint64_t)fd } });
	inject_syscall(t, (struct call){ SYS_close, { (uint64_t)fd } });
	if (t->removed)
		return;
	p->page->mapped = at == PAGE_AT;
	if (p->page->mapped)
		vdso_redirect(t);
}

void page_share(struct process *child, const struct process *parent)
{
	child->page = parent->page;
	if (child->page)
		child->page->sharers++;
}

void page_close(struct process *p)
{
	if (p->page && --p->page->sharers == 0)
		munmap(p->page, PAGE_BYTES);
	p->page = nullptr;
}

void page_grant(const struct thread *t, const struct page_grant *grant)
{
	struct page *page = t->process->page;

	page->now_ns = grant->now_ns;
	page->read_ns = grant->read_ns;
	page->limit_ns = grant->limit_ns;
	memcpy(page->base_ns, grant->clock_base_ns, sizeof(page->base_ns));
	page->stdin_bytes = grant->stdin_bytes;
	page->calls_left = grant->fast_calls ? FAST_CALLS_MAX : 0;
	page->locks_left = INT32_MAX;
	if (tasks.threads->next)
		page->locks_left = MUTEX_LOCKS_MAX;
	page->wrote_stdout = false;
	memcpy(page->fd_kind, t->process->fd_kind, sizeof(page->fd_kind));
}

struct page_usage page_collect(const struct thread *t)
{
	const struct page *page = t->process->page;

	memcpy(t->process->fd_kind, page->fd_kind, sizeof(page->fd_kind));
	return (struct page_usage){ page->now_ns, page->stdin_bytes, page->wrote_stdout };
}

void page_send_queued(struct thread *t)
{
	struct page *page = t->process->page;
	struct queued_write head;

	for (size_t at = 0; at < page->queued_bytes; at += sizeof(head) + head.len) {
		const char *entry = (const char *)page + QUEUE_AT + at;

		memcpy(&head, entry, sizeof(head));
		tracer.hooks->send_queued(t, head.fd, entry + sizeof(head), head.len);
	}
	page->queued_bytes = 0;
	page->stops++;
}
