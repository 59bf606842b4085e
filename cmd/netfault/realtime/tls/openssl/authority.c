/* authority: see authority.h */
#include "cmd/netfault/realtime/tls/openssl/authority.h"
#include "lib/base/err.h"

#include <openssl/x509v3.h>

static void push(STACK_OF(X509) *stack, X509 *certificate)
{
	if (!stack || !sk_X509_push(stack, certificate))
		die_of_memory(sizeof(void *));
}

bool authority_has_issued(X509 *issuer, X509 *certificate)
{
	return X509_check_issued(issuer, certificate) == X509_V_OK && X509_verify(certificate, X509_get0_pubkey(issuer)) == 1;
}

static bool is_anchor(const struct authority *a, X509 *certificate)
{
	if (X509_self_signed(certificate, 0) == 1 || X509_get0_trust_objects(certificate) || X509_get0_reject_objects(certificate))
		return true;
	for (int i = 0; i < sk_X509_num(a->all); i++)
		if (authority_has_issued(sk_X509_value(a->all, i), certificate))
			return false;
	return X509_check_ca(certificate);
}

void authority_init(struct authority *a, const char *path, STACK_OF(X509) *all)
{
	*a = (struct authority){ .path = path, .all = all, .anchors = sk_X509_new_null(), .links = sk_X509_new_null() };
	for (int i = 0; i < sk_X509_num(a->all); i++)
		push(is_anchor(a, sk_X509_value(a->all, i)) ? a->anchors : a->links, sk_X509_value(a->all, i));
}

void authority_release(struct authority *a)
{
	chain_free(a->all);
	sk_X509_free(a->anchors);
	sk_X509_free(a->links);
}

/* The file's own links come first, so that they win over another version that the holder sends. */
static bool verify_with_links(const struct authority *a, X509_STORE_CTX *check)
{
	STACK_OF(X509) *sent = X509_STORE_CTX_get0_untrusted(check), *candidates = sk_X509_dup(a->links);
	bool is_valid;

	for (int i = 0; i < sk_X509_num(sent); i++)
		push(candidates, sk_X509_value(sent, i));
	X509_STORE_CTX_set0_untrusted(check, candidates);
	X509_STORE_CTX_set_flags(check, X509_V_FLAG_PARTIAL_CHAIN);
	is_valid = X509_verify_cert(check) == 1;
	X509_STORE_CTX_set0_untrusted(check, sent);
	sk_X509_free(candidates);
	return is_valid;
}

bool authority_verify_prepared(const struct authority *a, X509_STORE_CTX *check)
{
	X509_STORE_CTX_set0_trusted_stack(check, a->anchors);
	return verify_with_links(a, check);
}

static int ignore_dates(int is_valid, X509_STORE_CTX *check)
{
	const int error = X509_STORE_CTX_get_error(check);

	return is_valid || error == X509_V_ERR_CERT_HAS_EXPIRED || error == X509_V_ERR_CERT_NOT_YET_VALID;
}

int authority_verify(const struct authority *a, X509 *certificate, STACK_OF(X509) *sent, struct requirements r, STACK_OF(X509) **chain)
{
	X509_STORE *system = X509_STORE_new();
	X509_STORE_CTX *check = X509_STORE_CTX_new();
	int error;

	if (!system || !check || !X509_STORE_CTX_init(check, system, certificate, sent))
		die_of_memory(sizeof(void *));
	if (r.purpose)
		X509_STORE_CTX_set_purpose(check, r.purpose);
	if (r.time)
		X509_STORE_CTX_set_time(check, 0, (time_t)r.time);
	if (!r.checks_dates)
		X509_STORE_CTX_set_verify_cb(check, ignore_dates);
	X509_VERIFY_PARAM_set_auth_level(X509_STORE_CTX_get0_param(check), r.security_level);
	if (r.trusts_system)
		X509_STORE_set_default_paths(system);
	if (r.trusts_system ? verify_with_links(a, check) : authority_verify_prepared(a, check))
		error = X509_V_OK;
	else
		error = X509_STORE_CTX_get_error(check) ? X509_STORE_CTX_get_error(check) : X509_V_ERR_UNSPECIFIED;
	if (chain)
		*chain = X509_STORE_CTX_get1_chain(check);
	X509_STORE_CTX_free(check);
	X509_STORE_free(system);
	return error;
}

bool authority_is_unknown(long error)
{
	return error == X509_V_ERR_CERT_SIGNATURE_FAILURE || error == X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT ||
	       error == X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN || error == X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY ||
	       error == X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE;
}
