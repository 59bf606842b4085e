/* walk: see walk.h */
#include "lib/base/walk.h"
#include "lib/base/err.h"
#include "lib/base/path.h"

#include <dirent.h>
#include <errno.h>

struct walk_directory {
	struct stat stat;
	size_t name_offset, path_len;
	struct buf names;               /* of the files that remain, each with a NUL */
	int error;
	bool is_unlocked;
};

void walk_init(struct walk *w, const char *top, enum walk_scope scope)
{
	*w = (struct walk){ .scope = scope };
	buf_puts(&w->path, top);
}

/* Starts an entry for the current path. */
static struct walk_entry *start_entry(struct walk *w, enum walk_visit visit, size_t name_offset)
{
	*buf_room(&w->path, 1) = '\0';
	w->entry = (struct walk_entry){ .visit = visit, .path = w->path.at, .name = w->path.at + name_offset, .depth = w->depth };
	return &w->entry;
}

static const struct walk_entry *visit_path(struct walk *w, size_t name_offset)
{
	struct walk_entry *e = start_entry(w, WALK_FILE, name_offset);

	if (lstat(e->path, &e->stat)) {
		e->error = errno;
	} else if (S_ISDIR(e->stat.st_mode)) {
		e->visit = WALK_ENTER;
		MUST_RESERVE(w->directory, w->room, w->depth + 1);
		w->directory[w->depth++] = (struct walk_directory){ .stat = e->stat, .name_offset = name_offset, .path_len = w->path.len };
	}
	return e;
}

static const struct walk_entry *visit_top(struct walk *w)
{
	*buf_room(&w->path, 1) = '\0';
	return visit_path(w, (size_t)(path_name(w->path.at) - w->path.at));
}

/* Returns 0 or an errno. */
static int list_names(struct buf *names, const char *path)
{
	DIR *directory = opendir(path);
	int error;

	if (!directory)
		return errno;
	for (;;) {
		const struct dirent *file;

		errno = 0;
		file = readdir(directory);
		if (!file)
			break;
		if (strcmp(file->d_name, ".") != 0 && strcmp(file->d_name, "..") != 0)
			buf_add(names, file->d_name, strlen(file->d_name) + 1);
	}
	error = errno;
	closedir(directory);
	return error;
}

static const struct walk_entry *visit_child(struct walk *w, struct walk_directory *parent)
{
	const size_t name_len = strlen(parent->names.at);

	if (w->path.at[w->path.len - 1] != '/')
		buf_putc(&w->path, '/');
	buf_add(&w->path, parent->names.at, name_len);
	buf_drop(&parent->names, name_len + 1);
	return visit_path(w, w->path.len - name_len);
}

static const struct walk_entry *leave(struct walk *w)
{
	struct walk_directory *d = &w->directory[--w->depth];
	struct walk_entry *e;

	w->path.len = d->path_len;
	e = start_entry(w, WALK_LEAVE, d->name_offset);
	e->stat = d->stat;
	e->error = d->error;
	if (d->is_unlocked)
		chmod(e->path, d->stat.st_mode);
	buf_release(&d->names);
	return e;
}

const struct walk_entry *walk_next(struct walk *w)
{
	struct walk_directory *d;

	if (!w->has_started) {
		w->has_started = true;
		return visit_top(w);
	}
	if (!w->depth)
		return nullptr;
	d = &w->directory[w->depth - 1];
	if (w->entry.visit == WALK_ENTER && w->unlocks && (~d->stat.st_mode & (S_IRUSR | S_IXUSR)))
		d->is_unlocked = !chmod(w->entry.path, d->stat.st_mode | S_IRUSR | S_IXUSR);
	if (w->entry.visit == WALK_ENTER && (w->scope == WALK_ALL_DEVICES || d->stat.st_dev == w->directory[0].stat.st_dev))
		d->error = list_names(&d->names, w->entry.path);
	w->path.len = d->path_len;
	return d->names.len ? visit_child(w, d) : leave(w);
}

void walk_release(struct walk *w)
{
	while (w->depth)
		leave(w);
	free(w->directory);
	buf_release(&w->path);
}
