/* Reads DIR/cluster as editors save it: with `#` comments, any white space and line endings, a byte
 * order mark, or capitals in keys and in the value of `accel`. */
#ifndef EIDOLON_COMMAND_STATE_CLUSTER_TEXT_H
#define EIDOLON_COMMAND_STATE_CLUSTER_TEXT_H

#include <stddef.h>

#include "include/status.h"

/* Remove all of that from the string, so that every release can parse it. Lines keep their
 * numbers. */
void cluster_text_normalize(char *text);

/* As file_read, for the normalized text; the file may also be UTF-16. Use it for each copy that
 * leaves the directory. EFBIG also: the file exceeds COMMAND_SMALL_FILE_BYTES_MAX. */
MUST_CHECK int cluster_text_read(const char *path, char *text, size_t bytes_max, size_t *bytes);

#endif
