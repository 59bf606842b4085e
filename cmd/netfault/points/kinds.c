/* kinds: see kinds.h. */
#include "cmd/netfault/points/kinds.h"
#include "lib/base/err.h"
#include "lib/base/path.h"

#include <ctype.h>

enum {
	RANDOM_LETTERS = 6,             /* as from mkstemp */
	HASH_DIGITS_MIN = 4,            /* as in a UUID */
	DIRECTORY_FILES_MAX = 16,       /* further patterns in one directory count as one, as in a store with a file per key */
};

/* --- Patterns --- */

static size_t word_length(const char *text)
{
	size_t len = 0;

	while (isalnum((unsigned char)text[len]))
		len++;
	return len;
}

static bool has_class(const char *text, size_t len, int (*is_member)(int))
{
	for (size_t i = 0; i < len; i++)
		if (is_member((unsigned char)text[i]))
			return true;
	return false;
}

/* Returns the length of the hash or the temporary name with which a word starts, or 0. */
static size_t random_length(const char *word)
{
	const size_t len = word_length(word), whole = strcspn(word, "./");

	if (!strncmp(word, "tmp", strlen("tmp")) && whole >= strlen("tmp") + RANDOM_LETTERS)
		return whole;
	if (len >= RANDOM_LETTERS && has_class(word + 1, len - 1, isupper) && has_class(word, len, islower))
		return len;
	if (len >= HASH_DIGITS_MIN && strspn(word, "0123456789abcdefABCDEF") == len)
		return len;
	return 0;
}

static bool is_literal(char c)
{
	return c >= ' ' && c <= '~' && !isdigit(c) && !strchr("*?[\\", c);
}

void kinds_pattern(char pattern[FAULT_FILE_BYTES_MAX + 1], const char *path)
{
	const char *at = path;
	size_t len = 0;

	while (*at && len < FAULT_FILE_BYTES_MAX - 1) {
		const size_t random = at == path || !isalnum((unsigned char)at[-1]) ? random_length(at) : 0;

		if (!random && is_literal(*at))
			pattern[len++] = *at;
		else if (!len || pattern[len - 1] != '*')
			pattern[len++] = '*';
		at += random ? random : 1;
	}
	if (*at)
		pattern[len++] = '*';
	pattern[len] = '\0';
}

/* --- The table --- */

static uint64_t hash_text(const char *text, size_t len)
{
	return fault_stream(0, "", text, len, "", 0).key;
}

/* Returns a number below COVERAGE_POINTS_MAX. */
static uint32_t number_of(struct point_kinds *all, struct numbering *numbering, uint64_t hash)
{
	uint32_t number = numbering_find(numbering, hash);

	if (number != INDEX_NONE)
		return number;
	if (numbering->count == COVERAGE_POINTS_MAX)
		return hash % COVERAGE_POINTS_MAX;
	number = numbering_add(numbering, &all->memory, hash);
	if (number == INDEX_NONE)
		die_of_memory(numbering->count * sizeof(hash));
	return number;
}

static uint64_t hash_file(struct point_kinds *all, const char *path)
{
	char pattern[FAULT_FILE_BYTES_MAX + 1];
	uint64_t file, directory;
	uint8_t *files;

	kinds_pattern(pattern, path);
	file = hash_text(pattern, strlen(pattern));
	if (numbering_find(&all->files, file) != INDEX_NONE)
		return file;
	directory = hash_text(pattern, (size_t)(path_name(pattern) - pattern));
	files = &all->directory_files[number_of(all, &all->directories, directory)];
	if (*files == DIRECTORY_FILES_MAX)
		return directory;
	++*files;
	number_of(all, &all->files, file);
	return file;
}

struct point_kind *kinds_count(struct point_kinds *all, const struct file_call *c, const struct point_kind *previous)
{
	const uint64_t call_hash = splitmix_mix(hash_file(all, c->path) + c->type);
	const uint64_t hash = splitmix_mix(call_hash) + (previous ? previous->call_hash : 0);
	struct point_kind *kind = &all->kind[number_of(all, &all->hashes, hash)];

	if (!kind->count)
		*kind = (struct point_kind){ .call = c->type, .previous_call = previous ? previous->call : FAULT_CALL_NONE, .call_hash = call_hash };
	kind->count++;
	return kind;
}

void kinds_list(const struct point_kinds *all, struct coverage *coverage)
{
	coverage->points = all->hashes.count;
	for (uint32_t i = 0; i < all->hashes.count; i++)
		coverage->point[i] = (struct coverage_point){ all->hashes.keys[i], all->kind[i].is_tested };
}

void kinds_release(struct point_kinds *all)
{
	memory_release(&all->memory);
}
