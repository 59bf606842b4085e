/*
 * data: what the commands on keys and values share.
 */
#ifndef KV_DATA_H
#define KV_DATA_H

#include "lib/kv/command.h"

/* The key as JSON: a string, or what it says with --json-keys.  Messages name it from now on. */
void data_put_key(struct buf *, struct command *, const char *key);

/* Appends a comma and the field with this word as its value. */
void data_put_value(struct buf *, const struct command *, const char *name, const char *word);

/* The value that --from names. */
void data_put_file(struct buf *, const struct command *);

/* Asks and releases the members; whether the answer is `expected`, as data_expect. */
enum exit_status data_ask(struct command *, const char *type, bool once, struct buf *members, const char *expected,
			  struct wire_line *answer);

/*
 * As command_expect, of a request that is right: where a node does not understand it, that is of an older release, which the
 * message says.
 */
__attribute__((warn_unused_result))
enum exit_status data_expect(const struct command *, const struct wire_line *answer, const char *type);

/* A member of the answer, which has to be there. */
struct wire_value data_member(const struct command *, const struct wire_line *answer, const char *name);

/* Prints that member and a newline.  Returns EXIT_DONE. */
enum exit_status data_print_member(const struct command *, const struct wire_line *answer, const char *name);

/* As get prints the value of one key: bytes as they are, else a text and a newline. */
void data_print(const struct command *, const struct wire_value *);

/* delete --prefix, and --all */
enum exit_status data_delete_prefix(struct command *);

#endif
