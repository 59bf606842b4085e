/* execution: see execution.h. */
#include "cmd/netfault/crashtest/execution.h"
#include "lib/base/clock.h"
#include "lib/base/path.h"
#include "lib/base/walk.h"
#include "lib/base/write.h"
#include "lib/format/unsynced/unsynced.h"
#include "cmd/netfault/crashtest/children.h"
#include "cmd/netfault/crashtest/input.h"
#include "cmd/netfault/crashtest/scripts.h"
#include "cmd/netfault/sandbox/programs.h"
#include "cmd/netfault/sandbox/scratch.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

enum { CHANNEL_FD = 198, RARE_CALLS = 2, CHUNK_BYTES = 1 << 16, OUTPUT_BYTES_MAX = 256 << 20 };

#define RELAY_NS UINT64_C(5000000000)   /* for the input's process to exit */

/* All calls count as those of one process, so that a point names the two calls around it. */
enum { PROCESS = 1 };

/* --- The start --- */

/* The clock starts at the present, because the setup and the check run in real time. */
static struct buf simtime_words(const struct crash_options *o)
{
	static time_t start_s;
	struct buf words = {};

	program_require_simtime(EXIT_SYSTEM);
	if (!start_s)
		start_s = time(nullptr);
	buf_add(&words, (const char *[]){ program_simtime(), scratch_text("--seed=%ju", (uintmax_t)o->seed),
					  scratch_text("--start=%jd", (intmax_t)start_s), "--", scripts_locate_program(o) }, 5 * sizeof(char *));
	for (char **word = o->argv; *word; word++)
		buf_add(&words, word + 1, sizeof(*word));
	return words;
}

static void start_simtime(struct execution *p, int input, int channel)
{
	const struct workspace *w = p->workspace;
	char *environment[] = { scratch_text(CALL_REPORT_ENV "=%d", CHANNEL_FD), scratch_text(UNSYNCED_ENV "=%s/" IMAGE_JOURNAL, w->live), nullptr };
	struct buf words = simtime_words(&w->options);
	const struct spawned simtime = children_start(&(struct spawn){
		.argv = (void *)words.at, .more = environment, .directory = w->live_files, .in = input, .out = SPAWN_PIPE, .err = SPAWN_PIPE,
		.inherited = channel, .inherited_as = CHANNEL_FD, .death_signal = SIGKILL, .own_group = true,
	});

	buf_release(&words);
	p->pid = simtime.pid;
	p->pipe[0] = simtime.out;
	p->pipe[1] = simtime.err;
}

struct execution *execution_start(const struct workspace *w)
{
	struct execution *p = must_calloc(1, sizeof(*p));
	const struct spawned input = input_start();
	int pair[2];

	workspace_reset(w);
	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair))
		die(EXIT_SYSTEM, "cannot create a socket: %s", strerror(errno));
	p->workspace = w;
	p->left_ns = w->options.time_ns;
	p->channel = pair[0];
	p->output[0] = workspace_open(scratch_text("%s/" IMAGE_STDOUT, w->live), O_WRONLY);
	p->output[1] = workspace_open(scratch_text("%s/" IMAGE_STDERR, w->live), O_WRONLY);
	p->relay = input.pid;
	start_simtime(p, input.out, pair[1]);
	close(input.out);
	close(pair[1]);
	return p;
}

void execution_free(struct execution *p)
{
	close(p->channel);
	close(p->output[0]);
	close(p->output[1]);
	calls_release(&p->past);
	kinds_release(&p->kinds);
	free(p->call);
	free(p);
}

/* --- Reports --- */

[[noreturn]] static void refuse(const struct execution *p, int status)
{
	const char *log = lseek(p->output[1], 0, SEEK_END) > 0 ? IMAGE_STDERR : IMAGE_STDOUT;

	for (size_t i = p->calls; i-- > 0;) {
		if (!p->call[i].crosses_devices)
			continue;
		warn("the rename of '%s' to '%s' has failed, because they are on different file systems; " CROSS_DEVICE_HINT,
		     p->call[i].path, p->call[i].new_path);
		break;
	}
	workspace_refuse("the program", status, " without a crash", scratch_text("%s/%s", p->workspace->live, log));
}

