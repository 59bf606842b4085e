/*
 * paxos_invariants: what must hold of Paxos's cores after every step, of every message and every answer, wherever they run:
 *
 *	promises                never fall, across crashes too; none leaves a node before its disk has it; who knows a slot as
 *	                        chosen has promised no less than it was chosen in
 *	ballots                 each is one node's, and one value's in a slot; never led in by two lives of a node, and of a register
 *				never used by two
 *	choice                  votes of a quorum choose, whoever knows it: no other value gets one, and none is proposed later
 *	durability              what a leader declares chosen is on the disks of a quorum
 *	elections               who leads has whole promises of a quorum, of every configuration that it found; who was removed leads
 *				no longer than that is to be chosen
 *	epochs                  none is voted in before the disk has its configuration
 *	leases                  who heard a leader promises nobody else for a while, but for a transfer by that one or a later; who
 *				would answer a read at once has the word of a quorum, for LEASE_ROOM_NS more; once something is
 *				chosen, nobody who lacks it would
 *	registers               a synod has one value; a change is made from what the one before made
 *
 * Included behind paxos_shell.h by who has ENTRIES_MAX, LEASE_ROOM_NS, holds(condition, what) and the nodes:
 */
#ifndef TESTS_UNIT_PAXOS_INVARIANTS_H
#define TESTS_UNIT_PAXOS_INVARIANTS_H

static struct shell *shell_at(int n);           /* nullptr: there is no such node */
static bool shell_runs(int n);
static uint64_t shell_clock(int n);
static uint32_t shell_life(int n);              /* grows when it starts */

enum { ROUNDS_MAX = 1 << 16, VALUES_MAX = 1 << 12, CHAINS_MAX = 10, LIVES_MAX = 6, USED_MAX = 1 << 10 };

/*
 * A value that was seen in a slot, by ballot, and who voted for it: bit n + life * SHELL_NODES_MAX, a life being a disk's.
 * `named` are those that count only where a configuration names their incarnation.
 */
struct seen {
	struct paxos_ballot ballot;
	uint64_t id, votes, named;
	struct seen *next;
};

static struct {
	struct paxos_config initial;
	struct paxos_quorums quorums;
	struct paxos_ballot promised[SHELL_NODES_MAX];          /* the highest that was said */
	int lives[SHELL_NODES_MAX];                             /* so many disks it lost */
	uint64_t incarnation[SHELL_NODES_MAX][LIVES_MAX];
	int wiped, last_wiped;
	/* By round: who asked for promises, in which life of its core; who led, in which of its disk.  A second node in the same
	   round is not noted. */
	struct { uint8_t node, leader, disk; uint32_t life; } round[ROUNDS_MAX];
	uint64_t round_max;
	/* Of registers: who used it, in which life of its core. */
	struct { uint64_t round; uint32_t life; int node; } used[USED_MAX];
	size_t useds;
	/* Who promised what it asked for last, and said all that it has accepted. */
	struct { uint64_t round, nodes; } promises[SHELL_NODES_MAX];
	/* Whom it heard last, with which disk, and until when it promises nobody else, by its clock. */
	struct { struct paxos_ballot ballot; uint64_t until_ns; int disk; uint32_t life; } word[SHELL_NODES_MAX];
	struct seen *seen[ENTRIES_MAX];
	paxos_slot seen_max;
	paxos_slot change_max;          /* the last that a change of members was sent for */
	/* As the first declared it; and the least ballot in which a quorum voted for it, round 0: not known. */
	struct {
		uint64_t id, voted_id;
		const struct paxos_config *config;
		struct paxos_ballot ballot;
	} chosen[ENTRIES_MAX];
	paxos_slot chosen_max, told[SHELL_NODES_MAX];           /* known as chosen to a node */
	/* Changes: by value, what it was made from; the values in the order of the chain; of what was seen, the furthest. */
	struct { long from[VALUES_MAX], at_depth[VALUES_MAX], depth_done, synod; } chain[CHAINS_MAX];
	long value_max;
	long needs[SHELL_NODES_MAX][SHELL_REQUESTS_MAX];
} known;

