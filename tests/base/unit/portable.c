/* tags=tool:base,tier:quick */
/* The modules that keep the tools independent of the C library: linked, stable_sort, pattern, time zones and descriptors. */
#include "lib/base/cli/date.h"
#include "lib/base/os/descriptor.h"
#include "lib/base/pattern.h"
#include "lib/base/stable_sort.h"
#include "lib/core/kit/linked.h"
#include "lib/core/kit/sort.h"
#include "tests/lib/xorshift.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <setjmp.h>
#include <stdarg.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>
#include <cmocka.h>

enum { ITEMS = 6, STEPS = 10000, SORTED = 1000 };

struct item {
	int number;
	struct linked_node in_list, in_queue;
};

/* The same items are in a list, in a queue, and in an array in the order of their arrival. */
static void a_list_and_a_queue_equal_an_array_under_random_changes(void **state)
{
	struct item items[ITEMS], *item;
	struct linked_list list = {};
	struct linked_queue queue = {};
	int present[ITEMS] = {}, count = 0;
	uint64_t seed = 1;

	(void)state;
	for (int step = 0; step < STEPS; step++) {
		const int number = (int)xorshift_below(&seed, ITEMS);
		int at = 0;

		while (at < count && present[at] != number)
			at++;
		if (at == count) {
			items[number].number = present[count++] = number;
			linked_list_prepend(&list, &items[number].in_list);
			linked_queue_append(&queue, &items[number].in_queue);
		} else {
			memmove(&present[at], &present[at + 1], (size_t)(--count - at) * sizeof(*present));
			linked_list_remove(&items[number].in_list);
			linked_queue_remove(&queue, &items[number].in_queue);
		}
		at = 0;
		LINKED_EACH(item, &queue, in_queue)
			assert_int_equal(item->number, present[at++]);
		assert_int_equal(at, count);
		LINKED_EACH(item, &list, in_list)
			assert_int_equal(item->number, present[--at]);
		assert_int_equal(at, 0);
	}
}

static void equal_items_keep_their_order(void **state)
{
	struct { uint32_t key, position; } items[SORTED];
	uint64_t seed = 2;

	(void)state;
	stable_sort(nullptr, 0, sizeof(*items), sort_compare_u32);
	for (uint32_t i = 0; i < SORTED; i++) {
		items[i].key = xorshift_below(&seed, 10);
		items[i].position = i;
	}
	stable_sort(items, SORTED, sizeof(*items), sort_compare_u32);
	for (uint32_t i = 1; i < SORTED; i++)
		assert_true(items[i - 1].key * SORTED + items[i - 1].position < items[i].key * SORTED + items[i].position);
}

static void a_pattern_treats_newlines_and_high_bytes_as_ordinary(void **state)
{
	static const char *const patterns[] = { "^a.c$", "x[0-9]+", nullptr };

	(void)state;
	assert_true(pattern_any_matches(patterns, "a\nc"));
	assert_true(pattern_any_matches(patterns, "a\377c"));
	assert_true(pattern_any_matches(patterns, "\303(x12)"));
	assert_false(pattern_any_matches(patterns, "\nabc"));
	assert_false(pattern_any_matches(patterns, "abc\n"));
	assert_false(pattern_any_matches(patterns, ""));
}

static void a_date_has_a_zone_in_each_usual_form(void **state)
{
	static const struct {
		const char *text, *rest;
		int seconds;
		bool zoned;
	} cases[] = {
		{ "1970-01-02T00:00:00Z!", "!", 86400, true },
		{ "1970-01-02T00:00:00+01", "", 82800, true },
		{ "1970-01-02T00:00:00+01:x", ":x", 82800, true },
		{ "1970-01-02T00:00:00.25-0130", "", 91800, true },
		{ "1970-01-02 00:00:00 +05:45 x", " x", 65700, true },
		{ "1970-01-02T00:00:00", "", 86400, false },
		{ "1970-01-02T00:00:00+1", "+1", 86400, false },
		{ "1970-01-02T00:00:00+013", "+013", 86400, false },
		{ "1970-01-02T00:00:00+01:60", "+01:60", 86400, false },
	};

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		struct date date;

		assert_string_equal(date_parse(cases[i].text, &date), cases[i].rest);
		assert_int_equal(date.seconds, cases[i].seconds);
		assert_int_equal(date.zoned, cases[i].zoned);
	}
}

/* Makes the call fail, as it does before Linux 5.9. */
static bool forbid_close_range(void)
{
	struct sock_filter code[] = {
		BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
		BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_close_range, 0, 1),
		BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | ENOSYS),
		BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
	};
	const struct sock_fprog program = { sizeof(code) / sizeof(*code), code };

	return !prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) && !prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program);
}

static bool closes_only_higher_descriptors(void)
{
	const int kept = open("/dev/null", O_RDONLY), next = fcntl(kept, F_DUPFD, kept + 1), far = fcntl(kept, F_DUPFD, 200);

	descriptor_close_from(kept + 1);
	return next > 0 && far > 0 && !close(kept) && close(next) && close(far);
}

static void descriptors_are_closed_with_and_without_close_range(void **state)
{
	const pid_t child = fork();
	int status;

	(void)state;
	if (!child)
		_exit(!(closes_only_higher_descriptors() && forbid_close_range() && closes_only_higher_descriptors()));
	assert_int_equal(waitpid(child, &status, 0), child);
	assert_int_equal(status, 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_list_and_a_queue_equal_an_array_under_random_changes),
		cmocka_unit_test(equal_items_keep_their_order),
		cmocka_unit_test(a_pattern_treats_newlines_and_high_bytes_as_ordinary),
		cmocka_unit_test(a_date_has_a_zone_in_each_usual_form),
		cmocka_unit_test(descriptors_are_closed_with_and_without_close_range),
	};

	return cmocka_run_group_tests(tests, nullptr, nullptr);
}
