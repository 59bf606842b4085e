/* listing: see listing.h */
#include "cmd/netfault/keep/listing.h"
#include "lib/base/err.h"
#include "lib/base/path.h"

#include <dirent.h>
#include <stdlib.h>
#include <string.h>

static int by_path(const void *a, const void *b)
{
	return strcmp(*(char *const *)a, *(char *const *)b);
}

void listing_add(struct listing *l, const char *path)
{
	MUST_RESERVE(l->path, l->room, l->count + 1);
	l->path[l->count++] = must_strdup(path);
}

void listing_add_entries(struct listing *l, const char *root, const char *directory)
{
	char *whole = path_of(root, directory ? directory : ".");
	const size_t first = l->count;
	DIR *d = opendir(whole);

	free(whole);
	if (!d)
		return;
	for (const struct dirent *entry; (entry = readdir(d));) {
		char *path = directory ? path_of(directory, entry->d_name) : must_strdup(entry->d_name);

		if (strcmp(entry->d_name, ".") && strcmp(entry->d_name, ".."))
			listing_add(l, path);
		free(path);
	}
	closedir(d);
	if (l->count > first)
		qsort(l->path + first, l->count - first, sizeof(*l->path), by_path);
}

void listing_add_tree(struct listing *l, const char *root, const char *path)
{
	struct stat st;

	listing_add(l, path);
	for (size_t i = l->count - 1; i < l->count; i++)
		if (listing_stat(root, l->path[i], &st) && S_ISDIR(st.st_mode))
			listing_add_entries(l, root, l->path[i]);
}

void listing_sort(struct listing *l)
{
	size_t unique = 1;

	if (!l->count)
		return;
	qsort(l->path, l->count, sizeof(*l->path), by_path);
	for (size_t i = 1; i < l->count; i++) {
		if (strcmp(l->path[i], l->path[unique - 1]))
			l->path[unique++] = l->path[i];
		else
			free(l->path[i]);
	}
	l->count = unique;
}

bool listing_has(const struct listing *l, const char *path)
{
	return l->count && bsearch(&path, l->path, l->count, sizeof(*l->path), by_path);
}

void listing_release(struct listing *l)
{
	for (size_t i = 0; i < l->count; i++)
		free(l->path[i]);
	free(l->path);
	*l = (struct listing){ .count = 0 };
}

bool listing_stat(const char *root, const char *path, struct stat *st)
{
	char *whole = path_of(root, path);
	const bool found = !lstat(whole, st);

	free(whole);
	return found;
}
