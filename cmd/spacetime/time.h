/*
 * time: time as a length: linear, at one scale for the whole picture, but for stretches in which nothing
 * happens, which are shortened and marked.
 *
 * The scale is chosen so that the moments that matter are apart: of a run of ten seconds in which bursts of messages take
 * a millisecond, the bursts are drawn and the rest is breaks.
 */
#ifndef SPACETIME_TIME_H
#define SPACETIME_TIME_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { BREAK_PX = 34 };         /* a shortened stretch */

/* A time whose messages are left out. */
struct gap { uint64_t from, to, messages; };

/* Each gap becomes one broken stretch, which grows with the moments inside it.  The caller frees `at`. */
struct moments { uint64_t *at; size_t n, room; const struct gap *gap; size_t gaps; };
void moments_add(struct moments *, uint64_t at);

struct stretch {
	uint64_t from, to;
	double v0, v1;
	bool broken;
};

struct timeline {
	struct stretch *stretch;
	size_t n;
	double scale;           /* px a ns, where it is linear */
	double length;
};

/* The moments that have to be apart, in any order (sorted in place); linear: without breaks.  from < to. */
void timeline_init(struct timeline *, struct moments *, uint64_t from, uint64_t to, bool linear);
/* Compresses the timeline evenly if it is longer than `length`. */
void timeline_fit(struct timeline *, double length);
void timeline_release(struct timeline *);
/* Where a time stands; clamped. */
double timeline_v(const struct timeline *, uint64_t at);
/* The stretch a time is in; of two that meet there, the earlier. */
size_t timeline_stretch(const struct timeline *, uint64_t at);

/* Adds round times along it, about `apart` px from each other, and at least one in a stretch that has room. */
void timeline_ticks(const struct timeline *, double apart, struct moments *ticks);

/* A time as text, for one %s: `time_text(ns).s` lives as long as the expression. */
struct time_text { char s[32]; };
/* "48 ms", "1.5 s" */
struct time_text time_span_text(uint64_t ns);
/* Milliseconds with as many decimals as it has, at most 6. */
struct time_text time_text(uint64_t ns);

#endif
