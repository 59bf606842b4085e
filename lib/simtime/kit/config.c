/* config: see config.h. */
#include "lib/simtime/kit/config.h"

struct sim_config sim;
struct hosts hosts;
