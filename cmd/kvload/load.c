/*
 * load: see load.h
 *
 * In real time: the time is read once a turn, and before the answers of one read are taken; requests that follow from
 * them leave in one write.
 */
#include "lib/base/clock.h"
#include "lib/base/err.h"
#include "cmd/kvload/inside.h"
#include "cmd/kvload/series.h"
#include "lib/base/write.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/random.h>
#include <time.h>

enum { ARRIVALS_NS = 20000, PLACE_PROCESSES = 1000000, PLACE_VALUES = 100000000 };

volatile sig_atomic_t load_stopped, load_cut_short;

/* --- The run, whatever its time --- */

static void set_dests(struct load *l)
{
	const struct load_options *o = l->options;

	l->dest = must_calloc(o->node_count ? o->node_count : 1, sizeof(*l->dest));
	for (; l->dests < o->node_count; l->dests++)
		operation_set_dest(&l->dest[l->dests], o->nodes[l->dests], strlen(o->nodes[l->dests]));
}

/* Two of different names draw differently, from one seed. */
static uint64_t seed(const struct load *l)
{
	uint64_t s = l->options->workload.seed ^ (uint64_t)l->options->place << 56;

	for (const char *p = l->name; *p; p++)
		s = splitmix_next(&(uint64_t){ s ^ (unsigned char)*p });
	return s;
}

/* No other load at the server has these names, and its answers, whatever the seed. */
static void name_clients(struct load *l)
{
	const struct load_options *o = l->options;
	uint32_t drawn;

	if (o->session_nonce)
		snprintf(l->id_suffix, sizeof(l->id_suffix), ".%jx", (uintmax_t)o->session_nonce);
	if (o->name)
		snprintf(l->name, sizeof(l->name), "%s", o->name);
	if (*l->name)
		l->prefix_len = (size_t)snprintf(l->prefix, sizeof(l->prefix), "%s.", l->name);
	else if (getrandom(&drawn, sizeof(drawn), 0) == sizeof(drawn))
		l->prefix_len = (size_t)snprintf(l->prefix, sizeof(l->prefix), "c%08x-", drawn);
	else
		die(EXIT_SYSTEM, "cannot get random bytes: %s", strerror(errno));
}

static void make_clients(struct load *l)
{
	const struct load_options *o = l->options;
	size_t micros = o->workload.txn_ops;

	l->client = must_calloc(o->clients + 1, sizeof(*l->client));
	l->micros = must_calloc((o->clients + 1) * micros, sizeof(*l->micros));
	l->thinking = must_calloc(o->clients, sizeof(struct client *));
	for (uint32_t i = 0; i <= o->clients; i++) {
		l->client[i].process = l->processes + i;
		l->client[i].witness = l->client[i].process + o->clients;
		l->client[i].op.client = client_number(l, &l->client[i]);
		l->client[i].op.micro = l->micros + i * micros;
		linked_queue_append(&l->list[CLIENT_IDLE], &l->client[i].link);
	}
	l->processes += (uint64_t)o->clients * (o->workload.weight[WORKLOAD_LOCK] ? 2 : 1);
	l->finder = &l->client[o->clients];
	client_move(l, l->finder, CLIENT_THINKING);
}

void load_open(struct load *l)
{
	struct workload_options w = l->options->workload;

	name_clients(l);
	w.seed = seed(l);
	w.first_value = (w.first_value ? w.first_value : 1) + (uint64_t)l->options->place * PLACE_VALUES;
	l->draws = ~w.seed;
	l->workload = workload_new(&w);
	if (workload_has_streams(&w))
		l->cursors = cursors_new(w.keys, l->options->clients, splitmix_next(&l->draws));
	if (l->options->strict && !l->options->exec && w.keys > FINAL_KEYS_MAX)
		l->used_keys = must_calloc(w.keys / 8 + 1, 1);
	l->processes = (uint64_t)l->options->place * PLACE_PROCESSES;
	make_clients(l);
	set_dests(l);
	finder_init(l);
	leftovers_init(&l->leftovers, l->options);
	l->find_ns = l->now + l->options->timeout_ns;
}

