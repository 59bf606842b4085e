/* names: see names.h */
#include "lib/format/names.h"

#include <stddef.h>

const char *const judge_level_name[JUDGE_LEVELS + 1] = {
	"strict-serializable", "serializable", "snapshot-isolation", "read-committed", "read-uncommitted", nullptr,
};

const char *const service_name[SERVICES + 1] = { "lin-kv", "seq-kv", "lww-kv", "lin-tso", nullptr };
