/* digest: see digest.h */
#include "cmd/kv-redis/commands/script/digest.h"
#include "lib/core/ring/hash.h"

#include <ctype.h>

struct digest digest_of(struct wire_text text)
{
	enum { DIGITS_PER_WORD = 8 };
	uint32_t words[SHA1_WORDS];
	struct digest digest = {};

	sha1(text.p, text.len, words);
	for (size_t i = 0; i < DIGEST_DIGITS; i++) {
		size_t shift = 4 * (DIGITS_PER_WORD - 1 - i % DIGITS_PER_WORD);

		digest.hex[i] = "0123456789abcdef"[words[i / DIGITS_PER_WORD] >> shift & 0xf];
	}
	return digest;
}

bool digest_parse(struct wire_text text, struct digest *digest)
{
	*digest = (struct digest){};
	if (text.len != DIGEST_DIGITS)
		return false;
	for (size_t i = 0; i < DIGEST_DIGITS; i++) {
		if (!isxdigit((unsigned char)text.p[i]))
			return false;
		digest->hex[i] = (char)tolower((unsigned char)text.p[i]);
	}
	return true;
}
