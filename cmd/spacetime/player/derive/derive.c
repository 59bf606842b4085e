/* derive: see derive.h. */
#include "cmd/spacetime/player/derive/derive.h"
#include "lib/base/err.h"
#include "lib/format/trace/trace.h"
#include "cmd/spacetime/player/derive/fragments.h"
#include "cmd/spacetime/player/derive/paxos_log.h"
#include "cmd/spacetime/player/derive/raft_log.h"

static uint64_t hash_name(struct wire_text name)
{
	return trace_link_hash((struct trace_link){ .src = name });
}

struct replica *derive_find_node(const struct derivation *d, struct wire_text name)
{
	uint32_t i = numbering_find(&d->names, hash_name(name));

	return i == INDEX_NONE ? nullptr : d->node[i];
}

void derive_add_node(struct derivation *d, struct wire_text name, int process)
{
	uint32_t i;

	if (derive_find_node(d, name))
		return;
	i = scene_number(d->scene, &d->names, hash_name(name));
	MUST_RESERVE(d->node, d->node_room, (size_t)i + 1);
	d->node[i] = scene_allocate(d->scene, sizeof *d->node[i]);
	*d->node[i] = (struct replica){ .scene = d->scene, .name = scene_excerpt(d->scene, name, WIRE_NAME_BYTES_MAX), .process = process };
}

static struct fragments *open_link(struct derivation *d, struct trace_link link)
{
	uint32_t count = d->links.count, i = scene_number(d->scene, &d->links, trace_link_hash(link));

	MUST_RESERVE(d->fragments, d->link_room, (size_t)i + 1);
	if (i == count)
		d->fragments[i] = (struct fragments){};
	return &d->fragments[i];
}

/* A node with a new directory first sends `hello`. */
static void check_incarnation(struct derivation *d, struct replica *r, const struct fieldset *m)
{
	uint64_t incarnation = fieldset_number(m, "incarnation");

	if (incarnation == 0)
		return;
	if (r->ledger && incarnation != r->incarnation && (r->incarnation != 0 || fieldset_has_type(m, "hello"))) {
		if (r->last_index > 0)
			scene_caption(d->scene, r->process, WEIGHT_MAJOR, "%s has a new data directory.", r->name);
		replica_wipe(r);
		registers_forget(&d->registers, r);
	}
	r->incarnation = incarnation;
}

/* A leader that hands over may never send another message.  Another program's Raft may change its role by unknown messages. */
static void check_role(struct replica *r, const struct replica *dest, const struct fieldset *m)
{
	struct epoch term = { .round = fieldset_number(m, "term") };

	if (fieldset_has_type(m, "timeout_now") || fieldset_has_type(m, "prepare_now")) {
		if (r->role == ROLE_LEADER && replica_set_role(r, ROLE_UNKNOWN, r->epoch))
			scene_caption(r->scene, r->process, WEIGHT_MAJOR, "%s hands the leadership over to %s.", r->name, dest->name);
	} else if (r->ledger && term.round > 0 && term.round >= r->epoch.round && !fieldset_has_type(m, "status_ok")) {
		replica_set_role(r, ROLE_UNKNOWN, term);
	}
}

static void dispatch_sent(struct derivation *d, struct replica *src, struct replica *dest, const struct fieldset *m)
{
	check_incarnation(d, src, m);
	if (raft_log_recognizes(m) && replica_connect(src, dest))
		raft_log_sent(src, dest, m);
	else if (paxos_log_recognizes(m) && replica_connect(src, dest))
		paxos_log_sent(src, m);
	else if (registers_recognize(m) && replica_connect(src, dest))
		registers_sent(&d->registers, src, m);
	else
		check_role(src, dest, m);
	campaign_sent(src, dest, m);
	src->is_not_acceptor |= fieldset_is_true(m, "abstains");
}

void derive_sent(struct derivation *d, struct wire_text src_name, struct wire_text dest_name, const struct fieldset *m)
{
	struct replica *src = derive_find_node(d, src_name), *dest = derive_find_node(d, dest_name);
	struct fieldset joined;

	if (!src || !dest)
		return;
	if (!fieldset_has_type(m, "fragment")) {
		dispatch_sent(d, src, dest, m);
	} else if (fragments_add(open_link(d, (struct trace_link){ src_name, dest_name }), m, &joined)) {
		dispatch_sent(d, src, dest, &joined);
		/* The message may arrive from now on.  It is safe to assume that, because only the delivery of `chosen` proves anything. */
		if (!fieldset_has_type(&joined, "chosen"))
			derive_delivered(d, src_name, dest_name, &joined);
	}
}

void derive_delivered(struct derivation *d, struct wire_text src_name, struct wire_text dest_name, const struct fieldset *m)
{
	struct replica *src = derive_find_node(d, src_name), *dest = derive_find_node(d, dest_name);

	if (!src || !dest || !dest->ledger || dest->ledger != src->ledger)
		return;
	if (raft_log_recognizes(m))
		raft_log_delivered(dest, m);
	else if (paxos_log_recognizes(m))
		paxos_log_delivered(dest, m);
	else if (registers_recognize(m))
		registers_delivered(&d->registers, dest, m);
	else if (fieldset_has_type(m, "sync_ok") && fieldset_length(m, "registers") > 0)
		registers_forget(&d->registers, dest);
}

void derive_start(struct derivation *d, struct wire_text name)
{
	struct replica *r = derive_find_node(d, name);

	if (r)
		campaign_process_started(r);
}

void derive_death(struct derivation *d, struct wire_text name)
{
	struct replica *r = derive_find_node(d, name);

	if (!r)
		return;
	campaign_process_died(r);
	replica_crash(r);
	registers_crash(&d->registers, r);
}

void derive_release(struct derivation *d)
{
	for (uint32_t i = 0; i < d->links.count; i++)
		fragments_release(&d->fragments[i]);
	free(d->fragments);
	free(d->node);
}
