/* Capabilities over setuid and exec: ambient ones, those of files, and securebits. And what a process
 * may learn of another. */
#include <fcntl.h>
#include <linux/capability.h>
#include <linux/securebits.h>
#include <stdint.h>
#include <sys/auxv.h>
#include <sys/prctl.h>
#include <sys/sendfile.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <sys/xattr.h>

#include "apart.h"

#define LOW 0x5ff /* capabilities that root has on each machine */
#define BIND (1u << CAP_NET_BIND_SERVICE)

static struct __user_cap_header_struct head = {_LINUX_CAPABILITY_VERSION_3, 0};
static struct __user_cap_data_struct sets[2];

static void show(void)
{
    syscall(SYS_capget, &head, sets);
    printf("effective %x, permitted %x, inheritable %x, ambient %d, secure %lu\n",
           sets->effective & LOW, sets->permitted & LOW, sets->inheritable & LOW,
           prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_IS_SET, CAP_NET_BIND_SERVICE, 0, 0),
           getauxval(AT_SECURE));
}

static void run_copy(void)
{
    execl("copy", "copy", "show", NULL);
}

static void with_ambient(void)
{
    SAY(prctl(PR_SET_KEEPCAPS, 1, 0, 0, 0) + setuid(1000));
    show();
    SAY(prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_RAISE, CAP_NET_BIND_SERVICE, 0, 0));
    sets->inheritable = BIND;
    SAY(syscall(SYS_capset, &head, sets));
    SAY(prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_RAISE, CAP_NET_BIND_SERVICE, 0, 0));
    SAY(prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_RAISE, 99, 0, 0));
    run_copy();
}

static void as_a_user(void)
{
    SAY(setuid(1000));
    run_copy();
}

static void gaining_nothing(void)
{
    SAY(prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0));
    as_a_user();
}

static void as_a_plain_root(void)
{
    const unsigned long bits = SECBIT_NOROOT | SECBIT_NOROOT_LOCKED | SECBIT_NO_SETUID_FIXUP;
    SAY(prctl(PR_SET_SECUREBITS, bits, 0, 0, 0));
    SAY(prctl(PR_SET_SECUREBITS, SECBIT_NOROOT_LOCKED, 0, 0, 0));
    SAY(seteuid(1000));
    show();
    SAY(seteuid(0));
    run_copy();
}

static char mark[] = "the parent's";

static void look_at_parent(void)
{
    char got[20] = "";
    struct iovec own[] = {{got, 2}, {got + 2, 17}}, theirs[] = {{mark + 4, 8}, {nowhere, 4}};
    SAY(process_vm_readv(getppid(), own, 2, theirs, 2, 0));
    printf("%s\n", got);
    SAY(process_vm_readv(getppid(), own, 2, theirs + 1, 1, 0));
    SAY(process_vm_readv(getppid(), own, 2, theirs, 1, 1));
    SAY(process_vm_writev(getppid(), &(struct iovec){memcpy(got, "CHILD", 5), 5}, 1, theirs, 1, 0));
    SAY(setuid(1000));
    SAY(process_vm_readv(getppid(), own, 2, theirs, 1, 0));
}

int main(int count, char **words)
{
    (void)words;
    if (count > 1) {
        show();
        return 0;
    }
    const char *folder = enter_memory();
    int copy = open("copy", O_CREAT | O_WRONLY, 0755);
    SAY(sendfile(copy, open("/proc/self/exe", O_RDONLY), NULL, 1 << 30) > 0 && close(copy) == 0);
    in_child(with_ambient);
    in_child(as_a_plain_root);
    uint32_t of_file[5] = {VFS_CAP_REVISION_2, 1u << CAP_KILL, BIND};
    SAY(setxattr("copy", "security.capability", of_file, 7, 0));
    for (int round = 0; round < 2; round++, *of_file |= VFS_CAP_FLAGS_EFFECTIVE) {
        SAY(setxattr("copy", "security.capability", of_file, sizeof of_file, 0));
        in_child(as_a_user);
        in_child(with_ambient);
    }
    in_child(gaining_nothing);
    in_child(look_at_parent);
    printf("%s\n", mark);
    return leave_memory(folder);
}
