/*
 * ketama: the family of rings that began with last.fm's libketama (Jones 2007).
 *
 * A server has some number of labels "NAME-0", "NAME-1", ...; the digest of a label is one or more points; a key belongs to
 * the first point at or after its own hash.  The members of the family differ in what NAME is, in how many labels a weight
 * gives, in how they round that number, in the digest, and in which of two servers with an equal point gets it: that is the
 * table in ketama_family.c, a row a program.
 *
 * Most count the labels by a server's part of all weights, so that any change may move points of all servers.  Those with
 * RING_KETAMA do it in floating point: at some sizes of a cluster all servers, weights equal, have a label less than at
 * others, and one node more moves keys between all of them.
 */
#ifndef RING_KETAMA_H
#define RING_KETAMA_H

#include "lib/core/ring/algo.h"

enum { KETAMA_LABELS = 40, KETAMA_POINTS = 160, KETAMA_WORDS = 4 };

enum ketama_label {
	LABEL_AS_IS,            /* the name as the list has it */
	LABEL_SHORT,            /* "host" alone at the default port, else "host:port" */
	LABEL_PORT,             /* "host:port", with the default port if the name has none */
	LABEL_STRIPPED_PORT,    /* the same less a leading slash: Java's "/ip:port" if there is no host name */
	LABEL_SLASH_PORT,       /* the same after a slash */
};

enum ketama_count {
	COUNT_40,
	COUNT_100,
	COUNT_160_A_WEIGHT,
	COUNT_INTEGER,          /* 40 * servers * weight div total */
	COUNT_DOUBLE,           /* floor(weight / total * 40 * servers), left to right in doubles */
	COUNT_DOUBLE_160,       /* floor(160 * servers * weight / total), the division in doubles */
	COUNT_FLOAT_DOUBLE,     /* the share in float, the product in doubles, then float again */
	COUNT_FLOAT,            /* all in float, 1e-10 added in float */
	COUNT_FLOAT_EPSILON,    /* in float, but 1e-10 added as a double before the last rounding */
};

/* The server, by its place in the list, that gets a point of two; or the one with the shorter name. */
enum ketama_tie { TIE_FIRST, TIE_LAST, TIE_SHORTEST };

struct ketama {
	const struct ring_algo *algo;
	enum ketama_label label;
	enum ketama_count count;
	enum ketama_tie tie;
	void (*digest)(const char *label, size_t len, uint64_t point[KETAMA_WORDS]);
	uint32_t points;        /* of each digest */
	uint64_t weight_max;    /* what the program's sum of weights can hold; 0: any */
	const char *port;       /* the default, with its colon */
	const char *socket;     /* what stands behind the path of a socket; NULL: a path is a name like others */
	bool bare;              /* the brackets of an IPv6 address are taken off */
	char between;           /* name and number; 0: a dash */
};

/* weighted: a weight is above 1, at which some programs change to another rule. */
const struct ketama *ketama_row(const struct ring_algo *, bool weighted);

/* Labels of a server of `weight` > 0 among so many whose weights sum up to `total`. */
uint32_t ketama_labels(const struct ketama *, uint32_t weight, uint64_t total, uint32_t servers);

/* Is the name of node a before that of b as twemproxy sorts them: shorter, or as long and less? */
bool ketama_shorter(const struct ketama *, const struct ring *, uint32_t a, uint32_t b);

int ketama_build(struct ring *);

#endif
