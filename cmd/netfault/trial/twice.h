/* twice: the comparison of --twice. */
#ifndef NETFAULT_TRIAL_TWICE_H
#define NETFAULT_TRIAL_TWICE_H

/* Compares the traces of two runs, and prints the first difference. */
bool twice_same(const char *first, const char *second);

#endif
