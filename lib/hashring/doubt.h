/* doubt: warnings on stderr about placements that the user may not expect. */
#ifndef HASHRING_DOUBT_H
#define HASHRING_DOUBT_H

#include "lib/hashring/fleet.h"

/* For --warn-size: warns if rounding gives equal ketama servers fewer points than usual. */
void doubt_size(const struct fleet *);

/* Warns once where the imitated program may place keys differently.  `like`: the nodes came from --like. */
void doubt_layout(const struct state *, bool like);

/* Warns of the first name that looks like a mistake.  `source` is the file or option that has the names. */
void doubt_names(const struct nodes *, const char *source);

void doubt_numbering(const struct state *);

#endif
