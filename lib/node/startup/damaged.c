/* damaged: see damaged.h. */
#include "lib/node/startup/damaged.h"
#include "lib/base/clock.h"
#include "lib/base/err.h"
#include "lib/node/kit/repair.h"
#include "lib/node/startup/announce.h"
#include "lib/node/startup/directory.h"
#include "lib/node/startup/load.h"
#include "lib/node/startup/rejoin.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define VOTERS_FIELD "\"voters\":"
#define SECOND_NS UINT64_C(1000000000)
static const uint64_t POLL_NS = SECOND_NS / 4, WAIT_NS = 30 * SECOND_NS, CONTACT_NS = 2 * SECOND_NS;
/* A leader without a quorum steps down after one election timeout, or after four while it has unread input. */
enum { LEADER_TIMEOUTS = 5, WAIT_TIMEOUTS = 20 };

struct damaged {
	int error;
	struct store_report report;
	struct folder folder;
	char *initial;                  /* the stored members, or nullptr if they are lost */
	struct evidence *evidence;

	struct members peers;           /* all known names, with this node's */
	uint64_t damaged_peers;         /* a bit per position */
	char leader[WIRE_NAME_BYTES_MAX + 1];
	uint64_t leader_since_ns, leader_seen_ns;
	const char *objection;          /* to that leader, or nullptr */
	struct buf refusal;             /* why the node has not rejoined a stable leader, or empty */

	uint64_t started_ns;            /* 0 before the first turn */
	uint64_t loading_ns;            /* when a peer last reported that it is loading */
	uint64_t poll_ns;
	uint64_t poll_id;               /* the msg_id of this process.  A reply to an earlier process describes another sample */
	bool logged;
};

/* --- Peers --- */

/* Returns the peer's bit, or 0 if there are too many. */
static uint64_t add_peer(struct damaged *d, struct wire_text name)
{
	uint32_t position = members_add(&d->peers, name);

	return position < MEMBERS_MAX ? UINT64_C(1) << position : 0;
}

static void add_members(struct damaged *d, const struct members *members)
{
	for (uint32_t i = 0; i < members->count; i++)
		add_peer(d, wire_text_of(members->member[i].name));
}

static void add_peers(struct damaged *d, const char *list)
{
	struct members members;

	directory_parse_members(list ? list : "", &members);
	add_members(d, &members);
}

static void send_polls(struct node *node)
{
	const struct members *peers = &node->damaged->peers;
	struct buf body = {};

	buf_puts(&body, "\"type\":\"status\",\"msg_id\":");
	buf_u64(&body, node->damaged->poll_id);
	evidence_put_request(node->damaged->evidence, &body);
	buf_putc(&body, '\0');
	for (uint32_t i = 0; i < peers->count; i++)
		if (!env_is_self(&node->env, peers->member[i].name))
			announce_send(node, wire_text_of(peers->member[i].name), body.at);
	buf_release(&body);
}

/* --- Beginning --- */

/* Adds the members of a configuration entry or of a snapshot's header, which the load may not have reached. */
static void add_recorded_members(void *ctx, struct wire_text record)
{
	struct node *node = ctx;
	struct wire_text command;
	struct members members;
	uint64_t index;
	json_t *config;

	if (node->env.options->protocol->entry_of(record, &index, &command)) {
		if (!members_are_in(command))
			return;
		record = command;
	} else if (!memmem(record.p, record.len, VOTERS_FIELD, strlen(VOTERS_FIELD))) {
		return;
	}
	config = json_loadb(record.p, record.len, 0, nullptr);
	if (members_read(config, &members))
		add_members(node->damaged, &members);
	json_decref(config);
}

static void read_evidence(struct node *node)
{
	const struct protocol *protocol = node->env.options->protocol;
	struct store_report report;
	struct remains *files;

	node_check(remains_open(&files, directory_path(node), &report), &report);
	node->damaged->evidence = evidence_read(files, protocol, add_recorded_members, node);
	node_check(remains_check_owner(files, protocol->name, node->env.id, &report), &report);
	remains_close(files);
}

static void add_loaded_members(struct node *node, struct damaged *d)
{
	struct standing standing;

	consensus_standing(node->consensus, &standing);
	add_members(d, &standing.members);
}

