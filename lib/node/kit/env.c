/* env: see env.h. */
#include "lib/node/kit/env.h"
#include "lib/core/kit/splitmix.h"
#include "lib/node/keys/kv.h"

#include <sodium.h>

/* FNV-1a. */
uint64_t env_seed(const struct node_env *env)
{
	uint64_t seed = env->options->seed ^ UINT64_C(0xcbf29ce484222325);

	for (const char *id = env->id; *id; id++)
		seed = (seed ^ (unsigned char)*id) * UINT64_C(0x100000001b3);
	return seed;
}

uint64_t env_seed_at_now(const struct node_env *env)
{
	return splitmix_mix(env_seed(env) ^ (env->now_ns * SPLITMIX_GAMMA));
}

uint64_t env_random_id(const struct node_env *env)
{
	uint64_t number;

	if (env->options->lockstep)
		number = env_seed_at_now(env);
	else
		randombytes_buf(&number, sizeof(number));
	return number % WIRE_NUMBER_MAX + 1;
}

size_t env_line_limit(const struct node_env *env)
{
	size_t most = env->options->line_max;

	return (most > KV_VALUE_BYTES_MAX ? most : KV_VALUE_BYTES_MAX) + NODE_LINE_SLACK_BYTES;
}
