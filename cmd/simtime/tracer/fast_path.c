/*
 * fast_path: runs frequent calls without a stop, like the syscall buffer of rr.
 *
 * Programs read, write and close through a few functions of the C library.  After one of them has made a trapped call,
 * its first seven bytes are patched to jump to code in the page (page.h).  That code makes the call directly if the
 * tracer would only let it pass: reads and closes of files, lines from and to netfault, and reads of a TCP connection
 * that has data.  All other calls continue in the original function, so that a debugger finds a stopped thread where
 * it expects to.
 *
 * On a host, writes to a non-blocking connection are queued in the page, and the tracer sends them at the next stop.
 * Go makes its calls through one function of its own, which is patched there too.
 *
 * A function with another prologue is not patched, and its calls are trapped.
 */
#include "cmd/simtime/kit/config.h"
#include "cmd/simtime/tracer/page.h"

#include <string.h>

#if defined(__x86_64__)

extern const char fast_path_read[], fast_path_write[], fast_path_close[], fast_path_recv[], fast_path_send[],
	fast_path_go[], fast_path_copy[], fast_path_call[];

static_assert(KIND_UNKNOWN == 0 && KIND_FILE == 1, "the code of close tests for both with one comparison");
static_assert(KIND_QUEUED_STREAM > KIND_STREAM, "the code of read tests for both with one comparison");

