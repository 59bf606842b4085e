/*
 * slow_leader: a leader whose links cannot carry the load gives way to a voter with faster ones.
 *
 * Terms:
 *     survey          the leader asks its followers to probe their links (link_probe.h), at a higher rate than its own
 *     complaint       a follower's link to the leader is overloaded (backlog.h), and its links to a quorum have proved faster
 *     slow            a node that has recently given way (consensus/successor.h)
 *
 * An overload or a complaint starts a survey.  The leader then transfers the leadership to the follower with the most fast links,
 * if those reach a quorum.  Otherwise it repeats the survey after a pause.  follower_links.h is the followers' side.
 *
 * A transfer drains the backlog first.  If that takes longer than a request timeout, the leader resigns instead, and its writes fail as indefinite.
 *
 * The field `links` travels in the messages of the protocol:
 *
 *     {"survey":3,"rate":166000}                      from the leader; the rate is in bytes per second
 *     {"survey":3,"rate":166000,"fast":["n1"],        the result, from a follower; a complaint has no survey
 *      "round_trip_ms":2,"overloaded":true,"slow_disk":true}
 *     {"survey":3,"quiet":true}                       from a leader that surveys others, or drains its backlog; the probes stop
 *     {"flood":1590}                                  from a leader that refuses many forwarded writes of this length (flood.h)
 *     {"slow":true}                                   from a slow node, beside any of the others
 *
 * Invariant: while no link is overloaded and no leader drains, this module adds nothing to a message and starts no transfer.
 */
#ifndef NODE_REQUESTS_SLOW_LEADER_H
#define NODE_REQUESTS_SLOW_LEADER_H

#include "lib/node/requests/wait_class.h"

/*
 * The rate that another node's links must carry, in order to be clearly faster than links of this rate.  The wide margin is a half, and
 * suits a rate that is still uncertain.  The narrow one is a sixth.  The rate of lossy links
 * varies so much that each probe asks for twice that rate.
 */
uint64_t slow_leader_faster_rate(const struct requests *, uint64_t rate, bool is_wide);
/* The pause after a fruitless survey or probe.  Pass the previous pause, or 0 for the first. */
uint64_t slow_leader_next_pause_ns(const struct requests *, uint64_t pause_ns);
/* The link to this follower cannot carry the replies to its clients.  That counts as its complaint. */
void slow_leader_note_slow_replies(struct requests *, const char *follower, uint64_t capacity);
/* During a drain: true if a resignation would pass the leadership to a voter whose links are known to be slow. */
bool slow_leader_has_slow_nominee(const struct requests *);
bool slow_leader_surveys(const struct requests *);
/* True during a survey that leaves this follower out. */
bool slow_leader_surveys_others(const struct requests *, const char *follower);
/* Appends the fields of the running survey, each after a comma. */
void slow_leader_put_survey(const struct requests *, const char *dest, struct buf *);

struct reported_result {
	uint64_t survey;                /* 0: it is a complaint */
	uint64_t rate, round_trip_ms;
	const struct wire_value *fast;
	bool is_overloaded;             /* the follower's link to the leader, so that its earlier complaint still holds */
	bool has_slow_disk;             /* a flush takes the follower longer than the shortest election timeout */
};

void slow_leader_receive_result(struct requests *, struct wire_text sender, const struct reported_result *);

#endif
