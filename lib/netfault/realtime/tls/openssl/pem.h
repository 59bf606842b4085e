/* pem: parses the PEM blocks of a file, and explains why a file cannot be parsed. */
#ifndef NETFAULT_REALTIME_TLS_OPENSSL_PEM_H
#define NETFAULT_REALTIME_TLS_OPENSSL_PEM_H

#include "lib/netfault/realtime/tls/files.h"
#include "lib/netfault/realtime/tls/flaws.h"

#include <openssl/x509.h>

struct pem {
	STACK_OF(X509) *certificates;   /* at least one after a success */
	STACK_OF(X509_CRL) *lists;
};

/* Returns the reason for this thread's first error, and clears all errors. */
const char *tls_pop_reason(void);

/* The result must be released in either case.  Warns of a block that OpenSSL skips.  Appends the reason for a failure to `why`. */
bool pem_parse(struct pem *, const struct tls_file *, struct flaws *, struct buf *why);
void pem_release(struct pem *);
/* Returns the private key of the certificate, or NULL with the reason in `why`. */
EVP_PKEY *pem_parse_key(const struct tls_file *, const X509 *certificate, struct buf *why);

#endif
