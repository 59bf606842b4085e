/*
 * A plan is the text that determines a run:
 *
 *     set paxos 1                        a setting of the list below
 *     knob KV_SESSIONS_MAX 4             a limit of the nodes (lib/core/kit/knob.h)
 *     120500 crash n1,n2 300             at this microsecond, an action of actions.c
 *
 * Any line can be left out, which is how a plan is shrunk. An action does nothing where the manual forbids it.
 */
#ifndef SEARCH_PLAN_H
#define SEARCH_PLAN_H

#include "lib/base/buf.h"
#include "tests/node/search/frame.h"

/* Name and default. A set of nodes is a number in which n1 counts 1, n2 counts 2, n3 counts 4, and so on. */
#define SETTINGS(X) \
	X(seed, 1)                      /* of the network, the disks and the nodes */ \
	X(length_ms, 1000)              /* until the faults end */ \
	X(paxos, 0) \
	X(first, 3)                     /* the number of first members */ \
	X(spare, 0)                     /* the number of nodes that start with --join */ \
	X(absent, 0)                    /* the set of first members that never start */ \
	X(by_init, 0)                   /* nodes get the first members from `init` */ \
	X(wait_for_all, 0) \
	X(in_memory, 0)                 /* --volatile */ \
	X(quorum1, 0) \
	X(quorum2, 0) \
	X(grid, 0)                      /* the first members form two rows */ \
	X(plain, 0)                     /* the set that starts without options for quorums */ \
	X(passive, 0)                   /* the set with --roles acceptor */ \
	X(voteless, 0)                  /* the set with --roles learner */ \
	X(voteless_propose, 0)          /* they have the proposer role too */ \
	X(priorities, 0)                /* one decimal digit per node; the last one is for n1 */ \
	X(lease_reads, 0) \
	X(metrics, 0) \
	X(election_ms, 150) \
	X(heartbeat_ms, 0) \
	X(request_ms, 1000)             /* the request timeout, before the allowance for slow disks and distant nodes */ \
	X(machine, 0)                   /* 1: with snapshots, 2: without */ \
	X(snapshot_entries, 0) \
	X(snapshot_kb, 0) \
	X(segment_kb, 16) \
	X(small, 0)                     /* all limits of bytes are divided by about 1024 */ \
	X(few_answers, 0)               /* sessions keep only a few short answers */ \
	X(delay_us, 1000)               /* of a line between nodes */ \
	X(far, 0)                       /* the set of nodes whose lines take far_ms longer */ \
	X(far_ms, 0) \
	X(rate_kbit, 0)                 /* the bandwidth of each link, per second; 0: unlimited */ \
	X(queue_bytes, 0)               /* a link drops a line if more than this waits for it; 0: never */ \
	X(loss, 0)                      /* of 1000 lines */ \
	X(late, 0) \
	X(twice, 0) \
	X(echoes, 0)                    /* of 100 rare lines: an earlier line of that type arrives again first */ \
	X(batch_us, 0)                  /* a node reads its input only this often */ \
	X(turns, 200)                   /* see struct order */ \
	X(disk_us, 0) \
	X(fast_disks, 0)                /* the set whose disks take a tenth of that */ \
	X(program_us, 0) \
	X(fast, 0)                      /* the set whose clocks run a tenth faster, and are set anew at each start */ \
	X(power, 0)                     /* nodes keep a journal for power failures */ \
	X(volume_kb, 0)                 /* the space for each node's files until the faults end */ \
	X(memory_kb, 0)                 /* the budget of the nodes in `tight` until the faults end */ \
	X(tight, 0) \
	X(progress, 0)                  /* small writes must succeed during the faults: see progress.c */ \
	X(any_loss, 0)                  /* more directories can be lost than the cluster tolerates */ \
	X(last_copies, 0)               /* one rollback leaves the last copies of writes on some nodes: see last_copy.c */ \
	X(mistakes, 0)                  /* the operator makes mistakes, and starts the nodes with the defaults: see mistake.h */ \
	X(other_writes, 0)              /* of the other cluster; 0: there is none */ \
	X(other_first, 0)               /* the number of its nodes; 0: as `first` */ \
	X(other_protocol, 0)            /* it does not use the protocol of the plan */ \
	X(other_restored, 0)            /* it is then restored from its backup, and gets one write less than this */ \
	X(other_snapshot, 0)            /* its nodes take a snapshot in the end */ \
	X(down, 0)                      /* the set that stays down in the end, as far as a quorum remains */ \
	X(down_leader, 0)               /* the leader is the first of them */ \
	X(down_hangs, 0)                /* they run, but their disks hang */ \
	X(down_cut, 0)                  /* they run, but 1: hear nothing, 2: are not heard */ \
	X(down_full, 0)                 /* they run, but their disks are full */ \
	X(fills_last, 0)                /* the last stage fills all disks */ \
	X(damages_last, 0)              /* the last stage damages all running nodes, and restarts them after their repairs */ \
	X(outgrown, 0)                  /* the keys outgrow a follower's volume for a while; 2: it is then wiped */ \
	X(outgrows_memory, 0)           /* its memory, and not its volume */ \
	X(idle, 0)                      /* no writes hide in the end what is stuck without them */ \
	X(expiry, 0)                    /* a key gets a timer in the end */ \
	X(churn, 0)                     /* leaders keep changing while the last leases and timers end; 2: quickly */ \
	X(bulk_bytes, 0)                /* the size of the values in the stage of bulk.c; 0: no such stage */ \
	X(bulk_percent, 0)              /* of the bandwidth that they take */ \
	X(bulk_forwarded, 0)            /* a follower gets the writes */ \
	X(bulk_outage_ms, 0)            /* another follower is down for this time */ \
	X(bulk_snapshots, 0)            /* it needs a snapshot afterwards */ \
	X(bulk_failover, 0)             /* in the end the leader crashes during a write; 2: which one follower misses */ \
	X(unequal_ms, 0)                /* the length of the load in the stage of unequal.h; 0: no such stage */ \
	X(weak_uplink, 0)               /* the set whose links send only uplink_kbit in that stage */ \
	X(uplink_kbit, 0) \
	X(uplink_shared, 0)             /* all links of such a node share that rate */ \
	X(weak_disk, 0)                 /* the set whose disks take up to weak_disk_ms per operation */ \
	X(weak_disk_ms, 0) \
	X(slow_from_ms, 0)              /* these uplinks and disks are slow from this time of the load on */ \
	X(slow_until_ms, 0)             /* 0: until the load ends */ \
	X(weak_memory, 0)               /* the set whose budget is weak_memory_kb, for the whole run */ \
	X(weak_memory_kb, 8192) \
	X(weak_volume, 0)               /* the set that has weak_volume_kb of free space when the stage starts */ \
	X(weak_volume_kb, 65536) \
	X(first_leader, 0)              /* a set with the node that leads when the load starts */ \
	X(load_bytes, 0)                /* of each value */ \
	X(load_kbit, 0)                 /* of all values, per second; 0: there is only one write */ \
	X(load_keys, 1) \
	X(load_clients, 0)              /* at most this many writes wait for a reply; 0: any number */ \
	X(load_entrance, 0)             /* an enum entrance */ \
	X(transfer_ms, 0)               /* at this time of the load, a client requests a transfer to a healthy node */

