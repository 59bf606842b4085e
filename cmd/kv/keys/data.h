/* data: functions shared by the commands on keys and values. */
#ifndef KV_DATA_H
#define KV_DATA_H

#include "cmd/kv/command/command.h"

/* Appends the key as a JSON string, or as given with --json-keys.  Later error messages name this key. */
void data_put_key(struct buf *, struct command *, const char *key);

/* Appends a field with this word as its value. */
void data_put_value(struct request *, const struct command *, const char *name, const char *word);

/* Appends the value from the file that --from names. */
void data_put_file(struct buf *, const struct command *);

/* Returns a required field of the reply. */
struct wire_value data_member(const struct command *, const struct wire_line *answer, const char *name);

/* Returns a walk over a field that must be an array. */
struct wire_walk data_array(const struct command *, const struct wire_line *answer, const char *name);

/* Prints a required field and a newline. */
void data_print_member(const struct command *, const struct wire_line *answer, const char *name);

/* Prints a value as get does: binary data unchanged, and anything else as text with a newline. */
void data_print(const struct command *, const struct wire_value *);

/* Exits if `list --keys --json` would take a page's values for their sizes. */
static inline void data_require_sizes(const struct command *c, const struct wire_line *page)
{
	if (c->keys && c->json)
		data_member(c, page, "sizes");
}

/* delete --prefix, and --all */
void data_delete_prefix(struct command *);

/* True for a successful txn or write.  Error 13 can report a success whose reply was too long to be kept. */
bool data_is_stored(const struct wire_line *);

#endif
