/* addresses: turns off address space randomization, so that runs are reproducible. */
#ifndef BASE_ADDRESSES_H
#define BASE_ADDRESSES_H

#include <stdbool.h>

/* Applies to the programs that this process starts. Returns false if the system forbids it. */
bool addresses_keep(void);

#endif