static void save_output(struct execution *p, int stream)
{
	static char chunk[CHUNK_BYTES];
	const ssize_t got = read(p->pipe[stream], chunk, sizeof(chunk));

	if (got <= 0) {
		close(p->pipe[stream]);
		p->pipe[stream] = -1;
		return;
	}
	p->printed += (uint64_t)got;
	if (p->printed > OUTPUT_BYTES_MAX)
		die(EXIT_USAGE, "the program prints more than %d MiB: redirect its output to /dev/null", OUTPUT_BYTES_MAX >> 20);
	if (!write_all(p->output[stream], chunk, (size_t)got))
		die(EXIT_SYSTEM, "cannot save the program's output: %s", strerror(errno));
}

/* Saves all output that precedes the next report.  Returns false if simtime has exited instead. */
static bool receive_report(struct execution *p, struct call_report *report)
{
	const uint64_t deadline_ns = monotonic_ns() + p->left_ns;

	for (;;) {
		/* poll checks in this order, so it cannot see a report without the output before it. */
		struct pollfd ready[] = { { p->channel, POLLIN, 0 }, { p->pipe[0], POLLIN, 0 }, { p->pipe[1], POLLIN, 0 } };

		if (monotonic_ns() >= deadline_ns || !poll(ready, 3, children_timeout_ms(deadline_ns)))
			refuse(p, CHILD_TIMED_OUT);
		if (ready[1].revents || ready[2].revents)
			save_output(p, ready[1].revents ? 0 : 1);
		else if (ready[0].revents)
			break;
	}
	p->left_ns = deadline_ns - earlier(deadline_ns, monotonic_ns());
	return recv(p->channel, report, sizeof(*report), 0) > 0;
}

static const char *shown_path(const struct workspace *w, const char *path)
{
	const char *inside = *path ? path_below(path, w->live_files) : path;
	const char *temporary = w->temporary ? path_below(path, w->temporary) : nullptr;

	if (inside)
		return scratch_text("%s", inside);
	return temporary ? scratch_text(SHOWN_TMPDIR "/%s", temporary) : scratch_text("%s", path);
}

static dev_t device_of_directory(const char *path)
{
	struct stat st;

	return stat(dirname(scratch_text("%s", path)), &st) ? 0 : st.st_dev;
}

/* Returns the file's name in the directory if the call changes it through a hard link from outside, and otherwise its path. */
static const char *prefer_inner_link(const struct workspace *w, enum fault_call type, const char *path)
{
	const char *inner = nullptr;
	struct walk tree;
	struct stat st;

	if (type == FAULT_CALL_RENAME || type == FAULT_CALL_UNLINK || path_below(path, w->live_files) || lstat(path, &st) ||
	    !S_ISREG(st.st_mode) || st.st_nlink < 2)
		return path;
	walk_init(&tree, w->live_files, WALK_ONE_DEVICE);
	for (const struct walk_entry *e; !inner && (e = walk_next(&tree));)
		if (!e->error && e->stat.st_ino == st.st_ino && e->stat.st_dev == st.st_dev)
			inner = scratch_text("%s", e->path);
	walk_release(&tree);
	return inner ? inner : path;
}

static bool is_being_flushed(const struct execution *p, const char *path)
{
	for (size_t i = 0; i < p->past.flushing.count; i++)
		if (!*p->past.flushing.use[i].path || !strcmp(p->past.flushing.use[i].path, path))
			return true;
	return false;
}

static struct program_call parse_call(const struct execution *p, const struct call_report *report)
{
	const char *path = prefer_inner_link(p->workspace, report->call, report->paths), *files = p->workspace->live_files;
	const char *new_path = report->paths + strlen(report->paths) + 1;
	struct program_call c = { report->call, shown_path(p->workspace, path), .new_path = shown_path(p->workspace, new_path) };
	struct stat st;

