/* histogram: counts durations in the fixed buckets of a Prometheus histogram. */
#ifndef NODE_HISTOGRAM_H
#define NODE_HISTOGRAM_H

#include <stdint.h>

enum { HISTOGRAM_BUCKETS = 17 };

/* Each bucket's inclusive upper bound, from 100 microseconds to 10 seconds. */
static const uint64_t histogram_bound_ns[HISTOGRAM_BUCKETS] = {
	100000, 250000, 500000, 1000000, 2500000, 5000000, 10000000, 25000000, 50000000, 100000000, 250000000,
	500000000, 1000000000, 2500000000, 5000000000, 10000000000, UINT64_MAX,
};

struct histogram {
	uint64_t count[HISTOGRAM_BUCKETS];      /* not cumulative */
	double sum_ns;                          /* an integer would wrap within days if many requests wait */
	uint64_t last;                          /* the bucket of the previous duration */
};

/* The requests of one batch take about the same time, so the search starts at the previous bucket. */
static inline void histogram_add(struct histogram *h, uint64_t ns)
{
	while (ns > histogram_bound_ns[h->last])
		h->last++;
	while (h->last && ns <= histogram_bound_ns[h->last - 1])
		h->last--;
	h->count[h->last]++;
	h->sum_ns += (double)(int64_t)ns;
}

#endif
