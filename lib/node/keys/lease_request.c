/* lease_request: parses lease, keep, release and expire, and defines their handlers.  lease.c applies them. */
#include "lib/node/keys/state.h"

static const char *parse_name(char *out, const struct wire_value *name)
{
	return wire_string(name, out, KV_LEASE_BYTES_MAX) && *out ? nullptr : "'lease' must be a string of 1 to 64 bytes";
}

const char *request_keep(struct wire_text body, char *name, struct wire_walk *names)
{
	struct wire_value field[2], one;
	struct wire_walk walk;

	wire_body(WIRE_NAMES("lease", "leases"), body, field);
	if (field[1].kind == WIRE_ABSENT)
		return parse_name(name, &field[0]);
	if (!wire_walk_init(names, field[1].json))
		return "'leases' must be an array";
	walk = *names;
	while (wire_walk_next(&walk, &one))
		if (parse_name(name, &one))
			return "each element of 'leases' must be a string of 1 to 64 bytes";
	*name = '\0';
	return nullptr;
}

static const char *parse_named_lease(struct request *q, const struct request_source *source)
{
	struct wire_value field[2];

	request_find_fields(source, WIRE_NAMES("lease", "lease_id"), field);
	q->lease_name = field[0];
	q->lease_id = field[1];
	return parse_name(q->lease, &q->lease_name);
}

static const char *parse_lease(struct request *q, const struct request_source *source)
{
	enum { LOCK, NEW, FIELDS };
	struct wire_value field[FIELDS];
	const char *fault = parse_named_lease(q, source);

	if (fault)
		return fault;
	if (!wire_u64(&source->field[FIELD_TTL], &q->ttl_ms) || !request_ttl_is_good(q->ttl_ms))
		return "'ttl' must be an integer from 100 to 86400000 (milliseconds)";
	request_find_fields(source, WIRE_NAMES("lock", "new"), field);
	q->create = wire_true(&field[NEW]);
	return field[LOCK].kind == WIRE_ABSENT ? nullptr : request_parse_key_field(q, &field[LOCK]);
}

/* What kv_lease_over makes, or `{"type":"expire"}`. */
static const char *parse_expire(struct request *q, const struct request_source *source)
{
	enum { LEASE, SINCE, FIELDS };
	struct wire_value field[FIELDS];

	*q->lease = '\0';
	q->index = q->since = 0;
	request_find_fields(source, WIRE_NAMES("lease", "since"), field);
	if (field[LEASE].kind == WIRE_ABSENT)
		return nullptr;
	if (!wire_u64(&source->field[FIELD_INDEX], &q->index) || !wire_u64(&field[SINCE], &q->since))
		return "'index' and 'since' must be non-negative integers";
	return parse_name(q->lease, &field[LEASE]);
}

static bool is_new_lease(const struct kv *kv, const struct request *q)
{
	return !lease_find(kv, wire_text_of(q->lease));
}

const struct request_handler lease_handler = { .parse = parse_lease, .apply = lease_apply, .grows = is_new_lease };
const struct request_handler release_handler = { .parse = parse_named_lease, .apply = release_apply };
const struct request_handler expire_handler = { .parse = parse_expire, .apply = expire_apply };
/* The leader replies through kv_keep, without a log entry. */
const struct request_handler keep_handler = { .parse = parse_named_lease };
