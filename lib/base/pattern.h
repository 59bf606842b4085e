/*
 * pattern: matches text against the program's own POSIX extended regular expressions.
 *
 * A pattern is compiled at its first use, and is then recognized by its address, so it must be a string constant. Only one
 * thread may call these functions.
 */
#ifndef BASE_PATTERN_H
#define BASE_PATTERN_H

/* True if the pattern matches anywhere in the text. A newline is an ordinary character. */
bool pattern_matches(const char *pattern, const char *text);

/* The same for any pattern of a list that ends with nullptr. */
bool pattern_any_matches(const char *const *patterns, const char *text);

#endif
