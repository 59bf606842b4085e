/* keyed_hash: see keyed_hash.h */
#include "cmd/kv-redis/data/keyed_hash.h"

#include <sodium.h>

uint64_t keyed_hash(struct wire_text text)
{
	static uint8_t secret[crypto_shorthash_KEYBYTES];
	static bool has_secret;
	uint64_t hash;

	if (!has_secret) {
		crypto_shorthash_keygen(secret);
		has_secret = true;
	}
	crypto_shorthash((uint8_t *)&hash, (const uint8_t *)text.p, text.len, secret);
	return hash;
}
