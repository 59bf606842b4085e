/* futex: emulates futexes.  Waiters are woken in the order in which they began to wait. */
#include "lib/simtime/linux.h"

#include <errno.h>
#include <linux/futex.h>
#include <stdio.h>
#include <time.h>
#include <unistd.h>

/* The bitset of a thread in FUTEX_LOCK_PI.  It matches no wake, so only an unlock wakes the thread. */
enum { LOCKS = 0 };

bool mapping_after(const struct thread *t, uint64_t at, struct mapping *m)
{
	FILE *maps = fopen(KERNEL_PATH("/proc/%d/maps", t->tid), "re");
	char line[sizeof(m->name) + 128];

	*m = (struct mapping){ 0 };
	if (!maps)
		return false;
	while (m->to <= at && fgets(line, sizeof(line), maps))
		sscanf(line, "%lx-%lx %4s %lx %x:%x %lu %4095[^\n]", &m->from, &m->to, m->may, &m->offset, &m->major,
		       &m->minor, &m->inode, m->name);
	fclose(maps);
	return m->to > at;
}

/* A word in shared memory is identified by its file and offset, which are the same in all processes. */
static struct futex_word shared_word(const struct thread *t, uint64_t at)
{
	struct mapping m;

	if (!mapping_after(t, at, &m) || at < m.from || m.may[3] != 's')
		return (struct futex_word){ (uint64_t)t->process->pid, at };
	return (struct futex_word){ ~((uint64_t)m.major << 52 ^ (uint64_t)m.minor << 40 ^ m.inode),
				    at - m.from + m.offset };
}

static struct futex_word word_of(const struct thread *t, uint64_t at)
{
	if (t->call.a[1] & FUTEX_PRIVATE_FLAG)
		return (struct futex_word){ (uint64_t)t->process->pid, at };
	return shared_word(t, at);
}

static struct thread *first_waiter(struct futex_word word, uint64_t bits)
{
	struct thread *first = NULL;

	for (struct thread *t = sim.threads; t; t = t->next) {
		const struct wait *w = wait_of(t);

		if (w->kind == WAIT_FUTEX && w->word.at == word.at && w->word.space == word.space &&
		    (bits == LOCKS ? w->set == LOCKS : (w->set & bits) != 0) && (!first || w->number < wait_of(first)->number))
			first = t;
	}
	return first;
}

static void let_go(struct thread *t)
{
	struct wait *w = wait_of(t);

	w->kind = WAIT_NONE;
	w->ready = w->signalled = false;
	call_answer(t, 0);
}

static long wake(struct futex_word word, uint64_t most, uint64_t bits)
{
	struct thread *t;
	long woken = 0;

	/* Linux wakes one waiter even if `most` is 0. */
	while ((!woken || woken < (int)most) && (t = first_waiter(word, bits))) {
		let_go(t);
		woken++;
	}
	return woken;
}

/* Emulates CLONE_CHILD_CLEARTID.  The kernel may have cleared the word already. */
void futex_clear(const struct thread *t)
{
	if (!t->clear_at || t->process->ended)
		return;
	tracee_put(t, t->clear_at, &(uint32_t){ 0 }, sizeof(uint32_t));
	wake((struct futex_word){ (uint64_t)t->process->pid, t->clear_at }, 1, UINT32_MAX);
}

/* --- Robust locks of an exiting thread --- */

enum { LOCKS_MAX = 2048 };              /* the kernel's limit for a robust list */
#define INHERITS UINT64_C(1)            /* marks the entry of a priority-inheritance lock */

/* If the thread owns the lock, marks the owner as dead and wakes a waiter. */
static void hand_over(const struct thread *t, uint64_t entry, uint64_t offset)
{
	const uint64_t at = (entry & ~INHERITS) + offset;
	const struct futex_word word = shared_word(t, at);
	struct thread *next = entry & INHERITS ? first_waiter(word, LOCKS) : NULL;
	uint32_t value;

	if (!tracee_get(t, at, &value, sizeof(value)) || (value & FUTEX_TID_MASK) != (uint32_t)t->id)
		return;
	value = (value & FUTEX_WAITERS) | FUTEX_OWNER_DIED | (next ? (uint32_t)next->id : 0);
	tracee_put(t, at, &value, sizeof(value));
	if (next)
		let_go(next);
	else if (value & FUTEX_WAITERS)
		wake(word, 1, UINT32_MAX);
}