struct settings {
#define X(name, usual) uint64_t name;
	SETTINGS(X)
#undef X
};

extern struct settings set;

/* Takes the settings and knobs of the text and keeps its actions. Ends the process at a bad line. */
void plan_read(const char *text);
/* The value of a knob, or `usual` if the plan does not set it. */
uint64_t plan_knob(const char *name, uint64_t usual);
/* The environment of the nodes. */
char **plan_environment(void);
/* The time of the next action, or NEVER. */
uint64_t plan_next_ns(void);
/* The next action, without its time. */
const char *plan_take(void);

/* --- draw*.c: a seed writes its plan while it runs --- */

#define FEATURES(X) \
	X(paxos, 50) X(lease_reads, 30) X(quorums, 30) X(grid, 15) X(roles, 20) X(machine, 15) X(in_memory, 6) \
	X(timers, 20) X(clocks, 20) X(other_quorums, 25) X(long_lines, 25) X(long_run, 12) X(odd_texts, 30) \
	X(metrics, 10) X(idle, 45) X(echoes, 30) X(pipelines, 40) X(probes, 60) X(outages, 30) X(early, 8) \
	X(relapses, 40) X(rivals, 4) X(deafness, 35) \
	X(by_init, 20) X(absent, 8) X(snapshots, 85) X(small, 55) X(knobs, 85) X(few_sessions, 35) \
	X(few_answers, 30) X(few_changes, 40) X(few_waiting, 20) X(batches, 50) X(far, 10) X(slow_disk, 15) \
	X(loss, 45) X(late, 50) X(twice, 40) X(cuts, 60) X(holds, 35) X(crashes, 65) X(power, 50) X(trips, 40) \
	X(disk_errors, 15) X(stops, 25) X(pauses, 30) X(stalls, 35) X(clogs, 20) X(hints, 25) X(wipes, 45) \
	X(any_loss, 30) X(damage, 25) X(live_damage, 20) X(restore, 20) X(anew, 15) X(strangers, 60) X(floods, 8) \
	X(bad_programs, 70) X(bad_commands, 70) X(aimed, 65) X(down, 45) X(churn, 30) X(members, 50) \
	X(transfers, 45) X(txn, 80) X(leases, 55) X(watches, 45) X(sessions, 65) X(needs, 30) X(merges, 30) \
	X(registers, 60) X(backups, 40) X(same_text, 25) X(big, 45) X(many_keys, 25) X(malformed, 20) X(bursts, 35) \
	X(full_disks, 20) X(small_volumes, 8) X(deletions, 15) X(rollbacks, 2) \
	X(fragments, 70) X(slow_links, 35) X(short_queues, 35) X(throttles, 30) X(bulk, 0) X(expiry, 35) \
	X(progress, 25) X(minority, 4) X(overwrites, 8) X(large_replies, 8) X(large_register, 10) X(small_budget, 8) \
	X(outgrown, 5) X(packing, 45) X(stranding, 8) X(markers, 20) X(tiny_memory, 8) X(clients, 25) \
	X(last_copies, 0) X(priorities, 30) \
	X(mistakes, 0) X(foreign_files, 0) X(peer_files, 0) X(wrong_lists, 0) X(forgotten_joins, 0) X(unmounts, 0)

