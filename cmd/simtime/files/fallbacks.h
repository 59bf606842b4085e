/* fallbacks: records the refused calls after which the program may change its files in another way than on Linux. */
#ifndef SIMTIME_FALLBACKS_H
#define SIMTIME_FALLBACKS_H

/* Call in a crash test, when the journal is open. */
void fallbacks_begin(void);

#endif
