/* The kernel log that dmesg shows: syslog(2) and /dev/kmsg. It keeps the last KMSG_RECORDS
 * messages. Reading needs CAP_SYSLOG, as with kernel.dmesg_restrict = 1. */
#ifndef OBJECTS_LINUX_FILES_KMSG_H
#define OBJECTS_LINUX_FILES_KMSG_H

#include <stdint.h>

#define KMSG_DEVICE 0x10b

struct file;

enum kmsg_level { KERN_ERR = 3, KERN_WARNING, KERN_NOTICE, KERN_INFO };

/* Adds one line, which is cut at KMSG_TEXT_BYTES. Needs no memory. */
__attribute__((format(printf, 2, 3))) void kmsg_print(enum kmsg_level level, const char *format,
                                                      ...);

extern const struct file_operations file_kmsg;
/* lseek(2) of such a file. */
int64_t kmsg_seek(struct file *file, int64_t offset, int from);

int64_t linux_syslog(int action, uint64_t buffer, int bytes);

#endif
