/* tags=tool:base,tier:quick */
/* lib/base/os/memory_limit: cgroups of both versions in a copy of their files, and the share. */
#include "lib/base/os/memory_limit.h"
#include "lib/base/walk.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>
#include <cmocka.h>

#define OTHER_MOUNTS "22 1 8:1 / / rw shared:1 - ext4 /dev/sda1 rw\nbroken\n - cgroup2\n"
#define MOUNT_2 "30 22 0:26 / /sys/fs/cgroup rw shared:9 master:2 - cgroup2 cgroup2 rw,nsdelegate\n"

static void put(const char *name, const char *text)
{
	char path[256];
	FILE *file;

	snprintf(path, sizeof(path), "root/%s", name);
	for (char *slash = path; (slash = strchr(slash, '/')); *slash++ = '/') {
		*slash = '\0';
		mkdir(path, S_IRWXU);
	}
	file = fopen(path, "w");
	assert_non_null(file);
	fputs(text, file);
	assert_int_equal(fclose(file), 0);
}

static int remove_root(void **state)
{
	struct walk walk;

	(void)state;
	walk_init(&walk, "root", WALK_ONE_DEVICE);
	for (const struct walk_entry *e; (e = walk_next(&walk));)
		if (e->visit != WALK_ENTER)
			remove(e->path);
	walk_release(&walk);
	return 0;
}

static void version_2_has_the_lowest_limit_of_all_ancestors(void **state)
{
	(void)state;
	assert_int_equal(memory_limit_of_cgroup("root"), UINT64_MAX);
	put("proc/self/cgroup", "0::/pod/a:b\n");
	put("proc/self/mountinfo", OTHER_MOUNTS MOUNT_2);
	put("sys/fs/cgroup/pod/a:b/memory.max", "max\n");
	put("sys/fs/cgroup/other/memory.max", "1\n");
	assert_int_equal(memory_limit_of_cgroup("root"), UINT64_MAX);
	put("sys/fs/cgroup/pod/memory.max", "3000\n");
	assert_int_equal(memory_limit_of_cgroup("root"), 3000);
	put("sys/fs/cgroup/pod/a:b/memory.high", "2000\n");
	assert_int_equal(memory_limit_of_cgroup("root"), 2000);
	put("sys/fs/cgroup/memory.max", "1000\n");
	assert_int_equal(memory_limit_of_cgroup("root"), 1000);
}

static void a_container_with_a_cgroup_namespace_has_its_limit_at_the_top(void **state)
{
	(void)state;
	put("proc/self/cgroup", "0::/\n");
	put("proc/self/mountinfo", MOUNT_2);
	put("sys/fs/cgroup/memory.max", "268435456\n");
	assert_int_equal(memory_limit_of_cgroup("root"), 256 << 20);
}

static void version_1_is_found_below_the_mounted_cgroup(void **state)
{
	(void)state;
	put("proc/self/cgroup", "5:cpu:/x\n4:blkio,memory:/docker/7/job\n0::/\n");
	put("proc/self/mountinfo", MOUNT_2 "31 22 0:27 /docker/7 /cpu rw - cgroup cgroup rw,cpu\n"
	    "32 22 0:28 /docker/7 /my\\040groups rw - cgroup cgroup rw,blkio,memory\n"
	    "33 22 0:28 /docker/7/j /sibling rw - cgroup cgroup rw,blkio,memory\n");
	put("cpu/memory.limit_in_bytes", "1\n");
	put("sibling/memory.limit_in_bytes", "1\n");
	put("my groups/job/memory.limit_in_bytes", "9223372036854771712\n");
	assert_int_equal(memory_limit_of_cgroup("root"), UINT64_MAX);
	put("my groups/memory.limit_in_bytes", "5000\n");
	assert_int_equal(memory_limit_of_cgroup("root"), 5000);
}

static void version_1_has_the_limit_of_a_hidden_parent(void **state)
{
	(void)state;
	put("proc/self/cgroup", "4:memory:/task/container\n");
	put("proc/self/mountinfo", "32 22 0:28 /task/container /memory rw - cgroup cgroup rw,memory\n");
	put("memory/memory.limit_in_bytes", "9223372036854771712\n");
	put("memory/memory.stat", "cache 1\nhierarchical_memory_limit 9223372036854771712\n");
	assert_int_equal(memory_limit_of_cgroup("root"), UINT64_MAX);
	put("memory/memory.stat", "cache 1\nhierarchical_memory_limit 5000\nhierarchical_memsw_limit 1\n");
	assert_int_equal(memory_limit_of_cgroup("root"), 5000);
}

