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

/* An older list does not count. */
static bool has_list(const struct list_issuers *issuers, struct list_issuer issuer)
{
	for (size_t i = 0; i < issuers->count; i++)
		if (is_same_issuer(issuers->at[i], issuer) && issuers->at[i].date >= issuer.date)
			return true;
	return false;
}

static bool has_issuer(const struct authority *a, struct list_issuer issuer)
{
	for (int i = 0; i < sk_X509_num(a->all); i++)
		if (is_same_issuer((struct list_issuer){ subject_tag(sk_X509_value(a->all, i)), sk_X509_value(a->all, i), 0 }, issuer))
			return true;
	return false;
}

static X509 *find_signer(const struct authority *a, const struct crl *list)
{
	for (int i = 0; i < sk_X509_num(a->all); i++) {
		X509 *candidate = sk_X509_value(a->all, i);

		if (!X509_NAME_cmp(X509_get_subject_name(candidate), X509_CRL_get_issuer(list->header)) && crl_is_signed_by(list, candidate))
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
static bool add_serials(struct revocations *revocations, struct der_span entries, uint64_t issuer_tag)
{
	bool is_direct = true;

	for (X509_REVOKED *entry; is_direct && (entry = crl_next_entry(&entries));) {
		is_direct = X509_REVOKED_get_ext_by_NID(entry, NID_certificate_issuer, -1) < 0;
		if (is_direct && !is_removal(entry))
			revocations_add_serial(revocations, serial_tag(issuer_tag, X509_REVOKED_get0_serialNumber(entry)));
		X509_REVOKED_free(entry);
	}
	return is_direct;
}

/* The array is not sorted yet. */
static bool has_serial(const struct revocations *revocations, uint64_t tag)
{
	for (size_t i = 0; i < revocations->serials; i++)
		if (revocations->serial[i] == tag)
			return true;
	return false;
}

/* A chain ends at an anchor, so it has the name of that anchor's issuer, but not the key.  A root cannot revoke itself. */
static void add_revoked_anchors(const struct authority *a, X509 *signer, struct revocations *revocations)
{
	for (int i = 0; i < sk_X509_num(a->anchors); i++) {
		X509 *anchor = sk_X509_value(a->anchors, i);

		if (X509_self_signed(anchor, 0) != 1 && authority_has_issued(signer, anchor) &&
		    has_serial(revocations, serial_tag(issuer_key_tag(signer), X509_get0_serialNumber(anchor))))
			revocations_add_serial(revocations, serial_tag_by_name(anchor));
	}
}

struct reader {
	const struct authority *authority;
	struct revocations *revocations;
	struct list_issuers *issuers;
	struct flaws *flaws;
};

static struct flaw *warn_of_list(const struct reader *r, const X509_NAME *issuer, const char *what)
{
	char name[256];

	X509_NAME_oneline(issuer, name, sizeof(name));
	return flaws_add(r->flaws, FLAW_WARNING, "the revocation list of '%s' in '%s' %s", name, r->authority->path, what);
}

static void read_list(const struct crl *list, void *reader)
{
	const struct reader *r = reader;
	const X509_NAME *issuer = X509_CRL_get_issuer(list->header);
	const ASN1_TIME *end = X509_CRL_get0_nextUpdate(list->header);
	X509 *signer = find_signer(r->authority, list);
	const struct list_issuer known = { issuer_name_tag(issuer), signer, date_of(X509_CRL_get0_lastUpdate(list->header)) };

	if (!signer && has_issuer(r->authority, known)) {
		warn_of_list(r, issuer, "has no effect: the authority of that name in the file has not signed it");
		return;
	}
	if (!add_serials(r->revocations, list->entries, signer ? issuer_key_tag(signer) : known.name_tag))
		warn_of_list(r, issuer, "is an indirect list: its entries for other authorities have no effect");
	if (signer)
		add_revoked_anchors(r->authority, signer, r->revocations);
	else
		warn_of_list(r, issuer, "may have no effect: its authority is not in the file, so its signature is not verified");
	if (end)
		warn_of_list(r, issuer, "has expired: it revokes only the certificates that it names, so get a new one")->from = date_of(end);
	MUST_RESERVE(r->issuers->at, r->issuers->room, r->issuers->count + 1);
	r->issuers->at[r->issuers->count++] = known;
}

static bool has_issued_any(X509 *issuer, STACK_OF(X509) *certificates)
{
	for (int i = 0; i < sk_X509_num(certificates); i++)
		if (authority_has_issued(issuer, sk_X509_value(certificates, i)))
			return true;
	return false;
}

bool lists_read(const struct authority *a, const struct tls_file *file, struct revocations *revocations, struct list_issuers *issuers,
		struct flaws *flaws, struct buf *why)
{
	struct reader reader = { a, revocations, issuers, flaws };

	if (!pem_parse_lists(file, read_list, &reader, why))
		return false;
	/* An authority with a subordinate is usually offline, and `openssl verify -crl_check` needs no list from it. */
	for (int i = 0; issuers->count && i < sk_X509_num(a->all); i++) {
		X509 *issuer = sk_X509_value(a->all, i);

		if (!has_list(issuers, (struct list_issuer){ subject_tag(issuer), issuer, 0 }) && !has_issued_any(issuer, a->links))
			warn_of_list(&reader, X509_get_subject_name(issuer), "is missing: no list revokes any certificate of that authority");
	}
	return true;
}

bool lists_are_lost(const struct authority *former, const struct list_issuers *had, const struct authority *a,
		    const struct list_issuers *has)
{
	for (const struct list_issuer *issuer = had->at; issuer && issuer < had->at + had->count; issuer++) {
		if (has_list(has, *issuer))
			continue;
		if (!issuer->signer || has_issuer(a, *issuer) || has_issued_any(issuer->signer, a->all) ||
		    !authority_verify(a, issuer->signer, former->all, (struct requirements){ 0 }, NULL))
			return true;
	}
	return false;
}
