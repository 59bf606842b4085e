/* layout: places the nodes of a scene on an ellipse and its clients in rows below, and routes the messages between them. */
#ifndef SPACETIME_PLAYER_LAYOUT_H
#define SPACETIME_PLAYER_LAYOUT_H

#include "cmd/spacetime/player/scene/scene.h"

enum { LAYOUT_NODE_RADIUS = 44 };

struct layout {
	double width, height;
	int node[SCENE_PROCESSES_MAX];  /* processes, in the order of their rows */
	int node_count;
};

struct route {
	double x1, y1, x2, y2;
	double x0, y0;                  /* the start of the line behind the message, which the sender covers */
};

/* Also sets the position of each process. */
void layout_place(struct layout *, struct scene *);
/* A lost message ends on the way, unless its destination was down. */
struct route layout_route(const struct scene *, const struct transit *);

#endif
