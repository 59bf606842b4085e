/*
 * spared: a fast path for calls that need not stop.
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
#include "lib/simtime/page.h"
#include "lib/simtime/inet/inet.h"

#include <string.h>

void spared_flush(struct thread *t)
{
	struct page *page = t->process->page;
	struct { int fd; uint32_t len; } head;

	for (size_t at = 0; at < page->queued; at += sizeof(head) + head.len) {
		memcpy(&head, (char *)page + QUEUE_AT + at, sizeof(head));
		inet_write(t, head.fd, (char *)page + QUEUE_AT + at + sizeof(head), head.len);
	}
	page->queued = 0;
	page->turn++;
}

#if defined(__x86_64__)

_Static_assert(KIND_UNKNOWN == 0 && KIND_FILE == 1 && KIND_STDIN == 6 && KIND_STDOUT == 7 && KIND_PROC == 10 &&
	       KIND_STREAM == 13 && KIND_OPEN == 14, "the code below compares with them");

extern const char spared_read[], spared_write[], spared_close[], spared_recv[], spared_send[], spared_go[],
	spared_copy[], spared_call[];

__asm__(
	"	.pushsection .rodata\n"
	"	.globl spared_code, spared_code_end\n"
	"	.set limit_ns, 0x10010; .set told, 0x10078; .set spared, 0x10080; .set spoke, 0x10084\n"
	"	.set queued, 0x10088; .set go_call, 0x10090; .set go_result, 0x10098\n"
	"	.set kind, 0x100a0; .set function, 0x104a0\n"

	/* Puts the kind of the first argument into %r11d. */
	"	.macro get_kind\n"
	"	cmpl $1024, %edi\n"
	"	jae 9f\n"
	"	movl %edi, %r11d\n"
	"	movzbl kind(%r11), %r11d\n"
	"	.endm\n"

	"	.macro count\n"
	"	decl spared\n"
	"	js 9f\n"
	"	.endm\n"

	/* Returns the result of call `nr`.  If the call fails, the original function repeats it and sets errno. */
	"	.macro try nr\n"
	"	movl $\\nr, %eax\n"
	"	call spared_call\n"
	"	testq %rax, %rax\n"
	"	jns spared_return\n"
	"	.endm\n"

	/* Reads from a connection with MSG_DONTWAIT. */
	"	.macro try_stream\n"
	"	count\n"
	"	movl $0x40, %r10d\n"
	"	xorl %r8d, %r8d\n"
	"	try 45\n"
	"	xorl %ecx, %ecx\n"
	"	.endm\n"

	/* Runs the instructions that the patch has replaced, and then the rest of function `i`.  A wrapper has no flag. */
	"	.macro original i\n"
	"9:	movq function + 16 * \\i, %rax\n"
	"	testq %rax, %rax\n"
	"	jz 8f\n"
	"	cmpb $0, (%rax)\n"
	"	jmp *function + 16 * \\i + 8\n"
	"8:	subq $16, %rsp\n"
	"	movslq %edi, %rdi\n"
	"	movslq %ecx, %rcx\n"
	"	jmp *function + 16 * \\i + 8\n"
	"	.endm\n"

	"spared_code:\n"
	"spared_read:\n"
	"	testq %rdx, %rdx\n"             /* read refuses a negative count, but recv does not */
	"	js 9f\n"
	"	get_kind\n"
	"	cmpl $13, %r11d\n"
	"	jb 1f\n"
	"	try_stream\n"
	"	jmp 9f\n"
	"1:	cmpl $1, %r11d\n"
	"	jne 2f\n"
	"	count\n"
	"	try 0\n"
	"	jmp 9f\n"
	"2:	cmpl $6, %r11d\n"
	"	jne 9f\n"
	"	movq told, %rax\n"
	"	testq %rax, %rax\n"
	"	jz 9f\n"
	"	movq %rdx, %r8\n"
	"	cmpq %rax, %rdx\n"
	"	cmova %rax, %rdx\n"
	"	xorl %eax, %eax\n"
	"	call spared_call\n"
	"	movq %r8, %rdx\n"
	"	testq %rax, %rax\n"
	"	js 9f\n"
	"	subq %rax, told\n"
	"	ret\n"
	"	original 0\n"

	"spared_write:\n"
	"	get_kind\n"
	"	cmpl $7, %r11d\n"
	"	jne 1f\n"
	"	count\n"
	"	movl $1, spoke\n"
	"	movq $0, limit_ns\n"
	"	try 1\n"
	"	jmp 9f\n"
	"1:	call spared_queue\n"
	"	je spared_return\n"
	"	original 1\n"

	"spared_close:\n"
	"	get_kind\n"
	"	cmpl $10, %r11d\n"
	"	je 1f\n"
	"	cmpl $1, %r11d\n"               /* or KIND_UNKNOWN: never read, and not a timer */
	"	ja 9f\n"
	"1:	count\n"
	"	movl %edi, %eax\n"
	"	movb $0, kind(%rax)\n"
	"	try 3\n"
	"	original 2\n"

	"spared_recv:\n"
	"	get_kind\n"
	"	cmpl $13, %r11d\n"
	"	jb 9f\n"
	"	testl %ecx, %ecx\n"
	"	jnz 9f\n"
	"	try_stream\n"
	"	original 3\n"

	"spared_send:\n"
	"	get_kind\n"
	"	testl $~0x4040, %ecx\n"         /* MSG_NOSIGNAL, MSG_DONTWAIT */
	"	jnz 9f\n"
	"	movl %ecx, %r8d\n"
	"	call spared_queue\n"
	"	je spared_return\n"
	"	movl %r8d, %ecx\n"
	"	original 4\n"

	"spared_go:\n"
	"	movq %rsi, %r10\n"
	"	movq %rdi, %rdx\n"
	"	movq %rcx, %rsi\n"
	"	movq %rbx, %rdi\n"
	"	get_kind\n"
	"	cmpq $1, %rax\n"                /* write; 0 is read */
	"	ja 9f\n"
	"	je 1f\n"
	"	cmpl $14, %r11d\n"
	"	jne 9f\n"
	"	count\n"
	"	call spared_call\n"
	"2:	jmp *go_result\n"
	"1:	call spared_queue\n"
	"	je 2b\n"
	"	movl $1, %eax\n"
	"9:	jmp *go_call\n"

	/* Queues a write to the kind in %r11d, and keeps its arguments.  The zero flag means success. */
	"spared_queue:\n"
	"	cmpl $14, %r11d\n"
	"	jne 9f\n"
	"	count\n"
	"	movq queued, %rax\n"
	"	movl $0x8000 - 8, %ecx\n"
	"	subl %eax, %ecx\n"
	"	jb 9f\n"
	"	cmpq %rcx, %rdx\n"
	"	ja 9f\n"
	"	movq %rdi, %r11\n"
	"	leal 0x12000 + 8(%rax), %edi\n"
	"	movl %r11d, -8(%rdi)\n"
	"	movl %edx, -4(%rdi)\n"
	"	movl %edx, %ecx\n"
	"spared_copy:\n"
	"	rep movsb\n"                    /* at a bad address, the tracer skips the rest */
	"	movq %r11, %rdi\n"
	"	addq %rcx, %rsi\n"
	"	subq %rdx, %rsi\n"
	"	testl %ecx, %ecx\n"
	"	jnz 9f\n"
	"	leaq 8(%rax,%rdx), %rcx\n"
	"	cmpxchgq %rcx, queued\n"        /* fails if the thread has stopped meanwhile */
	"	movq %rdx, %rax\n"
	"9:	ret\n"

	"spared_call:\n"
	"	syscall\n"
	"spared_return:\n"
	"	ret\n"
	"spared_code_end:\n"
	"	.popsection\n");

