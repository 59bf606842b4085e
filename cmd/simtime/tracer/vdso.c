/*
 * vdso: lets the program read its virtual clocks without a stop.
 *
 * The kernel maps clock functions into every program (the vDSO).  At exec, each is patched to make its system call,
 * which is trapped.  Once the page is mapped, the clocks are redirected to code in it.  That code advances the time by
 * read_ns per reading.  At limit_ns it falls back to the system call.
 */
#include "cmd/simtime/kit/rng.h"
#include "cmd/simtime/tracer/page.h"

#include <elf.h>
#include <errno.h>

enum { VDSO_BYTES_MAX = 1 << 16 };

extern const char vdso_gettimeofday[];

[[gnu::used]]
static void assemble_clocks(void)
{
	ASM_CONSTANT(PAGE_AT);
	ASM_CONSTANT(CLOCKS);
	ASM_CONSTANT(SYS_clock_gettime);
	ASM_CONSTANT(SYS_gettimeofday);
	ASM_OFFSET(NOW_NS, now_ns);
	ASM_OFFSET(READ_NS, read_ns);
	ASM_OFFSET(LIMIT_NS, limit_ns);
	ASM_OFFSET(BASE_NS, base_ns);
#if defined(__x86_64__)
	__asm__(
		ASM_DATA_SECTION
		"	.globl vdso_code, vdso_gettimeofday, vdso_code_end\n"
		"vdso_code:\n"                          /* clock_gettime */
		"3:	movl %edi, %eax\n"
		"	cmpl $CLOCKS, %eax\n"
		"	jae 1f\n"
		"	movl $PAGE_AT, %ecx\n"
		"	movq NOW_NS(%rcx), %rdx\n"
		"	addq READ_NS(%rcx), %rdx\n"
		"	cmpq LIMIT_NS(%rcx), %rdx\n"
		"	jae 1f\n"
		"	movq BASE_NS(%rcx,%rax,8), %rax\n"
		"	cmpq $-1, %rax\n"               /* NEVER */
		"	je 1f\n"
		"	movq %rdx, NOW_NS(%rcx)\n"
		"	addq %rdx, %rax\n"
		"	xorl %edx, %edx\n"
		"	movl $1000000000, %ecx\n"
		"	divq %rcx\n"
		"	movq %rax, (%rsi)\n"
		"	movq %rdx, 8(%rsi)\n"
		"	xorl %eax, %eax\n"
		"	ret\n"
		"1:	movl $SYS_clock_gettime, %eax\n"
		"	syscall\n"
		"	ret\n"
		"vdso_gettimeofday:\n"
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
		"2:	movl $SYS_gettimeofday, %eax\n"
		"	syscall\n"
		"	ret\n"
		"vdso_code_end:\n"
		"	.popsection\n");
#else
	__asm__(
		ASM_DATA_SECTION
		"	.globl vdso_code, vdso_gettimeofday, vdso_code_end\n"
		"	.balign 4\n"
		"vdso_code:\n"                          /* clock_gettime */
		"	cmp w0, #CLOCKS\n"
		"	b.hs 1f\n"
		"	mov x9, #PAGE_AT\n"
		"	ldr x10, [x9, #NOW_NS]\n"
		"	ldr x11, [x9, #READ_NS]\n"
		"	add x10, x10, x11\n"
		"	ldr x11, [x9, #LIMIT_NS]\n"
		"	cmp x10, x11\n"
		"	b.hs 1f\n"
		"	add x12, x9, #BASE_NS\n"
		"	ldr x12, [x12, w0, uxtw #3]\n"
		"	cmn x12, #1\n"                  /* NEVER */
		"	b.eq 1f\n"
		"	str x10, [x9, #NOW_NS]\n"
		"	add x10, x10, x12\n"
		"	mov x11, #0xca00\n"             /* 1,000,000,000 */
		"	movk x11, #0x3b9a, lsl #16\n"
		"	udiv x12, x10, x11\n"
		"	msub x10, x12, x11, x10\n"
		"	stp x12, x10, [x1]\n"
		"	mov w0, #0\n"
		"	ret\n"
		"1:	mov x8, #SYS_clock_gettime\n"
		"	svc #0\n"
		"	ret\n"
		"vdso_gettimeofday:\n"
		"	mov x8, #SYS_gettimeofday\n"
		"	svc #0\n"
		"	ret\n"
		"vdso_code_end:\n"
		"	.popsection\n");
#endif
}

#if defined(__x86_64__)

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

/* mov $-ENOSYS, %rax; ret */
static const unsigned char enosys_code[] = { 0x48, 0xc7, 0xc0, 0x100 - ENOSYS, 0xff, 0xff, 0xff, 0xc3 };

