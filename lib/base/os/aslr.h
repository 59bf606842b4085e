/* aslr: turns off address space randomization, so that runs are reproducible. */
#ifndef BASE_ASLR_H
#define BASE_ASLR_H

/* Applies to the programs that this process starts. Returns false if the system forbids it. */
bool aslr_disable(void);

#endif