/* Before a run, and behind the last: as at the start of the program. */
static void invariants_clear(void)
{
	for (paxos_slot i = 0; i <= known.seen_max; i++)
		for (struct seen *e; (e = known.seen[i]);) {
			known.seen[i] = e->next;
			free(e);
		}
	memset(known.round, 0, (known.round_max + 1) * sizeof(known.round[0]));
	memset(known.chosen, 0, (known.chosen_max + 2) * sizeof(known.chosen[0]));
	for (int i = 0; i < CHAINS_MAX; i++) {
		memset(known.chain[i].from, 0, (size_t)(known.value_max + 1) * sizeof(long));
		memset(known.chain[i].at_depth, 0, (size_t)(known.value_max + 1) * sizeof(long));
		known.chain[i].depth_done = known.chain[i].synod = 0;
	}
	memset(known.promised, 0, sizeof(known.promised));
	memset(known.promises, 0, sizeof(known.promises));
	memset(known.word, 0, sizeof(known.word));
	memset(known.lives, 0, sizeof(known.lives));
	memset(known.incarnation, 0, sizeof(known.incarnation));
	memset(known.needs, 0, sizeof(known.needs));
	memset(known.told, 0, sizeof(known.told));
	known.seen_max = known.change_max = known.chosen_max = known.round_max = 0;
	known.value_max = 0;
	known.useds = 0;
	known.wiped = known.last_wiped = 0;
}

/* --- Quorums --- */

/* The configuration that was chosen last before the slot. */
static const struct paxos_config *config_before(paxos_slot slot)
{
	while (slot-- > 1)
		if (known.chosen[slot].config)
			return known.chosen[slot].config;
	return &known.initial;
}

static bool has(uint64_t nodes, const char *name)
{
	return nodes >> shell_number(name) & 1;
}

/* A whole row for phase 1, one of every row for phase 2. */
static bool is_grid_quorum(const struct paxos_quorums *q, int phase, uint64_t nodes)
{
	bool any_whole = false, each_some = true;

	for (uint32_t row = 0; row < q->rows; row++) {
		bool whole = true, some = false;

		for (uint32_t i = row * q->columns; i < (row + 1) * q->columns; i++) {
			whole &= !q->grid[i][0] || has(nodes, q->grid[i]);
			some |= q->grid[i][0] && has(nodes, q->grid[i]);
		}
		any_whole |= whole;
		each_some &= some;
	}
	return phase == 1 ? any_whole : each_some;
}

static bool is_quorum(const struct paxos_config *config, int phase, uint64_t nodes)
{
	const struct paxos_quorums *q = config->stated ? &config->quorums : &known.quorums;
	uint32_t count = phase == 1 ? q->count1 : q->count2, voters = 0, have = 0;

	if (q->rows)
		return config->count > 0 && is_grid_quorum(q, phase, nodes);
	for (uint32_t i = 0; i < config->count; i++) {
		voters += config->member[i].voter;
		have += config->member[i].voter && has(nodes, config->member[i].name);
	}
	return have >= (count ? count : voters / 2 + 1);
}

static bool is_on_disk(const struct store *d, paxos_slot slot)
{
	if (slot <= d->snapshot.index)
		return true;
	return slot > d->base && slot <= d->base + d->count && d->item[slot - d->base - 1].id == known.chosen[slot].id;
}

static void check_quorum(paxos_slot slot)
{
	uint64_t nodes = 0;

	for (int n = 1; n < SHELL_NODES_MAX; n++)
		if (shell_at(n) && is_on_disk(&shell_at(n)->disk, slot))
			nodes |= UINT64_C(1) << n;
	holds(known.wiped || is_quorum(config_before(slot), 2, nodes), "what is chosen is on the disks of a quorum");
}

/* --- Votes --- */

/* Which bit is a node's, as it is now; 0: it lost too many disks. */
static uint64_t vote_of(int n)
{
	return known.lives[n] < LIVES_MAX ? UINT64_C(1) << (n + known.lives[n] * SHELL_NODES_MAX) : 0;
}

