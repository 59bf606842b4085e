/* registers: see registers.h. */
#include "cmd/spacetime/player/derive/registers.h"
#include "lib/base/err.h"
#include "lib/format/trace/trace.h"

enum { NAME_BYTES = 64, VALUE_BYTES = 40 };

struct proposal {
	struct epoch ballot;
	const char *value;
	struct proposal *older;
};

/* One node's state for one register. */
struct acceptor {
	const struct replica *node;
	struct epoch promised;
	struct proposal accepted;       /* the value is nullptr if it is unknown, and "nothing" without a ballot */
	const char *chosen;
	bool is_durable, is_unproven;
	struct epoch own_ballot;        /* its latest as a proposer */
	struct proposal reported;       /* the highest-numbered proposal among the promises for own_ballot */
	struct epoch proposing;         /* the ballot of its latest request since it started */
	bool has_replied;               /* to a proposer, since it started */
	struct acceptor *next;
};

struct instance {
	uint32_t number;                /* from 1 */
	const char *name;
	struct proposal *proposals;
	struct acceptor *acceptors;
};

bool registers_recognize(const struct fieldset *m)
{
	if (fieldset_get(m, "instance").kind != WIRE_STRING)
		return false;
	return fieldset_length(m, "ballot") == 2 || fieldset_has_type(m, "chosen");
}

/* --- The table --- */

static struct instance *open_instance(struct registers *table, struct replica *node, const struct fieldset *m)
{
	struct wire_text name = fieldset_unquote(fieldset_get(m, "instance"));
	/* Two clusters may use the same name. */
	uint64_t key = trace_link_hash((struct trace_link){ name, wire_text_of(node->ledger->member[0]->name) });
	struct scene *s = node->scene;
	uint32_t count = table->names.count, i = scene_number(s, &table->names, key);

	if (!MEMORY_RESERVE(&s->memory, table->instance, table->room, i + 1))
		die_of_memory(count * sizeof *table->instance);
	if (i == count)
		table->instance[i] = (struct instance){ .number = i + 1, .name = scene_excerpt(s, name, NAME_BYTES) };
	return &table->instance[i];
}

static struct acceptor *find_acceptor(const struct instance *instance, const struct replica *node)
{
	struct acceptor *a = instance->acceptors;

	while (a && a->node != node)
		a = a->next;
	return a;
}

static struct acceptor *open_acceptor(struct instance *instance, const struct replica *node)
{
	struct acceptor *a = find_acceptor(instance, node);

	if (a)
		return a;
	a = scene_allocate(node->scene, sizeof *a);
	*a = (struct acceptor){ .node = node, .is_durable = true, .next = instance->acceptors };
	instance->acceptors = a;
	return a;
}

/* The proposals are sorted by decreasing ballot.  Returns the link to this ballot's place. */
static struct proposal **locate_proposal(struct instance *instance, struct epoch ballot)
{
	struct proposal **link = &instance->proposals;

	while (*link && epoch_compare((*link)->ballot, ballot) > 0)
		link = &(*link)->older;
	return link;
}

static bool has_ballot(const struct proposal *p, struct epoch ballot)
{
	return p && epoch_compare(p->ballot, ballot) == 0;
}

static const char *describe(struct scene *s, const struct proposal *p)
{
	if (p->ballot.round == 0)
		return p->value;
	return scene_text(s, "%s in %s", p->value ? p->value : "?", epoch_name(s, p->ballot));
}

static struct fact_value describe_role(const struct acceptor *a)
{
	struct scene *s = a->node->scene;

	if (a->proposing.round > 0)
		return (struct fact_value){ .text = { "proposer", epoch_title(s, a->proposing) }, .colour = epoch_colour(s, a->proposing) };
	if (a->has_replied && a->promised.round > 0)
		return (struct fact_value){ .text = { "acceptor", epoch_title(s, a->promised) }, .colour = epoch_colour(s, a->promised) };
	return (struct fact_value){};
}

static void publish(const struct instance *instance, const struct acceptor *a)
{
	struct scene *s = a->node->scene;
	struct fact_value value = {
		.text = { nullptr, describe(s, &a->accepted), a->chosen },
		.number = epoch_colour(s, a->promised),
		.is_unproven = a->is_unproven,
	};

	if (a->promised.round > 0)
		value.text[0] = epoch_name(s, a->promised);
	value.colour = epoch_colour(s, a->accepted.ballot);
	scene_set(s, FACT_REGISTER, a->node->process, instance->number, value);
	scene_set(s, FACT_REGISTER_ROLE, a->node->process, instance->number, describe_role(a));
}