[[gnu::used]]
static void assemble_fast_path(void)
{
	ASM_CONSTANT(CACHED_FDS_MAX);
	ASM_CONSTANT(QUEUED_BYTES_MAX);
	ASM_CONSTANT(KIND_UNKNOWN);
	ASM_CONSTANT(KIND_FILE);
	ASM_CONSTANT(KIND_STDIN);
	ASM_CONSTANT(KIND_STDOUT);
	ASM_CONSTANT(KIND_PROC);
	ASM_CONSTANT(KIND_STREAM);
	ASM_CONSTANT(KIND_QUEUED_STREAM);
	ASM_CONSTANT(FAST_READ);
	ASM_CONSTANT(FAST_WRITE);
	ASM_CONSTANT(FAST_CLOSE);
	ASM_CONSTANT(FAST_RECV);
	ASM_CONSTANT(FAST_SEND);
	ASM_CONSTANT(SYS_read);
	ASM_CONSTANT(SYS_write);
	ASM_CONSTANT(SYS_close);
	ASM_CONSTANT(SYS_recvfrom);
	ASM_CONSTANT(MSG_DONTWAIT);
	ASM_CONSTANT(MSG_NOSIGNAL);
	ASM_ADDRESS(LIMIT_NS, limit_ns);
	ASM_ADDRESS(STDIN_BYTES, stdin_bytes);
	ASM_ADDRESS(CALLS_LEFT, calls_left);
	ASM_ADDRESS(WROTE_STDOUT, wrote_stdout);
	ASM_ADDRESS(QUEUED_BYTES, queued_bytes);
	ASM_ADDRESS(GO_CALL, go_call);
	ASM_ADDRESS(GO_RESULT, go_result);
	ASM_ADDRESS(FD_KIND, fd_kind);
	ASM_ADDRESS(FLAG_AT, function[0].flag_at);
	ASM_ADDRESS(RESUME_AT, function[0].resume_at);
	ASM_DEFINE(FUNCTION_SIZE, sizeof(struct patched_function));
	ASM_DEFINE(QUEUE, PAGE_AT + QUEUE_AT);
	ASM_DEFINE(HEAD_FD, offsetof(struct queued_write, fd));
	ASM_DEFINE(HEAD_LEN, offsetof(struct queued_write, len));
	ASM_DEFINE(HEAD_SIZE, sizeof(struct queued_write));
	__asm__(
		ASM_DATA_SECTION
		"	.globl fast_path_code, fast_path_code_end\n"

		/* Puts the kind of the first argument into %r11d. */
		"	.macro get_kind\n"
		"	cmpl $CACHED_FDS_MAX, %edi\n"
		"	jae 9f\n"
		"	movl %edi, %r11d\n"
		"	movzbl FD_KIND(%r11), %r11d\n"
		"	.endm\n"

		"	.macro count\n"
		"	decl CALLS_LEFT\n"
		"	js 9f\n"
		"	.endm\n"

		/* Returns the result of call `nr`.  If the call fails, the original function repeats it and sets errno. */
		"	.macro try nr\n"
		"	movl $\\nr, %eax\n"
		"	call fast_path_call\n"
		"	testq %rax, %rax\n"
		"	jns fast_path_return\n"
		"	.endm\n"

		/* Reads from a connection with MSG_DONTWAIT. */
		"	.macro try_stream\n"
		"	count\n"
		"	movl $MSG_DONTWAIT, %r10d\n"
		"	xorl %r8d, %r8d\n"
		"	try SYS_recvfrom\n"
		"	xorl %ecx, %ecx\n"
		"	.endm\n"

		/* Runs the instructions that the patch has replaced, then the rest of function `i`.  A wrapper has no flag. */
		"	.macro original i\n"
		"9:	movq FLAG_AT + FUNCTION_SIZE * \\i, %rax\n"
		"	testq %rax, %rax\n"
		"	jz 8f\n"
		"	cmpb $0, (%rax)\n"
		"	jmp *RESUME_AT + FUNCTION_SIZE * \\i\n"
		"8:	subq $16, %rsp\n"
		"	movslq %edi, %rdi\n"
		"	movslq %ecx, %rcx\n"
		"	jmp *RESUME_AT + FUNCTION_SIZE * \\i\n"
		"	.endm\n"

		"fast_path_code:\n"
		"fast_path_read:\n"
		"	testq %rdx, %rdx\n"             /* read refuses a negative count, but recv does not */
		"	js 9f\n"
		"	get_kind\n"
		"	cmpl $KIND_STREAM, %r11d\n"
		"	jb 1f\n"
		"	try_stream\n"
		"	jmp 9f\n"
		"1:	cmpl $KIND_FILE, %r11d\n"
		"	jne 2f\n"
		"	count\n"
		"	try SYS_read\n"
		"	jmp 9f\n"
		"2:	cmpl $KIND_STDIN, %r11d\n"
		"	jne 9f\n"
		"	movq STDIN_BYTES, %rax\n"
		"	testq %rax, %rax\n"
		"	jz 9f\n"
		"	movq %rdx, %r8\n"
		"	cmpq %rax, %rdx\n"
		"	cmova %rax, %rdx\n"
		"	xorl %eax, %eax\n"
		"	call fast_path_call\n"
		"	movq %r8, %rdx\n"
		"	testq %rax, %rax\n"
		"	js 9f\n"
		"	subq %rax, STDIN_BYTES\n"
		"	ret\n"
		"	original FAST_READ\n"

		"fast_path_write:\n"
		"	get_kind\n"
		"	cmpl $KIND_STDOUT, %r11d\n"
		"	jne 1f\n"
		"	count\n"
		"	movl $1, WROTE_STDOUT\n"
		"	movq $0, LIMIT_NS\n"
		"	try SYS_write\n"
		"	jmp 9f\n"
		"1:	call fast_path_queue\n"
		"	je fast_path_return\n"
		"	original FAST_WRITE\n"

		"fast_path_close:\n"
		"	get_kind\n"
		"	cmpl $KIND_PROC, %r11d\n"
		"	je 1f\n"
		"	cmpl $KIND_FILE, %r11d\n"       /* or KIND_UNKNOWN: never read, and not a timer */
		"	ja 9f\n"
		"1:	count\n"
		"	movl %edi, %eax\n"
		"	movb $KIND_UNKNOWN, FD_KIND(%rax)\n"
		"	try SYS_close\n"
		"	original FAST_CLOSE\n"

		"fast_path_recv:\n"
		"	get_kind\n"
		"	cmpl $KIND_STREAM, %r11d\n"
		"	jb 9f\n"
		"	testl %ecx, %ecx\n"
		"	jnz 9f\n"
		"	try_stream\n"
		"	original FAST_RECV\n"

		"fast_path_send:\n"
		"	get_kind\n"
		"	testl $~(MSG_NOSIGNAL | MSG_DONTWAIT), %ecx\n"
		"	jnz 9f\n"
		"	movl %ecx, %r8d\n"
		"	call fast_path_queue\n"
		"	je fast_path_return\n"
		"	movl %r8d, %ecx\n"
		"	original FAST_SEND\n"

		"fast_path_go:\n"
		"	movq %rsi, %r10\n"
		"	movq %rdi, %rdx\n"
		"	movq %rcx, %rsi\n"
		"	movq %rbx, %rdi\n"
		"	get_kind\n"
		"	cmpq $SYS_write, %rax\n"        /* only SYS_read is lower */
		"	ja 9f\n"
		"	je 1f\n"
		"	cmpl $KIND_QUEUED_STREAM, %r11d\n"
		"	jne 9f\n"
		"	count\n"
		"	call fast_path_call\n"
		"2:	jmp *GO_RESULT\n"
		"1:	call fast_path_queue\n"
		"	je 2b\n"
		"	movl $SYS_write, %eax\n"
		"9:	jmp *GO_CALL\n"

		/* Queues a write to the kind in %r11d, and keeps its arguments.  The zero flag means success. */
		"fast_path_queue:\n"
		"	cmpl $KIND_QUEUED_STREAM, %r11d\n"
		"	jne 9f\n"
		"	count\n"
		"	movq QUEUED_BYTES, %rax\n"
		"	movl $QUEUED_BYTES_MAX - HEAD_SIZE, %ecx\n"
		"	subl %eax, %ecx\n"
		"	jb 9f\n"
		"	cmpq %rcx, %rdx\n"
		"	ja 9f\n"
		"	movq %rdi, %r11\n"
		"	leal QUEUE + HEAD_SIZE(%rax), %edi\n"
		"	movl %r11d, HEAD_FD - HEAD_SIZE(%rdi)\n"
		"	movl %edx, HEAD_LEN - HEAD_SIZE(%rdi)\n"
		"	movl %edx, %ecx\n"
		"fast_path_copy:\n"
		"	rep movsb\n"                    /* at a bad address, the tracer skips the rest */
		"	movq %r11, %rdi\n"
		"	addq %rcx, %rsi\n"
		"	subq %rdx, %rsi\n"
		"	testl %ecx, %ecx\n"
		"	jnz 9f\n"
		"	leaq HEAD_SIZE(%rax,%rdx), %rcx\n"
		"	cmpxchgq %rcx, QUEUED_BYTES\n"  /* fails if the thread has stopped meanwhile */
		"	movq %rdx, %rax\n"
		"9:	ret\n"

		"fast_path_call:\n"
		"	syscall\n"
		"fast_path_return:\n"
		"	ret\n"
		"fast_path_code_end:\n"
		"	.popsection\n");
}

