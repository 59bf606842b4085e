/* tags=tool:netfault,tier:quick */
/*
 * cmd/netfault/maelstrom: a system that is right is never said to be wrong, whatever becomes of requests and answers on their way: lost, late, twice,
 * refused; and nodes that begin again.
 */
#include "tests/netfault/unit/maelstrom_rig.h"

#define MS UINT64_C(1000000)

enum { LINES_MAX = 4096 };

static struct fault_stream stream;
static uint64_t stream_index;

static uint64_t any_below(uint64_t bound)
{
	return fault_below(stream, stream_index++, bound);
}

static bool chance(uint32_t of_1000)
{
	return any_below(1000) < of_1000;
}

/* A request or an answer on its way. */
struct late { uint64_t at_ns; bool is_reply; struct buf line; };

struct net { struct late late[LINES_MAX]; size_t count; bool calm; };

/* Up to 8 s: longer than a client waits, and shorter than the rest. */
static void put(struct net *net, uint64_t now_ns, bool answers, const char *line, size_t len)
{
	struct late *l = &net->late[net->count];

	if (!net->calm && chance(50))
		return;
	assert_true(net->count++ < LINES_MAX);
	*l = (struct late){ .at_ns = now_ns + any_below(!net->calm &&
							chance(50) ? 8000 * MS : 20 * MS), .is_reply = answers };
	buf_add(&l->line, line, len);
	if (answers && !net->calm && chance(50))
		put(net, now_ns, answers, line, len);
}

static void put_lines(struct net *net, uint64_t now_ns, const struct buf *lines)
{
	for (const char *p = lines->at, *end = p + lines->len, *newline; p < end; p = newline + 1) {
		newline = memchr(p, '\n', (size_t)(end - p));
		put(net, now_ns, false, p, (size_t)(newline - p));
	}
}

static size_t first(const struct net *net)
{
	size_t first = 0;

	for (size_t i = 1; i < net->count; i++)
		if (net->late[i].at_ns < net->late[first].at_ns)
			first = i;
	return first;
}

/* What refuses for sure does nothing; after code 13 nobody knows. */
static struct buf refuse(struct system *s, const struct buf *request)
{
	struct wire_line line;
	struct buf out = {};
	bool open = chance(500);

	assert_int_equal(wire_parse(&line, request->at, request->len), 0);
	if (open && chance(500)) {
		out = reply(s, request->at, request->len);
		buf_release(&out);
	}
	wire_error(&out, "n0", line.src, line.msg_id.json, open ? WIRE_CRASH : WIRE_UNAVAILABLE, "no");
	return out;
}

static void arrive(struct net *net, struct system *s, struct maelstrom *m)
{
	size_t i = first(net);
	struct late l = net->late[i];
	struct buf answer;

	net->late[i] = net->late[--net->count];
	if (l.is_reply) {
		maelstrom_receive(m, l.at_ns, l.line.at, l.line.len);
	} else {
		answer = !net->calm && chance(50) && !memmem(l.line.at, l.line.len, "topology", 8) ? refuse(s, &l.line) : reply(s, l.line.at, l.line.len);
		put(net, l.at_ns, true, answer.at, answer.len - 1);
		buf_release(&answer);
	}
	buf_release(&l.line);
}

static void run(const char *workload, uint64_t seed)
{
	struct maelstrom *m = start_workload(workload, seed);
	struct system *s = calloc(1, sizeof(*s));
	struct net *net = calloc(1, sizeof(*net));
	struct buf lines = {}, why = {};
	uint64_t now_ns = 0;

	stream = fault_stream(seed, "chance", "", 0, "", 0);
	*s = (struct system){ .workload = maelstrom_workload_name(m->workload), .flaw = "" };
	while (!maelstrom_over(m)) {
		maelstrom_turn(m, now_ns, &lines);
		net->calm = s->rests = maelstrom_rests(m);
		put_lines(net, now_ns, &lines);
		buf_clear(&lines, SIZE_MAX);
		now_ns = maelstrom_due(m);
		if (net->count && net->late[first(net)].at_ns < now_ns) {
			now_ns = net->late[first(net)].at_ns;
			arrive(net, s, m);
		}
		if (!net->calm && chance(2))
			maelstrom_node_started(m, now_ns, names[any_below(NODES)]);
	}
	if (maelstrom_check(m, &why) != MAELSTROM_YES)
		fail_msg("%s, seed %ju: %.*s", workload, (uintmax_t)seed, (int)why.len, why.at);
	assert_true(maelstrom_count(m).unknown && maelstrom_count(m).ok);
	for (size_t i = 0; i < net->count; i++)
		buf_release(&net->late[i].line);
	buf_release(&lines);
	buf_release(&why);
	free(net);
	free(s);
	maelstrom_free(m);
}

static void what_is_right_is_never_wrong(void **state)
{
	static const char *const workloads[] = { "echo", "unique-ids", "broadcast", "g-set", "g-counter", "pn-counter" };
	char workload[64];

	(void)state;
	for (size_t i = 0; i < sizeof(workloads) / sizeof(*workloads); i++) {
		snprintf(workload, sizeof(workload), "%s:rate=20", workloads[i]);
		for (uint64_t seed = 1; seed <= 50; seed++)
			run(workload, seed);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(what_is_right_is_never_wrong),
	};

	return cmocka_run_group_tests(tests, nullptr, nullptr);
}
