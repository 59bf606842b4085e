/* upgrade_wait: commands that wait at the leader until all members understand them. */
#ifndef NODE_REQUESTS_UPGRADE_WAIT_H
#define NODE_REQUESTS_UPGRADE_WAIT_H

#include "lib/node/requests/wait_class.h"

void upgrade_wait_push(struct requests *, const struct origin *, struct wire_text body);
/* The earliest deadline of these commands, or UINT64_MAX. */
uint64_t upgrade_wait_deadline(const struct requests *);
/* Examines the reply to a forwarded request.  True: an older leader has rejected it, and the client has a better error. */
bool upgrade_wait_explain_refusal(struct requests *, const struct origin *, struct wire_text request,
				  struct wire_text reply);

#endif
