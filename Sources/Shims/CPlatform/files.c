// Files, and where new processes begin.
#define _GNU_SOURCE
#include "CPlatform.h"

#include <errno.h>
#include <fcntl.h>
#include <spawn.h>
#include <sys/resource.h>
#include <unistd.h>

int cplatform_direct_flag(void) { return O_DIRECT; }

int cplatform_reserve(int descriptor, int64_t byte_count) {
  return fallocate(descriptor, 0, 0, (off_t)byte_count) < 0 ? -errno : 0;
}

int cplatform_spawn_in(void *actions, const char *directory) {
  return -posix_spawn_file_actions_addchdir_np(actions, directory);
}

int64_t cplatform_descriptors_raise(int64_t wanted) {
  struct rlimit limit;
  if (getrlimit(RLIMIT_NOFILE, &limit) < 0)
    return -errno;
  rlim_t possible = limit.rlim_max < (rlim_t)wanted ? limit.rlim_max : (rlim_t)wanted;
  if (limit.rlim_cur < possible) {
    struct rlimit raised = {.rlim_cur = possible, .rlim_max = limit.rlim_max};
    if (setrlimit(RLIMIT_NOFILE, &raised) == 0)
      limit = raised;
  }
  return limit.rlim_cur > INT32_MAX ? INT32_MAX : (int64_t)limit.rlim_cur;
}

void cplatform_descriptors_fill_standard(void) {
  for (int descriptor = 0; descriptor <= STDERR_FILENO; descriptor++) {
    if (fcntl(descriptor, F_GETFD) >= 0 || errno != EBADF)
      continue;
    // The lowest free number is this one. The wrong direction makes its use fail.
    open("/dev/null", descriptor == STDIN_FILENO ? O_WRONLY : O_RDONLY);
  }
}
