/* revocations: see revocations.h */
#include "lib/netfault/realtime/tls/revocations.h"
#include "lib/base/err.h"
#include "lib/netfault/rights/rules.h"

#include <errno.h>
#include <sodium.h>
#include <stdio.h>
#include <strings.h>

#define BLANKS " \t\r\n"
#define BASE64 "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/="

enum place { BEFORE_BLOCKS, IN_BLOCK, AFTER_BLOCK };    /* of PEM */

static bool parse_hash(unsigned char *hash, const char *hex)
{
	size_t len;

	return !sodium_hex2bin(hash, TLS_KEY_HASH_BYTES, hex, strlen(hex), NULL, &len, NULL) && len == TLS_KEY_HASH_BYTES;
}

static const char *parse_revocation(struct revocations *list, char *line)
{
	struct tls_identity entry = { 0 };
	char *rest;
	const char *keyword = strtok_r(line, BLANKS, &rest);
	const char *name = strtok_r(NULL, BLANKS, &rest);
	const char *hash = strtok_r(NULL, BLANKS, &rest);

	if (strcasecmp(keyword, "revoked") != 0 || !name || (hash && !parse_hash(entry.key_hash, hash)) || strtok_r(NULL, BLANKS, &rest))
		return "the line must be 'revoked NAME' in ASCII, and the SHA-256 of a new key may follow; a comment starts with #";
	snprintf(entry.name, sizeof(entry.name), "%s", name);
	MUST_RESERVE(list->exempt, list->room, list->count + 1);
	list->exempt[list->count++] = entry;
	return rules_name_fault(wire_text_of(name));
}

static bool is_blank(const char *text)
{
	return !text[strspn(text, BLANKS)];
}

/* Returns NULL, or why the line is invalid.  PEM allows any other text between certificates. */
static const char *parse_line(struct revocations *list, enum place *place, char *line, size_t len)
{
	const bool is_complete = line[len - 1] == '\n';

	if (strlen(line) != len)
		return "the line is damaged: it contains a NUL byte";
	if (!is_blank(line + strcspn(line, "\r")))
		return "the line is damaged: it contains a carriage return without a newline";
	if (!strncmp(line, "\xef\xbb\xbf", 3))
		line += 3;
	line[strcspn(line, "#")] = '\0';
	if (strstr(line, "-----BEGIN "))
		*place = IN_BLOCK;
	if (strstr(line, "-----END "))
		*place = AFTER_BLOCK;
	if (!strcasestr(line, "revok") || (*place == IN_BLOCK && is_blank(line + strspn(line, BASE64))))
		return NULL;
	return is_complete ? parse_revocation(list, line) : "the revocation may be truncated: end the line with a newline";
}

static int by_bytes(const void *a, const void *b)
{
	return memcmp(a, b, sizeof(struct tls_identity));
}

/* Lists with the same effect get the same checksum, whatever their order and repetitions. */
static void normalize(struct revocations *list)
{
	unsigned char digest[crypto_generichash_BYTES];
	size_t kept = 1;

	qsort(list->exempt, list->count, sizeof(*list->exempt), by_bytes);
	for (size_t i = 1; i < list->count; i++)
		if (by_bytes(&list->exempt[kept - 1], &list->exempt[i]))
			list->exempt[kept++] = list->exempt[i];
	list->count = kept;
	crypto_generichash(digest, sizeof(digest), (const void *)list->exempt, kept * sizeof(*list->exempt), NULL, 0);
	for (size_t i = 0; i < sizeof(list->checksum); i++)
		list->checksum = list->checksum << 8 | digest[i];
	list->checksum |= 1;
}

bool revocations_load(struct revocations *list, const char *path, struct buf *why)
{
	FILE *file = fopen(path, "re");
	const char *fault = NULL;
	size_t room = 0, number = 0;
	enum place place = BEFORE_BLOCKS;
	char *line = NULL;

	if (!file) {
		buf_printf(why, "cannot read '%s': %s", path, strerror(errno));
		return false;
	}
	for (ssize_t len; !fault && (len = getline(&line, &room, file)) > 0; number++)
		fault = parse_line(list, &place, line, (size_t)len);
	if (!fault && !feof(file))
		fault = strerror(errno);
	/* A copy may have started to overwrite the file since OpenSSL has read it. */
	if (!fault && place != AFTER_BLOCK)
		fault = "the file is truncated";
	free(line);
	fclose(file);
	if (fault)
		buf_printf(why, "%s:%zu: %s", path, number, fault);
	else if (list->count)
		normalize(list);
	return !fault;
}

void revocations_release(struct revocations *list)
{
	free(list->exempt);
}

bool revocations_cover(const struct revocations *list, const struct tls_identity *holder)
{
	size_t low = 0, high = list->count;

	while (low < high) {
		const size_t middle = (low + high) / 2;

		if (strcmp(list->exempt[middle].name, holder->name) < 0)
			low = middle + 1;
		else
			high = middle;
	}
	for (; low < list->count && !strcmp(list->exempt[low].name, holder->name); low++)
		if (memcmp(list->exempt[low].key_hash, holder->key_hash, TLS_KEY_HASH_BYTES) != 0)
			return true;
	return false;
}
