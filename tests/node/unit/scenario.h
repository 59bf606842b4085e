/*
 * scenario: a folder of scenarios over a core alone, each file a test: what comes out of it is what stands there.  REWRITE=1
 * writes the files as they come out.
 *
 * Included by raft_scenario.c and paxos_scenario.c behind raft_words.h and paxos_words.h, whose table they run.
 */
#ifndef TESTS_UNIT_SCENARIO_H
#define TESTS_UNIT_SCENARIO_H

#include <dirent.h>

enum { FILES_MAX = 128 };

static void assert_file_is(const char *path, const struct text *is)
{
	FILE *f = fopen(path, "r");
	char expected[4096], got[4096];
	const char *p = is->p;
	int number = 0;

	assert_non_null(f);
	while (fgets(expected, sizeof(expected), f)) {
		size_t length = strcspn(p, "\n") + 1;

		number++;
		if (p >= is->p + is->length)
			length = 0;
		snprintf(got, sizeof(got), "%.*s", (int)length, p);
		if (strcmp(expected, got))
			fail_msg("%s:%d\n  expected %s  came out %s", path, number, expected, got);
		p += length;
	}
	assert_int_equal(p - is->p, is->length);
	fclose(f);
}

static void scenario(void **state)
{
	const char *path = *state;
	FILE *f = fopen(path, "r");
	struct text is;

	assert_non_null(f);
	is = play(f);
	fclose(f);
	if (getenv("REWRITE")) {
		f = fopen(path, "w");
		assert_non_null(f);
		assert_int_equal(fwrite(is.p, 1, is.length, f), is.length);
		assert_int_equal(fclose(f), 0);
	} else {
		assert_file_is(path, &is);
	}
	free(is.p);
}

/* --- A folder --- */

static int is_scenario(const struct dirent *d)
{
	size_t length = strlen(d->d_name);

	return length > 4 && strcmp(d->d_name + length - 4, ".txt") == 0;
}

/* To be what main returns. */
static int scenarios_run(const struct scenarios *scenarios)
{
	static struct CMUnitTest test[FILES_MAX];
	static char path[FILES_MAX][512], name[FILES_MAX][256];
	struct dirent **file;
	int n;

	own = scenarios;
	n = scandir(own->folder, &file, is_scenario, alphasort);
	if (n <= 0 || n > FILES_MAX) {
		fprintf(stderr, "%s: %d scenarios; run from the top of the tree\n", own->folder, n);
		return 1;
	}
	for (int i = 0; i < n; i++) {
		snprintf(path[i], sizeof(path[i]), "%s/%s", own->folder, file[i]->d_name);
		/* The name is a sentence: the file's, with blanks. */
		snprintf(name[i], sizeof(name[i]), "%.*s", (int)strlen(file[i]->d_name) - 4, file[i]->d_name);
		for (char *p = name[i]; *p; p++)
			if (*p == '-')
				*p = ' ';
		test[i] = (struct CMUnitTest){ .name = name[i], .test_func = scenario, .initial_state = path[i] };
		free(file[i]);
	}
	free(file);
	return _cmocka_run_group_tests(own->folder, test, (size_t)n, NULL, NULL);
}

#endif
