/*
 * record: keeps a program's coverage flags in a shared file, so that they survive SIGKILL.
 *
 * clang gives each basic block a flag in the section __sancov_bools, which pages.ld aligns to whole pages. The file is in the
 * directory $FAULTLINE_COVERAGE. Its name is the number of blocks and the address of the last one, which identify the program.
 */
#include <fcntl.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

struct block {
	uintptr_t address;
	uintptr_t attributes;
};

void remember_flags(char *start, char *end) __asm__("__sanitizer_cov_bool_flag_init");
void share_flags(const struct block *first, const struct block *end) __asm__("__sanitizer_cov_pcs_init");

static char *flags;
static size_t flags_size;

void
remember_flags(char *start, char *end)
{
	flags = start;
	flags_size = (size_t)(end - start);
}

/* Tests replace the C library's file functions, so this calls the kernel directly. */
void
share_flags(const struct block *first, const struct block *end)
{
	const char *directory = getenv("FAULTLINE_COVERAGE");
	char path[4096];
	struct stat status;
	long fd;

	if (!directory)
		return;
	snprintf(path, sizeof path, "%s/%td-%jx", directory, end - first, (uintmax_t)end[-1].address);
	fd = syscall(SYS_openat, AT_FDCWD, path, O_RDWR | O_CREAT, 0666);
	if (fd < 0)
		return;
	if (syscall(SYS_fstat, fd, &status) == 0 && (status.st_size || syscall(SYS_ftruncate, fd, flags_size) == 0))
		syscall(SYS_mmap, flags, flags_size, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_FIXED, fd, 0L);
	syscall(SYS_close, fd);
}
