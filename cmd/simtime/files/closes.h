/* closes: the files that closes_check watches. */
#ifndef SIMTIME_CLOSES_H
#define SIMTIME_CLOSES_H

#include <sys/stat.h>

void closes_watch(const struct stat *);         /* it has been truncated to length 0 */
void closes_opened(const struct stat *);        /* it is open, or is about to be */

#endif
