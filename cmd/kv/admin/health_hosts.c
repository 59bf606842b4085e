/* health_hosts: see health_hosts.h */
#include "cmd/kv/admin/health_hosts.h"

/* Returns the next member that has replied, or nullptr.  *index starts at 0. */
static const struct census_node *next_member(const struct census *all, const struct census_node *view, size_t *index)
{
	while (census_member(view, *index)) {
		const struct census_node *n = census_find(all, census_member(view, (*index)++));

		if (n && n->status)
			return n;
	}
	return nullptr;
}

static const char *refusal_of(const struct census_node *n)
{
	return json_string_value(json_object_get(n->status, "refusing"));
}

struct revocation_source {
	const char *count, *checksum, *label;
};

static bool report_revocations(const struct census *all, const struct census_node *view, const struct revocation_source *source,
			       struct buf *line)
{
	const struct census_node *n, *most = view;
	size_t differing = 0;

	for (size_t i = 0; (n = next_member(all, view, &i));)
		if (census_number(n, source->count) > census_number(most, source->count))
			most = n;
	for (size_t i = 0; (n = next_member(all, view, &i));) {
		if (census_number(n, source->checksum) == census_number(most, source->checksum))
			continue;
		if (differing++)
			buf_printf(line, ", %s", n->name);
		else
			buf_printf(line, "a revocation is missing: %s on %s", source->label, n->name);
	}
	if (differing)
		buf_printf(line, " differs from that on %s: copy the newest one to every host, and reload", most->name);
	return differing > 0;
}

bool health_hosts_find_defect(const struct census *all, const struct census_node *view, struct buf *line)
{
	static const struct revocation_source names = { "revocations", "revocations_checksum", "clients.pem" };
	static const struct revocation_source lists = { "revoked_certificates", "revocation_lists_checksum", "a revocation list" };
	const struct census_node *n;

	if (report_revocations(all, view, &names, line) || report_revocations(all, view, &lists, line))
		return true;
	for (size_t i = 0; (n = next_member(all, view, &i));)
		if (!refusal_of(n))
			return false;
	if (refusal_of(view))
		buf_puts(line, "no host serves remote clients");
	return refusal_of(view);
}

static void report_rights(const struct census *all, const struct census_node *view, struct buf *line, json_t *object)
{
	json_t *names = json_array();
	const struct census_node *n;

	for (size_t i = 0; (n = next_member(all, view, &i));) {
		if (census_number(n, "rights_checksum") == census_number(view, "rights_checksum"))
			continue;
		if (json_array_size(names))
			buf_printf(line, ", %s", n->name);
		else
			buf_printf(line, "; allow lines differ between %s and %s", view->name, n->name);
		json_array_append_new(names, json_string(n->name));
	}
	if (json_array_size(names))
		json_object_set(object, "rights_differ", names);
	json_decref(names);
}

void health_hosts_report(const struct census *all, const struct census_node *view, struct buf *line, json_t *object)
{
	json_t *refusing = json_object();
	const struct census_node *n;

	report_rights(all, view, line, object);
	for (size_t i = 0; (n = next_member(all, view, &i));) {
		if (!refusal_of(n))
			continue;
		buf_printf(line, "; %s serves no remote clients, because %s", n->name, refusal_of(n));
		json_object_set_new(refusing, n->name, json_string(refusal_of(n)));
	}
	if (json_object_size(refusing))
		json_object_set(object, "refusing", refusing);
	json_decref(refusing);
}
