/* holder: the names and serial numbers that identify the holder of a certificate. */
#ifndef NETFAULT_REALTIME_TLS_OPENSSL_HOLDER_H
#define NETFAULT_REALTIME_TLS_OPENSSL_HOLDER_H

#include "cmd/netfault/realtime/tls/revocations.h"

#include <openssl/x509.h>

/* `chain` starts with the holder's certificate. */
void holder_identify(STACK_OF(X509) *chain, struct tls_identity *);
/* True if the only common name, or one of the DNS names, is this in any case.  A wildcard matches nothing. */
bool holder_has_name(const X509 *, const char *name);
/* A client's test of a server, which accepts what socat does: also an IP address, and *.DOMAIN for the domain itself. */
bool holder_serves_name(X509 *certificate, const char *name);

/* An issuer's tag is that of its key, or of its name if the key is unknown. */
uint64_t issuer_key_tag(const X509 *issuer);
uint64_t issuer_name_tag(const X509_NAME *);
uint64_t serial_tag(uint64_t issuer_tag, const ASN1_INTEGER *serial);
uint64_t serial_tag_by_name(const X509 *);
/* Identifies the certificate itself, at the end of a chain. */
uint64_t anchor_tag(const X509 *);

#endif
