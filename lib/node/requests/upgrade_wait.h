/* upgrade_wait: commands that wait at the leader until all members understand them. */
#ifndef NODE_REQUESTS_UPGRADE_WAIT_H
#define NODE_REQUESTS_UPGRADE_WAIT_H

#include "lib/node/requests/wait_class.h"

void upgrade_wait_push(struct requests *, const struct origin *, struct wire_text body);
/* True if this leader has proposed the mark of this version. */
bool upgrade_wait_has_proposed(const struct requests *, uint32_t version);
/* True if a write of this client may be waiting here. */
bool upgrade_wait_has_write_of(const struct requests *, const struct origin *);
/* Examines the reply to a forwarded request.  True: an older leader has rejected it, and the client has a better error. */
bool upgrade_wait_explain_refusal(struct requests *, const struct origin *, struct wire_text request,
				  struct wire_text reply);

#endif
