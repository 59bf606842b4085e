/* access: see access.h */
#include "cmd/netfault/rights/access.h"
#include "lib/format/request_table.h"

#include <assert.h>
#include <string.h>
#include <strings.h>

/* --- Types --- */

struct type { const char *name; size_t len; enum access_type is; };

#define TYPE(name, is) { name, sizeof(name) - 1, is }

/* The messages that are not requests.  Any type that neither this table nor request_table.h lists counts as an ordinary request. */
static const struct type types[] = {
	TYPE("init", ACCESS_INIT), TYPE("nack", ACCESS_BETWEEN), TYPE("sync", ACCESS_BETWEEN),
	TYPE("tick", ACCESS_BETWEEN), TYPE("error", ACCESS_BETWEEN), TYPE("hello", ACCESS_BETWEEN),
	TYPE("accept", ACCESS_BETWEEN), TYPE("chosen", ACCESS_BETWEEN), TYPE("catchup", ACCESS_BETWEEN),
	TYPE("forward", ACCESS_BETWEEN), TYPE("prepare", ACCESS_BETWEEN), TYPE("promise", ACCESS_BETWEEN),
	TYPE("sync_ok", ACCESS_BETWEEN), TYPE("accepted", ACCESS_BETWEEN), TYPE("hello_ok", ACCESS_BETWEEN),
	TYPE("siblings", ACCESS_BETWEEN), TYPE("flushing", ACCESS_BETWEEN), TYPE("identity", ACCESS_BETWEEN),
	TYPE("fragment", ACCESS_BETWEEN), TYPE("peer_down", ACCESS_BETWEEN),
	TYPE("forward_ok", ACCESS_BETWEEN), TYPE("prepare_now", ACCESS_BETWEEN), TYPE("timeout_now", ACCESS_BETWEEN),
	TYPE("fragment_ok", ACCESS_BETWEEN), TYPE("request_vote", ACCESS_BETWEEN), TYPE("chosen_values", ACCESS_BETWEEN),
	TYPE("append_entries", ACCESS_BETWEEN), TYPE("cluster_exists", ACCESS_BETWEEN), TYPE("request_vote_ok", ACCESS_BETWEEN),
	TYPE("install_snapshot", ACCESS_BETWEEN), TYPE("append_entries_ok", ACCESS_BETWEEN), TYPE("install_snapshot_ok", ACCESS_BETWEEN),
};

enum { TYPES = sizeof(types) / sizeof(*types), LENGTHS = 32 };

/* A filter: for each length, the first letters of the types other than ACCESS_REQUEST. Most requests miss it. */
static uint32_t first_letters[LENGTHS];

static inline uint32_t letter_bit(char c)
{
	return UINT32_C(1) << (c & 31);
}

static enum access_type type_of_request(enum request_id id)
{
	enum request_sender sender = request_rows[id].sender;

	return sender == SENDER_ADMIN ? ACCESS_CHANGE : sender == SENDER_ANYONE ? ACCESS_STATUS : ACCESS_REQUEST;
}

[[gnu::constructor]]
static void note_first_letters(void)
{
	for (size_t i = 0; i < TYPES; i++)
		first_letters[types[i].len] |= letter_bit(*types[i].name);
	for (enum request_id id = 0; id != REQUEST_UNKNOWN; id++)
		if (type_of_request(id) != ACCESS_REQUEST)
			first_letters[request_rows[id].type.len] |= letter_bit(*request_rows[id].type.p);
}

enum access_type access_type(struct wire_text type)
{
	if (!type.len || type.len >= LENGTHS || !(first_letters[type.len] & letter_bit(*type.p)))
		return ACCESS_REQUEST;
	for (size_t i = 0; i < TYPES; i++)
		if (types[i].len == type.len && !memcmp(types[i].name, type.p, type.len))
			return types[i].is;
	return type_of_request(request_id_of(type));
}

