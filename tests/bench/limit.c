/*
 * limit: filters that do only a part of hashring's work.
 *
 *     limit tight <keys         each line and a constant node, copied into one buffer
 *     limit copy <keys          memchr and fwrite_unlocked: a bare copy of lines
 *     limit siphash <keys       libsodium's SipHash of each line, then the line and
 *                               a constant node: all that a look-up is added to
 */
#include <endian.h>
#include <stddef.h>

#include <sodium.h>

#include "tests/bench/driver.h"

enum { TIGHT_BYTES = 1 << 16, STEP = 16 };

static const char constant[] = "\t10.0.0.42:11211\n";
static unsigned char key[crypto_shorthash_KEYBYTES];

static void copy(void *self, const char *line, size_t len)
{
	(void)self;
	fwrite_unlocked(line, 1, len + 1, stdout);
}

static inline char *copy_line(char *to, const char *line, const char *newline)
{
	for (ptrdiff_t i = 0; i < newline - line; i += STEP)
		memcpy(to + i, line + i, STEP);
	return mempcpy(to + (newline - line), constant, sizeof constant - 1);
}

/* Finds newlines a word at a time, and copies in fixed steps.  A line has less than TIGHT_BYTES, and is ASCII. */
static void copy_tight(void)
{
	static char in[TIGHT_BYTES + STEP], out[TIGHT_BYTES * sizeof constant];
	const uint64_t ones = UINT64_MAX / 255;
	size_t have = 0;

	for (ssize_t got; (got = read(STDIN_FILENO, in + have, TIGHT_BYTES - have)) > 0; ) {
		const char *line = in;
		char *end = in + have + got, *to = out;

		memset(end, 0, STEP);
		for (const char *at = in; at < end; at += sizeof(uint64_t)) {
			uint64_t word;

			memcpy(&word, at, sizeof word);
			for (uint64_t found = ~((le64toh(word) ^ ones * '\n') + ones * 0x7f) & ones << 7; found; found &= found - 1) {
				const char *newline = at + __builtin_ctzll(found) / 8;

				to = copy_line(to, line, newline);
				line = newline + 1;
			}
		}
		out_write(out, (size_t)(to - out));
		have = (size_t)(end - line);
		memmove(in, line, have);
	}
}

static void hash(void *self, const char *line, size_t len)
{
	unsigned char word[crypto_shorthash_BYTES];
	uint64_t *sum = self, h;

	crypto_shorthash(word, (const unsigned char *)line, len, key);
	memcpy(&h, word, sizeof h);
	*sum += h;
	fwrite_unlocked(line, 1, len, stdout);
	fwrite_unlocked(constant, 1, sizeof constant - 1, stdout);
}

int main(int argc, char **argv)
{
	static char buffer[BLOCK_BYTES];
	uint64_t sum = 0;

	if (argc == 2 && !strcmp(argv[1], "tight")) {
		copy_tight();
		return 0;
	}
	if (argc != 2 || (strcmp(argv[1], "copy") && strcmp(argv[1], "siphash"))) {
		fputs("usage: limit {tight | copy | siphash} <keys\n", stderr);
		return 2;
	}
	if (sodium_init() < 0)
		fail("libsodium");
	setvbuf(stdout, buffer, _IOFBF, sizeof buffer);
	lines_each(argv[1][0] == 'c' ? copy : hash, &sum);
	if (fflush(stdout) != 0 || ferror(stdout))
		fail("stdout");
	return 0;
}
