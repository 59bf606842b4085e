/* host: see host.h */
#include "lib/node/kit/host.h"

bool host_receive_report(struct counters *c, const struct wire_line *line)
{
	if (!wire_text_is(line->src, "net") || !wire_text_is(line->type, "rights") || line->msg_id.kind != WIRE_ABSENT)
		return false;
	c->rights_checksum = wire_line_number(WIRE_NAMES("checksum"), line);
	c->rights_refusals = wire_line_number(WIRE_NAMES("refusals"), line);
	c->rights_writers = wire_line_number(WIRE_NAMES("writers"), line);
	json_decref(c->host_report);
	c->host_report = line->deep ? nullptr : json_loadb(line->body.p, line->body.len, 0, nullptr);
	return true;
}

static void copy_field(json_t *status, const json_t *report, const char *name, json_type type)
{
	json_t *value = json_object_get(report, name);

	if (value && json_typeof(value) == type)
		json_object_set(status, name, value);
}

void host_put_status(const struct counters *c, json_t *status)
{
	if (c->rights_checksum)
		json_object_set_new(status, "rights_checksum", json_integer((json_int_t)c->rights_checksum));
	copy_field(status, c->host_report, "revocations", JSON_INTEGER);
	copy_field(status, c->host_report, "revocations_checksum", JSON_INTEGER);
	copy_field(status, c->host_report, "revoked_certificates", JSON_INTEGER);
	copy_field(status, c->host_report, "revocation_lists_checksum", JSON_INTEGER);
	copy_field(status, c->host_report, "awaiting", JSON_STRING);
	copy_field(status, c->host_report, "refusing", JSON_STRING);
}

/* Returns one element of each client's array, by the client's name. */
static json_t *column(json_t *clients, size_t index)
{
	json_t *samples = json_object(), *row;
	const char *name;

	json_object_foreach(clients, name, row)
		json_object_set(samples, name, json_array_get(row, index));
	return samples;
}

void host_put_metrics(const struct counters *c, json_t *status)
{
	json_t *clients = json_object_get(c->host_report, "clients"), *counters = json_object_get(status, "counters");

	if (!c->host_report)
		return;
	json_object_set_new(status, "refusing_clients", json_boolean(json_object_get(c->host_report, "refusing")));
	/* These three are absent without TLS, and jansson then sets nothing. */
	json_object_set(status, "certificate_expiry_timestamp_seconds", json_object_get(c->host_report, "expiry"));
	json_object_set(status, "certificate_renewal_timestamp_seconds", json_object_get(c->host_report, "renewal"));
	json_object_set(status, "shared_authority", json_object_get(c->host_report, "shared_authority"));
	json_object_set_new(status, "client_connections", column(clients, 0));
	json_object_set_new(counters, "client_connections_refused", column(clients, 1));
	json_object_set_new(counters, "client_requests_refused", column(clients, 2));
}
