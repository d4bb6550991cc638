/* The first process, which the command takes for QEMU. It opens the devices, boots the kernel in
 * the carriers, and serves the disk until they end. After a reset it boots again. */
#include <elf.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "tests/native/carriers.h"
#include "tests/native/context.h"
#include "tests/native/cpu_model.h"
#include "tests/native/devices/devices.h"
#include "tests/native/dirty.h"
#include "tests/native/host.h"
#include "tests/native/interrupts.h"
#include "tests/native/layout.h"
#include "tests/native/ram.h"
#include "tests/native/ring3.h"
#include "tests/native/tlb.h"

/* Beside this program. */
#define OWN_KERNEL "kernel.elf"

enum { COMPARED_BYTES = 64 << 10 };

/* The command warns of a defect of QEMU's emulation unless the executable has this line break. */
static const char version[] = "native node (eidolon)\nCopyright as in LICENSE\n";

static bool have_same_content(long one, long other)
{
    char ones[COMPARED_BYTES], others[COMPARED_BYTES];
    long bytes;
    do {
        bytes = HOST(read, one, ones, sizeof ones);
        if (bytes < 0 || HOST(read, other, others, sizeof others) != bytes ||
            memcmp(ones, others, (size_t)bytes) != 0) {
            return false;
        }
    } while (bytes > 0);
    return true;
}

static time_t modified_at(const char *path)
{
    struct stat about = {0};
    host_require(HOST(stat, path, &about), "find", path);
    return about.st_mtime;
}

/* The kernel is linked in, so it must be the one that the command asks for. */
static void check_kernel(const char *asked)
{
    char own[PATH_MAX + sizeof OWN_KERNEL] = "";
    host_require(HOST(readlink, "/proc/self/exe", own, PATH_MAX), "find", "this program");
    memcpy(strrchr(own, '/') + 1, OWN_KERNEL, sizeof OWN_KERNEL);
    if (modified_at(own) > modified_at("/proc/self/exe")) {
        host_fail("%s is newer than this program; run: make built-first", own);
    }
    const long one = host_require(HOST(open, own, O_RDONLY), "open", own);
    const long other = host_require(HOST(open, asked, O_RDONLY), "open", asked);
    if (!have_same_content(one, other)) {
        host_fail("only QEMU runs another kernel than %s; mark the test with @on_qemu", own);
    }
    HOST(close, one);
    HOST(close, other);
}

/* Replace the program's variables with memory that the carriers will share. */
static void share_variables(void)
{
    const size_t bytes = (size_t)(native_end - native_persistent);
    void *shared = host_allocate(bytes, MAP_SHARED);
    memcpy(shared, native_persistent, (size_t)(native_bss - native_persistent));
    host_require(
        HOST(mremap, shared, bytes, bytes, MREMAP_MAYMOVE | MREMAP_FIXED, native_persistent),
        "share", "the kernel's data");
}

/* Returns when no request waits, and `child_signals` is readable. */
static void serve_disk(long disk_requests, long child_signals)
{
    /* poll looks at them in order, so it sees the last request of a carrier that has ended. */
    struct pollfd events[] = {{.fd = (int)child_signals, .events = POLLIN},
                              {.fd = (int)disk_requests, .events = POLLIN}};
    for (;;) {
        if (HOST(poll, events, 2, -1) <= 0) {
            continue;
        }
        if (events[1].revents == 0) {
            return;
        }
        drive_serve();
    }
}

/* Returns the exit status of the carrier that ended the boot. */
static int boot(long disk_requests)
{
    const uint64_t child = 1ull << (SIGCHLD - 1);
    const uint64_t action[4] = {(uint64_t)SIG_DFL, SA_NOCLDSTOP};
    HOST(rt_sigprocmask, SIG_BLOCK, &child, NULL, sizeof child);
    HOST(rt_sigaction, SIGCHLD, action, NULL, sizeof child); /* it drops a pending one, too */
    const long signals =
        host_require(HOST(signalfd4, -1, &child, sizeof child), "await", "SIGCHLD");
    carriers_start();
    serve_disk(disk_requests, signals);
    HOST(close, signals);
    const int status = carriers_end();
    if (WIFSIGNALED(status)) {
        host_fail("a carrier was killed by signal %d", WTERMSIG(status));
    }
    return WEXITSTATUS(status);
}

static int run(char **words)
{
    struct options options = {0};
    options_parse(words, &options);
    check_kernel(options.kernel);
    ram_create(options.memory_mib << 20);
    dirty_create();
    tlb_create();
    board_open(&options);
    const long disk_requests = drive_open(&options);
    nic_open(&options);
    serial_open(&options);

    const size_t data_bytes = (size_t)(native_bss - native_data);
    const void *data = memcpy(host_allocate(data_bytes, MAP_PRIVATE), native_data, data_bytes);
    for (;;) {
        const int status = boot(disk_requests);
        if (status != CARRIER_EXIT_RESET || options.no_reboot) {
            return status != CARRIER_EXIT_RESET ? status : 0;
        }
        ram_reset();
        memcpy(native_data, data, data_bytes);
        host_require(HOST(madvise, native_bss, native_end - native_bss, MADV_REMOVE), "zero",
                     "the kernel's data");
    }
}

/* The auxiliary vector follows the arguments and the environment, which each end with NULL. */
static uint64_t find_hwcap2(char **words)
{
    for (unsigned ends = 0; ends < 2; words++) {
        ends += *words == NULL;
    }
    const Elf64_auxv_t *entry = (const Elf64_auxv_t *)words;
    while (entry->a_type != AT_HWCAP2 && entry->a_type != AT_NULL) {
        entry++;
    }
    return entry->a_un.a_val;
}

void native_main(char **stack)
{
    char **words = stack + 2;
    share_variables();
    cpu_model_create();
    interrupts_create();
    ring3_create(find_hwcap2(words));
    int status = 0;
    if (words[0] != NULL && strcmp(words[0], "--version") == 0) {
        HOST(write, STDOUT_FILENO, version, sizeof version - 1);
    } else {
        status = run(words);
    }
    for (;;) {
        HOST(exit, status);
    }
}