/*
 * Each function has two known forms, in which a ? is any byte.  In glibc 2.36, the function starts with
 * cmpb $0, flag(%rip), and makes a `direct` system call.  In glibc 2.41, it is a `wrapper` that pushes the call's
 * number and calls __syscall_cancel.
 */
#define COMPARE "\x80\x3d?????"
#define WRAPPER(arguments) "\x48\x83\xec\x10" arguments "\xe8????"
#define DIRECT_SOCKET(nr) COMPARE "\x41\x89\xca\x74?\x45\x31\xc9\x45\x31\xc0\xb8" nr "???\x0f\x05"
#define WRAPPER_FILE(unused) WRAPPER("\x48\x63\xff\x45\x31\xc9\x45\x31\xc0\x6a?\x31\xc9" unused)
#define WRAPPER_SOCKET WRAPPER("\x48\x63\xc9\x48\x63\xff\x45\x31\xc9\x6a?\x45\x31\xc0")

static const struct beginning { uint32_t nr; const char *direct, *wrapper, *code; } beginnings[SPARED] = {
	{ SYS_read, COMPARE "\x74?\x31\xc0\x0f\x05", WRAPPER_FILE(""), spared_read },
	{ SYS_write, COMPARE "\x74?\xb8\x01???\x0f\x05", WRAPPER_FILE(""), spared_write },
	{ SYS_close, COMPARE "\x74?\xb8\x03???\x0f\x05", WRAPPER_FILE("\x31\xd2\x31\xf6"), spared_close },
	{ SYS_recvfrom, DIRECT_SOCKET("\x2d"), WRAPPER_SOCKET, spared_recv },
	{ SYS_sendto, DIRECT_SOCKET("\x2c"), WRAPPER_SOCKET, spared_send },
};

