/* contradiction_route: the path of each labelled arrow in a diagram, and the position of its label. */
#ifndef LINCHECK_CONTRADICTION_ROUTE_H
#define LINCHECK_CONTRADICTION_ROUTE_H

#include "cmd/lincheck/diagram/contradiction_place.h"

enum { NAME_SIZE = 12, NAME_WIDTH_MAX = 230 };  /* of the name of an arrow */

struct box {
	double x0, y0, x1, y1;
};

/* An arrow leaves the top or bottom of a bar, runs horizontally between two rows, and enters the other bar. */
struct route {
	double x0, y0, across, x1, y1;
	struct box name;
};

/* Fills one route for each arrow of the diagram. */
void route_all(struct route *, const struct layout *, const struct contradiction *);

#endif
