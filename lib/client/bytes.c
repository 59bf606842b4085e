/* bytes: see bytes.h */
#include "lib/client/bytes.h"

#include <sodium.h>
#include <string.h>

static const char alphabet[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/=";

enum { VARIANT = sodium_base64_VARIANT_ORIGINAL };

void bytes_put(struct buf *b, const char *bytes, size_t len)
{
	size_t room = sodium_base64_encoded_len(len, VARIANT);  /* with a NUL */

	buf_puts(b, "{\"base64\":\"");
	sodium_bin2base64(buf_room(b, room), room, (const unsigned char *)bytes, len, VARIANT);
	b->len += room - 1;
	buf_puts(b, "\"}");
}

/* Returns the base64 text without its quotes, or p nullptr. */
static struct wire_text text_of(const struct wire_value *value)
{
	struct wire_text name, none = {};
	struct wire_value text, more;
	struct wire_walk walk;

	if (value->kind != WIRE_OTHER || !wire_walk_object(&walk, value->json) || !wire_walk_member(&walk, &name, &text) ||
	    !wire_text_is(name, "base64") || text.kind != WIRE_STRING || wire_walk_member(&walk, &name, &more))
		return none;
	return (struct wire_text){ text.json.p + 1, text.json.len - 2 };
}

bool bytes_take(struct buf *b, const struct wire_value *value)
{
	struct wire_text text = text_of(value);
	size_t room = text.len / 4 * 3 + 1, len;

	/* Some versions of libsodium take bytes above 127 for digits.  The closing quote ends strspn. */
	if (!text.p || strspn(text.p, alphabet) != text.len ||
	    sodium_base642bin((unsigned char *)buf_room(b, room), room, text.p, text.len, nullptr, &len, nullptr, VARIANT))
		return false;
	b->len += len;
	return true;
}
