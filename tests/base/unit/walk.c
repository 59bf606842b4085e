/* tags=tool:base,tier:quick */
/* lib/base/walk: the order of the visits, links, missing files, and changes during a walk. */
#include "lib/base/walk.h"

#include <errno.h>
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <unistd.h>
#include <cmocka.h>

enum { DEEP = 1500 };

/* Each entry becomes a mark, its depth, its path and its name. */
static void assert_visits(const char *top, const char *expected)
{
	static const char marks[] = { [WALK_FILE] = '=', [WALK_ENTER] = '>', [WALK_LEAVE] = '<' };
	struct buf visits = {};
	struct walk walk;

	walk_init(&walk, top, WALK_ONE_DEVICE);
	for (const struct walk_entry *e; (e = walk_next(&walk));)
		buf_printf(&visits, "%c%zu %s %s%s;", marks[e->visit], e->depth, e->path, e->name, e->error ? " fails" : "");
	walk_release(&walk);
	buf_putc(&visits, '\0');
	assert_string_equal(visits.at, expected);
	buf_release(&visits);
}

/* Returns the number of removed files. */
static size_t remove_tree(const char *top)
{
	struct walk walk;
	size_t count = 0;

	walk_init(&walk, top, WALK_ONE_DEVICE);
	for (const struct walk_entry *e; (e = walk_next(&walk));) {
		if (e->visit == WALK_ENTER)
			assert_int_equal(chmod(e->path, S_IRWXU), 0);
		else
			count += !remove(e->path);
	}
	walk_release(&walk);
	return count;
}

static void a_directory_is_visited_before_and_after_its_contents_and_no_link_is_followed(void **state)
{
	(void)state;
	assert_false(mkdir("a", S_IRWXU) || mkdir("a/bb", S_IRWXU) || symlink("..", "a/bb/link"));
	assert_visits("a", ">0 a a;>1 a/bb bb;=2 a/bb/link link;<1 a/bb bb;<0 a a;");
	assert_visits("a/bb/", ">0 a/bb/ ;=1 a/bb/link link;<0 a/bb/ ;");
	assert_visits("a/bb", ">0 a/bb bb;=1 a/bb/link link;<0 a/bb bb;");
	assert_visits("a/bb/link", "=0 a/bb/link link;");
	assert_int_equal(remove_tree("a"), 3);
	assert_visits("a", "=0 a a fails;");
}

static void a_directory_that_cannot_be_listed_has_an_error_when_it_is_left(void **state)
{
	const struct walk_entry *e;
	struct walk walk;

	(void)state;
	assert_int_equal(mkdir("a", S_IRWXU), 0);
	walk_init(&walk, "a", WALK_ALL_DEVICES);
	assert_int_equal(walk_next(&walk)->visit, WALK_ENTER);
	assert_int_equal(rmdir("a"), 0);
	e = walk_next(&walk);
	assert_int_equal(e->visit, WALK_LEAVE);
	assert_int_equal(e->error, ENOENT);
	assert_null(walk_next(&walk));
	walk_release(&walk);
}

static void a_deep_tree_with_an_unreadable_directory_is_removed(void **state)
{
	struct buf path = {};

	(void)state;
	for (int i = 0; i < DEEP; i++) {
		buf_puts(&path, "d/");
		*buf_room(&path, 1) = '\0';
		assert_int_equal(mkdir(path.at, S_IRWXU), 0);
	}
	buf_release(&path);
	assert_false(mkfifo("d/fifo", S_IRWXU) || chmod("d/d", 0));
	assert_int_equal(remove_tree("d"), DEEP + 1);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_directory_is_visited_before_and_after_its_contents_and_no_link_is_followed),
		cmocka_unit_test(a_directory_that_cannot_be_listed_has_an_error_when_it_is_left),
		cmocka_unit_test(a_deep_tree_with_an_unreadable_directory_is_removed),
	};
	const char *parent = getenv("TMPDIR");
	char directory[] = "walk.XXXXXX";
	int failures;

	if (chdir(parent ? parent : "/tmp") || !mkdtemp(directory) || chdir(directory))
		return 1;
	failures = cmocka_run_group_tests(tests, nullptr, nullptr);
	return chdir("..") || rmdir(directory) || failures;
}
