/* chain: see chain.h */
#include "cmd/netfault/network/chain.h"
#include "cmd/netfault/kit/message.h"
#include "cmd/netfault/kit/settings.h"

enum {
	TYPES_MAX = 64,                 /* further types of messages count as the last one */
	SPAN_MAX = 4,                   /* steps that a fault lasts */
	RECOVERY_REPLIES = 8,           /* end the step before a chain and the step after it */
	STORM_MESSAGES = 1000,          /* per node, end any step: a program that floods must not use up the search */
	REWOUND_REQUESTS = 2,           /* a program may notice that the time equals that of its last request */
	GRAIN_NS = 10000,               /* steps end at multiples of this */
	MS = 1000000,
};

enum move { CUT, MUTE, DEAFEN, BRIDGE, PAUSE, CRASH, CRASH_ALL, SKEW, LOSS, SLOW, HOLD, REWIND, MOVES };

/* Sets of moves, as bits. A silenced node cannot serve as the hub. */
enum {
	CUTS = 1 << CUT | 1 << MUTE | 1 << DEAFEN | 1 << BRIDGE,
	SILENCING = 1 << CUT | 1 << MUTE | 1 << PAUSE | 1 << CRASH | 1 << HOLD,
	ANY = (1 << MOVES) - 1,
};

/* --nemesis must list one of a move's kinds. HOLD and REWIND are never drawn by weight. */
static const struct { unsigned kinds, weight; } moves[MOVES] = {
	[CUT] = { FAULT_NEMESIS_PARTITION | FAULT_NEMESIS_ISOLATE, 16 },
	[MUTE] = { FAULT_NEMESIS_PARTITION | FAULT_NEMESIS_ONE_WAY, 2 },
	[DEAFEN] = { FAULT_NEMESIS_PARTITION | FAULT_NEMESIS_ONE_WAY, 1 },
	[BRIDGE] = { FAULT_NEMESIS_PARTITION | FAULT_NEMESIS_LINKS, 3 },
	[PAUSE] = { FAULT_NEMESIS_PAUSE, 4 },
	[CRASH] = { FAULT_NEMESIS_CRASH | FAULT_NEMESIS_KILL, 4 },
	[CRASH_ALL] = { FAULT_NEMESIS_CRASH_ALL, 3 },
	[SKEW] = { FAULT_NEMESIS_SKEW, 2 },
	[LOSS] = { FAULT_NEMESIS_LOSS, 2 },
	[SLOW] = { FAULT_NEMESIS_SLOW, 3 },
};

/*
 * Independent choices would rarely line up, so each chain has a style (Groce et al.: "Swarm Testing", 2012).
 *
 *     CHASE   The same fault silences one hub after another, each after it has served a few requests.
 *     SPLIT   Only one node connects the others, and pauses until they have all acted. They then compete for it.
 *     MIXED   Any faults, targets and timing, with some steps between the faults.
 */
enum style { CHASE, SPLIT, MIXED };
enum { STYLES = 8 };
static const enum style styles[STYLES] = { CHASE, CHASE, CHASE, CHASE, SPLIT, MIXED, MIXED, MIXED };

/* A step's fault, and the events that end the step. A count of 0 never ends it. */
struct step {
	enum move move;
	bool at_hub;
	uint64_t replies, after_takeover, reactions;
	uint64_t limit_factor;          /* the time limit, as a multiple of reaction_ns */
};

struct node {
	uint64_t sent[TYPES_MAX];       /* while the chain learns the hub's type */
	size_t last_type;
	uint64_t forwards_ns;           /* until then, the node may be forwarding a client's request */
	uint64_t request_ns[REWOUND_REQUESTS];  /* the times of its last requests, the oldest first */
	uint64_t silent_until;          /* the number of the step that ends its silence */
};

