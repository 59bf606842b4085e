/* command: see report.h. Builds the command that reproduces a single run. */
#include "cmd/netfault/report/report.h"
#include "lib/base/path.h"
#include "lib/format/plan/plan.h"

#include <fnmatch.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

/* True if another process cannot read the file again: a pipe, or a name for one of this process's descriptors. */
static bool is_transient(const char *path)
{
	struct stat st;

	return !strcmp(path, "-") || !strcmp(path, "/dev/stdin") || !fnmatch("/*/fd/[0-9]*", path, 0) ||
	       stat(path, &st) || !S_ISREG(st.st_mode);
}

/* Appends the path to the command, and frees it. */
static void put_path(struct report *r, char *path)
{
	buf_put_shell_word(&r->command, path);
	free(path);
}

static bool put_copy(struct report *r, const char *name, const struct buf *text)
{
	bool written = true;

	put_path(r, keep_write(report_name(r, name).s, text, &written));
	return written;
}

static bool put_plan(struct report *r, const struct net_options *o, const char *file, int number)
{
	struct buf plan = {};
	char name[32];
	bool written;

	for (size_t i = 0; i < o->faults.model.order_count; i++)
		if (o->faults.place[i].file && !strcmp(o->faults.place[i].file, strcmp(file, "-") ? file : "<stdin>")) {
			plan_print(&plan, &o->faults.model.orders[i], true);
			buf_putc(&plan, '\n');
		}
	snprintf(name, sizeof(name), "plan.%d", number);
	written = put_copy(r, name, &plan);
	buf_release(&plan);
	return written;
}

void report_put_directory(const struct report *r, struct buf *command)
{
	char *here = r->hosts ? getcwd(nullptr, 0) : nullptr;

	if (!here)
		return;
	buf_puts(command, "cd");
	buf_put_shell_word(command, here);
	buf_puts(command, " && ");
	free(here);
}

bool report_command(struct report *r, const struct net_options *o, const struct buf *input)
{
	struct buf *b = &r->command;
	bool written = true;
	int plans = 0;

	report_put_directory(r, b);
	buf_printf(b, o->faults.replay ? "netfault --replay" : "netfault --seed %ju", (uintmax_t)o->faults.model.seed);
	if (o->faults.replay && is_transient(o->faults.replay))
		put_path(r, path_of(r->kept, keep_name(r->directory, "trace").s));
	else if (o->faults.replay)
		buf_put_shell_word(b, o->faults.replay);
	for (const char *const *word = o->faults.given; *word; word++)
		if (word != o->faults.given && !strcmp(word[-1], "--plan") && is_transient(*word))
			written &= put_plan(r, o, *word, ++plans);
		else
			buf_put_shell_word(b, strcmp(*word, "--node") ? *word : "-n");
	buf_puts(b, o->topology.argv ? " --" : "");
	for (char *const *word = o->topology.argv; word && *word; word++)
		buf_put_shell_word(b, *word);
	buf_puts(b, input ? " <" : r->hosts ? "" : " </dev/null");
	return (!input || put_copy(r, "input", input)) && written;
}
