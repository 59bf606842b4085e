/*
 * crl: see crl.h.  A list has this structure (RFC 5280, section 5.1), in which each capital word is a SEQUENCE:
 *
 *     LIST { SIGNED { version? ALGORITHM ISSUER this-update next-update? ENTRIES? extensions? } ALGORITHM signature }
 */
#include "cmd/netfault/realtime/tls/openssl/crl.h"
#include "lib/base/buf.h"

enum { ENTRIES_POSITION = 3 };          /* among the sequences of the signed part */

/* Removes the span's first element, and returns its contents.  `at` is nullptr if there is none with a definite length. */
static struct der_span next_element(struct der_span *span, bool *is_sequence)
{
	const unsigned char *at = span->at;
	long len;
	int tag, class;

	if (at == span->end || ASN1_get_object(&at, &len, &tag, &class, span->end - at) & ~V_ASN1_CONSTRUCTED)
		return (struct der_span){};
	*is_sequence = class == V_ASN1_UNIVERSAL && tag == V_ASN1_SEQUENCE;
	span->at = at + len;
	return (struct der_span){ at, span->at };
}

static void add_span(struct buf *b, struct der_span span)
{
	buf_add(b, span.at, (size_t)(span.end - span.at));
}

/*
 * Sets the spans, and encodes the rest of the list.  The two outer sequences get BER's indefinite length, which needs no sum.
 * Returns false if the list does not have that structure.
 */
static bool split(struct crl *list, struct der_span all, struct buf *header)
{
	bool is_sequence = false;
	struct der_span parts = next_element(&all, &is_sequence), fields;
	size_t sequences = 0;

	if (!is_sequence)
		return false;
	list->signed_part.at = parts.at;
	fields = next_element(&parts, &is_sequence);
	list->signed_part.end = parts.at;
	buf_add(header, "\x30\x80\x30\x80", 4);
	for (const unsigned char *start = fields.at;; start = fields.at) {
		const struct der_span contents = next_element(&fields, &is_sequence);

		if (!contents.at)
			break;
		if (is_sequence && ++sequences == ENTRIES_POSITION)
			list->entries = contents;
		else
			add_span(header, (struct der_span){ start, fields.at });
	}
	buf_add(header, "\0\0", 2);
	add_span(header, parts);
	buf_add(header, "\0\0", 2);
	return fields.at && fields.at == fields.end;
}

bool crl_parse(struct crl *list, unsigned char *der, long len)
{
	struct buf header = {};

	*list = (struct crl){ .der = der };
	if (split(list, (struct der_span){ der, der + len }, &header))
		list->header = d2i_X509_CRL(nullptr, &(const unsigned char *){ (unsigned char *)header.at }, (long)header.len);
	buf_release(&header);
	return list->header;
}

void crl_release(struct crl *list)
{
	X509_CRL_free(list->header);
	OPENSSL_free(list->der);
}

/* OpenSSL encodes a sequence of the type ANY as the bytes that it holds. */
bool crl_is_signed_by(const struct crl *list, const X509 *issuer)
{
	ASN1_STRING bytes = {
		.type = V_ASN1_SEQUENCE, .data = list->der + (list->signed_part.at - list->der),
		.length = (int)(list->signed_part.end - list->signed_part.at),
	};
	const ASN1_TYPE signed_part = { .type = V_ASN1_SEQUENCE, .value.sequence = &bytes };
	const ASN1_BIT_STRING *signature;
	const X509_ALGOR *algorithm;

	X509_CRL_get0_signature(list->header, &signature, &algorithm);
	return ASN1_item_verify(ASN1_ITEM_rptr(ASN1_ANY), algorithm, signature, &signed_part, X509_get0_pubkey(issuer)) == 1;
}

X509_REVOKED *crl_next_entry(struct crl *list)
{
	struct der_span *entries = &list->entries;

	return entries->at == entries->end ? nullptr : d2i_X509_REVOKED(nullptr, &entries->at, entries->end - entries->at);
}

bool crl_skip_entries(struct crl *list)
{
	for (X509_REVOKED *entry; (entry = crl_next_entry(list));)
		X509_REVOKED_free(entry);
	return list->entries.at == list->entries.end;
}
