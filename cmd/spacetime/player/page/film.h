/*
 * film: the SVG elements of a looping animation without a script.
 *
 * Each changing part is a group that SMIL displays for an interval.  A viewer without SMIL shows the final state.
 */
#ifndef SPACETIME_PLAYER_FILM_H
#define SPACETIME_PLAYER_FILM_H

#include "cmd/spacetime/player/scene/layout.h"

#include <stdio.h>

struct film {
	const struct scene *scene;
	const struct layout *layout;
	FILE *out;
	double duration_ms;
};

struct interval {
	double from_ms, until_ms;
};

/* `until` may be SCENE_NEVER. */
struct interval film_steps(const struct film *, uint32_t from, uint32_t until);

/* Opens a group at this position, with one of the scene's colours. */
void film_open(const struct film *, double x, double y, unsigned colour);
/* The same for a group that is displayed only in the interval.  Returns false, and writes nothing, if that is empty. */
[[nodiscard]]
bool film_open_during(const struct film *, struct interval, double x, double y, unsigned colour);
[[nodiscard]]
bool film_open_fact(const struct film *, const struct fact *, double x, double y, unsigned colour);
/* Moves the open group along the route. */
void film_move(const struct film *, struct interval, struct route);
/* Writes a line from the sender to a group that moves along the route. */
void film_trail(const struct film *, const char *classes, struct interval, struct route);
void film_close(const struct film *);

/* Writes a rectangle whose top edge is centred at (0, y). */
void film_box(const struct film *, const char *classes, double y, double width, double height, double corner);
double film_text_width(const char *classes, const char *text);
/* Writes a text, if it is not nullptr, and shortens it to the width.  The classes determine its size. */
void film_text(const struct film *, const char *classes, double x, double y, double width, const char *text);

#endif