/* --- Messages --- */

static const char *parse_value(struct scene *s, const struct fieldset *f)
{
	return scene_excerpt(s, fieldset_unquote(fieldset_get(f, "value")), VALUE_BYTES);
}

static struct proposal parse_reported(struct scene *s, const struct fieldset *promise)
{
	struct fieldset f;

	fieldset_parse(&f, fieldset_get(promise, "accepted").json);
	if (f.count == 0)
		return (struct proposal){ .value = scene_text(s, "nothing") };
	return (struct proposal){ .ballot = epoch_parse(s, &f, "ballot"), .value = parse_value(s, &f) };
}

/* Returns false if the message is older than the known state. */
static bool vote(struct acceptor *a, struct epoch ballot, bool is_durable)
{
	if (!a->is_unproven && epoch_compare(ballot, a->promised) < 0)
		return false;
	if (a->is_unproven)
		a->accepted = (struct proposal){};
	a->promised = ballot;
	a->is_durable = is_durable;
	a->is_unproven = false;
	return true;
}

/* After a change of the voters, a node is known to be an acceptor only when it has replied to another proposer. */
static bool vote_for_own_ballot(struct acceptor *a, struct epoch ballot, const struct fieldset *m)
{
	if (!a->node->is_not_acceptor && a->node->voting_generation == fieldset_number(m, "epoch"))
		return vote(a, ballot, false);
	a->is_unproven = true;
	return false;
}

static void sent_prepare(const struct instance *instance, struct acceptor *a, struct epoch ballot, const struct fieldset *m)
{
	const struct replica *node = a->node;

	if (epoch_compare(ballot, a->own_ballot) <= 0)
		return;
	vote_for_own_ballot(a, ballot, m);
	a->own_ballot = ballot;
	a->reported = a->accepted;
	scene_caption(node->scene, node->process, WEIGHT_MAJOR, "Phase 1: %s requests promises for ballot %s of register %s.", node->name,
		      epoch_name(node->scene, ballot), instance->name);
}

static void sent_promise(struct acceptor *a, struct epoch ballot, const struct fieldset *m)
{
	struct scene *s = a->node->scene;
	struct proposal reported = parse_reported(s, m);
	/* An acceptor reports a chosen value under the request's ballot, so that ballot proves no acceptance. */
	bool is_earlier = !has_ballot(&reported, ballot);

	if (vote(a, ballot, true) && is_earlier)
		a->accepted = reported;
	scene_caption(s, a->node->process, WEIGHT_MAJOR, "%s promises ballot %s, and reports that it has %s %s.", a->node->name,
		      epoch_name(s, ballot), is_earlier ? "accepted" : "the value", is_earlier ? describe(s, &reported) : reported.value);
}

static void sent_accept(struct instance *instance, struct acceptor *a, struct epoch ballot, const struct fieldset *m)
{
	struct proposal **place = locate_proposal(instance, ballot), *proposal;
	struct scene *s = a->node->scene;
	bool is_adopted;

	if (has_ballot(*place, ballot))
		return;
	proposal = scene_allocate(s, sizeof *proposal);
	*proposal = (struct proposal){ ballot, parse_value(s, m), *place };
	*place = proposal;
	is_adopted = a->reported.ballot.round > 0 && a->reported.value == proposal->value;
	if (vote_for_own_ballot(a, ballot, m))
		a->accepted = *proposal;
	scene_caption(s, a->node->process, WEIGHT_MAJOR, "Phase 2: %s proposes %s in ballot %s%s.", a->node->name, proposal->value,
		      epoch_name(s, ballot), is_adopted ? ": phase 1 found it, so it may already be chosen" : "");
}

static void sent_accepted(struct instance *instance, struct acceptor *a, struct epoch ballot)
{
	const struct proposal *proposal = *locate_proposal(instance, ballot);
	struct scene *s = a->node->scene;

	if (!vote(a, ballot, true))
		return;
	a->accepted = has_ballot(proposal, ballot) ? *proposal : (struct proposal){ .ballot = ballot };
	scene_caption(s, a->node->process, WEIGHT_MAJOR, "%s accepts %s.", a->node->name, describe(s, &a->accepted));
}

