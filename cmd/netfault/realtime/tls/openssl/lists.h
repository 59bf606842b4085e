/*
 * lists: reads the revocation lists (CRLs) in an authority's file.
 *
 * OpenSSL's own check would refuse every certificate once a list has expired or is missing, and cannot find open
 * connections.  So this module only collects the serial numbers.  The file is trusted, so a list counts even if its issuer is not
 * in the file.  A list whose issuer is there must have that issuer's signature.
 */
#ifndef NETFAULT_REALTIME_TLS_OPENSSL_LISTS_H
#define NETFAULT_REALTIME_TLS_OPENSSL_LISTS_H

#include "cmd/netfault/realtime/tls/openssl/authority.h"
#include "cmd/netfault/realtime/tls/revocations.h"

/*
 * Adds the serial numbers.  Warns of each list that has expired, is missing, or may have no effect.
 * Returns false and appends to `why` if a list is damaged.
 */
bool lists_read(const struct authority *, const struct tls_file *, struct revocations *, struct flaws *, struct buf *why);
/*
 * A chain ends at its anchor, so it shows neither the key that has revoked that anchor, nor a revoked authority above it.
 * This adds the anchor's tag of each such certificate in `known`, as far as `issuers` shows its chain.  A root cannot be
 * revoked.  Call it after all other additions.
 */
void lists_revoke_anchors(STACK_OF(X509) *known, STACK_OF(X509) *issuers, struct revocations *);

#endif
