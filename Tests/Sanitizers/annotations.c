// Reports the Swift runtime's synchronization to ThreadSanitizer, which cannot see into that
// uninstrumented library. Suppressions would hide real races in the same code. .ci/sanitize has the
// linker redirect each symbol to its __wrap_ function.
#include <sanitizer/tsan_interface.h>
#include <stdbool.h>
#include <stdint.h>

#define METHOD __attribute__((swiftcall))
#define SELF __attribute__((swift_context))
#define LOCK "$s15Synchronization12_MutexHandleV9_lockSlowyys6UInt32VF"
#define UNLOCK "$s15Synchronization12_MutexHandleV11_unlockSlowyyF"

METHOD void real_lock(uint32_t thread, SELF void *mutex) __asm__("__real_" LOCK);
METHOD void wrap_lock(uint32_t thread, SELF void *mutex) __asm__("__wrap_" LOCK);
METHOD void real_unlock(SELF void *mutex) __asm__("__real_" UNLOCK);
METHOD void wrap_unlock(SELF void *mutex) __asm__("__wrap_" UNLOCK);
void __real_swift_release(void *object);
bool __real_swift_isUniquelyReferenced_nonNull_native(void *object);

// Only the contended paths of Mutex are in the library.
METHOD void wrap_lock(uint32_t thread, SELF void *mutex) {
  real_lock(thread, mutex);
  __tsan_acquire(mutex);
}

METHOD void wrap_unlock(SELF void *mutex) {
  __tsan_release(mutex);
  real_unlock(mutex);
}

// Copy-on-write: a buffer is mutated in place only after every other owner has released it.
void __wrap_swift_release(void *object) {
  if ((intptr_t)object > 0 && !__real_swift_isUniquelyReferenced_nonNull_native(object)) {
    __tsan_release(object);
  }
  __real_swift_release(object);
}

bool __wrap_swift_isUniquelyReferenced_nonNull_native(void *object) {
  bool is_unique = __real_swift_isUniquelyReferenced_nonNull_native(object);
  if (is_unique) __tsan_acquire(object);
  return is_unique;
}

// Array(unsafeUninitializedCapacity: 0) stores the count 0 in the storage of all empty arrays.
const char *__tsan_default_suppressions(void) { return "race:_swiftEmptyArrayStorage\n"; }
