/* futex: emulates futexes.  Waiters are woken in the order in which they began to wait. */
#include "cmd/simtime/process/handlers.h"
#include "cmd/simtime/process/process.h"
#include "cmd/simtime/time/time.h"

#include <errno.h>
#include <linux/futex.h>
#include <time.h>
#include <unistd.h>

/* The bitset of a thread in FUTEX_LOCK_PI.  It matches no wake, so only an unlock wakes the thread. */
enum { PI_BITSET = 0 };

/* A word in shared memory is identified by its file and offset, which are the same in all processes. */
static struct futex_key shared_key(const struct thread *t, uint64_t at)
{
	struct mapping m;

	if (!mapping_after(t->tid, at, &m) || at < m.from || m.permissions[3] != 's')
		return (struct futex_key){ (uint64_t)t->process->pid, at };
	return (struct futex_key){ ~((uint64_t)m.major << 52 ^ (uint64_t)m.minor << 40 ^ m.inode),
				    at - m.from + m.offset };
}

static struct futex_key key_of(const struct thread *t, uint64_t at)
{
	if (t->call.args[1] & FUTEX_PRIVATE_FLAG)
		return (struct futex_key){ (uint64_t)t->process->pid, at };
	return shared_key(t, at);
}

static bool waits_on(const struct wait *w, struct futex_key key, uint64_t bits)
{
	if (w->kind != WAIT_FUTEX || w->futex.at != key.at || w->futex.space != key.space)
		return false;
	if (bits == PI_BITSET)
		return w->futex_bitset == PI_BITSET;
	return (w->futex_bitset & bits) != 0;
}

static struct thread *first_waiter(struct futex_key key, uint64_t bits)
{
	struct thread *first = nullptr;

	for (struct thread *t = tasks.threads; t; t = t->next) {
		const struct wait *w = wait_of(t);

		if (waits_on(w, key, bits) && (!first || w->number < wait_of(first)->number))
			first = t;
	}
	return first;
}

static void wake_thread(struct thread *t)
{
	struct wait *w = wait_of(t);

	w->kind = WAIT_NONE;
	w->ready = w->signalled = false;
	call_return(t, 0);
}

static long wake(struct futex_key word, uint64_t most, uint64_t bits)
{
	struct thread *t;
	long woken = 0;

	/* Linux wakes one waiter even if `most` is 0. */
	while ((!woken || woken < (int)most) && (t = first_waiter(word, bits))) {
		wake_thread(t);
		woken++;
	}
	return woken;
}

/* Emulates CLONE_CHILD_CLEARTID.  The kernel may have cleared the word already. */
void futex_clear_child_tid(const struct thread *t)
{
	if (!t->clear_child_tid || t->process->exited)
		return;
	tracee_poke(t, t->clear_child_tid, &(uint32_t){ 0 }, sizeof(uint32_t));
	wake((struct futex_key){ (uint64_t)t->process->pid, t->clear_child_tid }, 1, UINT32_MAX);
}

/* --- Robust locks of an exiting thread --- */

enum { LOCKS_MAX = 2048 };              /* the kernel's limit for a robust list */
#define INHERITS UINT64_C(1)            /* marks the entry of a priority-inheritance lock */

/* If the thread owns the lock, marks the owner as dead and wakes a waiter. */
static void hand_over(const struct thread *t, uint64_t entry, uint64_t offset)
{
	const uint64_t at = (entry & ~INHERITS) + offset;
	const struct futex_key word = shared_key(t, at);
	struct thread *next = nullptr;
	uint32_t value;

	if (!tracee_read(t, at, &value, sizeof(value)) || (value & FUTEX_TID_MASK) != (uint32_t)t->id)
		return;
	value = (value & FUTEX_WAITERS) | FUTEX_OWNER_DIED;
	if (entry & INHERITS)
		next = first_waiter(word, PI_BITSET);
	if (next)
		value |= (uint32_t)next->id;
	tracee_poke(t, at, &value, sizeof(value));
	if (next)
		wake_thread(next);
	else if (value & FUTEX_WAITERS)
		wake(word, 1, UINT32_MAX);
}

