/*
 * visible: escapes the characters that would control a terminal or reorder the displayed text.
 *
 *     \u{1B} \u{9B} \u{202E}   a C0 or C1 control, a bidirectional control, or a line separator
 *     \x{9B}                   a byte that is not UTF-8
 *
 * Backslashes before an escape, or before text that looks like one, are doubled, so the output is unambiguous.
 */
#ifndef BASE_VISIBLE_H
#define BASE_VISIBLE_H

#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#define VISIBLE_NONE UINT32_MAX

/* Decodes the character at *s and advances *s. Returns VISIBLE_NONE for an invalid byte. */
uint32_t visible_next(const char **s, const char *end);

/* True if the character must be escaped. */
bool visible_steers(uint32_t character);

/*
 * Writes the escaped text to `out`, which needs 6 * len + 1 bytes, and returns its length. The control characters in
 * `keep` are not escaped.
 */
size_t visible_text(const char *text, size_t len, const char *keep, char *out);

/* Prints the text. On a terminal it is escaped, except for newlines and tabs. */
void visible_print(FILE *, const char *text, size_t len);

#endif
