/* The tests of `eidolon check` that write to a disk (replicate/selfcheck/scratch.h).
 *
 * A test that has a result adds its line to the report and returns OK, even if the disk has failed.
 * Every other outcome is reported. */
#ifndef EIDOLON_COMMAND_CHECK_DISK_TESTS_H
#define EIDOLON_COMMAND_CHECK_DISK_TESTS_H

#include "cluster-sim/command/install/check/session.h"

struct check_disk {
    struct disk_info info;
    unsigned number; /* in the report */
    bool may_erase;
};

/* As target_choose_disk, but never a node's disk. Writes nothing. */
MUST_CHECK enum outcome check_choose_disk(struct check_session *session, const char *serial,
                                          const char *erase, struct check_disk *disk);

MUST_CHECK enum outcome check_test_flush(struct check_session *session,
                                         const struct check_disk *disk);

/* Write until the user cuts the power, reconnect, and look for the acknowledged blocks. */
MUST_CHECK enum outcome check_test_power_cut(struct check_session *session,
                                             const struct check_disk *disk);

#endif
