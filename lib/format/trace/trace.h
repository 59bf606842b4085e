/*
 * trace: what happened on the network, a JSON object a line, as faultline-trace(5) has it.
 *
 *     {"trace":1,"version":"0.4.0","seed":7,"lockstep":true,"command":["raft-node"],"nodes":["n1","n2","n3"],
 *      "options":["--loss","0.1"]}                                                            (one line)
 *     {"at":0,"event":"start","node":"n1"}
 *     {"at":10,"event":"send","src":"n1","dest":"n2","seq":1,"message":{...the line as it was sent...}}
 *     {"at":10,"event":"duplicate","src":"n1","dest":"n2","seq":1}            a second copy is under way: "copy":2
 *     {"at":10,"event":"corrupt","src":"n1","dest":"n2","seq":1,"text":"{\"sr"}          what will arrive in its place
 *     {"at":25,"event":"deliver","src":"n1","dest":"n2","seq":1}
 *     {"at":26,"event":"drop","src":"n1","dest":"n2","seq":1,"copy":2,"why":"partition"}
 *     {"at":28,"event":"ready"}                        the command of --ready has succeeded
 *     {"at":30,"event":"fault","fault":{"type":"crash","node":"n1","id":3,"for":"1s"}}   plan.h's print, no at
 *     {"at":30,"event":"trigger","node":"n1","point":"after write log","fault":{...a plan's line...}}
 *     {"at":30,"event":"fault","fault":{...},"triggered":true}                 follows it, except for a single disk error
 *     {"at":30,"event":"flush","node":"n1","file":"log","start":27,"end":30,"result":"ok"}
 *     {"at":30,"event":"death","node":"n1","signal":9,"asked":true}            or "status":3
 *     {"at":30,"event":"lost","node":"n1","file":"log","change":"write","from":0,"to":9,"written":28,"why":"crash"}
 *     {"at":30,"event":"damage","node":"n1","fault":{"type":"damage",...}}     with the chosen file, offset and how
 *     {"at":99,"event":"fault","fault":{"type":"restart",...},"ends":true}     by an earlier order's own time
 *     {"at":99,"event":"peer","node":"n4"}             a node elsewhere has come, or, "forget", has gone
 *     {"at":99,"event":"connect","src":"db.1","dest":"db"}       the first client of a server of --tcp; what it sends is text
 *     {"at":99,"event":"close","src":"db","dest":"db.1"}         dest hears that src sends no more; "reset": it is over at once
 *     {"at":99,"event":"reset","src":"db","dest":"db.2","why":"crash"}          not src did it, but a fault
 *     {"at":100,"event":"end"}
 *
 * `at` is nanoseconds since the run began, never falling; `seq` the message's number on its link, from 1; "copy" is left
 * out for the first.  A message that is no JSON object, or nested more than WIRE_DEPTH_MAX deep, stands as "text", a
 * string, for "message".  Bytes that a string cannot tell (no UTF-8, a NUL) stand in base64, as "text_base64" for
 * "text"; so do names, as "src_base64" and "dest_base64".  why: loss, burst, rate, partition, down (the node does not
 * run), queue (it does not read), nobody (no such name), asleep (under way when the run ended).
 * Lines of `net` to nodes (init, peer_down) are messages too, from src "net"; ticks and idle are not in it.
 */
#ifndef TRACE_TRACE_H
#define TRACE_TRACE_H

#include "lib/core/fault/fault.h"
#include "lib/base/json/wire.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum {
	TRACE_VERSION = 1,
	TRACE_LINE_BYTES_MAX = 40 << 20,
	TRACE_WHY_BYTES_MAX = 64,
};
#define TRACE_AT_MAX (UINT64_C(1) << 62)

enum trace_event_kind {
	TRACE_HEADER, TRACE_SEND, TRACE_DUPLICATE, TRACE_CORRUPT, TRACE_DELIVER, TRACE_DROP, TRACE_FAULT, TRACE_START,
	TRACE_DEATH, TRACE_END,
	TRACE_PEER,
	TRACE_CONNECT, TRACE_CLOSE, TRACE_RESET,        /* connections to servers */
	TRACE_READY,
	TRACE_TRIGGER, TRACE_FLUSH, TRACE_DAMAGE,
	TRACE_OTHER,                    /* an event of a later version: to be passed over */
};

/* --- Writing --- */

struct trace;

