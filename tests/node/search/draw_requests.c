/* The requests that a seed draws: when one comes, where it goes, and the fields that many types share. */
#include "tests/node/search/draw_requests.h"

#include <inttypes.h>

enum { SESSIONS = 6, OPEN_MAX = 24 };

static struct buf *const out = &draft.body;
static nodeset probed;                  /* the next request goes to one of these, and is as likely to be a rare one */

const char *draw_ending(uint64_t number, int most)
{
	const char *text = "";

	if (!with.odd_texts || number % 3 == 0)
		return "";
	if (number % 3 == 1)
		return "\\\"\\\\\\né";
	while (most--)
		text = text_of("%s\\u0001", text);
	return text;
}

const char *draw_name(nodeset among)
{
	for (;;)
		EACH_NODE(n, among & 1U << draw_below(NODES))
			return n->name;
}

static bool mentions(const char *text)
{
	return memmem(out->at, out->len, text, strlen(text));
}

/* A stamp has to be safe whatever its value. Clients' clocks can be coarse or wrong. */
static uint64_t draw_stamp(void)
{
	static uint64_t resolution;

	if (!resolution)
		resolution = DRAW(1, 16, 64);
	if (draw_chance(15))
		return 1 + (draft.counter + 20 - draw_scale(draft.counter + 20)) / resolution;
	return 1 + ++draft.counter / resolution;
}

/* Under rights, a name starts with its client.  Client a has half of the names, and some belong to a local socket. */
static const char *client_prefix_of(uint64_t number)
{
	static const char *const prefixes[] = { "@a/", "@b/", "@a/", "" };

	return with.clients ? prefixes[number % 4] : "";
}

static void put_session_fields(void)
{
	static struct { uint64_t name, seq; } sessions[SESSIONS];
	uint64_t which = draw_below(1 + set.seed % SESSIONS);
	unsigned percent_new = with.few_sessions ? 25 : with.few_answers ? 10 : 4;

	if (!sessions[which].name || draw_chance(percent_new) || sessions[which].seq > 100) {
		sessions[which].name = ++draft.counter;
		sessions[which].seq = 0;
	}
	/* With `needs`, other groups get some of the requests of a session. */
	sessions[which].seq += with.needs && draw_chance(mentions("\"needs\"") ? 40 : 2) ? draw_scale(20) : 1;
	buf_printf(out, ",\"session\":\"%s%s%" PRIu64 "%s\",\"seq\":%" PRIu64, client_prefix_of(which),
		   with.odd_texts && draw_chance(30) ? "\\u0073" : "s", sessions[which].name,
		   draw_ending(sessions[which].name, with.clients ? 55 : 58), sessions[which].seq);
	if (draw_chance(80))
		buf_printf(out, ",\"stamp\":%" PRIu64, draw_stamp());
}

static void draw_body(void)
{
	const struct kind *k = draw_kind(probed);
	bool same = with.same_text && k->options & SESSION;

	buf_printf(out, "{\"type\":\"%s\",", k->type);
	if (same)
		draft.client = text_of("c%" PRIu64, 10 + ++draft.counter);
	if (k->options & SESSION && draw_chance(2))
		buf_printf(out, "\"tag\":%" PRIu64, ++draft.counter);         /* it wants no reply */
	else
		buf_printf(out, draw_chance(95) || same ? "\"msg_id\":%" PRIu64 : "\"msg_id\":\"m%" PRIu64 "\"",
			   same ? 1 : ++draft.counter);
	if (k->draw)
		k->draw();
	if (k->options & NEEDS && with.needs)
		draw_maybe(40, draw_chance(60) ? ",\"needs\":[]" : ",\"needs\":[[\"slot\",1]]");
	if (k->options & SESSION && with.sessions && draw_chance(set.seed % 2 ? 50 : 90) && !mentions("\"stale\""))
		put_session_fields();
}

/* Small windows carry little, and an unbounded load would look like a standstill. */
static bool is_crowded(void)
{
	size_t open = 0;

	for (size_t i = call_count; i-- > 0 && call_count - i < RECENT;)
		open += call_is_open(calls[i]) && calls[i]->sent_ns + SECOND > world.now_ns;
	return open > OPEN_MAX;
}

/* Makes the line about as long as it may be. Repeats have the field already. */
static void fill_line(void)
{
	size_t room = SMALL_LINE_BYTES - strlen(client_prefix_of(0)) -
		      strlen("{\"src\":\"c1\",\"dest\":\"n1\",\"body\":,\"fill\":\"\"}}");

	if (out->len < room - 3 && !mentions("\"tag\"") && !mentions("\"fill\"") && !mentions("\"watch\""))
		buf_printf(out, ",\"fill\":\"%*s\"", (int)(room - out->len + 1 - draw_below(4)), "");
}

/* Some seeds prefer the nodes that lead, deposed ones included, or those that a fault has just hit. */
static struct node *draw_receiver(void)
{
	static uint64_t taste;
	nodeset among = 0;

	if (!taste)
		taste = DRAW(1, 2, 3, 4);
	EACH_NODE(n, taste & 1 && draw_chance(60) ? running_nodes() : 0)
		among |= n->report.leads ? n->bit : 0;
	if (taste & 2 && draw_chance(30))
		among = draw_last_victims() & running_nodes();
	if (probed & running_nodes())
		among = probed & running_nodes();
	if (!among)
		among = draw_chance(95) ? members() : world.all;
	return &world.node[draw_name(among)[1] - '1'];
}

static const char *draw_sender(void)
{
	uint64_t number = draw_below(4);

	return text_of("%sc%" PRIu64, client_prefix_of(number), 1 + number);
}

uint64_t draw_probe(nodeset victims)
{
	if (!with.probes || !draw_chance(70))
		return NEVER;
	probed = victims;
	return draw_below(MS);
}

uint64_t draw_request(struct buf *action)
{
	static uint64_t pace_ms;
	static bool follows;            /* the client of the last request sends the next one to the same node */

	if (!pace_ms)
		pace_ms = DRAW(8, 20, 50) * (with.long_run ? 12 : with.slow_disk ? 2 : 1);
	out->len = 0;
	if (!follows || probed) {
		draft.node = nullptr;
		draft.client = nullptr;
	}
	if (world.rolled_back)
		return NEVER;
	if (with.idle && world.now_ns > set.length_ms * MS * 2 / 3 && !probed)
		return NEVER;
	if (!is_crowded())
		draw_body();
	if (out->len && with.long_lines && draw_chance(5))
		fill_line();
	if (out->len && out->len < SMALL_LINE_BYTES) {
		if (!draft.node)
			draft.node = draw_receiver();
		if (!draft.client)
			draft.client = draw_sender();
		buf_printf(action, "send %s %s %.*s}", draft.node->name, draft.client, (int)out->len, out->at);
	}
	probed = 0;
	/* Requests that arrive together can form a batch. */
	follows = with.packing && draw_chance(65);
	if (follows)
		return 0;
	follows = with.pipelines && draw_chance(40);
	if (follows)
		return draw_below(MS / 4);
	if (with.bursts)
		return draw_chance(80) ? draw_below(MS / 4) : draw_below(10 * pace_ms * MS);
	return draw_below(2 * pace_ms * MS);
}