/* The kernel cannot do this, because the locks hold virtual ids. */
void futex_exit_robust_list(const struct thread *t)
{
	struct { uint64_t next, offset, pending; } head;
	uint64_t at, next;
	size_t bytes;

	if (syscall(SYS_get_robust_list, t->tid, &at, &bytes) || !at || !tracee_read(t, at, &head, sizeof(head)))
		return;
	for (uint64_t entry = head.next, n = 0; (entry & ~INHERITS) != at && n < LOCKS_MAX; entry = next, n++) {
		if (!tracee_read(t, entry & ~INHERITS, &next, sizeof(next)))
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
	const uint64_t *args = t->call.args, ns = timespec_read(t, args[3]);
	const int command = (int)args[1] & FUTEX_CMD_MASK;

	t->wait.futex = key_of(t, args[0]);
	t->wait.futex_bitset = bits;
	if (command == FUTEX_WAIT)
		wait_begin(t, WAIT_FUTEX, deadline_after(ns));
	else if (args[1] & FUTEX_CLOCK_REALTIME || command == FUTEX_LOCK_PI)
		wait_until_clock(t, WAIT_FUTEX, CLOCK_REALTIME, ns);
	else
		wait_until_clock(t, WAIT_FUTEX, CLOCK_MONOTONIC, ns);
}

static void futex_wait(struct thread *t, uint32_t bits)
{
	const uint64_t *args = t->call.args;
	uint32_t value;

	if (timespec_check(t, args[3]) || !tracee_read(t, args[0], &value, sizeof(value)))
		return;
	if (value != (uint32_t)args[2])
		call_return(t, -EAGAIN);
	else
		block(t, bits);
}

static void requeue(struct thread *t, bool compares)
{
	const uint64_t *args = t->call.args;
	struct futex_key from = key_of(t, args[0]), to = key_of(t, args[4]);
	uint32_t value;
	long count = 0;

	if ((int)args[2] < 0 || (int)args[3] < 0 ||
	    (compares && (!tracee_read(t, args[0], &value, sizeof(value)) || value != (uint32_t)args[5])))
		return;
	if ((int)args[2])
		count = wake(from, args[2], UINT32_MAX);
	for (int n = 0; n < (int)args[3] && args[0] != args[4]; n++) {
		struct thread *moved = first_waiter(from, UINT32_MAX);

		if (!moved)
			break;
		wait_of(moved)->futex = to;
		count++;
	}
	call_return(t, count);
}

/* FUTEX_WAKE_OP: changes the second word, and also wakes its waiters if the old value passes the test in args[5]. */
static void wake_op(struct thread *t)
{
	const uint64_t *args = t->call.args;
	const uint32_t code = (uint32_t)args[5], operation = code >> 28 & 7, test = code >> 24 & 15;
	const int32_t argument = (int32_t)(code << 8) >> 20, limit = (int32_t)(code << 20) >> 20;
	const uint32_t with = code >> 31 ? UINT32_C(1) << (argument & 31) : (uint32_t)argument;
	int32_t old = 0;
	const bool mapped = tracee_read(t, args[4], &old, sizeof(old));
	/* These are in the order of FUTEX_OP_SET and of FUTEX_OP_CMP_EQ and their successors. */
	const uint32_t new[] = { with, (uint32_t)old + with, (uint32_t)old | with, (uint32_t)old & ~with,
				 (uint32_t)old ^ with };
	const bool passes[] = { old == limit, old != limit, old < limit, old <= limit, old > limit, old >= limit };
	long count;

	if (!mapped || operation > FUTEX_OP_XOR || test > FUTEX_OP_CMP_GE ||
	    !tracee_write(t, args[4], &new[operation], sizeof(*new)))
		return;
	count = wake(key_of(t, args[0]), args[2], UINT32_MAX);
	if (passes[test])
		count += wake(key_of(t, args[4]), args[3], UINT32_MAX);
	call_return(t, count);
}

/* --- Priority-inheritance locks: the word holds the owner's id --- */

static uint32_t waiters_bit(struct futex_key key)
{
	return first_waiter(key, PI_BITSET) ? FUTEX_WAITERS : 0;
}

static void lock(struct thread *t, bool tries)
{
	const uint64_t *args = t->call.args;
	uint32_t value = 0, owner, id = (uint32_t)t->id;

	if ((!tries && timespec_check(t, args[3])) || !tracee_read(t, args[0], &value, sizeof(value)))
		return;
	owner = value & FUTEX_TID_MASK;
	if (!owner) {
		value = id | (value & FUTEX_OWNER_DIED) | waiters_bit(key_of(t, args[0]));
		call_copy_out(t, args[0], &value, sizeof(value), 0);
	} else if (owner == id) {
		call_return(t, -EDEADLK);
	} else if (tid_of((int)owner) == NO_SUCH_TID) {
		call_return(t, -ESRCH);
	} else if (tries) {
		call_return(t, -EAGAIN);
	} else {
		value |= FUTEX_WAITERS;
		tracee_poke(t, args[0], &value, sizeof(value));
		block(t, PI_BITSET);
	}
}

static void unlock(struct thread *t)
{
	struct futex_key word = key_of(t, t->call.args[0]);
	struct thread *next = first_waiter(word, PI_BITSET);
	uint32_t value;

	if (!tracee_read(t, t->call.args[0], &value, sizeof(value)) || (value & FUTEX_TID_MASK) != (uint32_t)t->id)
		return;
	value = 0;
	if (next) {
		wake_thread(next);
		value = (uint32_t)next->id | waiters_bit(word);
	}
	tracee_poke(t, t->call.args[0], &value, sizeof(value));
	call_return(t, 0);
}

/* Linux looks up the page of a shared word even if it does not read the word. */
static bool is_word(const struct thread *t, uint64_t at)
{
	uint32_t value;

	return !(at % sizeof(value)) && (t->call.args[1] & FUTEX_PRIVATE_FLAG || tracee_read(t, at, &value, sizeof(value)));
}

void sys_futex(struct thread *t)
{
	const uint64_t *args = t->call.args;
	const int command = (int)args[1] & FUTEX_CMD_MASK;
	const bool has_bits = command == FUTEX_WAIT_BITSET || command == FUTEX_WAKE_BITSET;
	const bool has_second = command == FUTEX_REQUEUE || command == FUTEX_CMP_REQUEUE || command == FUTEX_WAKE_OP;
	const bool has_clock = command == FUTEX_WAIT || command == FUTEX_WAIT_BITSET || command == FUTEX_LOCK_PI2 ||
		command == FUTEX_WAIT_REQUEUE_PI;
	const uint32_t bits = has_bits ? (uint32_t)args[5] : UINT32_MAX;

	if (!is_word(t, args[0]) || (has_second && !is_word(t, args[4])) || !bits ||
	    (args[1] & FUTEX_CLOCK_REALTIME && !has_clock))
		return;
	switch (command) {
	case FUTEX_WAIT: case FUTEX_WAIT_BITSET: futex_wait(t, bits); return;
	case FUTEX_WAKE: case FUTEX_WAKE_BITSET: call_return(t, wake(key_of(t, args[0]), args[2], bits)); return;
	case FUTEX_REQUEUE: requeue(t, false); return;
	case FUTEX_CMP_REQUEUE: requeue(t, true); return;
	case FUTEX_WAKE_OP: wake_op(t); return;
	case FUTEX_LOCK_PI: case FUTEX_LOCK_PI2: lock(t, false); return;
	case FUTEX_TRYLOCK_PI: lock(t, true); return;
	case FUTEX_UNLOCK_PI: unlock(t); return;
	case FUTEX_WAIT_REQUEUE_PI: call_refuse(t, "FUTEX_WAIT_REQUEUE_PI", ENOSYS); return;
	case FUTEX_CMP_REQUEUE_PI: call_refuse(t, "FUTEX_CMP_REQUEUE_PI", ENOSYS); return;
	default: call_return(t, -ENOSYS);
	}
}
