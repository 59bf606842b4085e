/*
 * node: see node.h and inside.h.  How a node comes to be what its directory says, and what a turn is.
 */
#include "lib/base/err.h"
#include "lib/base/clock.h"
#include "lib/node/inside.h"
#include "lib/node/kit/repair.h"
#include "lib/node/state_log.h"

#include <assert.h>
#include <dirent.h>
#include <limits.h>
#include <malloc.h>
#include <stdlib.h>

enum { LARGE_BYTES = 32 << 10 };

/* --- Opening --- */

static int by_name(const void *a, const void *b)
{
	return strcmp(*(const char *const *)a, *(const char *const *)b);
}

/* The first configuration as the store keeps it: a sorted JSON list of names, or "join". */
static char *cluster_text(const char *const *members, size_t count, bool join)
{
	const char **sorted;
	json_t *list;
	char *text;

	if (join)
		return must_strdup("\"join\"");
	sorted = must_calloc(count, sizeof(*sorted));
	list = json_array();
	for (size_t i = 0; i < count; i++)
		sorted[i] = members[i];
	qsort(sorted, count, sizeof(*sorted), by_name);
	for (size_t i = 0; i < count; i++) {
		if (i && !strcmp(sorted[i], sorted[i - 1]))
			die(EXIT_USAGE, "node '%s' is listed twice", sorted[i]);
		json_array_append_new(list, json_string(sorted[i]));
	}
	text = json_dumps(list, JSON_COMPACT);
	json_decref(list);
	free(sorted);
	return text;
}

void node_open_store(struct node *n, const char *cluster)
{
	const struct node_options *o = n->options;
	struct store_report report;
	char dir[WIRE_NAME_BYTES_MAX + 64];
	struct store_options options = {
		.dir = o->data, .kind = n->protocol->name, .id = n->id, .cluster = cluster,
		.cluster_if_new = !o->member_count && !o->join,       /* it is an init's */
		.segment_bytes = o->segment_bytes,
	};

	if (!o->data && strchr(n->id, '/'))
		die_usage("node '%s' has a slash in its name and so needs --data", n->id);
	snprintf(dir, sizeof(dir), "%s.%s", n->id, n->protocol->name);
	if (!o->data)
		options.dir = dir;
	if (o->is_volatile) {
		options.dir = NULL;
		warn("node '%s' keeps all in memory: what it promises ends with the process", n->id);
	}
	repair_set_directory(options.dir);
	node_check(store_open(&n->store, &options, &report), &report);
}

/* Of a text as cluster_text makes it; none: a joiner. */
static void read_cluster(const char *text, struct members *all)
{
	json_t *list = json_loads(text, JSON_DECODE_ANY, NULL), *name;
	size_t i;

	all->count = 0;
	json_array_foreach(list, i, name) {
		struct member *m = &all->member[all->count];

		if (all->count == MEMBERS_MAX || !json_is_string(name))
			continue;
		snprintf(m->name, sizeof(m->name), "%s", json_string_value(name));
		m->voter = true;
		all->count++;
	}
	json_decref(list);
}

/* Those that the log began with, which flags and init need not say again. */
void node_first_members(struct node *n, struct members *all)
{
	read_cluster(store_cluster(n->store), all);
	if (all->count && !members_find(all, n->id))
		die_usage("the list of nodes does not have this one (a joiner starts with --join)");
}

/*
 * The network may name others than the first members: some have joined or left since, or will.  But if those that are no members
 * here could decide without the members, they may be another cluster that began by itself.  One with a number (cluster.c) takes nothing
 * from such a one.
 */
static const char *check_named(struct node *n, const char *named)
{
	const char *first = store_cluster(n->store);
	struct standing is;
	struct members said;
	uint32_t common = 0;

	/* A joiner takes its members from the log, whatever it is told. */
	if (n->restarted || !strcmp(first, "\"join\"") || !strcmp(first, named))
		return NULL;
	driver_standing(n, &is);
	read_cluster(named, &said);
	for (uint32_t i = 0; i < said.count; i++)
		common += members_find(&is.members, said.member[i].name) != NULL;
	if (!n->options->member_count && (n->cluster || (2 * common > said.count && 2 * common > is.members.count)))
		return NULL;
	n->answer.len = 0;
	buf_printf(&n->answer, "the cluster of node '%s' began as %s, not %s%c", n->id, first, named, 0);
	return n->answer.at;
}

static int pass_over(void *ctx, const char *json, size_t len, struct store_pos pos, const char **why)
{
	(void)ctx, (void)json, (void)len, (void)pos, (void)why;
	return 0;
}

/* The log names no cluster.  Unless that is damage, the first start was interrupted, and the node waits for an init. */
static void close_unnamed(struct node *n)
{
	struct store_report torn, report;

	node_check(store_replay(n->store, pass_over, NULL, &torn, &report), &report);
	warn("node '%s' is new and needs to know the cluster: --nodes, --join or an init", n->id);
	store_close(n->store);
}