/* Whose votes for it count in the configuration. */
static uint64_t voters_for(const struct seen *e, const struct paxos_config *config)
{
	uint64_t nodes = 0;

	for (uint32_t i = 0; i < config->count; i++) {
		const struct paxos_member *m = &config->member[i];
		int n = shell_number(m->name), life = 0;

		while (life < LIVES_MAX && m->incarnation && known.incarnation[n][life] != m->incarnation)
			life++;
		if (life < LIVES_MAX && (e->votes | (m->incarnation ? e->named : 0)) >> (n + life * SHELL_NODES_MAX) & 1)
			nodes |= UINT64_C(1) << n;
	}
	return nodes;
}

/* The one that a vote in this ballot counts in: its leader knew none that a later ballot was the first to propose. */
static const struct paxos_config *config_for(paxos_slot slot, const struct paxos_ballot *ballot)
{
	while (slot-- > 1)
		for (struct seen *e = known.chosen[slot].config ? known.seen[slot] : nullptr; e; e = e->next)
			if (e->id == known.chosen[slot].id && paxos_ballot_cmp(&e->ballot, ballot) <= 0)
				return known.chosen[slot].config;
	return &known.initial;
}

/* The configuration of the slot is known. */
static void judge_slot(paxos_slot slot)
{
	for (struct seen *e = known.seen[slot]; e; e = e->next) {
		const struct paxos_config *config = config_for(slot, &e->ballot);

		if (!is_quorum(config, 2, voters_for(e, config)))
			continue;
		holds(!known.chosen[slot].voted_id || known.chosen[slot].voted_id == e->id, "one value a slot has the votes of a quorum");
		known.chosen[slot].voted_id = e->id;
		if (!known.chosen[slot].ballot.round || paxos_ballot_cmp(&e->ballot, &known.chosen[slot].ballot) < 0)
			known.chosen[slot].ballot = e->ballot;
	}
	for (struct seen *e = known.chosen[slot].voted_id ? known.seen[slot] : nullptr; e; e = e->next)
		holds(e->id == known.chosen[slot].voted_id || paxos_ballot_cmp(&e->ballot, &known.chosen[slot].ballot) < 0,
		      "no later ballot proposes anything else than was chosen");
}

static struct seen *seen_in(paxos_slot slot, const struct paxos_ballot *ballot)
{
	struct seen *e = known.seen[slot];

	while (e && paxos_ballot_cmp(&e->ballot, ballot))
		e = e->next;
	return e;
}

static struct seen *check_value(paxos_slot slot, const struct paxos_ballot *ballot, uint64_t id)
{
	struct seen *e;

	holds(slot < ENTRIES_MAX, "the log fits");
	e = seen_in(slot, ballot);
	if (e) {
		holds(e->id == id, "one value a ballot and slot");
		return e;
	}
	e = malloc(sizeof(*e));
	assert(e);
	*e = (struct seen){ .ballot = *ballot, .id = id, .next = known.seen[slot] };
	known.seen[slot] = e;
	if (slot > known.seen_max)
		known.seen_max = slot;
	if (known.chosen[slot].voted_id && slot <= known.chosen_max + 1)
		judge_slot(slot);
	return e;
}

/*
 * What is on its disk in that ballot is a vote, or was, where one flush took a later one along; what it knew as chosen before need
 * not be there.
 */
static void vote(const struct shell *s, paxos_slot slot, const struct paxos_ballot *ballot, bool named)
{
	const struct store *d = &s->disk;
	const struct item *item = slot > d->base && slot <= d->base + d->count ? &d->item[slot - d->base - 1] : nullptr;
	uint64_t bit = vote_of(s->number);
	int later = item ? paxos_ballot_cmp(&item->ballot, ballot) : -1;
	struct seen *e;

	if (later < 0)
		return;
	e = later ? seen_in(slot, ballot) : check_value(slot, ballot, item->id);
	if (!e || (named ? e->named : e->votes) & bit)
		return;
	*(named ? &e->named : &e->votes) |= bit;
	if (slot <= known.chosen_max + 1)
		judge_slot(slot);
}

/* --- Steps --- */

