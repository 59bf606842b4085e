/*
 * names: the nodes that an order names: checked, drawn, and read.
 *
 * Names are parted by ',' and groups of them by '|'; "?" and "?3" are drawn of the nodes that are not named, and
 * "*" is all that are then left.
 */
#include "lib/core/fault/inside.h"
#include "lib/core/fault/kinds.h"

#include <assert.h>
#include <string.h>

struct word {
	const char *at;
	size_t len;
	char after;             /* ',', '|', or '\0' at the end */
};

static bool next_word(const char **text, struct word *w)
{
	if (!*text)
		return false;
	w->at = *text;
	w->len = 0;
	while (w->at[w->len] && w->at[w->len] != ',' && w->at[w->len] != '|')
		w->len++;
	w->after = w->at[w->len];
	*text = w->after ? w->at + w->len + 1 : NULL;
	return true;
}

static bool is_star(const struct word *w)
{
	return w->len == 1 && *w->at == '*';
}

/* How many "?" and "?3" draw; 0: it is none of them, or asks for none. */
static size_t drawn_by(const struct word *w)
{
	size_t count = 0;

	if (*w->at != '?')
		return 0;
	if (w->len == 1)
		return 1;
	for (size_t i = 1; i < w->len; i++) {
		if (w->at[i] < '0' || w->at[i] > '9')
			return 0;
		if (count <= FAULT_NODES_MAX)
			count = 10 * count + (size_t)(w->at[i] - '0');
	}
	return count;
}

/* How many nodes, from the first, the order may be about. */
static size_t candidates(const struct fault_net *net, const struct fault_order *o)
{
	return fault_is_of_node(o->kind) ? net->options.local_count : net->options.node_count;
}

/* A word that is a name, marked in net->named; or what is wrong with it. */
static const char *check_name(struct fault_net *net, const struct fault_order *o, const struct word *w)
{
	const bool needs_node = fault_is_of_node(o->kind) && o->kind != FAULT_ORDER_STALL;
	int node = needs_node ? fault_net_node(net, w->at, w->len) : fault_net_end(net, w->at, w->len);

	if (!w->len)
		return "a node's name is missing";
	if (node < 0)
		return fault_clause(net->why, "there is no node '", w->at, w->len, "'");
	if (needs_node && (size_t)node >= candidates(net, o))
		return fault_clause(net->why, "the node '", w->at, w->len, "' runs elsewhere");
	if (fault_bit(net->named, (size_t)node))
		return fault_clause(net->why, "the node '", w->at, w->len, "' is named twice");
	fault_set_bit(net->named, (size_t)node);
	return NULL;
}

static const char *check_names(struct fault_net *net, const struct fault_order *o, bool groups)
{
	size_t left = candidates(net, o), drawn = 0, stars = 0;
	const char *text = o->nodes, *wrong;
	struct word w;

	if (!text || !*text)
		return "it names no node";
	memset(net->named, 0, net->words * sizeof *net->named);
	while (next_word(&text, &w)) {
		size_t draws = w.len ? drawn_by(&w) : 0;

		if (w.after == '|' && !groups)
			return "groups, parted by '|', are for partitions alone";
		drawn += draws;
		stars += is_star(&w);
		if (draws || is_star(&w))
			continue;
		wrong = check_name(net, o, &w);
		if (wrong)
			return wrong;
		left -= fault_net_node(net, w.at, w.len) >= 0;
	}
	if (drawn > left)
		return "it selects more nodes than exist";
	if (stars > 1)
		return "'*' appears twice";
	if (stars && drawn == left)
		return "no node is left for '*'";
	return NULL;
}

