/*
 * client_name: the names of clients.
 *
 * A *plain* name has at most 64 letters, digits, dots, underscores and hyphens.  It is safe in paths, commands and the names of
 * senders.  A URI or a longer DNS name is replaced by a *short form* with the same properties: an underscore, the end of
 * the name, a hyphen, and 96 bits of its hash.  No plain name starts with an underscore, so none can equal a short form.
 */
#ifndef NETFAULT_RIGHTS_CLIENT_NAME_H
#define NETFAULT_RIGHTS_CLIENT_NAME_H

#include "lib/base/json/wire.h"

/* Returns nullptr, or why this is not a plain name. */
const char *client_name_fault(struct wire_text);
bool client_name_is_uri(struct wire_text);
bool client_name_is_short_form(struct wire_text);
/* Writes a plain name or a short form, padded with NULs.  Returns nullptr, or why the text cannot name a client. */
const char *client_name_parse(struct wire_text, char name[static WIRE_NAME_BYTES_MAX + 1]);

#endif
