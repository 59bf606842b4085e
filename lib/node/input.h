/* input: parses the lines of stdin, and passes each to the module that handles its type. */
#ifndef NODE_INPUT_H
#define NODE_INPUT_H

#include "lib/node/runtime.h"

void input_open(struct node *);
void input_close(struct node *);
/*
 * Handles the next of the lines that line_read has put into node->input.  Returns false if there is none.  A turn must
 * run before the next line_read, because the batch of writes points into the lines.
 */
bool input_next(struct node *);
/* Frees the lines that fragments have formed.  The batch of writes points into its lines until the turn has run. */
void input_end_turn(struct node *);

#endif
