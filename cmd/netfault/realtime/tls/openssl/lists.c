/* lists: see lists.h */
#include "cmd/netfault/realtime/tls/openssl/lists.h"
#include "lib/base/err.h"
#include "cmd/netfault/realtime/tls/openssl/dates.h"
#include "cmd/netfault/realtime/tls/openssl/holder.h"

#include <openssl/x509v3.h>

struct list_issuer {
	uint64_t name_tag;
	X509 *signer;                   /* in the authority's file, or nullptr */
};

struct reader {
	const struct authority *authority;
	struct revocations *revocations;
	struct flaws *flaws;
	struct list_issuer *issuer;     /* of the lists so far */
	size_t issuers, room;
};

static uint64_t subject_tag(const X509 *certificate)
{
	return issuer_name_tag(X509_get_subject_name(certificate));
}

/* Without both signers, only the names can be compared. */
static bool is_same_issuer(struct list_issuer a, struct list_issuer b)
{
	return a.name_tag == b.name_tag && (!a.signer || !b.signer || issuer_key_tag(a.signer) == issuer_key_tag(b.signer));
}

static bool has_list(const struct reader *r, struct list_issuer issuer)
{
	for (size_t i = 0; i < r->issuers; i++)
		if (is_same_issuer(r->issuer[i], issuer))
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
	return nullptr;
}

/* A delta list uses this reason to end a suspension. */
static bool is_removal(const X509_REVOKED *entry)
{
	ASN1_ENUMERATED *reason = X509_REVOKED_get_ext_d2i(entry, NID_crl_reason, nullptr, nullptr);
	const bool removes = reason && ASN1_ENUMERATED_get(reason) == CRL_REASON_REMOVE_FROM_CRL;

	ASN1_ENUMERATED_free(reason);
	return removes;
}

/* An entry may name the issuer of its certificate, which then also applies to the entries after it. */
static bool is_for_issuer(const X509_REVOKED *entry, const X509_NAME *issuer, bool previous_was)
{
	GENERAL_NAMES *names = X509_REVOKED_get_ext_d2i(entry, NID_certificate_issuer, nullptr, nullptr);
	bool is = !names && previous_was;

	for (int i = 0; i < sk_GENERAL_NAME_num(names); i++) {
		const GENERAL_NAME *name = sk_GENERAL_NAME_value(names, i);

		is |= name->type == GEN_DIRNAME && !X509_NAME_cmp(name->d.directoryName, issuer);
	}
	GENERAL_NAMES_free(names);
	return is;
}

/* Returns false if it has skipped entries for other issuers. */
static bool add_serials(struct revocations *revocations, X509_CRL *list, uint64_t issuer_tag)
{
	const STACK_OF(X509_REVOKED) *entries = X509_CRL_get_REVOKED(list);
	bool is_own = true, all_are_own = true;

	for (int i = 0; i < sk_X509_REVOKED_num(entries); i++) {
		const X509_REVOKED *entry = sk_X509_REVOKED_value(entries, i);

		is_own = is_for_issuer(entry, X509_CRL_get_issuer(list), is_own);
		all_are_own &= is_own;
		if (is_own && !is_removal(entry))
			revocations_add_serial(revocations, serial_tag(issuer_tag, X509_REVOKED_get0_serialNumber(entry)));
	}
	return all_are_own;
}

static struct flaw *warn_of_list(const struct reader *r, const X509_NAME *issuer, const char *what)
{
	char name[256];

	X509_NAME_oneline(issuer, name, sizeof(name));
	return flaws_add(r->flaws, FLAW_WARNING, "the revocation list of '%s' in '%s' %s", name, r->authority->path, what);
}

static void read_list(X509_CRL *list, void *reader)
{
	struct reader *r = reader;
	const X509_NAME *issuer = X509_CRL_get_issuer(list);
	const ASN1_TIME *end = X509_CRL_get0_nextUpdate(list);
	X509 *signer = find_signer(r->authority, list);
	const struct list_issuer known = { issuer_name_tag(issuer), signer };

	if (!signer && has_issuer(r->authority, known)) {
		warn_of_list(r, issuer, "has no effect: the authority of that name in the file has not signed it");
		return;
	}
	if (!add_serials(r->revocations, list, signer ? issuer_key_tag(signer) : known.name_tag))
		warn_of_list(r, issuer, "is an indirect list: its entries for other authorities have no effect");
	if (!signer)
		warn_of_list(r, issuer, "may have no effect: its authority is not in the file, so its signature is not verified");
	if (end)
		warn_of_list(r, issuer, "has expired: it revokes only the certificates that it names, so get a new one")->from = date_of(end);
	MUST_RESERVE(r->issuer, r->room, r->issuers + 1);
	r->issuer[r->issuers++] = known;
}

/* Such an authority is usually offline, and `openssl verify -crl_check` needs no list from it. */
static bool has_subordinate(const struct authority *a, X509 *issuer)
{
	for (int i = 0; i < sk_X509_num(a->links); i++)
		if (authority_has_issued(issuer, sk_X509_value(a->links, i)))
			return true;
	return false;
}

bool lists_read(const struct authority *a, const struct tls_file *file, struct revocations *revocations, struct flaws *flaws, struct buf *why)
{
	struct reader r = { .authority = a, .revocations = revocations, .flaws = flaws };
	const bool is_valid = pem_parse_lists(file, read_list, &r, why);

	for (int i = 0; r.issuers && i < sk_X509_num(a->all); i++) {
		X509 *issuer = sk_X509_value(a->all, i);

		if (!has_list(&r, (struct list_issuer){ subject_tag(issuer), issuer }) && !has_subordinate(a, issuer))
			warn_of_list(&r, X509_get_subject_name(issuer), "is missing: no list revokes any certificate of that authority");
	}
	free(r.issuer);
	return is_valid;
}

/* --- Anchors --- */

static bool covers_tag(const struct revocations *revocations, uint64_t tag)
{
	return revocations_cover(revocations, &(struct tls_identity){ .serial_tag = { tag } });
}

/* An issuer may be known in two versions with one key, of which only the old one is revoked. */
static bool is_revoked_authority(X509 *certificate, STACK_OF(X509) *candidates, const struct revocations *revocations)
{
	size_t issuers = 0, revoked_issuers = 0;

	for (int i = 0; i < sk_X509_num(candidates); i++) {
		X509 *issuer = sk_X509_value(candidates, i);

		if (!authority_has_issued(issuer, certificate))
			continue;
		if (covers_tag(revocations, serial_tag(issuer_key_tag(issuer), X509_get0_serialNumber(certificate))))
			return true;
		issuers++;
		revoked_issuers += covers_tag(revocations, anchor_tag(issuer));
	}
	return (issuers && revoked_issuers == issuers) || covers_tag(revocations, serial_tag_by_name(certificate));
}

void lists_revoke_anchors(STACK_OF(X509) *known, STACK_OF(X509) *issuers, struct revocations *revocations)
{
	size_t before;

	if (!revocations->serials && !revocations->kept)
		return;
	do {
		before = revocations->anchors;
		for (int i = 0; i < sk_X509_num(known); i++) {
			X509 *certificate = sk_X509_value(known, i);

			if (X509_self_signed(certificate, 0) != 1 && !covers_tag(revocations, anchor_tag(certificate)) &&
			    is_revoked_authority(certificate, issuers, revocations))
				revocations_add_anchor(revocations, anchor_tag(certificate));
		}
	} while (revocations->anchors > before);
}
