/* stdio_client: see stdio_client.h */
#include "cmd/netfault/realtime/ends/stdio_client.h"
#include "lib/base/os/own.h"
#include "cmd/netfault/realtime/port/backpressure.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <unistd.h>

/* A read from the terminal would stop a server that the shell has started with `&`. */
static bool is_in_background(const struct client *c)
{
	pid_t foreground;

	if (!c->all->listeners->count)
		return false;
	foreground = tcgetpgrp(c->port.io.in->fd);
	return foreground >= 0 && foreground != getpgrp();
}

static bool before_read(struct port *p)
{
	if (!backpressure_may_read(p))
		return false;
	if (!is_in_background(client_of(p)))
		return true;
	client_drain(client_of(p));
	return false;
}

static void on_input_ended(struct port *p, int why)
{
	if (why) {
		warn("cannot read 'stdin': %s", strerror(why));
		p->all->run->status = EXIT_SYSTEM;
	}
	client_drain(client_of(p));
}

static void report_write_error(const struct clients *all, int why)
{
	if (why != EPIPE) {
		warn("cannot write 'stdout': %s", strerror(why));
		all->run->status = EXIT_SYSTEM;
	} else if (!all->listeners->count) {
		all->run->signal = SIGPIPE;
	}
}

static void on_turn_ended(struct port *p)
{
	const struct client *c = client_of(p);

	if (p->broken && !c->gone)
		report_write_error(c->all, p->broken);
	client_end_turn(p);
}

static const struct port_kind stdio_kind = {
	.end = CLIENT_END_OPS, .before_read = before_read, .input_ended = on_input_ended, .turn_ended = on_turn_ended,
};

/* The client then has the only copies, so the other side sees when it closes them. */
static void release_originals(void)
{
	int null = open("/dev/null", O_RDWR | O_CLOEXEC);

	if (null < 0)
		return;
	dup2(null, STDIN_FILENO);
	dup2(null, STDOUT_FILENO);
	close(null);
}

static void open_port(struct port *p)
{
	int in, out, original_in, original_out;

	must_own_stdio(&in, &out);
	original_in = own_mask(in);
	original_out = own_mask(out);
	port_open(p, (struct socket){ .fd = in }, out);
	own_unmask(in, original_in);
	own_unmask(out, original_out);
	p->io.in_sharing = sharing_of(in);
	p->io.out_sharing = sharing_of(out);
}

void stdio_client_open(struct clients *all)
{
	const struct net_options *o = all->run->options;
	const bool has_nodes = all->children->count || all->peers->count || o->topology.is_hub;
	struct client *c;

	if (o->cluster.workload || (!has_nodes && o->topology.proxies))
		return;
	c = client_new(all, &stdio_kind, must_strdup("stdin"));
	open_port(&c->port);
	all->ports->stdio = &c->port;
	if (isatty(STDIN_FILENO) && !is_in_background(c))
		warn("reading %slines from the terminal; ^D ends", has_nodes ? "JSON " : "");
	if (!has_nodes)
		all->cluster->router.filter.end = &c->port.end;
	release_originals();
}
