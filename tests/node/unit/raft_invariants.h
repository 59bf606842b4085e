/*
 * raft_invariants: what must hold of Raft's cores after every step and of every message, wherever they run:
 *
 *	votes                   one a term and node, across crashes
 *	log matching            an (index, term) is one entry, with one before it
 *	leader completeness     a new leader has all that was ever committed
 *	durability              what a leader commits is of its term, and on the disks of a majority, of those that the configuration
 *				means: a disk that was lost counts until then; no promise leaves a node before its disk has it
 *	leases                  who heard a leader votes for nobody else for a while; who would answer a read at once has the word of
 *				a majority, for LEASE_ROOM_NS more; once something is committed, nobody who lacks it would
 *	members                 who becomes a voter has what was committed when it came
 *
 * Included behind raft_shell.h by who has ENTRIES_MAX, LEASE_ROOM_NS, holds(condition, what) and the nodes:
 */
#ifndef TESTS_UNIT_RAFT_INVARIANTS_H
#define TESTS_UNIT_RAFT_INVARIANTS_H

static struct shell *shell_at(int n);           /* nullptr: there is no such node */
static bool shell_runs(int n);
static uint64_t shell_clock(int n);

enum { TERMS_MAX = 1 << 13, LIVES_MAX = 6 };

/* An entry that was seen at an index, by term. */
struct seen {
	raft_term term, before;
	uint64_t id;
	struct seen *next;
};

static struct {
	raft_term led[SHELL_NODES_MAX];         /* 0: it does not */
	uint8_t voted[TERMS_MAX][SHELL_NODES_MAX];
	raft_term voted_max;
	struct seen *seen[ENTRIES_MAX];
	raft_index seen_max;
	raft_index change_max;          /* the last that a change of members was sent for */
	/* Committed: of which term, and by the leader of which. */
	struct { raft_term term, by; uint64_t id; } committed[ENTRIES_MAX];
	raft_index committed_max;
	/* Whom it heard last, and until when it votes for nobody else, by its clock. */
	struct { raft_term term; int leader; uint64_t until_ns; } word[SHELL_NODES_MAX];
	raft_index came[SHELL_NODES_MAX];       /* committed when it became a learner */
	/* The disks that a node lost, in order; which of its disks a configuration ever named, by bit. */
	struct store lost[SHELL_NODES_MAX][LIVES_MAX];
	int lives[SHELL_NODES_MAX];
	uint64_t named[SHELL_NODES_MAX];
	int last_wiped;
} known;

/* Before a run, and behind the last: as at the start of the program. */
static void invariants_clear(void)
{
	for (raft_index i = 0; i <= known.seen_max; i++)
		for (struct seen *e; (e = known.seen[i]);) {
			known.seen[i] = e->next;
			free(e);
		}
	memset(known.voted, 0, (known.voted_max + 1) * sizeof(known.voted[0]));
	memset(known.led, 0, sizeof(known.led));
	memset(known.word, 0, sizeof(known.word));
	memset(known.came, 0, sizeof(known.came));
	for (int n = 1; n < SHELL_NODES_MAX; n++)
		while (known.lives[n] > 0) {
			struct store *lost = &known.lost[n][--known.lives[n]];

			free(lost->item);
			memset(lost, 0, sizeof(*lost));
		}
	memset(known.named, 0, sizeof(known.named));
	known.last_wiped = 0;
	known.voted_max = known.seen_max = known.change_max = known.committed_max = 0;
}

static void check_vote(int voter, raft_term term, int candidate)
{
	holds(term < TERMS_MAX, "terms are few");
	holds(known.voted[term][voter] == 0 || known.voted[term][voter] == candidate, "one vote a term");
	known.voted[term][voter] = (uint8_t)candidate;
	if (term > known.voted_max)
		known.voted_max = term;
}

