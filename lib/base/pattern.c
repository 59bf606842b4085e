/* pattern: see pattern.h */
#include "lib/base/pattern.h"
#include "lib/base/err.h"

#include <assert.h>
#include <regex.h>
#include <stddef.h>

struct compiled {
	struct compiled *next;
	const char *pattern;
	regex_t regex;
};

static struct compiled *all_compiled;

static const regex_t *compile(const char *pattern)
{
	struct compiled *c;
	int error;

	for (c = all_compiled; c; c = c->next)
		if (c->pattern == pattern)
			return &c->regex;
	c = must_malloc(sizeof(*c));
	error = regcomp(&c->regex, pattern, REG_EXTENDED | REG_NOSUB);
	if (error == REG_ESPACE)
		die_of_memory(sizeof(*c));
	assert(!error);
	c->pattern = pattern;
	c->next = all_compiled;
	all_compiled = c;
	return &c->regex;
}

bool pattern_matches(const char *pattern, const char *text)
{
	return !regexec(compile(pattern), text, 0, nullptr, 0);
}

bool pattern_any_matches(const char *const *patterns, const char *text)
{
	for (; *patterns; patterns++)
		if (pattern_matches(*patterns, text))
			return true;
	return false;
}
