/* refusals: see refusals.h. */
#include "cmd/simtime/kit/refusals.h"
#include "cmd/simtime/kit/notice.h"
#include "cmd/simtime/kit/procfs.h"
#include "lib/base/err.h"

#include <stdio.h>
#include <string.h>

enum { REFUSALS_MAX = 32, TEXT_BYTES = 128 };

static char refusals[REFUSALS_MAX][TEXT_BYTES];
static size_t count;
static bool sent;
static void (*observer)(const char *text, int error);

void refusals_observe(void (*function)(const char *text, int error))
{
	observer = function;
}

int refusal_record(int pid, const char *what, int error)
{
	char program[32], text[TEXT_BYTES];

	procfs_read(program, sizeof(program), PROCFS_PATH("/proc/%d/comm", pid));
	program[strcspn(program, "\n")] = '\0';
	snprintf(text, sizeof(text), "%s in '%s' (%s)", what, program, strerrorname_np(error));
	if (observer)
		observer(text, error);
	for (size_t i = 0; i < count; i++)
		if (!strcmp(refusals[i], text))
			return -error;
	if (count == REFUSALS_MAX)
		return -error;
	memcpy(refusals[count++], text, sizeof(text));
	sent = notice_refusal(text);
	return -error;
}

void refusals_report(void)
{
	for (size_t i = 0; i < count && !sent; i++)
		warn("hint: simtime has refused %s", refusals[i]);
}
