/*
 * value: keys and values, as words of a command line and as JSON.
 */
#ifndef BASE_VALUE_H
#define BASE_VALUE_H

#include "lib/base/buf.h"
#include "lib/base/json/scan.h"
#include "lib/base/json/wire.h"

#include <stdbool.h>

/*
 * The one JSON value that the text is, without white space around it and a byte order mark before it; absent if it is none:
 * then `why` says what is wrong, and where in the text.
 */
struct wire_value value_read(const char *text, size_t len, struct json_scan *why);

/*
 * Appends the word as JSON: itself where it is JSON and may be, else as a string.  A word that is not UTF-8 is a usage
 * error.
 */
void value_put(struct buf *, const char *word, bool may_be_json);

/* The same of a text that is UTF-8. */
void value_put_text(struct buf *, const char *text, size_t len, bool may_be_json);

/* Takes the first elements of an array, at most `most`.  Returns how many; 0 if the value is not an array. */
size_t value_elements(struct wire_value array, struct wire_value *out, size_t most);

/* Is the word an index of the log? */
bool value_index(const char *word, uint64_t *index);

/* Is there nothing but white space? */
bool value_is_blank(const char *text, size_t len);

/*
 * On stdout, visible on a terminal: a string as its characters, anything else (or all, if json) as it stands.  one_line: it
 * stays within its field of a line, a string that would not is JSON.
 */
void value_print(const struct wire_value *, bool json, bool one_line);

/* The same into memory, for visible_print. */
void value_write(struct buf *, const struct wire_value *, bool json, bool one_line);

#endif
