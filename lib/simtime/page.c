/*
 * page: memory at PAGE_AT that each process shares with the tracer, so that reading the clock needs no stop.
 *
 * The kernel maps clock functions into every program (the vDSO).  At exec, each is patched to make its system call,
 * which is trapped.  At the program's first call the page is mapped, and the clocks are redirected to code in it.
 * That code advances the time by look_ns per reading.  At limit_ns it falls back to the system call.
 */
#include "lib/simtime/page.h"
#include "lib/simtime/copies.h"
#include "lib/base/err.h"

#include <elf.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

enum { VDSO_BYTES_MAX = 1 << 16 };

extern const char page_code[], page_timeval[], page_code_end[];

#if defined(__x86_64__)

__asm__(
	"	.pushsection .rodata\n"
	"	.globl page_code, page_timeval, page_code_end\n"
	"page_code:\n"
	"3:	movl %edi, %eax\n"
	"	cmpl $12, %eax\n"
	"	jae 1f\n"
	"	movl $0x10000, %ecx\n"
	"	movq (%rcx), %rdx\n"
	"	addq 8(%rcx), %rdx\n"
	"	cmpq 16(%rcx), %rdx\n"
	"	jae 1f\n"
	"	movq 24(%rcx,%rax,8), %rax\n"
	"	cmpq $-1, %rax\n"
	"	je 1f\n"
	"	movq %rdx, (%rcx)\n"
	"	addq %rdx, %rax\n"
	"	xorl %edx, %edx\n"
	"	movl $1000000000, %ecx\n"
	"	divq %rcx\n"
	"	movq %rax, (%rsi)\n"
	"	movq %rdx, 8(%rsi)\n"
	"	xorl %eax, %eax\n"
	"	ret\n"
	"1:	movl $228, %eax\n"
	"	syscall\n"
	"	ret\n"
	"page_timeval:\n"               /* gettimeofday */
	"	testq %rdi, %rdi\n"
	"	jz 2f\n"
	"	testq %rsi, %rsi\n"
	"	jnz 2f\n"
	"	xchgq %rdi, %rsi\n"
	"	call 3b\n"
	"	movl 8(%rsi), %eax\n"
	"	xorl %edx, %edx\n"
	"	movl $1000, %ecx\n"
	"	divl %ecx\n"
	"	movl %eax, 8(%rsi)\n"
	"	xorl %eax, %eax\n"
	"	ret\n"
	"2:	movl $96, %eax\n"
	"	syscall\n"
	"	ret\n"
	"page_code_end:\n"
	"	.popsection\n");

/* mov $nr, %eax; syscall; ret */
static size_t make_call_code(unsigned char code[16], uint32_t nr)
{
	code[0] = 0xb8;
	memcpy(code + 1, &nr, sizeof(nr));
	memcpy(code + 5, "\x0f\x05\xc3", 3);
	return 8;
}

/* mov $to, %eax; jmp *%rax */
static size_t make_jump_code(unsigned char code[16], uint32_t to)
{
	code[0] = 0xb8;
	memcpy(code + 1, &to, sizeof(to));
	memcpy(code + 5, "\xff\xe0", 2);
	return 7;
}

#define VDSO(name) "__vdso_" name

#else

__asm__(
	"	.pushsection .rodata\n"
	"	.globl page_code, page_timeval, page_code_end\n"
	"	.balign 4\n"
	"page_code:\n"
	"	cmp w0, #12\n"
	"	b.hs 1f\n"
	"	mov x9, #0x10000\n"
	"	ldp x10, x11, [x9]\n"
	"	add x10, x10, x11\n"
	"	ldr x11, [x9, #16]\n"
	"	cmp x10, x11\n"
	"	b.hs 1f\n"
	"	add x12, x9, #24\n"
	"	ldr x12, [x12, w0, uxtw #3]\n"
	"	cmn x12, #1\n"
	"	b.eq 1f\n"
	"	str x10, [x9]\n"
	"	add x10, x10, x12\n"
	"	mov x11, #0xca00\n"
	"	movk x11, #0x3b9a, lsl #16\n"
	"	udiv x12, x10, x11\n"
	"	msub x10, x12, x11, x10\n"
	"	stp x12, x10, [x1]\n"
	"	mov w0, #0\n"
	"	ret\n"
	"1:	mov x8, #113\n"
	"	svc #0\n"
	"	ret\n"
	"page_timeval:\n"
	"	mov x8, #169\n"
	"	svc #0\n"
	"	ret\n"
	"page_code_end:\n"
	"	.popsection\n");

