// Giving the kernel the frames of a commit to SQLite's write-ahead log together.
//
// SQLite writes each page as a frame, by two calls: 24 bytes of header, then the page. No frame
// begins where a block of the file does, so the kernel fills each block in three parts, and first
// reads it when it is not in memory.
//
// A frame counts for nothing, to readers and after a crash, until one behind it says that it ends a
// transaction (https://www.sqlite.org/fileformat2.html, section 4). So frames that do not say it
// may wait here, until the one that does. Every other write goes out at once, behind all that
// waits, and fails when that does.
#include "CPlatform.h"

#include <errno.h>
#include <string.h>

#define HEADER_BYTES 24

static _Thread_local struct {
  // Where frames wait; none outside a commit.
  uint8_t *bytes;
  size_t capacity;
  size_t count;
  int descriptor;
  int64_t offset;
  // Whether the last bytes are a header, whose page comes next.
  bool lacks_page;
} run;

void cplatform_frames_begin(void *bytes, size_t capacity) {
  run.bytes = bytes;
  run.capacity = capacity;
}

size_t cplatform_frames_end(void) {
  size_t left = run.count;
  memset(&run, 0, sizeof run);
  return left;
}

static bool flush(void) {
  size_t count = run.count;
  run.count = 0;
  run.lacks_page = false;
  for (size_t done = 0; done < count;) {
    int64_t written =
        cplatform_write(run.descriptor, run.bytes + done, count - done, run.offset + (int64_t)done);
    if (written > 0) {
      done += (size_t)written;
    } else if (written == 0 || errno != EINTR) {
      if (written == 0) errno = EIO;
      return false;
    }
  }
  return true;
}

// The second number of a header is the size of the database after a commit, and else zero.
static bool ends_transaction(const uint8_t *header) {
  return (header[4] | header[5] | header[6] | header[7]) != 0;
}

static int64_t write_or_gather(int descriptor, const void *data, size_t length, int64_t offset) {
  if (run.bytes == NULL) return cplatform_write(descriptor, data, length, offset);
  bool follows = descriptor == run.descriptor && offset == run.offset + (int64_t)run.count;
  bool is_page = follows && run.lacks_page;
  bool is_header = !is_page && length == HEADER_BYTES;
  bool joins = (is_page || is_header) && length <= run.capacity;
  if (!joins || !follows || length > run.capacity - run.count) {
    if (!flush()) return -1;
    if (!joins) return cplatform_write(descriptor, data, length, offset);
    run.descriptor = descriptor;
    run.offset = offset;
  }
  memcpy(run.bytes + run.count, data, length);
  run.count += length;
  run.lacks_page = is_header;
  if (!is_header || !ends_transaction(data)) return (int64_t)length;
  // Nothing waits from here on: what is left of a page that a full disk took in part may have the
  // length of a header.
  bool is_written = flush();
  run.bytes = NULL;
  return is_written ? (int64_t)length : -1;
}

int64_t cplatform_frames_write(int descriptor, const void *data, size_t length, int64_t offset) {
  int64_t count = write_or_gather(descriptor, data, length, offset);
  // SQLite reports only ENOSPC as a full disk, and an exceeded quota as an I/O error.
  if (count < 0 && errno == EDQUOT) errno = ENOSPC;
  return count;
}
