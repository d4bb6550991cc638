/* /dev, and the few files in /etc that programs ask for. */
#include <asm-generic/errno.h>
#include <linux/poll.h>
#include <linux/stat.h>
#include <stdio.h>
#include <string.h>

#include "objects/core/abi_calls.h"
#include "objects/core/console.h"
#include "objects/core/entropy.h"
#include "objects/core/gates.h"
#include "objects/linux/entry/subsystems.h"
#include "objects/linux/files/file.h"
#include "objects/linux/files/kmsg.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/mounts/calls.h"
#include "objects/linux/namespaces/pid_namespace.h"

/* Always ready. */
static unsigned ready(struct file *file)
{
    (void)file;
    return POLLIN | POLLOUT;
}

static int64_t read_nothing(struct file *file, void *buffer, size_t bytes)
{
    (void)file, (void)buffer, (void)bytes;
    return 0;
}

static int64_t read_zeros(struct file *file, void *buffer, size_t bytes)
{
    (void)file;
    memset(buffer, 0, bytes);
    return (int64_t)bytes;
}

static int64_t read_random(struct file *file, void *buffer, size_t bytes)
{
    (void)file;
    entropy_fill(buffer, bytes);
    return (int64_t)bytes;
}

static int64_t write_away(struct file *file, const void *data, size_t bytes)
{
    (void)file, (void)data;
    return (int64_t)bytes;
}

/* What no client reads goes to the node's log, line by line. */
static int64_t write_log(struct file *file, const void *data, size_t bytes)
{
    (void)file;
    static char line[200];
    static size_t filled;
    for (size_t i = 0; i < bytes; i++) {
        char letter = ((const char *)data)[i];
        if (letter == '\n' || filled == sizeof line - 1) {
            line[filled] = 0;
            console_log(line);
            filled = 0;
        }
        if (letter != '\n')
            line[filled++] = letter;
    }
    return (int64_t)bytes;
}

/* A container has CAP_MKNOD, and there is no device controller to keep it from the node's log. */
static int64_t open_log(struct file *file)
{
    (void)file;
    return pid_namespace_confines_caller() ? -EPERM : 0;
}

static int64_t write_full(struct file *file, const void *data, size_t bytes)
{
    (void)file, (void)data, (void)bytes;
    return -ENOSPC;
}

KEPT(132)
static const struct file_operations null_kind = {.seeks = true,
                                                 .mode = S_IFCHR | 0666,
                                                 .read = read_nothing,
                                                 .tolerates_races = true,
                                                 .write = write_away};
KEPT(133)
static const struct file_operations full_kind = {
    .seeks = true, .mode = S_IFCHR | 0666, .read = read_zeros, .write = write_full};
KEPT(134)
static const struct file_operations zero_kind = {
    .seeks = true, .mode = S_IFCHR | 0666, .read = read_zeros, .write = write_away};
KEPT(135)
static const struct file_operations random_kind = {
    .seeks = true, .mode = S_IFCHR | 0666, .read = read_random, .write = write_away, .poll = ready};
KEPT(136)
const struct file_operations file_terminal = {.mode = S_IFCHR | 0620,
                                              .open = open_log,
                                              .read = read_nothing,
                                              .write = write_log,
                                              .poll = ready};

/* By the number that Linux gives such a device. NULL: there is none. */
const struct file_operations *device_of(uint32_t number)
{
    static const struct file_operations *const memory[10] = {[3] = &null_kind,
                                                             [5] = &zero_kind,
                                                             [7] = &full_kind,
                                                             [8] = &random_kind,
                                                             [9] = &random_kind};
    if (number == KMSG_DEVICE)
        return &file_kmsg;
    if (number >> 8 == 5)
        return number == 0x501 ? &file_terminal : subsystems.tty_driver(number);
    return number >> 8 == 1 && (number & 255) < 10 ? memory[number & 255] : NULL;
}

static bool exists(const char *path)
{
    struct path_lookup lookup;
    return tree_find(tree_root(), path, false, &lookup) == 0 && lookup.inode != NULL;
}

static void add_text(const char *path, const char *text)
{
    struct path_lookup lookup;
    if (tree_find(tree_root(), path, true, &lookup) != 0 || lookup.inode == NULL)
        (void)tree_make(path, S_IFREG | 0644, text, strlen(text));
}

void devices_init(void)
{
    static const struct {
        const char *path;
        const struct file_operations *kind;
        uint32_t number;
    } devices[] = {{"/dev/null", &null_kind, 0x103},      {"/dev/zero", &zero_kind, 0x105},
                   {"/dev/full", &full_kind, 0x107},      {"/dev/random", &random_kind, 0x108},
                   {"/dev/urandom", &random_kind, 0x109}, {"/dev/console", &file_terminal, 0x501}};
    mounts_add_usual();
    for (unsigned i = 0; i < sizeof devices / sizeof *devices; i++) {
        struct inode *inode = tree_make(devices[i].path, devices[i].kind->mode, NULL, 0);
        if (inode == NULL)
            continue; /* a system without this device is better than none */
        inode->device = devices[i].kind;
        inode->rdev = devices[i].number;
    }
    subsystems.populate_tree();
    (void)tree_make("/dev/fd", S_IFLNK | 0777, "/proc/self/fd", 13);
    (void)tree_make("/dev/stdin", S_IFLNK | 0777, "/proc/self/fd/0", 15);
    (void)tree_make("/dev/stdout", S_IFLNK | 0777, "/proc/self/fd/1", 15);
    (void)tree_make("/dev/stderr", S_IFLNK | 0777, "/proc/self/fd/2", 15);
    (void)tree_make("/tmp", S_IFDIR | 01777, NULL, 0);
    (void)tree_make("/root", S_IFDIR | 0700, NULL, 0);
    const volatile struct abi_info *info = abi_info();
    char text[80];
    (void)snprintf(text, sizeof text, "nameserver %u.%u.%u.%u\n", info->gateway[0],
                   info->gateway[1], info->gateway[2], info->gateway[3] + 1u);
    add_text("/etc/resolv.conf", text);
    add_text("/etc/hosts", "127.0.0.1 localhost\n");
    add_text("/etc/passwd", "root:x:0:0:root:/root:/bin/sh\nnobody:x:65534:65534::/:/bin/false\n");
    add_text("/etc/group", "root:x:0:\nnogroup:x:65534:\n");
    add_text("/etc/nsswitch.conf", "hosts: files dns\n");
    if (!exists("/etc/mtab"))
        (void)tree_make("/etc/mtab", S_IFLNK | 0777, "/proc/self/mounts", 17);
}
