/* input: input from outside the run, without netfault. */
#ifndef SIMTIME_INPUT_H
#define SIMTIME_INPUT_H

#include <stdint.h>

/* Call this before the program starts. */
void input_open(void);
/* Call this before time advances.  Returns true if input may have arrived, so that the waits need another check. */
bool input_wait(uint64_t due_ns);
/* Removes from the caller's pipe what the program has read of its last line.  Call this after its exit. */
void input_consume(void);

#endif
