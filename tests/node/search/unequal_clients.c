/* The clients of the stage with unequal nodes: the load and the probes. See unequal.h. */
#include "lib/base/err.h"
#include "tests/node/search/unequal.h"

static const uint64_t PROBE_GAP_NS = 250 * MS, RETRY_NS = 100 * MS;

static struct client_write *writes;
static size_t write_count, write_room;
static size_t finished;                 /* all writes before this one need no more attempts */
static size_t load_count;
static uint64_t next_probe_ns = NEVER, next_load_ns = NEVER;

/* --- Entrances --- */

/* The nodes take turns. */
static struct node *node_of(nodeset nodes, size_t turn)
{
	turn %= count_of(nodes);
	EACH_NODE(n, nodes)
		if (!turn--)
			return n;
	return nullptr;
}

static struct node *probe_entrance(void)
{
	static size_t turn;

	return healthy_nodes() ? node_of(healthy_nodes(), turn++) : unequal_leader();
}

static struct node *load_entrance(void)
{
	nodeset nodes = set.load_entrance == AT_WEAK_NODE ? weak_nodes() : healthy_nodes();

	if (set.load_entrance == AT_LEADER || !nodes)
		return unequal_leader();
	return node_of(nodes, 0);
}

/* --- Writes --- */

static bool needs_retry(const struct client_write *w)
{
	return w->retries && w->attempt->reply && !has_type(w->attempt->reply, "write_ok");
}

static bool is_waiting(const struct client_write *w)
{
	return !w->attempt->reply || needs_retry(w);
}

static void attempt(struct client_write *w)
{
	w->attempt = call_own(w->is_probe ? probe_entrance() : load_entrance(), "write", w->fields);
}

/* Each value is unique, so that the model can tell whether a refused write has had an effect. */
static void start_write(const char *key, uint64_t bytes, struct client_write w)
{
	w.began_ns = world.now_ns;
	w.fields = text_of(",\"key\":\"%s\",\"value\":\"%0*zu\"", key, (int)bytes, write_count);
	attempt(&w);
	MUST_RESERVE(writes, write_room, write_count + 1);
	writes[write_count++] = w;
}

static const char *load_key(size_t number)
{
	return text_of("bulk%zu", number % set.load_keys);
}

static bool has_idle_client(void)
{
	uint64_t busy = 0;

	if (!set.load_clients)
		return true;
	for (size_t i = finished; i < write_count; i++)
		busy += !writes[i].is_probe && is_waiting(&writes[i]);
	return busy < set.load_clients;
}

/* Clients that wait for their replies keep to the rate too, which bounds the cost of a run. */
static void send_load(void)
{
	bool is_single = !set.load_kbit;

	if (world.now_ns < next_load_ns || !has_idle_client())
		return;
	start_write(load_key(load_count++), set.load_bytes, (struct client_write){ .retries = is_single });
	if (set.load_clients)
		next_load_ns = world.now_ns;
	next_load_ns = is_single ? NEVER : next_load_ns + bandwidth_time_ns(set.load_bytes, set.load_kbit);
}

void clients_start(void)
{
	next_probe_ns = world.now_ns;
	next_load_ns = set.load_bytes ? world.now_ns : NEVER;
}

void clients_send(void)
{
	for (struct client_write *w = writes + finished; w < writes + write_count; w++)
		if (needs_retry(w) && world.now_ns >= w->attempt->replied_ns + (w->is_probe ? RETRY_NS : SECOND))
			attempt(w);
	send_load();
	if (world.now_ns < next_probe_ns)
		return;
	start_write("load", 1, (struct client_write){ .is_probe = true, .retries = true });
	next_probe_ns += PROBE_GAP_NS;
	while (finished < write_count && !is_waiting(&writes[finished]))
		finished++;
}

void clients_stop(void)
{
	next_probe_ns = next_load_ns = NEVER;
}

bool clients_are_waiting(void)
{
	for (size_t i = finished; i < write_count; i++)
		if (is_waiting(&writes[i]))
			return true;
	return false;
}

const struct client_write *clients_writes(size_t *count)
{
	*count = write_count;
	return writes;
}

/* --- Deletes --- */

static bool delete_value(const char *key, uint64_t end_ns)
{
	const struct call *c = nullptr;

	while (world.now_ns < end_ns) {
		if (!c || c->reply)
			c = call_own(probe_entrance(), "delete", text_of(",\"key\":\"%s\"", key));
		run_for(RETRY_NS);
		if (has_type(c->reply, "delete_ok") || code_of(c->reply) == MISSING)
			return true;
	}
	return false;
}

bool clients_delete_values(uint64_t end_ns)
{
	for (size_t i = 0; i < load_count && i < set.load_keys; i++)
		if (!delete_value(load_key(i), end_ns))
			return false;
	return true;
}