static bool is_for_clients(enum access_type type)
{
	return type == ACCESS_REQUEST || type == ACCESS_STATUS;
}

/* --- The fast check --- */

enum { BLOCK = 16, WORD = 4 };          /* bytes per vector; the longest fragment searched for */

typedef unsigned char block [[gnu::vector_size(BLOCK)]];

/* Case-insensitive fragments of the fields src, type and in_reply_to, and of the type init. */
/* PAIRS: a faster two-letter filter for the first three */
enum { SRC = 1, TYPE = 2, REPLY = 4, INIT = 8, PAIRS = 16 };

static inline block load(const char *p)
{
	block b;

	memcpy(&b, p, sizeof(b));
	return b | 0x20;
}

static inline block find(const char *p, unsigned words)
{
	block a = load(p), b = load(p + 1), c, found = {};

	if (words & PAIRS)
		return ((block)(a == 'r') & (block)(b == 'c')) | ((block)(a == 'y') & (block)(b == 'p')) |
		       ((block)(a == 'l') & (block)(b == 'y'));
	c = load(p + 2);
	/* Some parsers fold U+017F (long s) to s, so also match its last byte. */
	if (words & SRC)
		found |= (block)((a == 's') | (a == (0xbf | 0x20))) & (block)(b == 'r') & (block)(c == 'c');
	if (words & TYPE)
		found |= (block)(a == 'y') & (block)(b == 'p') & (block)(c == 'e');
	if (words & REPLY)
		found |= (block)(a == 'p') & (block)(b == 'l') & (block)(c == 'y');
	if (words & INIT)
		found |= (block)(a == 'i') & (block)(b == 'n') & (block)(c == 'i') & (block)(load(p + 3) == 't');
	return found;
}

/* True if the text contains one of the fragments. */
[[gnu::always_inline]]
static inline bool has_word(const char *p, const char *end, unsigned words)
{
	enum { STEP = BLOCK + WORD - 1 };
	char few[STEP] = {};
	block found;
	uint64_t half[2];

	if (end - p < STEP) {
		memcpy(few, p, (size_t)(end - p));
		p = few;
		end = few + STEP;
	}
	/* The last block overlaps the one before, so that it ends with the text. */
	found = find(end - STEP, words);
	for (; end - p > STEP; p += BLOCK)
		found |= find(p, words);
	memcpy(half, &found, sizeof(half));
	return half[0] | half[1];
}

/* True if the escape after a backslash could be a letter of these fragments, even for a lenient parser. */
static bool is_letter(const char *p, const char *end)
{
	if (p == end || *p != 'u')
		return p == end || !memchr("\"\\/bfnrt", *p, 8);
	if (end - p < 5)
		return true;
	return memcmp(p + 1, "00", 2) ? !strncasecmp(p + 1, "017f", 4) : p[3] < '8';
}

static bool has_letter(const char *p, const char *end)
{
	while ((p = memchr(p, '\\', (size_t)(end - p)))) {
		if (is_letter(p + 1, end))
			return true;
		p += 2;
	}
	return false;
}

/* If the line starts with `{"src":"S","dest":"D","body":{"type":"T"`, sets *type and returns its start. Else nullptr. */
static const char *parse_head(const struct access_line *l, struct wire_text *type)
{
	static const char body[] = "\",\"body\":{\"type\":\"";
	const char *end = l->text + l->len, *p = l->dest.p + l->dest.len, *quote;

	/* At these offsets there is room only for the expected field names. */
	if (l->src.p != l->text + strlen("{\"src\":\"") ||
	    l->dest.p != l->src.p + l->src.len + strlen("\",\"dest\":\"") ||
	    (size_t)(end - p) <= strlen(body) || memcmp(p, body, strlen(body)) != 0)
		return nullptr;
	p += strlen(body);
	quote = memchr(p, '"', (size_t)(end - p));
	if (!quote || (quote[1] != ',' && quote[1] != '}'))
		return nullptr;
	*type = (struct wire_text){ p, (size_t)(quote - p) };
	return p;
}

