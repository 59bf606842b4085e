/* tags=tool:netfault,tier:quick */
/* cmd/netfault/kit/names: the cache for numbered names never changes the result of a lookup. */
#include "cmd/netfault/kit/names.h"
#include "tests/lib/xorshift.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>
#include <cmocka.h>

static const char *const texts[] = {
	"load-0", "load-1", "load-01", "load-65", "load-9999", "load-10001", "load-", "load1", "lead-0", "lead-1", "c-0", "load-1-0",
};

enum { NAMES = sizeof(texts) / sizeof(*texts), OWNERS = 2 };

static void lookups_match_an_array(void **state)
{
	void *expected[NAMES] = {};
	char owners[OWNERS] = {};
	uint64_t random = 1;
	struct names names;

	(void)state;
	names_init(&names, 1);
	for (int step = 0; step < 200000; step++) {
		uint32_t i = xorshift_below(&random, NAMES), action = xorshift_below(&random, 500);
		void *owner = &owners[xorshift_below(&random, OWNERS)];

		if (action == 0) {
			names_forget(&names, owner, 0);
			for (size_t other = 0; other < NAMES; other++)
				expected[other] = expected[other] == owner ? nullptr : expected[other];
		} else if (action == 1) {
			names_drop(&names, texts[i], strlen(texts[i]));
			expected[i] = nullptr;
		} else if (action < 16) {
			assert_true(names_put(&names, texts[i], strlen(texts[i]), owner));
			expected[i] = owner;
		}
		assert_ptr_equal(names_find(&names, texts[i], strlen(texts[i])), expected[i]);
	}
	names_release(&names);
}

int main(void)
{
	const struct CMUnitTest tests[] = { cmocka_unit_test(lookups_match_an_array) };

	return cmocka_run_group_tests(tests, nullptr, nullptr);
}
