/* unrepeatable: records that the real machine has affected the run, so that its seed may not reproduce it. */
#ifndef SIMTIME_UNREPEATABLE_H
#define SIMTIME_UNREPEATABLE_H

struct unrepeatable {
	bool marked;
	bool outside_peer;              /* a peer outside the run has been reported as a reason */
};

extern struct unrepeatable unrepeatable __asm__("simtime_unrepeatable");

/* Marks the run.  Each format is reported once. */
[[gnu::format(printf, 1, 2)]]
void mark_unrepeatable(const char *fmt, ...);

#endif
