/*
 * digest: a checksum of the state that replicas can compare, computed in slices while commands continue.
 *
 * It is the sum of the hashes of the lines that a snapshot would have, so their order does not matter.
 */
#include "lib/node/keys/state.h"
#include "lib/core/kit/splitmix.h"

#include <endian.h>
#include <sodium.h>

static uint64_t hash_after(uint64_t so_far, const char *p, const char *end)
{
	uint64_t key[2] = { htole64(so_far) }, hash;

	crypto_shorthash((uint8_t *)&hash, (const uint8_t *)p, (size_t)(end - p), (const uint8_t *)key);
	return le64toh(hash);
}

/* A session stores the texts of errors.  They are left out, because an earlier release may have worded them on one replica. */
static uint64_t hash_session(const char *p, const char *end)
{
	static const char field[] = ",\"text\":\"";
	uint64_t hash = 0;

	for (const char *text; (text = memmem(p, (size_t)(end - p), field, sizeof(field) - 1));) {
		hash = hash_after(hash, p, text);
		for (p = text + sizeof(field) - 1; p < end - 1 && *p != '"';)
			p += *p == '\\' ? 2 : 1;
	}
	return hash_after(hash, p, end);
}

static uint64_t hash_line(const char *p, const char *end)
{
	struct wire_walk w = { p, end };

	return WIRE_TAKE(&w, "{\"session\":") ? hash_session(p, end) : hash_after(0, p, end);
}

/* The line of a waiting lease does not state its position in the queue. */
static uint64_t hash_queues(const struct kv *kv)
{
	uint64_t sum = 0;

	for (const struct lease *lease = kv->leases.oldest; lease; lease = lease->newer)
		if (lease->lock && lease->ahead)
			sum += splitmix_mix(splitmix_mix(lease->index) + lease->ahead->index);
	return sum;
}

uint64_t kv_digest_begin(struct kv *kv)
{
	kv_snapshot_begin(kv);
	return hash_queues(kv);
}

bool kv_digest_next(struct kv *kv, size_t bytes, uint64_t *sum)
{
	struct buf lines = {};
	bool has_more = kv_snapshot_next(kv, bytes, &lines);

	for (size_t start = 0; start < lines.len;) {
		const char *line = lines.at + start, *end = memchr(line, '\n', lines.len - start);

		*sum += hash_line(line, end);
		start += (size_t)(end - line) + 1;
	}
	buf_release(&lines);
	return has_more;
}
