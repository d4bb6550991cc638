/* Connects the portable self-check (replicate/selfcheck/) to the drivers. Only the installer calls
 * it, and every call may block. */
#ifndef EIDOLON_KERNEL_SELFCHECK_H
#define EIDOLON_KERNEL_SELFCHECK_H

#include "replicate/installer/requests.h"

/* Start the watchdog, and examine the machine. Once, after net_open, with its success. */
void selfcheck_start(bool has_nic);

/* Log the worst findings and the verdict, for the screen. It leaves the open disk alone. */
void selfcheck_show(void);

/* As installer_execute, for a request that begins with `check`. Not from within net_poll. */
const char *selfcheck_answer(struct installer *installer, const struct owner_request *request);

#endif