struct trace_header {
	uint64_t seed;
	bool lockstep;
	bool stalls;                    /* the programs run so that their threads can stall */
	bool short_delay;               /* the hosts start only nanoseconds apart, because a packet can be that fast */
	const char *const *nodes;
	size_t node_count;
	char *const *command;           /* NULL at the end; NULL: none */
	const char *const *options;     /* as given, without --trace, --replay and their files; NULL at the end */
};

/*
 * NULL: errno.  The file is made anew.  Written in large pieces, each of whole lines; -1 of trace_flush or trace_close:
 * errno of the first write that failed, after which no more is written.  SIGPIPE is the caller's to ignore.
 */
__attribute__((warn_unused_result))
struct trace *trace_open(const char *path, const struct trace_header *);
__attribute__((warn_unused_result))
int trace_flush(struct trace *);
__attribute__((warn_unused_result))
int trace_close(struct trace *);

struct trace_link { struct wire_text src, dest; };
uint64_t trace_link_hash(struct trace_link);

/* `at` is never less than in the call before; a line is without its newline; names are WIRE_NAME_BYTES_MAX at most. */
void trace_send(struct trace *, uint64_t at, struct trace_link, uint64_t seq, const char *line, size_t len);
void trace_duplicate(struct trace *, uint64_t at, struct trace_link, uint64_t seq);
void trace_corrupt(struct trace *, uint64_t at, struct trace_link, uint64_t seq, unsigned copy, const char *text,
		   size_t len);
void trace_deliver(struct trace *, uint64_t at, struct trace_link, uint64_t seq, unsigned copy);
void trace_drop(struct trace *, uint64_t at, struct trace_link, uint64_t seq, unsigned copy, const char *why);
void trace_fault(struct trace *, uint64_t at, const struct fault_order *);
void trace_start(struct trace *, uint64_t at, const char *node);
/* `status` as waitpid has it. */
void trace_death(struct trace *, uint64_t at, const char *node, int status, bool asked);
/* A change that a node's file has lost.  The reader returns this event as TRACE_OTHER. */
struct trace_loss {
	const char *node, *file, *change, *why;
	uint64_t from, to, written;
};
void trace_lost(struct trace *, uint64_t at, const struct trace_loss *);
/* `node` has made the call of the order's trigger.  `point` describes it. */
void trace_trigger(struct trace *, uint64_t at, const char *node, const char *point, const struct fault_order *);
/* The order has one node, and leaves no choice open. */
void trace_damage(struct trace *, uint64_t at, const struct fault_order *);
/* A flush of a node's file that has ended. */
struct trace_disk_flush {
	const char *node, *file, *result;
	uint64_t start, end;
};
void trace_flushed(struct trace *, uint64_t at, const struct trace_disk_flush *);
void trace_peer(struct trace *, uint64_t at, const char *node, bool gone);
/* Its kind is CONNECT, CLOSE or RESET; why may be NULL. */
void trace_connection(struct trace *, uint64_t at, enum trace_event_kind, struct trace_link, const char *why);
void trace_ready(struct trace *, uint64_t at);
void trace_end(struct trace *, uint64_t at);

/* --- Reading --- */

enum trace_flush_result { TRACE_FLUSH_OK, TRACE_FLUSH_FAILED, TRACE_FLUSH_INTERRUPTED };

/* Texts are valid until the next trace_next. */
struct trace_event {
	enum trace_event_kind kind;
	uint64_t line;                  /* in the file, from 1 */
	uint64_t at, seq;
	unsigned copy;                  /* 1 or 2 */
	struct wire_text src, dest;     /* decoded */
	struct wire_text node;
	struct wire_text message;       /* an object as it stands; p NULL where it was text */
	struct wire_text text;          /* decoded; TRIGGER: the point; FLUSH: the file, empty for sync */
	struct wire_text why;           /* of CONNECT, CLOSE and RESET: may be empty */
	struct wire_text fault;         /* JSON, for plan_parse as a body; TRIGGER: as a plan's line */
	uint64_t start, end;            /* FLUSH: start <= end, and both can be later than `at` */
	enum trace_flush_result result;
	bool ends, asked, triggered;
	int status, signal;             /* signal 0: none */
	struct wire_text json;          /* the whole line; HEADER: read further by trace_header_strings */
	uint64_t seed;                  /* HEADER */
	struct wire_value version;      /* HEADER: of the program, unchecked */
	bool lockstep;
};

