/*
 * source: what a command takes from a file, or from standard input where the path is `-`.
 */
#ifndef KV_SOURCE_H
#define KV_SOURCE_H

#include "lib/base/text.h"
#include "lib/kv/command.h"

/* For messages: `<stdin>` for `-`. */
const char *source_name(const char *path);

/* To read; what cannot be opened ends the tool.  `what` is it that a terminal is asked for. */
int source_open(const struct command *, const char *path, const char *what);

/* All of it, and closes it. */
void source_read(struct buf *, int fd, const char *path);

/* The same as the text that it is, see base/text.h.  The decoder is zeroed, or says how lines end. */
void source_read_text(struct buf *, int fd, const char *path, struct text_decoder *);

/* Was it text?  Not if there is a NUL, or what is no character, in what came out. */
bool source_was_text(const struct text_decoder *, const char *text, size_t len);

#endif
