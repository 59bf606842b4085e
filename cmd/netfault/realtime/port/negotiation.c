/* negotiation: see negotiation.h */
#include "cmd/netfault/realtime/port/negotiation.h"
#include "lib/base/os/allocator.h"

#include <assert.h>

enum { TIMEOUT_MS = 10000, BURST = 32 };

struct negotiation {
	struct negotiations *all;
	struct handshaker_step step;
	enum handshaker_urgency urgency;
	struct watch *watch;
	struct timer *timeout;          /* set exactly while it waits for the socket */
	uint64_t waited_ms, since_ms;   /* before the current wait; the start of that */
	negotiation_done *done;         /* nullptr: canceled */
	void *owner;
};

static void negotiation_free(struct negotiation *n)
{
	struct negotiations *all = n->all;

	timer_free(&n->timeout);
	tls_stream_free(n->step.stream);
	watch_free(&n->watch);
	free(n);
	/* A handshake needs several times the memory of a connection. */
	if (!--all->count && all->peak > BURST) {
		allocator_trim();
		all->peak = 0;
	}
}

static void fail(struct negotiation *n, const char *error)
{
	n->done(n->owner, (struct socket){ .fd = -1 }, error);
	negotiation_free(n);
}

static void succeed(struct negotiation *n)
{
	n->done(n->owner, (struct socket){ watch_release(&n->watch), n->step.stream }, nullptr);
	n->step.stream = nullptr;
	negotiation_free(n);
}

uint64_t negotiation_waited_ms(const struct negotiation *n)
{
	return n->waited_ms + (n->timeout ? uv_now(n->all->loop) - n->since_ms : 0);
}

static void on_timeout(void *negotiation)
{
	fail(negotiation, "the handshake has stalled for 10 s");
}

static void await_socket(struct negotiation *n, int event)
{
	watch_for(n->watch, event);
	timer_set(&n->timeout, n->all->loop, TIMEOUT_MS - earlier(n->waited_ms, TIMEOUT_MS), false, on_timeout, n);
	n->since_ms = uv_now(n->all->loop);
}

static void on_socket_ready(void *negotiation)
{
	struct negotiation *n = negotiation;

	n->waited_ms = negotiation_waited_ms(n);
	timer_free(&n->timeout);
	watch_for(n->watch, 0);
	handshaker_submit(&n->all->handshaker, &n->step, n->urgency);
	if (n->urgency == HANDSHAKER_NEW)
		n->urgency = HANDSHAKER_STARTED;
}

static void collect_steps(struct negotiations *all)
{
	for (const struct handshaker_step *step; (step = handshaker_collect(&all->handshaker));) {
		struct negotiation *n = step->owner;

		assert(!n->timeout);
		if (!n->done)
			negotiation_free(n);
		else if (step->result == TLS_WANTS_READ)
			await_socket(n, UV_READABLE);
		else if (step->result == TLS_WANTS_WRITE)
			await_socket(n, UV_WRITABLE);
		else if (step->result == TLS_DONE && tls_confirm(step->stream, all->credentials))
			succeed(n);
		else
			fail(n, tls_error(step->stream));
	}
}

static void on_steps_done(uv_async_t *handle)
{
	collect_steps(handle->data);
}

struct negotiation *negotiation_start(struct negotiations *all, int fd, enum tls_authority authority, const char *server,
				      negotiation_done *done, void *owner)
{
	struct negotiation *n = must_malloc(sizeof(*n));

	*n = (struct negotiation){
		.all = all, .step = { .stream = tls_stream_new(all->credentials, authority, fd, server), .owner = n },
		.urgency = authority == TLS_HOSTS ? HANDSHAKER_PEER : HANDSHAKER_NEW, .done = done, .owner = owner,
	};
	n->watch = watch_new(all->loop, fd, on_socket_ready, n);
	all->peak = later(all->peak, ++all->count);
	address_tune_remote(fd, authority == TLS_HOSTS);
	await_socket(n, server ? UV_WRITABLE : UV_READABLE);
	return n;
}

void negotiation_cancel(struct negotiation **n)
{
	if (*n && (*n)->timeout)
		negotiation_free(*n);
	else if (*n)
		(*n)->done = nullptr;
	*n = nullptr;
}

const char *negotiation_obstacle(const struct address *address, const struct net_options *o)
{
	if (!address->is_tls)
		return nullptr;
	if (tls_unavailable())
		return tls_unavailable();
	return o->real_time.tls.path[NET_TLS_CERTIFICATE] ? nullptr : "TLS needs netfault's option --certificate FILE";
}

static struct tls_credentials *must_load(const struct net_tls *o)
{
	struct buf why = {};
	struct tls_credentials *credentials = tls_credentials_load(o, TLS_ALL_FILES, nullptr, &why);

	if (!credentials)
		die(tls_unavailable() && o->name ? EXIT_SYSTEM : EXIT_USAGE, "%.*s", (int)why.len, why.at);
	return credentials;
}

enum exit_status negotiations_check(const struct net_tls *o)
{
	struct tls_credentials *credentials = must_load(o);
	const struct flaws *flaws = &tls_summary(credentials)->flaws;
	const bool has_failed = o->name && flaws_first(flaws, FLAW_PEERS, nullptr);
	struct buf logged = {};

	flaws_log(flaws, &logged);
	buf_release(&logged);
	tls_credentials_release(credentials);
	return has_failed ? EXIT_NO : EXIT_DONE;
}

void negotiations_open(struct negotiations *all, uv_loop_t *loop, const struct net_tls *o)
{
	*all = (struct negotiations){ .loop = loop };
	if (!o->path[NET_TLS_CERTIFICATE])
		return;
	all->credentials = must_load(o);
	handshaker_start(&all->handshaker, loop, on_steps_done, all);
}

void negotiations_close(struct negotiations *all)
{
	if (!all->credentials)
		return;
	handshaker_stop(&all->handshaker);
	collect_steps(all);
	assert(!all->count);
	tls_credentials_release(all->credentials);
}
