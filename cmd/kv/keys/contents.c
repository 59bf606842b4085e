/* contents: see contents.h */
#include "cmd/kv/keys/contents.h"
#include "lib/base/err.h"
#include "lib/format/request_table.h"

#include <sodium.h>

/* The fields of a record.  The first one that is present gives the record its kind and its name. */
enum field { KEY, SESSION, LOCK, LEASE, INSTANCE, RESERVED, VERSION, FORGOTTEN, STATE, DELETED, KINDS,
	     INDEX = KINDS, TOKEN, FIELDS };


/* A snapshot has its records in this order. */
enum rank { RANK_VERSION_3, RANK_FORGOTTEN, RANK_VERSION_2, RANK_LEASE, RANK_OTHER };

static const char misplaced[] = "the record is out of order";
static const char repeated[] = "the record repeats an earlier one";
static const char unknown[] = "the record is of an unknown kind";

/* --- Names --- */

/* 128 bits make a collision negligible.  The key of the hash separates the kinds. */
struct hash { uint64_t word[2]; };

static struct hash hash_of(enum field kind, struct wire_text name)
{
	const uint8_t key[crypto_shorthash_siphashx24_KEYBYTES] = { (uint8_t)kind };
	struct hash hash;

	crypto_shorthash_siphashx24((uint8_t *)&hash, (const uint8_t *)name.p, name.len, key);
	return hash;
}

static bool has_hash(const struct contents *c, struct hash hash)
{
	uint32_t id;

	for (struct index_probe p = index_probe(&c->by_hash, hash.word[0]); index_next(&p, &id); )
		if (!memcmp(c->hashes.at + id * sizeof(hash), &hash, sizeof(hash)))
			return true;
	return false;
}

static bool has_name(const struct contents *c, enum field kind, struct wire_text name)
{
	return has_hash(c, hash_of(kind, name));
}

/* Returns nullptr, or an error if an earlier record of this kind has the name. */
static const char *add_name(struct contents *c, enum field kind, struct wire_text name)
{
	struct hash hash = hash_of(kind, name);

	if (has_hash(c, hash))
		return repeated;
	if (!index_add(&c->by_hash, &c->memory, hash.word[0], c->by_hash.count))
		die(EXIT_SYSTEM, "out of memory");
	buf_add(&c->hashes, &hash, sizeof(hash));
	return nullptr;
}

/* --- Records --- */

static enum rank rank_of(enum field kind, const struct wire_value *field)
{
	switch (kind) {
	case VERSION:
		return wire_text_is(field[VERSION].json, "2") ? RANK_VERSION_2 : RANK_VERSION_3;
	case STATE:
		return RANK_VERSION_3;
	case FORGOTTEN:
		return RANK_FORGOTTEN;
	case LEASE:
		return RANK_LEASE;
	default:
		return RANK_OTHER;
	}
}

static bool belongs(const struct contents *c, enum field kind)
{
	if (kind == KEY || kind == LOCK || kind == LEASE || kind == VERSION || kind == DELETED)
		return !c->program;
	return kind != STATE || c->program;
}

static const char *add_version(struct contents *c, struct wire_text record, const struct wire_value *version)
{
	struct wire_value offset;
	uint64_t number;

	if (wire_text_is(version->json, "2"))
		return add_name(c, VERSION, version->json);
	wire_body(WIRE_NAMES("offset"), record, &offset);
	if (!wire_u64(version, &number) || number < 3 || number > KV_VERSION || !wire_u64(&offset, &c->offset))
		return "the state is of a later version of this program";
	/* The record of a later version replaces that of version 3. */
	return add_name(c, VERSION, wire_text_of("3"));
}

/* There is one record for all sessions, and from version 6 on at most one per client. */
static const char *add_forgotten(struct contents *c, struct wire_text record)
{
	struct wire_value client;

	wire_body(WIRE_NAMES("client"), record, &client);
	return add_name(c, FORGOTTEN, client.kind == WIRE_ABSENT ? wire_text_of("") : client.json);
}

/* Leases are in the order of their creation. */
static const char *add_lease(struct contents *c, const struct wire_value *field)
{
	uint64_t before = c->lease_index;

	if (!wire_u64(&field[INDEX], &c->lease_index) || c->lease_index < before ||
	    !has_name(c, VERSION, wire_text_of("2")))
		return misplaced;
	return add_name(c, LEASE, field[LEASE].json);
}

/* The holder's record creates the key, and precedes the records of waiting leases.  A lease has one lock at most. */
static const char *add_lock(struct contents *c, const struct wire_value *field)
{
	if (add_name(c, LOCK, field[LEASE].json))
		return repeated;
	if (field[TOKEN].kind == WIRE_ABSENT)
		return has_name(c, KEY, field[LOCK].json) ? nullptr : misplaced;
	c->keys++;
	return add_name(c, KEY, field[LOCK].json);
}

const char *contents_add(struct contents *c, struct wire_text record)
{
	struct wire_value field[FIELDS];
	enum field kind = KEY;

	if (*record.p != '{')
		return unknown;
	wire_body(WIRE_NAMES("key", "session", "lock", "lease", "instance", "reserved", "version", "forgotten", "state",
			     "deleted", "index", "token"), record, field);
	while (kind < KINDS && field[kind].kind == WIRE_ABSENT)
		kind++;
	if (kind == KINDS || !belongs(c, kind))
		return unknown;
	if (rank_of(kind, field) < c->rank)
		return misplaced;
	c->rank = rank_of(kind, field);
	if (kind == LOCK || (kind == KEY && field[LEASE].kind != WIRE_ABSENT))
		if (field[LEASE].kind == WIRE_ABSENT || !has_name(c, LEASE, field[LEASE].json))
			return "the record's lease is missing";

	c->keys += kind == KEY;
	c->registers += kind == INSTANCE;
	switch (kind) {
	case VERSION:
		return add_version(c, record, &field[VERSION]);
	case LEASE:
		return add_lease(c, field);
	case LOCK:
		return add_lock(c, field);
	case FORGOTTEN:
		return add_forgotten(c, record);
	case KEY:
	case SESSION:
	case INSTANCE:
	case DELETED:
		return add_name(c, kind, field[kind].json);
	default:
		return add_name(c, kind, wire_text_of(""));
	}
}

void contents_release(struct contents *c)
{
	buf_release(&c->hashes);
	memory_release(&c->memory);
}
