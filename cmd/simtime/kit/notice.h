/* notice: under netfault, reports simtime's own failures, refused calls and an unrepeatable run (lib/format/notice.h). */
#ifndef SIMTIME_NOTICE_H
#define SIMTIME_NOTICE_H

#include <stdint.h>

/* Call this before the program starts.  Without netfault, it does nothing. */
void notice_open(void);
/* Returns the number of this node or client among netfault's processes, or 0 without netfault. */
unsigned notice_party(void);
/* Returns false if netfault reads no notices. */
bool notice_refusal(const char *text);
void notice_disk_error(uint64_t now_ns);

#endif
