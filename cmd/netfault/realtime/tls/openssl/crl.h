/*
 * crl: one revocation list in DER, whose entries are parsed one at a time.
 *
 * A list can have a million entries, and OpenSSL's objects for all of them would take up to ten times their size.
 */
#ifndef NETFAULT_REALTIME_TLS_OPENSSL_CRL_H
#define NETFAULT_REALTIME_TLS_OPENSSL_CRL_H

#include <openssl/x509.h>

struct der_span {
	const unsigned char *at, *end;
};

struct crl {
	X509_CRL *header;               /* the list without its entries */
	unsigned char *der;             /* the spans point into it */
	struct der_span signed_part, entries;
};

/* Returns false if the header is damaged.  In either case, the list owns `der`, which OpenSSL has allocated. */
bool crl_parse(struct crl *, unsigned char *der, long len);
void crl_release(struct crl *);
bool crl_is_signed_by(const struct crl *, const X509 *issuer);
/* Parses and removes the first entry.  Returns nullptr after the last one, or at a damaged one.  The caller frees the result. */
X509_REVOKED *crl_next_entry(struct crl *);
/* Parses the remaining entries.  Returns false if one is damaged. */
bool crl_skip_entries(struct crl *);

#endif
