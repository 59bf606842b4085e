/* findings: see findings.h. */
#include "cmd/netfault/crashtest/findings.h"
#include "lib/base/clock.h"
#include "lib/base/path.h"
#include "lib/base/visible.h"
#include "cmd/netfault/crashtest/children.h"
#include "cmd/netfault/crashtest/input.h"
#include "cmd/netfault/sandbox/scratch.h"

#include <errno.h>
#include <unistd.h>

#define ROW "   %-8s"
#define DEFAULT_KEEP "crash-test"

enum { WEAKNESSES_SHOWN = 20, FILES_SHOWN = 6 };

/* --- What the files held --- */

struct file_rows {
	struct findings *findings;
	const char *directory, *first;  /* first: the file to blame, or "" */
	struct file_tree damaged;
	size_t count;
};

static bool is_same_in(const struct file_tree *tree, const char *path, const struct tree_file *file)
{
	const struct tree_file *other = file_tree_find(tree, path);

	return file && other ? file->hash == other->hash && file->mode == other->mode : file == other;
}

static void put_file(struct file_rows *rows, const char *path)
{
	const struct tree_file *file = file_tree_find(&rows->damaged, path), *last = file_tree_find(&rows->findings->final, path);
	const bool is_initial = is_same_in(&rows->findings->initial, path, file), is_final = is_same_in(&rows->findings->final, path, file);
	struct buf *b = &rows->findings->text;

	if (path != rows->first && ((is_initial && is_final) || !strcmp(path, rows->first)))
		return;
	if (rows->count++ >= FILES_SHOWN)
		return;
	buf_printf(b, ROW "%s: ", rows->count == 1 ? "files" : "", path);
	file_tree_describe(b, rows->directory, file);
	if (file && last && file->mode != last->mode && file->hash == last->hash)
		buf_printf(b, ", mode %o", file->mode & ~(mode_t)S_IFMT);
	if (is_initial != is_final)
		buf_puts(b, is_initial ? " (as at the start)" : " (as at the end)");
	buf_putc(b, '\n');
}

/* Lists the files that the program or the crash has changed. */
static void put_files(struct findings *f, const char *image, const char *first)
{
	struct file_rows rows = { f, scratch_text("%s/" IMAGE_FILES, image), .first = first };

	rows.damaged = file_tree_read(rows.directory);
	if (*first)
		put_file(&rows, first);
	for (size_t i = 0; i < rows.damaged.count; i++)
		if (!S_ISDIR(rows.damaged.file[i].mode))
			put_file(&rows, rows.damaged.file[i].path);
	for (size_t i = 0; i < f->initial.count; i++)
		if (!file_tree_find(&rows.damaged, f->initial.file[i].path))
			put_file(&rows, f->initial.file[i].path);
	for (size_t i = 0; i < f->final.count; i++)
		if (!file_tree_find(&rows.damaged, f->final.file[i].path) && !file_tree_find(&f->initial, f->final.file[i].path))
			put_file(&rows, f->final.file[i].path);
	if (rows.count > FILES_SHOWN)
		buf_printf(&f->text, ROW "and %zu more\n", "", rows.count - FILES_SHOWN);
	file_tree_release(&rows.damaged);
}

/* --- The kept state --- */

/* Returns nullptr after a warning. */
static const char *keep_image(const struct crash_options *o, const char *image)
{
	const char *kept = o->keep ? o->keep : DEFAULT_KEEP;
	int why;

	path_create_parents(kept);
	for (unsigned n = 2; (why = unsynced_clone(image, kept, nullptr)) == EEXIST && !o->keep; n++)
		kept = scratch_text(DEFAULT_KEEP ".%u", n);
	if (why)
		warn("cannot keep the damaged state in '%s': %s", kept, strerror(why));
	return why ? nullptr : kept;
}

static void keep(struct findings *f, const char *image, uint64_t point)
{
	const char *input = scratch_path(PROGRAM_INPUT), *kept;
	struct stat st;
	const bool has_input = !stat(input, &st) && st.st_size;

	if (has_input)
		workspace_copy(input, scratch_text("%s/" PROGRAM_INPUT, image), nullptr);
	kept = keep_image(&f->workspace->options, image);
	if (kept)
		buf_printf(&f->ending, "The first damaged state is in %s/" IMAGE_FILES ".  ", kept);
	buf_puts(&f->ending, "To reproduce it:\n  ");
	crash_options_print(&f->ending, &f->workspace->options, point);
	if (kept && has_input) {
		buf_puts(&f->ending, " <");
		buf_put_shell_word(&f->ending, scratch_text("%s/" PROGRAM_INPUT, kept));
	}
	buf_putc(&f->ending, '\n');
}

/* --- A weakness --- */

static const struct state_loss *find_loss(const struct state_losses *all, uint64_t key)
{
	for (size_t i = all->count; i-- > 0;)
		if (states_loss_key(all->loss[i]) == key)
			return &all->loss[i];
	return nullptr;
}

static void put_printed(struct buf *b, const char *image)
{
	struct buf lines = {};
	const char *last;

	buf_putc(&lines, '\n');
	workspace_quote(&lines, "", scratch_text("%s/" IMAGE_STDOUT, image));
	lines.at[lines.len - 1] = '\0';
	last = strrchr(lines.at, '\n');
	if (last)
		buf_printf(b, ROW "%s%s\n", "printed", last > lines.at ? "... " : "", last + 1);
	buf_release(&lines);
}

