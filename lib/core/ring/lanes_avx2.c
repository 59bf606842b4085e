/* The vector code for AVX2.  See lanes.h. */
#ifdef __x86_64__
#define LANES_AVX2
#include "lib/core/ring/hrw_lanes.h"
#include "lib/core/ring/md5_lanes.h"
#include "lib/core/ring/siphash_lanes.h"

const struct lanes lanes_avx2 = { siphash_lanes, siphash_series_lanes, md5_lanes, hrw_draws_lanes, hrw_best_lanes };
#endif