struct chain {
	struct fault_options options;
	struct fault_stream stream;
	uint64_t random_index, length;
	struct { uint64_t hash; bool of_clients, routine; } type[TYPES_MAX];
	size_t types, hub_type;         /* hub_type: 0 while it is unknown */
	uint64_t hub_sent;              /* the highest count in any node's `sent` */
	size_t hub, reactor;            /* reactor: the node that reacted last */
	uint64_t reaction_ns;           /* the longest time from silencing the hub to a reaction; 0: unknown */
	bool has_peer_traffic;          /* a node has sent a message to another node */
	struct { bool waits; size_t node; uint64_t by_ns; } rewind;     /* by_ns: the next step rewinds the node */

	enum style style;
	struct step last;               /* the step of the last fault other than a rewind; patience 0: none */
	struct step left;               /* what the current step still waits for */
	uint64_t steps, faults;         /* so far; `faults` counts those of the current chain */
	uint64_t started_ns, due_ns, messages_left;
	size_t first_hub;               /* of the current step */
	bool taken_over, reacted, served;       /* in the current step; served: a client's request has succeeded */
	bool learning, recovering;      /* the current step is the first one without faults; it follows a chain */
	struct { uint64_t id, until; } force[SPAN_MAX];         /* indexed by the step in which the fault started */
	struct node node[];
};

static uint64_t random_below(struct chain *c, uint64_t bound)
{
	return fault_below(c->stream, c->random_index++, bound);
}

struct chain *chain_new(const struct fault_options *o, uint64_t length)
{
	struct chain *c = must_calloc(1, sizeof(*c) + o->node_count * sizeof(*c->node));

	c->options = *o;
	c->stream = fault_stream(o->seed, "chain", "", 0, "", 0);
	c->length = length;
	c->hub = c->first_hub = random_below(c, o->node_count);
	c->style = styles[random_below(c, STYLES)];
	c->left.replies = 3 + random_below(c, RECOVERY_REPLIES);
	/* Some chains hit the nodes while they form the cluster. */
	c->learning = c->style == CHASE || (c->style == MIXED && random_below(c, 4));
	c->messages_left = STORM_MESSAGES * o->node_count;
	c->due_ns = c->learning ? o->every_ns : 0;
	return c;
}

uint64_t chain_due(const struct chain *c)
{
	return c->due_ns;
}

/* --- Watching the traffic --- */

static bool is_silent(const struct chain *c, size_t node)
{
	return c->node[node].silent_until > c->steps;
}

/* Returns the type's index, from 1 on. */
static size_t type_of(struct chain *c, struct wire_text name)
{
	uint64_t hash = fault_stream(0, "", name.p, name.len, "", 0).key;
	size_t i = 1;

	while (i <= c->types && i + 1 < TYPES_MAX && c->type[i].hash != hash)
		i++;
	if (i > c->types)
		c->type[++c->types].hash = hash;
	return i;
}

static void end_step_at(struct chain *c, uint64_t at_ns)
{
	c->due_ns = least(c->due_ns, (at_ns / GRAIN_NS + 1) * GRAIN_NS);
}

static void count_down(struct chain *c, uint64_t *left, uint64_t now_ns)
{
	if (*left && !--*left)
		end_step_at(c, now_ns);
}

static void limit_step(struct chain *c, uint64_t now_ns)
{
	if (c->reaction_ns && c->left.limit_factor)
		end_step_at(c, later(now_ns, c->started_ns + c->left.limit_factor * c->reaction_ns));
}

static void observe_reaction(struct chain *c, uint64_t now_ns, size_t from)
{
	c->reactor = from;
	count_down(c, &c->left.reactions, now_ns);
	if (c->reacted || !is_silent(c, c->first_hub))
		return;
	c->reacted = true;
	/* An earlier message only coincides with the fault. It would make all steps too short to observe a real reaction. */
	if (now_ns - c->started_ns >= GRAIN_NS)
		c->reaction_ns = later(c->reaction_ns, now_ns - c->started_ns);
	limit_step(c, now_ns);
}

