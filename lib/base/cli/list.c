/* list: comma-separated lists in arguments: see opt.h */
#include "lib/base/cli/opt.h"

#include <string.h>

#include "lib/base/err.h"

static bool is_blank(char c)
{
	return c == ' ' || c == '\t';
}

/* Returns room for a string that stays reachable until the process exits, as argv does. */
static char *lasting_string(size_t len)
{
	static struct lasting { struct lasting *next; char text[]; } *all;
	struct lasting *added = must_calloc(1, sizeof(*added) + len + 1);

	added->next = all;
	all = added;
	return added->text;
}

char *opt_list_trim(const char *list)
{
	char *trimmed = lasting_string(strlen(list)), *to = trimmed;

	for (;;) {
		const char *comma = strchrnul(list, ','), *start = list, *end = comma;

		if (list + strspn(list, " \t") < comma) {
			while (is_blank(*start))
				start++;
			while (is_blank(end[-1]))
				end--;
		}
		to = mempcpy(to, start, (size_t)(end - start));
		if (!*comma)
			return trimmed;
		*to++ = ',';
		list = comma + 1;
	}
}
