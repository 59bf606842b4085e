/* The part of libuv that a node uses, in virtual time. Work for other threads runs here, after a drawn delay. */
#include "lib/loop/thread_pool.h"
#include "tests/node/search/virtual/virtual.h"

#include <assert.h>
#include <uv.h>

enum { HANDLES_MAX = 32, WORKS_MAX = 16, SPIN_TURNS = 200 };

struct handle {
	void *owner;                    /* nullptr: the slot is free */
	bool active;
	uv_timer_cb on_timer;
	uv_idle_cb on_idle;
	uv_poll_cb on_poll;
	uv_signal_cb on_signal;
	uv_close_cb on_close;
	int number, events;             /* number: a descriptor or a signal */
	uint64_t due_ns, repeat_ns;
};

struct work {
	void *arg;
	void (*work)(void *);           /* nullptr once it has run */
	void (*done)(void *);
	uint64_t work_ns, done_ns;
};

static struct handle handles[HANDLES_MAX];
static struct work works[WORKS_MAX];
static size_t handle_count, work_count;
static bool stopped;

/* --- Handles --- */

static struct handle *find(const void *owner)
{
	size_t i = 0;

	while (i < handle_count && handles[i].owner != owner)
		i++;
	assert(i < HANDLES_MAX);
	handle_count += i == handle_count;
	return &handles[i];
}

static int add(void *owner, int number)
{
	*find(nullptr) = (struct handle){ .owner = owner, .number = number };
	return 0;
}

static struct handle *start(const void *owner)
{
	struct handle *h = find(owner);

	h->active = true;
	return h;
}

static int stop(const void *owner)
{
	find(owner)->active = false;
	return 0;
}

int uv_timer_init(uv_loop_t *loop, uv_timer_t *handle) { return (void)loop, add(handle, 0); }
int uv_idle_init(uv_loop_t *loop, uv_idle_t *handle) { return (void)loop, add(handle, 0); }
int uv_signal_init(uv_loop_t *loop, uv_signal_t *handle) { return (void)loop, add(handle, 0); }
int uv_poll_init(uv_loop_t *loop, uv_poll_t *handle, int fd) { return (void)loop, add(handle, fd); }
int uv_timer_stop(uv_timer_t *handle) { return stop(handle); }
int uv_idle_stop(uv_idle_t *handle) { return stop(handle); }
int uv_signal_stop(uv_signal_t *handle) { return stop(handle); }
int uv_poll_stop(uv_poll_t *handle) { return stop(handle); }
int uv_is_active(const uv_handle_t *handle) { return find(handle)->active; }

int uv_timer_start(uv_timer_t *handle, uv_timer_cb callback, uint64_t timeout_ms, uint64_t repeat_ms)
{
	struct handle *h = start(handle);

	h->on_timer = callback;
	h->due_ns = order.now_ns + timeout_ms * MS;
	h->repeat_ns = repeat_ms * MS;
	return 0;
}

int uv_idle_start(uv_idle_t *handle, uv_idle_cb callback)
{
	start(handle)->on_idle = callback;
	return 0;
}

int uv_signal_start(uv_signal_t *handle, uv_signal_cb callback, int number)
{
	start(handle)->on_signal = callback;
	find(handle)->number = number;
	return 0;
}

int uv_poll_start(uv_poll_t *handle, int events, uv_poll_cb callback)
{
	start(handle)->on_poll = callback;
	find(handle)->events = events;
	return 0;
}

void uv_close(uv_handle_t *handle, uv_close_cb callback)
{
	*find(handle) = (struct handle){ .owner = callback ? handle : nullptr, .active = callback, .on_close = callback };
}

/* The result only has to differ from nullptr. */
struct thread_pool *thread_pool_start(uv_loop_t *loop, size_t count) { return (void)loop, (void)count, (struct thread_pool *)works; }

void thread_pool_run(struct thread_pool *workers, void (*work)(void *), void (*done)(void *), void *arg)
{
	uint64_t takes_ns = link_draw_ns(order.disk_ns), rest_ns = 2 * (takes_ns - link_draw_ns(takes_ns));

	(void)workers;
	assert(work_count < WORKS_MAX);
	works[work_count++] = (struct work){
		arg, work, done, .work_ns = order.now_ns + takes_ns - rest_ns, .done_ns = order.now_ns + takes_ns,
	};
}

/* --- The loop --- */

/* Calls the handle's function if it is due. Otherwise lowers *wake_ns to the time when it will be. */
static bool run_handle(struct handle *h, uint64_t *wake_ns)
{
	struct handle was = *h;

	if (h->on_close) {
		*h = (struct handle){};
		was.on_close(was.owner);
	} else if (h->on_timer && h->due_ns <= order.now_ns) {
		h->active = h->repeat_ns;
		h->due_ns = order.now_ns + h->repeat_ns;
		h->on_timer(h->owner);
	} else if (h->on_idle) {
		h->on_idle(h->owner);
	} else if (h->on_poll && link_is_ready(h->number)) {
		h->on_poll(h->owner, 0, h->events);
	} else if (h->on_signal && h->number == order.signal) {
		order.signal = 0;
		h->on_signal(h->owner, h->number);
	} else {
		if (h->on_timer && h->due_ns < *wake_ns)
			*wake_ns = h->due_ns;
		return false;
	}
	return true;
}

static bool run_work(struct work *w, uint64_t *wake_ns)
{
	struct work was = *w;
	uint64_t due_ns = w->work ? w->work_ns : w->done_ns;

	if (due_ns < order.disk_stalled_ns)
		due_ns = order.disk_stalled_ns;
	if (due_ns > order.now_ns) {
		*wake_ns = due_ns < *wake_ns ? due_ns : *wake_ns;
		return false;
	}
	if (w->work) {
		w->work = nullptr;
		was.work(was.arg);
	} else {
		*w = works[--work_count];
		was.done(was.arg);
	}
	return true;
}

static bool run_due(uint64_t *wake_ns)
{
	bool ran = false;

	*wake_ns = program_run();
	for (size_t i = 0; i < handle_count; i++)
		ran |= handles[i].active && run_handle(&handles[i], wake_ns);
	for (size_t i = 0; i < work_count; i++)
		ran |= run_work(&works[i], wake_ns);
	return ran;
}

/* A loop that does not rest lets time pass after order.turns turns, and more of it the longer it stays busy. */
int uv_run(uv_loop_t *loop, uv_run_mode mode)
{
	static uint32_t turns;
	uint64_t wake_ns;

	(void)loop;
	do {
		bool spins = report.busy_ns >= 20 * MS;

		if (!run_due(&wake_ns)) {
			report.busy_ns = turns = 0;
			link_wait(wake_ns);
		} else if (++turns > (spins ? SPIN_TURNS : order.turns)) {
			uint64_t pause_ns = spins ? 20 * MS : MS / 50;

			turns = 0;
			report.busy_ns += pause_ns;
			link_wait(order.now_ns + pause_ns);
		}
	} while (mode == UV_RUN_DEFAULT && !stopped);
	stopped = false;
	return 0;
}

uv_loop_t *uv_default_loop(void)
{
	static uv_loop_t loop;

	return &loop;
}

void uv_stop(uv_loop_t *loop) { (void)loop, stopped = true; }
void uv_update_time(uv_loop_t *loop) { (void)loop; }
uint64_t uv_hrtime(void) { return order.now_ns + order.boot_ns; }
const char *uv_strerror(int code) { return strerror(-code); }
