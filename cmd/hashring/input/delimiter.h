/* delimiter: detects input whose fields are separated by another byte than the configured one. */
#ifndef HASHRING_DELIMITER_H
#define HASHRING_DELIMITER_H

#include "cmd/hashring/input/keys.h"

/* Returns a warning about the first of the n records, or nullptr.  The other records are further evidence. */
const char *delimiter_warning(const struct keys_conf *, const struct ring_key *record, size_t n);

#endif
