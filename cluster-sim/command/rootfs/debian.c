#include "cluster-sim/command/rootfs/debian.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cluster-sim/command/state/placement.h"

enum { NO_TOOL = 90, NO_SOURCE = 91 };

/* The script is data of this command, so that it needs no further file. */
__asm__(".section .rodata\n"
        "debian_script: .incbin \"cluster-sim/command/rootfs/debian.sh\"\n.byte 0\n"
        ".previous\n");
extern const char debian_script[];

const char *debian_write(struct stretch *tar)
{
    char gateway[16];
    const uint8_t *address = private_gateway_address;
    int status = 0;
    (void)snprintf(gateway, sizeof gateway, "%u.%u.%u.%u", address[0], address[1], address[2],
                   address[3]);
    progress("making a Debian 12 from this machine's sources of packages; that takes a minute");
    pid_t maker = fork();
    if (maker == 0) {
        (void)signal(SIGPIPE, SIG_DFL);
        if (dup2(tar->file, STDOUT_FILENO) >= 0 && setenv("GATEWAY", gateway, 1) == 0) {
            execl("/bin/sh", "sh", "-c", debian_script, (char *)NULL);
        }
        _exit(NO_TOOL);
    }
    if (maker < 0 || waitpid(maker, &status, 0) != maker) {
        return fault("no process can make it: %s", strerror(errno));
    }
    tar->bytes = (uint64_t)lseek(tar->file, 0, SEEK_END);
    switch (WIFEXITED(status) ? WEXITSTATUS(status) : -1) {
    case 0:
        return NULL;
    case NO_TOOL:
        return fault("it is made by apt and mmdebstrap: sudo apt-get install mmdebstrap uidmap");
    case NO_SOURCE:
        return fault(
            "this machine's apt knows no packages of Debian on a network mirror: sudo apt-get "
            "update; or set EIDOLON_DEBIAN_MIRROR; or bring Debian's image");
    default:
        return fault(
            "mmdebstrap has failed, as it says above; it needs the network and, unless root "
            "runs it, the package uidmap");
    }
}
