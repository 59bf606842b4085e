/*
 * authority: the certificate authorities of one role, and the verification of a chain against them.
 *
 * An *anchor* is a certificate at which a chain ends: a root, or an intermediate authority whose issuer is not in the file.
 * So is a certificate with the marks of `openssl x509 -addtrust` or `-addreject`, which OpenSSL reads only in an anchor.
 * The file's other certificates only complete chains, so the dates and constraints of their issuers still apply.
 */
#ifndef NETFAULT_REALTIME_TLS_OPENSSL_AUTHORITY_H
#define NETFAULT_REALTIME_TLS_OPENSSL_AUTHORITY_H

#include "cmd/netfault/realtime/tls/openssl/pem.h"

struct authority {
	const char *path;
	STACK_OF(X509) *all;
	STACK_OF(X509) *anchors, *links;        /* the two parts of `all`, without references of their own */
};

/* The conditions of a verification besides a chain to an anchor.  A zeroed struct adds none, and ignores the dates. */
struct requirements {
	int purpose;                    /* X509_PURPOSE_SSL_SERVER or X509_PURPOSE_SSL_CLIENT */
	int security_level;
	bool checks_dates;
	int64_t time;                   /* of two issuers, prefers the one that is valid then; 0 is now */
	bool trusts_system;             /* also accepts the system's roots */
};

/* Takes ownership of the certificates. */
void authority_init(struct authority *, const char *path, STACK_OF(X509) *);
void authority_release(struct authority *);

/* True if the issuer's name and key have signed the certificate. */
bool authority_has_issued(X509 *issuer, X509 *certificate);

/* Verifies the certificate of a context that OpenSSL has prepared for a handshake. */
bool authority_verify_prepared(const struct authority *, X509_STORE_CTX *);
/*
 * Verifies a certificate, with the others that its holder sends.  Returns X509_V_OK or an error.  Unless `chain` is nullptr, it gets
 * the chain as far as that was built, which the caller frees with chain_free.
 */
int authority_verify(const struct authority *, X509 *, STACK_OF(X509) *sent, struct requirements, STACK_OF(X509) **chain);
/* True for the errors that mean that a chain has reached no anchor. */
bool authority_is_unknown(long error);

static inline void chain_free(STACK_OF(X509) *chain)
{
	sk_X509_pop_free(chain, X509_free);
}

#endif