bool access_is_quiet(enum access access, const char *text, size_t len)
{
	/* is_sure_request examines everything that could be a type, so a client's line needs no search for init. */
	return !has_letter(text, text + len) && (access == ACCESS_CLIENTS || !has_word(text, text + len, INIT));
}

static bool is_sure_request(const struct access_line *l)
{
	struct wire_text type;
	const char *rest;

	if (l->src_is != ACCESS_CLIENT || l->dest_is == ACCESS_CLIENT || l->dest_is == ACCESS_NET)
		return false;
	rest = parse_head(l, &type);
	return rest && is_for_clients(access_type(type)) &&
	       (!has_word(rest, l->text + l->len, PAIRS) || !has_word(rest, l->text + l->len, SRC | TYPE | REPLY));
}

static bool is_sure_of_peers(const struct access_line *l)
{
	struct wire_text type;
	const char *rest;

	if ((l->src_is != ACCESS_CLIENT && l->src_is != ACCESS_PEER) || l->dest_is == ACCESS_NET)
		return false;
	rest = parse_head(l, &type);
	return rest && !has_word(rest, l->text + l->len, SRC);
}

bool access_is_sure(enum access access, const struct access_line *l)
{
	if (!l->quiet && !access_is_quiet(access, l->text, l->len))
		return false;
	return access == ACCESS_ALL || (access == ACCESS_CLIENTS && is_sure_request(l)) ||
	       (access == ACCESS_PEERS && is_sure_of_peers(l));
}

/* --- The check of a parsed line --- */

enum likeness { OTHER, ALIKE, SAME };   /* ALIKE: different, but equal for some parsers */

static enum likeness compare(struct wire_text name, const char *ours)
{
	struct wire_value quoted = { WIRE_STRING, { name.p - 1, name.len + 2 }, memchr(name.p, '\\', name.len) };
	char text[6 * WIRE_NAME_BYTES_MAX + 3], *p = text;
	size_t len;

	if (quoted.json.len > sizeof(text))
		return OTHER;
	len = wire_decode(&quoted, text);
	if (wire_text_is((struct wire_text){ text, len }, ours))
		return SAME;
	if (len > 2 && !memcmp(text, "\xc5\xbf", 2)) {
		*++p = 's';
		len--;
	}
	return len == strlen(ours) && !strncasecmp(p, ours, len) ? ALIKE : OTHER;
}

/* True if the object has a field that a lenient parser could mistake for one of the names. */
static bool is_unclear(struct wire_text object, const char *const names[2])
{
	struct wire_text name;
	struct wire_value value;
	struct wire_walk walk;

	for (bool more = wire_walk_object(&walk, object); more && wire_walk_member(&walk, &name, &value);)
		if (compare(name, names[0]) == ALIKE || compare(name, names[1]) == ALIKE)
			return true;
	return false;
}

/* True if any parser could read an init. `inside`: the object is a body, not a whole line. */
static bool is_init(struct wire_text object, bool inside)
{
	struct wire_text name;
	struct wire_value value;
	struct wire_walk walk;

	for (bool more = wire_walk_object(&walk, object); more && wire_walk_member(&walk, &name, &value);)
		if (compare(name, inside ? "type" : "body") &&
		    (inside ? wire_is(&value, "init") : is_init(value.json, true)))
			return true;
	return false;
}

static enum access_why of_peers(const struct access_line *l, const struct wire_line *parsed)
{
	if (l->src_is == ACCESS_NODE || l->src_is == ACCESS_ANY_NODE)
		return ACCESS_OF_OURS;
	/* A remote `net` may only report a node that is down, or an error. */
	if (l->src_is == ACCESS_NET && !wire_text_is(parsed->type, "peer_down") && !wire_text_is(parsed->type, "error"))
		return ACCESS_OF_NET;
	return l->dest_is == ACCESS_NET ? ACCESS_TO_NET : ACCESS_PASSES;
}

