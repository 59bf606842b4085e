/* config: see config.h. */
#include "cmd/simtime/kit/config.h"

struct sim_config sim;
struct hosts hosts;
