/* path: builds paths, and creates files and directories. */
#ifndef BASE_PATH_H
#define BASE_PATH_H

#include <stddef.h>

/* Returns DIRECTORY/NAME. The caller frees it. */
char *path_of(const char *directory, const char *name);

/* The C library's function.  In C23, <libgen.h> of musl 1.2.3 conflicts with its <string.h>. */
char *dirname(char *path);

/* Returns the part of the path after its last slash, which may be empty. */
const char *path_name(const char *path);

/*
 * Follows the symbolic links at the end of `path`, so that a rename replaces the file and not the link. The file need not
 * exist. Returns its path, which the caller frees, or nullptr with errno set. As in open(2) with fs.protected_symlinks,
 * another user's link in a directory such as /tmp is EACCES.
 */
char *path_follow(const char *path);

/*
 * Returns PATH followed by SUFFIX, which the caller frees.  If the name or the path would be too long, the end of PATH's
 * name is replaced by a hash of that name.  The result depends only on the arguments, so processes can lock it.
 */
char *path_with_suffix(const char *path, const char *suffix);

/* As path_with_suffix, but appends .2, .3 and so on until no file has the name. */
char *path_unused(const char *path, const char *suffix);

/*
 * Follows PATH in the name of the temporary file that replaces PATH, before a suffix such as ".new".  A plain PATH.new may
 * be the user's file, whereas a file with this name is a leftover that a tool may overwrite.
 */
#define PATH_TEMPORARY ".faultline"

/* Writes a whole file. On failure, prints a warning and returns false. */
bool path_write(const char *directory, const char *name, const char *bytes, size_t len);

/*
 * Creates the directory NAME or, if it exists, NAME.2, NAME.3 and so on. Returns the name, which the caller frees, or
 * nullptr with errno set.
 */
char *path_make_new(const char *name);

/* Creates the missing directories above a path, as far as possible. */
void path_create_parents(const char *path);

/* Returns the rest of a path after a directory, "." for the directory itself, or nullptr if the path is elsewhere. */
const char *path_below(const char *path, const char *directory);

/* Opens a file of this user even if its mode forbids that.  Follows no symbolic link.  Returns -1 with errno set on failure. */
int path_open_own(const char *path, int flags);

/* True if a part of the command that may be a path matches.  `command` is a path, --NAME=PATH or a shell command. */
bool path_any_in_command(const char *command, bool (*matches)(const void *ctx, const char *word), const void *ctx);

#endif