#define VDSO(name) "__vdso_" name

#else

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

/* mov x0, #-ENOSYS; ret */
static const uint32_t enosys_code[] = { 0x92800000 | (ENOSYS - 1) << 5, 0xd65f03c0 };

#define VDSO(name) "__kernel_" name

#endif

/* --- The vDSO: the same in each process, at another address --- */

enum { GETTIME, TIMEVAL, GETRANDOM, FUNCTIONS = 6 };

static struct function { const char *name; uint32_t nr; uint64_t at, bytes; } functions[FUNCTIONS] = {
	[GETTIME] = { VDSO("clock_gettime"), SYS_clock_gettime, 0, 0 },
	[TIMEVAL] = { VDSO("gettimeofday"), SYS_gettimeofday, 0, 0 },
	[GETRANDOM] = { VDSO("getrandom"), SYS_getrandom, 0, 0 },
	{ VDSO("clock_getres"), SYS_clock_getres, 0, 0 },
	{ VDSO("getcpu"), SYS_getcpu, 0, 0 },
#ifdef SYS_time
	{ VDSO("time"), SYS_time, 0, 0 },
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
				if (functions[j].name && !strcmp(names + symbol[k].st_name, functions[j].name)) {
					functions[j].at = symbol[k].st_value;
					functions[j].bytes = symbol[k].st_size;
				}
	}
}

static void replace_function(const struct thread *t, const struct function *f, const void *code, size_t bytes)
{
	uint64_t at = t->process->vdso + f->at;

#if defined(__aarch64__)
	/* If the kernel has branch protection, an indirect call must land on `bti c`.  Otherwise that instruction does nothing. */
	const uint32_t landing_pad = 0xd503245f;

	if (f->bytes >= sizeof(landing_pad) + bytes) {
		tracee_poke(t, at, &landing_pad, sizeof(landing_pad));
		at += sizeof(landing_pad);
	}
#endif
	tracee_poke(t, at, code, bytes);
}

/* Reads the initial stack: arguments and environment, each ended by a zero, and then the auxiliary vector. */
struct words {
	const struct thread *t;
	uint64_t at;
	uint64_t block[512];            /* the page around `at` */
	bool has_block;
};

static uint64_t next_word(struct words *w)
{
	const size_t offset = w->at % sizeof(w->block);

	if (!w->has_block || !offset)
		w->has_block = tracee_read(w->t, w->at - offset, w->block, sizeof(w->block));
	w->at += sizeof(*w->block);
	if (!w->has_block)
		return 0;
	return w->block[offset / sizeof(*w->block)];
}

/* Returns the address of the vDSO, and replaces the AT_RANDOM bytes with seeded ones. */
static uint64_t read_auxiliary(struct thread *t)
{
	struct words w = { .t = t };
	uint64_t kind, value, vdso = 0;

	registers_read(t->tid, &t->regs);
	w.at = registers_stack_pointer(&t->regs) + 8;
	for (int zeros = 0; zeros < 2;)
		zeros += !next_word(&w);
	while ((kind = next_word(&w))) {
		value = next_word(&w);
		if (kind == AT_SYSINFO_EHDR)
			vdso = value;
		if (kind == AT_RANDOM) {
			uint64_t bytes[2] = { rng_u64(), rng_u64() };

			tracee_poke(t, value, bytes, sizeof(bytes));
		}
	}
	return vdso;
}

void vdso_exec(struct thread *t)
{
	static unsigned char image[VDSO_BYTES_MAX];
	unsigned char code[16];

	t->process->vdso = read_auxiliary(t);
	if (!t->process->vdso)
		return;
	if (!functions[GETTIME].at) {
		size_t bytes = 0;

		while (bytes < sizeof(image) && tracee_read(t, t->process->vdso + bytes, image + bytes, 4096))
			bytes += 4096;
		find_functions(image, bytes);
	}
	for (int i = 0; i < FUNCTIONS; i++)
		if (functions[i].at)
			replace_function(t, &functions[i], code, make_call_code(code, functions[i].nr));
	/* getrandom keeps state of its own.  If it fails, the C library makes the system call instead. */
	if (functions[GETRANDOM].at)
		replace_function(t, &functions[GETRANDOM], enosys_code, sizeof(enosys_code));
}

static void redirect(const struct thread *t, const struct function *f, const char *to)
{
	unsigned char code[16];
	const size_t bytes = make_jump_code(code, PAGE_AT + CLOCK_CODE_AT + (uint32_t)(to - vdso_code));

	replace_function(t, f, code, bytes);
}

void vdso_redirect(const struct thread *t)
{
	redirect(t, &functions[GETTIME], vdso_code);
	redirect(t, &functions[TIMEVAL], vdso_gettimeofday);
}
