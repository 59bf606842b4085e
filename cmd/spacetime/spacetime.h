/*
 * spacetime: a trace as a picture: a line a process, time along it, messages between the lines; or as text, a line
 * an event.
 *
 * The picture is a function of the arguments: the same bytes on every machine.  Memory that runs out ends the
 * process (must_malloc): events_max bounds what is kept.
 */
#ifndef SPACETIME_SPACETIME_H
#define SPACETIME_SPACETIME_H

#include "lib/format/trace/trace.h"

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

enum {
	SPACETIME_LANES_MAX = 64,       /* lines drawn */
	SPACETIME_CLIENTS_MAX = 6,      /* of them clients', where none are named; the others share one more */
	SPACETIME_EVENTS_DEFAULT = 2000,
	SPACETIME_SPOTS_MAX = 16,
	SPACETIME_COLUMNS = 100, SPACETIME_COLUMNS_MIN = 60, SPACETIME_COLUMNS_MAX = 4000,
	SPACETIME_FLIGHTS_MAX = 1 << 20,        /* messages on their way that are known at once; further ones have no type */
};

/* A client's first request at or after a time, with its reply; or a node at that time. */
struct spacetime_spot { struct wire_text name; uint64_t at; const char *label; };

/* All is the caller's, and is kept until spacetime_free. */
struct spacetime_options {
	uint64_t from_ns, to_ns;        /* what is shown; to_ns UINT64_MAX: to the end */
	const char *nodes;              /* names or globs with '*', parted by commas, in that order; NULL: all */
	/*
	 * Of messages' bodies, parted by commas: names, globs, "heartbeats" or "pre-vote"; with '!' in front, all but these;
	 * NULL: all.
	 */
	const char *types;
	const char **key;               /* only the messages about these keys are shown */
	size_t keys;                    /* 0: all */
	const char *title;              /* NULL: the header's command */
	bool across;                    /* time from left to right, else down */
	bool linear;                    /* no stretch of time is shortened */
	bool no_clients;
	uint64_t events_max;            /* messages and faults that are drawn, those that come first; 0: the default */
	/* Highlighted, and shown with about events_max messages around them.  Not with from_ns, to_ns or linear. */
	struct spacetime_spot spot[SPACETIME_SPOTS_MAX];
	size_t spots;
	uint64_t pixels;                /* the greatest height, 800 or more; 0: any.  Not with across. */
	unsigned columns;               /* of text; 0: SPACETIME_COLUMNS */
	bool colour;                    /* of text */
};

/* --- The picture --- */

struct spacetime;
struct spacetime *spacetime_new(const struct spacetime_options *);
/* The next event, the header first. */
void spacetime_add(struct spacetime *, const struct trace_event *);
/* The trace stopped at this line, in the midst of it: said in the caption. */
void spacetime_torn(struct spacetime *, uint64_t line);
/* Finds the first item of options.nodes that matches no process of the trace.  Returns false if there is none. */
bool spacetime_nobody(const struct spacetime *, struct wire_text *item);
/* Returns true if a message so far is about a key of options.key. */
bool spacetime_has_key(const struct spacetime *);
/* Returns the first spot that matches nothing in the trace, or NULL.  Only if it is NULL can the diagram be drawn. */
const struct spacetime_spot *spacetime_unmatched(const struct spacetime *);
/* One clause on what the limit left out, into out; false: nothing. */
bool spacetime_excess(const struct spacetime *, char *out, size_t room);
/* The whole SVG, once, after the last event.  Failed writes are left to ferror. */
void spacetime_svg(struct spacetime *, FILE *);
void spacetime_free(struct spacetime *);

/* --- The text --- */

/* In place of spacetime_add: writes a line, or none where the options leave the event out. */
void spacetime_text_add(struct spacetime *, const struct trace_event *, FILE *);

#endif
