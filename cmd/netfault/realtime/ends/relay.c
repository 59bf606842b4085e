/* relay: see relay.h */
#include "cmd/netfault/realtime/ends/relay.h"
#include "lib/base/os/headroom.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <sys/socket.h>
#include <unistd.h>

enum {
	READ_BYTES = 1 << 15,
	SOCKET_BYTES = 128 << 10,       /* of unsent output, after a shortage of memory */
	SERVER_WAIT_MS = 5000, RETRY_MS_MIN = 10, RETRY_MS_MAX = 250,
	LAST_REPLIES_MS = 1000,         /* after a change of the rules */
};

/* The bytes that flow from one channel to the other. */
struct direction {
	struct channel *from, *to;
	struct buf unwritten;
};

struct relay {
	struct linked_node link;
	struct relays *all;
	struct slot slot;
	struct tenant *tenant;
	const char *server_name;        /* the value of {client}; nullptr before the server is connected */
	struct channel client, server;
	struct negotiation *negotiation;        /* with a peer, before `server` is open */
	struct direction up, down;      /* `up` leads to the server */
	uint64_t opened_ms, replied_ms;
	struct timer *timer;            /* for the next attempt to connect, or for the end of the wait for replies */
};

/* --- Closing --- */

static void drop_unwritten(struct relay *r, struct direction *d, size_t bytes)
{
	r->all->bytes -= bytes;
	r->tenant->relayed_bytes -= bytes;
	buf_drop(&d->unwritten, bytes);
	if (!d->unwritten.len)
		buf_release(&d->unwritten);
}

static void relay_free(void *relay)
{
	struct relay *r = relay;

	drop_unwritten(r, &r->up, r->up.unwritten.len);
	drop_unwritten(r, &r->down, r->down.unwritten.len);
	channel_close(&r->client, &r->all->ports->closer);
	channel_close(&r->server, &r->all->ports->closer);
	negotiation_cancel(&r->negotiation);
	timer_free(&r->timer);
	slot_release(r->all->slots, &r->slot);
	linked_list_remove(&r->link);
	free(r);
}

static void evict(void *relay, enum closing why)
{
	struct relay *r = relay;

	r->all->ports->closings[why]++;
	relay_free(r);
}

/* Closes a stalled connection of the client that holds the most bytes. */
static void reclaim(struct relays *all)
{
	struct relay *r, *victim = nullptr;

	/* NOLINTNEXTLINE(clang-analyzer-unix.Malloc): relay_free has unlinked the previous victim */
	LINKED_EACH(r, &all->list, link)
		if ((r->up.unwritten.len || r->down.unwritten.len) && (!victim || r->tenant->relayed_bytes > victim->tenant->relayed_bytes))
			victim = r;
	assert(victim);
	if (tenants_count_event(all->slots->tenants, victim->tenant, TENANT_REFUSAL))
		warn("closed a connection at '%s': the relays have reached their memory limit, and client '%s' holds the most",
		     victim->slot.listener->address.text, victim->tenant->name);
	evict(victim, CLOSED_MEMORY);
}

/* A server that does not close gets --drain after its last reply. */
static void on_drain_check(void *relay)
{
	struct relay *r = relay;
	const struct ports *ports = r->all->ports;

	if (!r->down.unwritten.len && uv_now(ports->loop) - r->replied_ms >= ports->run->options->drain_ms)
		relay_free(r);
}

/* The server sees the end of its input, and can still reply. */
static void end_requests(struct relay *r)
{
	watch_free(&r->client.in);
	watch_for(r->server.out, 0);
	drop_unwritten(r, &r->up, r->up.unwritten.len);
	shutdown(r->server.out->fd, SHUT_WR);
	r->replied_ms = uv_now(r->all->ports->loop);
	timer_set(&r->timer, r->all->ports->loop, LAST_REPLIES_MS, true, on_drain_check, r);
}

/* --- Copying.  Each of these functions may free the relay. --- */

static void end_direction(struct relay *r, const struct direction *d)
{
	if (d == &r->up)
		end_requests(r);
	else
		relay_free(r);
}

static void await_next_event(const struct direction *d)
{
	watch_for(d->from->in, d->unwritten.len ? 0 : UV_READABLE);
	watch_for(d->to->out, d->unwritten.len ? UV_WRITABLE : 0);
}

static void keep_unwritten(struct relay *r, struct direction *d, const char *bytes, size_t len)
{
	struct relays *all = r->all;

	buf_resize(&d->unwritten, len);
	buf_add(&d->unwritten, bytes, len);
	all->bytes += len;
	r->tenant->relayed_bytes += len;
	await_next_event(d);
	budget_follow_headroom(&all->ports->budget, r->slot.listener->access, len);
	while (all->bytes > all->ports->budget.limit[BUDGET_CLIENTS] / 2)
		reclaim(all);
}

