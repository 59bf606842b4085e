/*
 * wire: the envelope of every line between programs, and the bodies inside it.
 *
 *     {"src":"c1","dest":"n1","body":{"type":"read","msg_id":1,"key":"x"}}
 *
 * This is what most callers of lib/base/json want.  Below it are a value as it stands in a line (value.h), the scanner, which checks
 * a line and finds members and paths in one pass (scan.h), the cursor, which goes through text that was checked (cursor.h), and the
 * characters of strings (text.h).  Where speed is no matter, jansson makes trees.
 *
 * A line is read in one pass that checks all of it (lib/base/json's scan: as strict as jansson) and
 * builds no tree; a body stays the text it came as.  Nothing here knows a protocol: a
 * message of one is told apart by its type and read by wire_body with that protocol's names.
 *
 * Texts are slices of the line, valid as long as it is; a string's slice is without its
 * quotes and still escaped where `escaped` says so.  Nothing is kept.
 */
#ifndef JSON_WIRE_H
#define JSON_WIRE_H

#include "lib/base/buf.h"
#include "lib/base/json/reason.h"
#include "lib/base/json/cursor.h"
#include "lib/base/json/scan.h"
#include "lib/base/json/value.h"

enum {
	WIRE_NAME_BYTES_MAX = 64,       /* of src and dest */
	WIRE_DEPTH_MAX = 100,           /* containers in each other in a request, the line's object counted */
	WIRE_LINE_BYTES_MAX = 16 << 20, /* the default limit of a line */
	WIRE_FIELDS_MAX = 12,           /* asked of a body at once */
};

/* Codes of an error body.  0 and 13 leave open whether the request happened; the others say it did not. */
enum wire_code {
	WIRE_TIMEOUT = 0,
	WIRE_NO_NODE = 1,
	WIRE_NOT_SUPPORTED = 10,
	WIRE_UNAVAILABLE = 11,
	WIRE_MALFORMED = 12,
	WIRE_CRASH = 13,
	WIRE_ABORT = 14,
	WIRE_NO_KEY = 20,
	WIRE_KEY_EXISTS = 21,
	WIRE_PRECONDITION = 22,
	WIRE_TXN_CONFLICT = 30,
	WIRE_FORBIDDEN = 40,
};

/* The content of an error reply. */
struct wire_failure {
	enum wire_code code;
	enum wire_reason reason;
	const char *text;
};

/* REASON_STARTING lasts at most this long. */
#define WIRE_STARTING_S 10

/* The longest time to live of a key: 36525 days, which cover any 100 years. */
#define WIRE_TTL_MS_MAX UINT64_C(3155760000000)
/* While this key has a timer, other keys expire only once per second. */
#define WIRE_EXPIRY_PAUSE_KEY "[\"expiry\",\"pause\"]"
/* kv-redis publishes by writing [[CHANNEL,PAYLOAD],...] to this key. */
#define WIRE_MESSAGES_KEY "[\"redis\",\"messages\"]"
/* How the name of a kv-redis process starts.  Under a client's rights, such a sender gets bookkeeping keys of its own. */
#define WIRE_REDIS_SENDER "kv-redis-"

struct wire_line {
	struct wire_text src, dest, type;       /* decoded where they were escaped: then in `decoded` */
	struct wire_text body;          /* an object, braces included */
	struct wire_value msg_id, in_reply_to;
	struct wire_value at;           /* beside src and dest: virtual time */
	bool deep;                      /* taken, and deeper than WIRE_DEPTH_MAX: nothing to wrap and send on */
	const char *error;              /* after -1: one clause, a constant */
	size_t error_at;                /* the byte, from 0 */
	char decoded[3][WIRE_NAME_BYTES_MAX + 1];
	struct json_members members;
};

