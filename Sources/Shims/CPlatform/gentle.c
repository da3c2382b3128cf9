// Writing and computing much without holding up the threads that requests wait for.
#define _GNU_SOURCE
#include "CPlatform.h"

#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

// Bytes that wait for the disk at most before the thread goes on.
#define PIECE_BYTES (256 << 10)

// Bytes that this thread has written since it last waited; -1 when it does not wait.
static _Thread_local int64_t waiting = -1;

void cplatform_write_gently(void) { waiting = 0; }

int64_t cplatform_write(int descriptor, const void *data, size_t length, int64_t offset) {
  ssize_t count = pwrite(descriptor, data, length, (off_t)offset);
  if (waiting < 0 || count <= 0)
    return count;
  waiting += count;
  if (waiting < PIECE_BYTES)
    return count;
  waiting = 0;
  int number = errno;
  int status = sync_file_range(descriptor, 0, 0,
                               SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE |
                                   SYNC_FILE_RANGE_WAIT_AFTER);
  // The kernel tells of what it could not write once, here or at the next sync. So this write
  // fails, whichever was lost; and not for lack of room, which would be harmless had it come first.
  if (status < 0 && (errno == EIO || errno == ENOSPC || errno == EDQUOT)) {
    errno = EIO;
    return -1;
  }
  // Other files have no such call.
  errno = number;
  return count;
}

void cplatform_run_gently(int32_t niceness) {
  // glibc 2.36 declares neither sched_setattr nor its argument.
  struct {
    uint32_t size, policy;
    uint64_t flags;
    int32_t nice;
    uint32_t priority;
    uint64_t runtime, deadline, period;
  } attributes = {.size = sizeof attributes, .policy = SCHED_BATCH, .nice = niceness};
  // From Linux 6.12 on, a waking thread preempts one that has asked for a longer time slice.
  attributes.runtime = 20 * 1000 * 1000;
  (void)syscall(SYS_sched_setattr, 0, &attributes, 0);
}

void cplatform_pin(int slot) {
  cpu_set_t set;
  if (sched_getaffinity(0, sizeof set, &set) != 0)
    return;
  int skipped = slot % CPU_COUNT(&set);
  for (int cpu = 0; cpu < CPU_SETSIZE; cpu++)
    if (CPU_ISSET(cpu, &set) && skipped-- != 0)
      CPU_CLR(cpu, &set);
  sched_setaffinity(0, sizeof set, &set);
  // A thread that is woken then waits until the one that woke it blocks.
  sched_setscheduler(0, SCHED_BATCH, &(struct sched_param){0});
}

void cplatform_end_with_parent(void) { prctl(PR_SET_PDEATHSIG, SIGKILL); }
