/* holder: see holder.h */
#include "cmd/netfault/realtime/tls/openssl/holder.h"
#include "cmd/netfault/rights/client_name.h"

#include <ctype.h>
#include <limits.h>
#include <openssl/x509v3.h>
#include <strings.h>

static struct wire_text text_of(const ASN1_STRING *string)
{
	return (struct wire_text){ (const char *)ASN1_STRING_get0_data(string), (size_t)ASN1_STRING_length(string) };
}

static uint64_t tag_of(uint64_t seed, const ASN1_STRING *string)
{
	return tls_tag(seed, text_of(string).p, text_of(string).len);
}

uint64_t issuer_key_tag(const X509 *issuer)
{
	return tag_of(0, X509_get0_pubkey_bitstr(issuer));
}

uint64_t issuer_name_tag(const X509_NAME *name)
{
	return X509_NAME_hash_ex(name, nullptr, nullptr, nullptr);
}

uint64_t serial_tag(uint64_t issuer_tag, const ASN1_INTEGER *serial)
{
	return tag_of(issuer_tag + (ASN1_STRING_type(serial) == V_ASN1_NEG_INTEGER), serial);
}

uint64_t serial_tag_by_name(const X509 *certificate)
{
	return serial_tag(issuer_name_tag(X509_get_issuer_name(certificate)), X509_get0_serialNumber(certificate));
}

uint64_t anchor_tag(const X509 *certificate)
{
	const ASN1_BIT_STRING *signature;

	X509_get0_signature(&signature, nullptr, certificate);
	return tag_of(0, signature);
}

static int next_common_name(const X509 *certificate, int after)
{
	return X509_NAME_get_index_by_NID(X509_get_subject_name(certificate), NID_commonName, after);
}

/* Writes '?' for each character that a plain name may not contain, and for an overlong name.  Returns the tag of the name. */
static uint64_t read_common_name(const X509 *certificate, int at, char name[static WIRE_NAME_BYTES_MAX + 1])
{
	unsigned char *text = nullptr;
	const int len = ASN1_STRING_to_UTF8(&text, X509_NAME_ENTRY_get_data(X509_NAME_get_entry(X509_get_subject_name(certificate), at)));
	char parsed[WIRE_NAME_BYTES_MAX + 1];

	memset(name, 0, WIRE_NAME_BYTES_MAX + 1);
	*name = '?';
	for (int i = 0; i < len && len <= WIRE_NAME_BYTES_MAX; i++)
		name[i] = (char)(isalnum(text[i]) || (i && memchr("._-", text[i], 3)) ? text[i] : '?');
	(void)client_name_parse((struct wire_text){ (const char *)text, len > 0 ? (size_t)len : 0 }, parsed);
	OPENSSL_free(text);
	return tls_name_tag(parsed);
}

static void add_tag(struct tls_identity *identity, uint64_t tag)
{
	for (size_t i = 0; i < TLS_NAMES_MAX; i++) {
		if (!identity->name_tag[i]) {
			identity->name_tag[i] = tag;
			return;
		}
	}
}

/* Returns their number.  Several are ambiguous. */
static size_t read_common_names(const X509 *certificate, struct tls_identity *identity)
{
	size_t count = 0;

	for (int at = -1; (at = next_common_name(certificate, at)) >= 0; count++)
		add_tag(identity, read_common_name(certificate, at, identity->name));
	if (count != 1)
		memcpy(identity->name, "?", 2);
	return count;
}

/* A DNS name must not pass for a URI, nor a URI for another kind of name. */
static void read_alternative_name(const GENERAL_NAME *entry, char name[static WIRE_NAME_BYTES_MAX + 1])
{
	const struct wire_text text = text_of(entry->d.ia5);

	if (client_name_is_uri(text) != (entry->type == GEN_URI) || client_name_parse(text, name))
		memcpy(name, "?", 2);
	for (char *c = name; entry->type == GEN_DNS && *c; c++)
		*c = (char)tolower((unsigned char)*c);
}

