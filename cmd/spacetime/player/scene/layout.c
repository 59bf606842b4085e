/* layout: see layout.h. */
#include "cmd/spacetime/player/scene/layout.h"

#include <math.h>

enum {
	RADIUS_MIN = 160,
	NODE_PITCH = 180,               /* along the circle */
	MARGIN = 64,
	SIDE_MARGIN = LAYOUT_NODE_RADIUS + 10,
	CLIENT_PITCH = 104,
	CLIENT_ROW_HEIGHT = 56,
	CLIENT_RADIUS = 18,
	LABEL_CLEARANCE = 28,           /* keeps a wide label off the text of a node */
	HEAD_CLEARANCE = 12,            /* leaves room for the arrowhead before the destination */
	LANE_OFFSET = 11,               /* separates the two directions of a link */
};

/* Lists the nodes or the clients in the order of --nodes, and returns their number. */
static int list_processes(const struct scene *s, bool nodes, int *list)
{
	int count = 0;

	for (int i = 0; i < s->process_count; i++) {
		int at = count;

		if (s->process[i].is_node != nodes)
			continue;
		for (; at > 0 && s->process[list[at - 1]].order > s->process[i].order; at--)
			list[at] = list[at - 1];
		list[at] = i;
		count++;
	}
	return count;
}

/* The first node is at the top, and the others follow clockwise.  Two nodes stand side by side. */
static void place_nodes(struct layout *l, struct scene *s)
{
	double radius = fmax(RADIUS_MIN, l->node_count * NODE_PITCH / (2 * M_PI));
	double first_angle = l->node_count == 2 ? -M_PI / 2 : 0;

	l->width = round(2 * (radius + SIDE_MARGIN));
	l->height = 2 * MARGIN;
	for (int i = 0; i < l->node_count; i++) {
		struct process *node = &s->process[l->node[i]];
		double angle = first_angle + 2 * M_PI * i / l->node_count;

		node->x = round(l->width / 2 + radius * sin(angle));
		node->y = round(LAYOUT_NODE_RADIUS + 8 + 0.9 * radius * (cos(first_angle) - cos(angle)));
		l->height = fmax(l->height, node->y + MARGIN);
	}
}

static void place_clients(struct layout *l, struct scene *s)
{
	int client[SCENE_PROCESSES_MAX];
	int count = list_processes(s, false, client), per_row = (int)(l->width / CLIENT_PITCH);

	if (count > 0 && l->node_count < 3)
		l->height += MARGIN;
	for (int first = 0; first < count; first += per_row) {
		int in_row = count - first < per_row ? count - first : per_row;

		l->height += CLIENT_ROW_HEIGHT;
		for (int i = 0; i < in_row; i++) {
			s->process[client[first + i]].x = round(l->width / 2 + CLIENT_PITCH * (i - (in_row - 1) / 2.0));
			s->process[client[first + i]].y = l->height - CLIENT_RADIUS;
		}
	}
}

void layout_place(struct layout *l, struct scene *s)
{
	l->node_count = list_processes(s, true, l->node);
	place_nodes(l, s);
	place_clients(l, s);
}

static double clearance(const struct process *p)
{
	return 12 + (p->is_node ? LAYOUT_NODE_RADIUS : CLIENT_RADIUS);
}

struct route layout_route(const struct scene *s, const struct transit *t)
{
	const struct process *src = &s->process[t->src], *dest = &s->process[t->dest];
	double length = hypot(dest->x - src->x, dest->y - src->y);
	double start = clearance(src), end = length - clearance(dest), dx, dy, x, y, inset;

	if (src == dest)
		return (struct route){ src->x - start / 2, src->y + start, src->x + start / 2, src->y + start, src->x, src->y };
	dx = (dest->x - src->x) / length;
	dy = (dest->y - src->y) / length;
	inset = fmin(fabs(dx) * LABEL_CLEARANCE, fmax(0, end - start) / 6);
	start += inset;
	end -= inset + fmin(HEAD_CLEARANCE, fmax(0, end - start) / 6);
	if (t->ended == SCENE_NEVER || (t->loss && strcmp(t->loss, "down") != 0))
		end = length / 2 - 8;
	x = src->x - dy * LANE_OFFSET;
	y = src->y + dx * LANE_OFFSET;
	return (struct route){ round(x + dx * start), round(y + dy * start), round(x + dx * end), round(y + dy * end), round(x), round(y) };
}