enum { PATCH_BYTES = 7, FUNCTION_BYTES = 160 };

static uint32_t address_of(const char *code)
{
	return PAGE_AT + SPARED_CODE_AT + (uint32_t)(code - spared_code);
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
	const uint64_t from = machine_at(&t->machine) - FUNCTION_BYTES;
	char code[FUNCTION_BYTES];
	int32_t distance;

	if (!tracee_get(t, from, code, sizeof(code)))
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

/* Returns the start of the wrapper, or 0.  On the stack, the call's number follows the return address into the wrapper. */
static uint64_t find_wrapper(const struct thread *t, const char *pattern)
{
	enum { DEPTH = 5, CANCELLABLE_DEPTH = 8 };      /* of the return address, in words */
	static const int depths[] = { DEPTH, CANCELLABLE_DEPTH };
	const size_t bytes = strlen(pattern);
	uint64_t stack[CANCELLABLE_DEPTH + 2];
	char code[FUNCTION_BYTES];

	if (!tracee_get(t, machine_stack(&t->machine), stack, sizeof(stack)))
		return 0;
	for (size_t i = 0; i < sizeof(depths) / sizeof(*depths); i++) {
		const uint64_t begin = stack[depths[i]] - bytes, nr = stack[depths[i] + 1];

		if (nr == (uint64_t)t->call.nr && tracee_get(t, begin, code, bytes) && matches(code, pattern))
			return begin;
	}
	return 0;
}

static void patch_function(const struct thread *t, struct page *page, int i)
{
	unsigned char jump[PATCH_BYTES] = { 0xb8, 0, 0, 0, 0, 0xff, 0xe0 };     /* mov $to, %eax; jmp *%rax */
	const uint32_t to = address_of(beginnings[i].code);
	uint64_t flag = 0, begin = find_direct(t, beginnings[i].direct, &flag);

	if (!begin)
		begin = find_wrapper(t, beginnings[i].wrapper);
	if (!begin)
		return;
	memcpy(jump + 1, &to, sizeof(to));
	page->function[i].flag = flag;
	page->function[i].rest = begin + PATCH_BYTES;
	tracee_put(t, begin, jump, sizeof(jump));
}

/* Since Go 1.19, the function moves four arguments between registers and then makes the call. */
static void patch_go(const struct thread *t, struct page *page)
{
	static const char moves[14] = "\x49\x89\xf2\x48\x89\xfa\x48\x89\xce\x48\x89\xdf\x0f\x05";
	const uint64_t end = machine_at(&t->machine), to = address_of(spared_go);
	/* mov $to, %r11d; jmp *%r11 */
	const unsigned char jump[] = { 0x41, 0xbb, to & 0xff, to >> 8 & 0xff, to >> 16 & 0xff, 0, 0x41, 0xff, 0xe3 };
	char code[sizeof(moves)];

	if (!tracee_get(t, end - sizeof(code), code, sizeof(code)) || memcmp(code, moves, sizeof(code)) != 0 ||
	    (page->go_result && page->go_result != end))
		return;
	page->go_call = end - 2;
	page->go_result = end;
	tracee_put(t, end - sizeof(code), jump, sizeof(jump));
}

void spared_look(const struct thread *t)
{
	enum { SOUGHT_MAX = 100 };
	struct page *page = t->process->page;

	for (int i = 0; i < SPARED && page && page->there; i++)
		if (t->call.nr == (long)beginnings[i].nr && !page->function[i].rest && page->sought[i] < SOUGHT_MAX) {
			page->sought[i]++;
			patch_function(t, page, i);
			if (sim.host)
				patch_go(t, page);
		}
}

bool spared_fault(uint64_t at)
{
	return at == address_of(spared_copy);
}

uint32_t spared_from(uint32_t nr)
{
	for (int i = 0; i < SPARED; i++)
		if (beginnings[i].nr == nr)
			return address_of(spared_call) + 2;
	return 0;
}

#else

__asm__(
	"	.pushsection .rodata\n"
	"	.globl spared_code, spared_code_end\n"
	"spared_code:\n"
	"spared_code_end:\n"
	"	.popsection\n");

void spared_look(const struct thread *t)
{
	(void)t;
}

uint32_t spared_from(uint32_t nr)
{
	(void)nr;
	return 0;
}

#endif