/* mov x8, #nr; svc #0; ret */
static size_t make_call_code(unsigned char code[16], uint32_t nr)
{
	const uint32_t words[] = { 0xd2800008 | nr << 5, 0xd4000001, 0xd65f03c0 };

	memcpy(code, words, sizeof(words));
	return sizeof(words);
}

/* mov x16, #(to >> 16), lsl #16; movk x16, #to; br x16 */
static size_t make_jump_code(unsigned char code[16], uint32_t to)
{
	const uint32_t words[] = { 0xd2a00010 | (to >> 16) << 5, 0xf2800010 | (to & 0xffff) << 5, 0xd61f0200 };

	memcpy(code, words, sizeof(words));
	return sizeof(words);
}

#define VDSO(name) "__kernel_" name

#endif

/* --- The vDSO: the same in each process, at another address --- */

enum { GETTIME, TIMEVAL, FUNCTIONS = 6 };

static struct function { const char *name; uint32_t nr; uint64_t at; } functions[FUNCTIONS] = {
	[GETTIME] = { VDSO("clock_gettime"), SYS_clock_gettime, 0 }, { VDSO("gettimeofday"), SYS_gettimeofday, 0 },
	{ VDSO("clock_getres"), SYS_clock_getres, 0 }, { VDSO("getcpu"), SYS_getcpu, 0 },
	/* getrandom keeps state of its own, so it becomes a call that fails with ENOSYS. */
	{ VDSO("getrandom"), SYS_io_uring_setup, 0 },
#ifdef SYS_time
	{ VDSO("time"), SYS_time, 0 },
#endif
};

static void find_functions(const unsigned char *image, size_t bytes)
{
	const Elf64_Ehdr *head = (const void *)image;
	const Elf64_Shdr *section = (const void *)(image + head->e_shoff);

	if (head->e_shoff + head->e_shnum * sizeof(*section) > bytes)
		return;
	for (int i = 0; i < head->e_shnum; i++) {
		const Elf64_Sym *symbol = (const void *)(image + section[i].sh_offset);
		const char *names;

		if (section[i].sh_type != SHT_DYNSYM)
			continue;
		names = (const char *)image + section[section[i].sh_link].sh_offset;
		for (uint64_t k = 0; k < section[i].sh_size / sizeof(*symbol); k++)
			for (int j = 0; j < FUNCTIONS; j++)
				if (functions[j].name && !strcmp(names + symbol[k].st_name, functions[j].name))
					functions[j].at = symbol[k].st_value;
	}
}

/* Reads the initial stack: arguments and environment, each ended by a zero, and then the auxiliary vector. */
struct words { const struct thread *t; uint64_t at, block[512]; bool here; };

static uint64_t next_word(struct words *w)
{
	size_t i = w->at / 8 % 512;

	if (!w->here || !i)
		w->here = tracee_get(w->t, w->at & ~UINT64_C(4095), w->block, sizeof(w->block));
	w->at += 8;
	return w->here ? w->block[i] : 0;
}

/* Returns the address of the vDSO, and replaces the AT_RANDOM bytes with seeded ones. */
static uint64_t read_auxiliary(struct thread *t)
{
	struct words w = { .t = t };
	uint64_t kind, value, vdso = 0;

	machine_read(t->tid, &t->machine);
	w.at = machine_stack(&t->machine) + 8;
	for (int zeros = 0; zeros < 2;)
		zeros += !next_word(&w);
	while ((kind = next_word(&w))) {
		value = next_word(&w);
		if (kind == AT_SYSINFO_EHDR)
			vdso = value;
		if (kind == AT_RANDOM) {
			uint64_t drawn[2] = { random_draw(), random_draw() };

			tracee_put(t, value, drawn, sizeof(drawn));
		}
	}
	return vdso;
}

void page_exec(struct thread *t)
{
	static unsigned char image[VDSO_BYTES_MAX];
	unsigned char code[16];

	t->process->vdso = read_auxiliary(t);
	if (!t->process->vdso)
		return;
	if (!functions[GETTIME].at) {
		size_t bytes = 0;

		while (bytes < sizeof(image) && tracee_get(t, t->process->vdso + bytes, image + bytes, 4096))
			bytes += 4096;
		find_functions(image, bytes);
	}
	for (int i = 0; i < FUNCTIONS; i++)
		if (functions[i].at)
			tracee_put(t, t->process->vdso + functions[i].at, code, make_call_code(code, functions[i].nr));
}