static void free_clients_and_dests(struct load *l)
{
	for (size_t i = 0; i < l->dests; i++)
		buf_release(&l->dest[i].text);
	free(l->dest);
	free(l->client);
	free(l->micros);
	free(l->thinking);
	memset(l->list, 0, sizeof(l->list));
	l->dests = l->thinkers = 0;
}

void load_assign_clients(struct load *l, char (*node)[WIRE_NAME_BYTES_MAX + 1], size_t nodes, uint32_t lanes)
{
	free_clients_and_dests(l);
	l->assigned = *l->options;
	l->assigned.clients = (uint32_t)nodes * lanes;
	l->assigned.think_ns = 0;
	l->assigned.node_count = nodes;
	for (size_t i = 0; i < nodes; i++)
		l->assigned.nodes[i] = node[i];
	l->options = &l->assigned;
	l->lanes = lanes;
	/* With other names, the new clients share no session, lease or late reply with the old ones. */
	l->prefix[l->prefix_len++] = 'f';
	make_clients(l);
	set_dests(l);
	for (size_t i = 0; i < nodes; i++)
		l->assigned.nodes[i] = l->dest[i].node;
	for (uint32_t i = 0; i < l->assigned.clients; i++)
		l->client[i].dest = i / lanes;
}

static void close_load(struct load *l)
{
	for (uint32_t i = 0; l->options->exec && i < l->options->clients; i++) {
		adapter_stop(&l->client[i], false);
		buf_release(&l->client[i].reply);
	}
	buf_release(&l->value);
	buf_release(&l->list_read);
	leftovers_release(&l->leftovers);
	cursors_free(l->cursors);
	workload_free(l->workload);
	free_clients_and_dests(l);
	free(l->used_keys);
	line_release(&l->in);
	buf_release(&l->out);
}

static void begin_run(struct load *l)
{
	const struct load_options *o = l->options;

	l->began = true;
	l->measure_ns = l->now + o->warmup_ns;
	l->end_ns = o->ops ? LOAD_NEVER : l->measure_ns + o->time_ns;
	if (o->rate)
		arrival_init(&l->arrival, l->now, o->rate, o->poisson, splitmix_next(&l->draws));
	series_begin(o->series, l->measure_ns);
	for (uint32_t i = 0; i < o->clients && o->think_ns; i++)
		client_think(l, &l->client[i], o->think_ns);
}

void load_step(struct load *l)
{
	if (load_cut_short && !l->over) {
		l->over = true;
		l->end_ns = earlier(l->end_ns, l->now);
	}
	finder_turn(l);
	if (!l->began && l->dests && !l->probes.holding)
		begin_run(l);
	else if (!l->dests && l->now > l->find_ns)
		l->trouble = "no node reports a leader";
	operation_turn(l);
	series_turn(l->options->series, l->now);
}

bool load_done(const struct load *l)
{
	if (load_stopped || l->trouble || (l->options->transcript && l->options->transcript->why))
		return true;
	if (!l->began)
		return l->over;
	return operation_over(l) && !l->holders && !l->list[CLIENT_ASKING].first &&
	       !l->list[CLIENT_RETRYING].first;
}

uint64_t load_due(const struct load *l)
{
	return earlier(operation_due(l), series_due(l->options->series));
}

/* --- Real time --- */

enum { FLUSH_MS = 100 };                /* how often a history goes out at the least */

static const char closed[] = "the server closed the connection";

void load_write(struct load *l)
{
	bool is_written;

	do
		is_written = write_buf_shared(l->options->out, l->out_sharing, &l->out);
	while (!is_written && l->options->lockstep && sharing_await(l->options->out, POLLOUT));
	if (!is_written && (errno != EAGAIN || l->options->lockstep))
		l->trouble = errno == EPIPE || errno == ECONNRESET ? closed : strerror(errno);
}

static void read_in(struct load *l)
{
	ssize_t got = line_read(&l->in, l->options->in);
	enum line_status status;
	char *line;
	size_t len;

	if (got < 0 && (errno == EAGAIN || errno == EINTR))
		return;
	if (got <= 0)
		l->trouble = !got || errno == ECONNRESET ? closed : strerror(errno);
	l->now = monotonic_ns();
	while ((status = line_next(&l->in, &line, &len)))
		if (status == LINE_WHOLE)
			operation_answer(l, line, len);
}

