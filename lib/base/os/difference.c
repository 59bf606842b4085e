#include "lib/base/os/difference.h"
#include "lib/base/os/aslr.h"
#include "lib/base/err.h"

#include <stdlib.h>
#include <string.h>

bool difference_find(struct difference *d, FILE *first, FILE *second)
{
	char *line[2] = { nullptr, nullptr };
	size_t room[2] = { 0, 0 };
	ssize_t len[2];

	for (d->line = 1;; d->line++) {
		len[0] = getline(&line[0], &room[0], first);
		len[1] = getline(&line[1], &room[1], second);
		if (len[0] < 0 || len[0] != len[1] || memcmp(line[0], line[1], (size_t)len[0]) != 0)
			break;
	}
	for (int i = 0; i < 2; i++) {
		const char *text = len[i] < 0 ? "has ended" : line[i];
		const bool cut = strcspn(text, "\n") > DIFFERENCE_BYTES;

		snprintf(d->shown[i], sizeof(d->shown[i]), "%.*s%s", cut ? DIFFERENCE_BYTES : (int)strcspn(text, "\n"),
			 text, cut ? "..." : "");
		free(line[i]);
	}
	return len[0] >= 0 || len[1] >= 0;
}

void difference_show(const struct difference *d)
{
	warn("  first: %s", d->shown[0]);
	warn("  second: %s", d->shown[1]);
	if (!aslr_disable())
		warn("addresses differ in each run here, and what programs draw from them (node.js and ruby do); "
		     "in Docker, 'docker run --security-opt seccomp=unconfined' keeps them the same");
}
