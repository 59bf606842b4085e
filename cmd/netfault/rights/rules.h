/* rules: the `allow` lines of faultline-rights(7).  A stem is a prefix of the canonical JSON text of keys. */
#ifndef NETFAULT_RIGHTS_RULES_H
#define NETFAULT_RIGHTS_RULES_H

#include "lib/base/json/wire.h"

enum { RULES_BYTES_MAX = 4 << 20 };

enum right { RIGHT_READ, RIGHT_WRITE, RIGHTS };

struct rule {
	char client[WIRE_NAME_BYTES_MAX + 1];
	enum right right;               /* a `write` line makes a rule of each right */
	struct buf stem;
	/* For the search among the rules of one client and right */
	size_t shared;                  /* of the first: the length of the start that all their stems share */
	uint64_t head;                  /* the stem's next eight bytes */
};

/* Sorted by client, right and stem.  No rule implies another.  All zero is no rules. */
struct rules {
	struct rule *at;
	size_t count, room;
};

/* The rules of one client, valid as long as all rules are. */
struct grants {
	const struct rule *first[RIGHTS];
	size_t count[RIGHTS];
};

/* Returns nullptr, or what is wrong with line *line_number.  Release the rules in either case. */
const char *rules_parse(struct rules *, struct wire_text, size_t *line_number);
/*
 * Replaces the rules with those of the file, and warns of those that mislead.  If the file is invalid, keeps the rules, and
 * returns a message that is valid until the next call.
 */
const char *rules_load(struct rules *, const char *path);
void rules_release(struct rules *);
/* Equal for rules that give the same rights, and 0 only for no rules. */
uint32_t rules_checksum(const struct rule *first, size_t count);
/* The number of clients that may write some key. */
size_t rules_writers(const struct rules *);

/* Gives a name that ignores case the spelling that it has in the rules, if any. */
void rules_respell(const struct rules *, char *client);
struct grants rules_of(const struct rules *, const char *client);
/* True if the client has the right to every key whose canonical text starts with this text. */
bool grants_cover(const struct grants *, enum right, struct wire_text);
/* Appends the keys to which the client has the right, for people. */
void grants_describe(const struct grants *, enum right, struct buf *);
void rules_describe_stem(struct buf *, struct wire_text stem);

#endif
