/* write: the writes that this node proposes as the leader. */
#ifndef NODE_REQUESTS_WRITE_H
#define NODE_REQUESTS_WRITE_H

#include "lib/node/requests/wait_class.h"

/* The size of the turn's batch so far. */
struct space_batch write_batch(const struct requests *);
/* Asks the space module whether a write fits.  On SPACE_REFUSE, the client has been sent the error. */
enum space_verdict write_admit(struct requests *, const struct origin *, size_t len, bool grows);
/* The body is not copied, and must stay valid until write_propose_batch. */
void write_add(struct requests *, const struct origin *, struct wire_text type, struct wire_text body, const struct kv_places *);
void write_add_plain(struct requests *, const struct origin *, struct wire_text body, const struct plain_write *);
void write_propose_batch(struct requests *);
/* The index of the last write that was proposed for the clients of this slot, or 0. */
uint64_t write_last_index(const struct requests *, unsigned slot);

/* Fails the writes that wait for this entry. */
void write_fail(struct requests *, uint64_t index, enum wire_code, const char *text);
/* These fail writes as indefinite: those from an index on, and those up to the index of an installed snapshot. */
void write_truncated(struct requests *, uint64_t from);
void write_results_lost(struct requests *, uint64_t upto);
/* The id of the request's client, as from client_id_of. */
uint64_t write_client(const struct requests *, const struct origin *);

#endif
