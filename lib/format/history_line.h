/*
 * history_line: writes one line of a history, as faultline-history(5) describes it.
 *
 *     {"process":3,"type":"fail","f":"cas","key":"x","value":[1,2],"code":22,"time":NANOSECONDS}
 *
 * The caller adds the fields of the operation, from "f" to "value", after history_line_begin.
 */
#ifndef FORMAT_HISTORY_LINE_H
#define FORMAT_HISTORY_LINE_H

#include "lib/base/buf.h"

enum history_line_type { HISTORY_LINE_INVOKE, HISTORY_LINE_OK, HISTORY_LINE_FAIL, HISTORY_LINE_INFO };

static inline void history_line_begin(struct buf *b, uint64_t process, enum history_line_type type)
{
	buf_puts(b, "{\"process\":");
	buf_u64(b, process);
	switch (type) {
	case HISTORY_LINE_INVOKE: buf_puts(b, ",\"type\":\"invoke\","); break;
	case HISTORY_LINE_OK: buf_puts(b, ",\"type\":\"ok\","); break;
	case HISTORY_LINE_FAIL: buf_puts(b, ",\"type\":\"fail\","); break;
	case HISTORY_LINE_INFO: buf_puts(b, ",\"type\":\"info\","); break;
	}
}

/* Adds the optional error code. */
static inline void history_line_code(struct buf *b, uint64_t code)
{
	buf_puts(b, ",\"code\":");
	buf_u64(b, code);
}

static inline void history_line_end(struct buf *b, uint64_t time_ns)
{
	buf_puts(b, ",\"time\":");
	buf_u64(b, time_ns);
	buf_puts(b, "}\n");
}

#endif