static const char *check_partition(struct fault_net *net, const struct fault_order *o)
{
	size_t least = o->shape == FAULT_BRIDGE ? 3 : 2, groups = 1;
	const char *wrong;

	if (o->shape >= FAULT_SHAPES)
		return "there is no such shape";
	if (o->shape != FAULT_GROUPS && (!o->nodes || !*o->nodes)) {
		if (net->options.node_count < least)
			return least == 3 ? "a bridge needs three nodes" : "a partition needs two nodes";
		return NULL;
	}
	wrong = check_names(net, o, true);
	if (wrong)
		return wrong;
	for (const char *at = o->nodes; *at; at++)
		groups += *at == '|';
	if (o->shape == FAULT_BRIDGE && groups != 3)
		return "a bridge has three groups, the one in the middle sees both others";
	if (o->shape == FAULT_RING && groups != 1)
		return "a ring is one group";
	return NULL;
}

static const char *check_side(struct fault_net *net, const struct fault_side *s)
{
	if (s->kind == FAULT_SIDE_CLIENT || fault_net_end(net, s->at, s->len) >= 0 ||
	    (s->kind == FAULT_SIDE_GLOB && net->options.open))
		return NULL;
	if (s->kind == FAULT_SIDE_NAME)
		return fault_clause(net->why, "there is no node '", s->at, s->len, "'");
	for (size_t i = 0; i < net->options.node_count; i++)
		if (fault_glob(s->at, s->len, net->options.nodes[i], net->name_len[i]))
			return NULL;
	return fault_clause(net->why, "no node matches '", s->at, s->len, "'");
}

/* Does the pattern mean connections of some server, either way? */
static bool has_connections(const struct fault_net *net, struct fault_pattern p)
{
	const struct fault_options *o = &net->options;

	p.both = true;
	p.open = false;
	for (size_t i = o->server_first; i < o->server_first + o->server_count; i++)
		if (fault_pattern_matches(&p, "client", 6, true, o->nodes[i], net->name_len[i], true))
			return true;
	return false;
}

static const char *check_link(struct fault_net *net, const struct fault_order *o)
{
	const char *text = o->nodes ? o->nodes : "", *wrong;
	struct fault_pattern p;

	if (!fault_pattern_read(&p, text))
		return fault_clause(net->why, "'", text, strlen(text), "' is not a link, such as n1>n2 or n1<>n2");
	wrong = check_side(net, &p.from);
	if (!wrong)
		wrong = check_side(net, &p.to);
	if (!wrong && o->settings.set & FAULT_SET_CONNECTIONS && !has_connections(net, p))
		return fault_clause(net->why, "chunk, close, reset, limit and share are for connections, and '", text, strlen(text),
				    "' has none");
	return wrong;
}

const char *fault_check(struct fault_net *net, const struct fault_order *o)
{
	const char *host = o->trigger.host, *wrong;

	if (o->trigger.call && o->kind != FAULT_ORDER_STALL && !net->options.disks)
		return "a fault at a call needs --hosts";
	if (*host && fault_net_node(net, host, strlen(host)) < 0)
		return fault_clause(net->why, "host '", host, strlen(host), "' is not a node");
	switch (o->kind) {
	case FAULT_ORDER_LINK:
		wrong = fault_settings_wrong(&o->settings);
		return wrong ? wrong : check_link(net, o);
	case FAULT_ORDER_PARTITION:
		return check_partition(net, o);
	case FAULT_ORDER_HEAL:
	case FAULT_ORDER_CALM:
		return NULL;
	case FAULT_ORDER_SKEW:
		if (!net->options.skew)
			return "clocks can be skewed in virtual time alone";
		if (!(o->drift > 0))
			return "a clock's drift is above 0";
		return check_names(net, o, false);
	case FAULT_ORDER_DISK:
		if (!net->options.disks)
			return "a disk fault needs --hosts";
		if ((unsigned)o->disk.error > FAULT_DISK_ENOSPC)
			return "there is no such disk error";
		return check_names(net, o, false);
	case FAULT_ORDER_DAMAGE:
		if (!net->options.disks)
			return "damage needs --hosts";
		if ((unsigned)o->damage.how > FAULT_DAMAGE_REMOVE)
			return "there is no such kind of damage";
		return check_names(net, o, false);
	case FAULT_ORDER_STALL:
		return o->trigger.call ? check_names(net, o, false) : "stall is valid only in a plan";
	default:
		return (unsigned)o->kind < FAULT_ORDERS ? check_names(net, o, false) : "there is no such fault";
	}
}

