/* The state of a workload, which workload.c and workload_ending.c share. */
#ifndef KVLOAD_WORKLOAD_STATE_H
#define KVLOAD_WORKLOAD_STATE_H

#include "cmd/kvload/workload.h"
#include "cmd/kvload/zipf.h"

struct workload {
	struct workload_options options;
	uint64_t state;
	uint32_t weights;               /* their sum */
	uint64_t value;                 /* the last number given to one */
	struct zipf zipf;
	uint64_t stride;                /* ranks to keys: next to each other in rank, far from each other as keys */
	uint64_t *acknowledged;         /* by key: the number of the last value known to be there; for cas and check */
	uint32_t *appends;              /* by key: how many were drawn; only for append */
	uint32_t *counters;             /* by key: which counter it is; only for check */
	char filler[];                  /* value_bytes */
};

static inline uint32_t list_appends(const struct workload *w)
{
	return w->options.adapter ? WORKLOAD_ADAPTER_APPENDS : WORKLOAD_LIST_APPENDS;
}

#endif
