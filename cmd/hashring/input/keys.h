/* keys: which bytes of a record are its key: all, a field, or the value at a path of a JSON line. */
#ifndef HASHRING_KEYS_H
#define HASHRING_KEYS_H

#include "cmd/hashring/input/encoding.h"
#include "cmd/hashring/input/flow.h"
#include "lib/base/json/scan.h"

struct keys_conf {
	uint64_t field;                 /* from 1; 0: the whole record */
	uint64_t columns;               /* of the header, if a name before `field` may have been split in two; else 0 */
	char separator;                 /* of fields */
	bool blanks;                    /* runs of blanks separate fields, as in awk; the separator is a space */
	bool csv;                       /* fields may be quoted (csv.h) */
	const struct json_path *path;   /* the key's, or NULL */
	const struct json_path *set;    /* where the owner goes, or NULL; needs `path` */
	enum encoding encoding;         /* keys are decoded for hashing, and printed as given */
	bool addresses;                 /* another key is refused */
	bool tag;                       /* keys_tag says what of a key is hashed */
	bool optional;                  /* a record may have none: then its key is keys_none */
};

/* A batch's keys.  Zeroed before its first use. */
struct keys {
	struct ring_key key[FLOW_BATCH], part[FLOW_BATCH];      /* as given; after keys_hashed */
	const struct ring_key *hashed;          /* one of these two */
	struct json_found set[FLOW_BATCH];      /* what stands at conf.set */
	char *text;                             /* strings that had escapes */
	size_t text_cap;
	struct buf decoded;
	bool quotes;                            /* the current block has a quote */
};

/*
 * The keys of n records, valid until the next call or the records' end.
 * Returns how many; where fewer, flow_fail told what is wrong with the next.
 */
size_t keys_take(const struct keys_conf *, struct keys *, struct flow_work *, const struct ring_key *record, size_t n);
void keys_release(struct keys *);

/* Finds a field (from 1) of a record that is not CSV.  Returns false if the record has fewer fields. */
bool keys_field(const struct keys_conf *, const struct ring_key *record, uint64_t field, struct ring_key *key);

/* Replaces *key by the bytes to hash.  `room` is from encoding_reserve.  Returns NULL, or why the key is invalid. */
const char *keys_hashed(const struct keys_conf *, struct buf *room, struct ring_key *key);

bool keys_none(const struct ring_key *);

/* Of a key with {...} in it what stands there, up to the first }, if that is not empty; else the key. */
struct ring_key keys_tag(struct ring_key);
/* Returns the hash tag between `open` and the next `close`, or the whole key if the tag is missing or empty. */
struct ring_key like_tag(struct ring_key, char open, char close);

/* Parses an IP address and returns its size: 4, 16, or 0 if invalid. */
size_t like_address(const void *text, size_t len, uint8_t address[16]);

#endif
