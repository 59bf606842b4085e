/* mismatch_record: see mismatch_record.h. */
#include "lib/node/kit/mismatch_record.h"
#include "lib/base/json/scan.h"
#include "lib/format/log/record.h"
#include "lib/format/log/store.h"

#include <string.h>
#include <unistd.h>

enum { LINE_BYTES_MAX = 4096 };

uint64_t outvoted_item(const char *name, enum difference_kind kind)
{
	return (uint64_t)store_crc32c(name, strlen(name)) * DIFFERENCE_KINDS + kind;
}

bool outvoted_list_has_item(const struct outvoted_list *list, uint64_t item)
{
	for (size_t i = 0; i < list->count; i++)
		if (list->item[i] == item)
			return true;
	return false;
}

bool outvoted_list_has_member(const struct outvoted_list *list, const char *name)
{
	return list->count && (outvoted_list_has_item(list, outvoted_item(name, DIFFERENCE_OF_ENTRIES)) ||
			       outvoted_list_has_item(list, outvoted_item(name, DIFFERENCE_OF_STATE)));
}

bool outvoted_list_parse(const struct wire_value *field, struct outvoted_list *list, uint64_t *serial)
{
	struct wire_value element;
	struct wire_walk walk;

	if (field->kind != WIRE_OTHER || !wire_walk_init(&walk, field->json) || !wire_walk_next(&walk, &element) ||
	    !wire_u64(&element, serial))
		return false;
	for (list->count = 0; wire_walk_next(&walk, &element); list->count++)
		if (list->count == sizeof(list->item) / sizeof(*list->item) || !wire_u64(&element, &list->item[list->count]))
			return false;
	return true;
}

bool mismatch_record_read(int fd, struct mismatch_record *record)
{
	enum { CLUSTER_ID, ANSWERS_DIFFERED, OUTVOTED, FIELDS };
	struct wire_value field[FIELDS];
	char line[LINE_BYTES_MAX];
	struct json_scan scan;
	struct wire_text json;
	ssize_t len;

	if (fd < 0)
		return false;
	len = read(fd, line, sizeof(line));
	close(fd);
	if (len <= RECORD_EXTRA_BYTES || !record_whole(line, (size_t)len - 1))
		return false;
	json = (struct wire_text){ line + RECORD_HEAD_BYTES, (size_t)len - RECORD_EXTRA_BYTES };
	if (json_scan(&scan, json.p, json.len, nullptr, 0, nullptr))
		return false;
	wire_body(WIRE_NAMES("cluster_id", "answers_differed", "outvoted"), json, field);
	*record = (struct mismatch_record){ .answers_differed = wire_true(&field[ANSWERS_DIFFERED]) };
	return wire_u64(&field[CLUSTER_ID], &record->cluster_id) &&
	       (field[OUTVOTED].kind == WIRE_ABSENT || outvoted_list_parse(&field[OUTVOTED], &record->outvoted, &record->serial));
}
