/* mismatch_file: see mismatch_file.h. */
#include "lib/base/err.h"
#include "lib/base/write.h"
#include "lib/format/log/folder.h"
#include "lib/node/apply/state.h"
#include "lib/node/kit/snapshot_text.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <unistd.h>

#define PART_NAME MISMATCH_FILE_NAME ".part"

constexpr uint64_t RETRY_NS = 1'000'000'000;

static struct folder *folder_of(const struct apply *a)
{
	return store_folder(storage_store(a->storage));
}

/* --- Loading --- */

void mismatch_file_load(struct apply *a)
{
	int fd = folder_open(folder_of(a), MISMATCH_FILE_NAME, O_RDONLY | O_NONBLOCK);
	struct mismatch_record record;
	bool is_intact;

	if (fd < 0 && errno == ENOENT)
		return;
	is_intact = mismatch_record_read(fd, &record);
	if (!storage_last_index(a->storage) || (is_intact && record.cluster_id != a->view->cluster_id)) {
		a->mismatch_file.is_outdated = true;
	} else if (is_intact) {
		outvoted_load(a, &record);
		a->mismatch_file.answers_differed = record.answers_differed;
		a->mismatch_file.is_outdated = false;
	} else {
		warn("'%s/" MISMATCH_FILE_NAME "' is damaged, so node '%s' counts as outvoted until it agrees with a majority",
		     folder_of(a)->path, a->env->id);
		outvoted_suspect_self(a);
	}
}

/* --- Writing --- */

static void write_file(void *arg)
{
	struct apply *a = arg;
	struct mismatch_file *m = &a->mismatch_file;
	struct folder *folder = folder_of(a);
	int fd = folder_open(folder, PART_NAME, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW);

	m->error = 0;
	if (fd < 0 || !write_all(fd, m->line.at, m->line.len) || folder_flush(folder, fd) ||
	    folder_rename(folder, PART_NAME, MISMATCH_FILE_NAME) || folder_flush_names(folder))
		m->error = errno;
	if (fd >= 0)
		close(fd);
}

/* A node that is exiting has no further turn, so a newer record is written from here. */
static void finish_writing(void *arg)
{
	struct apply *a = arg;
	struct mismatch_file *m = &a->mismatch_file;

	m->is_writing = false;
	buf_release(&m->line);
	if (!m->error) {
		m->retry_ns = 0;
		mismatch_file_turn(a);
		return;
	}
	if (!m->retry_ns)
		warn("cannot write '%s/" MISMATCH_FILE_NAME "', and will retry: %s", folder_of(a)->path, strerror(m->error));
	m->is_outdated = true;
	m->retry_ns = a->env->now_ns + RETRY_NS;
}

static void start_writing(struct apply *a)
{
	struct mismatch_file *m = &a->mismatch_file;
	struct buf json = {};

	buf_printf(&json, "{\"cluster_id\":%" PRIu64 ",\"answers_differed\":%s", a->view->cluster_id, m->answers_differed ? "true" : "false");
	outvoted_put_field(a, true, &json);
	buf_putc(&json, '}');
	snapshot_put_line(&m->line, json.at, json.len);
	buf_release(&json);
	m->is_outdated = false;
	m->is_writing = true;
	env_run_in_worker(a->env, write_file, finish_writing, a);
}

void mismatch_file_turn(struct apply *a)
{
	struct mismatch_file *m = &a->mismatch_file;

	if (!m->answers_differed && a->machine->answers_differ && a->machine->answers_differ(a->machine_state))
		m->answers_differed = m->is_outdated = true;
	if (m->is_outdated && !m->is_writing && a->env->now_ns >= m->retry_ns && !a->env->options->is_volatile)
		start_writing(a);
}
