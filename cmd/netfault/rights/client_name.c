/* client_name: see client_name.h */
#include "cmd/netfault/rights/client_name.h"

#include <ctype.h>
#include <sodium.h>

enum {
	DNS_BYTES_MAX = 253, URI_BYTES_MAX = 2048,
	HASH_BYTES = 12, HASH_DIGITS = 2 * HASH_BYTES,
	TAIL_BYTES_MAX = WIRE_NAME_BYTES_MAX - HASH_DIGITS - 2,
};

#define PLAIN "._-"

/* True if each character is a letter, a digit or one of the others. */
static bool consists_of(struct wire_text text, const char *others)
{
	for (size_t i = 0; i < text.len; i++)
		if (!isalnum((unsigned char)text.p[i]) && (!text.p[i] || !strchr(others, text.p[i])))
			return false;
	return true;
}

static bool is_word(struct wire_text text, size_t len_max, const char *others)
{
	return text.len && text.len <= len_max && isalnum((unsigned char)*text.p) && consists_of(text, others);
}

const char *client_name_fault(struct wire_text name)
{
	if (is_word(name, WIRE_NAME_BYTES_MAX, PLAIN))
		return nullptr;
	return "a client's name starts with a letter or digit, may also contain . _ and -, and has at most 64 characters";
}

bool client_name_is_uri(struct wire_text text)
{
	return is_word(text, URI_BYTES_MAX, PLAIN ":/~%@+=?&") &&
	       (memmem(text.p, text.len, "://", 3) || wire_text_starts(text, wire_text_of("urn:")));
}

bool client_name_is_short_form(struct wire_text name)
{
	return name.len > HASH_DIGITS + 2 && name.len <= WIRE_NAME_BYTES_MAX && *name.p == '_' &&
	       name.p[name.len - HASH_DIGITS - 1] == '-' && consists_of(name, PLAIN);
}

static void shorten(struct wire_text text, char *name)
{
	unsigned char digest[crypto_hash_sha256_BYTES];

	*name++ = '_';
	for (size_t i = text.len > TAIL_BYTES_MAX ? text.len - TAIL_BYTES_MAX : 0; i < text.len; i++)
		*name++ = (char)(consists_of((struct wire_text){ &text.p[i], 1 }, PLAIN) ? text.p[i] : '.');
	*name++ = '-';
	crypto_hash_sha256(digest, (const unsigned char *)text.p, text.len);
	sodium_bin2hex(name, HASH_DIGITS + 1, digest, HASH_BYTES);
}

const char *client_name_parse(struct wire_text text, char name[static WIRE_NAME_BYTES_MAX + 1])
{
	char folded[DNS_BYTES_MAX];

	memset(name, 0, WIRE_NAME_BYTES_MAX + 1);
	if (!client_name_fault(text)) {
		memcpy(name, text.p, text.len);
	} else if (client_name_is_uri(text)) {
		shorten(text, name);
	} else if (is_word(text, DNS_BYTES_MAX, PLAIN) && memchr(text.p, '.', text.len)) {
		for (size_t i = 0; i < text.len; i++)
			folded[i] = (char)tolower((unsigned char)text.p[i]);
		shorten((struct wire_text){ folded, text.len }, name);
	} else {
		return "a client's name starts with a letter or digit, may also contain . _ and -, and has at most 64 characters, "
		       "unless it is a DNS name or a URI such as spiffe://example.org/shop";
	}
	return nullptr;
}