struct features {
#define X(name, percent) bool name;
	FEATURES(X)
#undef X
};

extern struct features with;

/* Takes `+NAME` or `-NAME`, which switches a feature or a theme on or off for all seeds. False: there is none. */
bool draw_force(const char *word);
/* The factor for the weight of a request or fault that belongs to this member of `with`. */
unsigned draw_emphasis(const bool *feature);
/* Appends the settings and knobs of the seed. */
void draw_settings(uint64_t seed, struct buf *plan);
/* Appends a setting to that plan, unless the value is 0. */
void draw_put(const char *name, uint64_t value);
uint64_t draw_below(uint64_t limit);
bool draw_chance(unsigned percent);
/* From 1 to about `most`; each power of two is as likely as any other. */
uint64_t draw_scale(uint64_t most);
#define DRAW(...) (((const uint64_t[]){ __VA_ARGS__ })[draw_below(sizeof((uint64_t[]){ __VA_ARGS__ }) / 8)])

/* draw_force for the theme on_unequal and its features. */
bool draw_unequal_force(const char *word);
/* True if the seed has that theme: because of the options, or in turn unless they focus on other features. */
bool draw_is_unequal(uint64_t seed, bool has_focus);
/* Appends all settings and knobs of such a seed, and reduces `with` to the features that suit the theme. */
void draw_unequal(struct buf *plan);

/* Each appends an action without its time, or nothing, and returns the time until it wants to draw again. */
uint64_t draw_fault(struct buf *action);
uint64_t draw_mistake(struct buf *action);
uint64_t draw_request(struct buf *action);
/* Sees that a fault has hit these nodes. Returns how soon a request should come, or NEVER. */
uint64_t draw_probe(unsigned victims);
/* Sees the type of a line, or an event at a node. Returns how soon a fault should hit one of the nodes, or NEVER. */
uint64_t draw_aim(unsigned nodes, uint64_t type, bool rare);
/* The nodes that the latest fault has hit. */
unsigned draw_last_victims(void);

#endif
