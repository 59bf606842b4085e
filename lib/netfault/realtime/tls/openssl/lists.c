/* lists: see lists.h */
#include "lib/netfault/realtime/tls/openssl/lists.h"
#include "lib/base/err.h"
#include "lib/netfault/realtime/tls/openssl/dates.h"
#include "lib/netfault/realtime/tls/openssl/holder.h"

#include <openssl/x509v3.h>

static uint64_t subject_tag(const X509 *certificate)
{
	return issuer_name_tag(X509_get_subject_name(certificate));
}

/* Without both signers, only the names can be compared. */
static bool is_same_issuer(struct list_issuer a, struct list_issuer b)
{
	return a.name_tag == b.name_tag && (!a.signer || !b.signer || issuer_key_tag(a.signer) == issuer_key_tag(b.signer));
}

static bool has_list(const struct list_issuers *issuers, struct list_issuer issuer)
{
	for (size_t i = 0; i < issuers->count; i++)
		if (is_same_issuer(issuers->at[i], issuer))
			return true;
	return false;
}

static bool has_issuer(const struct authority *a, struct list_issuer issuer)
{
	for (int i = 0; i < sk_X509_num(a->all); i++)
		if (is_same_issuer((struct list_issuer){ subject_tag(sk_X509_value(a->all, i)), sk_X509_value(a->all, i) }, issuer))
			return true;
	return false;
}

static X509 *find_signer(const struct authority *a, X509_CRL *list)
{
	for (int i = 0; i < sk_X509_num(a->all); i++) {
		X509 *candidate = sk_X509_value(a->all, i);

		if (!X509_NAME_cmp(X509_get_subject_name(candidate), X509_CRL_get_issuer(list)) &&
		    X509_CRL_verify(list, X509_get0_pubkey(candidate)) == 1)
			return candidate;
	}
	return NULL;
}

/* A delta list uses this reason to end a suspension. */
static bool is_removal(const X509_REVOKED *entry)
{
	ASN1_ENUMERATED *reason = X509_REVOKED_get_ext_d2i(entry, NID_crl_reason, NULL, NULL);
	const bool removes = reason && ASN1_ENUMERATED_get(reason) == CRL_REASON_REMOVE_FROM_CRL;

	ASN1_ENUMERATED_free(reason);
	return removes;
}

/* Returns false at an entry that names another issuer, which then applies to all further entries. */
static bool add_serials(struct revocations *revocations, X509_CRL *list, uint64_t issuer_tag)
{
	STACK_OF(X509_REVOKED) *entries = X509_CRL_get_REVOKED(list);

	for (int i = 0; i < sk_X509_REVOKED_num(entries); i++) {
		const X509_REVOKED *entry = sk_X509_REVOKED_value(entries, i);

		if (X509_REVOKED_get_ext_by_NID(entry, NID_certificate_issuer, -1) >= 0)
			return false;
		if (!is_removal(entry))
			revocations_add_serial(revocations, serial_tag(issuer_tag, X509_REVOKED_get0_serialNumber(entry)));
	}
	return true;
}

/* A chain ends at an anchor, so it has the name of that anchor's issuer, but not the key.  A root cannot revoke itself. */
static void add_revoked_anchors(const struct authority *a, X509_CRL *list, X509 *signer, struct revocations *revocations)
{
	for (int i = 0; i < sk_X509_num(a->anchors); i++) {
		X509 *anchor = sk_X509_value(a->anchors, i);

		if (X509_self_signed(anchor, 0) != 1 && X509_CRL_get0_by_cert(list, NULL, anchor) == 1 && authority_has_issued(signer, anchor))
			revocations_add_serial(revocations, serial_tag_by_name(anchor));
	}
}

static struct flaw *warn_of_list(struct flaws *flaws, const struct authority *a, const X509_NAME *issuer, const char *what)
{
	char name[256];

	X509_NAME_oneline(issuer, name, sizeof(name));
	return flaws_add(flaws, FLAW_WARNING, "the revocation list of '%s' in '%s' %s", name, a->path, what);
}

static void read_list(const struct authority *a, X509_CRL *list, struct revocations *revocations, struct list_issuers *issuers,
		      struct flaws *flaws)
{
	const X509_NAME *issuer = X509_CRL_get_issuer(list);
	X509 *signer = find_signer(a, list);
	const struct list_issuer known = { issuer_name_tag(issuer), signer };

	if (!signer && has_issuer(a, known)) {
		warn_of_list(flaws, a, issuer, "has no effect: the authority of that name in the file has not signed it");
		return;
	}
	if (signer)
		add_revoked_anchors(a, list, signer, revocations);
	else
		warn_of_list(flaws, a, issuer, "may have no effect: its authority is not in the file, so its signature is not verified");
	if (!add_serials(revocations, list, signer ? issuer_key_tag(signer) : known.name_tag))
		warn_of_list(flaws, a, issuer, "is an indirect list: its entries for other authorities have no effect");
	if (X509_CRL_get0_nextUpdate(list))
		warn_of_list(flaws, a, issuer, "has expired: it revokes only the certificates that it names, so get a new one")->from =
			date_of(X509_CRL_get0_nextUpdate(list));
	MUST_RESERVE(issuers->at, issuers->room, issuers->count + 1);
	issuers->at[issuers->count++] = known;
}

/* Such an authority is usually offline, and `openssl verify -crl_check` needs no list from it. */
static bool has_subordinate(const struct authority *a, X509 *issuer)
{
	for (int i = 0; i < sk_X509_num(a->links); i++)
		if (authority_has_issued(issuer, sk_X509_value(a->links, i)))
			return true;
	return false;
}

void lists_read(const struct authority *a, STACK_OF(X509_CRL) *lists, struct revocations *revocations, struct list_issuers *issuers,
		struct flaws *flaws)
{
	for (int i = 0; i < sk_X509_CRL_num(lists); i++)
		read_list(a, sk_X509_CRL_value(lists, i), revocations, issuers, flaws);
	for (int i = 0; issuers->count && i < sk_X509_num(a->all); i++) {
		X509 *issuer = sk_X509_value(a->all, i);

		if (!has_list(issuers, (struct list_issuer){ subject_tag(issuer), issuer }) && !has_subordinate(a, issuer))
			warn_of_list(flaws, a, X509_get_subject_name(issuer), "is missing: no list revokes any certificate of that authority");
	}
}

bool lists_are_lost(const struct authority *former, const struct list_issuers *had, const struct authority *a,
		    const struct list_issuers *has)
{
	for (const struct list_issuer *issuer = had->at; issuer && issuer < had->at + had->count; issuer++) {
		if (has_list(has, *issuer))
			continue;
		if (!issuer->signer || has_issuer(a, *issuer) || !authority_verify(a, issuer->signer, former->all, (struct requirements){ 0 }, NULL))
			return true;
	}
	return false;
}
