/*
 * allocator: tunes glibc's malloc, which keeps freed memory by default. With another C library, these functions do nothing.
 */
#ifndef BASE_OS_ALLOCATOR_H
#define BASE_OS_ALLOCATOR_H

/* Returns free memory to the system. The time grows with the size of the heap. */
void allocator_trim(void);

/* Lets all threads share one heap, and gives each block of at least `large_bytes` a mapping that `free` removes. */
void allocator_stay_small(int large_bytes);

/* Until the next allocator_stay_small, keeps up to `kept_bytes` at the end of the heap, and maps only blocks above half of that. */
void allocator_keep(int kept_bytes);

/* Grows the heap by `step_bytes` now, and by as much whenever it is full. */
void allocator_start_large_steps(int step_bytes);
void allocator_stop_large_steps(void);

#endif
