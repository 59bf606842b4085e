/*
 * mismatch_record: the list of outvoted members, and the file that stores it.
 *
 * apply/outvoted.h maintains the list, and apply/mismatch_file.h the file.  A salvage reads them too.
 */
#ifndef NODE_KIT_MISMATCH_RECORD_H
#define NODE_KIT_MISMATCH_RECORD_H

#include "lib/node/kit/members.h"

#define MISMATCH_FILE_NAME "mismatches"

enum difference_kind { DIFFERENCE_OF_ENTRIES, DIFFERENCE_OF_STATE, DIFFERENCE_KINDS };
enum { OUTVOTED_ITEMS_MAX = DIFFERENCE_KINDS * MEMBERS_MAX };

struct outvoted_list {
	uint64_t item[OUTVOTED_ITEMS_MAX];
	size_t count;
};

uint64_t outvoted_item(const char *name, enum difference_kind);
bool outvoted_list_has_item(const struct outvoted_list *, uint64_t item);
bool outvoted_list_has_member(const struct outvoted_list *, const char *name);
/* Reads the field `outvoted` of a message or of the file. */
bool outvoted_list_parse(const struct wire_value *field, struct outvoted_list *, uint64_t *serial);

struct mismatch_record {
	uint64_t cluster_id;
	bool answers_differed;
	struct outvoted_list outvoted;
	uint64_t serial;                /* of that list; 0: the record has none */
};

/* Reads the open file, and closes it.  Returns false if it is damaged, or if the descriptor is negative. */
bool mismatch_record_read(int fd, struct mismatch_record *);

#endif
