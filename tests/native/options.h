/* QEMU's command line, as cluster-sim/command/nodes/qemu.c writes it. */
#ifndef EIDOLON_TESTS_NATIVE_OPTIONS_H
#define EIDOLON_TESTS_NATIVE_OPTIONS_H

#include <stdbool.h>
#include <stdint.h>

enum { OPTIONS_TEXT_BYTES = 256 };

/* An empty text means that the machine has no such part. */
struct options {
    uint64_t memory_mib, mtu;
    bool no_reboot, logs_to_stdout;
    char kernel[OPTIONS_TEXT_BYTES], boot_configuration[OPTIONS_TEXT_BYTES];
    char command_line[OPTIONS_TEXT_BYTES];
    char log[OPTIONS_TEXT_BYTES], management_socket[OPTIONS_TEXT_BYTES];
    char disk[OPTIONS_TEXT_BYTES], nbd_socket[OPTIONS_TEXT_BYTES];
    char nic_socket[OPTIONS_TEXT_BYTES], tap[OPTIONS_TEXT_BYTES];
    uint8_t mac[6];
};

/* Fill the zeroed `options` from `words`, which end with NULL. Fails (host_fail) at any option that
 * describes another machine than a native node is. */
void options_parse(char **words, struct options *options);

#endif