static void observe_message(struct chain *c, uint64_t now_ns, size_t from, size_t type)
{
	struct node *n = &c->node[from];

	c->has_peer_traffic = true;
	if (c->learning && ++n->sent[type] >= c->hub_sent) {
		c->hub_sent = n->sent[type];
		c->hub_type = type;
	}
	if (type == c->hub_type) {
		c->taken_over |= from != c->hub;
		c->hub = from;
	}
	if (c->taken_over)
		count_down(c, &c->left.after_takeover, now_ns);
	c->type[type].routine |= c->learning && c->served;
	if (now_ns < n->forwards_ns)
		return;
	if (type != n->last_type && from != c->first_hub && !c->type[type].routine)
		observe_reaction(c, now_ns, from);
	n->last_type = type;
}

static void observe_request(struct chain *c, uint64_t now_ns, size_t to)
{
	struct node *n = &c->node[to];

	n->forwards_ns = now_ns + MS;
	if (c->rewind.waits && n->request_ns[0] && n->request_ns[0] < now_ns) {
		c->rewind.waits = false;
		c->rewind.node = to;
		c->rewind.by_ns = now_ns - n->request_ns[0];
		end_step_at(c, now_ns);
	}
	memmove(n->request_ns, n->request_ns + 1, sizeof(n->request_ns) - sizeof(*n->request_ns));
	n->request_ns[REWOUND_REQUESTS - 1] = now_ns;
}

void chain_observe(struct chain *c, uint64_t now_ns, int from, int to, const char *text, size_t len)
{
	struct wire_line line;
	size_t type;

	count_down(c, &c->messages_left, now_ns);
	if ((from >= 0 && is_silent(c, (size_t)from)) || message_parse(&line, text, len))
		return;
	type = type_of(c, line.type);
	if (from < 0 && to >= 0)
		observe_request(c, now_ns, (size_t)to);
	/* A request or reply that a node forwards shows nothing about its role. */
	c->type[type].of_clients |= from < 0 || to < 0;
	if (!c->type[type].of_clients)
		observe_message(c, now_ns, (size_t)from, type);
	if (from < 0 || to >= 0 || line.in_reply_to.kind == WIRE_ABSENT || wire_text_is(line.type, "error"))
		return;
	c->served = true;
	if (!c->hub_type)
		c->hub = (size_t)from;
	/* Until a takeover, replies can only stem from before the hub was silenced. */
	if (!is_silent(c, c->hub))
		count_down(c, &c->left.replies, now_ns);
}

/* --- Choosing a fault --- */

/* Chooses one of these moves by weight. If --nemesis allows none of them, it chooses among all. */
static enum move choose_move(struct chain *c, unsigned among)
{
	enum move chosen = MOVES;
	uint64_t total = 0;

	for (unsigned set = among; chosen == MOVES; set = ANY)
		for (enum move m = 0; m < MOVES; m++)
			if (set >> m & 1 && moves[m].kinds & c->options.nemesis &&
			    random_below(c, total += moves[m].weight) < moves[m].weight)
				chosen = m;
	return chosen;
}

/* `faulty`: an earlier fault stays in force. A second cut would then only leave the nodes unconnected. */
static struct step choose_step(struct chain *c, bool faulty)
{
	struct step s = { .at_hub = true, .replies = 3U << random_below(c, 3), .limit_factor = 8 };
	uint64_t end = random_below(c, 4);

