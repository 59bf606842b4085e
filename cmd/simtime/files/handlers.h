/* handlers: the entry points for the calls on descriptors and files.  syscall_table.c leads to them. */
#ifndef SIMTIME_FILES_HANDLERS_H
#define SIMTIME_FILES_HANDLERS_H

#include "cmd/simtime/tracer/tracer.h"

/* aio.c */
syscall_handler sys_io_setup;
syscall_handler sys_io_destroy;
syscall_handler sys_io_submit;
syscall_handler sys_io_cancel;
syscall_handler sys_io_getevents;

/* changes.c */
syscall_handler sys_change_name;
syscall_handler sys_utimensat;
syscall_handler sys_pwrite;
syscall_handler sys_ftruncate;
syscall_handler sys_pwritev2;
syscall_handler sys_copy_file_range;
syscall_handler sys_fallocate;
syscall_handler sys_open;
syscall_handler sys_bind;

/* descriptors.c */
syscall_handler sys_read;
syscall_handler sys_write;
syscall_handler sys_ioctl;
syscall_handler sys_close;
syscall_handler sys_close_range;
syscall_handler sys_dup3;

/* attributes.c */
syscall_handler points_sys_chmod;
syscall_handler journal_sys_chmod;
syscall_handler journal_sys_chown;
syscall_handler journal_sys_removexattr;
syscall_handler journal_sys_utimensat;

/* direct.c */
syscall_handler direct_sys_open;
syscall_handler direct_sys_fcntl;

/* disk.c */
syscall_handler disk_sys_fsync;
syscall_handler disk_sys_msync;
syscall_handler disk_sys_sync_file_range;
syscall_handler disk_sys_write;

/* disk_fault.c */
syscall_handler disk_fault_sys_write;
syscall_handler disk_fault_sys_fallocate;

/* journal.c */
syscall_handler journal_sys_write;
syscall_handler journal_sys_fadvise;
syscall_handler journal_sys_ftruncate;
syscall_handler journal_sys_fallocate;
syscall_handler journal_sys_fsync;
syscall_handler journal_sys_sync_file_range;
syscall_handler journal_sys_mmap;
syscall_handler journal_sys_mprotect;
syscall_handler journal_sys_msync;
syscall_handler journal_sys_ioctl;
syscall_handler journal_sys_dup3;
syscall_handler journal_sys_io_setup;
syscall_handler journal_sys_change_name;
syscall_handler journal_sys_open;

/* locks.c */
syscall_handler sys_flock;
syscall_handler sys_fcntl;
syscall_handler sys_mq;
syscall_handler sys_msg;
syscall_handler sys_semop;

/* polls.c */
syscall_handler sys_poll;
syscall_handler sys_select;
syscall_handler sys_epoll_wait;

/* proc.c */
syscall_handler sys_with_path;
syscall_handler sys_readlink;

/* stat.c */
syscall_handler sys_stat;
syscall_handler sys_statfs;
syscall_handler sys_getdents64;

/* transfers.c */
syscall_handler sys_send;
syscall_handler sys_recv;
syscall_handler sys_accept;
syscall_handler sys_sendfile;
syscall_handler sys_splice;
syscall_handler sys_mmsg;
syscall_handler sys_connect;

/* points.c */
syscall_handler points_sys_write;
syscall_handler points_sys_mmap;
syscall_handler points_sys_ftruncate;
syscall_handler points_sys_open;
syscall_handler points_sys_change_name;

#endif
