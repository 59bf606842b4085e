/* revocations: see revocations.h */
#include "cmd/netfault/realtime/tls/revocations.h"
#include "lib/base/err.h"
#include "cmd/netfault/rights/client_name.h"

#include <ctype.h>
#include <endian.h>
#include <sodium.h>
#include <strings.h>

#define BLANKS " \t\r\n"
#define BASE64 "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/="

enum place { BEFORE_BLOCKS, IN_BLOCK, AFTER_BLOCK };    /* of PEM */

uint64_t tls_tag(uint64_t seed, const void *bytes, size_t len)
{
	const uint64_t key[crypto_shorthash_KEYBYTES / sizeof(uint64_t)] = { htole64(seed) };
	uint64_t tag;

	crypto_shorthash((unsigned char *)&tag, bytes, len, (const unsigned char *)key);
	return le64toh(tag) | 1;
}

uint64_t tls_name_tag(const char *name)
{
	char folded[WIRE_NAME_BYTES_MAX];
	size_t len = 0;

	for (; len < sizeof(folded) && name[len]; len++)
		folded[len] = (char)tolower((unsigned char)name[len]);
	return tls_tag(0, folded, len);
}

static bool parse_hash(unsigned char *hash, const char *hex)
{
	size_t len;

	return !sodium_hex2bin(hash, TLS_KEY_HASH_BYTES, hex, strlen(hex), nullptr, &len, nullptr) && len == TLS_KEY_HASH_BYTES;
}

static void add_name(struct revocations *list, const struct revoked_name *entry)
{
	MUST_RESERVE(list->name, list->name_room, list->names + 1);
	list->name[list->names++] = *entry;
}

static const char *parse_revocation(struct revocations *list, char *line)
{
	struct revoked_name entry = {};
	char *rest;
	const char *keyword = strtok_r(line, BLANKS, &rest);
	const char *name = strtok_r(nullptr, BLANKS, &rest);
	const char *hash = strtok_r(nullptr, BLANKS, &rest);
	const char *fault;

	if (strcasecmp(keyword, "revoked") != 0 || !name || (hash && !parse_hash(entry.exempt, hash)) || strtok_r(nullptr, BLANKS, &rest))
		return "the line must be 'revoked NAME' in ASCII, and the SHA-256 of a new key may follow; a comment starts with #";
	fault = client_name_parse(wire_text_of(name), entry.name);
	entry.tag = tls_name_tag(entry.name);
	add_name(list, &entry);
	return fault;
}

static bool is_blank(const char *text)
{
	return !text[strspn(text, BLANKS)];
}

/* `openssl crl -text` prints these before a list. */
static bool is_heading_of_list(const char *line)
{
	return wire_text_starts(wire_text_of(line), wire_text_of("Revoked Certificates:")) ||
	       wire_text_starts(wire_text_of(line), wire_text_of("No Revoked Certificates."));
}

/* Returns nullptr, or why the line is invalid.  PEM allows any other text between certificates. */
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
	if (!strcasestr(line, "revok") || is_heading_of_list(line) || (*place == IN_BLOCK && is_blank(line + strspn(line, BASE64))))
		return nullptr;
	return is_complete ? parse_revocation(list, line) : "the revocation may be truncated: end the line with a newline";
}

const char *revocations_parse(struct revocations *list, struct wire_text text, size_t *line_number)
{
	enum place place = BEFORE_BLOCKS;
	struct buf line = {};
	const char *fault = nullptr;

	*line_number = 0;
	for (size_t at = 0, len; !fault && at < text.len; at += len) {
		const char *newline = memchr(text.p + at, '\n', text.len - at);

		len = newline ? (size_t)(newline - text.p) + 1 - at : text.len - at;
		line.len = 0;
		buf_add(&line, text.p + at, len);
		buf_putc(&line, '\0');
		++*line_number;
		fault = parse_line(list, &place, line.at, len);
	}
	buf_release(&line);
	return fault || place == AFTER_BLOCK ? fault : "the file is truncated";
}

void revocations_add_serial(struct revocations *list, uint64_t tag)
{
	MUST_RESERVE(list->serial, list->serial_room, list->serials + 1);
	list->serial[list->serials++] = tag;
}

void revocations_add_anchor(struct revocations *list, uint64_t tag)
{
	MUST_RESERVE(list->anchor, list->anchor_room, list->anchors + 1);
	list->anchor[list->anchors++] = tag;
}

static int by_name(const void *left, const void *right)
{
	const struct revoked_name *a = left, *b = right;
	const int order = strcmp(a->name, b->name);

	return order ? order : memcmp(a->exempt, b->exempt, sizeof(a->exempt));
}

/* The elements of both arrays start with their tag. */
static int by_tag(const void *left, const void *right)
{
	const uint64_t a = *(const uint64_t *)left, b = *(const uint64_t *)right;

	return (a > b) - (a < b);
}

