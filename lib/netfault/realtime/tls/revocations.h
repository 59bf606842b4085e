/*
 * revocations: the clients that clients.pem revokes.  These lines precede its certificates, so a truncated copy is invalid:
 *
 *     revoked NAME          no certificate of that name is valid
 *     revoked NAME HASH     only those for the public key with this SHA-256 are valid
 *
 * They are accepted after the certificates too.  Text that only resembles them is an error, unless it follows a #.
 *
 * Invariant: the list is sorted, and a certificate must satisfy each line with its name.
 */
#ifndef NETFAULT_REALTIME_TLS_REVOCATIONS_H
#define NETFAULT_REALTIME_TLS_REVOCATIONS_H

#include "lib/base/buf.h"
#include "lib/base/json/wire.h"

enum { TLS_KEY_HASH_BYTES = 32 };

/* The holder of a certificate. */
struct tls_identity {
	char name[WIRE_NAME_BYTES_MAX + 1];     /* the common name, with '?' for all that a client's name may not contain */
	unsigned char key_hash[TLS_KEY_HASH_BYTES];
};

struct revocations {
	struct tls_identity *exempt;    /* each revoked name, with the key that stays valid or with zeros */
	size_t count, room;
	uint32_t checksum;              /* 0 only for an empty list */
};

/* Fills a zeroed list, which must be released in either case.  Appends the reason for a failure to `why`. */
bool revocations_load(struct revocations *, const char *path, struct buf *why);
void revocations_release(struct revocations *);
bool revocations_cover(const struct revocations *, const struct tls_identity *);

#endif