static void check_chosen(struct shell *s, const struct paxos_out *out)
{
	for (paxos_slot i = known.chosen_max + 1; i <= out->chosen_upto; i++) {
		const struct item *item = store_at(&s->memory, i);
		const struct paxos_config *now = config_before(i);

		holds(item->ballot.round > 0, "what is chosen was accepted");
		holds(i + 1 < ENTRIES_MAX, "the log fits");
		holds(!known.chosen[i].voted_id || known.chosen[i].voted_id == item->id, "what is declared chosen has the votes");
		known.chosen[i].id = item->id;
		/* What a leader of old proposed may be found late: what was not made from the one in force is none. */
		if (item->config && item->config->version == now->version + 1) {
			holds(item->config->epoch >= now->epoch, "epochs never fall");
			known.chosen[i].config = item->config;
		}
		known.chosen_max = i;
		check_quorum(i);
		judge_slot(i + 1);
	}
	if (out->config_changed)
		holds(paxos_config_chosen(s->paxos)->version == config_before(out->chosen_upto + 1)->version,
		      "all agree on the configuration in force");
}

/* --- Leases --- */

static bool promises(const struct paxos_out *out)
{
	for (size_t i = 0; i < out->message_count; i++)
		if (out->messages[i].type == PAXOS_PROMISE && !out->messages[i].pre && !out->messages[i].instance)
			return true;
	return false;
}

static void check_word(const struct shell *s, const struct paxos_in *in, const struct paxos_out *out)
{
	const struct paxos_message *m = in->kind == PAXOS_RECV && !in->message->instance ? in->message : nullptr;
	struct paxos_ballot promised = paxos_promised(s->paxos);
	int n = s->number;

	/* It waited for the promise to be on the disk, and never left. */
	if (known.word[n].life != shell_life(n) && known.word[n].disk == known.lives[n] &&
	    paxos_ballot_cmp(&s->disk.promised, &known.word[n].ballot) < 0)
		known.word[n].until_ns = 0;
	known.word[n].life = shell_life(n);
	/* The leader told it to ask for itself, and trusts nobody's word from then on. */
	if ((strcmp(promised.node, s->name) == 0 && paxos_ballot_cmp(&promised, &known.word[n].ballot) > 0) ||
	    (m && m->type == PAXOS_PREPARE_NOW && paxos_ballot_cmp(&m->ballot, &known.word[n].ballot) == 0))
		known.word[n].until_ns = 0;
	if (!m || !s->options.lease_reads)
		return;
	/* Who lost its disk may follow an older leader; it has no vote to break the word with that it gave before. */
	if ((m->type == PAXOS_ACCEPT || m->type == PAXOS_CHOSEN) && paxos_ballot_cmp(&m->ballot, &promised) == 0 &&
	    (known.word[n].disk == known.lives[n] || paxos_votes(s->paxos) ||
	     paxos_ballot_cmp(&m->ballot, &known.word[n].ballot) >= 0)) {
		known.word[n].ballot = promised;
		known.word[n].disk = known.lives[n];
		known.word[n].until_ns = s->now_ns + s->options.election_min_ns / 10 * 9;
	}
	if (m->type != PAXOS_PREPARE || !promises(out))
		return;
	holds(strcmp(m->peer, known.word[n].ballot.node) == 0 || s->now_ns >= known.word[n].until_ns ||
	      known.word[n].disk != known.lives[n] ||
	      (m->transfer && paxos_ballot_cmp(&m->promised, &known.word[n].ballot) >= 0),
	      "who heard a leader promises nobody else for a while");
	/* Of one that handed over, or asks again, no word is left; what it promised before changes nothing. */
	if (out->promise)
		known.word[n].until_ns = 0;
}

static void check_quorum_heard(const struct shell *s)
{
	struct paxos_ballot ballot = paxos_ballot(s->paxos);
	uint64_t nodes = UINT64_C(1) << s->number;

	for (int n = 1; n < SHELL_NODES_MAX; n++)
		if (shell_at(n) && paxos_ballot_cmp(&known.word[n].ballot, &ballot) == 0 &&
		    known.word[n].until_ns > shell_clock(n) + LEASE_ROOM_NS)
			nodes |= UINT64_C(1) << n;
	holds(is_quorum(paxos_config_chosen(s->paxos), 2, nodes), "a lease is over before the word that it rests on");
}

