/* misread: finds the text in an `allow` line that a person reads differently from the parser. */
#ifndef NETFAULT_RIGHTS_MISREAD_H
#define NETFAULT_RIGHTS_MISREAD_H

#include "lib/base/json/wire.h"

/* Each function returns nullptr, or a message that is valid until the next call. */

/* Names the first character that is invisible, or that looks like a plain space. */
const char *misread_invisible(struct wire_text);
/* Explains why a valid prefix, as written in the line, does not match the keys that it seems to match. */
const char *misread_prefix(struct wire_text word);

/* True if the word contains a separator of lists, such as a comma. */
bool misread_is_list(struct wire_text word);

#endif