static void check_entry(raft_index index, const struct item *item, raft_term before)
{
	struct seen *e;

	holds(index < ENTRIES_MAX, "the log fits");
	for (e = known.seen[index]; e && e->term != item->term; e = e->next)
		;
	if (e) {
		holds(e->id == item->id && e->before == before, "log matching");
		return;
	}
	e = malloc(sizeof(*e));
	assert(e);
	*e = (struct seen){ item->term, before, item->id, known.seen[index] };
	known.seen[index] = e;
	if (index > known.seen_max)
		known.seen_max = index;
}

/* Leader completeness: no leader lacks an entry that an earlier term has committed. */
static void check_leader(const struct shell *s)
{
	raft_term term = raft_current_term(s->raft);

	for (raft_index i = s->memory.base + 1; i <= known.committed_max && known.committed[i].by < term; i++)
		holds(i <= store_last(&s->memory) && store_at(&s->memory, i)->id == known.committed[i].id, "leader completeness");
}

static bool is_on_disk(const struct store *d, raft_index index)
{
	if (index <= d->snapshot.index)
		return true;
	return index > d->base && index <= store_last(d) && store_at(d, index)->id == known.committed[index].id;
}

/* Which of its disks the member is: the first, where no other was ever named. */
static bool is_meant(const struct raft_member *m, int n, int life, const struct store *d)
{
	return m->incarnation ? m->incarnation == d->incarnation : life == 0 || (known.named[n] >> life & 1);
}

/* Lost or not. */
static bool member_has(const struct raft_member *m, raft_index index)
{
	int n = shell_number(m->name), life = known.lives[n];
	const struct store *d = &shell_at(n)->disk;

	while (!(is_meant(m, n, life, d) && is_on_disk(d, index)) && life > 0)
		d = &known.lost[n][--life];
	return is_meant(m, n, life, d) && is_on_disk(d, index);
}

/* Of the configuration that the step began with. */
static void check_majority(const struct shell *s, const struct raft_out *out)
{
	bool changed = out->append == RAFT_APPEND_CONFIG;
	const struct raft_config *config = raft_config_at(s->raft, changed ? out->append_first - 1 : UINT64_MAX);
	uint32_t voters = 0, have = 0;

	for (uint32_t i = 0; i < config->count; i++) {
		const struct raft_member *m = &config->member[i];

		voters += m->voter;
		have += m->voter && member_has(m, out->commit_index);
	}
	holds(have > voters / 2, "what is committed is on the disks of a majority");
}

static void check_commit(struct shell *s, const struct raft_out *out, bool led)
{
	for (raft_index i = known.committed_max + 1; i <= out->commit_index; i++) {
		const struct item *item = store_at(&s->memory, i);

		holds(i < ENTRIES_MAX, "the log fits");
		known.committed[i].id = item->id;
		known.committed[i].term = item->term;
		known.committed[i].by = raft_current_term(s->raft);
		known.committed_max = i;
	}
	if (out->commit_index <= s->applied || !led)
		return;
	/* 5.4.2: never by counting replicas of an older term. */
	holds(raft_term_at(s->raft, out->commit_index) == raft_current_term(s->raft), "a leader commits its own term's");
	check_majority(s, out);
}

/* --- Leases: no vote during the quiet period after a leader's message (dissertation 6.4.1) --- */

