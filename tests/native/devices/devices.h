/* The node's devices, on the files and sockets that QEMU would use. Each stands behind the
 * interface of the kernel's own driver. The first process opens them, once for all boots. */
#ifndef EIDOLON_TESTS_NATIVE_DEVICES_H
#define EIDOLON_TESTS_NATIVE_DEVICES_H

#include "tests/native/options.h"

/* board.c: the boot loader's module, and what a process has none of. */
void board_open(const struct options *options);

/* nic.c: drivers/nic/card_kind.h, on a stream socket or a tap. */
void nic_open(const struct options *options);

/* serial.c: drivers/serial.h. */
void serial_open(const struct options *options);

/* disk.c: drivers/disk/disk_kind.h, on a file or an NBD server. The first process executes the
 * transfers in order, while the kernel goes on, unless the file is in RAM. Returns the descriptor
 * that is readable when drive_serve has one to execute; -1 without a disk. */
long drive_open(const struct options *options);
void drive_serve(void);

#endif
