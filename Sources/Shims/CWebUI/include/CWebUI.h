// The page that nodes show to people, as it was when the program was built.
#ifndef CWEBUI_H
#define CWEBUI_H

#include <stddef.h>

typedef struct cwebui_file {
  const char *name;
  const unsigned char *bytes;
  size_t count;
} cwebui_file;

size_t cwebui_file_count(void);
// The file at a place below the count.
cwebui_file cwebui_file_at(size_t place);

#endif
