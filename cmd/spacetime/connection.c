/*
 * connection: draws connections to servers (netfault --tcp), and labels data that has no message type.
 *
 * The clients of a server db are called db.1, db.2 and so on, and each one's line shows its connection.  The line
 * starts at the connect.  It ends when both sides have closed, or with a cross when the connection is reset or cut.
 */
#include "cmd/spacetime/inside.h"

enum { EXCERPT_BYTES = 24, LEGIBLE_MIN = 3, BY_CLIENT = 1, BY_SERVER = 2 };

bool text_type(char *type, struct wire_text text)
{
	size_t len = 0, legible = 0, i;
	bool binary = false;

	for (i = 0; i < text.len; i++) {
		bool shown = text.p[i] > ' ' && text.p[i] <= '~';

		if (shown && len >= EXCERPT_BYTES)
			break;
		if (shown)
			type[len++] = text.p[i];
		else if (len && type[len - 1] != ' ')
			type[len++] = ' ';
		legible += shown;
		binary |= !shown && !memchr(" \t\r\n", text.p[i], 4);
	}
	while (len && type[len - 1] == ' ')
		len--;
	type[len] = '\0';
	if (!legible || (binary && legible < LEGIBLE_MIN))
		snprintf(type, TYPE_BYTES, "%zu bytes", text.len);
	return i < text.len;
}

/* A client's name is the server's name plus a number, so the longer name is the client's. */
static bool by_client(const struct trace_event *e)
{
	return e->src.len > e->dest.len;
}

static void connected(struct spacetime *s, struct wire_text client, uint64_t at)
{
	struct lane *lane = names_shown(s, client) ? names_lane_connected(s, client) : nullptr;

	if (!lane || lane->kind != LANE_CLIENT)
		return;
	/* A connection that reuses the lane of an ended one is labelled with its name. */
	spacetime_mark(s, SPAN_START, lane, at, "%.*s", lane->ended ? (int)client.len : 0, client.p);
	lane->ended = false;
	lane->closed = 0;
	lane->life = (int)s->spans;
	spacetime_span(s, SPAN_LIFE, lane, at);
}

void connection_event(struct spacetime *s, const struct trace_event *e)
{
	struct lane *lane = names_lane(s, by_client(e) ? e->src : e->dest);

	if (e->kind == TRACE_CONNECT) {
		connected(s, e->src, e->at);
		return;
	}
	if (!lane || lane->kind != LANE_CLIENT || lane->ended)
		return;
	lane->closed |= by_client(e) ? BY_CLIENT : BY_SERVER;
	if (e->kind == TRACE_CLOSE && lane->closed != (BY_CLIENT | BY_SERVER))
		return;
	lives_close_span(s, &lane->life, e->at);
	lane->ended = true;
	if (e->why.len)
		spacetime_mark(s, SPAN_DEATH, lane, e->at, "%.*s", (int)e->why.len, e->why.p);
	else if (e->kind == TRACE_RESET)
		spacetime_mark(s, SPAN_DEATH, lane, e->at, "reset by %s", by_client(e) ? "client" : "server");
}
