/*
 * spared: a fast path for calls that need not stop.
 *
 * Programs read, write and close through three functions of the C library.  After one of them has made a trapped call,
 * its first instruction is patched to jump to code in the page (page.h).  That code makes the call directly if the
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

void spared_send(struct thread *t)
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

extern const char spared_read[], spared_write[], spared_close[], spared_go[], spared_copy[], spared_call[];

/* If a call fails, the original function repeats it and sets errno. */
__asm__(
	"	.pushsection .rodata\n"
	"	.globl spared_code, spared_code_end\n"
	"spared_code:\n"

	"spared_read:\n"
	"	cmpl $1024, %edi\n"
	"	jae 9f\n"
	"	movl %edi, %eax\n"
	"	movzbl 0x100b8(%rax), %eax\n"
	"	cmpl $1, %eax\n"
	"	je 2f\n"
	"	cmpl $13, %eax\n"
	"	jae 3f\n"
	"	cmpl $6, %eax\n"
	"	jne 9f\n"
	"	movq 0x10078, %rax\n"
	"	testq %rax, %rax\n"
	"	jz 9f\n"
	"	movq %rdx, %r8\n"
	"	cmpq %rax, %rdx\n"
	"	cmova %rax, %rdx\n"
	"	xorl %eax, %eax\n"
	"	call spared_call\n"
	"	testq %rax, %rax\n"
	"	js 1f\n"
	"	subq %rax, 0x10078\n"
	"	ret\n"
	"1:	movq %r8, %rdx\n"
	"	jmp 9f\n"
	"3:	movl $0x40, %r10d\n"            /* recvfrom with MSG_DONTWAIT */
	"	xorl %r8d, %r8d\n"
	"	movl $45, %eax\n"
	"	jmp 4f\n"
	"2:	xorl %eax, %eax\n"
	"4:	decl 0x10080\n"
	"	js 9f\n"
	"	call spared_call\n"
	"	testq %rax, %rax\n"
	"	js 9f\n"
	"	ret\n"
	"9:	movq 0x10088, %rax\n"
	"	cmpb $0, (%rax)\n"
	"	jmp *0x10090\n"

	"spared_write:\n"
	"	cmpl $1024, %edi\n"
	"	jae 9f\n"
	"	movl %edi, %eax\n"
	"	cmpb $14, 0x100b8(%rax)\n"
	"	jne 1f\n"
	"	call spared_queue\n"
	"	jne 9f\n"
	"	ret\n"
	"1:	cmpb $7, 0x100b8(%rax)\n"
	"	jne 9f\n"
	"	decl 0x10080\n"
	"	js 9f\n"
	"	movl $1, 0x10084\n"
	"	movq $0, 0x10010\n"
	"	movl $1, %eax\n"
	"	call spared_call\n"
	"	testq %rax, %rax\n"
	"	js 9f\n"
	"	ret\n"
	"9:	movq 0x10098, %rax\n"
	"	cmpb $0, (%rax)\n"
	"	jmp *0x100a0\n"

	"spared_close:\n"
	"	cmpl $1024, %edi\n"
	"	jae 9f\n"
	"	movl %edi, %eax\n"
	"	cmpb $10, 0x100b8(%rax)\n"
	"	je 1f\n"
	"	cmpb $1, 0x100b8(%rax)\n"        /* or KIND_UNKNOWN: never read, and not a timer */
	"	ja 9f\n"
	"1:	decl 0x10080\n"
	"	js 9f\n"
	"	movb $0, 0x100b8(%rax)\n"
	"	movl $3, %eax\n"
	"	call spared_call\n"
	"	testq %rax, %rax\n"
	"	js 9f\n"
	"	ret\n"
	"9:	movq 0x100a8, %rax\n"
	"	cmpb $0, (%rax)\n"
	"	jmp *0x100b0\n"

	"spared_go:\n"
	"	movq %rsi, %r10\n"
	"	movq %rdi, %rdx\n"
	"	movq %rcx, %rsi\n"
	"	movq %rbx, %rdi\n"
	"	cmpq $1, %rax\n"                /* read or write */
	"	ja 9f\n"
	"	cmpq $1024, %rdi\n"
	"	jae 9f\n"
	"	cmpb $14, 0x100b8(%rdi)\n"
	"	jne 9f\n"
	"	testl %eax, %eax\n"
	"	jnz 1f\n"
	"	decl 0x10080\n"
	"	js 9f\n"
	"	call spared_call\n"
	"2:	jmp *0x104c8\n"
	"1:	call spared_queue\n"
	"	je 2b\n"
	"	movl $1, %eax\n"
	"9:	jmp *0x104c0\n"

	/* Queues a write, and keeps its arguments.  The zero flag means success. */
	"spared_queue:\n"
	"	decl 0x10080\n"
	"	js 9f\n"
	"	movq 0x104b8, %rax\n"
	"	movl $0x7ff8, %ecx\n"
	"	subl %eax, %ecx\n"
	"	jb 9f\n"
	"	cmpq %rcx, %rdx\n"
	"	ja 9f\n"
	"	movq %rdi, %r11\n"
	"	leal 0x12008(%rax), %edi\n"
	"	movl %r11d, -8(%rdi)\n"
	"	movl %edx, -4(%rdi)\n"
	"	movl %edx, %ecx\n"
	"spared_copy:\n"
	"	rep movsb\n"                    /* spared_fault skips the rest at a bad address */
	"	movq %r11, %rdi\n"
	"	addq %rcx, %rsi\n"
	"	subq %rdx, %rsi\n"
	"	testl %ecx, %ecx\n"
	"	jnz 9f\n"
	"	leaq 8(%rax,%rdx), %rcx\n"
	"	cmpxchgq %rcx, 0x104b8\n"       /* fails if the thread has stopped meanwhile */
	"	movq %rdx, %rax\n"
	"9:	ret\n"

	"spared_call:\n"
	"	syscall\n"
	"	ret\n"
	"spared_code_end:\n"
	"	.popsection\n");

