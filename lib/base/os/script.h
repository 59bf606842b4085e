/*
 * script: explains why a script that exists cannot run, reads a script, and finds the first input of a shell command.
 *
 * If the interpreter of a #! line is missing, exec and the shell report that the script itself is missing.  The usual
 * cause is a CR LF line ending, whose CR becomes part of the interpreter's name or of its argument.
 *
 * A relative path starts at `directory`, or at the working directory if that is nullptr.  A name without a slash is
 * searched in PATH.  A returned text is valid until the thread's next call.  errno is kept.
 */
#ifndef BASE_SCRIPT_H
#define BASE_SCRIPT_H

#include <stddef.h>

enum { SCRIPT_FAULT_BYTES = 400 };

/* Returns a sentence that names the script and the cause, or nullptr unless `program` is a script that cannot run. */
const char *script_fault(const char *program, const char *directory);

/* The same for the program of a shell command.  Returns nullptr for a list or a pipeline: any of its programs may fail. */
const char *script_fault_of_command(const char *command, const char *directory);

/* The same for an argument vector, which may be `sh -c COMMAND`. */
const char *script_fault_of_argv(char *const *argv, const char *directory);

/*
 * Returns a file that a shell command reads first, or nullptr if none is certain.  That is its program, or the first
 * operand of an interpreter or of a filter such as sort.  The command of `sh -c` counts too.
 */
const char *script_first_input(const char *command);

/* Replaces strerror after exec has failed for `program`. */
const char *script_strerror(const char *program, const char *directory, int error);

/* Returns the real path of a regular file, which the caller frees, or nullptr.  A file in `directory` precedes one in PATH. */
char *script_locate(const char *name, const char *directory);
/* Reads the start of a file, as a string.  Returns false if the file is empty or is not text. */
bool script_read(const char *path, char *text, size_t room);

#endif
