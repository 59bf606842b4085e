/*
 * interfaces: a host's two network interfaces, as netdevice(7) and /proc show them.
 *
 * They are constant, and depend only on the host's number.
 */
#ifndef SIMTIME_INET_INTERFACES_H
#define SIMTIME_INET_INTERFACES_H

#include "cmd/simtime/inet/endpoint.h"

#include <net/ethernet.h>

/* The index of an interface counts from 1. */
enum { INTERFACE_LOOPBACK = 1, INTERFACE_ETHERNET = 2, INTERFACES = 2 };
enum { INTERFACE_TXQLEN = 1000 };

struct interface {
	const char *name;
	unsigned flags, mtu;
	unsigned short type;            /* ARPHRD_... */
	unsigned char prefix4, prefix6; /* in bits */
	unsigned char scope;            /* RT_SCOPE_... */
	struct endpoint address4, address6;
	struct in_addr netmask, broadcast;
	unsigned char mac[ETH_ALEN];
};

struct interface interface_by_index(int index);
/* Returns the index of the interface that reaches the address. */
int interface_towards(const struct endpoint *);
/* Handles the thread's SIOCGIF... request, unless the kernel can. */
void interfaces_ioctl(struct thread *);

#endif