static void the_usage_is_that_of_the_limiting_cgroup_without_its_page_cache(void **state)
{
	struct memory_gauge gauge;

	(void)state;
	put("proc/self/cgroup", "4:memory:/task/job\n");
	put("proc/self/mountinfo", "32 22 0:28 / /memory rw - cgroup cgroup rw,memory\n");
	assert_false(memory_gauge_open(&gauge, "root"));
	put("memory/task/job/memory.stat", "hierarchical_memory_limit 5000\n");
	put("memory/task/job/memory.usage_in_bytes", "1\n");
	put("memory/task/memory.stat", "active_file 1\nhierarchical_memory_limit 5000\ntotal_inactive_file 200\ntotal_active_file 30\n");
	put("memory/task/memory.usage_in_bytes", "4000\n");
	assert_true(memory_gauge_open(&gauge, "root"));
	assert_int_equal(gauge.limit, 5000);
	assert_int_equal(memory_gauge_read(&gauge).bytes, 3770);
	assert_int_equal(memory_gauge_read(&gauge).unexplained_bytes, 0);
	memory_gauge_close(&gauge);
}

static void version_1_counts_the_kernel_memory_that_sockets_explain(void **state)
{
	struct memory_gauge gauge;

	(void)state;
	put("proc/self/cgroup", "4:memory:/\n");
	put("proc/self/mountinfo", "32 22 0:28 / /memory rw - cgroup cgroup rw,memory\n");
	put("proc/self/net/sockstat", "sockets: used 128\nTCP: inuse 1\n");
	put("memory/memory.stat", "hierarchical_memory_limit 268435456\n");
	put("memory/memory.usage_in_bytes", "200000003\n");
	put("memory/memory.kmem.usage_in_bytes", "200000000\n");
	assert_true(memory_gauge_open(&gauge, "root"));
	assert_int_equal(memory_gauge_read(&gauge).bytes, (17 << 20) + 3);
	assert_int_equal(memory_gauge_read(&gauge).unexplained_bytes, 200000000 - (17 << 20));
	memory_gauge_close(&gauge);
}

static void the_share_applies_to_the_shared_limits_and_not_to_the_part(void **state)
{
	struct memory_limit whole, part;
	struct rlimit data = {}, space = {};

	(void)state;
	assert_false(getrlimit(RLIMIT_DATA, &data) || getrlimit(RLIMIT_AS, &space));
	if (data.rlim_cur != RLIM_INFINITY || space.rlim_cur != RLIM_INFINITY)
		skip();
	unsetenv(MEMORY_SHARE_VARIABLE);
	unsetenv(MEMORY_PART_VARIABLE);
	whole = memory_limit();
	setenv(MEMORY_SHARE_VARIABLE, "25", 1);
	part = memory_limit();
	assert_int_equal(part.bytes, whole.bytes / 4);
	assert_non_null(strstr(part.source, whole.source));
	setenv(MEMORY_PART_VARIABLE, "1000", 1);
	assert_int_equal(memory_limit().bytes, 1000);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_teardown(version_2_has_the_lowest_limit_of_all_ancestors, remove_root),
		cmocka_unit_test_teardown(a_container_with_a_cgroup_namespace_has_its_limit_at_the_top, remove_root),
		cmocka_unit_test_teardown(version_1_is_found_below_the_mounted_cgroup, remove_root),
		cmocka_unit_test_teardown(version_1_has_the_limit_of_a_hidden_parent, remove_root),
		cmocka_unit_test_teardown(the_usage_is_that_of_the_limiting_cgroup_without_its_page_cache, remove_root),
		cmocka_unit_test_teardown(version_1_counts_the_kernel_memory_that_sockets_explain, remove_root),
		cmocka_unit_test(the_share_applies_to_the_shared_limits_and_not_to_the_part),
	};
	const char *parent = getenv("TMPDIR");
	char directory[] = "memory_limit.XXXXXX";
	int failures;

	if (chdir(parent ? parent : "/tmp") || !mkdtemp(directory) || chdir(directory))
		return 1;
	failures = cmocka_run_group_tests(tests, nullptr, nullptr);
	return chdir("..") || rmdir(directory) || failures;
}
