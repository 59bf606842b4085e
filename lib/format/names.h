/*
 * names: the names that one tool writes and another reads, in options and in traces.
 */
#ifndef FORMAT_NAMES_H
#define FORMAT_NAMES_H

/* The isolation levels that lincheck checks, the strongest first.  netfault passes the name on to lincheck. */
enum judge_level {
	JUDGE_STRICT, JUDGE_SERIALIZABLE, JUDGE_SNAPSHOT, JUDGE_READ_COMMITTED, JUDGE_READ_UNCOMMITTED, JUDGE_LEVELS
};
extern const char *const judge_level_name[JUDGE_LEVELS + 1];    /* ends with nullptr */

/* Maelstrom's services.  netfault runs them, and spacetime finds their names in traces. */
enum { SERVICES = 4 };
extern const char *const service_name[SERVICES + 1];            /* ends with nullptr */

#endif
