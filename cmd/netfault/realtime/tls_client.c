/* tls_client: see tls_client.h */
#include "cmd/netfault/realtime/tls_client.h"
#include "lib/base/err.h"
#include "lib/base/os/address.h"
#include "lib/base/os/log_queue.h"
#include "lib/base/write.h"
#include "cmd/netfault/realtime/tls/tls.h"

#include <errno.h>
#include <netdb.h>
#include <poll.h>
#include <signal.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

enum { BLOCK_BYTES = 64 << 10, CONNECT_MS = 1000, HANDSHAKE_STEP_MS = 10000 };

struct connection {
	const struct net_peer *host;
	struct tls_stream *stream;
	int local, remote;
	struct buf up, down;            /* read but not yet written; `up` leads to the host */
	enum { INPUT_OPEN, INPUT_ENDED, INPUT_CLOSED } input;   /* closed: nothing more is sent */
};

/* The local client must be able to fail over while the message waits for a stalled stderr. */
[[noreturn]] static void exit_connection(const struct connection *c)
{
	close(c->local);
	die_silently(EXIT_SYSTEM);
}

/* faultline-host recognizes this message, and prints it only to a terminal. */
[[noreturn]] static void die_unreachable(const struct connection *c, const char *why)
{
	warn("cannot reach '%s' at '%s': %s", c->host->name, c->host->address, why);
	exit_connection(c);
}

[[noreturn]] static void die_of_stream(const struct connection *c, const char *lost)
{
	if (!tls_error(c->stream))
		die_unreachable(c, lost);
	warn("TLS with '%s' at '%s' has failed: %s", c->host->name, c->host->address, tls_error(c->stream));
	exit_connection(c);
}

static bool await(int fd, short event, int timeout_ms)
{
	return poll(&(struct pollfd){ .fd = fd, .events = event }, 1, timeout_ms) > 0;
}

/* --- Connecting --- */

/* Returns 0 or an errno value. */
static int try_address(struct connection *c, const struct address *address, const struct addrinfo *at)
{
	int error;

	c->remote = address_connect_begin(address, at);
	if (c->remote < 0)
		return errno;
	error = await(c->remote, POLLOUT, CONNECT_MS) ? address_error(c->remote) : ETIMEDOUT;
	if (error)
		close(c->remote);
	return error;
}

/* IPv4 comes first, because a host listens at one address, and its name may also have an IPv6 address that drops packets. */
static void connect_tcp(struct connection *c, const struct address *address)
{
	struct addrinfo *all;
	int error = getaddrinfo(address->host, address->port, &(struct addrinfo){ .ai_socktype = SOCK_STREAM }, &all);

	if (error)
		die_unreachable(c, gai_strerror(error));
	error = EAFNOSUPPORT;
	for (const int *family = (const int[]){ AF_INET, AF_INET6, 0 }; error && *family; family++)
		for (const struct addrinfo *at = all; error && at; at = at->ai_next)
			if (at->ai_family == *family)
				error = try_address(c, address, at);
	freeaddrinfo(all);
	if (error)
		die_unreachable(c, strerror(error));
	address_tune_remote(c->remote, false);
}

static void shake_hands(struct connection *c, struct tls_credentials *credentials)
{
	enum tls_progress progress;

	c->stream = tls_stream_new(credentials, TLS_HOSTS, c->remote, c->host->name);
	while ((progress = tls_handshake(c->stream)) == TLS_WANTS_READ || progress == TLS_WANTS_WRITE)
		if (!await(c->remote, progress == TLS_WANTS_READ ? POLLIN : POLLOUT, HANDSHAKE_STEP_MS))
			die_unreachable(c, strerror(ETIMEDOUT));
	if (progress == TLS_FAILED || !tls_confirm(c->stream, credentials))
		die_of_stream(c, "it has closed the connection");
}

/* --- Copying --- */

static void read_input(struct connection *c)
{
	const ssize_t got = read(c->local, buf_room(&c->up, BLOCK_BYTES), BLOCK_BYTES);

	if (got > 0)
		c->up.len += (size_t)got;
	else if (!got || errno != EAGAIN)
		c->input = INPUT_ENDED;
}

/* After a failure, the host's output is still read, because it may end in an alert with the reason. */
static void send_input(struct connection *c)
{
	if (!c->up.len) {
		tls_shutdown(c->stream);
		c->input = INPUT_CLOSED;
		return;
	}
	buf_drop(&c->up, tls_write(c->stream, c->up.at, c->up.len));
	if (c->up.len && errno != EAGAIN) {
		c->up.len = 0;
		c->input = INPUT_CLOSED;
	}
}

/* Returns false at the end of the connection. */
static bool receive_output(struct connection *c)
{
	const ssize_t got = tls_read(c->stream, buf_room(&c->down, BLOCK_BYTES + TLS_READ_SLACK), BLOCK_BYTES);

	if (got > 0)
		c->down.len += (size_t)got;
	else if (got < 0 && errno != EAGAIN)
		die_of_stream(c, strerror(errno));
	return got != 0;
}

