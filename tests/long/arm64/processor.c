/* processor: uses the features of an arm64 processor that simtime must emulate or preserve.  See main for the commands. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/auxv.h>
#include <sys/mman.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

#ifdef __aarch64__

#define READ_REGISTER(name, value) __asm__ volatile("mrs %0, " name : "=r"(value) : : "cc")

/* The assembler accepts the names of these registers only for newer processors. */
#define CNTVCTSS "s3_3_c14_c0_6"
#define RNDR "s3_3_c2_c4_0"
#define RNDRRS "s3_3_c2_c4_1"

/* Prints the seconds that a sleep takes according to each of the two counters. */
static int measure_sleep(void)
{
	uint64_t frequency, start, end, synchronized_end;

	READ_REGISTER("cntfrq_el0", frequency);
	READ_REGISTER("cntvct_el0", start);
	sleep(100);
	READ_REGISTER("cntvct_el0", end);
	printf("%" PRIu64 "\n", (end - start) / frequency);
	READ_REGISTER(CNTVCTSS, synchronized_end);
	printf("%" PRIu64 "\n", (synchronized_end - start) / frequency);
	return 0;
}

static int print_random_numbers(void)
{
	uint64_t number, reseeded;

	READ_REGISTER(RNDR, number);
	READ_REGISTER(RNDRRS, reseeded);
	printf("%" PRIx64 " %" PRIx64 "\n", number, reseeded);
	return 0;
}

/* A kernel with CONFIG_ARM64_BTI_KERNEL protects the vDSO in this way.  Debian's kernels lack that option. */
static int read_protected_clocks(void)
{
	struct timespec now, resolution;
	struct timeval day;

	if (mprotect((void *)getauxval(AT_SYSINFO_EHDR), (size_t)getpagesize(), PROT_READ | PROT_EXEC | PROT_BTI)) {
		perror("processor: cannot protect the vDSO");
		return 1;
	}
	if (clock_gettime(CLOCK_REALTIME, &now) || clock_getres(CLOCK_REALTIME, &resolution) || gettimeofday(&day, NULL))
		return 1;
	printf("%ld %ld\n", now.tv_sec, day.tv_sec);
	return 0;
}

int main(int argc, char **argv)
{
	setbuf(stdout, NULL);
	if (argc == 2 && !strcmp(argv[1], "sleep"))
		return measure_sleep();
	if (argc == 2 && !strcmp(argv[1], "random"))
		return print_random_numbers();
	if (argc == 2 && !strcmp(argv[1], "protected"))
		return read_protected_clocks();
	return 2;
}

#endif
