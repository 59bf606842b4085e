/* handshaker: see handshaker.h */
#include "cmd/netfault/realtime/tls/handshaker.h"
#include "lib/base/err.h"
#include "lib/base/os/thread.h"

static struct handshaker_step *pop(struct linked_queue *queue)
{
	struct handshaker_step *step = LINKED_FIRST(queue, struct handshaker_step, link);

	if (step)
		linked_queue_remove(queue, &step->link);
	return step;
}

/* Call with the lock held.  Returns nullptr once the thread is to exit. */
static struct handshaker_step *await_step(struct handshaker *h)
{
	for (;;) {
		for (enum handshaker_urgency urgency = 0; urgency < HANDSHAKER_URGENCIES; urgency++)
			if (h->waiting[urgency].first)
				return pop(&h->waiting[urgency]);
		if (h->is_stopping)
			return nullptr;
		pthread_cond_wait(&h->has_work, &h->lock);
	}
}

static void *run_steps(void *handshaker)
{
	struct handshaker *h = handshaker;

	for (;;) {
		struct handshaker_step *step;
		bool is_stopping;

		pthread_mutex_lock(&h->lock);
		step = await_step(h);
		is_stopping = h->is_stopping;
		pthread_mutex_unlock(&h->lock);
		if (!step)
			return nullptr;
		step->result = is_stopping ? TLS_FAILED : tls_handshake(step->stream);
		pthread_mutex_lock(&h->lock);
		linked_queue_append(&h->done, &step->link);
		pthread_mutex_unlock(&h->lock);
		uv_async_send(&h->wake);
	}
}

void handshaker_start(struct handshaker *h, uv_loop_t *loop, uv_async_cb on_done, void *owner)
{
	int why;

	*h = (struct handshaker){ .lock = PTHREAD_MUTEX_INITIALIZER, .has_work = PTHREAD_COND_INITIALIZER };
	why = -uv_async_init(loop, &h->wake, on_done);
	h->wake.data = owner;
	if (!why)
		why = helper_thread_start(&h->thread, run_steps, h);
	if (why)
		die(EXIT_SYSTEM, "cannot start the thread for TLS handshakes: %s", strerror(why));
}

void handshaker_submit(struct handshaker *h, struct handshaker_step *step, enum handshaker_urgency urgency)
{
	pthread_mutex_lock(&h->lock);
	linked_queue_append(&h->waiting[urgency], &step->link);
	pthread_mutex_unlock(&h->lock);
	pthread_cond_signal(&h->has_work);
}

struct handshaker_step *handshaker_collect(struct handshaker *h)
{
	struct handshaker_step *step;

	pthread_mutex_lock(&h->lock);
	step = pop(&h->done);
	pthread_mutex_unlock(&h->lock);
	return step;
}

void handshaker_stop(struct handshaker *h)
{
	pthread_mutex_lock(&h->lock);
	h->is_stopping = true;
	pthread_mutex_unlock(&h->lock);
	pthread_cond_signal(&h->has_work);
	pthread_join(h->thread, nullptr);
}