/* Writes the only DNS or URI name, or '?'.  A valid common name takes the place of the DNS names, also for revocations. */
static void read_alternative_names(const X509 *certificate, struct tls_identity *identity, char only[static WIRE_NAME_BYTES_MAX + 1])
{
	GENERAL_NAMES *all = X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr);
	size_t count = 0;

	memcpy(only, "?", 2);
	for (int i = 0; i < sk_GENERAL_NAME_num(all); i++) {
		const GENERAL_NAME *entry = sk_GENERAL_NAME_value(all, i);
		char name[WIRE_NAME_BYTES_MAX + 1] = "";

		if (entry->type != GEN_URI && (entry->type != GEN_DNS || identity->is_common_name))
			continue;
		read_alternative_name(entry, name);
		if (!count++)
			memcpy(only, name, sizeof(name));
		else if (strcmp(only, name) != 0)
			memcpy(only, "?", 2);
		add_tag(identity, tls_name_tag(name));
	}
	GENERAL_NAMES_free(all);
}

/* step-ca repeats a URI name as the common name. */
static void read_names(const X509 *certificate, struct tls_identity *identity)
{
	const size_t common_names = read_common_names(certificate, identity);
	char other[WIRE_NAME_BYTES_MAX + 1] = "";

	identity->is_common_name = !strchr(identity->name, '?');
	read_alternative_names(certificate, identity, other);
	if (!common_names || (common_names == 1 && !identity->is_common_name && identity->name_tag[0] == tls_name_tag(other)))
		memcpy(identity->name, other, sizeof(other));
}

static void tag_serials(STACK_OF(X509) *chain, uint64_t *tag)
{
	for (int i = 0; i < sk_X509_num(chain) && i < TLS_CHAIN_MAX; i++) {
		const X509 *certificate = sk_X509_value(chain, i);

		*tag++ = serial_tag_by_name(certificate);
		if (i + 1 < sk_X509_num(chain))
			*tag++ = serial_tag(issuer_key_tag(sk_X509_value(chain, i + 1)), X509_get0_serialNumber(certificate));
		else
			*tag++ = anchor_tag(certificate);
	}
}

void holder_identify(STACK_OF(X509) *chain, struct tls_identity *identity)
{
	const X509 *certificate = sk_X509_value(chain, 0);
	unsigned char *key = nullptr;
	const int len = i2d_X509_PUBKEY(X509_get_X509_PUBKEY(certificate), &key);

	memset(identity, 0, sizeof(*identity));
	/* After a failure, the hash must match no exemption, not even that of zeros. */
	if (len <= 0 || !SHA256(key, (size_t)len, identity->key_hash))
		memset(identity->key_hash, UCHAR_MAX, sizeof(identity->key_hash));
	OPENSSL_free(key);
	read_names(certificate, identity);
	tag_serials(chain, identity->serial_tag);
}

static bool is_dns_name(const GENERAL_NAME *entry, const char *name)
{
	return entry->type == GEN_DNS && text_of(entry->d.dNSName).len == strlen(name) &&
	       !strncasecmp(text_of(entry->d.dNSName).p, name, strlen(name));
}

bool holder_has_name(const X509 *certificate, const char *name)
{
	GENERAL_NAMES *others = X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr);
	const int at = next_common_name(certificate, -1);
	char common[WIRE_NAME_BYTES_MAX + 1] = "?";
	bool found;

	if (at >= 0 && next_common_name(certificate, at) < 0)
		read_common_name(certificate, at, common);
	found = !strchr(common, '?') && !strcasecmp(common, name);
	for (int i = 0; i < sk_GENERAL_NAME_num(others) && !found; i++)
		found = is_dns_name(sk_GENERAL_NAME_value(others, i), name);
	GENERAL_NAMES_free(others);
	return found;
}

static bool has_literal_name(X509 *certificate, const char *prefix, const char *name)
{
	char joined[WIRE_NAME_BYTES_MAX + sizeof("*.")];

	snprintf(joined, sizeof(joined), "%s%s", prefix, name);
	return X509_check_host(certificate, joined, 0, X509_CHECK_FLAG_ALWAYS_CHECK_SUBJECT | X509_CHECK_FLAG_NO_WILDCARDS, nullptr) == 1;
}

bool holder_serves_name(X509 *certificate, const char *name)
{
	const char *domain = strchr(name, '.');

	return has_literal_name(certificate, "", name) || has_literal_name(certificate, "*.", name) ||
	       (domain && has_literal_name(certificate, "*", domain)) || X509_check_ip_asc(certificate, name, 0) == 1;
}