struct trace_reader;
/* path "-": stdin.  NULL: errno. */
__attribute__((warn_unused_result))
struct trace_reader *trace_reader_open(const char *path);
void trace_reader_free(struct trace_reader *);
/*
 * 1, 0 at the end, or -1, now and ever after: what is wrong and in which line (0: errno, while reading).  The first event
 * is the HEADER, or it is wrong.  An event has all that its kind needs.
 */
__attribute__((warn_unused_result))
int trace_next(struct trace_reader *, struct trace_event *);
const char *trace_reader_error(const struct trace_reader *, uint64_t *line);
/*
 * Call it right after -1, or with the NULL of trace_reader_open.  Writes the line and the cause.  Returns 0 if the line
 * is wrong, or errno if the file cannot be read.
 */
int trace_reader_why(const struct trace_reader *, char *why, size_t why_bytes);
/* Parses the order of a FAULT, a TRIGGER or a DAMAGE.  Its time counts from the start of the run.  0, or -1 and error. */
struct plan_error;
int trace_parse_order(struct fault_order *, const struct trace_event *, uint64_t ready_ns, struct plan_error *);
/* True for the trigger of a stall. */
bool trace_is_stall(const struct trace_event *);
/* Appends a text such as "power failure on n1 after unlink snapshot, before rename new to snapshot". */
void trace_describe_trigger(struct buf *, const struct trace_event *);
/* Appends a text such as "n1 'n1/log': a bit of byte 77 flipped". */
void trace_describe_damage(struct buf *, const struct trace_event *);
/* Declares the current line wrong, so that trace_next fails from now on.  Returns -1. */
__attribute__((format(printf, 2, 3), cold))
int trace_refuse(struct trace_reader *, const char *fmt, ...);
/*
 * After -1: was the wrong line the last one, without its newline, and not the header?  So may end the trace of a run that
 * was killed.
 */
bool trace_reader_torn(const struct trace_reader *);
/*
 * The strings of a header's array `name` ("nodes", "command", "options"), one at a time: false at the end.  `i` from 0.
 * Cut where there is no more room.
 */
bool trace_header_string(const struct trace_event *, const char *name, size_t i, char *out, size_t room);

/*
 * --- Replay: the fates that a trace tells ---
 *
 * A copy that was delivered is under way as long as it was then.  One that was dropped, is dropped again: when it was sent
 * or after as long, for the same reason; but what was dropped for down, queue, nobody or asleep arrives, and what becomes
 * of it shows again.  A copy with neither line arrives at once.  So to take out a drop is to let it pass, and to move
 * the at of a deliver, or to make it a drop, does just that.  Of faults, deaths and starts the orders alone count.
 */

struct trace_replay;
/* NULL: what is wrong is in why (line, cause), and errno is 0, or what failed. */
__attribute__((warn_unused_result))
struct trace_replay *trace_replay_read(const char *path, char *why, size_t why_bytes);
void trace_replay_free(struct trace_replay *);
uint64_t trace_replay_seed(const struct trace_replay *);
/* Returns the version of the program that wrote the trace, or "" if the header has none. */
const char *trace_replay_version(const struct trace_replay *);
/* Returns the argument of the run's --start, or "". */
const char *trace_replay_start(const struct trace_replay *);
/* True if the run used --fault-chain and reached its `calm`, which marks the end of a workload's load. */
bool trace_replay_chained(const struct trace_replay *);
/* As in struct trace_header. */
bool trace_replay_has_stalls(const struct trace_replay *);
bool trace_replay_has_short_delay(const struct trace_replay *);
/* True if the trace has a `ready` event. */
bool trace_replay_has_ready(const struct trace_replay *);
/* Returns its faults as a plan, without those that end others by time.  Their times count from `ready`, if any. */
const struct fault_order *trace_replay_orders(const struct trace_replay *, size_t *count);

/* Texts are the replay's. */
struct trace_fate {
	const char *why;                /* dropped when sent, all of it; NULL: not */
	unsigned copies;                /* 1 or 2 */
	struct {
		uint64_t delay_ns;
		const char *why;        /* dropped when it should have arrived; NULL: delivered */
		bool when_sent;         /* dropped before that, when it was sent; delay_ns is 0 */
		const char *text;       /* arrives instead; NULL: as it was sent */
		size_t text_len;
	} copy[FAULT_COPIES_MAX];
};
/* The fate of message `seq` of that link; false: the trace has no such message, which passes at once. */
bool trace_replay_fate(const struct trace_replay *, struct trace_link, uint64_t seq, struct trace_fate *);

#endif
