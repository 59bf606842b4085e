/*
 * overwrite: refuses a command whose output file is also a file that it has yet to read.
 *
 * A tool calls these functions before it changes any file.  They exit with status 2, and print the command line with an
 * unused name for the output.  Only regular files are refused.  Files are compared by identity, so any link or spelling
 * counts.  Two names of a missing file count too, because the output would create that file.
 *
 * `argument` is the argument of the option that selects the output, as opt_next has returned it.  It may be nullptr.
 */
#ifndef BASE_OVERWRITE_H
#define BASE_OVERWRITE_H

/* Copies the command line for the message.  opt_init calls it. */
void overwrite_init(int argc, char *const *argv);

/*
 * `output` is the argument itself, or a path that is derived from it.  `input` may be nullptr.  An `input` of "-" is standard
 * input, which counts only while it has unread bytes.
 */
void overwrite_refuse(const char *argument, const char *output, const char *input);

/*
 * The same for each file that a child's command names, such as its script.  `command` is a shell command, one word of
 * a command, or nullptr.  A child may also read the tool's output, so the file is accepted if it is missing, is empty, or starts
 * with `output_start`, as an earlier output does.
 */
void overwrite_refuse_named(const char *argument, const char *output, const char *output_start, const char *command);

#endif
