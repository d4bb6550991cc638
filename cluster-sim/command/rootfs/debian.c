#include "cluster-sim/command/rootfs/debian.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cluster-sim/command/base/child.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/limits.h"
#include "cluster-sim/command/state/placement.h"

enum { NO_TOOL = 90, NO_SOURCE = 91, NO_PACKAGE = 92, NO_KEYRING = 93 };
enum { SHELL_WORDS = 4, PACKAGE_BYTES_MAX = 128 };

/* The script is data of this command, so that it needs no further file. */
__asm__(".section .rodata\n"
        "debian_script: .incbin \"cluster-sim/command/rootfs/debian.sh\"\n.byte 0\n"
        ".previous\n");
extern const char debian_script[];

const struct debian_release *debian_release_of(const char *system)
{
    static const struct debian_release bookworm = {12, "bookworm"}, trixie = {13, "trixie"};
    static const struct {
        const char *keyword;
        const struct debian_release *release;
    } systems[] = {
        {"debian", &trixie}, {"desktop", &trixie}, {"debian12", &bookworm}, {"debian13", &trixie}};
    for (size_t at = 0; at < sizeof systems / sizeof *systems; at++) {
        if (strcmp(system, systems[at].keyword) == 0) {
            return systems[at].release;
        }
    }
    return NULL;
}

#define ALPHANUMERIC "abcdefghijklmnopqrstuvwxyz0123456789"

/* Debian Policy, 5.6.1. To apt a dash at the end means removal. */
static bool is_package_name(const char *name)
{
    const size_t bytes = strspn(name, ALPHANUMERIC "+-.");
    return name[bytes] == 0 && bytes >= 2 && bytes <= PACKAGE_BYTES_MAX &&
           strspn(name, ALPHANUMERIC) > 0 && name[bytes - 1] != '-';
}

enum outcome debian_check_packages(const struct arguments *arguments, bool is_debian)
{
    if (arguments->package_count > 0 && !is_debian) {
        return outcome_fail(OUTCOME_USAGE,
                            "--package needs --system debian, debian12 or desktop; add packages to "
                            "another system where you build it, or later in the world");
    }
    for (unsigned at = 0; at < arguments->package_count; at++) {
        if (!is_package_name(arguments->packages[at])) {
            return outcome_fail(OUTCOME_USAGE,
                                "--package takes the name of one Debian package, not `%.200s`; for "
                                "several: --package nginx --package cron",
                                arguments->packages[at]);
        }
    }
    return OUTCOME_OK;
}

const char *debian_write(const struct arguments *arguments, const struct debian_release *release,
                         const char *desktop, struct stretch *tar)
{
    const char *words[SHELL_WORDS + ARGUMENT_VARIABLES_MAX + 1] = {"/bin/sh", "-c", debian_script,
                                                                   "sh"};
    memcpy(words + SHELL_WORDS, arguments->packages, arguments->package_count * sizeof *words);
    char gateway[16];
    const uint8_t *address = private_gateway_address;
    (void)snprintf(gateway, sizeof gateway, "%u.%u.%u.%u", address[0], address[1], address[2],
                   address[3]);
    progress("making a Debian %u from this machine's sources of packages; that takes %s",
             release->number, desktop[0] == 0 ? "a minute" : "a few minutes");
    const pid_t maker =
        child_fork(&(struct child_setup){.resets_sigpipe = true, .output.descriptor = tar->file});
    if (maker < 0) {
        return fault("no process can make it: %s", strerror(errno));
    }
    if (maker == 0) {
        if (setenv("GATEWAY", gateway, 1) == 0 && setenv("DESKTOP", desktop, 1) == 0 &&
            setenv("SUITE", release->codename, 1) == 0) {
            child_exec(words);
        }
        _exit(NO_TOOL);
    }
    for (const uint64_t began_ms = clock_ms(); child_runs(maker, COMMAND_PROGRESS_MS);) {
        progress("  downloading and installing packages: %u s",
                 (unsigned)((clock_ms() - began_ms) / 1000));
    }
    const int end = child_wait(maker);
    tar->bytes = (uint64_t)lseek(tar->file, 0, SEEK_END);
    switch (end) {
    case 0:
        return NULL;
    case NO_TOOL:
        return fault("it is made by apt and mmdebstrap: sudo apt-get install mmdebstrap uidmap");
    case NO_SOURCE:
        return fault("this machine's apt knows no packages of Debian on a network mirror: sudo "
                     "apt-get install debootstrap, which names one; or set EIDOLON_DEBIAN_MIRROR");
    case NO_KEYRING:
        return fault("Debian's keyring is missing: sudo apt-get install debian-archive-keyring; or "
                     "set EIDOLON_DEBIAN_KEYRING to its file");
    case NO_PACKAGE:
        return fault(
            "apt cannot install a --package from Debian %u main, as it says above; to find "
            "a name: apt-cache search WORD",
            release->number);
    default:
        return fault(
            "mmdebstrap has failed, as it says above; it needs the network and, unless root "
            "runs it, the package uidmap");
    }
}
