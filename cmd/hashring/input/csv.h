/*
 * csv: records and fields by RFC 4180, with any separator.
 *
 * A quote opens a quoted field only as the field's first byte; elsewhere in an unquoted field it is text.  A quoted field
 * may contain the separator, the terminator and doubled quotes.  A byte order mark before a record is skipped, and so is
 * a carriage return at its end.
 */
#ifndef HASHRING_CSV_H
#define HASHRING_CSV_H

#include "lib/core/ring/ring.h"

/* Finds the ends of records in a stream.  Zero `state` at the start of a record. */
struct csv_scan {
	char separator, terminator;
	uint8_t state;
};

/* Returns the terminator of the current record, or nullptr if the record continues after `end`. */
const uint8_t *csv_record_end(struct csv_scan *, const uint8_t *at, const uint8_t *end);

/*
 * Checks a whole record, and decodes field `field` (from 1) into `text`, which needs the record's size.  key->p is nullptr if
 * the record has fewer fields.  Field 0 only checks.  Returns nullptr, or a description of the error and in *bad its field's number.
 */
const char *csv_field(struct ring_key record, char separator, uint64_t field, uint8_t *text, struct ring_key *key,
		      uint64_t *bad);

#endif
