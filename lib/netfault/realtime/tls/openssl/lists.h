/*
 * lists: reads the revocation lists (CRLs) in an authority's file.
 *
 * OpenSSL's own check would refuse every certificate once a list has expired or is missing, and cannot find open
 * connections.  So this module only collects the serial numbers.  The file is trusted, so a list counts even if its issuer is not
 * in the file.  A list whose issuer is there must have that issuer's signature.
 */
#ifndef NETFAULT_REALTIME_TLS_OPENSSL_LISTS_H
#define NETFAULT_REALTIME_TLS_OPENSSL_LISTS_H

#include "lib/netfault/realtime/tls/openssl/authority.h"
#include "lib/netfault/realtime/tls/revocations.h"

struct list_issuer {
	uint64_t name_tag;
	X509 *signer;                   /* in the authority's file, or NULL */
	int64_t date;                   /* of its list */
};

struct list_issuers {
	struct list_issuer *at;
	size_t count, room;
};

/*
 * Adds the serial numbers and the issuers.  Warns of each list that has expired, is missing, or may have no effect.
 * Returns false and appends to `why` if a list is damaged.
 */
bool lists_read(const struct authority *, const struct tls_file *, struct revocations *, struct list_issuers *, struct flaws *,
		struct buf *why);
/* True if the new version of a file lacks an issuer's list or has an older one, unless that issuer no longer matters. */
bool lists_are_lost(const struct authority *former, const struct list_issuers *had, const struct authority *,
		    const struct list_issuers *has);

#endif
