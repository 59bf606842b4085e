/*
 * like: reads the nodes and the placement settings from another program's configuration.  A setting that affects
 * placement is followed, or else named with its line number in a warning or an error.  Other settings are ignored.
 */
#ifndef HASHRING_LIKE_H
#define HASHRING_LIKE_H

#include "cmd/hashring/input/keys.h"
#include "cmd/hashring/nodes/nodes.h"
#include "lib/core/ring/settings.h"

enum { LIKE_WORDS_MAX = 128, LIKE_WARNINGS_MAX = 20 };
enum { LIKE_SERVERS_MAX = 1 << 20 };    /* in one backend, upstream or Cassandra ring */

/* A master or a replica of a Redis Cluster. */
struct like_member {
	struct wire_text id, master_id; /* master_id is "-" for a master */
	uint32_t node;                  /* RING_NONE for a replica */
};

struct like {
	const struct ring_algo *algo;   /* in: the program to read; out: the layout that it configures */
	const char *section;            /* in: the upstream, backend or pool; nullptr: the only one */
	const char *path;               /* in: the name of the file, for warnings; nullptr: print none */
	size_t warnings;                /* calls of like_warn so far */
	struct ring_settings set;       /* its arrays are the ones below, or nullptr */
	uint32_t *seed;
	uint8_t *named;
	struct ring_token *token;
	uint32_t named_room, token_room;
	struct ring_region *region;
	uint16_t *region_of;
	uint32_t *slot;                 /* set.slot or set.entry */
	struct like_member *member;     /* sorted by ID */
	uint32_t members, member_room;
	char summary[400];              /* a summary of the settings; the caller adds the server count */
	bool addresses;                 /* binary addresses are hashed, so other keys are refused */
	uint32_t out;                   /* servers that are down, disabled or a backup */
	uint32_t placeholders;          /* nodes that are not servers */
};

/*
 * Adds a configuration's servers to an empty list, which keeps the text (nodes_keep).  Returns 0, or -1 with the fault set.
 * For a program without its own reader, the text has the format of hashring-nodes(5).
 */
[[nodiscard]]
int like_read(struct like *, struct nodes *, const char *text, size_t len, struct nodes_fault *);
void like_release(struct like *);

/*
 * Like nodes_kept, but a master of a Redis Cluster is identified by its node ID, and a promoted replica continues its
 * master.  Prints a note if that pairs different names.  The caller frees the array.
 */
uint32_t *like_kept(const struct like *was, const struct nodes *was_nodes, const struct like *is, const struct nodes *is_nodes);

/* Orders two like_member by ID, for qsort and bsearch. */
int like_member_order(const void *, const void *);

/*
 * Reads the tokens of names of the form NAME@TOKEN+TOKEN, and cuts them off names longer than RING_NAME_BYTES_MAX.
 * Returns RING_NONE, or a node with an invalid name or 64-bit token, or without tokens although others have some.
 */
[[nodiscard]]
uint32_t like_tokens(struct like *, struct nodes *);

/*
 * Parses Cassandra's replication as DESCRIBE KEYSPACE prints it, {'class': 'NetworkTopologyStrategy', 'dc1': 3}, or as
 * dc1:3,dc2:2.  A node's data centre is its zone up to the slash.  Returns the number of replicas, or -1.
 */
[[nodiscard]]
int like_replication(struct like *, const struct nodes *, const char *text, struct nodes_fault *);

/* Maps a character of a data centre or rack to that of a zone name, which cannot have white space or commas. */
char like_zone_char(char);

/* Selects the bytes of an IP address to hash: see like_address. */
ring_key_part like_address_part;

/* The readers of the single programs, and below them their helpers. */
int like_nginx(struct like *, struct nodes *, const char *text, size_t len, struct nodes_fault *);
int like_haproxy(struct like *, struct nodes *, const char *text, size_t len, struct nodes_fault *);
int like_twemproxy(struct like *, struct nodes *, const char *text, size_t len, struct nodes_fault *);
int like_envoy(struct like *, struct nodes *, const char *text, size_t len, struct nodes_fault *);
int like_cassandra(struct like *, struct nodes *, const char *text, size_t len, struct nodes_fault *);
int like_redis(struct like *, struct nodes *, const char *text, size_t len, struct nodes_fault *);

/*
 * Prints the warning "PATH:LINE: TEXT", or "PATH: TEXT" for line 0.  The text names the directive, its effect on the
 * owners, and the remedy.  Only the first LIKE_WARNINGS_MAX warnings about a file are printed.
 */
[[gnu::format(printf, 3, 4)]]
void like_warn(struct like *, size_t line, const char *fmt, ...);

/*
 * Handles an unknown `kind` of word, such as a "keyword", on line fault->line.  Returns -1 if it is a misspelling of a
 * word in `relevant`, a space-separated list.  Otherwise warns that it is ignored, and returns 0.
 */
[[nodiscard]]
int like_unknown(struct like *, const char *kind, const struct wire_text *, const char *relevant, struct nodes_fault *);

/* Appends to like->summary. */
[[gnu::format(printf, 2, 3)]]
void like_summarize(struct like *, const char *fmt, ...);

/*
 * Splits the text at white space, up to the `comment` character (0: none).  Quotes and backslashes protect both, as in
 * haproxy.cfg.  Only the quotes around a whole word are removed.  Returns the number of words, at most LIKE_WORDS_MAX.
 */
size_t like_words(const char *at, const char *end, char comment, struct wire_text word[LIKE_WORDS_MAX]);

/* The arguments for "%.*s" that print at most 100 bytes of a word. */
#define WORD_ARG(w) (int)((w).len < 100 ? (w).len : 100), (w).p

/* Moves the next word of `rest`, or its part up to the next separator, to *out.  Returns false if there is none. */
bool word_next(struct wire_text *rest, struct wire_text *out);
bool word_next_part(struct wire_text *rest, char separator, struct wire_text *out);
bool word_is(const struct wire_text *, const char *text);
bool word_equal_nocase(struct wire_text, struct wire_text);
bool word_starts(const struct wire_text *, const char *prefix);
bool word_has(const struct wire_text *, const char *part);
/* Returns the word without its first `offset` bytes.  The result is empty if the word is shorter. */
struct wire_text word_from(const struct wire_text *, size_t offset);
/* Returns the part of the word before the first `c`, or the whole word. */
struct wire_text word_before(const struct wire_text *, char c);
bool word_among(const struct wire_text *, const char *list);     /* a space-separated list */
/* Parses a whole number of at most `most`.  Returns -1 for anything else. */
int64_t word_number(const struct wire_text *, int64_t most);

/* The candidate sections found so far: their names, for error messages, and their number. */
struct like_sections {
	char names[200];
	size_t n;
	struct wire_text near;          /* the last section that did not qualify, and its line */
	size_t near_line;
};
void like_section(struct like_sections *, const struct wire_text *name);
void like_near(struct like_sections *, const struct wire_text *name, size_t line);
/* Returns 0 if exactly one section qualifies, else -1 with the fault set.  `which` states the requirement, or is "". */
int like_sections_end(const struct like_sections *, const struct like *, const char *what, const char *which,
		      struct nodes_fault *);

#endif
