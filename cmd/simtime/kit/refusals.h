/*
 * refusals: the calls that simtime has refused although Linux could have run them.
 *
 * Most programs have a fallback, so a refusal is reported only if the program then fails or hangs.  Under netfault, each
 * is sent as a notice, and netfault decides.
 */
#ifndef SIMTIME_REFUSALS_H
#define SIMTIME_REFUSALS_H

/* `what` names the call.  Each call is recorded once per program name.  Returns -error. */
int refusal_record(int pid, const char *what, int error);
/* Calls the function for each refusal, also a repeated one, while the thread is stopped before the call. */
void refusals_observe(void (*)(const char *text, int error));
/* Prints the refusals, if there are any and netfault does not have them. */
void refusals_report(void);

#endif
