/*
 * data: what the commands on keys and values share.
 */
#ifndef KV_DATA_H
#define KV_DATA_H

#include "lib/kv/command.h"

/* The key as JSON: a string, or what it says with --json-keys.  Messages name it from now on. */
void data_put_key(struct buf *, struct command *, const char *key);

/* Appends a field with this word as its value. */
void data_put_value(struct request *, const struct command *, const char *name, const char *word);

/* The value that --from names. */
void data_put_file(struct buf *, const struct command *);

/* A member of the answer, which has to be there. */
struct wire_value data_member(const struct command *, const struct wire_line *answer, const char *name);

/* The elements of a member that has to be an array. */
struct wire_walk data_array(const struct command *, const struct wire_line *answer, const char *name);

/* Prints that member and a newline. */
void data_print_member(const struct command *, const struct wire_line *answer, const char *name);

/* As get prints the value of one key: bytes as they are, else a text and a newline. */
void data_print(const struct command *, const struct wire_value *);

/* delete --prefix, and --all */
void data_delete_prefix(struct command *);

#endif
