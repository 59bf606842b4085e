/*
 * phrases: the parts of simtime's and kvload's messages that netfault looks for in the log of a script that has run them.
 *
 * Such a log has no other trace of the cause.  Both sides use these macros, so rewording one changes no behaviour.
 */
#ifndef FORMAT_PHRASES_H
#define FORMAT_PHRASES_H

#define PHRASE_UNREPEATABLE "this run is not repeatable"
#define PHRASE_NO_HOST "no host has the name "
#define PHRASE_NO_COMMAND "a command is missing"
#define PHRASE_NO_WRITE "no write succeeded"

#endif