	c.at_ns = report->now_ns;
	c.thread = report->caller.thread;
	c.bytes = report->bytes;
	c.is_during_flush = is_being_flushed(p, c.path);
	c.is_elsewhere = *path && !path_below(path, files) && !path_below(new_path, files);
	if (c.type == FAULT_CALL_RENAME || c.type == FAULT_CALL_UNLINK)
		c.is_directory = !lstat(path, &st) && S_ISDIR(st.st_mode);
	c.crosses_devices = c.type == FAULT_CALL_RENAME && device_of_directory(path) != device_of_directory(new_path);
	return c;
}

static void reach_point(struct execution *p)
{
	p->point = (struct program_point){ .number = p->point.number + 1, .calls = p->calls, .printed = p->printed };
}

static void reach_call(struct execution *p, const struct program_call *call, uint64_t id)
{
	struct file_call c = { .id = id, .type = call->type, .process = PROCESS, .path = call->path, .new_path = call->new_path };

	c.kind = kinds_count(&p->kinds, &c, calls_previous(&p->past, &c)->kind);
	reach_point(p);
	p->point.is_rare = c.kind->count <= RARE_CALLS;
	p->point.text = calls_describe(&p->past, &c, FAULT_BEFORE, false);
	p->has_new_call = !call->is_elsewhere;
	if (call->is_elsewhere)
		return;
	calls_add(&p->past, &c);
	p->verdict.follows = c.type == FAULT_CALL_FLUSH;
}

static bool begin_call(struct execution *p, const struct call_report *report)
{
	const struct program_call c = parse_call(p, report);
	const bool has_news = p->has_new_call || (p->point.number && p->printed != p->point.printed);
	const bool is_point = c.is_elsewhere ? c.type == FAULT_CALL_FLUSH && has_news : !c.crosses_devices;

	if (is_point)
		reach_call(p, &c, report->id);
	MUST_RESERVE(p->call, p->room, p->calls + 1);
	p->call[p->calls++] = c;
	return is_point;
}

/* Returns true if the report is a crash point. */
static bool handle_report(struct execution *p, const struct call_report *report)
{
	const struct file_use *flush = calls_find_flush(&p->past, report->id);

	p->verdict = (struct call_verdict){ .watched = UINT32_MAX };
	if (report->call == FAULT_CALL_NONE) {
		p->left_background = true;
		return false;
	}
	if (report->moment == FAULT_BEFORE)
		return begin_call(p, report);
	if (flush && report->moment == FAULT_AFTER)
		calls_end_flush(&p->past, flush, true);
	if (!flush || report->moment == FAULT_AFTER || (p->past.last[PROCESS].id == flush->id && p->printed == p->point.printed))
		return false;
	reach_point(p);
	snprintf(p->point.text.s, sizeof(p->point.text.s), "during flush %s", *flush->path ? flush->path : "of all files");
	return true;
}

static void reach_exit(struct execution *p)
{
	const int status = spawn_wait(p->pid);

	(void)children_wait(p->relay, monotonic_ns() + RELAY_NS);
	if (status)
		refuse(p, status);
	reach_point(p);
	p->point.has_exited = p->point.is_rare = true;
	snprintf(p->point.text.s, sizeof(p->point.text.s), "after %s%sthe exit", p->past.last[PROCESS].text, p->past.last[PROCESS].id ? ", and after " : "");
}

bool execution_advance(struct execution *p)
{
	struct call_report report;

	do {
		if (p->verdict.watched)
			(void)!send(p->channel, &p->verdict, sizeof(p->verdict), MSG_NOSIGNAL);
		if (!receive_report(p, &report)) {
			reach_exit(p);
			return false;
		}
	} while (!handle_report(p, &report));
	return true;
}