/* All that the directory has is read: it takes part. */
static void begin(struct node *n)
{
	const char *why = n->named ? check_named(n, n->named) : NULL;
	struct waiting *w;

	if (why)
		die(EXIT_USAGE, "init: %s", why);
	free(n->named);
	n->named = NULL;
	n->open = true;
	forward_open(n);
	space_open(n);
	driver_event(n, &(struct event){ .kind = EVENT_START });
	while ((w = queue_front(&n->inits))) {
		waiting_answer(n, w, TEXT("\"type\":\"init_ok\""));
		queue_pop(&n->inits);
	}
	notify_ready(n);
}

static void open_node(struct node *n, const char *const *members, size_t count)
{
	const struct node_options *o = n->options;
	char *cluster = count || o->join ? cluster_text(members, count, o->join) : NULL;

	if (o->restore)
		node_restore(n, cluster);
	node_open_store(n, cluster);
	free(cluster);
	if (!store_cluster(n->store)) {
		close_unnamed(n);
		return;
	}
	n->machine = o->machine ? &external_machine : &kv_machine;
	n->m = o->machine ?
		external_machine_open(n, o->machine, o->machine_timeout_ns, o->lockstep) :
		kv_machine_open(o->seed);
	load_begin(n);
	if (load_some(n, true))
		begin(n);
}

const char *node_init(struct node *n, const char *id, const char *const *members, size_t count)
{
	struct buf *why = &n->answer;
	char *named;

	why->len = 0;
	if (*n->id && strcmp(n->id, id)) {
		buf_printf(why, "this is node '%s', not '%s'%c", n->id, id, 0);
		return why->at;
	}
	if (!n->open && !n->loading) {
		snprintf(n->id, sizeof(n->id), "%s", id);
		n->id_len = strlen(n->id);
		open_node(n, members, n->options->join ? 0 : count);
	}
	if (!count)
		return NULL;
	named = cluster_text(members, count, false);
	if (n->open) {
		const char *wrong = check_named(n, named);

		free(named);
		return wrong;
	}
	free(n->named);
	n->named = named;
	return NULL;
}

bool node_has_log(const struct node *n, const char *id)
{
	char own[NAME_MAX + 1];
	const char *dir = n->options->data ? n->options->data : own;
	DIR *d = snprintf(own, sizeof(own), "%s.%s", id, n->protocol->name) < 0 ? NULL : opendir(dir);
	struct dirent *entry;
	bool has = false;

	while (d && !has && (entry = readdir(d)))
		has = strstr(entry->d_name, ".log") || strstr(entry->d_name, ".snapshot");
	if (d)
		closedir(d);
	return has;
}

/* True if the node has a directory that was created with these members. */
static bool began_with(struct node *n, const char *const *members)
{
	char *cluster;
	bool same;

	if (n->options->is_volatile || !node_has_log(n, n->id))
		return false;
	cluster = cluster_text(members, n->options->member_count, false);
	node_open_store(n, NULL);
	same = store_cluster(n->store) && !strcmp(store_cluster(n->store), cluster);
	store_close(n->store);
	free(cluster);
	return same;
}

/* Returns the names of --nodes.  They keep their blanks only if the directory or --id has those blanks too. */
static const char *const *initial_members(struct node *n)
{
	const struct node_options *o = n->options;
	bool trimmed = false, id_has_blanks = false;

	for (size_t i = 0; i < o->member_count; i++) {
		if (!o->members[i][strspn(o->members[i], " \t")] && strcmp(o->members[i], n->id) != 0)
			warn("--nodes: the blank name '%s' counts as a member: remove the extra comma", o->members[i]);
		if (!strcmp(o->members[i], o->untrimmed[i]))
			continue;
		trimmed = true;
		id_has_blanks |= !strcmp(o->untrimmed[i], n->id);
	}
	if (o->members_split && !began_with(n, o->untrimmed) && !began_with(n, o->members))
		die_usage("--nodes is repeated, which would create a cluster of '%s' alone: "
			  "give one list, as in --nodes n1,n2,n3", o->members[0]);
	if (!trimmed || (!id_has_blanks && !began_with(n, o->untrimmed)))
		return o->members;
	warn("--nodes: the blanks are part of the names, as they are in %s; for plain names, %s",
	     id_has_blanks ? "--id" : "the node's directory",
	     id_has_blanks ? "remove them from --id" : "restore a backup into empty directories");
	return o->untrimmed;
}

void node_begin(struct node *n)
{
	const struct node_options *o = n->options;
	const char *why = NULL;

	if (!o->id)
		return;
	snprintf(n->id, sizeof(n->id), "%s", o->id);
	n->id_len = strlen(n->id);
	if (o->member_count || o->join || (!o->is_volatile && node_has_log(n, o->id)))
		why = node_init(n, o->id, initial_members(n), o->member_count);
	if (why)
		die(EXIT_USAGE, "init: %s", why);
}

uint64_t node_clock(void)
{
	return clock_read_ns(CLOCK_BOOTTIME);
}