static void check_lease(int n)
{
	const struct shell *s = shell_runs(n) ? shell_at(n) : nullptr;

	if (s && paxos_role(s->paxos) == PAXOS_IS_LEADER && paxos_chosen_upto(s->paxos) < known.chosen_max)
		holds(!paxos_would_read(s->paxos, shell_clock(n)), "a lease is over before others choose");
}

/* --- Who leads --- */

static void check_election(const struct shell *s, const struct paxos_out *out)
{
	const struct paxos_config *found = paxos_config_latest(s->paxos);
	uint64_t nodes = UINT64_C(1) << s->number;

	if (known.promises[s->number].round == paxos_ballot(s->paxos).round)
		nodes |= known.promises[s->number].nodes;
	/* One that it makes itself at once nobody else can have. */
	for (size_t i = 0; i < out->accepted_count; i++)
		if (out->accepted[i].kind == PAXOS_ACCEPT_CONFIG)
			found = paxos_config_chosen(s->paxos);
	holds(is_quorum(found, 1, nodes), "who leads has whole promises of a quorum");
}

static void check_reign(const struct shell *s, const struct paxos_out *out)
{
	uint64_t round = paxos_ballot(s->paxos).round;
	int n = s->number;

	holds(shell_number(paxos_ballot(s->paxos).node) == n, "who leads does so in a ballot of its own");
	holds(round < ROUNDS_MAX, "rounds are few");
	if (!known.round[round].leader) {
		known.round[round].leader = (uint8_t)n;
		known.round[round].disk = (uint8_t)known.lives[n];
		if (round > known.round_max)
			known.round_max = round;
		check_election(s, out);
	} else if (known.round[round].leader == n) {
		holds(known.round[round].disk == known.lives[n], "a ballot is not led in again after its node lost its disk");
	}
}

/* Nothing is left that it would have to see chosen.  A learner may lead if it is no acceptor, or if it led last. */
static void check_removed(const struct shell *s, const struct paxos_out *out)
{
	const struct paxos_config *config = paxos_config_latest(s->paxos);
	bool votes = false;

	for (uint32_t i = 0; i < config->count; i++)
		votes |= strcmp(config->member[i].name, s->name) == 0 &&
			 (config->member[i].voter || !(s->options.roles & PAXOS_ACCEPTOR) || s->memory.votes);
	holds(votes || out->chosen_upto < paxos_last_slot(s->paxos), "who was removed leads until that is chosen, and no longer");
}

/* Before its `applied` is what the step says. */
static void check_step(struct shell *s, const struct paxos_in *in, const struct paxos_out *out)
{
	paxos_slot before = known.chosen_max;
	struct paxos_ballot promised = paxos_promised(s->paxos), ballot = paxos_ballot(s->paxos);
	paxos_slot *told = &known.told[s->number];
	bool leads = paxos_role(s->paxos) == PAXOS_IS_LEADER;

	if (leads) {
		check_reign(s, out);
		check_removed(s, out);
	}
	if (known.lives[s->number] < LIVES_MAX)
		known.incarnation[s->number][known.lives[s->number]] = s->options.incarnation;
	/* Its own for what it proposed: with that it may have removed itself, and lead no more. */
	for (paxos_slot i = s->applied; in->kind == PAXOS_PERSISTED && i < paxos_last_slot(s->paxos); i++)
		vote(s, i + 1, &ballot, !paxos_votes(s->paxos));
	check_chosen(s, out);
	while (*told < out->chosen_upto)
		holds(paxos_ballot_cmp(&promised, &known.chosen[++*told].ballot) >= 0,
		      "who knows a slot as chosen has promised no less than it was chosen in");
	*told = out->chosen_upto;
	check_word(s, in, out);
	if (leads && s->options.lease_reads && paxos_would_read(s->paxos, s->now_ns))
		check_quorum_heard(s);
	check_lease(s->number);
	for (int n = 1; n < SHELL_NODES_MAX && known.chosen_max > before; n++)
		check_lease(n);
}

