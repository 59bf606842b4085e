/*
 * raft_codec: Raft's messages, records and configurations as JSON (faultline-messages(7), faultline-log(5)).
 *
 * A body is read into struct raft_message and a list of entries whose texts are slices of it; nothing is kept.
 */
#ifndef NODE_RAFT_CODEC_H
#define NODE_RAFT_CODEC_H

#include "lib/base/json/wire.h"
#include "lib/core/kit/memory.h"
#include "lib/core/raft/raft.h"

/* The entries of one append, in two arrays that grow. */
struct raft_texts {
	struct raft_entry *entry;
	struct wire_text *text;
	size_t count, room, text_room;
	struct memory configs;          /* that entries point to */
};

void raft_texts_release(struct raft_texts *);
/* Empties it, then adds entries one by one, reading configurations; or commands of clients, which are none. */
void raft_texts_clear(struct raft_texts *);
void raft_texts_add_command(struct raft_texts *, struct wire_text command);
void raft_texts_add(struct raft_texts *, uint64_t term, struct wire_text command);

struct raft_names;
struct raft_names *raft_names_new(void);
void raft_names_free(struct raft_names *);

/* The types of messages, from 0 on; NULL behind the last. */
const char *raft_type(unsigned i);

/* True for a hello and its reply, which have no term. */
static inline bool raft_is_hello(const struct raft_message *m)
{
	return m->type == RAFT_HELLO || m->type == RAFT_HELLO_OK;
}

/* False: the type is none of Raft's.  *why: a field is missing or wrong.  `data`: of a chunk. */
bool raft_body_read(const struct raft_names *, const struct wire_line *, struct raft_message *, struct raft_texts *,
		    struct wire_value *data, const char **why);

/* The members of a message's body but entries, data and done, from "type" on. */
void raft_body_write(struct buf *, const struct raft_message *, const char *self);

/* `{"type":"config","voters":[...],"learners":[...]}`; the two lists alone; and back: false if it is none. */
void raft_config_write(struct buf *, const struct raft_config *);
void raft_config_lists(struct buf *, const struct raft_config *);
bool raft_config_read(struct wire_text command, struct raft_config *);

/* A record of the log: `{"index":7,"term":2,"command":{...}}`, in two pieces around the command. */
size_t raft_record_begin(char *out, uint64_t index, uint64_t term);
enum { RAFT_RECORD_BEGIN_BYTES = 80 };
bool raft_record_entry(struct wire_text json, uint64_t *index, uint64_t *term, struct wire_text *command);

#endif
