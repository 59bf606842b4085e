/*
 * like: the nodes as another program's configuration has them, and what that configuration says of placing keys.
 *
 * What decides who owns a key is understood, or refused with its line; the rest is passed by.
 */
#ifndef HASHRING_LIKE_H
#define HASHRING_LIKE_H

#include "lib/hashring/nodes.h"
#include "lib/core/ring/settings.h"

enum { LIKE_WORDS_MAX = 128 };

struct like {
	const struct ring_algo *algo;   /* in: whose configuration it is; out: what it places by */
	const char *section;            /* in: which upstream, backend or pool; NULL: the one that there is */
	struct ring_settings set;       /* its arrays are the ones below, or NULL */
	uint32_t *seed;
	uint8_t *named;
	struct ring_token *token;
	uint32_t named_room, token_room;
	struct ring_region *region;
	uint16_t *region_of;
	char said[400];                 /* what was understood, a clause; the caller adds how many servers there are */
	bool addresses;                 /* the bytes of addresses are hashed: another key is refused */
	uint32_t out;                   /* servers that are down, disabled or a backup */
};

/*
 * Adds the servers of a configuration to the nodes, whose text it is (nodes_keep).  0, or -1 with the fault set.  A program
 * without a reader of its own has its nodes as hashring-nodes(5) says.
 */
__attribute__((warn_unused_result))
int like_read(struct like *, struct nodes *, const char *text, size_t len, struct nodes_fault *);
void like_release(struct like *);

/*
 * NAME@TOKEN+TOKEN: takes the tokens of all names, and from names over RING_NAME_BYTES_MAX their end.  Returns the node that
 * has none where others have some, or one that is no number of 64 bits; RING_NONE: all is well.
 */
__attribute__((warn_unused_result))
uint32_t like_tokens(struct like *, struct nodes *);

/*
 * Cassandra's replication as DESCRIBE KEYSPACE prints it, {'class': 'NetworkTopologyStrategy', 'dc1': 3}, or dc1:3,dc2:2.
 * A node's data centre is what stands before the slash of its zone.  Returns how many replicas there are, or -1.
 */
__attribute__((warn_unused_result))
int like_replication(struct like *, const struct nodes *, const char *text, struct nodes_fault *);

/* What a zone has in place of a character of a data centre or a rack: white space and commas have none there. */
char like_zone_char(char);

/* The bytes of an address: 4, 16, or 0 if it is none; and those as what is hashed of a key. */
size_t like_address(const void *text, size_t len, uint8_t address[16]);
ring_key_part like_address_part;

/* What stands in a key between `open` and the next `close`, if that is there and not empty; else the key. */
struct ring_key like_tag(struct ring_key, char open, char close);

/* The readers' own. */
int like_nginx(struct like *, struct nodes *, const char *text, size_t len, struct nodes_fault *);
int like_haproxy(struct like *, struct nodes *, const char *text, size_t len, struct nodes_fault *);
int like_twemproxy(struct like *, struct nodes *, const char *text, size_t len, struct nodes_fault *);
int like_cassandra(struct like *, struct nodes *, const char *text, size_t len, struct nodes_fault *);

/* Adds to what is said. */
__attribute__((format(printf, 2, 3)))
void like_say(struct like *, const char *fmt, ...);

/*
 * The words from `at` to `end`, parted by white space, up to one that begins with `comment` (0: there are none).  Returns how
 * many, at most the limit.
 */
size_t like_words(const char *at, const char *end, char comment, struct wire_text word[LIKE_WORDS_MAX]);
bool word_is(const struct wire_text *, const char *text);
/* Returns the part of the word before the first `c`, or the whole word. */
struct wire_text word_before(const struct wire_text *, char c);
bool word_among(const struct wire_text *, const char *list);     /* words parted by a space */
/* A whole number up to `most`, or -1. */
int64_t word_number(const struct wire_text *, int64_t most);

/* Which of several sections: a list of their names for the message, and how many there are. */
struct like_sections {
	char names[200];
	size_t n;
	struct wire_text near;          /* the last that lacks something, and its line */
	size_t near_line;
};
void like_section(struct like_sections *, const struct wire_text *name);
void like_near(struct like_sections *, const struct wire_text *name, size_t line);
/* -1 with the fault set: there is none, or more than one and none was asked for.  `which`: what a section has to have, or "". */
int like_sections_end(const struct like_sections *, const struct like *, const char *what, const char *which,
		      struct nodes_fault *);

#endif
