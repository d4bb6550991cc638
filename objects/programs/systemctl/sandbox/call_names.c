#include "objects/programs/systemctl/sandbox/call_names.h"

#include <string.h>

#include "objects/programs/systemctl/words.h"

enum { LATER_FIRST = 424 }; /* the numbers before it are those of other architectures */

/* Both in the order of their numbers. */
static const char earlier[] =
    "read write open close stat fstat lstat poll lseek mmap mprotect munmap brk rt_sigaction "
    "rt_sigprocmask rt_sigreturn ioctl pread64 pwrite64 readv writev access pipe select "
    "sched_yield mremap msync mincore madvise shmget shmat shmctl dup dup2 pause nanosleep "
    "getitimer alarm setitimer getpid sendfile socket connect accept sendto recvfrom sendmsg "
    "recvmsg shutdown bind listen getsockname getpeername socketpair setsockopt getsockopt clone "
    "fork vfork execve exit wait4 kill uname semget semop semctl shmdt msgget msgsnd msgrcv msgctl "
    "fcntl flock fsync fdatasync truncate ftruncate getdents getcwd chdir fchdir rename mkdir "
    "rmdir creat link unlink symlink readlink chmod fchmod chown fchown lchown umask gettimeofday "
    "getrlimit getrusage sysinfo times ptrace getuid syslog getgid setuid setgid geteuid getegid "
    "setpgid getppid getpgrp setsid setreuid setregid getgroups setgroups setresuid getresuid "
    "setresgid getresgid getpgid setfsuid setfsgid getsid capget capset rt_sigpending "
    "rt_sigtimedwait rt_sigqueueinfo rt_sigsuspend sigaltstack utime mknod uselib personality "
    "ustat statfs fstatfs sysfs getpriority setpriority sched_setparam sched_getparam "
    "sched_setscheduler sched_getscheduler sched_get_priority_max sched_get_priority_min "
    "sched_rr_get_interval mlock munlock mlockall munlockall vhangup modify_ldt pivot_root _sysctl "
    "prctl arch_prctl adjtimex setrlimit chroot sync acct settimeofday mount umount2 swapon "
    "swapoff reboot sethostname setdomainname iopl ioperm create_module init_module delete_module "
    "get_kernel_syms query_module quotactl nfsservctl getpmsg putpmsg afs_syscall tuxcall security "
    "gettid readahead setxattr lsetxattr fsetxattr getxattr lgetxattr fgetxattr listxattr "
    "llistxattr flistxattr removexattr lremovexattr fremovexattr tkill time futex "
    "sched_setaffinity sched_getaffinity set_thread_area io_setup io_destroy io_getevents "
    "io_submit io_cancel get_thread_area lookup_dcookie epoll_create epoll_ctl_old epoll_wait_old "
    "remap_file_pages getdents64 set_tid_address restart_syscall semtimedop fadvise64 timer_create "
    "timer_settime timer_gettime timer_getoverrun timer_delete clock_settime clock_gettime "
    "clock_getres clock_nanosleep exit_group epoll_wait epoll_ctl tgkill utimes vserver mbind "
    "set_mempolicy get_mempolicy mq_open mq_unlink mq_timedsend mq_timedreceive mq_notify "
    "mq_getsetattr kexec_load waitid add_key request_key keyctl ioprio_set ioprio_get inotify_init "
    "inotify_add_watch inotify_rm_watch migrate_pages openat mkdirat mknodat fchownat futimesat "
    "newfstatat unlinkat renameat linkat symlinkat readlinkat fchmodat faccessat pselect6 ppoll "
    "unshare set_robust_list get_robust_list splice tee sync_file_range vmsplice move_pages "
    "utimensat epoll_pwait signalfd timerfd_create eventfd fallocate timerfd_settime "
    "timerfd_gettime accept4 signalfd4 eventfd2 epoll_create1 dup3 pipe2 inotify_init1 preadv "
    "pwritev rt_tgsigqueueinfo perf_event_open recvmmsg fanotify_init fanotify_mark prlimit64 "
    "name_to_handle_at open_by_handle_at clock_adjtime syncfs sendmmsg setns getcpu "
    "process_vm_readv process_vm_writev kcmp finit_module sched_setattr sched_getattr renameat2 "
    "seccomp getrandom memfd_create kexec_file_load bpf execveat userfaultfd membarrier mlock2 "
    "copy_file_range preadv2 pwritev2 pkey_mprotect pkey_alloc pkey_free statx io_pgetevents rseq";
