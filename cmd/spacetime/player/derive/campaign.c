/* campaign: see campaign.h. */
#include "cmd/spacetime/player/derive/campaign.h"
#include "cmd/spacetime/player/derive/paxos_log.h"
#include "cmd/spacetime/player/derive/raft_log.h"

/* --- Messages --- */

static struct epoch epoch_of(struct scene *s, const struct fieldset *m)
{
	return epoch_parse(s, m, fieldset_has(m, "ballot") ? "ballot" : "term");
}

static bool is_heartbeat(const struct replica *src, const struct fieldset *m)
{
	if (raft_log_recognizes(m))
		return fieldset_has_type(m, "append_entries") || fieldset_has_type(m, "install_snapshot");
	if (!paxos_log_recognizes(m) || epoch_of(src->scene, m).proposer != src->name)
		return false;
	return fieldset_has_type(m, "accept") || fieldset_has_type(m, "chosen");
}

static bool is_vote(const struct fieldset *m)
{
	if (raft_log_recognizes(m))
		return fieldset_is_true(m, "vote_granted") && !fieldset_is_true(m, "pre_vote");
	return paxos_log_recognizes(m) && fieldset_has_type(m, "promise") && !fieldset_is_true(m, "pre");
}

/* A part of a long message may come from a leader, and so may another program's message with a term. */
static bool may_be_heartbeat(const struct fieldset *m)
{
	if (fieldset_has_type(m, "fragment"))
		return true;
	return fieldset_has(m, "term") && !raft_log_recognizes(m) && !fieldset_has_type(m, "status_ok");
}

/* --- Events --- */

static void record(struct replica *r, enum campaign_event event, const struct replica *peer, struct epoch epoch)
{
	struct campaign *c = &r->campaign;

	c->event = event;
	c->at_ns = r->scene->next.at_ns;
	c->epoch = epoch;
	c->peer = peer;
	c->loss = nullptr;
}

void campaign_process_started(struct replica *r)
{
	r->campaign = (struct campaign){ .process = PROCESS_RUNNING, .event = CAMPAIGN_STARTED, .at_ns = r->scene->next.at_ns };
}

void campaign_process_died(struct replica *r)
{
	r->campaign = (struct campaign){ .process = PROCESS_DOWN };
}

static void receive_heartbeat(struct replica *r, const struct replica *leader, struct epoch epoch)
{
	const struct campaign *c = &r->campaign;
	/* The report of a leader's death can overtake its last heartbeat. */
	bool is_late = c->event == CAMPAIGN_LEADER_DOWN && c->peer == leader && leader->campaign.process == PROCESS_DOWN;

	if (!is_late && epoch_compare(epoch, c->epoch) >= 0)
		record(r, CAMPAIGN_HEARTBEAT, leader, epoch);
}

static void receive_peer_down(struct replica *r, struct wire_text name)
{
	const struct campaign *c = &r->campaign;

	if (c->event == CAMPAIGN_HEARTBEAT && wire_text_is(name, c->peer->name))
		record(r, CAMPAIGN_LEADER_DOWN, c->peer, c->epoch);
}

void campaign_delivered(const struct replica *src, struct replica *dest, const struct fieldset *m)
{
	if (fieldset_has_type(m, "peer_down"))
		receive_peer_down(dest, fieldset_unquote(fieldset_get(m, "node")));
	if (!src)
		return;
	if (fieldset_has_type(m, "timeout_now") || fieldset_has_type(m, "prepare_now"))
		dest->campaign.predecessor = src;
	if (is_heartbeat(src, m))
		receive_heartbeat(dest, src, epoch_of(src->scene, m));
	else if (may_be_heartbeat(m))
		dest->campaign.event = CAMPAIGN_UNKNOWN;
}

void campaign_corrupted(struct replica *dest)
{
	dest->campaign.event = CAMPAIGN_UNKNOWN;
}

void campaign_lost(const struct replica *src, struct replica *dest, const struct fieldset *m, const char *how)
{
	if (src && src == dest->campaign.peer && is_heartbeat(src, m))
		dest->campaign.loss = how;
}

void campaign_sent(struct replica *src, const struct replica *dest, const struct fieldset *m)
{
	int order = epoch_compare(src->epoch, src->campaign.epoch);

	if (order >= 0 && src->role == ROLE_LEADER)
		record(src, CAMPAIGN_LED, nullptr, src->epoch);
	else if (order > 0 && src->role == ROLE_CANDIDATE)
		record(src, CAMPAIGN_CANDIDATE, nullptr, src->epoch);
	else if (order > 0 && is_vote(m))
		record(src, CAMPAIGN_VOTED, dest, epoch_of(src->scene, m));
}

/* --- Explanations --- */

static const char *explain_silence(struct scene *s, const struct campaign *c, uintmax_t ms)
{
	const char *silence = scene_text(s, " No heartbeat from %s has arrived for %ju ms", c->peer->name, ms);

	if (ms == 0)
		return "";
	if (c->peer->campaign.process == PROCESS_DOWN)
		return scene_text(s, "%s, and %s is down.", silence, c->peer->name);
	if (c->loss)
		return scene_text(s, "%s: at least one was lost %s.", silence, c->loss);
	return scene_text(s, "%s.", silence);
}

const char *campaign_explain(const struct replica *r, const struct fieldset *request)
{
	const struct campaign *c = &r->campaign;
	struct scene *s = r->scene;
	uintmax_t ms = (s->next.at_ns - c->at_ns) / 1000000;

	if (c->process != PROCESS_RUNNING)
		return "";
	if (fieldset_is_true(request, "transfer"))
		return c->predecessor ? scene_text(s, " %s has handed the leadership over to it.", c->predecessor->name) : "";
	switch (c->event) {
	case CAMPAIGN_STARTED:
		return scene_text(s, " No heartbeat has arrived since %s started %ju ms ago.", r->name, ms);
	case CAMPAIGN_HEARTBEAT:
		return explain_silence(s, c, ms);
	case CAMPAIGN_LEADER_DOWN:
		return scene_text(s, " It has been notified that its leader %s is down.", c->peer->name);
	case CAMPAIGN_VOTED:
		return scene_text(s, " It %s %s %ju ms ago, but has received no new leader's heartbeat.",
				  c->epoch.proposer ? "promised the ballot of" : "voted for", c->peer->name, ms);
	case CAMPAIGN_CANDIDATE:
		return scene_text(s, " It has not won its election for %s within %ju ms.", epoch_title(s, c->epoch), ms);
	case CAMPAIGN_LED:
		return scene_text(s, " It no longer leads %s, and has received no new leader's heartbeat.", epoch_title(s, c->epoch));
	case CAMPAIGN_UNKNOWN:
		break;
	}
	return "";
}
