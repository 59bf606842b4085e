/* like_haproxy: declarations shared by the files that read haproxy.cfg. */
#ifndef HASHRING_LIKE_HAPROXY_H
#define HASHRING_LIKE_HAPROXY_H

#include "cmd/hashring/config/like.h"

/* --- like_haproxy_file.c: lines, conditional blocks and sections --- */

enum { HAPROXY_SECTIONS_MAX = 1 << 18, HAPROXY_DIRECTIVES_MAX = 1 << 21, HAPROXY_NESTING_MAX = 100 };

/* A run of consecutive lines without a section header or a conditional directive. */
struct haproxy_run {
	struct wire_text text;
	size_t line;                    /* the number of its first line */
	size_t branch;                  /* the line of the innermost .if, .elif or .else of unknown outcome; 0: none */
};

struct haproxy_section {
	enum haproxy_kind { HAPROXY_OTHER, HAPROXY_DEFAULTS, HAPROXY_FRONTEND, HAPROXY_BACKEND, HAPROXY_LISTEN } kind;
	uint32_t defaults;              /* the position of the section that it inherits, or RING_NONE */
	struct wire_text name;
	struct wire_text missing;       /* the name of a `defaults` that it inherits and that the file lacks */
	size_t line, branch;            /* of its header */
	uint32_t first_run, runs;
	size_t ambiguous;               /* a line that a condition may give to this section or to another; 0: none */
};

/* Section 0 is a backend without a name.  It holds the lines before the first header. */
struct haproxy_file {
	struct haproxy_section *section;
	struct haproxy_run *run;        /* without those in a branch that is certainly skipped */
	uint32_t sections, sections_room, runs, runs_room;
};

/* The file keeps pointers into the text.  Release it after an error too. */
[[nodiscard]]
int haproxy_file_read(struct haproxy_file *, struct wire_text text, struct nodes_fault *);
void haproxy_file_release(struct haproxy_file *);

/* Iterates over the non-empty lines of a section.  Initialize it with haproxy_lines. */
struct haproxy_line {
	struct wire_text word[LIKE_WORDS_MAX];
	size_t n, number;
	size_t condition;               /* the line of a condition that can remove this line from the section; 0: none */
	const struct haproxy_run *next_run, *end_run;
	struct wire_text rest;
	size_t header;
};
void haproxy_lines(struct haproxy_line *, const struct haproxy_file *, const struct haproxy_section *);
bool haproxy_next(struct haproxy_line *);

/* Fails because a condition encloses the line, which affects the owners. */
int haproxy_fail_condition(const struct haproxy_line *, struct nodes_fault *);

/* --- like_haproxy_balance.c --- */

/* The parts of a request that a `balance` line can hash, and that a rule can change. */
enum haproxy_input {
	HAPROXY_PATH = 1 << 0,
	HAPROXY_QUERY = 1 << 1,         /* the query string as a whole */
	HAPROXY_PARAMETER = 1 << 2,     /* one value in the query string */
	HAPROXY_AUTHORITY = 1 << 3,     /* the host in an absolute URI */
	HAPROXY_HEADER = 1 << 4,
	HAPROXY_METHOD = 1 << 5,
	HAPROXY_SOURCE = 1 << 6,
	HAPROXY_DESTINATION = 1 << 7,
	HAPROXY_VARIABLE = 1 << 8,

	HAPROXY_HTTP = HAPROXY_PATH | HAPROXY_QUERY | HAPROXY_PARAMETER | HAPROXY_AUTHORITY | HAPROXY_HEADER | HAPROXY_METHOD,
};

/* A `balance` line. */
struct haproxy_balance {
	struct wire_text name;
	bool addresses;                 /* the keys are IP addresses */
	ring_key_hash *hash;            /* in place of the one that hash-type names, or nullptr */
	ring_key_part *part;
	struct ring_uri uri;
	unsigned inputs;                /* a set of enum haproxy_input */
	struct wire_text argument;      /* the name of the header or variable; empty: any header */
};

/* Returns true if the algorithm, which is the first argument of `balance`, hashes requests. */
bool haproxy_hashes(const struct wire_text *algorithm);
int haproxy_balance(struct haproxy_balance *, const struct wire_text *, size_t n, struct nodes_fault *);
/* Returns true if the sample expression is known to yield text. */
bool haproxy_is_text(const struct wire_text *expression);
/* Returns the first argument in NAME(ARGUMENT,...), or an empty word. */
struct wire_text haproxy_argument(const struct wire_text *);

/* --- like_haproxy_rules.c --- */

/* Warns of each rule that changes what the backend hashes, or that selects a server without the hash. */
[[nodiscard]]
int haproxy_check_rules(struct like *, const struct haproxy_file *, const struct haproxy_section *backend,
			const struct haproxy_balance *, struct nodes_fault *);

/* --- like_haproxy_server.c --- */

/* The parameters of a server, or those of `default-server`. */
struct haproxy_server {
	uint32_t weight, id;            /* id 0: the next free one */
	enum haproxy_key { KEY_ID, KEY_ID32, KEY_ADDR, KEY_ADDR_PORT, KEY_GUID } key;
	bool disabled, backup, cookie, agent, resolvers;
	struct wire_text guid, track;
};

/* The servers of a backend, by the position of their nodes.  Set `like`, `nodes` and `defaults`, and zero the rest. */
struct haproxy_servers {
	struct like *like;
	struct nodes *nodes;
	struct haproxy_server defaults;
	struct haproxy_id { uint32_t id; bool mixed; } *id;
	uint32_t id_room, seed_room;    /* the seeds are like->seed; 0: haproxy_servers_end uses the id */
	bool cookie, agent;             /* some server has that parameter */
	struct memory memory;
	struct numbering suspects;      /* hashes of the names of the file's servers that are disabled or track another */
	bool all_suspect;               /* a default or a template does either, so the names are unknown */
	bool disabled;                  /* the file disables some server */
};

/* Notes the disabled servers of the whole file, whose state the servers that track them share. */
void haproxy_find_disabled(struct haproxy_servers *, const struct haproxy_file *);
/* Returns the number of servers that a line declares. */
uint32_t haproxy_count_servers(const struct haproxy_line *);
/* Applies a `default-server`, `server` or `server-template` line. */
[[nodiscard]]
int haproxy_parse_server(struct haproxy_servers *, const struct haproxy_line *, struct nodes_fault *);
/* Completes the seeds, and releases the rest. */
void haproxy_servers_end(struct haproxy_servers *);

#endif