/* The kernel cannot do this, because the locks hold virtual ids. */
void futex_abandon(const struct thread *t)
{
	struct { uint64_t next, offset, pending; } head;
	uint64_t at, next;
	size_t bytes;

	if (syscall(SYS_get_robust_list, t->tid, &at, &bytes) || !at || !tracee_get(t, at, &head, sizeof(head)))
		return;
	for (uint64_t entry = head.next, n = 0; (entry & ~INHERITS) != at && n < LOCKS_MAX; entry = next, n++) {
		if (!tracee_get(t, entry & ~INHERITS, &next, sizeof(next)))
			return;
		if (entry != head.pending)
			hand_over(t, entry, head.offset);
	}
	if (head.pending)
		hand_over(t, head.pending, head.offset);
}

/* --- Waits --- */

/* Only FUTEX_WAIT has a relative timeout. */
static void block(struct thread *t, uint32_t bits)
{
	const uint64_t *a = t->call.a, ns = clock_get_timeout(t, a[3]);
	const int command = (int)a[1] & FUTEX_CMD_MASK;
	const int clock = a[1] & FUTEX_CLOCK_REALTIME || command == FUTEX_LOCK_PI ? CLOCK_REALTIME : CLOCK_MONOTONIC;

	t->wait.word = word_of(t, a[0]);
	t->wait.set = bits;
	if (command == FUTEX_WAIT)
		wait_begin(t, WAIT_FUTEX, clock_after(ns));
	else
		wait_until(t, WAIT_FUTEX, clock, ns);
}

static void futex_wait(struct thread *t, uint32_t bits)
{
	const uint64_t *a = t->call.a;
	uint32_t value;

	if (clock_check(t, a[3], 1) || !tracee_get(t, a[0], &value, sizeof(value)))
		return;
	if (value != (uint32_t)a[2])
		call_answer(t, -EAGAIN);
	else
		block(t, bits);
}

static void requeue(struct thread *t, bool compares)
{
	const uint64_t *a = t->call.a;
	struct futex_word from = word_of(t, a[0]), to = word_of(t, a[4]);
	struct thread *moved;
	uint32_t value;
	long count;

	if ((int)a[2] < 0 || (int)a[3] < 0 ||
	    (compares && (!tracee_get(t, a[0], &value, sizeof(value)) || value != (uint32_t)a[5])))
		return;
	count = (int)a[2] ? wake(from, a[2], UINT32_MAX) : 0;
	for (int n = 0; n < (int)a[3] && a[0] != a[4] && (moved = first_waiter(from, UINT32_MAX)); n++, count++)
		wait_of(moved)->word = to;
	call_answer(t, count);
}

/* FUTEX_WAKE_OP: changes the second word, and also wakes its waiters if the old value passes the test in a[5]. */
static void wake_op(struct thread *t)
{
	const uint64_t *a = t->call.a;
	const uint32_t code = (uint32_t)a[5], operation = code >> 28 & 7, test = code >> 24 & 15;
	const int32_t argument = (int32_t)(code << 8) >> 20, limit = (int32_t)(code << 20) >> 20;
	const uint32_t with = code >> 31 ? UINT32_C(1) << (argument & 31) : (uint32_t)argument;
	int32_t old = 0;
	const bool mapped = tracee_get(t, a[4], &old, sizeof(old));
	/* These are in the order of FUTEX_OP_SET and of FUTEX_OP_CMP_EQ and their successors. */
	const uint32_t new[] = { with, (uint32_t)old + with, (uint32_t)old | with, (uint32_t)old & ~with,
				 (uint32_t)old ^ with };
	const bool passes[] = { old == limit, old != limit, old < limit, old <= limit, old > limit, old >= limit };
	long count;

	if (!mapped || operation > FUTEX_OP_XOR || test > FUTEX_OP_CMP_GE ||
	    !tracee_store(t, a[4], &new[operation], sizeof(*new)))
		return;
	count = wake(word_of(t, a[0]), a[2], UINT32_MAX);
	call_answer(t, count + (passes[test] ? wake(word_of(t, a[4]), a[3], UINT32_MAX) : 0));
}

