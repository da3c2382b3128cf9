#define _GNU_SOURCE
#include "Polling.h"

#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

void pause_between_attempts(void) { usleep(20000); }

// Replaces libc's function. Swift Testing's exit test monitor peeks at exited children in a loop,
// and spins on one whose test is still waiting for a thread: for minutes, in a run of all tests.
int waitid(idtype_t type, id_t id, siginfo_t *info, int options) {
  static _Thread_local pid_t previous;
  int result = (int)syscall(SYS_waitid, type, id, info, options, NULL);
  if (result == 0 && type == P_ALL && options == (WEXITED | WNOWAIT)) {
    if (info->si_pid == previous) pause_between_attempts();
    previous = info->si_pid;
  }
  return result;
}