static enum access_why of_client(enum access access, const struct access_line *l, const struct wire_line *parsed,
				 enum access_type type)
{
	if (l->src_is != ACCESS_CLIENT)
		return l->src_is == ACCESS_NET ? ACCESS_OF_NET : ACCESS_OF_NODE;
	if (l->dest_is == ACCESS_NET)
		return access == ACCESS_CONTROL || wire_text_is(parsed->type, "exits") ? ACCESS_PASSES : ACCESS_TO_NET;
	if (l->dest_is == ACCESS_CLIENT)
		return ACCESS_TO_CLIENT;
	if (type == ACCESS_BETWEEN || type == ACCESS_INIT || parsed->in_reply_to.kind != WIRE_ABSENT)
		return ACCESS_NO_REQUEST;
	if (type == ACCESS_STATUS || (type == ACCESS_CHANGE) == (access == ACCESS_CONTROL))
		return ACCESS_PASSES;
	return type == ACCESS_CHANGE ? ACCESS_IS_CHANGE : ACCESS_IS_REQUEST;
}

enum access_why access_refuses(enum access access, const struct access_line *l, const struct wire_line *parsed)
{
	static const char *const of_line[] = { "src", "body" }, *const of_body[] = { "type", "in_reply_to" };
	const char *brace = memchr(l->text, '{', l->len);
	struct wire_text object = { brace, (size_t)(l->text + l->len - brace) };

	if (l->dest_is != ACCESS_CLIENT && l->dest_is != ACCESS_NET && is_init(object, false))
		return ACCESS_NO_INIT;
	if (access == ACCESS_ALL)
		return ACCESS_PASSES;
	if (is_unclear(object, of_line) || is_unclear(parsed->body, of_body))
		return ACCESS_UNCLEAR;
	return access == ACCESS_PEERS ? of_peers(l, parsed) : of_client(access, l, parsed, access_type(parsed->type));
}

const char *access_text(enum access_why why)
{
	static const char *const text[ACCESS_WHYS] = {
		[ACCESS_NO_INIT] = "nodes get their init from the network alone",
		[ACCESS_UNCLEAR] = "a member has the name of another one, but for capital letters",
		[ACCESS_OF_NODE] = "nobody speaks for a node at this address; other hosts do at that of --listen-peers",
		[ACCESS_OF_OURS] = "nobody elsewhere speaks for a node that runs here",
		[ACCESS_OF_NET] = "nobody speaks for the network at this address",
		[ACCESS_NO_REQUEST] = "this is for nodes alone to say; the address of --listen-peers takes it",
		[ACCESS_TO_NET] = "the network is not asked at this address, but at that of --listen-control",
		[ACCESS_TO_CLIENT] = "there is no node of that name, and this address leads to nodes alone",
		[ACCESS_IS_CHANGE] = "this address does not take such a request; that of --listen-control does",
		[ACCESS_IS_REQUEST] = "this address does not take such a request; that of --listen-clients does",
	};

	assert(why != ACCESS_PASSES);
	return text[why];
}

size_t access_quota(enum access access, size_t all)
{
	static const size_t eighths[ACCESS_KINDS] = {
		[ACCESS_NONE] = 8, [ACCESS_CONTROL] = 8, [ACCESS_PEERS] = 7, [ACCESS_ALL] = 6, [ACCESS_CLIENTS] = 5,
	};

	return all / 8 * eighths[access];
}

const char *access_option(enum access access)
{
	static const char *const option[ACCESS_KINDS] = {
		[ACCESS_ALL] = "--listen", [ACCESS_CONTROL] = "--listen-control", [ACCESS_CLIENTS] = "--listen-clients",
		[ACCESS_PEERS] = "--listen-peers",
	};

	assert(option[access]);
	return option[access];
}