static void check_word(const struct shell *s, const struct raft_in *in, const struct raft_out *out)
{
	const struct raft_message *m = in->kind == RAFT_RECV ? in->message : nullptr;
	int n = s->number;

	/* The leader told it to run for itself, and trusts nobody's word from then on. */
	if (raft_role(s->raft) == RAFT_CANDIDATE && strcmp(raft_voted_for(s->raft), s->name) == 0)
		known.word[n].until_ns = 0;
	if (!m || !s->options.lease_reads || !s->options.check_quorum || m->term != raft_current_term(s->raft))
		return;
	if (m->type == RAFT_APPEND_ENTRIES || m->type == RAFT_INSTALL_SNAPSHOT) {
		known.word[n].term = m->term;
		known.word[n].leader = shell_number(m->peer);
		known.word[n].until_ns = s->now_ns + s->options.election_min_ns / 10 * 9;
	}
	if (m->type != RAFT_REQUEST_VOTE || m->pre_vote || !out->hard_state || !raft_voted_for(s->raft)[0])
		return;
	holds(m->transfer || shell_number(m->peer) == known.word[n].leader || s->now_ns >= known.word[n].until_ns,
	      "who heard a leader votes for nobody else for a while");
	/* Of one that handed over, or runs again, no word is left; what it asked late, and leads by now, takes back none. */
	if (m->term > known.word[n].term)
		known.word[n].until_ns = 0;
}

static void check_majority_heard(const struct shell *s)
{
	const struct raft_config *config = raft_config_latest(s->raft);
	uint32_t voters = 0, have = 0;

	for (uint32_t i = 0; i < config->count; i++) {
		int n = shell_number(config->member[i].name);

		voters += config->member[i].voter;
		have += config->member[i].voter && (n == s->number || (known.word[n].term == raft_current_term(s->raft) &&
			known.word[n].until_ns > shell_clock(n) + LEASE_ROOM_NS));
	}
	holds(have > voters / 2, "a lease is over before the word that it rests on");
}

static void check_lease(int n)
{
	const struct shell *s = shell_runs(n) ? shell_at(n) : nullptr;

	if (s && raft_role(s->raft) == RAFT_LEADER && raft_commit_index(s->raft) < known.committed_max)
		holds(!raft_would_read(s->raft, shell_clock(n)), "a lease is over before others commit");
}

/* --- Members --- */

static const struct raft_member *member_of(const struct raft_config *config, const char *name)
{
	for (uint32_t i = 0; i < config->count; i++)
		if (strcmp(config->member[i].name, name) == 0)
			return &config->member[i];
	return nullptr;
}

static void check_voters(const struct shell *s, const struct raft_out *out)
{
	const struct raft_config *before, *now = out->append_config;

	if (out->append != RAFT_APPEND_CONFIG)
		return;
	before = raft_config_at(s->raft, out->append_first - 1);
	for (uint32_t i = 0; i < now->count; i++) {
		const struct raft_member *m = &now->member[i], *was = member_of(before, m->name);
		int n = shell_number(m->name);

		if (m->incarnation && m->incarnation == shell_at(n)->disk.incarnation)
			known.named[n] |= UINT64_C(1) << known.lives[n];
		if (!was || (was->voter && !m->voter))
			known.came[n] = known.committed_max;
		if (m->voter && !(was && was->voter))
			holds(is_on_disk(&shell_at(n)->disk, known.came[n]), "who becomes a voter has what was committed when it came");
	}
}

/* Before its `applied` is what the step says. */
static void check_step(struct shell *s, const struct raft_in *in, const struct raft_out *out)
{
	raft_index before = known.committed_max;
	raft_term term = raft_current_term(s->raft);
	bool leads = raft_role(s->raft) == RAFT_LEADER;

	if (leads && known.led[s->number] != term)
		check_leader(s);
	/* A leader that steps out with its last commit still did it as a leader. */
	check_commit(s, out, leads || known.led[s->number] == term);
	known.led[s->number] = leads ? term : 0;
	check_word(s, in, out);
	check_voters(s, out);
	if (leads && s->options.lease_reads && raft_would_read(s->raft, s->now_ns))
		check_majority_heard(s);
	check_lease(s->number);
	for (int n = 1; n < SHELL_NODES_MAX && known.committed_max > before; n++)
		check_lease(n);
}

