/*
 * flushes: measures what three replicas on one disk must spend on a write.
 *
 *     flushes DIRECTORY SECONDS
 *
 * In each round, three threads write one record each to their own files and call fdatasync.  As in a node's log, the record
 * overwrites newlines that are on the disk already, so the flush changes no metadata.  The program prints the median time
 * in milliseconds from the start of a round until all three threads are done.
 */
#include "tests/bench/now.h"

#include <err.h>
#include <limits.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

enum { REPLICAS = 3, FILE_BYTES = 8 << 20, BLOCK_BYTES = 64 << 10, RECORD_BYTES = 160, ROUNDS_MAX = 1 << 20 };

struct replica {
	int fd;
	off_t offset;
};

static pthread_barrier_t barrier;

static void write_at(int fd, const char *bytes, size_t len, off_t offset)
{
	if (pwrite(fd, bytes, len, offset) != (ssize_t)len)
		err(4, "cannot write");
}

static void flush(int fd)
{
	if (fdatasync(fd))
		err(4, "cannot flush");
}

/* The file loses its name, so that it disappears when the program exits. */
static void replica_init(struct replica *r, const char *directory)
{
	static char newlines[BLOCK_BYTES];
	char path[PATH_MAX];

	snprintf(path, sizeof(path), "%s/flushes.XXXXXX", directory);
	r->fd = mkstemp(path);
	r->offset = 0;
	if (r->fd < 0 || unlink(path))
		err(4, "cannot create a file in '%s'", directory);
	memset(newlines, '\n', sizeof(newlines));
	for (off_t offset = 0; offset < FILE_BYTES; offset += BLOCK_BYTES)
		write_at(r->fd, newlines, sizeof(newlines), offset);
	flush(r->fd);
}

static void run_round(struct replica *r)
{
	char record[RECORD_BYTES];

	memset(record, 'r', sizeof(record));
	if (r->offset + RECORD_BYTES > FILE_BYTES)
		r->offset = 0;
	pthread_barrier_wait(&barrier);
	write_at(r->fd, record, sizeof(record), r->offset);
	flush(r->fd);
	r->offset += RECORD_BYTES;
	pthread_barrier_wait(&barrier);
}

[[noreturn]]
static void *follow(void *replica)
{
	for (;;)
		run_round(replica);
}

static int compare_times(const void *a, const void *b)
{
	double x = *(const double *)a, y = *(const double *)b;

	return (x > y) - (x < y);
}

static double median_seconds(struct replica *r, double seconds)
{
	static double times[ROUNDS_MAX];
	double end = now() + seconds;
	size_t rounds = 0;

	do {
		double start = now();

		run_round(r);
		times[rounds++] = now() - start;
	} while (rounds < ROUNDS_MAX && now() < end);
	qsort(times, rounds, sizeof(*times), compare_times);
	return times[rounds / 2];
}

int main(int argc, char **argv)
{
	static struct replica replicas[REPLICAS];
	double seconds = argc == 3 ? strtod(argv[2], nullptr) : 0;
	pthread_t thread;

	if (seconds <= 0) {
		fputs("usage: flushes DIRECTORY SECONDS\n", stderr);
		return 2;
	}
	for (int i = 0; i < REPLICAS; i++)
		replica_init(&replicas[i], argv[1]);
	if (pthread_barrier_init(&barrier, nullptr, REPLICAS))
		errx(4, "cannot create a barrier");
	for (int i = 1; i < REPLICAS; i++)
		if (pthread_create(&thread, nullptr, follow, &replicas[i]))
			errx(4, "cannot create a thread");
	printf("%.4f\n", 1000 * median_seconds(&replicas[0], seconds));
	if (fflush(stdout))
		err(4, "cannot write the result");
	return 0;
}