static void describe(struct findings *f, const struct weakness *w, const char *image, const struct state_loss *loss)
{
	const struct program_point *point = &w->states->point;
	const struct crash_state *state = &w->states->state[w->state];
	struct crash_evidence evidence = w->evidence;
	const char *remedy;

	evidence.has_mappings = f->gaps >> GAP_STORE_ORDER & 1;
	remedy = loss ? remedy_for_loss(&evidence, *loss) : remedy_for_kill(&evidence);
	buf_printf(&f->text, "\n%zu. %s %s (point %ju)\n", f->weaknesses.count, w->state ? "power failure" : "kill", point->text.s,
		   (uintmax_t)point->number);
	put_files(f, image, loss ? loss->path : "");
	put_printed(&f->text, image);
	buf_printf(&f->text, ROW "%s\n", "check", children_describe(states_status(state)));
	workspace_quote(&f->text, scratch_text(ROW, ""), states_log(state));
	if (remedy)
		buf_printf(&f->text, ROW "%s\n", "remedy", remedy);
}

static void add_weakness(void *findings, const struct weakness *w)
{
	const char *image = scratch_path("damaged");
	struct findings *f = findings;
	struct state_losses losses;

	if (f->weaknesses.count > WEAKNESSES_SHOWN)
		return;
	losses = states_create(w->states, w->state, image);
	describe(f, w, image, find_loss(&losses, w->loss_key));
	if (w->states->point.number == 1 && !w->states->point.printed && !w->states->point.has_exited)
		buf_printf(&f->text, ROW "the check must accept the initial files unless $FAULTLINE_EXITED is 1\n", "hint");
	if (f->weaknesses.count == 1)
		keep(f, image, w->states->point.number);
	scratch_remove_tree(image);
	free(losses.loss);
}

void findings_add(struct findings *f, const struct execution *program, const struct point_states *states)
{
	f->tested++;
	f->sampled += !states->is_complete;
	weaknesses_add(&f->weaknesses, program, states, add_weakness, f);
}

void findings_forget_points(struct findings *f)
{
	weaknesses_release(&f->weaknesses);
	f->weaknesses = (struct weaknesses){};
	f->tested = f->sampled = 0;
}

/* --- The verdict --- */

static const char *plural(uint64_t count)
{
	return count == 1 ? "" : "s";
}

void findings_add_refusals(struct findings *f, const struct buf *lines)
{
	for (size_t at = 0, length; at < lines->len; at += length + 1) {
		length = (size_t)((const char *)memchr(lines->at + at, '\n', lines->len - at) - (lines->at + at));
		buf_printf(&f->refusals, "Not exhaustive: simtime has refused %.*s, so only the program's fallback was tested.\n",
			   (int)length, lines->at + at);
	}
}

static void print_coverage(const struct findings *f)
{
	const struct crash_options *o = &f->workspace->options;
	const char *model = o->ext4 ? "ext4" : "posix";
	const uintmax_t skipped = f->points - earlier(f->tested, f->points);

	if (!skipped && !f->sampled && !f->runs_differ && !f->outside && !f->changed_by_setup && !f->left_background && !f->gaps &&
	    !f->refusals.len)
		printf("That is every point, and every state of the %s model.\n", model);
	visible_print(stdout, f->refusals.at, f->refusals.len);
	if (f->runs_differ)
		puts("Not exhaustive: the program's runs differ, so it depends on something outside the scratch directory.");
	if (f->outside)
		puts("Not exhaustive: the changes outside the scratch directory were not tested.");
	if (f->changed_by_setup)
		puts("Not exhaustive: the changes of the setup's background processes were not tested.");
	if (f->left_background)
		puts("Not exhaustive: the changes of background processes after the exit were not tested.");
	for (enum unsynced_gap gap = 0; gap < UNSYNCED_GAPS; gap++)
		if (f->gaps >> gap & 1)
			printf("Not exhaustive: %s are not modelled.\n", unsynced_gap_text(gap));
	if (f->sampled)
		printf("Not exhaustive: at %ju point%s, only a sample of the %s model's states was tested.  Another --seed tests others.\n",
		       (uintmax_t)f->sampled, plural(f->sampled), model);
	if (skipped)
		printf("Not exhaustive: %s has skipped %ju of %ju points.\n", o->point ? "--point" : "--time", skipped, (uintmax_t)f->points);
}

enum exit_status findings_print(const struct findings *f)
{
	const struct weaknesses *w = &f->weaknesses;
	const bool has_kept_data = f->gaps & UNSYNCED_DATA_GAPS;

	if (w->count)
		printf("unsafe: %zu weakness%s; the check fails in %u of ", w->count, w->count == 1 ? "" : "es", w->failed_states.count);
	else
		printf("%s the check accepts ", has_kept_data ? "no verdict: some data could not be lost, and" : "passed:");
	printf("%u state%s at %ju crash point%s\n", w->states.count, plural(w->states.count), (uintmax_t)f->tested, plural(f->tested));
	print_coverage(f);
	if (!w->count)
		return has_kept_data ? EXIT_USAGE : EXIT_DONE;
	visible_print(stdout, f->text.at, f->text.len);
	if (w->count > WEAKNESSES_SHOWN)
		printf("\n%zu more weaknesses are not shown.\n", w->count - WEAKNESSES_SHOWN);
	putchar('\n');
	visible_print(stdout, f->ending.at, f->ending.len);
	return EXIT_NO;
}

void findings_release(struct findings *f)
{
	file_tree_release(&f->initial);
	file_tree_release(&f->final);
	weaknesses_release(&f->weaknesses);
	buf_release(&f->refusals);
	buf_release(&f->text);
	buf_release(&f->ending);
}