	if (c->rewind.by_ns) {
		s.move = REWIND;
	} else if (c->style == CHASE) {
		s.move = c->faults && c->last.limit_factor ? c->last.move : choose_move(c, SILENCING);
		/* The hub's messages arrive after its successor's, also if it notices that it is cut off. */
		if (c->faults == 1 && c->reaction_ns && c->options.nemesis & FAULT_NEMESIS_SLOW && end == 0)
			s.move = HOLD;
	} else if (c->style == SPLIT && c->faults < 2) {
		s.move = choose_move(c, 1U << (c->faults ? PAUSE : BRIDGE));
		s.reactions = c->options.node_count - 1;
	} else if (c->faults && c->last.limit_factor && !faulty && !random_below(c, 3)) {
		s = c->last;
	} else {
		s.move = choose_move(c, faulty ? ANY & ~CUTS : ANY);
		s.at_hub = random_below(c, 4);
		s.limit_factor = 2U << random_below(c, 3);
		s.after_takeover = end == 0 ? 1 : end == 1 ? 1 + random_below(c, 4 * c->options.node_count) : 0;
		s.reactions = end == 2 ? 1 + random_below(c, c->options.node_count) : 0;
	}
	return s;
}

/* Appends the names of `count` nodes from `first` on. The first node follows the last. */
static void put_nodes(const struct chain *c, struct buf *b, size_t first, size_t count)
{
	for (size_t i = 0; i < count; i++)
		buf_printf(b, "%s%s", i ? "," : "", c->options.nodes[(first + i) % c->options.node_count]);
}

static void put_network_fault(struct chain *c, enum move move, size_t target, size_t count, struct fault_order *o,
			      struct buf *b)
{
	size_t nodes = c->options.node_count, rest = nodes - count, half = rest / 2;

	o->kind = FAULT_ORDER_PARTITION;
	o->one_way = move == MUTE || move == DEAFEN;
	if (move == BRIDGE) {
		/* Only the target reaches both halves of the other nodes. */
		put_nodes(c, b, target + 1, half);
		buf_putc(b, '|');
		put_nodes(c, b, target + 1 + half, rest - half);
	} else if (move == DEAFEN) {
		put_nodes(c, b, target + 1, rest);
	} else {
		put_nodes(c, b, target, count);
		if (count == 1)
			o->kind = FAULT_ORDER_ISOLATE;
	}
}

/* Fills in the order, with its nodes in `b`. The fault affects `count` nodes from `target` on. */
static void put_fault(struct chain *c, enum move move, size_t target, size_t count, struct fault_order *o,
		      struct buf *b)
{
	uint64_t scale_ms = 1 + (c->reaction_ns ? c->reaction_ns : c->options.every_ns / 16) / MS;
	uint64_t some_ns = (1 + random_below(c, scale_ms)) * MS;
	bool brief = move == CRASH_ALL || (c->style != CHASE && random_below(c, 2));

	if (CUTS >> move & 1) {
		put_network_fault(c, move, target, count, o, b);
		return;
	}
	put_nodes(c, b, target, move == CRASH_ALL ? c->options.node_count : 1);
	if (move == PAUSE) {
		o->kind = FAULT_ORDER_PAUSE;
	} else if (move == CRASH || move == CRASH_ALL) {
		/* A node that returns immediately meets the messages that were sent to its last incarnation. */
		*o = (struct fault_order){ .kind = FAULT_ORDER_CRASH, .for_ns = brief ? MS : 0 };
		o->kills = move == CRASH && c->options.nemesis & FAULT_NEMESIS_KILL &&
			   (!(c->options.nemesis & FAULT_NEMESIS_CRASH) || random_below(c, 2));
	} else if (move == SKEW) {
		*o = (struct fault_order){ .kind = FAULT_ORDER_SKEW, .drift = 1 };
		o->offset_ns = (int64_t)some_ns * (random_below(c, 2) ? 8 : -8);
	} else if (move == REWIND) {
		*o = (struct fault_order){ .kind = FAULT_ORDER_SKEW, .offset_ns = -(int64_t)c->rewind.by_ns, .drift = 1 };
	} else {
		buf_puts(b, "<>*");
		/* Held messages must take longer than the nodes need to react. */
		some_ns += move == HOLD ? scale_ms * MS : 0;
		o->kind = FAULT_ORDER_LINK;
		o->settings = move == LOSS ? (struct fault_settings){ FAULT_SET_LOSS, .loss.p = 0.5 }
					   : (struct fault_settings){ FAULT_SET_DELAY, .delay.a_ns = some_ns };
	}
}