static const char later[] =
    "pidfd_send_signal io_uring_setup io_uring_enter io_uring_register open_tree move_mount fsopen "
    "fsconfig fsmount fspick pidfd_open clone3 close_range openat2 pidfd_getfd faccessat2 "
    "process_madvise epoll_pwait2 mount_setattr quotactl_fd landlock_create_ruleset "
    "landlock_add_rule landlock_restrict_self memfd_secret process_mrelease futex_waitv "
    "set_mempolicy_home_node cachestat fchmodat2 map_shadow_stack futex_wake futex_wait "
    "futex_requeue statmount listmount lsm_get_self_attr lsm_set_self_attr lsm_list_modules mseal";

/* The groups of systemd.exec(5), with those of their calls that x86-64 has. */
static const char *const groups[][2] = {
    {"@aio", "io_setup io_destroy io_getevents io_submit io_cancel io_pgetevents io_uring_setup "
             "io_uring_enter io_uring_register"},
    {"@basic-io",
     "read write close lseek pread64 pwrite64 readv writev dup dup2 dup3 preadv pwritev preadv2 "
     "pwritev2 close_range"},
    {"@chown", "chown fchown lchown fchownat"},
    {"@clock", "adjtimex settimeofday clock_settime clock_adjtime"},
    {"@cpu-emulation", "modify_ldt"},
    {"@debug", "ptrace lookup_dcookie perf_event_open pidfd_getfd"},
    {"@default",
     "@sandbox mmap mprotect munmap brk rt_sigreturn sched_yield pause nanosleep getpid execve "
     "exit gettimeofday getrlimit getuid getgid geteuid getegid getppid getpgrp getgroups "
     "getresuid getresgid getpgid getsid arch_prctl gettid time futex sched_getaffinity "
     "set_thread_area get_thread_area set_tid_address restart_syscall clock_gettime clock_getres "
     "clock_nanosleep exit_group set_robust_list get_robust_list prlimit64 getrandom membarrier "
     "rseq futex_waitv mseal"},
    {"@file-system",
     "open close stat fstat lstat access fcntl truncate ftruncate getdents getcwd chdir fchdir "
     "rename mkdir rmdir creat link unlink symlink readlink chmod fchmod utime mknod statfs "
     "fstatfs setxattr lsetxattr fsetxattr getxattr lgetxattr fgetxattr listxattr llistxattr "
     "flistxattr removexattr lremovexattr fremovexattr getdents64 utimes inotify_init "
     "inotify_add_watch inotify_rm_watch openat mkdirat mknodat futimesat newfstatat unlinkat "
     "renameat linkat symlinkat readlinkat fchmodat faccessat utimensat fallocate inotify_init1 "
     "renameat2 statx openat2 faccessat2 fchmodat2"},
    {"@io-event",
     "poll select epoll_create epoll_ctl_old epoll_wait_old epoll_wait epoll_ctl pselect6 ppoll "
     "epoll_pwait eventfd eventfd2 epoll_create1 epoll_pwait2"},
    {"@ipc",
     "pipe shmget shmat shmctl semget semop semctl shmdt msgget msgsnd msgrcv msgctl semtimedop "
     "mq_open mq_unlink mq_timedsend mq_timedreceive mq_notify mq_getsetattr pipe2 "
     "process_vm_readv process_vm_writev memfd_create process_madvise"},
    {"@keyring", "add_key request_key keyctl"},
    {"@memlock", "mlock munlock mlockall munlockall mlock2"},
    {"@module", "init_module delete_module finit_module"},
    {"@mount",
     "pivot_root chroot mount umount2 open_tree move_mount fsopen fsconfig fsmount fspick "
     "mount_setattr"},
    {"@network-io",
     "socket connect accept sendto recvfrom sendmsg recvmsg shutdown bind listen getsockname "
     "getpeername socketpair setsockopt getsockopt accept4 recvmmsg sendmmsg"},
    {"@obsolete",
     "uselib ustat sysfs _sysctl create_module get_kernel_syms query_module getpmsg putpmsg "
     "afs_syscall tuxcall security vserver"},
    {"@pkey", "pkey_mprotect pkey_alloc pkey_free"},
    {"@privileged",
     "@chown @clock @module @raw-io @reboot @swap setuid setreuid setgroups setresuid setfsuid "
     "capset vhangup pivot_root _sysctl chroot acct sethostname setdomainname quotactl nfsservctl "
     "fanotify_init fanotify_mark open_by_handle_at bpf quotactl_fd"},
    {"@process",
     "clone fork vfork wait4 kill getrusage times capget rt_sigqueueinfo prctl tkill tgkill waitid "
     "unshare rt_tgsigqueueinfo setns execveat pidfd_send_signal pidfd_open clone3"},
    {"@raw-io", "iopl ioperm"},
    {"@reboot", "reboot kexec_load kexec_file_load"},
    {"@resources",
     "setpriority sched_setparam sched_setscheduler setrlimit sched_setaffinity mbind "
     "set_mempolicy ioprio_set migrate_pages move_pages sched_setattr set_mempolicy_home_node"},
    {"@sandbox", "seccomp landlock_create_ruleset landlock_add_rule landlock_restrict_self"},
    {"@setuid", "setuid setgid setreuid setregid setgroups setresuid setresgid"},
    {"@signal",
     "rt_sigaction rt_sigprocmask rt_sigpending rt_sigtimedwait rt_sigsuspend sigaltstack signalfd "
     "signalfd4"},
    {"@swap", "swapon swapoff"},
    {"@sync", "msync fsync fdatasync sync sync_file_range syncfs"},
    {"@system-service",
     "@aio @basic-io @chown @default @file-system @io-event @ipc @keyring @memlock @network-io "
     "@process @resources @setuid @signal @sync @timer ioctl sched_yield mremap madvise sendfile "
     "uname flock umask sysinfo setpgid setsid setfsuid setfsgid capget capset personality "
     "getpriority sched_getparam sched_getscheduler sched_get_priority_max sched_get_priority_min "
     "sched_rr_get_interval readahead remap_file_pages fadvise64 get_mempolicy ioprio_get splice "
     "tee vmsplice name_to_handle_at getcpu kcmp sched_getattr userfaultfd copy_file_range"},
    {"@timer",
     "getitimer alarm setitimer times timer_create timer_settime timer_gettime timer_getoverrun "
     "timer_delete timerfd_create timerfd_settime timerfd_gettime"},
};

static int number_of(const char *name)
{
    const int index = text_index_in(name, later);
    return index >= 0 ? LATER_FIRST + index : text_index_in(name, earlier);
}

// NOLINTNEXTLINE(misc-no-recursion): groups nest three deep
bool call_names_set(const char *name, uint32_t *values, uint32_t value)
{
    struct list members = {0};
    if (*name != '@') {
        const int number = number_of(name);
        if (number >= 0)
            values[number] = value;
        return true;
    }
    if (strcmp(name, "@known") == 0)
        words_add(&members, text_of("%s %s", earlier, later));
    for (size_t i = 0; i < sizeof groups / sizeof *groups; i++) {
        if (strcmp(name, groups[i][0]) == 0)
            words_add(&members, groups[i][1]);
    }
    for (size_t i = 0; i < members.count; i++)
        (void)call_names_set(members.items[i], values, value);
    return members.count > 0;
}