/* Each direction waits for one descriptor: its destination while it holds bytes, and otherwise its source. */
static bool copy_once(struct connection *c)
{
	const bool sends = c->up.len || c->input == INPUT_ENDED;
	struct pollfd ready[] = {
		{ sends ? c->remote : c->local, sends ? POLLOUT : POLLIN, 0 },
		{ c->down.len ? c->local : c->remote, c->down.len ? POLLOUT : POLLIN, 0 },
	};

	if (c->input == INPUT_CLOSED)
		ready[0] = (struct pollfd){ .fd = c->local };     /* only for its hangup */
	if (poll(ready, 2, -1) < 0)
		return errno == EINTR;
	if (ready[0].revents && c->input == INPUT_CLOSED)
		return false;
	if (ready[0].revents && !sends)
		read_input(c);
	if (ready[0].revents && (sends || c->up.len))
		send_input(c);
	if (!ready[1].revents)
		return true;
	return (c->down.len || receive_output(c)) && (write_buf(c->local, &c->down) || errno == EAGAIN);
}

/* --- Listening --- */

/* Static for the signal handler. */
static struct {
	const struct net_options *options;
	struct address local, remote;
	int listener;
	struct stat socket_file;
	struct tls_credentials *credentials;
	uint64_t stamp;                 /* of the files, before they were last read */
	volatile sig_atomic_t may_have_log, stop_signal;
} client;

/* The path may have been replaced meanwhile, as by another `connect` with the same directory. */
static void remove_own_socket(void)
{
	struct stat now;

	if (!lstat(client.local.path, &now) && now.st_dev == client.socket_file.st_dev && now.st_ino == client.socket_file.st_ino)
		unlink(client.local.path);
}

/* A signal handler cannot write the log's queue, so await_connection then exits instead. */
static void on_stop(int number)
{
	remove_own_socket();
	if (!client.may_have_log || client.stop_signal)
		_exit(128 + number);
	client.stop_signal = number;
}

/* It only interrupts the wait.  With SIG_IGN, the listener's processor time would omit that of its connections. */
static void on_child_exit(int number)
{
	(void)number;
}

static void handle_stops(void (*handler)(int))
{
	signal(SIGTERM, handler);
	signal(SIGINT, handler);
	signal(SIGHUP, handler);
}

/* Returns false and appends to `why` if the files have changed, and are unusable. */
static bool update_credentials(struct buf *why)
{
	const struct net_tls *o = &client.options->real_time.tls;
	const uint64_t stamp = tls_files_stamp(o, TLS_ALL_FILES);
	struct tls_credentials *loaded;
	struct buf logged = {};

	if (stamp == client.stamp)
		return true;
	client.stamp = stamp;
	loaded = tls_credentials_load_client(o, client.credentials, why);
	if (!loaded)
		return false;
	/* The check before the start has logged the first flaws. */
	if (client.credentials)
		flaws_log(&tls_summary(loaded)->flaws, &logged);
	buf_release(&logged);
	tls_credentials_release(client.credentials);
	client.credentials = loaded;
	return true;
}

static void start_connection(int local)
{
	struct connection c = { .host = client.options->topology.peer, .local = local };
	const pid_t child = fork();

	if (child < 0)
		warn("cannot start a process for a connection to '%s': %s", c.host->name, strerror(errno));
	if (child)
		return;
	handle_stops(SIG_DFL);
	close(client.listener);
	log_queue_open();
	connect_tcp(&c, &client.remote);
	shake_hands(&c, client.credentials);
	while (copy_once(&c))
		continue;
	_exit(EXIT_DONE);
}

static void open_listener(const struct net_options *o)
{
	const char *why;

	if (o->real_time.listens != 1 || o->topology.peers != 1 ||
	    address_parse_tls(&client.remote, o->topology.peer->address, &why) || !client.remote.is_tls)
		die_usage("a client needs one --listen unix:PATH and one --peer NAME=tls:HOST:PORT");
	if (address_parse(&client.local, o->real_time.listen->address, &why))
		die_usage("--listen '%s': %s", o->real_time.listen->address, why);
	if (!client.local.is_unix)
		die_usage("--listen '%s': a client listens only at a Unix socket", client.local.text);
	client.listener = address_listen(&client.local, &why);
	if (client.listener < 0)
		die(EXIT_SYSTEM, "cannot listen at '%s': %s", client.local.text, strerror(errno));
	(void)lstat(client.local.path, &client.socket_file);
}

/* Returns the connection, or -1. */
static int await_connection(void)
{
	const int log_ms = log_queue_flush();

	client.may_have_log = log_ms >= 0;
	if (client.stop_signal) {
		log_queue_close();
		_exit(128 + client.stop_signal);
	}
	return await(client.listener, POLLIN, log_ms) ? accept4(client.listener, nullptr, nullptr, SOCK_NONBLOCK) : -1;
}

/* The socket exists before the slow first load, because `connect` waits for it. */
void tls_client_run(const struct net_options *o)
{
	struct buf why = {};

	client.options = o;
	log_queue_open();
	open_listener(o);
	handle_stops(on_stop);
	signal(SIGPIPE, SIG_IGN);
	signal(SIGCHLD, on_child_exit);
	if (!update_credentials(&why)) {
		remove_own_socket();
		die(tls_unavailable() ? EXIT_SYSTEM : EXIT_USAGE, "%.*s", (int)why.len, why.at);
	}
	for (;;) {
		const int local = await_connection();

		while (waitpid(-1, nullptr, WNOHANG) > 0)
			continue;
		if (local < 0)
			continue;
		why.len = 0;
		if (!update_credentials(&why))
			warn("a changed TLS file is not used: %.*s", (int)why.len, why.at);
		start_connection(local);
		close(local);
	}
}
