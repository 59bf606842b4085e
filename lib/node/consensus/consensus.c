/* driver: the runtime's side of a protocol.  It passes events in, and handles the outputs common to both cores. */
#include "lib/base/clock.h"
#include "lib/core/kit/splitmix.h"
#include "lib/node/consensus/commit_record.h"
#include "lib/node/inside.h"
#include "lib/node/consensus/lineage.h"
#include "lib/node/state_log.h"

/* The texts of permanent refusals.  Other refusals depend on which node leads, or on timing. */
static const char *const for_good[REFUSALS] = {
	[REFUSED_NO_SUCH_MEMBER] = "no such voter",
	[REFUSED_LAST_VOTER] = "the last voter cannot leave",
	[REFUSED_TOO_MANY] = "a cluster has at most 64 members",
	[REFUSED_NO_TARGET] = "there is no other voter that can take over",
	[REFUSED_QUORUMS] = "the quorums that were given would not meet",
};

const struct outcome *driver_event(struct node *n, const struct event *e)
{
	struct outcome *o = &n->outcome;

	o->unknown = o->elsewhere = false;
	o->refused = REFUSED_NOT;
	o->why = NULL;
	o->number = 0;
	if (e->kind != EVENT_ROTATED && lineage_stopping(n))
		o->refused = REFUSED_NOT_LEADER;
	else
		n->protocol->event(n->p, e, o);
	if (e->kind == EVENT_ROTATED) {
		lineage_record(n);
		commit_record_write(n, true);
	}
	if (o->refused) {
		o->number = 0;
		o->why = o->why ? o->why : for_good[o->refused];
		o->elsewhere = !o->why && o->refused != REFUSED_ALREADY;
	} else if (e->kind == EVENT_TRANSFER) {
		n->transferring = n->leads;
	}
	return o;
}

uint64_t driver_propose(struct node *n, const struct wire_text *command, size_t count)
{
	return driver_event(n, &(struct event){ .kind = EVENT_PROPOSE, .commands = { command, count } })->number;
}

void node_progressed(struct node *n, const struct progress *p)
{
	if (!n->open)
		return;
	lineage_step(n, p);
	commit_record_step(n, p);
}

void node_stepped(struct node *n, const struct stepped *s)
{
	state_log_step(n, s);
	if (s->commit > n->commit)
		n->commit = s->commit;
	/* A read can be confirmed in the step that requests it, while its batch is still READ_ASK. */
	if (s->reads_confirmed) {
		n->read_confirmed = s->reads_confirmed;
		n->read_confirmed_index = s->read_index;
		n->changed |= n->changes.count > 0;
	}
	if (s->reads_lost)
		n->read_lost = s->reads_lost;
	if (s->leads && (!n->leads || s->epoch != n->epoch)) {
		n->led_after = n->log.last;
		n->led_epoch = s->epoch;
		n->seen_count = 0;      /* forwards of earlier epochs are ignored from now on */
	}
	if (n->leads && s->config_changed && s->epoch == n->epoch)
		admin_committed(n);
	if (n->leads && (!s->leads || s->epoch != n->epoch))
		admin_deposed(n, s->epoch == n->epoch + 1 && !*s->leader);
	n->changed |= s->config_changed || s->transfer_failed || s->leads != n->leads;
	n->leads = s->leads;
	n->transferring &= s->leads && !s->transfer_failed;
	n->leader = s->leader;
	n->epoch = s->epoch;
	n->deadline_ns = earlier(s->deadline_ns, commit_record_deadline(n));
}

/* --- Status --- */

void driver_standing(struct node *n, struct standing *is)
{
	*is = (struct standing){ 0 };
	n->protocol->standing(n->p, is);
	json_decref(is->own);
	json_decref(is->more);
}

int driver_member(struct node *n, const char *name)
{
	const struct member *m;
	struct members all;

	n->protocol->members(n->p, &all);
	m = members_find(&all, name);
	return m ? 1 + m->voter : 0;
}

/* --- Seeds --- */

/* FNV-1a. */
uint64_t node_seed(const struct node *n)
{
	uint64_t seed = n->options->seed ^ UINT64_C(0xcbf29ce484222325);

	for (const char *id = n->id; *id; id++)
		seed = (seed ^ (unsigned char)*id) * UINT64_C(0x100000001b3);
	return seed;
}

uint64_t node_directory_seed(const struct node *n)
{
	return splitmix_mix(node_seed(n) ^ (n->now_ns * SPLITMIX_GAMMA));
}
