/* effect: whether an operation of a history reads or writes. */
#ifndef NETFAULT_ACCOUNT_EFFECT_H
#define NETFAULT_ACCOUNT_EFFECT_H

#include "lib/base/json/wire.h"

enum { EFFECT_READ = 1 << 0, EFFECT_WRITE = 1 << 1, EFFECT_BOTH = EFFECT_READ | EFFECT_WRITE };

/*
 * Returns the EFFECT_ bits of an operation.  `value` is JSON, or empty.  A dequeue counts as a read, because it shows what
 * the store has kept.  An operation that needs no later read, such as echo or acquire, and any unknown one count as both.
 */
unsigned effect_of(struct wire_text f, struct wire_text value);

#endif
