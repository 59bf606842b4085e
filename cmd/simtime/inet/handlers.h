/* handlers: the entry points for the calls on emulated sockets.  They leave other descriptors to the later handlers. */
#ifndef SIMTIME_INET_HANDLERS_H
#define SIMTIME_INET_HANDLERS_H

#include "cmd/simtime/tracer/tracer.h"

syscall_handler inet_sys_socket;
syscall_handler inet_sys_bind;
syscall_handler inet_sys_listen;
syscall_handler inet_sys_accept;
syscall_handler inet_sys_connect;
syscall_handler inet_sys_shutdown;
syscall_handler inet_sys_getsockname;
syscall_handler inet_sys_getpeername;
syscall_handler inet_sys_setsockopt;
syscall_handler inet_sys_getsockopt;
syscall_handler inet_sys_fcntl;
syscall_handler inet_sys_ioctl;
syscall_handler inet_sys_send;
syscall_handler inet_sys_recv;
syscall_handler inet_sys_sendfile;
syscall_handler inet_sys_splice;

#endif
