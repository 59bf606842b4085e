/* markup: finds text that was pasted along with a configuration: Markdown fences, and comments in the style of C. */
#ifndef HASHRING_MARKUP_H
#define HASHRING_MARKUP_H

#include <stddef.h>

/*
 * Each function blanks out its kind of markup and keeps the newlines.  It returns the number of the first
 * line with such markup, or 0.  The text outside fences counts as markup.
 */
size_t markup_blank_fences(char *text, size_t len);
size_t markup_blank_comments(char *text, size_t len);

#endif