void damaged_begin(struct node *node, int error, const struct store_report *report)
{
	const struct node_options *options = node->env.options;
	const char *initial = storage_is_open(node->storage) ? store_cluster(storage_store(node->storage)) : nullptr;
	struct store_report problem;
	struct damaged *d;

	if (!store_is_damage(error, report) || !repair_has_directory() || options->anew)
		node_die(error, "%s", report->text);
	if (aside_is_marked(directory_path(node)))
		repair_die_rejoining(report->text);
	d = node->damaged = must_calloc(1, sizeof(*d));
	d->error = error;
	d->report = *report;
	d->initial = initial ? must_strdup(initial) : nullptr;
	add_peer(d, wire_text_of(node->env.id));
	if (node->loading)
		add_loaded_members(node, d);
	load_release(node);
	node_reset_modules(node);
	read_evidence(node);
	node_check(folder_init(&d->folder, directory_path(node), &problem), &problem);
	node->counters.damaged_files++;
}

void damaged_release(struct node *node)
{
	if (!node->damaged)
		return;
	folder_release(&node->damaged->folder);
	evidence_free(node->damaged->evidence);
	buf_release(&node->damaged->refusal);
	free(node->damaged->initial);
	free(node->damaged);
	node->damaged = nullptr;
}

/* --- Lines --- */

static bool lists(const json_t *status, const char *name)
{
	struct members members;

	return members_read(status, &members) && members_find(&members, name);
}

static void examine_status(struct node *node, const struct wire_line *line, const json_t *status)
{
	struct damaged *d = node->damaged;
	const char *role = json_string_value(json_object_get(status, "role"));
	const char *leader = json_string_value(json_object_get(status, "leader"));
	uint64_t peer = add_peer(d, line->src);
	const char *objection;

	d->damaged_peers &= ~peer;
	if (role && !strcmp(role, "damaged"))
		d->damaged_peers |= peer;
	else
		evidence_receive_registers(d->evidence, line);
	if (leader)
		add_peer(d, wire_text_of(leader));
	if (!role || strcmp(role, "leader") != 0 || !lists(status, node->env.id)) {
		if (wire_text_is(line->src, d->leader))
			*d->leader = '\0';
		return;
	}
	objection = evidence_check(d->evidence, line);
	if (!wire_text_is(line->src, d->leader)) {
		/* The leader of another cluster must not displace that of this one. */
		if (objection && *d->leader && !d->objection)
			return;
		snprintf(d->leader, sizeof(d->leader), "%.*s", (int)line->src.len, line->src.p);
		d->leader_since_ns = node->env.now_ns;
	}
	d->objection = objection;
	d->leader_seen_ns = node->env.now_ns;
}

json_t *damaged_status(const struct node *node)
{
	const struct damaged *d = node->damaged;
	uint64_t id = damaged_cluster_id(node);

	return json_pack("{s:s, s:s, s:i, s:o*, s:s, s:n, s:o, s:[], s:o, s:{s:I}}", "type", "status_ok", "id", node->env.id,
			 "understands", NODE_VERSION, "cluster_id", identity_is_id(id) ? json_integer((json_int_t)id) : nullptr,
			 "role", "damaged", "leader", "voters", members_names(&d->peers, true),
			 "learners", "repairing", repair_json(d->report.text),
			 "counters", "damaged_files", (json_int_t)node->counters.damaged_files);
}

uint64_t damaged_cluster_id(const struct node *node)
{
	return evidence_cluster_id(node->damaged->evidence);
}

static void reply_with_status(struct node *node, const struct origin *to)
{
	json_t *status = damaged_status(node);
	char *text = json_dumps(status, JSON_COMPACT);

	outbox_reply(node->outbox, to, (struct wire_text){ text + 1, strlen(text) - 2 });
	free(text);
	json_decref(status);
}

static void refuse(struct node *node, const struct origin *to)
{
	json_t *finding = repair_json(node->damaged->report.text);
	struct buf text = {};

	buf_printf(&text, "node '%s' is damaged, and waits for a leader to rejoin: %s%c", node->env.id, json_string_value(finding), 0);
	outbox_reply_unavailable(node->outbox, to, REASON_DAMAGED, text.at);
	buf_release(&text);
	json_decref(finding);
}

static void receive_reply(struct node *node, const struct wire_line *line)
{
	json_t *body = json_loadb(line->body.p, line->body.len, 0, nullptr);
	uint64_t id = 0;

	wire_u64(&line->in_reply_to, &id);
	if (wire_text_is(line->type, "status_ok") && id == node->damaged->poll_id)
		examine_status(node, line, body);
	else if (wire_reason_of(line) == REASON_LOADING)
		node->damaged->loading_ns = node->env.now_ns;
	json_decref(body);
}

