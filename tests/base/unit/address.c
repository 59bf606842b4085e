/* tags=tool:base,tier:quick */
/* lib/base/os/address: how addresses may be written. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "lib/base/os/address.h"

static void a_url_and_a_mere_host_and_port_are_addresses_too(void **state)
{
	static const struct { const char *text, *path, *host, *port; } good[] = {
		{ "unix:s", "s", "", "" }, { "unix:/run/s", "/run/s", "", "" }, { "unix:///run/s", "/run/s", "", "" },
		{ "unix://s", "s", "", "" },
		{ "tcp:h:1", "", "h", "1" }, { "tcp://h:1", "", "h", "1" }, { "tcp://[::1]:65535", "", "::1", "65535" },
		{ "h:1", "", "h", "1" }, { "10.0.0.4:7000", "", "10.0.0.4", "7000" }, { "[::1]:0", "", "::1", "0" },
	};

	(void)state;
	for (size_t i = 0; i < sizeof(good) / sizeof(*good); i++) {
		struct address a;
		const char *why;

		if (address_parse(&a, good[i].text, &why))
			fail_msg("'%s': %s", good[i].text, why);
		assert_string_equal(a.text, good[i].text);
		assert_int_equal(a.is_unix, *good[i].path != '\0');
		assert_string_equal(a.path, good[i].path);
		assert_string_equal(a.host, good[i].host);
		assert_string_equal(a.port, good[i].port);
	}
}

static void what_is_no_address_is_told_the_form(void **state)
{
	static const struct { const char *text, *why; } bad[] = {
		{ "", "must be unix:PATH or tcp:HOST:PORT" }, { "s", "must be unix:PATH or tcp:HOST:PORT" },
		{ "h:", "must be unix:PATH or tcp:HOST:PORT" }, { ":1", "must be unix:PATH or tcp:HOST:PORT" },
		{ "::1", "must be unix:PATH or tcp:HOST:PORT" }, { "::1:7000", "must be unix:PATH or tcp:HOST:PORT" },
		{ "./a:1", "must be unix:PATH or tcp:HOST:PORT" }, { "http://h:1", "must be unix:PATH or tcp:HOST:PORT" },
		{ "tcp:h", "must be tcp:HOST:PORT" }, { "tcp://h", "must be tcp:HOST:PORT" }, { "tcp://:1", "must be tcp:HOST:PORT" },
		{ "tcp://h:65536", "must be tcp:HOST:PORT" }, { "unix:", "the path is empty" }, { "unix://", "the path is empty" },
	};

	(void)state;
	for (size_t i = 0; i < sizeof(bad) / sizeof(*bad); i++) {
		struct address a;
		const char *why = nullptr;

		if (!address_parse(&a, bad[i].text, &why))
			fail_msg("'%s' is an address", bad[i].text);
		assert_string_equal(why, bad[i].why);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_url_and_a_mere_host_and_port_are_addresses_too),
		cmocka_unit_test(what_is_no_address_is_told_the_form),
	};

	return cmocka_run_group_tests(tests, nullptr, nullptr);
}
