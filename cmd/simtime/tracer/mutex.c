/*
 * mutex: makes a thread yield if it keeps locking mutexes without a stop.
 *
 * A loop that polls a variable under a mutex makes no system call, because no other thread runs to contend for the
 * mutex.  Only a real timer could interrupt it, and the run would not be repeatable.  MongoDB has such a loop.
 *
 * When the dynamic linker maps the C library, the symbol pthread_mutex_lock is redirected to code in the page.  That
 * code counts the calls, makes a sched_yield when the page's `locks_left` is used up, and continues in the real
 * function.
 */
#include "cmd/simtime/tracer/page.h"

#include <elf.h>
#include <fcntl.h>
#include <limits.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

[[gnu::used]]
static void assemble_mutex_lock(void)
{
	ASM_CONSTANT(PAGE_AT);
	ASM_CONSTANT(SYS_sched_yield);
	ASM_OFFSET(LOCKS_LEFT, locks_left);
	ASM_OFFSET(MUTEX_LOCK, mutex_lock);
#if defined(__x86_64__)
	__asm__(
		ASM_DATA_SECTION
		"	.globl mutex_code, mutex_code_end\n"
		"mutex_code:\n"
		"	decl PAGE_AT + LOCKS_LEFT\n"
		"	jns 1f\n"
		"	movl $SYS_sched_yield, %eax\n"
		"	syscall\n"
		"1:	jmp *PAGE_AT + MUTEX_LOCK\n"
		"mutex_code_end:\n"
		"	.popsection\n");
#else
	__asm__(
		ASM_DATA_SECTION
		"	.globl mutex_code, mutex_code_end\n"
		"	.balign 4\n"
		"mutex_code:\n"
		"	mov x9, #PAGE_AT\n"
		"	ldr x16, [x9, #MUTEX_LOCK]\n"
		"	ldr w10, [x9, #LOCKS_LEFT]\n"
		"	subs w10, w10, #1\n"
		"	str w10, [x9, #LOCKS_LEFT]\n"
		"	b.pl 1f\n"
		"	mov x11, x0\n"                  /* the call's result replaces the argument */
		"	mov x8, #SYS_sched_yield\n"
		"	svc #0\n"
		"	mov x0, x11\n"
		"1:	br x16\n"
		"mutex_code_end:\n"
		"	.popsection\n");
#endif
}

/* --- The symbol --- */

/* A library file that is mapped in the tracer. */
struct library { const char *bytes; size_t size; };

/* A symbol, and its address in the library's own address space. */
struct symbol { Elf64_Sym entry; uint64_t at; };

/* Returns nullptr unless the file has `count` items of `size` bytes at the offset. */
static const void *library_part(const struct library *library, uint64_t offset, uint64_t count, size_t size)
{
	if (offset > library->size || count > (library->size - offset) / size)
		return nullptr;
	return library->bytes + offset;
}

static bool find_in_table(const struct library *library, const Elf64_Shdr *table, const Elf64_Shdr *strings,
			  struct symbol *found)
{
	static const char wanted[] = "pthread_mutex_lock";
	const size_t count = table->sh_size / sizeof(Elf64_Sym);
	const Elf64_Sym *entries = library_part(library, table->sh_offset, count, sizeof(*entries));

	for (size_t i = 0; entries && i < count; i++) {
		const char *name = library_part(library, strings->sh_offset + entries[i].st_name, sizeof(wanted), 1);

		if (!name || memcmp(name, wanted, sizeof(wanted)) != 0)
			continue;
		found->entry = entries[i];
		found->at = table->sh_addr + i * sizeof(*entries);
		return ELF64_ST_TYPE(entries[i].st_info) == STT_FUNC && entries[i].st_shndx != SHN_UNDEF;
	}
	return false;
}

static bool find_in_library(const struct library *library, struct symbol *found)
{
	const Elf64_Ehdr *header = library_part(library, 0, 1, sizeof(*header));
	const Elf64_Shdr *sections;

	if (!header)
		return false;
	sections = library_part(library, header->e_shoff, header->e_shnum, sizeof(*sections));
	for (size_t i = 0; sections && i < header->e_shnum; i++)
		if (sections[i].sh_type == SHT_DYNSYM && sections[i].sh_link < header->e_shnum)
			return find_in_table(library, &sections[i], &sections[sections[i].sh_link], found);
	return false;
}

static bool find_in_file(const char *path, size_t size, struct symbol *found)
{
	const int fd = open(path, O_RDONLY | O_CLOEXEC);
	void *bytes;
	bool exists;

	if (fd < 0)
		return false;
	bytes = mmap(nullptr, size, PROT_READ, MAP_PRIVATE, fd, 0);
	close(fd);
	if (bytes == MAP_FAILED)
		return false;
	exists = find_in_library(&(struct library){ bytes, size }, found);
	munmap(bytes, size);
	return exists;
}

/* Returns the symbol of the library at `path`, or nullptr.  Nearly all processes have the same library. */
static const struct symbol *find_symbol(const char *path)
{
	static struct stat searched;
	static struct symbol symbol;
	static bool exists;
	struct stat st;

	if (stat(path, &st))
		return nullptr;
	if (st.st_dev != searched.st_dev || st.st_ino != searched.st_ino) {
		searched = st;
		exists = find_in_file(path, (size_t)st.st_size, &symbol);
	}
	if (!exists)
		return nullptr;
	return &symbol;
}

static bool is_libc(const char *link)
{
	char path[PATH_MAX];

	procfs_readlink(path, sizeof(path), link);
	return !strcmp(basename(path), "libc.so.6");
}

void mutex_redirect(const struct thread *t, uint64_t address)
{
	const struct procfs_path link = descriptor_path(t, (int)t->call.args[4]);
	/* The code of the C library has its offset in the file as its address.  The comparison below confirms that. */
	const uint64_t base = address - t->call.args[5];
	struct page *page = t->process->page;
	const struct symbol *symbol;
	Elf64_Sym entry;

	if (!page || !page->mapped || page->mutex_lock || !is_libc(link.text))
		return;
	symbol = find_symbol(link.text);
	if (!symbol || !tracee_read(t, base + symbol->at, &entry, sizeof(entry)))
		return;
	if (memcmp(&entry, &symbol->entry, sizeof(entry)) != 0)
		return;
	page->mutex_lock = base + entry.st_value;
	entry.st_value = PAGE_AT + MUTEX_CODE_AT - base;
	tracee_poke(t, base + symbol->at, &entry, sizeof(entry));
}