void damaged_receive(struct node *node, const struct wire_line *line)
{
	struct origin from = { .src = line->src, .msg_id = line->msg_id.json };

	/* Only nodes send this field.  A leader that has joined later is known in no other way. */
	if (line->in_reply_to.kind == WIRE_ABSENT && node_sender(line) != IDENTITY_NONE)
		add_peer(node->damaged, line->src);
	if (wire_text_is(line->type, "hello"))
		announce_data(node, line->src);
	else if (line->in_reply_to.kind != WIRE_ABSENT)
		receive_reply(node, line);
	else if (line->msg_id.kind != WIRE_ABSENT && wire_text_is(line->type, "status"))
		reply_with_status(node, &from);
	else if (line->msg_id.kind != WIRE_ABSENT)
		refuse(node, &from);
}

/* --- The decision --- */

static uint64_t leader_ns(const struct node *node)
{
	return LEADER_TIMEOUTS * node->env.options->election_max_ns;
}

static uint64_t wait_ns(const struct node *node)
{
	return later(WAIT_NS, WAIT_TIMEOUTS * node->env.options->election_max_ns);
}

static uint64_t waited_ns(const struct node *node)
{
	return node->env.now_ns - later(node->damaged->started_ns, node->damaged->loading_ns);
}

/* Half of the known nodes are damaged, so the others cannot elect a leader.  That includes a cluster of one. */
static bool is_hopeless(const struct node *node)
{
	const struct damaged *d = node->damaged;
	uint32_t damaged = 1 + (uint32_t)__builtin_popcountll(d->damaged_peers);

	if (*d->leader || (d->peers.count == 1 && node->env.options->join))
		return false;
	return 2 * damaged >= d->peers.count && waited_ns(node) >= later(CONTACT_NS, leader_ns(node));
}

void damaged_give_up(const struct node *node)
{
	const struct damaged *d = node->damaged;
	enum exit_status status = d->error == STORE_ECORRUPT ? EXIT_DATA : EXIT_SYSTEM;

	if (d->refusal.len)
		die(status, "%s; %s", d->report.text, d->refusal.at);
	repair_die(status, d->report.text);
}

/* The node keeps waiting, because a reply may be outdated, and another leader may pass. */
static void refuse_leader(struct node *node)
{
	struct damaged *d = node->damaged;

	if (d->refusal.len)
		return;
	buf_printf(&d->refusal, "node '%s' does not rejoin, and has changed no file: leader '%s' %s", node->env.id, d->leader, d->objection);
	repair_put_rejoin_choice(&d->refusal);
	warn("%s", d->refusal.at);
}

static void move_aside(struct node *node, char **initial)
{
	struct damaged *d = node->damaged;

	warn("node '%s' is moving its damaged files aside, and rejoins the cluster of leader '%s'", node->env.id, d->leader);
	rejoin_move_files(&d->folder);
	*initial = d->initial;
	d->initial = nullptr;
	damaged_release(node);
}

bool damaged_turn(struct node *node, char **initial)
{
	struct damaged *d = node->damaged;
	uint64_t now_ns = node->env.now_ns;
	bool has_stable_leader = *d->leader && d->leader_seen_ns - d->leader_since_ns >= leader_ns(node);

	if (has_stable_leader && !d->objection) {
		move_aside(node, initial);
		return true;
	}
	if (has_stable_leader)
		refuse_leader(node);
	if (now_ns < d->poll_ns)
		return false;
	/* A node whose input has ended prints only the error. */
	if (d->poll_ns && !d->logged)
		warn("%s; node '%s' waits up to %ju s for a leader, and then rejoins its cluster", d->report.text, node->env.id,
		     (uintmax_t)(wait_ns(node) / SECOND_NS));
	d->logged = d->poll_ns != 0;
	if (!d->poll_ns) {
		d->started_ns = now_ns;
		d->poll_id = env_random_id(&node->env);
	}
	add_peers(d, node->init.members);
	if (is_hopeless(node) || waited_ns(node) >= wait_ns(node))
		damaged_give_up(node);
	d->poll_ns = now_ns + POLL_NS;
	send_polls(node);
	return false;
}

uint64_t damaged_deadline(const struct node *node)
{
	return node->damaged->poll_ns;
}