/*
 * 0; or -1 where the line is not a message: error says why, and src, msg_id, type are
 * given where they could be read all the same, so that a request can be answered.
 *
 * A line with a msg_id may be WIRE_DEPTH_MAX deep, any other as deep as lib/base/json's scan goes: what carries
 * a request on from node to node wraps it, and has to pass where the request did.
 */
__attribute__((warn_unused_result))
int wire_parse(struct wire_line *, const char *line, size_t len);

/*
 * src and dest alone, for a router that leaves the rest to others: checks no more than it has to.  -1 where
 * they are not to be found so, as a name with an escape is not: wire_parse decodes it, or says what is wrong.
 */
__attribute__((warn_unused_result))
int wire_route(const char *line, size_t len, struct wire_text *src, struct wire_text *dest);

/*
 * Members of a body that wire_parse has taken, by name (NULL ends the names, at most WIRE_FIELDS_MAX); absent
 * ones are WIRE_ABSENT.  A set of names is prepared once.
 */
struct wire_names;
struct wire_names *wire_names_new(const char *const *names);
void wire_names_free(struct wire_names *);
/* Constant names, prepared at the first use and never freed.  Only one thread may run each use of the macro. */
#define WIRE_NAMES(...) __extension__({ \
	static const struct wire_names *wire_kept; \
	wire_kept ? wire_kept : (wire_kept = wire_names_new((const char *const[]){ __VA_ARGS__, NULL })); \
})
void wire_body(const struct wire_names *, struct wire_text body, struct wire_value *out);
/* The same with names that are not prepared, for a rare call. */
void wire_fields(const char *const *names, struct wire_text body, struct wire_value *out);
/* Those of a line's body, which the scan has told. */
void wire_line_body(const struct wire_names *, const struct wire_line *, struct wire_value *out);
/* The number in the only named field, or 0 if it is absent or not a number. */
uint64_t wire_line_number(const struct wire_names *, const struct wire_line *);

/* The members of the next element of an array, in the same pass; false at the end, or where it is no object. */
bool wire_walk_body(struct wire_walk *, const struct wire_names *, struct wire_value *out);

/*
 * A value by itself, as a word of a command line, as strictly checked as in a line.  Absent where it is none, or has white space
 * around it; `why` says what and where.
 */
struct wire_value wire_alone(const char *text, size_t len, struct json_scan *why);

/* Returns why `name` is not a valid node name, or NULL if it is valid. */
const char *wire_name_wrong(const char *name);

/* --- Writing --- */

/* A JSON string with quotes. */
void wire_put_string(struct buf *, const char *s, size_t len);

/* `,"NAME":NUMBER`, or nothing if the number is 0. */
static inline void wire_put_unless_zero(struct buf *b, const char *name, uint64_t number)
{
	if (!number)
		return;
	buf_puts(b, ",\"");
	buf_puts(b, name);
	buf_puts(b, "\":");
	buf_u64(b, number);
}

/* `{"src":"SRC","dest":"DEST","body":{` and, at the end, `}}` and a newline.  Between them go `"type":...` and members. */
void wire_begin(struct buf *, const char *src, size_t src_len, const char *dest, size_t dest_len);
void wire_end(struct buf *);

/* A whole reply line.  The body has these fields, which must not be empty, and then in_reply_to. */
void wire_reply(struct buf *, struct wire_text src, struct wire_text dest, struct wire_text fields, struct wire_text msg_id);
/* A whole error line; in_reply_to is the request's msg_id as it stood. */
void wire_error(struct buf *, const char *src, struct wire_text dest, struct wire_text msg_id, enum wire_code,
		const char *text);
/* The same with a reason. */
void wire_refuse(struct buf *, const char *src, struct wire_text dest, struct wire_text msg_id, struct wire_failure);
/* Appends the fields `code`, `text` and any `reason`, each after a comma. */
void wire_put_failure(struct buf *, struct wire_failure);

/* The usual text of a code, as `key does not exist`. */
const char *wire_code_text(enum wire_code);

#endif
