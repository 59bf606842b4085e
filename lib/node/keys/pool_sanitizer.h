/* pool_sanitizer: reports the objects of pool.c to AddressSanitizer, in a build that has it. */
#ifndef KEYS_POOL_SANITIZER_H
#define KEYS_POOL_SANITIZER_H

/* gcc announces AddressSanitizer by a macro, and clang, which builds the fuzzers, by a feature. */
#if defined(__SANITIZE_ADDRESS__)
#define HAS_ADDRESS_SANITIZER
#elif defined(__has_feature)
#if __has_feature(address_sanitizer)
#define HAS_ADDRESS_SANITIZER
#endif
#endif

/* AddressSanitizer must know which objects are live, and that they point to memory from malloc. */
#ifdef HAS_ADDRESS_SANITIZER
#include <sanitizer/asan_interface.h>
#include <sanitizer/lsan_interface.h>
#define POISON(at, bytes) __asan_poison_memory_region(at, bytes)
#define UNPOISON(at, bytes) __asan_unpoison_memory_region(at, bytes)
#define ADD_ROOTS(at, bytes) __lsan_register_root_region(at, bytes)
#define REMOVE_ROOTS(at, bytes) __lsan_unregister_root_region(at, bytes)
#else
#define POISON(at, bytes) ((void)0)
#define UNPOISON(at, bytes) ((void)0)
#define ADD_ROOTS(at, bytes) ((void)0)
#define REMOVE_ROOTS(at, bytes) ((void)0)
#endif

#endif