/* --- Messages --- */

static void check_prepare(const struct packet *p)
{
	const struct paxos_message *m = &p->m;
	uint64_t round = m->ballot.round;

	holds(shell_number(m->ballot.node) == p->from, "a ballot is its node's");
	holds(shell_at(p->from)->disk.reserved >= round, "a round is reserved on the disk before it is used");
	holds(round < ROUNDS_MAX, "rounds are few");
	if (round > known.round_max)
		known.round_max = round;
	if (!known.round[round].node) {
		known.round[round].node = (uint8_t)p->from;
		known.round[round].life = shell_life(p->from);
	} else if (known.round[round].node == p->from && !known.wiped) {
		holds(known.round[round].life == shell_life(p->from), "no two lives use a ballot");
	}
}

static void check_used(const struct packet *p)
{
	size_t i = known.useds;

	while (i > 0 && (known.used[i - 1].round != p->m.ballot.round || known.used[i - 1].node != p->from))
		i--;
	if (i > 0) {
		holds(known.used[i - 1].life == shell_life(p->from), "no two lives use a ballot of registers");
	} else if (known.useds < USED_MAX) {
		known.used[known.useds].round = p->m.ballot.round;
		known.used[known.useds].node = p->from;
		known.used[known.useds++].life = shell_life(p->from);
	}
}

/* Who says so votes in the one before no more. */
static void check_epoch(const struct packet *p)
{
	const struct store *d = &shell_at(p->from)->disk;
	paxos_slot upto = d->chosen > d->snapshot.index ? d->chosen : d->snapshot.index;

	holds(config_before(upto + 1)->epoch >= p->m.epoch, "an epoch is on the disk before it is voted in");
}

static void note_promise(const struct packet *p)
{
	uint64_t round = p->m.ballot.round;

	if (known.promises[p->to].round > round)
		return;
	if (known.promises[p->to].round < round) {
		known.promises[p->to].round = round;
		known.promises[p->to].nodes = 0;
	}
	if (!p->m.more)
		known.promises[p->to].nodes |= UINT64_C(1) << p->from;
}

/* What is said of our own must be on the disk, and no promise ever falls. */
static void check_promise(const struct packet *p)
{
	const struct shell *s = shell_at(p->from);
	const struct store *d = &s->disk;
	const struct paxos_message *m = &p->m;

	if (p->instance[0] && m->type == PAXOS_PREPARE)
		check_used(p);
	if (m->type == PAXOS_SYNC_OK || (p->instance[0] && (m->type == PAXOS_PROMISE || m->type == PAXOS_ACCEPTED)))
		check_epoch(p);
	if (p->instance[0])
		return;
	if (m->type == PAXOS_PROMISE && !m->pre) {
		holds(paxos_ballot_cmp(&d->promised, &m->ballot) >= 0, "a promise is on the disk before it is told");
		holds(paxos_ballot_cmp(&m->ballot, &known.promised[p->from]) >= 0, "a promise never falls");
		known.promised[p->from] = m->ballot;
		note_promise(p);
	}
	if (m->type == PAXOS_PREPARE && !m->pre)
		check_prepare(p);
	for (uint32_t i = 0; m->type == PAXOS_ACCEPTED && i < m->count; i++) {
		paxos_slot slot = m->slot + i;

		holds(slot <= d->base || slot <= known.chosen_max ||
		      (slot <= d->base + d->count && d->item[slot - d->base - 1].ballot.round),
		      "an acceptance is on the disk before it is told");
		vote(s, slot, &m->ballot, m->learner);
	}
}

static void check_send(const struct packet *p)
{
	check_promise(p);
	for (uint32_t i = 0; i < p->m.count && p->items; i++) {
		check_value(p->slots[i], &p->items[i].ballot, p->items[i].id);
		if (p->items[i].config && p->slots[i] > known.change_max)
			known.change_max = p->slots[i];
	}
}

/* --- Registers: "p3" is a synod, "c3" is changed; others are not looked at --- */

static bool is_chain(const char *instance)
{
	return (instance[0] == 'p' || instance[0] == 'c') && instance[1] >= '0' && instance[1] <= '9' && !instance[2];
}