/*
 * Each function has two known forms, in which a ? is any byte.  In glibc 2.36, the function starts with
 * cmpb $0, flag(%rip), and makes a `direct` system call.  Since glibc 2.41, it is a `wrapper` that pushes the call's
 * number and calls __syscall_cancel.
 */
#define COMPARE "\x80\x3d?????"
#define WRAPPER(arguments) "\x48\x83\xec\x10" arguments "\xe8????"
#define DIRECT_SOCKET(nr) COMPARE "\x41\x89\xca\x74?\x45\x31\xc9\x45\x31\xc0\xb8" nr "???\x0f\x05"
#define WRAPPER_FILE(unused) WRAPPER("\x48\x63\xff\x45\x31\xc9\x45\x31\xc0\x6a?\x31\xc9" unused)
#define WRAPPER_SOCKET WRAPPER("\x48\x63\xc9\x48\x63\xff\x45\x31\xc9\x6a?\x45\x31\xc0")

static const struct prologue {
	uint32_t nr;
	const char *direct, *wrapper;   /* the two patterns */
	const char *code;               /* where the patch jumps to */
} prologues[FAST_FUNCTIONS] = {
	[FAST_READ] = { SYS_read, COMPARE "\x74?\x31\xc0\x0f\x05", WRAPPER_FILE(""), fast_path_read },
	[FAST_WRITE] = { SYS_write, COMPARE "\x74?\xb8\x01???\x0f\x05", WRAPPER_FILE(""), fast_path_write },
	[FAST_CLOSE] = { SYS_close, COMPARE "\x74?\xb8\x03???\x0f\x05", WRAPPER_FILE("\x31\xd2\x31\xf6"), fast_path_close },
	[FAST_RECV] = { SYS_recvfrom, DIRECT_SOCKET("\x2d"), WRAPPER_SOCKET, fast_path_recv },
	[FAST_SEND] = { SYS_sendto, DIRECT_SOCKET("\x2c"), WRAPPER_SOCKET, fast_path_send },
};

enum { PATCH_BYTES = 7, FUNCTION_BYTES = 160 };

static uint32_t address_of(const char *code)
{
	return PAGE_AT + FAST_PATH_CODE_AT + (uint32_t)(code - fast_path_code);
}

static bool matches(const char *code, const char *pattern)
{
	for (; *pattern; code++, pattern++)
		if (*pattern != '?' && *pattern != *code)
			return false;
	return true;
}

/* Returns the start of the function that has made the thread's call directly, and sets `flag`; or returns 0. */
static uint64_t find_direct(const struct thread *t, const char *pattern, uint64_t *flag)
{
	const uint64_t from = registers_instruction_pointer(&t->regs) - FUNCTION_BYTES;
	char code[FUNCTION_BYTES];
	int32_t distance;

	if (!tracee_read(t, from, code, sizeof(code)))
		return 0;
	for (size_t at = sizeof(code) - strlen(pattern) + 1; at--;) {
		if (!matches(code + at, pattern) || code[at + PATCH_BYTES - 1])
			continue;
		memcpy(&distance, code + at + 2, sizeof(distance));
		*flag = from + at + PATCH_BYTES + (uint64_t)(int64_t)distance;
		return from + at;
	}
	return 0;
}

