/* health_room: see health_room.h. */
#include "cmd/kv/admin/health_room.h"

void health_room_report_disks(const struct census *all, const struct census_node *view, struct buf *line, json_t *object)
{
	static const char *const units[] = { "KiB", "MiB", "GiB", "TiB", "PiB" };
	json_t *free_bytes = json_object(), *low = json_array();
	const struct census_node *least = nullptr;
	size_t unit = 0;
	double amount;

	for (size_t i = 0; census_member(view, i); i++) {
		const struct census_node *n = census_find(all, census_member(view, i));
		json_t *bytes = n ? json_object_get(n->status, "disk_free_bytes") : nullptr;

		if (!bytes)
			continue;
		json_object_set(free_bytes, n->name, bytes);
		if (!least || json_integer_value(bytes) < census_number(least, "disk_free_bytes"))
			least = n;
		if (!json_is_true(json_object_get(n->status, "disk_low")))
			continue;
		buf_printf(line, "%s%s", json_array_size(low) ? ", " : "; low on disk: ", n->name);
		json_array_append_new(low, json_string(n->name));
	}
	json_object_set_new(object, "disk_low", low);
	json_object_set_new(object, "disk_free_bytes", free_bytes);
	if (!least)
		return;
	amount = (double)census_number(least, "disk_free_bytes") / 1024;
	while (amount >= 1024 && unit + 1 < sizeof(units) / sizeof(*units)) {
		amount /= 1024;
		unit++;
	}
	buf_printf(line, "; least free disk: %.1f %s on %s", amount, units[unit], least->name);
}

void health_room_report_memory(const struct census *all, const struct census_node *view, struct buf *line, json_t *object)
{
	json_t *low = json_array();

	for (size_t i = 0; census_member(view, i); i++) {
		const struct census_node *n = census_find(all, census_member(view, i));

		if (!n || !json_is_true(json_object_get(n->status, "memory_low")))
			continue;
		buf_printf(line, "%s%s", json_array_size(low) ? ", " : "; low on memory: ", n->name);
		json_array_append_new(low, json_string(n->name));
	}
	if (json_array_size(low))
		json_object_set(object, "memory_low", low);
	json_decref(low);
}

/* False: a client without leases can get a lock. */
static bool report_exhausted_leases(const struct census_node *view, struct buf *line)
{
	if (!json_is_true(json_object_get(view->status, "leases_exhausted")))
		return false;
	buf_puts(line, "no client can get a lock, because there are too many leases");
	return true;
}

/* False: the leader has refused no client that has filled the store. */
static bool report_refused_clients(const struct census_node *view, struct buf *line)
{
	if (!json_is_true(json_object_get(view->status, "clients_refused")))
		return false;
	buf_puts(line, "the store is nearly full, and refuses the clients that have added the most: delete keys or add room");
	return true;
}

void health_room_report_leases(const struct census_node *view, struct buf *line, json_t *object)
{
	json_int_t clients = census_number(view, "lease_limited_clients");

	if (clients <= 0 || json_is_true(json_object_get(view->status, "leases_exhausted")))
		return;
	buf_printf(line, "; clients at their limit of leases: %" JSON_INTEGER_FORMAT, clients);
	json_object_set_new(object, "lease_limited_clients", json_integer(clients));
}

bool health_room_find_defect(const struct census_node *view, struct buf *line)
{
	return report_exhausted_leases(view, line) || report_refused_clients(view, line);
}
