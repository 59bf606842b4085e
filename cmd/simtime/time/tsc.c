/*
 * tsc: emulates the instructions that read the CPU's clock and random numbers without a system call.
 *
 * The kernel can make each clock read fault (PR_SET_TSC), which the tracer sees as a signal.  Some hypervisors ignore
 * that setting, and there is none for random numbers.  So all code that a program maps is scanned for both kinds of
 * instruction, and they are replaced with invalid instructions that no compiler emits.
 */
#include "cmd/simtime/kit/config.h"
#include "cmd/simtime/kit/rng.h"
#include "cmd/simtime/time/handlers.h"
#include "cmd/simtime/time/time.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>

enum { BLOCK = 64 };            /* bytes scanned at a time; zeros pad the code at both ends */

static uint64_t read_clock(struct thread *t)
{
	sched.now_ns += sim.poll_ns;
	count_clock_read(t);
	return BOOT_NS + sched.now_ns;
}

#if defined(__x86_64__)

/*
 *	rdtsc           0f 31           0f ff
 *	rdtscp          0f 01 f9        0f ff f9
 *	rdrand, rdseed  0f c7 f0+r      0f c7 c0+r      r: the register
 *
 * These bytes also occur inside other instructions and in tables, so a match needs code nearby that uses the result.
 */

#define COUNTER rip
enum { SOON = 20 };

/* A real clock read is followed by shl $32, %rdx, which joins the two halves, or is preceded by lfence. */
static bool is_clock(const unsigned char *at, size_t bytes)
{
	return memmem(at + bytes, SOON - bytes, "\x48\xc1\xe2\x20", 4) || (bytes == 2 && !memcmp(at - 3, "\x0f\xae\xe8", 3));
}

/*
 * A real rdrand is followed by a test of the carry flag: a jump, directly or after a mov that stores the number, or a
 * cmov or set soon after.  No such test follows a call, whose displacement may look like rdrand.
 */
static bool is_random(const unsigned char *at)
{
	for (int i = 3; i < SOON; i++) {
		if (i <= 7 && (at[i] & 0xfe) == 0x72 && (i == 3 || at[3] == 0x89))
			return true;
		if (at[i] == 0x0f && ((at[i + 1] & 0xfe) == 0x42 || (at[i + 1] & 0xfe) == 0x82 || (at[i + 1] & 0xfe) == 0x92))
			return true;
	}
	return false;
}

static void replace_one(const struct thread *t, uint64_t address, const unsigned char *at)
{
	static const unsigned char none = 0xff;

	if ((at[1] == 0x31 && is_clock(at, 2)) || (at[1] == 0x01 && at[2] == 0xf9 && is_clock(at, 3)))
		tracee_poke(t, address + 1, &none, 1);
	else if (at[1] == 0xc7 && at[2] >= 0xf0 && at[2] < 0xff && is_random(at))
		tracee_poke(t, address + 2, &(unsigned char){ at[2] & 0xc7 }, 1);
}

/* A quick test, because most blocks have no match. Compilers vectorize a loop over bytes only at some optimization levels. */
static bool has_any(const unsigned char block[BLOCK + 1])
{
	typedef signed char lanes [[gnu::vector_size(16)]];
	lanes any = {}, first, second;
	uint64_t halves[2];

	for (size_t i = 0; i < BLOCK; i += sizeof(lanes)) {
		memcpy(&first, block + i, sizeof(lanes));
		memcpy(&second, block + i + 1, sizeof(lanes));
		any |= (first == 0x0f) & ((second == 0x31) | (second == 0x01) | (second == (signed char)0xc7));
	}
	memcpy(halves, &any, sizeof(halves));
	return halves[0] || halves[1];
}

static void replace(const struct thread *t, uint64_t address, const unsigned char *code)
{
	if (!has_any(code))
		return;
	for (int i = 0; i < BLOCK; i++)
		if (code[i] == 0x0f)
			replace_one(t, address + (unsigned)i, code + i);
}

static void emulate_rdrand(struct user_regs_struct *r, unsigned to, bool wide)
{
	const uint64_t carry = 0x1, flags = 0x8d5;
	unsigned long long *const registers[16] = {
		&r->rax, &r->rcx, &r->rdx, &r->rbx, &r->rsp, &r->rbp, &r->rsi, &r->rdi,
		&r->r8, &r->r9, &r->r10, &r->r11, &r->r12, &r->r13, &r->r14, &r->r15,
	};
	uint64_t value = rng_u64();

	*registers[to] = wide ? value : (uint32_t)value;
	r->eflags = (r->eflags & ~flags) | carry;
}

/* Emulates the faulting instruction.  Returns its length; 0: it is not one of these. */
static unsigned emulate_instruction(struct thread *t)
{
	struct user_regs_struct *r = &t->regs.user;
	unsigned char code[5], *at = code, rex = 0;
	uint64_t reading;

	if (fast_path_is_copy(r->rip))
		return 2;
	if (!tracee_read(t, r->rip, code, sizeof(code)))
		return 0;
	if (*at == 0x66)
		at++;
	if ((*at & 0xf0) == 0x40)
		rex = *at++;
	if (at[0] == 0x0f && at[1] == 0xc7 && (at[2] & 0xf8) == 0xc0) {
		emulate_rdrand(r, (at[2] & 7U) | (rex & 1U) << 3, rex & 8);
		return (unsigned)(at - code) + 3;
	}
	if (code[0] != 0x0f || (code[1] != 0xff && code[1] != 0x31 && (code[1] != 0x01 || code[2] != 0xf9)))
		return 0;
	reading = read_clock(t);
	r->rax = (uint32_t)reading;
	r->rdx = reading >> 32;
	if (code[2] != 0xf9)
		return 2;
	r->rcx = 0;                     /* the processor's number */
	return 3;
}

