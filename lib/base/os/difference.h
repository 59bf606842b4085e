/* difference: the first line in which the outputs of two runs differ, for --twice. */
#ifndef BASE_DIFFERENCE_H
#define BASE_DIFFERENCE_H

#include <stdint.h>
#include <stdio.h>

enum { DIFFERENCE_BYTES = 200 };        /* shown of each line */

struct difference { uint64_t line; char shown[2][DIFFERENCE_BYTES + sizeof("...")]; };

/* Returns false if the rest of the two files is equal. */
bool difference_find(struct difference *, FILE *first, FILE *second);
/* Prints both lines, and a warning if address randomization could be the cause. */
void difference_show(const struct difference *);

#endif