/* --- Priority-inheritance locks: the word holds the owner's id --- */

static void lock(struct thread *t, bool tries)
{
	const uint64_t *a = t->call.a;
	uint32_t value = 0, owner, id = (uint32_t)t->id;

	if ((!tries && clock_check(t, a[3], 1)) || !tracee_get(t, a[0], &value, sizeof(value)))
		return;
	owner = value & FUTEX_TID_MASK;
	if (!owner) {
		value = id | (value & FUTEX_OWNER_DIED) | (first_waiter(word_of(t, a[0]), LOCKS) ? FUTEX_WAITERS : 0);
		call_reply(t, a[0], &value, sizeof(value), 0);
	} else if (owner == id || tries || tid_of((int)owner) == INT32_MAX) {
		call_answer(t, owner == id ? -EDEADLK : tid_of((int)owner) == INT32_MAX ? -ESRCH : -EAGAIN);
	} else {
		value |= FUTEX_WAITERS;
		tracee_put(t, a[0], &value, sizeof(value));
		block(t, LOCKS);
	}
}

static void unlock(struct thread *t)
{
	struct futex_word word = word_of(t, t->call.a[0]);
	struct thread *next = first_waiter(word, LOCKS);
	uint32_t value;

	if (!tracee_get(t, t->call.a[0], &value, sizeof(value)) || (value & FUTEX_TID_MASK) != (uint32_t)t->id)
		return;
	value = 0;
	if (next) {
		let_go(next);
		value = (uint32_t)next->id | (first_waiter(word, LOCKS) ? FUTEX_WAITERS : 0);
	}
	tracee_put(t, t->call.a[0], &value, sizeof(value));
	call_answer(t, 0);
}

/* Linux looks up the page of a shared word even if it does not read the word. */
static bool is_word(const struct thread *t, uint64_t at)
{
	uint32_t value;

	return !(at % sizeof(value)) && (t->call.a[1] & FUTEX_PRIVATE_FLAG || tracee_get(t, at, &value, sizeof(value)));
}

static void on_futex(struct thread *t)
{
	const uint64_t *a = t->call.a;
	const int command = (int)a[1] & FUTEX_CMD_MASK;
	const bool has_bits = command == FUTEX_WAIT_BITSET || command == FUTEX_WAKE_BITSET;
	const bool has_second = command == FUTEX_REQUEUE || command == FUTEX_CMP_REQUEUE || command == FUTEX_WAKE_OP;
	const bool has_clock = command == FUTEX_WAIT || command == FUTEX_WAIT_BITSET || command == FUTEX_LOCK_PI2 ||
		command == FUTEX_WAIT_REQUEUE_PI;
	const uint32_t bits = has_bits ? (uint32_t)a[5] : UINT32_MAX;

	if (!is_word(t, a[0]) || (has_second && !is_word(t, a[4])) || !bits ||
	    (a[1] & FUTEX_CLOCK_REALTIME && !has_clock))
		return;
	switch (command) {
	case FUTEX_WAIT: case FUTEX_WAIT_BITSET: futex_wait(t, bits); return;
	case FUTEX_WAKE: case FUTEX_WAKE_BITSET: call_answer(t, wake(word_of(t, a[0]), a[2], bits)); return;
	case FUTEX_REQUEUE: requeue(t, false); return;
	case FUTEX_CMP_REQUEUE: requeue(t, true); return;
	case FUTEX_WAKE_OP: wake_op(t); return;
	case FUTEX_LOCK_PI: case FUTEX_LOCK_PI2: lock(t, false); return;
	case FUTEX_TRYLOCK_PI: lock(t, true); return;
	case FUTEX_UNLOCK_PI: unlock(t); return;
	default: call_answer(t, -ENOSYS);
	}
}

const struct handler futex_calls[] = {
	{ SYS_futex, on_futex },
	{ 0, NULL },
};