/* The first `count` of a pool of `of` become an even draw, without repetition, from all of it (Fisher and Yates). */
static void shuffle(struct fault_net *net, size_t of, size_t count, struct fault_stream s, uint64_t n)
{
	assert(count <= of);
	for (size_t i = 0; i < count && i + 1 < of; i++) {
		size_t other = i + (size_t)fault_below(s, n + i, of - i);
		uint16_t was = net->pool[i];

		net->pool[i] = net->pool[other];
		net->pool[other] = was;
	}
}

void fault_names_pick(struct fault_net *net, size_t of, size_t count, struct fault_stream s, uint64_t n)
{
	for (size_t i = 0; i < of; i++)
		net->pool[i] = (uint16_t)i;
	shuffle(net, of, count, s, n);
}

static void add_node(struct fault_net *net, struct fault_text *t, size_t node)
{
	if (t->len && t->at[t->len - 1] != '|')
		fault_text_add(t, ",", 1);
	fault_text_add(t, net->options.nodes[node], net->name_len[node]);
}

char *fault_names_of_pool(struct fault_net *net, size_t count)
{
	struct fault_text t = { 0 };

	for (size_t i = 0; i < count; i++)
		add_node(net, &t, net->pool[i]);
	return t.at;
}

/* Those that are named are marked, and those to be drawn drawn into the pool's beginning and marked too. */
static void draw(struct fault_net *net, const struct fault_order *o, struct fault_stream s)
{
	size_t of = 0, count = 0;
	const char *text = o->nodes;
	struct word w;

	memset(net->named, 0, net->words * sizeof *net->named);
	while (next_word(&text, &w)) {
		int node = fault_net_node(net, w.at, w.len);

		count += drawn_by(&w);
		if (node >= 0)
			fault_set_bit(net->named, (size_t)node);
	}
	for (size_t i = 0; i < candidates(net, o); i++)
		if (!fault_bit(net->named, i))
			net->pool[of++] = (uint16_t)i;
	shuffle(net, of, count, s, 0);
	for (size_t i = 0; i < count; i++)
		fault_set_bit(net->named, net->pool[i]);
}

char *fault_names_drawn(struct fault_net *net, const struct fault_order *o, struct fault_stream s)
{
	struct fault_text t = { 0 };
	const char *text = o->nodes;
	size_t taken = 0;
	struct word w;

	draw(net, o, s);
	while (next_word(&text, &w)) {
		size_t draws = drawn_by(&w);

		if (is_star(&w)) {
			for (size_t i = 0; i < candidates(net, o); i++)
				if (!fault_bit(net->named, i))
					add_node(net, &t, i);
		} else if (draws) {
			while (draws-- > 0)
				add_node(net, &t, net->pool[taken++]);
		} else {
			add_node(net, &t, (size_t)fault_net_end(net, w.at, w.len));
		}
		if (w.after == '|')
			fault_text_add(&t, "|", 1);
	}
	return t.at;
}

size_t fault_names_read(struct fault_net *net, const char *nodes)
{
	size_t count = 0;
	uint16_t group = 0;
	struct word w;

	while (next_word(&nodes, &w)) {
		int node = fault_net_end(net, w.at, w.len);

		if (node >= 0) {
			assert(count < net->ends);
			net->member[count] = (uint16_t)node;
			net->group[count++] = group;
		}
		group += w.after == '|';
	}
	return count;
}

bool fault_names_remove(char *nodes, const char *name, size_t len)
{
	const char *text = nodes;
	struct word w;

	while (next_word(&text, &w)) {
		char *at = nodes + (w.at - nodes);

		if (w.len != len || memcmp(w.at, name, len))
			continue;
		if (w.after == ',')
			memmove(at, at + len + 1, strlen(at + len + 1) + 1);
		else if (at > nodes && at[-1] == ',')
			memmove(at - 1, at + len, strlen(at + len) + 1);
		else
			return false;
		break;
	}
	return true;
}
