/* pem: parses the PEM blocks of a file, and explains why a file cannot be parsed. */
#ifndef NETFAULT_REALTIME_TLS_OPENSSL_PEM_H
#define NETFAULT_REALTIME_TLS_OPENSSL_PEM_H

#include "cmd/netfault/realtime/tls/files.h"
#include "cmd/netfault/realtime/tls/flaws.h"

#include <openssl/x509.h>

/* Returns the reason for this thread's first error, and clears all errors. */
const char *tls_pop_reason(void);

/* Each of these returns nullptr or false on failure, and appends the reason to `why`. */

/* There must be at least one.  Warns of a block that OpenSSL skips. */
STACK_OF(X509) *pem_parse_certificates(const struct tls_file *, struct flaws *, struct buf *why);
/* Calls the function for each list, which is freed before the next one is parsed. */
bool pem_parse_lists(const struct tls_file *, void (*use)(X509_CRL *, void *context), void *context, struct buf *why);
/* The key must be that of the certificate. */
EVP_PKEY *pem_parse_key(const struct tls_file *, const X509 *certificate, struct buf *why);

#endif