/* The expected prologue: cmpb $0, flag(%rip); je; load the call number; syscall. */
struct beginning { uint32_t nr; unsigned char number[5]; size_t bytes; const char *code; };

static const struct beginning beginnings[SPARED] = {
	{ SYS_read, { 0x31, 0xc0 }, 2, spared_read },
	{ SYS_write, { 0xb8, 1 }, 5, spared_write },
	{ SYS_close, { 0xb8, 3 }, 5, spared_close },
};

enum { COMPARED = 7, HEAD = 9, FUNCTION_BYTES = 160 };

static uint32_t address_of(const char *code)
{
	return PAGE_AT + SPARED_CODE_AT + (uint32_t)(code - spared_code);
}

/* Returns the start of the function in `code`, which ends just after a call instruction; or NULL. */
static const unsigned char *find(const unsigned char *code, const unsigned char *end, const struct beginning *b)
{
	for (const unsigned char *p = end - HEAD - b->bytes - 2; p >= code; p--)
		if (p[0] == 0x80 && p[1] == 0x3d && !p[6] && p[7] == 0x74 && !memcmp(p + HEAD, b->number, b->bytes) &&
		    !memcmp(p + HEAD + b->bytes, "\x0f\x05", 2))
			return p;
	return NULL;
}

static void patch_function(const struct thread *t, struct page *page, int i)
{
	uint64_t end = machine_at(&t->machine), begin;
	unsigned char code[FUNCTION_BYTES], jump[COMPARED] = { 0xb8, 0, 0, 0, 0, 0xff, 0xe0 };   /* mov $to, %eax; jmp *%rax */
	uint32_t to = address_of(beginnings[i].code);
	const unsigned char *at;
	int32_t flag;

	if (!tracee_get(t, end - sizeof(code), code, sizeof(code)))
		return;
	at = find(code, code + sizeof(code), &beginnings[i]);
	if (!at)
		return;
	begin = end - (uint64_t)(code + sizeof(code) - at);
	memcpy(&flag, at + 2, sizeof(flag));
	memcpy(jump + 1, &to, sizeof(to));
	page->function[i].flag = begin + COMPARED + (uint64_t)(int64_t)flag;
	page->function[i].rest = begin + COMPARED;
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
	enum { SOUGHT_MAX = 200 };
	struct page *page = t->process->page;

	for (int i = 0; i < SPARED && page && page->there && page->sought < SOUGHT_MAX; i++)
		if (t->call.nr == (long)beginnings[i].nr && !page->function[i].rest) {
			page->sought++;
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
		if (beginnings[i].nr == nr || nr == SYS_recvfrom)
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
