/* The process of a node: its start, each exchange with it, and its end. */
#include "lib/base/err.h"
#include "tests/node/search/judge.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <spawn.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

enum {
	READ_BYTES = 1 << 16,
	SHOWN_BYTES = 700,
	HEAP_BYTES_MAX = 5 << 20,       /* with the small limits; several buffers keep up to 1 MiB of room */
	MEASURE_EVERY = 64,             /* steps */
	EPOCH_SECONDS = 1800000000,
	DAMAGED_SNAPSHOTS_MAX = 10,     /* that one process receives: a few can be in flight before the sender notices */
	HIGH_FD = 16,                   /* above those that a node is given */
};

static void open_pipe(int ends[2])
{
	int low[2];

	if (pipe(low))
		die(EXIT_SYSTEM, "cannot make a pipe: %s", strerror(errno));
	for (int i = 0; i < 2; i++) {
		ends[i] = fcntl(low[i], F_DUPFD_CLOEXEC, HIGH_FD);
		close(low[i]);
	}
}

static void spawn(struct node *n, const char *const *argv)
{
	posix_spawn_file_actions_t files;
	int orders[2], reports[2], failed;
	char *const *arguments;

	memcpy(&arguments, &argv, sizeof(arguments));
	open_pipe(orders);
	open_pipe(reports);
	posix_spawn_file_actions_init(&files);
	if (n->journal)
		posix_spawn_file_actions_adddup2(&files, n->journal_fd, JOURNAL_FD);
	posix_spawn_file_actions_adddup2(&files, orders[0], ORDERS_FD);
	posix_spawn_file_actions_adddup2(&files, reports[1], REPORTS_FD);
	posix_spawn_file_actions_addopen(&files, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
	posix_spawn_file_actions_addopen(&files, STDOUT_FILENO, "/dev/null", O_WRONLY, 0);
	posix_spawn_file_actions_addopen(&files, STDERR_FILENO, text_of("%s.err", n->name),
					 O_WRONLY | O_CREAT | O_TRUNC, 0600);
	failed = posix_spawn(&n->pid, argv[0], &files, nullptr, arguments, plan_environment());
	if (failed)
		die(EXIT_SYSTEM, "cannot start '%s': %s", argv[0], strerror(failed));
	posix_spawn_file_actions_destroy(&files);
	close(orders[0]);
	close(reports[1]);
	n->orders = orders[1];
	n->reports = reports[0];
}

void process_start(struct node *n, const char *const *argv)
{
	uint64_t dice = set.seed << 24 | n->bit << 16 | ++n->life;

	if (world.tells) {
		struct buf words = {};

		for (size_t i = 1; argv[i]; i++)
			buf_printf(&words, " %s", argv[i]);
		tell("%s starts:%.*s", n->name, (int)words.len, words.at);
		buf_release(&words);
	}
	if (access(n->name, F_OK) || n->history != history)
		n->announced = 0;
	space_note_start(n);
	spawn(n, argv);
	n->order = (struct order){
		.disk_ns = set.disk_us * (n->bit & set.fast_disks ? 100 : 1000), .program_ns = set.program_us * 1000,
		.turns = (uint32_t)set.turns, .journals = n->journal,
	};
	n->order.seed = splitmix_next(&dice);
	n->order.boot_ns = SECOND + random_below(&dice, 1000 * SECOND);
	n->order.epoch_ns = EPOCH_SECONDS * SECOND - (n->bit & set.fast ? random_below(&dice, 100 * SECOND) : 0);
	n->report = (struct report){ .wake_ns = world.now_ns };
	n->start_ns = n->input_ns = NEVER;
	n->input.len = n->errors_shown = n->paused_ns = n->clogged_ns = n->applied = n->loaded = 0;
	n->reign = 0;
	n->damaged_ns = n->marked = 0;
	n->scrubs_to_repair = 1;
	n->trip_cuts_power = n->may_fail = n->may_end = false;
	network_greet(n);
	run_event(n, "starts");
}

const char *process_errors(struct node *n)
{
	static char text[READ_BYTES];
	char path[16] = { n->name[0], n->name[1], '.', 'e', 'r', 'r' };
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	ssize_t len = fd < 0 ? 0 : read(fd, text, sizeof(text) - 1);

	if (fd >= 0)
		close(fd);
	text[len > 0 ? len : 0] = '\0';
	return text;
}

const char *process_gist(const char *errors)
{
	const char *summary = strstr(errors, "SUMMARY: "), *hint = strstr(errors, "Try '");
	const char *p = hint ? hint : errors + strlen(errors);
	static char text[80];
	size_t len = 0;

	for (p -= p > errors; p > errors && p[-1] != '\n'; p--)
		;
	p = summary ? summary : strchr(p, ' ') ? strchr(p, ' ') + 1 : p;
	for (; *p && *p != '\n' && len < sizeof(text) - 1; p++)
		if (*p == '\'' && strchr(p + 1, '\''))
			p = strchr(p + 1, '\'');
		else if (!isdigit((unsigned char)*p))
			text[len++] = *p;
	text[len] = '\0';
	return text;
}

static void show_errors(struct node *n)
{
	const char *text = process_errors(n);

	for (size_t len; text[n->errors_shown]; n->errors_shown += len + (text[n->errors_shown + len] != 0)) {
		len = strcspn(text + n->errors_shown, "\n");
		tell("%s warns: %.*s", n->name, (int)len, text + n->errors_shown);
	}
}

static unsigned count_in(const char *text, const char *words)
{
	unsigned count = 0;

	for (; (text = strstr(text, words)); text++)
		count++;
	return count;
}

/* No node may refuse a line of another, get damaged snapshots for ever, or see its program answer differently. */
static void judge_errors(struct node *n)
{
	const char *text = process_errors(n), *differs = strstr(text, "differs from the reply");
	const char *state_differs = strstr(text, "their states differ");

	for (const char *bad = text; (bad = strstr(bad, "<stdin>:")); bad++) {
		int len = (int)strcspn(bad, "\n");

		if (memmem(bad, (size_t)len, "{\"src\":\"n", 9))
			found("a line of a node is refused", "%s: %.*s", n->name, len, bad);
	}
	if (count_in(text, "received a damaged snapshot") > DAMAGED_SNAPSHOTS_MAX)
		found("a damaged snapshot is sent again and again", "to %s", n->name);
	if (state_differs && !world.rolled_back)
		found("equal replicas are reported to differ", "%s: %.100s", n->name, state_differs);
	if (strstr(text, "lacks entries that this directory") && !world.rolled_back && !mistake_is_pending(n))
		found("a damaged node refuses a leader that has all entries", "%s", n->name);
	if (differs)
		found("programs answer differently", "%s: %.200s", n->name, differs);
}

static int reap(struct node *n)
{
	int status = 0;

	while (waitpid(n->pid, &status, 0) < 0 && errno == EINTR)
		;
	close(n->orders);
	close(n->reports);
	n->pid = 0;
	if (world.tells)
		show_errors(n);
	judge_errors(n);
	mistake_judge_files(n);
	return status;
}

/* Earlier lines may be about damage that the node has repaired since. */
static bool last_line_has(const char *errors, const char *words)
{
	const char *last = *errors ? memrchr(errors, '\n', strlen(errors) - 1) : nullptr;

	return strstr(last ? last : errors, words);
}

/* The faults explain some exits, and the operator then does what the manual says. */
static void judge_exit(struct node *n, int status)
{
	int code = WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
	const char *errors = process_errors(n);
	bool is_injected = n->may_fail && last_line_has(errors, strerror(EIO));
	bool is_damage = n->damaged && (code == EXIT_DATA || (code == EXIT_SYSTEM && !is_injected && strstr(errors, strerror(EBADMSG))));

	tell("%s ends with status %d", n->name, code);
	if (mistake_excuses_exit(n, code))
		return;
	if (is_damage && world.rolled_back) {
		n->gone = true;
	} else if (is_damage) {
		repair_follow_advice(n, errors);
	} else if (code == EXIT_SYSTEM && n->deleted && strstr(errors, strerror(ENOENT))) {
		repair_replace_directory(n, 10 * MS);
	} else if (code == EXIT_DATA && rollback_excuses_exit(n, errors)) {
		tell("%s contradicts its leader", n->name);
	} else if (code == EXIT_SYSTEM && space_excuses_exit(n, errors)) {
		operator_crash(n, 200 * MS, false);
	} else if (code == EXIT_TRIPPED || (code == EXIT_SYSTEM && n->may_fail) ||
		   (n->may_end && (!code || code == 128 + SIGTERM))) {
		operator_crash(n, n->off_ns, n->trip_cuts_power);
	} else {
		found(text_of("a node ends with status %d: %s", code, process_gist(errors)), "%s: %s", n->name,
		      errors + (strlen(errors) > 900 && !strstr(errors, "SUMMARY") ? strlen(errors) - 900 : 0));
		run_end();
	}
}

void process_kill(struct node *n)
{
	if (!n->pid)
		return;
	kill(n->pid, SIGKILL);
	reap(n);
}

/* --- An exchange --- */

static uint64_t to_node_time(const struct node *n, uint64_t ns)
{
	return n->bit & set.fast && ns != NEVER ? ns + ns / 10 : ns;
}

static uint64_t from_node_time(const struct node *n, uint64_t ns)
{
	return n->bit & set.fast && ns != NEVER ? ns - ns / 11 + 1 : ns;
}

static void send_order(struct node *n)
{
	struct order order;
	struct iovec parts[] = { { &order, sizeof(order) }, { n->input.at, n->input.len } };

	n->order.clogged = n->clogged_ns > world.now_ns;
	n->order.usable_bytes = space_usable_bytes(n);
	order = n->order;
	order.now_ns = to_node_time(n, world.now_ns);
	order.disk_stalled_ns = to_node_time(n, order.disk_stalled_ns);
	order.program_stalled_ns = to_node_time(n, order.program_stalled_ns);
	order.known = n->history == history ? latest()->log_index : NEVER;
	order.input_bytes = (uint32_t)n->input.len;
	order.measures = ++world.steps % MEASURE_EVERY == 0 && set.small;
	n->heard[n - world.node] = world.steps;
	/* If the node has died, the missing report shows it. */
	(void)!write_frame(n->orders, parts);
	n->order.trip = 0;
	n->order.signal = 0;
	n->order.kills_program = false;
	n->input.len = 0;
	n->input_ns = NEVER;
}

/* An empty node follows whichever cluster sends it a log. That can be the former one while a node of it runs. */
static void note_capture(struct node *n, const struct report *report)
{
	uint64_t empty = n->restores && !n->joins ? history->inherited_index : 0;

	if (!n->lost || !history->former || report->id != history->former->id ||
	    (report->persisted <= empty && report->commit <= empty))
		return;
	EACH_NODE(stranger, world.all)
		if (stranger->history == history->former)
			n->history = history->former;
}

/* False: the node has died without a report. */
static bool read_report(struct node *n, struct buf *output)
{
	struct report report = {};

	output->len = 0;
	while (output->len < sizeof(report) + report.output_bytes) {
		ssize_t got = read(n->reports, buf_room(output, READ_BYTES), READ_BYTES);

		if (got <= 0)
			return false;
		output->len += (size_t)got;
		if (output->len >= sizeof(report))
			memcpy(&report, output->at, sizeof(report));
	}
	n->reign = !report.leads ? 0 : n->report.leads ? n->reign : (unsigned)world.steps;
	if (report.led || report.leads || n->report.leads || n->report.hands_over)
		n->led_ns = world.now_ns;
	if (report.leads && !n->report.leads)
		run_event(n, "leads");
	if (report.persisted < n->report.persisted && !set.paxos)
		run_event(n, "truncates");
	if (report.snapshot != n->report.snapshot)
		run_event(n, "has a snapshot");
	if (report.epoch > world.epoch)
		world.epoch = report.epoch;
	deletion_judge(n, &report);
	repair_note_report(n, &report);
	note_capture(n, &report);
	rival_note(n, &report);
	stranger_note(n, &report);
	quorums_note(n, &report);
	n->report = report;
	n->report.wake_ns = from_node_time(n, report.wake_ns);
	buf_drop(output, sizeof(report));
	return true;
}

static void note_hello(struct node *n, const struct node *to, const char *line)
{
	static const char name[] = "\"incarnation\":";
	const char *number = n->lost ? strstr(line, name) : nullptr;

	/* A power failure can undo the incarnation of a rejection, but not that of a hello. */
	if (number && (!n->incarnation || !strncmp(type_in(line), "hello\"", strlen("hello\""))))
		n->incarnation = strtoull(number + strlen(name), nullptr, 10);
	if (!(n->met & to->bit) && strstr(line, "\"hello_ok\""))
		n->met |= to->bit;
}

/* The others remember an incarnation, so it has to be durable before it is sent. */
static void judge_incarnation(struct node *n, const char *line)
{
	static const char name[] = "\"incarnation\":";
	const char *type = type_in(line), *text = memmem(type, strcspn(type, "{"), name, strlen(name));
	uint64_t number;

	/* Raft does not wait for the disk before it rejects a message. */
	if (!text || (!set.paxos && strncmp(type, "hello\"", strlen("hello\""))))
		return;
	number = strtoull(text + strlen(name), nullptr, 10);
	if (number != n->announced && !n->damaged && !set.in_memory &&
	    (n->announced || !directory_has(n, text_of("%" PRIu64, number))))
		found("a node sends an incarnation that is not durable", "%s", line);
	n->announced = number;
}

static void take_message(struct node *n, struct node *to, const char *line, size_t len)
{
	const char *head = is_fragment(line) ? fragments_head(n, to, line) : line;

	if (head) {
		judge_incarnation(n, head);
		note_hello(n, to, head);
		if (!strncmp(type_in(head), "flushing\"", strlen("flushing\"")))
			progress_note_flushing(n);
	}
	if (head && head != line)
		network_aim(n, to, head);
	network_send(n, to, line, len);
}

static void take_line(struct node *n, char *line, size_t len)
{
	const char *dest = line + strlen("{\"src\":\"n1\",\"dest\":\"");

	if (*line == '!') {
		if (!mistake_holds_witness(n, line + 1))
			history_witness(n, line + 1);
		return;
	}
	tell("%.*s", SHOWN_BYTES, line);
	mistake_judge_line(n, line);
	if (*dest != 'n')
		call_answered(n, line, len);
	else if (dest[1] >= '1' && dest[1] < '1' + NODES)
		take_message(n, &world.node[dest[1] - '1'], line, len);
}

/* A node stores its commit index within a second, if nothing holds it up. */
static void note_settled(struct node *n)
{
	if (world.now_ns < n->marked_ns + SECOND + 3000 * set.disk_us)
		return;
	if (n->stalled_ns <= n->marked_ns && !n->gone && !n->may_end && !space_may_lack() && n->marked > n->settled)
		n->settled = n->marked;
	n->marked = n->applied;
	n->marked_ns = world.now_ns;
}

static void judge_report(struct node *n)
{
	note_settled(n);
	if (n->report.flushed > n->flushed)
		n->flushed = n->report.flushed;
	if (n->admitted && entry_of(history, n->flushed) >= n->admitted)
		n->lost = false;
	/* Unread output has a limit of its own, which only some plans scale down. */
	if (n->report.heap_bytes > HEAP_BYTES_MAX && (!n->order.clogged || plan_knob("NODE_OUTPUT_BYTES_MAX", 0)))
		found("memory is not bounded", "%s has %" PRIu64 " bytes", n->name, n->report.heap_bytes);
	memory_judge_use(n);
	if (n->report.busy_ns > 2 * SECOND) {
		found("a node never rests", "%s", n->name);
		run_end();
	}
}

void process_step(struct node *n)
{
	static struct buf output;
	bool reported;

	send_order(n);
	reported = read_report(n, &output);
	if (world.tells)
		show_errors(n);
	for (size_t at = 0; reported && at < output.len;) {
		char *line = output.at + at, *end = memchr(line, '\n', output.len - at);

		*end = '\0';
		at += (size_t)(end - line) + 1;
		take_line(n, line, (size_t)(end - line));
	}
	judge_report(n);
	if (!reported || n->report.exits)
		judge_exit(n, reap(n));
}
