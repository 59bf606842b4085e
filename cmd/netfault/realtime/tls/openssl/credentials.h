/* credentials: OpenSSL's objects for one version of the TLS files.  They never change once they are loaded. */
#ifndef NETFAULT_REALTIME_TLS_OPENSSL_CREDENTIALS_H
#define NETFAULT_REALTIME_TLS_OPENSSL_CREDENTIALS_H

#include "cmd/netfault/realtime/tls/openssl/lists.h"
#include "cmd/netfault/realtime/tls/tls.h"

#include <openssl/ssl.h>

struct tls_credentials {
	struct tls_summary summary;
	size_t references;
	bool is_client;
	SSL_CTX *context;
	STACK_OF(X509) *own;            /* the certificate's file */
	struct authority authority[TLS_AUTHORITIES];
	STACK_OF(X509) *known[TLS_AUTHORITIES];         /* of each file since the start, because open connections may end at them */
	STACK_OF(X509) *issuers[TLS_AUTHORITIES];       /* those since the last reload, in their latest versions */
};

/* The callback that verifies the other side's certificate, in stream.c. */
int tls_stream_verify(X509_STORE_CTX *, void *unused);
/* Adds the flaws and the dates to the summary, in assess.c.  Fails if the certificate is not that of `name`, which may be nullptr. */
bool tls_assess(struct tls_credentials *, const char *name, struct buf *why);

#endif