static void await(struct load *l, uint64_t due, const sigset_t *signals)
{
	uint64_t wait = due > l->now ? due - l->now : 0;
	struct timespec patience;
	struct pollfd fd[2] = {
		{ .fd = l->options->in, .events = POLLIN },
		{ .fd = l->out.len ? l->options->out : -1, .events = POLLOUT },
	};

	/* To wake up for each of many arrivals would cost more than to send them: some wait for the next. */
	if (l->options->rate && wait && wait < ARRIVALS_NS)
		wait = ARRIVALS_NS;
	/* What is written of a history goes out, even if nothing else happens. */
	wait = earlier(wait, (l->options->transcript ? FLUSH_MS : 1000) * LOAD_MS);
	patience = (struct timespec){ .tv_sec = (time_t)(wait / (1000 * LOAD_MS)), .tv_nsec = (long)(wait % (1000 * LOAD_MS)) };
	if (ppoll(fd, 2, &patience, signals) > 0 && fd[0].revents)
		read_in(l);
}

static void in_real_time(struct load *l, const sigset_t *signals)
{
	uint64_t flushed_ns;

	/* An arrival is to be late by no more than it takes to wake up. */
	if (l->options->rate)
		prctl(PR_SET_TIMERSLACK, 1UL);
	l->now = flushed_ns = monotonic_ns();
	load_open(l);
	for (;;) {
		load_step(l);
		load_write(l);
		if (load_done(l))
			break;
		if (l->options->exec)
			adapter_await(l, load_due(l), signals);
		else
			await(l, load_due(l), signals);
		l->now = monotonic_ns();
		/* For whoever looks on, and in case that we are killed. */
		if (l->options->transcript && l->now - flushed_ns >= FLUSH_MS * LOAD_MS) {
			transcript_flush(l->options->transcript);
			flushed_ns = l->now;
		}
	}
}

/* --- The whole --- */

void load_await(struct load *l, uint64_t due_ns, const sigset_t *signals)
{
	if (l->options->exec) {
		adapter_await(l, due_ns, signals);
	} else if (l->options->lockstep) {
		lockstep_await(l, due_ns, signals);
	} else {
		if (l->options->transcript)
			transcript_flush(l->options->transcript);
		load_write(l);
		await(l, due_ns, signals);
		l->now = monotonic_ns();
	}
}

static uint64_t still_queued(const struct load *l)
{
	const struct load_options *o = l->options;
	uint64_t left, until = l->now < l->end_ns ? l->now : l->end_ns;

	if (!l->began || !o->rate)
		return 0;
	left = arrival_count(&l->arrival, until);
	return o->ops && left > o->ops - l->begun ? o->ops - l->begun : left;
}

const char *load_run(const struct load_options *options, struct load_result *result)
{
	struct load l = { .options = options, .result = result };
	sigset_t wanted, before;
	uint64_t load_end_ns;

	*result = (struct load_result){ .ops = 0 };
	line_init(&l.in, WIRE_LINE_BYTES_MAX);
	if (!l.options->lockstep) {
		l.in.sharing = sharing_of(l.options->in);
		l.out_sharing = sharing_of(l.options->out);
	}
	/* A signal comes while we wait, and at no other time: so none is overlooked. */
	sigemptyset(&wanted);
	sigaddset(&wanted, SIGINT);
	sigaddset(&wanted, SIGTERM);
	if (options->strict)
		sigaddset(&wanted, SIGUSR1);
	sigprocmask(SIG_BLOCK, &wanted, &before);
	if (options->lockstep)
		load_in_lockstep(&l, &before);
	else
		in_real_time(&l, &before);
	result->queued = still_queued(&l);
	load_end_ns = l.now;
	if ((options->exec || options->strict) && !l.trouble && !(options->transcript && options->transcript->why))
		l.trouble = ending_run(&l, &before);
	sigprocmask(SIG_SETMASK, &before, NULL);
	operation_abandon(&l);
	series_end(options->series, options->strict ? load_end_ns : l.now);
	for (int i = 0; i < WORKLOAD_KINDS; i++)
		histogram_merge(&result->all_ns, &result->latency_ns[i]);
	result->leftovers = l.leftovers.found;
	close_load(&l);
	return l.trouble;
}