static void start_fault(struct chain *c, bool faulty, chain_apply *apply, void *owner)
{
	const struct step s = c->left = choose_step(c, faulty);
	size_t nodes = c->options.node_count;
	size_t target = s.at_hub ? c->hub : random_below(c, 2) ? c->reactor : random_below(c, nodes);
	bool groups = s.move == CUT && nodes > 4 && c->options.nemesis & FAULT_NEMESIS_PARTITION && random_below(c, 2);
	bool lingers = c->style == MIXED && s.move != PAUSE && s.move != CRASH && !random_below(c, 4);
	size_t count = groups ? (nodes - 1) / 2 : 1;
	uint64_t until = c->steps + (s.move == BRIDGE ? SPAN_MAX : lingers ? 2 : 1);
	struct fault_order o = { .nodes = nullptr };
	struct buf names = {};

	if (s.move == REWIND)
		target = c->rewind.node;
	else
		c->last = s;
	put_fault(c, s.move, target, count, &o, &names);
	buf_putc(&names, '\0');
	o.nodes = names.at;
	c->force[c->steps % SPAN_MAX].id = apply(owner, &o);   /* few nodes allow few partitions */
	c->force[c->steps % SPAN_MAX].until = until;
	for (size_t i = 0; i < count && SILENCING >> s.move & 1 && !o.for_ns; i++)
		c->node[(target + i) % nodes].silent_until = until;
	if (c->style == SPLIT && !c->faults)
		end_step_at(c, c->started_ns);
	c->faults++;
	buf_release(&names);
}

/* Returns true if a fault stays in force. */
static bool end_faults(struct chain *c, chain_apply *apply, void *owner)
{
	bool stays = false;

	for (size_t i = 0; i < SPAN_MAX; i++) {
		const struct fault_order heal = { .kind = FAULT_ORDER_HEAL, .id = c->force[i].id };

		if (heal.id && c->force[i].until <= c->steps) {
			apply(owner, &heal);    /* a brief crash has already ended */
			c->force[i].id = 0;
		}
		stays |= c->force[i].id != 0;
	}
	return stays;
}

/* True if the step is to wait for the request that a rewind needs. */
static bool prepares_rewind(struct chain *c)
{
	return !c->has_peer_traffic && c->node[c->hub].request_ns[0] && c->options.nemesis & FAULT_NEMESIS_SKEW &&
	       random_below(c, 2);
}

bool chain_step(struct chain *c, uint64_t now_ns, chain_apply *apply, void *owner)
{
	bool recovered = c->recovering, faulty, gap;

	c->steps++;
	c->started_ns = now_ns;
	c->due_ns = now_ns + c->options.every_ns;
	c->messages_left = STORM_MESSAGES * c->options.node_count;
	c->first_hub = c->hub;
	c->taken_over = c->reacted = c->served = false;
	c->left = (struct step){ .replies = RECOVERY_REPLIES, .limit_factor = 8 };
	faulty = end_faults(c, apply, owner);
	gap = c->style == SPLIT ? faulty && c->faults == 2 : c->style == MIXED && c->faults && !random_below(c, 4);
	if (recovered)
		c->style = styles[random_below(c, STYLES)];
	c->recovering = c->faults == c->length && !faulty;
	c->rewind.waits = false;
	if (c->recovering) {
		c->faults = 0;
	} else if (c->rewind.by_ns) {
		start_fault(c, faulty, apply, owner);
		c->rewind.by_ns = 0;
	} else if (c->faults < c->length && !recovered && !gap) {
		c->rewind.waits = prepares_rewind(c);
		if (!c->rewind.waits)
			start_fault(c, faulty, apply, owner);
	}
	c->learning = !c->hub_type && !faulty && !c->force[c->steps % SPAN_MAX].id;
	limit_step(c, now_ns);
	return recovered;
}
