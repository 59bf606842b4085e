/* probation: see probation.h */
#include "cmd/netfault/realtime/ends/probation.h"
#include "cmd/netfault/kit/message.h"
#include "cmd/netfault/realtime/ends/accepted.h"
#include "lib/loop/thread_pool.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

enum { POLL_MS = 50, SLOW_POLL_MS = 1000 };

/* --- The file.  The event loop must not wait for the disk, so a worker changes it. --- */

struct file_job {
	const char *path;
	int error;
};

static void remove_file(void *arg)
{
	struct file_job *job = arg;

	job->error = unlink(job->path) ? errno : 0;
}

static void mark_file(void *arg)
{
	static const char text[] = "The other hosts have allow lines.  To give every client all keys here, remove this file and reload.\n";
	struct file_job *job = arg;
	const int fd = open(job->path, O_WRONLY | O_NONBLOCK | O_CLOEXEC);

	if (fd < 0 || write(fd, text, strlen(text)) < 0 || fsync(fd))
		job->error = errno;
	if (fd >= 0)
		close(fd);
}

static void on_file_changed(void *arg)
{
	struct file_job *job = arg;

	if (job->error && job->error != ENOENT)
		warn("cannot update '%s': %s", job->path, strerror(job->error));
	free(job);
}

static void change_file(struct probation *p, void (*change)(void *))
{
	struct file_job *job = must_malloc(sizeof(*job));

	*job = (struct file_job){ .path = p->path };
	if (!p->worker)
		p->worker = thread_pool_start(p->clients->ports->loop, 1);
	thread_pool_run(p->worker, change, on_file_changed, job);
}

/* --- The state --- */

static void on_poll(void *probation);

static void set_state(struct probation *p, enum awaiting state)
{
	p->clients->restrictions->awaiting = state;
	timer_free(&p->poll);
	if (state)
		timer_set(&p->poll, p->clients->ports->loop, state == AWAITING_RULES ? SLOW_POLL_MS : POLL_MS, true, on_poll, p);
	if (state == AWAITING_RULES)
		warn("refusing remote clients: this host is new and has no 'allow' lines, but the other hosts have some; copy those "
		     "lines into its settings and reload, or to give every client all keys, remove '%s' and reload", p->path);
}

static void change_state(struct probation *p, enum awaiting state)
{
	const enum awaiting before = p->clients->restrictions->awaiting;

	if (!before || state == before)
		return;
	assert(state != AWAITING_PEERS);
	if (before == AWAITING_RULES)
		warn("serving remote clients again");
	set_state(p, state);
	change_file(p, state ? mark_file : remove_file);
	accepted_update_rights(p->clients, false);
	host_report_update(p->report);
}

/* --- Polling --- */

static void on_poll(void *probation)
{
	struct probation *p = probation;
	struct buf line = {};
	const struct port *peer;

	LINKED_EACH(peer, &p->clients->ports->peers, link) {
		if (!peer->end.up)
			continue;
		message_compose(&line, wire_text_of(p->name), wire_text_of(peer->end.name), wire_text_of("{\"type\":\"status\",\"msg_id\":1}"));
		router_line(p->clients->ports->router, &p->end, line.at, line.len - 1);
	}
	buf_release(&line);
}

/* Hosts that are all new can elect a leader only by founding a cluster. */
static void count_new_peer(struct probation *p, struct wire_text peer, const struct wire_value *leader)
{
	const size_t peers = p->clients->peers->count;
	char name[WIRE_NAME_BYTES_MAX + 1];
	bool has_new_leader = false;

	if (!names_find(&p->new_peers, peer.p, peer.len) && !names_put(&p->new_peers, peer.p, peer.len, p))
		return;
	if (wire_string(leader, name, WIRE_NAME_BYTES_MAX)) {
		const struct router_end *e = ends_find(&p->clients->ports->router->ends, wire_text_of(name));

		has_new_leader = names_find(&p->new_peers, name, strlen(name)) || (e && e->role == ROUTER_NODE);
	}
	if (p->new_peers.owned >= peers || (has_new_leader && 2 * p->new_peers.owned >= peers))
		change_state(p, AWAITING_NOTHING);
}

static void examine_status(struct probation *p, const char *text, size_t len)
{
	enum { CHECKSUM, AWAITING, LEADER, REPAIRING, FIELDS };
	struct wire_value field[FIELDS];
	struct wire_line line;

	if (wire_parse(&line, text, len) || !wire_text_is(line.type, "status_ok"))
		return;
	wire_line_body(WIRE_NAMES("rights_checksum", "awaiting", "leader", "repairing"), &line, field);
	/* The status of a damaged node omits the state of its host. */
	if (field[REPAIRING].kind)
		return;
	if (field[CHECKSUM].kind || wire_is(&field[AWAITING], "rules"))
		change_state(p, AWAITING_RULES);
	else if (!field[AWAITING].kind)
		change_state(p, AWAITING_NOTHING);
	else if (p->clients->restrictions->awaiting == AWAITING_PEERS)
		count_new_peer(p, line.src, &field[LEADER]);
}

static enum router_loss put(struct router_end *to, struct router_end *from, const char *lines, size_t len)
{
	assert(to->ops->put == put);
	for (const char *end = lines + len, *newline; lines < end && from && from->role == ROUTER_PEER; lines = newline + 1) {
		newline = memchr(lines, '\n', (size_t)(end - lines));
		examine_status((struct probation *)to, lines, (size_t)(newline - lines));
	}
	return ROUTER_DELIVERED;
}

/* --- Opening and closing --- */

/* A file that cannot be examined counts as marked. */
static enum awaiting read_file(const char *path)
{
	struct stat file;

	if (stat(path, &file))
		return errno == ENOENT ? AWAITING_NOTHING : AWAITING_RULES;
	return file.st_size ? AWAITING_RULES : AWAITING_PEERS;
}

void probation_open(struct probation *p, struct clients *clients, struct host_report *report)
{
	static const struct end_ops ops = { .put = put };
	const struct net_options *o = clients->run->options;
	const uint64_t seed = clients->ports->router->ends.names.seed;
	const enum awaiting state = o->real_time.await_rights ? read_file(o->real_time.await_rights) : AWAITING_NOTHING;

	*p = (struct probation){
		.end = { .ops = &ops, .role = ROUTER_CLIENT, .label = p->name, .up = true },
		.clients = clients, .report = report, .path = o->real_time.await_rights,
	};
	snprintf(p->name, sizeof(p->name), "rights-%016jx", (uintmax_t)names_hash(seed, "rights", strlen("rights")));
	names_init(&p->new_peers, seed);
	if (state && (clients->restrictions->checksum || (state == AWAITING_PEERS && !o->topology.peers)))
		change_file(p, remove_file);
	else
		set_state(p, state);
}

void probation_reload(struct probation *p)
{
	const struct restrictions *rights = p->clients->restrictions;

	if (rights->awaiting && (rights->checksum || !read_file(p->path)))
		change_state(p, AWAITING_NOTHING);
}

void probation_close(struct probation *p)
{
	if (p->worker)
		thread_pool_stop(p->worker);
	timer_free(&p->poll);
	names_release(&p->new_peers);
}
