/* script: see script.h */
#include "cmd/netfault/cluster/script.h"
#include "cmd/netfault/kit/failure.h"
#include "lib/base/os/script.h"
#include "lib/base/err.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>

/* An isolated host sees the caller's directory here. */
#define HOST_HOME "/run/netfault/home/"

/* Returns the program in a shell's message such as `sh: 1: exec: ./node: not found`, or nullptr. */
static char *program_in(char *message)
{
	static const char *const endings[] = { ": not found", ": cannot execute: required file not found" };

	for (size_t i = 0; i < sizeof(endings) / sizeof(*endings); i++) {
		char *end = strstr(message, endings[i]), *colon;

		if (!end)
			continue;
		*end = '\0';
		colon = strrchr(message, ':');
		return colon ? colon + 1 + (colon[1] == ' ') : nullptr;
	}
	return nullptr;
}

/* Makes the paths in HOST_HOME relative, in place. */
static char *leave_host(char *text)
{
	for (char *at = text; (at = strstr(at, HOST_HOME)); at++) {
		const char *slash = at + strlen(HOST_HOME) - 1;

		*at = '.';
		memmove(at + 1, slash, strlen(slash) + 1);
	}
	return text;
}

static const char *fault_of_host(char *const *argv)
{
	enum { WORDS = 3 };     /* enough for `sh -c COMMAND` */
	char *words[WORDS + 1] = { nullptr };
	const char *fault;

	for (size_t i = 0; i < WORDS && argv[i]; i++)
		words[i] = leave_host(must_strdup(argv[i]));
	fault = script_fault_of_argv(words, getenv("FAULTLINE_HOME"));
	for (size_t i = 0; i < WORDS; i++)
		free(words[i]);
	return fault;
}

const char *script_fault_of_member(const struct member *m, int status)
{
	char message[FAILURE_ERROR_BYTES], *named[2] = { nullptr };
	char *const *argv;

	if (!WIFEXITED(status) || !WEXITSTATUS(status))
		return nullptr;
	snprintf(message, sizeof(message), "%s", failure_error(m->end->name));
	named[0] = program_in(message);
	argv = named[0] ? named : m->argv;
	return m->run->options->virtual_time.hosts ? fault_of_host(argv) : script_fault_of_argv(argv, m->directory);
}