/* Sorts an array, and removes its repetitions.  Returns the new count. */
static size_t sort_unique(void *array, size_t count, size_t size, int (*compare)(const void *, const void *))
{
	char *bytes = array;
	size_t kept = 1;

	if (!count)
		return 0;
	qsort(array, count, size, compare);
	for (size_t i = 1; i < count; i++)
		if (compare(bytes + (kept - 1) * size, bytes + i * size))
			memmove(bytes + kept++ * size, bytes + i * size, size);
	return kept;
}

/* Hosts compare their checksums, so the input must not depend on the version, the machine or the order of the lines. */
static uint32_t compute_checksum(const struct revoked_name *name, size_t names, const uint64_t *serial, size_t serials)
{
	unsigned char digest[crypto_generichash_BYTES];
	crypto_generichash_state state;

	if (!names && !serials)
		return 0;
	crypto_generichash_init(&state, nullptr, 0, sizeof(digest));
	for (size_t i = 0; i < names; i++) {
		crypto_generichash_update(&state, (const void *)name[i].name, sizeof(name[i].name));
		crypto_generichash_update(&state, name[i].exempt, sizeof(name[i].exempt));
	}
	for (size_t i = 0; i < serials; i++)
		crypto_generichash_update(&state, (const void *)&(uint64_t){ htole64(serial[i]) }, sizeof(uint64_t));
	crypto_generichash_final(&state, digest, sizeof(digest));
	return (uint32_t)digest[0] << 24 | (uint32_t)digest[1] << 16 | (uint32_t)digest[2] << 8 | digest[3] | 1;
}

void revocations_finish(struct revocations *list)
{
	list->names = sort_unique(list->name, list->names, sizeof(*list->name), by_name);
	list->serials = sort_unique(list->serial, list->serials, sizeof(*list->serial), by_tag);
	list->names_checksum = compute_checksum(list->name, list->names, nullptr, 0);
	list->serials_checksum = compute_checksum(nullptr, 0, list->serial, list->serials);
	if (list->names)
		qsort(list->name, list->names, sizeof(*list->name), by_tag);
}

/* Returns the position of the first line with this tag, or the number of lines. */
static size_t find_name(const struct revocations *list, uint64_t tag)
{
	const struct revoked_name *line = list->names ? bsearch(&tag, list->name, list->names, sizeof(*list->name), by_tag) : nullptr;

	if (!line)
		return list->names;
	while (line > list->name && line[-1].tag == tag)
		line--;
	return (size_t)(line - list->name);
}

static bool has_line(const struct revocations *list, const struct revoked_name *line)
{
	for (size_t i = find_name(list, line->tag); i < list->names && list->name[i].tag == line->tag; i++)
		if (!by_name(&list->name[i], line))
			return true;
	return false;
}

static bool has_serial(const struct revocations *list, uint64_t tag)
{
	return list->serials && bsearch(&tag, list->serial, list->serials, sizeof(*list->serial), by_tag);
}

void revocations_keep(struct revocations *list, const struct revocations *former)
{
	for (size_t i = 0; i < former->anchors; i++)
		revocations_add_anchor(list, former->anchor[i]);
	list->kept = must_calloc(1, sizeof(*list->kept));
	for (; former; former = former->kept) {
		for (size_t i = 0; i < former->names; i++)
			if (!has_line(list, &former->name[i]))
				add_name(list->kept, &former->name[i]);
		for (size_t i = 0; i < former->serials; i++)
			if (!has_serial(list, former->serial[i]))
				revocations_add_serial(list->kept, former->serial[i]);
	}
	revocations_finish(list->kept);
}

void revocations_release(struct revocations *list)
{
	if (list->kept) {
		free(list->kept->name);
		free(list->kept->serial);
	}
	free(list->kept);
	free(list->name);
	free(list->serial);
	free(list->anchor);
}

static bool has_anchor(const struct revocations *list, uint64_t tag)
{
	for (size_t i = 0; i < list->anchors; i++)
		if (list->anchor[i] == tag)
			return true;
	return false;
}

static bool covers_name(const struct revocations *list, const struct tls_identity *holder, size_t index)
{
	const uint64_t tag = holder->name_tag[index];

	for (size_t i = find_name(list, tag); i < list->names && list->name[i].tag == tag; i++) {
		const struct revoked_name *line = &list->name[i];
		const bool matches = index || !holder->is_common_name || !strcmp(line->name, holder->name);

		if (matches && memcmp(line->exempt, holder->key_hash, TLS_KEY_HASH_BYTES) != 0)
			return true;
	}
	return false;
}

bool revocations_cover(const struct revocations *list, const struct tls_identity *holder)
{
	for (; list; list = list->kept) {
		for (size_t i = 0; i < TLS_NAMES_MAX && holder->name_tag[i]; i++)
			if (covers_name(list, holder, i))
				return true;
		for (size_t i = 0; i < 2 * (size_t)TLS_CHAIN_MAX && holder->serial_tag[i]; i++)
			if (has_serial(list, holder->serial_tag[i]) || has_anchor(list, holder->serial_tag[i]))
				return true;
	}
	return false;
}
