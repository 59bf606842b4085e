/* player: turns a trace into a scene, and writes that as an interactive HTML page or as an animated SVG.  README.md is the map. */
#ifndef SPACETIME_PLAYER_PLAYER_H
#define SPACETIME_PLAYER_PLAYER_H

#include "cmd/spacetime/spacetime.h"

enum player_format { PLAYER_HTML, PLAYER_SVG };

/* The limit that a selection exceeds, and the time of the first event beyond it. */
struct player_excess {
	uint64_t limit, at_ns;
	const char *unit;
};

struct player;

/* Uses the options' title and selections. */
struct player *player_new(const struct spacetime_options *, enum player_format);
/* Adds the next event, the header first.  Returns false if the selection is too large, and then cannot be written. */
[[nodiscard]]
bool player_add(struct player *, const struct trace_event *, struct player_excess *);
/* For spacetime_nobody. */
const struct spacetime *player_model(const struct player *);
/* Call it once, after the last event.  Failed writes are left to ferror. */
void player_write(struct player *, FILE *);
void player_free(struct player *);

#endif
