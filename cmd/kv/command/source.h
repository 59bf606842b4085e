/* source: reads a command's input from a file, or from standard input if the path is `-`. */
#ifndef KV_SOURCE_H
#define KV_SOURCE_H

#include "lib/base/text.h"
#include "cmd/kv/command/command.h"

/* Returns the name to use in messages: `<stdin>` for `-`. */
const char *source_name(const char *path);

/* Opens the input, or exits.  If the input is a terminal, a prompt asks for `what`. */
int source_open(const struct command *, const char *path, const char *what);

/* Reads the whole input, and closes a file. */
void source_read(struct buf *, int fd, const char *path);

/* The same, but decodes the input as text (lib/base/text.h).  The decoder is zeroed, or specifies the line ends. */
void source_read_text(struct buf *, int fd, const char *path, struct text_decoder *);

/* True if the decoded input is text, without a NUL or an invalid character. */
bool source_was_text(const struct text_decoder *, const char *text, size_t len);

#endif
