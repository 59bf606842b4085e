/* pass: checks one field of a request, and passes it on to the request that the node receives.  Only check.c uses it. */
#ifndef NETFAULT_RIGHTS_PASS_H
#define NETFAULT_RIGHTS_PASS_H

#include "cmd/netfault/rights/check.h"

struct check {
	struct rights_holder *holder;
	const struct wire_line *line;
	enum right right;               /* that the request's key needs */
	struct buf *out, *why;
	enum check_verdict verdict;
};

/* Appends the value to `out`.  Returns false after a refusal. */
typedef bool pass_function(struct check *, const struct wire_value *);

pass_function pass_as_is, pass_stamp;

/* Names become private. */
pass_function pass_session, pass_lease, pass_leases, pass_watched_value;

/* Keys need the right of the request, or the one in the function's name. */
pass_function pass_key, pass_keys, pass_key_or_probe, pass_watched_key, pass_read_keys;
bool pass_key_for(struct check *, enum right, const struct wire_value *key);

/* Pub/sub.  A publication is appended as a whole operation. */
pass_function pass_publication, pass_prefixes;

bool pass_array(struct check *, const struct wire_value *array, pass_function *pass_element);

/* These set the verdict and the reason, and return false. */
bool check_forbid(struct check *, const char *action, const char *object);
bool check_forbid_json(struct check *, const char *action, struct wire_text json);
bool check_malformed(struct check *, const char *why);

/* Refuses the request unless the client has the right to all keys with this prefix. */
bool check_stem(struct check *, enum right, const struct wire_value *prefix, const char *action);
bool check_is_stamp_safe(const struct rights_holder *, struct wire_text stamp);
bool check_has_flag(const struct check *, const struct wire_names *name);

/* Stores at most `most` elements.  Returns how many the array has, or 0 for any other value. */
size_t check_split_array(struct wire_text json, struct wire_value *elements, size_t most);

#endif