/*
 * Returns the start of the wrapper, or 0.  On the stack, the call's number follows the return address into the wrapper.
 * Their depth depends on the build of glibc, and on whether the call can be cancelled.  A word may be left from an earlier
 * call, so the wrapper must also push this call's number.
 */
static uint64_t find_wrapper(const struct thread *t, const char *pattern)
{
	enum { STACK_WORDS = 16, PUSH_OPCODE = 0x6a };
	const size_t bytes = strlen(pattern), number_at = (size_t)(strchr(pattern, PUSH_OPCODE) - pattern) + 1;
	uint64_t stack[STACK_WORDS];
	char code[FUNCTION_BYTES];

	if (!tracee_read(t, registers_stack_pointer(&t->regs), stack, sizeof(stack)))
		return 0;
	for (size_t depth = 0; depth + 1 < STACK_WORDS; depth++) {
		const uint64_t begin = stack[depth] - bytes;

		if (stack[depth + 1] != (uint64_t)t->call.nr || !tracee_read(t, begin, code, bytes))
			continue;
		if (matches(code, pattern) && code[number_at] == t->call.nr)
			return begin;
	}
	return 0;
}

static void patch_function(const struct thread *t, struct page *page, int i)
{
	unsigned char jump[PATCH_BYTES] = { 0xb8, 0, 0, 0, 0, 0xff, 0xe0 };     /* mov $to, %eax; jmp *%rax */
	const uint32_t to = address_of(prologues[i].code);
	uint64_t flag = 0, begin = find_direct(t, prologues[i].direct, &flag);

	if (!begin)
		begin = find_wrapper(t, prologues[i].wrapper);
	if (!begin)
		return;
	memcpy(jump + 1, &to, sizeof(to));
	page->function[i].flag_at = flag;
	page->function[i].resume_at = begin + PATCH_BYTES;
	tracee_poke(t, begin, jump, sizeof(jump));
}

/* Since Go 1.19, the function moves four arguments between registers and then makes the call. */
static void patch_go(const struct thread *t, struct page *page)
{
	static const unsigned char moves[] = { 0x49, 0x89, 0xf2, 0x48, 0x89, 0xfa, 0x48, 0x89, 0xce, 0x48, 0x89, 0xdf, 0x0f, 0x05 };
	const uint64_t end = registers_instruction_pointer(&t->regs), to = address_of(fast_path_go);
	/* mov $to, %r11d; jmp *%r11 */
	const unsigned char jump[] = { 0x41, 0xbb, to & 0xff, to >> 8 & 0xff, to >> 16 & 0xff, 0, 0x41, 0xff, 0xe3 };
	char code[sizeof(moves)];

	if (!tracee_read(t, end - sizeof(code), code, sizeof(code)) || memcmp(code, moves, sizeof(code)) != 0 ||
	    (page->go_result && page->go_result != end))
		return;
	page->go_call = end - 2;
	page->go_result = end;
	tracee_poke(t, end - sizeof(code), jump, sizeof(jump));
}

void fast_path_patch(const struct thread *t)
{
	enum { SEARCHES_MAX = 100 };
	struct page *page = t->process->page;

	if (!page || !page->mapped)
		return;
	for (int i = 0; i < FAST_FUNCTIONS; i++) {
		if (t->call.nr != (long)prologues[i].nr || page->function[i].resume_at || page->searches[i] >= SEARCHES_MAX)
			continue;
		page->searches[i]++;
		patch_function(t, page, i);
		if (sim.host)
			patch_go(t, page);
	}
}

bool fast_path_is_copy(uint64_t at)
{
	return at == address_of(fast_path_copy);
}

uint32_t fast_path_call_site(uint32_t nr)
{
	for (int i = 0; i < FAST_FUNCTIONS; i++)
		if (prologues[i].nr == nr)
			return address_of(fast_path_call) + 2;
	return 0;
}

#else

__asm__(
	"	.pushsection .rodata\n"
	"	.globl fast_path_code, fast_path_code_end\n"
	"fast_path_code:\n"
	"fast_path_code_end:\n"
	"	.popsection\n");

void fast_path_patch(const struct thread *t)
{
	(void)t;
}

uint32_t fast_path_call_site(uint32_t nr)
{
	(void)nr;
	return 0;
}

#endif
