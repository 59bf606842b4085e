/*
 * revocations: the certificates that an authority's file revokes, by serial number or by name.
 *
 * The serial numbers come from the file's revocation lists (CRLs).  The names come from these lines of the clients' file,
 * which precede its certificates, so that a truncated copy is invalid:
 *
 *     revoked NAME          no certificate of that name is valid
 *     revoked NAME HASH     only those for the public key with this SHA-256 are valid
 *
 * They are accepted after the certificates too.  Text that only resembles them is an error, unless it follows a #.
 *
 * A *tag* is a 64-bit hash.  A connection keeps the tags of its certificate, so that a later revocation can find it.
 *
 * Invariant: the names and serial numbers are sorted by tag, and a certificate must satisfy each line with one of its names.
 */
#ifndef NETFAULT_REALTIME_TLS_REVOCATIONS_H
#define NETFAULT_REALTIME_TLS_REVOCATIONS_H

#include "lib/base/buf.h"
#include "lib/base/json/wire.h"

enum { TLS_KEY_HASH_BYTES = 32, TLS_NAMES_MAX = 16, TLS_CHAIN_MAX = 8 };

/* The holder of a certificate.  Unused tags are 0. */
struct tls_identity {
	char name[WIRE_NAME_BYTES_MAX + 1];     /* as in rights/client_name.h; contains '?' if it is missing, invalid or ambiguous */
	bool is_common_name;                    /* the case of `name` matters, and its tag is the first */
	unsigned char key_hash[TLS_KEY_HASH_BYTES];
	uint64_t name_tag[TLS_NAMES_MAX];       /* of each name that a `revoked` line can match */
	uint64_t serial_tag[2 * TLS_CHAIN_MAX]; /* of each certificate in the chain, with its issuer's name, and with that key or as the anchor */
};

struct revoked_name {
	uint64_t tag;
	char name[WIRE_NAME_BYTES_MAX + 1];
	unsigned char exempt[TLS_KEY_HASH_BYTES];       /* the hash of the key that stays valid, or zeros */
};

struct revocations {
	struct revoked_name *name;
	size_t names, name_room;
	uint64_t *serial;
	size_t serials, serial_room;
	uint64_t *anchor;               /* follow from the serial numbers, so they are not counted or compared */
	size_t anchors, anchor_room;
	uint32_t names_checksum, serials_checksum;      /* 0 only for an empty array */
	struct revocations *kept;       /* those that only earlier versions of the file had, or nullptr */
};

/* Accepts nullptr. */
static inline size_t revocations_count(const struct revocations *list)
{
	return list ? list->names + list->serials : 0;
}

uint64_t tls_tag(uint64_t seed, const void *bytes, size_t len);
/* Ignores case. */
uint64_t tls_name_tag(const char *name);

/* Adds the `revoked` lines of a text.  Returns nullptr, or what is wrong with line *line_number. */
const char *revocations_parse(struct revocations *, struct wire_text, size_t *line_number);
void revocations_add_serial(struct revocations *, uint64_t tag);
void revocations_add_anchor(struct revocations *, uint64_t tag);
/* Call after the last name and serial number. */
void revocations_finish(struct revocations *);
/* Keeps in force what `former` revokes.  Call it after revocations_finish. */
void revocations_keep(struct revocations *, const struct revocations *former);
void revocations_release(struct revocations *);
bool revocations_cover(const struct revocations *, const struct tls_identity *);

#endif
