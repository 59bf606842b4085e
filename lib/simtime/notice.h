/* notice: under netfault, reports simtime's own failures and an unrepeatable run (lib/format/notice.h). */
#ifndef SIMTIME_NOTICE_H
#define SIMTIME_NOTICE_H

/* Call this before the program starts.  Without netfault, it does nothing. */
void notice_open(void);

#endif
