/*
 * output: writes to a file, or to stdout for "-". Control characters are escaped if stdout is a terminal.
 */
#ifndef BASE_OUTPUT_H
#define BASE_OUTPUT_H

#include <stddef.h>
#include <stdio.h>

struct output {
	const char *path;
	FILE *file;
	char *text;             /* the output for a terminal, collected in memory */
	size_t len;
};

bool output_is_stdout(const char *path);

/* These exit with a message if the file cannot be opened or written. */
FILE *output_open(struct output *, const char *path);
void output_close(struct output *);

#endif
