/* warnings: messages on stderr about placements that the user may not expect. */
#ifndef HASHRING_WARNINGS_H
#define HASHRING_WARNINGS_H

#include "cmd/hashring/layout/fleet.h"

/* For --warn-size: warns if rounding gives equal ketama servers fewer points than usual. */
void warnings_check_size(const struct fleet *);

/* Warns once where the imitated program may place keys differently.  `like`: the nodes came from --like. */
void warnings_check_layout(const struct state *, bool like);

/* Warns of the first name that looks like a mistake.  `source` is the file or option that has the names. */
void warnings_check_names(const struct nodes *, const char *source);

void warnings_check_numbering(const struct state *);

#endif
