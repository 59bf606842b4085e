/* config: the mode and the constants of a run.  The top level sets them before the program starts. */
#ifndef SIMTIME_CONFIG_H
#define SIMTIME_CONFIG_H

#include "cmd/simtime/simtime.h"

#define NEVER UINT64_MAX
#define SECOND_NS UINT64_C(1000000000)
/* The simulated machine's uptime when the run starts. */
#define BOOT_NS (1000 * SECOND_NS)

enum {
	CALL_NS = 100,                  /* the virtual time that a trapped call takes */
	BYTE_NS = 1,                    /* and each byte that the program writes */
};

struct sim_config {
	const struct simtime_options *options;
	bool netfault;                  /* netfault controls time and stdin, until a signal from outside ends the run */
	bool host;                      /* --hosts: stdin and stdout carry packets */
	bool disk;                      /* on a host and in a crash test: flushes take time, and file calls are reported */
	bool stalls;                    /* threads can stall, so more calls are trapped, and none takes the fast path */
	bool journal;                   /* --lose-unsynced */
	bool realtime;                  /* only the journal is kept: time is real, and threads run concurrently */
	uint64_t start_unix_ns;
	uint64_t poll_ns;               /* the time that an empty poll takes */
	uint64_t stretch_max_ns;        /* the same in a long polling loop */
	uint64_t clock_read_ns;         /* the time that a clock read takes: poll_ns, or less on a host */
};

/* Host k, counted from 1, has the addresses 10.0.0.0 + k in 10.0.0.0/16, and fd00:: + k in fd00::/64. */
#define HOST_NET4 UINT32_C(0x0a000000)
#define HOST_NET6 0xfd

struct hosts {
	char **name;                    /* by number, from 1 */
	unsigned count;
	unsigned own;                   /* the number of this host; 0 without --hosts */
};

/* Short global names get a prefix in the object files, because tests link simtime with other modules. */
extern struct sim_config sim __asm__("simtime_sim");
extern struct hosts hosts __asm__("simtime_hosts");

#endif