#else

/* The instruction mrs reads a system register.  Its lowest bits name the destination, and all ones discard the value. */
enum system_register { CNTVCT, CNTVCTSS, CNTFRQ, RNDR, RNDRRS, SYSTEM_REGISTERS };
enum { DESTINATION = 0x1f };
#define COUNTER pc

/* Each mrs is replaced with a udf that has the same destination bits. */
static const struct { uint32_t mrs, udf; } encodings[SYSTEM_REGISTERS] = {
	[CNTVCT] = { 0xd53be040, 0xc100 },
	[CNTVCTSS] = { 0xd53be0c0, 0xc120 },
	[CNTFRQ] = { 0xd53be000, 0xc140 },
	[RNDR] = { 0xd53b2400, 0xc160 },
	[RNDRRS] = { 0xd53b2420, 0xc180 },
};

/* Returns the register that an instruction or its replacement reads, or SYSTEM_REGISTERS. */
static enum system_register source_of(uint32_t word)
{
	const uint32_t operation = word & ~DESTINATION;

	for (enum system_register source = 0; source < SYSTEM_REGISTERS; source++)
		if (operation == encodings[source].mrs || operation == encodings[source].udf)
			return source;
	return SYSTEM_REGISTERS;
}

static void replace(const struct thread *t, uint64_t address, const unsigned char *code)
{
	const uint32_t mrs_prefix = 0xd53b;

	for (unsigned i = 0; i < BLOCK; i += 4) {
		uint32_t word;

		memcpy(&word, code + i, sizeof(word));
		if (word >> 16 != mrs_prefix || source_of(word) == SYSTEM_REGISTERS)
			continue;
		word = encodings[source_of(word)].udf | (word & DESTINATION);
		tracee_poke(t, address + i, &word, sizeof(word));
	}
}

static unsigned emulate_instruction(struct thread *t)
{
	const uint64_t flags = UINT64_C(0xf) << 28;
	struct user_regs_struct *r = &t->regs.user;
	uint64_t value;
	uint32_t word;

	if (!tracee_read(t, r->pc, &word, sizeof(word)))
		return 0;
	switch (source_of(word)) {
	case CNTVCT:
	case CNTVCTSS:
		value = read_clock(t);
		break;
	case CNTFRQ:
		value = SECOND_NS;
		break;
	case RNDR:
	case RNDRRS:
		value = rng_u64();
		r->pstate &= ~flags;    /* success */
		break;
	default:
		return 0;
	}
	if ((word & DESTINATION) != DESTINATION)
		r->regs[word & DESTINATION] = value;
	return sizeof(word);
}

#endif

/* Scans the file instead of the program's memory: it may be large, and most of its pages are not loaded yet. */
static void replace_all(const struct thread *t, uint64_t address, const char *path, off_t offset, size_t bytes)
{
	const size_t page = 1 << 16;
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	struct stat file = {};
	unsigned char *room;

	fstat(fd, &file);
	if (file.st_size <= offset)
		bytes = 0;
	else if ((size_t)(file.st_size - offset) < bytes)
		bytes = (size_t)(file.st_size - offset);
	room = mmap(nullptr, bytes + 2 * page, PROT_READ, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
	if (bytes && room != MAP_FAILED &&
	    mmap(room + page, bytes, PROT_READ, MAP_PRIVATE | MAP_FIXED | MAP_POPULATE, fd, offset) != MAP_FAILED)
		for (size_t i = 0; i < bytes; i += BLOCK)
			replace(t, address + i, room + page + i);
	if (room != MAP_FAILED)
		munmap(room, bytes + 2 * page);
	if (fd >= 0)
		close(fd);
}

void tsc_exec(struct thread *t)
{
	char path[PATH_MAX + 64], line[PATH_MAX + 128], permissions[8];
	unsigned long from, to, offset;
	FILE *maps = fopen(PROCFS_PATH("/proc/%d/maps", t->process->pid), "re");

	while (maps && fgets(line, sizeof(line), maps)) {
		const char *name = strchr(line, '/');

		/* The dynamic linker reads the clock only for its own statistics. */
		if (!name || strstr(name, "/ld-linux"))
			continue;
		if (sscanf(line, "%lx-%lx %7s %lx", &from, &to, permissions, &offset) != 4 || permissions[2] != 'x')
			continue;
		snprintf(path, sizeof(path), "/proc/%d/root%.*s", t->process->pid, (int)strcspn(name, "\n"), name);
		replace_all(t, from, path, (off_t)offset, to - from);
	}
	if (maps)
		fclose(maps);
}

/* Patches a library when it is mapped, at startup or later. */
void sys_mmap(struct thread *t)
{
	const uint64_t *args = t->call.args;
	long at;

	if (!(args[2] & PROT_EXEC) || args[3] & MAP_ANONYMOUS)
		return;
	at = call_execute(t, &t->call);
	if (at <= 0)
		return;
	replace_all(t, (uint64_t)at, PROCFS_PATH("/proc/%d/fd/%d", t->process->pid, (int)args[4]), (off_t)args[5], args[1]);
	mutex_redirect(t, (uint64_t)at);
}

bool tsc_emulate(struct thread *t, int signal)
{
	unsigned bytes;

	if ((signal != SIGSEGV && signal != SIGILL && signal != SIGBUS) || !registers_read(t->tid, &t->regs))
		return false;
	bytes = emulate_instruction(t);
	t->regs.user.COUNTER += bytes;
	t->registers_dirty = bytes > 0;
	return bytes > 0;
}

void tsc_open(void)
{
	prctl(PR_SET_TSC, PR_TSC_SIGSEGV, 0, 0, 0);
}