/* The operator's tunnels to peers keep their buffers. */
static size_t write_to(const struct relay *r, struct channel *to, const char *bytes, size_t len)
{
	if (r->slot.listener->access == ACCESS_CLIENTS)
		headroom_fit_socket(to->out->fd, len, SOCKET_BYTES, &to->is_narrowed);
	return channel_write(to, bytes, len);
}

static void copy(struct relay *r, struct direction *d)
{
	char *chunk = r->all->ports->chunk;
	const ssize_t got = channel_read(d->from, chunk, READ_BYTES);
	size_t written;

	assert(!d->unwritten.len);
	if (got <= 0) {
		if (!got)
			end_direction(r, d);
		else if (errno != EAGAIN && errno != EINTR)
			relay_free(r);
		return;
	}
	written = write_to(r, d->to, chunk, (size_t)got);
	if (written < (size_t)got && errno == EAGAIN)
		keep_unwritten(r, d, chunk + written, (size_t)got - written);
	else if (written < (size_t)got)
		end_direction(r, d);
}

static void flush(struct relay *r, struct direction *d)
{
	const size_t written = write_to(r, d->to, d->unwritten.at, d->unwritten.len);

	if (written < d->unwritten.len && errno != EAGAIN) {
		end_direction(r, d);
		return;
	}
	drop_unwritten(r, d, written);
	await_next_event(d);
}

static void on_client_readable(void *relay)
{
	struct relay *r = relay;

	if (r->slot.listener->access == ACCESS_CLIENTS && headroom_sheds(r->slot.fd))
		evict(r, CLOSED_MEMORY);
	else
		copy(r, &r->up);
}

static void on_server_writable(void *relay)
{
	struct relay *r = relay;

	flush(r, &r->up);
}

static void on_server_readable(void *relay)
{
	struct relay *r = relay;

	r->replied_ms = uv_now(r->all->ports->loop);
	copy(r, &r->down);
}

static void on_client_writable(void *relay)
{
	struct relay *r = relay;

	r->replied_ms = uv_now(r->all->ports->loop);
	flush(r, &r->down);
}

/* --- Connecting --- */

static void start_copying(struct relay *r, struct socket server)
{
	channel_open(&r->server, r->all->ports->loop, server, -1, on_server_readable, on_server_writable, r);
	await_next_event(&r->up);
	await_next_event(&r->down);
}

static const char *choose_server(const struct relay *r)
{
	const struct restrictions *rights = r->all->restrictions;

	if (!r->slot.listener->client[0] || !rights->checksum)
		return RELAY_UNRESTRICTED;
	return rules_of(&rights->rules, r->tenant->name).count[RIGHT_READ] ? r->tenant->name : RESTRICTED_UNLISTED;
}

/* A client's name can make the path too long for a socket's address.  A descriptor then stands for its directory. */
static int connect_to_path(char *path)
{
	struct address address = { .is_unix = true };
	char *slash = strrchr(path, '/');
	int directory, fd = -1, why = ENAMETOOLONG;

	if (snprintf(address.path, sizeof(address.path), "%s", path) < (int)sizeof(address.path))
		return address_connect_begin(&address, nullptr);
	errno = why;
	if (!slash)
		return -1;
	*slash = '\0';
	directory = open(path, O_PATH | O_DIRECTORY | O_CLOEXEC);
	*slash = '/';
	if (directory < 0)
		return -1;
	if (snprintf(address.path, sizeof(address.path), "/proc/self/fd/%d%s", directory, slash) < (int)sizeof(address.path)) {
		fd = address_connect_begin(&address, nullptr);
		why = errno;
	}
	close(directory);
	errno = why;
	return fd;
}

/* Returns nullptr, or why the server is not connected. */
static const char *connect_server(struct relay *r)
{
	struct relays *all = r->all;
	const char *name = choose_server(r), *why = nullptr;
	char *path;
	int fd;

	if (r->slot.listener->client[0] && all->restrictions->awaiting)
		return restrictions_suspension(all->restrictions);
	if (strcmp(name, RELAY_UNRESTRICTED) != 0 && !background_demand(all->background, name))
		return "no room for the client's server: " HEADROOM_TEXT;
	path = net_fill_in(r->slot.listener->relay, NET_CLIENT_PLACEHOLDER, name);
	fd = connect_to_path(path);
	if (fd < 0)
		why = strerror(errno);
	free(path);
	if (fd < 0)
		return why;
	r->server_name = name;
	if (name == r->tenant->name)
		background_note_user(all->background, name, &r->slot.identity);
	start_copying(r, (struct socket){ .fd = fd });
	return nullptr;
}

