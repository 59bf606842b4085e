/* validate: lin_new refuses a malformed history, and then calls the function below. */
#ifndef LIN_VALIDATE_H
#define LIN_VALIDATE_H

#include "lib/core/lin/lin.h"

/* lin_new for a caller that has assigned the positions itself.  It saves sorting them once more. */
struct lin *lin_new_unchecked(const struct lin_op *, uint32_t count, const struct lin_options *);

#endif