/* Before it is asked for: `from` 0 or less is nothing. */
static void note_request(const struct shell *s, const char *instance, long from, long to)
{
	int chain = is_chain(instance) ? instance[1] - '0' : 0;

	known.needs[s->number][(s->requests + 1) % SHELL_REQUESTS_MAX] = known.chain[chain].depth_done;
	if (!is_chain(instance) || instance[0] != 'c' || to <= 0 || to >= VALUES_MAX)
		return;
	known.chain[chain].from[to] = from > 0 ? from : 0;
	if (to > known.value_max)
		known.value_max = to;
}

/* How many changes made it: it is made from what another made. */
static long depth_of(int chain, long value)
{
	long depth = 0;

	for (; value > 0; value = known.chain[chain].from[value])
		holds(++depth < VALUES_MAX, "registers are a chain");
	return depth;
}

/*
 * A value was seen: it and all before it are the register's history, and not older than what was seen before it was asked.
 */
static void check_answer(const struct shell *s, const struct request *r, long value)
{
	int chain = r->instance[1] - '0';
	long depth;

	if (!is_chain(r->instance))
		return;
	if (r->instance[0] == 'p') {
		holds(value <= 0 || !known.chain[chain].synod || known.chain[chain].synod == value, "a synod has one value");
		known.chain[chain].synod = value > 0 ? value : known.chain[chain].synod;
		return;
	}
	holds(r->change, "a change is of a register that is changed");
	holds(value < VALUES_MAX, "values are few");
	depth = depth_of(chain, value);
	holds(depth >= known.needs[s->number][r->number % SHELL_REQUESTS_MAX], "a register is not older than what was seen of it");
	if (depth > known.chain[chain].depth_done)
		known.chain[chain].depth_done = depth;
	for (; value > 0; value = known.chain[chain].from[value], depth--) {
		long *at = &known.chain[chain].at_depth[depth];

		holds(*at == 0 || *at == value, "registers are a chain");
		*at = value;
	}
}

/* --- Disks --- */

/* Nobody takes the cluster apart meanwhile: of two voters, one without its disk, there is no way back. */
static bool is_whole(void)
{
	const struct shell *s = known.last_wiped ? shell_at(known.last_wiped) : nullptr;

	return !s || (s->alive && paxos_votes(s->paxos));
}

/*
 * All that vote are here, none waits to be let in, and no change is on anybody's disk or on its way: the loss of one disk
 * more is what the cluster must stand.  `config` is what was chosen last.
 */
static bool may_lose_disk(int n, const struct paxos_config *config)
{
	bool votes = false, others_lead = false;
	uint32_t voters = 0;

	for (int i = 1; i < SHELL_NODES_MAX && shell_at(i); i++)
		if (shell_at(i)->name[0] && (!shell_at(i)->alive || paxos_config_latest(shell_at(i)->paxos)->version > config->version))
			return false;
	for (uint32_t i = 0; i < config->count; i++) {
		const struct shell *s = shell_at(shell_number(config->member[i].name));

		if (!config->member[i].voter)
			continue;
		voters++;
		votes |= s->number == n;
		others_lead |= s->number != n && s->options.roles & PAXOS_PROPOSER;
		/* A node whose first start is not durable yet can still miss it. */
		if (!s->alive || !paxos_votes(s->paxos) || s->memory.votes != s->disk.votes ||
		    paxos_synced_epoch(s->paxos) != config->epoch ||
		    paxos_config_latest(s->paxos)->epoch != config->epoch)
			return false;
	}
	/* The only first member has nobody to ask. */
	return votes && others_lead && voters >= 3 && known.change_max <= known.chosen_max && known.initial.count > 1 &&
	       is_quorum(config, 1, ~(UINT64_C(1) << n)) && is_quorum(config, 2, ~(UINT64_C(1) << n)) && is_whole();
}

static void note_wipe(int n)
{
	memset(&known.promised[n], 0, sizeof(known.promised[n]));
	known.lives[n]++;
	known.wiped++;
	known.last_wiped = n;
}

#endif