/* --- A turn --- */

static void watch_leader(struct node *n)
{
	if (!strcmp(n->leader, n->known_leader))
		return;
	snprintf(n->known_leader, sizeof(n->known_leader), "%s", n->leader);
	n->count.leader_changes++;
	n->changed = true;
	forward_leader_changed(n);
}

/* Who follows does not miss the leader while a long line keeps back its words. */
static uint64_t tick_deadline(const struct node *n)
{
	if (!n->leads && slow_disk_stuck(n))
		return UINT64_MAX;
	return n->leads || n->deadline_ns > n->patient_until_ns ? n->deadline_ns : n->patient_until_ns;
}

void node_turn(struct node *n)
{
	n->again = false;
	if (n->loading) {
		n->again = true;
		if (load_some(n, false))
			begin(n);
	} else if (n->open) {
		slow_disk_turn(n);
		/* The protocol's own requests end with a tick, too. */
		if ((tick_deadline(n) <= n->now_ns && !n->input_first) || queue_deadline(&n->own_requests) <= n->now_ns)
			driver_event(n, &(struct event){ .kind = EVENT_TICK });
		watch_leader(n);
		request_turn(n);
		read_turn(n);
		apply_turn(n);
		identity_turn(n);
		version_turn(n);
		lease_turn(n);
		if (n->changed || n->changes_due_ns <= n->now_ns) {
			n->changed = false;
			admin_turn(n);
		}
		space_turn(n);
		node_snapshot_turn(n);
		forward_turn(n);
		if (n->state_log)
			state_log_turn(n);
		disk_turn(n);
		if (request_deadline(n) <= n->now_ns)
			request_expire(n, n->now_ns);
		monitor_turn(n);
		n->again |= apply_behind(n) || n->changed;
	}
	if (output_write(n))
		n->again |= watch_turn(n);
}

uint64_t node_deadline(struct node *n)
{
	uint64_t least = n->stop_by_ns;
	uint64_t due[] = {
		n->open ? tick_deadline(n) : UINT64_MAX, request_deadline(n), n->changes_due_ns,
		n->open ? n->monitor.due_ns : UINT64_MAX, lease_deadline(n), version_deadline(n),
		slow_disk_deadline(n),
		/* Held log lines wait for the next tick, if one is due, so that they change no timing. */
		n->state_log && n->loop && tick_deadline(n) == UINT64_MAX ? n->log_due_ns : UINT64_MAX,
	};

	for (size_t i = 0; i < sizeof(due) / sizeof(*due); i++)
		if (due[i] < least)
			least = due[i];
	return least;
}

bool node_at_rest(const struct node *n)
{
	return !n->again && (!n->open || (!n->flushing && !store_pending(n->store) && n->given == n->applied &&
					  !apply_behind(n) && !n->taking && !n->receiving));
}

/* --- Running --- */

static void release(struct node *n)
{
	struct queue *queues[] = {
		&n->reads, &n->pending, &n->unrouted, &n->forwarded, &n->changes, &n->inits, &n->own_requests,
		&n->lease.keeps,
	};
	struct buf *bufs[] = {
		&n->out, &n->held, &n->holding, &n->requests_out.items, &n->answers_out.items, &n->answer, &n->cold,
	};

	if (n->open || n->loading) {
		disk_close(n);
		load_release(n);
		node_snapshot_release(n);
		n->machine->close(n->m);
		n->protocol->close(n->p);
		store_close(n->store);
		log_release(&n->log);
	}
	state_log_close(n);
	joiner_release(n);
	watch_release(n);
	passed_release(n);
	version_release(n);
	input_close(n);
	for (size_t i = 0; i < sizeof(queues) / sizeof(*queues); i++)
		queue_release(queues[i]);
	for (size_t i = 0; i < sizeof(bufs) / sizeof(*bufs); i++)
		buf_release(bufs[i]);
	free(n->named);
	free(n->cold_text);
	free(n->batch);
	free(n->read_batch);
	free(n->seen);
}

int node_run(const struct node_options *options)
{
	struct node n = {
		.options = options, .protocol = options->protocol, .leader = "", .stop_by_ns = UINT64_MAX,
		.changes_due_ns = UINT64_MAX,
		.monitor.due_ns = options->metrics && !options->lockstep ? 0 : UINT64_MAX,
	};
	int sig;

	/* What a burst needed goes back: large buffers have pages of their own, and threads no heap of theirs. */
	mallopt(M_ARENA_MAX, 1);
	mallopt(M_MMAP_THRESHOLD, LARGE_BYTES);
	mallopt(M_TRIM_THRESHOLD, LARGE_BYTES);
	input_open(&n);
	if (options->anew) {
		node_begin_anew(&n);
		n.open = true;
		release(&n);
		return 0;
	}
	if (options->lockstep)
		sig = node_lockstep(&n);
	else
		sig = loop_run(&n);
	request_expire(&n, UINT64_MAX);
	output_write(&n);
	release(&n);
	return sig;
}