/* A vote, one's own too, and what an answer says is there. */
static void check_promise(const struct packet *p)
{
	const struct store *d = &shell_at(p->from)->disk;
	const struct raft_message *m = &p->m;

	if ((m->type == RAFT_REQUEST_VOTE_OK && m->vote_granted && !m->pre_vote) || (m->type == RAFT_REQUEST_VOTE && !m->pre_vote)) {
		int candidate = m->type == RAFT_REQUEST_VOTE ? p->from : p->to;

		holds(d->term > m->term || (d->term == m->term && shell_number(d->vote) == candidate),
		      "a vote is on the disk before it is told");
		check_vote(p->from, m->term, candidate);
	} else if (m->type == RAFT_APPEND_ENTRIES || m->type == RAFT_INSTALL_SNAPSHOT) {
		holds(d->term >= m->term, "a term is on the disk before it is led in");
	} else if (m->type == RAFT_APPEND_ENTRIES_OK && m->success) {
		/* A later leader may have cut it again: that is another term's doing. */
		holds(d->term > m->term || m->match_index <= store_last(d) || m->match_index <= d->snapshot.index,
		      "an entry is on the disk before it is acknowledged");
	}
}

/* --- Disks --- */

/* Nobody takes the cluster apart meanwhile. */
static bool is_whole(void)
{
	const struct shell *s = known.last_wiped ? shell_at(known.last_wiped) : nullptr;

	return !s || (s->alive && raft_role(s->raft) != RAFT_LEARNER);
}

static bool has_config(const struct shell *s, const struct raft_config *config)
{
	const struct raft_config *latest = raft_config_latest(s->raft);

	if (latest->count != config->count)
		return false;
	for (uint32_t i = 0; i < config->count; i++) {
		const struct raft_member *a = &latest->member[i], *b = &config->member[i];

		if (strcmp(a->name, b->name) || a->voter != b->voter || a->incarnation != b->incarnation)
			return false;
	}
	return true;
}

/*
 * All that vote are here and know each other, whatever crashes, none waits to be let in, and no change is on anybody's disk or on its way: the loss of
 * one disk more is what the cluster must stand.  `config` is what was committed last.
 */
static bool may_lose_disk(int n, const struct raft_config *config)
{
	const struct raft_member *lost = shell_at(n)->disk.incarnation ? member_of(config, shell_at(n)->name) : nullptr;
	const struct raft_config *first = &shell_at(n)->options.initial;
	uint32_t voters = 0;

	/* Who has left may not know, and is asked as well. */
	for (uint32_t i = 0; i < first->count; i++)
		if (!member_of(config, first->member[i].name) && !shell_at(shell_number(first->member[i].name))->disk.met[n])
			return false;
	for (uint32_t i = 0; i < config->count && lost && lost->voter; i++) {
		const struct shell *s = shell_at(shell_number(config->member[i].name));

		if (!config->member[i].voter)
			continue;
		voters++;
		/* A change that is not committed has taken effect where it is known. */
		if (!s->alive || raft_role(s->raft) == RAFT_LEARNER || !has_config(s, config) ||
		    (s->number != n && !config->member[i].incarnation && !lost->incarnation && !s->disk.met[n]))
			return false;
	}
	/* The only first member has nobody to ask. */
	return voters >= 3 && known.lives[n] < LIVES_MAX && known.change_max <= known.committed_max && shell_at(1)->options.initial.count > 1 && is_whole();
}

static void note_wipe(int n)
{
	for (raft_term t = 0; t <= known.voted_max; t++)
		known.voted[t][n] = 0;
	assert(known.lives[n] < LIVES_MAX);
	store_copy(&known.lost[n][known.lives[n]++], &shell_at(n)->disk);
	known.last_wiped = n;
}

static void check_send(const struct packet *p)
{
	check_promise(p);
	/* What never left a node may be lost and its place taken anew. */
	for (uint32_t i = 0; i < p->m.count; i++) {
		raft_index index = p->m.prev_log_index + 1 + i;

		check_entry(index, &p->items[i], i ? p->items[i - 1].term : p->m.prev_log_term);
		if (p->items[i].config && index > known.change_max)
			known.change_max = index;
	}
}

#endif
