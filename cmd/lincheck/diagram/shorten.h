/* shorten: abbreviates JSON for people.  Each element that a list or an object shows is whole, and "..." marks the others. */
#ifndef LINCHECK_SHORTEN_H
#define LINCHECK_SHORTEN_H

#include "lib/base/buf.h"
#include "lib/base/json/value.h"

/* Appends about `room` bytes of a value.  Only a string or a number outside any list loses its middle. */
void shorten_value(struct buf *, struct wire_text json, size_t room);

/* The same for an element of a list.  A string or a number is shown whole, or else replaced by "...". */
void shorten_element(struct buf *, struct wire_text json, size_t room);

/* Appends a sentence, and shortens each list or object in it to about `room` bytes. */
void shorten_lists(struct buf *, struct wire_text sentence, size_t room);

#endif