/* --- The page --- */

static struct page *map(const struct thread *t, int fd)
{
	int own = open(KERNEL_PATH("/proc/%d/fd/%d", t->process->pid, fd), O_RDWR | O_CLOEXEC);
	struct page *page;

	if (own < 0 || ftruncate(own, PAGE_BYTES) ||
	    pwrite(own, page_code, (size_t)(page_code_end - page_code), CLOCK_CODE_AT) < 0 ||
	    pwrite(own, spared_code, (size_t)(spared_code_end - spared_code), SPARED_CODE_AT) < 0)
		die(EXIT_SYSTEM, "cannot share memory with a program: %s", strerror(errno));
	page = mmap(NULL, PAGE_BYTES, PROT_READ | PROT_WRITE, MAP_SHARED, own, 0);
	close(own);
	if (page == MAP_FAILED)
		die(EXIT_SYSTEM, "cannot share memory with a program: %s", strerror(errno));
	return page;
}

static void set_bases(struct page *page)
{
	for (int i = 0; i < CLOCKS; i++)
		page->base_ns[i] = clock_base(i);
}

void page_open(struct thread *t)
{
	const uint64_t name = t->process->vdso;         /* any string will do */
	struct process *p = t->process;
	unsigned char code[16];
	long fd, at;

	fd = name ? call_make_other(t, (struct call){ SYS_memfd_create, { name, MFD_CLOEXEC } }) : -1;
	if (fd < 0) {
		static struct page none = { .sharers = 1 << 30 };

		p->page = &none;
		return;
	}
	p->page = map(t, (int)fd);
	p->page->sharers = 1;
	set_bases(p->page);
	at = call_make_other(t, (struct call){ SYS_mmap, { PAGE_AT, PAGE_BYTES, PROT_READ | PROT_WRITE | PROT_EXEC,
						      MAP_SHARED | MAP_FIXED_NOREPLACE, (uint64_t)fd } });
	call_make_other(t, (struct call){ SYS_close, { (uint64_t)fd } });
	p->page->there = at == PAGE_AT;
	for (int i = GETTIME; i <= TIMEVAL && p->page->there; i++)
		tracee_put(t, p->vdso + functions[i].at, code,
			   make_jump_code(code, PAGE_AT + CLOCK_CODE_AT + (uint32_t)(i * (page_timeval - page_code))));
}

void page_share(struct process *child, const struct process *parent)
{
	child->page = parent->page;
	if (child->page)
		child->page->sharers++;
}

void page_close(struct process *p)
{
	if (p->page && !--p->page->sharers)
		munmap(p->page, PAGE_BYTES);
	p->page = NULL;
	descriptor_uncopy(p);
}

/* --- What a thread may do until its next stop --- */

/* Returns the announced bytes only if all have arrived, so that a read gives the same result in each run. */
static uint64_t input_there(void)
{
	int there = 0;

	return sim.told && !ioctl(STDIN_FILENO, FIONREAD, &there) && (uint64_t)there == sim.told ? sim.told : 0;
}

void page_lend(const struct thread *t)
{
	struct page *page = t->process->page;
	uint64_t due;
	bool alone;

	if (!page)
		return;
	due = stand_due(schedule_due(t));
	/* If other threads are runnable, they must get a turn soon, so no call may skip its stop. */
	alone = due != sim.now_ns;
	if (!alone)
		due += 20 * sim.look_ns;
	if (sim.control >= 0 && sim.busy_until_ns < due)
		due = sim.busy_until_ns;
	if (page->base_ns[CLOCK_REALTIME] != clock_base(CLOCK_REALTIME))
		set_bases(page);
	page->now_ns = sim.now_ns;
	page->look_ns = sim.read_ns;
	page->limit_ns = sim.control >= 0 && sim.spoke ? 0 : due;
	page->told = alone ? input_there() : 0;
	page->spared = alone ? SPARED_MAX : 0;
	page->spoke = false;
	memcpy(page->kind, t->process->kind, sizeof(page->kind));
	sim.told -= page->told;
}

void page_take(struct thread *t)
{
	const struct page *page = t->process->page;

	if (!page)
		return;
	sim.now_ns = page->now_ns;
	sim.told += page->told;
	sim.spoke = sim.spoke || page->spoke;
	memcpy(t->process->kind, page->kind, sizeof(page->kind));
	spared_flush(t);
}