static void sent_nack(struct acceptor *a, struct epoch ballot, const struct fieldset *m)
{
	struct scene *s = a->node->scene;
	struct epoch promised = epoch_parse(s, m, "promised");

	if (epoch_compare(promised, a->promised) > 0)
		vote(a, promised, false);
	scene_caption(s, a->node->process, WEIGHT_MAJOR, "%s refuses ballot %s, because it has promised ballot %s.", a->node->name,
		      epoch_name(s, ballot), epoch_name(s, promised));
}

/* A register that `change` requests modify has no final value. */
static void learn_chosen(struct acceptor *a, enum weight weight, const struct fieldset *m)
{
	if (a->chosen || fieldset_is_true(m, "change"))
		return;
	a->chosen = parse_value(a->node->scene, m);
	scene_caption(a->node->scene, a->node->process, weight, "%s learns that a quorum has accepted %s: it is chosen.", a->node->name,
		      a->chosen);
}

static void learn_role(struct acceptor *a, struct epoch ballot, const struct fieldset *m)
{
	bool is_request = fieldset_has_type(m, "prepare") || fieldset_has_type(m, "accept");

	if (is_request && epoch_compare(ballot, a->proposing) > 0)
		a->proposing = ballot;
	a->has_replied |= fieldset_has_type(m, "promise") || fieldset_has_type(m, "accepted") || fieldset_has_type(m, "nack");
}

static void show_register(struct scene *s, const struct instance *instance)
{
	scene_set(s, FACT_ACTIVE_REGISTER, 0, 0, (struct fact_value){ .text = { instance->name }, .number = instance->number });
	scene_set(s, FACT_ROLE_VIEW, 0, 0, (struct fact_value){ .number = instance->number });
}

void registers_sent(struct registers *table, struct replica *node, const struct fieldset *m)
{
	struct instance *instance = open_instance(table, node, m);
	struct acceptor *a = open_acceptor(instance, node);
	struct epoch ballot = epoch_parse(node->scene, m, "ballot");

	if (fieldset_has_type(m, "promise") || fieldset_has_type(m, "accepted"))
		node->voting_generation = fieldset_number(m, "epoch");
	if (fieldset_has_type(m, "prepare"))
		sent_prepare(instance, a, ballot, m);
	else if (fieldset_has_type(m, "promise"))
		sent_promise(a, ballot, m);
	else if (fieldset_has_type(m, "accept"))
		sent_accept(instance, a, ballot, m);
	else if (fieldset_has_type(m, "accepted"))
		sent_accepted(instance, a, ballot);
	else if (fieldset_has_type(m, "nack"))
		sent_nack(a, ballot, m);
	else if (fieldset_has_type(m, "chosen"))
		learn_chosen(a, WEIGHT_MAJOR, m);
	learn_role(a, ballot, m);
	publish(instance, a);
	if (node->process != SCENE_HIDDEN)
		show_register(node->scene, instance);
}

void registers_delivered(struct registers *table, struct replica *node, const struct fieldset *m)
{
	struct instance *instance = open_instance(table, node, m);
	struct acceptor *a = open_acceptor(instance, node);
	struct epoch ballot = epoch_parse(node->scene, m, "ballot");

	if (fieldset_has_type(m, "chosen")) {
		learn_chosen(a, WEIGHT_MINOR, m);
		publish(instance, a);
	} else if (fieldset_has_type(m, "promise") && epoch_compare(ballot, a->own_ballot) == 0) {
		struct proposal reported = parse_reported(node->scene, m);

		if (epoch_compare(reported.ballot, a->reported.ballot) > 0)
			a->reported = reported;
	} else if (fieldset_has_type(m, "prepare") || fieldset_has_type(m, "accept")) {
		/* The node may flush its vote, and crash before it replies. */
		a->is_durable &= epoch_compare(ballot, a->promised) < 0;
	}
}

/* --- Losses --- */

void registers_crash(struct registers *table, const struct replica *node)
{
	for (uint32_t i = 0; i < table->names.count; i++) {
		struct acceptor *a = find_acceptor(&table->instance[i], node);

		if (!a)
			continue;
		a->is_unproven |= !a->is_durable;
		a->proposing = (struct epoch){};
		a->has_replied = false;
		publish(&table->instance[i], a);
	}
}

void registers_forget(struct registers *table, const struct replica *node)
{
	for (uint32_t i = 0; i < table->names.count; i++) {
		struct acceptor *a = find_acceptor(&table->instance[i], node);

		if (a) {
			*a = (struct acceptor){ .node = node, .is_durable = true, .next = a->next };
			publish(&table->instance[i], a);
		}
	}
}
