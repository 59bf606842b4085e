/* program: commands as models. */
#ifndef MODEL_PROGRAM_H
#define MODEL_PROGRAM_H

/* Can the shell run it?  False: it is one word, and there is no program of that name. */
bool program_is_there(const char *command);
/* Returns whether PATH has a model program that takes precedence over the built-in model of this name. */
bool program_overrides(const char *name);

#endif
