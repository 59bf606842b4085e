/* packet_size: the size that a packet of --hosts (cmd/simtime/inet/packet.c) would have on an Ethernet link. */
#ifndef NETWORK_PACKET_SIZE_H
#define NETWORK_PACKET_SIZE_H

#include "lib/base/json/wire.h"

/* Returns the bytes of the payload and of the headers of all its frames.  The line has no newline. */
size_t packet_size(struct wire_text line);

#endif
