/* scratch: the temporary directory of a run, and texts that last as long as it does. */
#ifndef NETFAULT_SANDBOX_SCRATCH_H
#define NETFAULT_SANDBOX_SCRATCH_H

#include <stdio.h>

/* "1" if the system allows namespaces, and "0" if not.  isolation_probe sets it, and child netfaults inherit it. */
#define ISOLATION_ENV "NETFAULT_ISOLATION"

/*
 * Returns the path of a name in the run's directory, which the first call creates.  The path is valid until
 * scratch_remove, which runs when the process exits, after the nodes were killed.
 */
const char *scratch_path(const char *name);
const char *scratch_root(void);         /* the directory itself */
/* As scratch_path, and creates an empty directory there. */
const char *scratch_fresh(const char *name);
[[gnu::format(printf, 1, 2)]]
char *scratch_text(const char *fmt, ...);       /* formats a text that is valid until scratch_remove */
void scratch_remove(void);
/* Copies a file to a stream.  The caller checks the stream for errors. */
void scratch_copy(const char *from, FILE *to);
/* Prepares for processes in another directory: sets FAULTLINE_HOME to this one, and makes PATH absolute. */
void scratch_home(void);
/* Makes the words absolute that name existing files. */
void scratch_words(char **argv);
/* Removes a directory with its contents, as far as possible. */
void scratch_remove_tree(const char *name);

#endif
