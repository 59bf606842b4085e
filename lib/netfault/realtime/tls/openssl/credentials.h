/* credentials: OpenSSL's contexts for one set of certificate files.  They never change once they are loaded. */
#ifndef NETFAULT_REALTIME_TLS_OPENSSL_CREDENTIALS_H
#define NETFAULT_REALTIME_TLS_OPENSSL_CREDENTIALS_H

#include "lib/netfault/realtime/tls/tls.h"

#include <openssl/ssl.h>

struct tls_credentials {
	SSL_CTX *context[TLS_AUTHORITIES];
	struct revocations revocations;
};

/* Returns the reason for this thread's first error, and clears all errors. */
const char *tls_pop_reason(void);

#endif