static void attempt(void *relay)
{
	struct relay *r = relay;
	uv_loop_t *loop = r->all->ports->loop;
	const uint64_t waited_ms = uv_now(loop) - r->opened_ms;
	const char *why = connect_server(r);

	if (!why)
		return;
	if (waited_ms < SERVER_WAIT_MS && r->all->restrictions->awaiting != AWAITING_RULES) {
		timer_set(&r->timer, loop, earlier(RETRY_MS_MIN + waited_ms / 4, RETRY_MS_MAX), false, attempt, r);
		return;
	}
	r->tenant->refused_connections++;
	if (tenants_count_event(r->all->slots->tenants, r->tenant, TENANT_REFUSAL))
		warn("cannot relay a connection at '%s' to '%s': %s", r->slot.listener->address.text, r->slot.listener->relay, why);
	relay_free(r);
}

static struct relay *relay_new(struct relays *all, struct listener *l, struct socket socket, struct tenant *tenant)
{
	struct relay *r = must_malloc(sizeof(*r));

	*r = (struct relay){
		.all = all, .tenant = tenant, .opened_ms = uv_now(all->ports->loop),
		.slot = { .listener = l, .fd = socket.fd, .descriptors = 2, .evict = evict, .owner = r },
		.up = { .from = &r->client, .to = &r->server }, .down = { .from = &r->server, .to = &r->client },
	};
	linked_list_prepend(&all->list, &r->link);
	slot_take(all->slots, &r->slot, tenant);
	channel_open(&r->client, all->ports->loop, socket, -1, on_client_readable, on_client_writable, r);
	return r;
}

void relay_open(struct relays *all, struct listener *l, struct socket socket, struct tenant *tenant, const struct tls_identity *identity)
{
	struct relay *r = relay_new(all, l, socket, tenant);

	r->slot.identity = *identity;
	if (*l->client && all->restrictions->checksum && tenants_count_event(all->slots->tenants, tenant, TENANT_CONNECTION))
		warn("client '%s' connected to '%s' from %s", tenant->name, l->address.text, address_remote_host(socket.fd).text);
	attempt(r);
}

static void fail_peer(struct relay *r, const char *why)
{
	warn("cannot relay a connection at '%s': %s", r->slot.listener->address.text, why);
	relay_free(r);
}

static void on_negotiated(void *relay, struct socket socket, const char *error)
{
	struct relay *r = relay;

	r->negotiation = nullptr;
	if (socket.tls)
		start_copying(r, socket);
	else
		fail_peer(r, error ? error : "the other host has closed the connection");
}

void relay_open_to_peer(struct relays *all, struct listener *l, int fd, const struct port *peer)
{
	struct tenant *tenant = tenants_get(all->slots->tenants, "");
	struct relay *r;
	int server;

	if (!slots_has_room(all->slots, l)) {
		close(fd);
		slots_refuse(all->slots, l, tenant);
		return;
	}
	r = relay_new(all, l, (struct socket){ .fd = fd }, tenant);
	server = address_connect_again(peer->io.in->fd);
	if (server < 0)
		fail_peer(r, strerror(errno));
	else
		r->negotiation = negotiation_start(&all->ports->negotiations, server, TLS_HOSTS, peer->end.name, on_negotiated, r);
}

/* A client's own server follows the rules by itself. */
void relays_update(struct relays *all)
{
	struct relay *r;

	LINKED_EACH(r, &all->list, link) {
		if (!r->server_name || r->server_name == r->tenant->name || !strcmp(r->server_name, choose_server(r)))
			continue;
		end_requests(r);
		timer_set(&r->timer, all->ports->loop, LAST_REPLIES_MS, false, relay_free, r);
		r->server_name = nullptr;
	}
}

void relays_close_at(struct relays *all, const struct listener *l)
{
	for (struct relay *r = LINKED_FIRST(&all->list, struct relay, link), *next; r; r = next) {
		next = LINKED_NEXT(r, link);
		if (r->slot.listener == l)
			relay_free(r);
	}
}

void relays_close(struct relays *all)
{
	for (struct relay *r = LINKED_FIRST(&all->list, struct relay, link), *next; r; r = next) {
		next = LINKED_NEXT(r, link);
		relay_free(r);
	}
	assert(!all->bytes);
}
