/* output: writes the salvaged state to stdout as a backup (lib/format/log/backup.h). */
#include "lib/base/clock.h"
#include "lib/base/err.h"
#include "lib/base/write.h"
#include "lib/format/log/backup.h"
#include "lib/node/kit/snapshot_text.h"
#include "lib/node/salvage/job.h"

#include <errno.h>
#include <inttypes.h>
#include <sodium.h>
#include <sys/stat.h>
#include <unistd.h>

enum { SLICE_BYTES = 1 << 18 };
static const uint64_t LOST_INDEXES = UINT64_C(1) << 32;

struct output {
	struct job *job;
	struct buf records, lines;      /* the records are without checksums */
	uint64_t count;
};

[[noreturn]]
static void fail_to_write(void)
{
	die(EXIT_SYSTEM, "cannot write the backup: %s", strerror(errno));
}

static void write_records(struct output *out)
{
	out->count += snapshot_put_lines(&out->lines, &out->records);
	meter_add(&out->job->meter, out->lines.len);
	if (!write_all(STDOUT_FILENO, out->lines.at, out->lines.len))
		fail_to_write();
	out->records.len = out->lines.len = 0;
}

/* A pipe cannot be flushed. */
static bool flush(void)
{
	return !fsync(STDOUT_FILENO) || errno == EINVAL || errno == EROFS || errno == EOPNOTSUPP;
}

/* A restore advances the store's indexes, but not those of a program, which must not see the index of a lost entry again. */
static uint64_t backup_index(const struct job *job)
{
	if (job->options->machine && job->may_lose_writes)
		return later(job->verdict.highest, later(job->last, job->sources.committed)) + LOST_INDEXES;
	return later(job->last, 1);
}

static void put_header(const struct job *job, struct buf *json)
{
	const char *node = job->sources.source[0].name;
	time_t now = time(nullptr);
	uint64_t number;
	struct tm utc;
	char made[32];

	if (sodium_init() < 0)
		die(EXIT_SYSTEM, "cannot initialize libsodium");
	randombytes_buf(&number, sizeof(number));
	strftime(made, sizeof(made), "%Y-%m-%dT%H:%M:%SZ", gmtime_r(&now, &utc));
	buf_printf(json, "{\"backup\":%d,\"protocol\":\"%s\",\"state\":\"%s\",\"number\":%" PRIu64 ",\"index\":%" PRIu64
		   ",\"made\":\"%s\",\"node\":", BACKUP_VERSION, job->options->protocol->name,
		   job->options->machine ? "program" : "keys", number % WIRE_NUMBER_MAX + 1, backup_index(job), made);
	wire_put_string(json, node, strlen(node));
	buf_putc(json, ',');
	members_write(json, &job->verdict.members);
	buf_puts(json, "}\n");
}

static void write_state(struct output *out)
{
	const struct job *job = out->job;
	enum machine_more more;

	job->machine->snapshot_begin(job->machine_state);
	do {
		more = job->machine->snapshot_next(job->machine_state, SLICE_BYTES, &out->records);
		if (more == MACHINE_NONE)
			die(EXIT_SYSTEM, "cannot write a backup: the state machine does not provide snapshots");
		if (more == MACHINE_WAIT)
			die(EXIT_SYSTEM, "cannot write a backup: the state machine has failed");
		write_records(out);
	} while (more == MACHINE_MORE);
}

/* A backup must be all of its file.  nohup also sends stderr to the file of stdout, and appends to it. */
static void refuse_shared_file(void)
{
	struct stat out, err;

	if (fstat(STDOUT_FILENO, &out) || !S_ISREG(out.st_mode))
		return;
	if (!fstat(STDERR_FILENO, &err) && out.st_dev == err.st_dev && out.st_ino == err.st_ino)
		die(EXIT_USAGE, "no backup was written, because these messages would damage it: redirect standard error to another file");
	if (out.st_size)
		die(EXIT_USAGE, "no backup was written, because the output file is not empty: redirect with > to a new file");
}

void salvage_write_backup(struct job *job)
{
	struct output out = { .job = job };

	refuse_shared_file();
	meter_start(&job->meter, "writing the backup", 0);
	put_header(job, &out.records);
	write_state(&out);
	while (job->rules->put_registers && job->rules->put_registers(job->rules_state, &out.records))
		if (out.records.len >= SLICE_BYTES)
			write_records(&out);
	write_records(&out);
	if (!flush())
		fail_to_write();
	buf_printf(&out.records, "{\"end\":true,\"lines\":%" PRIu64 "}\n", out.count);
	write_records(&out);
	if (!flush()) {
		int error = errno;

		if (ftruncate(STDOUT_FILENO, 0))
			warn("delete the backup, which may not be on the disk");
		errno = error;
		fail_to_write();
	}
	buf_release(&out.records);
	buf_release(&out.lines);
}
