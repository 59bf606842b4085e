/* tags=tool:raft-node,tool:paxos-node,tier:quick */
/* lib/format/log: the reserve on a file system without fallocate.  The test replaces posix_fallocate with musl's result there. */
#include "tests/node/unit/store_log.h"

#include <errno.h>

int posix_fallocate(int fd, off_t offset, off_t len)
{
	(void)fd;
	(void)offset;
	(void)len;
	return EOPNOTSUPP;
}

static void assert_reserve(uint64_t bytes)
{
	struct store_space space;
	struct stat st;

	store_measure(store, &space);
	assert_int_equal(space.reserve, bytes);
	assert_false(stat(in_dir("disk-reserve"), &st));
	assert_true((uint64_t)st.st_blocks * 512 >= bytes);
}

static void the_reserve_grows_without_fallocate(void **state)
{
	(void)state;
	must_open();
	store_reserve_grow(store, 10000);
	assert_reserve(10000);
	store_reserve_grow(store, 100000);
	assert_reserve(100000);
	store_reserve_grow(store, 5000);
	assert_reserve(100000);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(the_reserve_grows_without_fallocate, make_dir, remove_dir),
	};

	return cmocka_run_group_tests(tests, nullptr, nullptr);
}
