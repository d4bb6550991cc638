/* Process system calls, grouped by source file. Each returns a result or -errno. */
#ifndef OBJECTS_LINUX_PROCESS_CALLS_H
#define OBJECTS_LINUX_PROCESS_CALLS_H

#include <stddef.h>
#include <stdint.h>

/* credentials.c */
int64_t linux_setresuid(uint32_t real, uint32_t effective, uint32_t saved);
int64_t linux_setreuid(uint32_t real, uint32_t effective);
int64_t linux_setuid(uint32_t user);
int64_t linux_setresgid(uint32_t real, uint32_t effective, uint32_t saved);
int64_t linux_setregid(uint32_t real, uint32_t effective);
int64_t linux_setgid(uint32_t group);
int64_t linux_setfsuid(uint32_t user);
int64_t linux_setfsgid(uint32_t group);
int64_t linux_getuid(void);
int64_t linux_geteuid(void);
int64_t linux_getgid(void);
int64_t linux_getegid(void);
int64_t linux_getresuid(uint64_t real, uint64_t effective, uint64_t saved);
int64_t linux_getresgid(uint64_t real, uint64_t effective, uint64_t saved);

/* capabilities.c */
int64_t linux_capget(uint64_t from, uint64_t user_at);
int64_t linux_capset(uint64_t from, uint64_t wanted);

/* clone.c */
int64_t linux_clone(uint64_t flags, uint64_t stack, uint64_t parent_id, uint64_t child_id,
                    uint64_t tls);
int64_t linux_clone3(uint64_t arguments, uint64_t bytes);
int64_t linux_fork(void);
int64_t linux_vfork(void);

/* usage.c */
int64_t linux_times(uint64_t user_at);
int64_t linux_getrusage(int who, uint64_t user_at);

/* wait.c */
int64_t linux_wait4(int id, uint64_t user_at, unsigned options, uint64_t usage);
int64_t linux_waitid(int kind, int id, uint64_t info, unsigned options, uint64_t usage);

/* prctl.c */
#define SLACK_USUAL_NS 50000
int64_t linux_prctl(int what, uint64_t value, uint64_t second, uint64_t third, uint64_t fourth);
int64_t linux_personality(uint32_t wanted);
int64_t linux_arch_prctl(int what, uint64_t value);
int64_t linux_gettid(void);
int64_t linux_getpid(void);
int64_t linux_getppid(void);
int64_t linux_set_tid_address(uint64_t word);
int64_t linux_exit(int status);
int64_t linux_exit_group(int status);
int64_t linux_sched_yield(void);

/* groups.c */
int64_t linux_getpgid(int id);
int64_t linux_getpgrp(void);
int64_t linux_setpgid(int id, int group);
int64_t linux_getsid(int id);
int64_t linux_setsid(void);

/* scheduling.c */
int64_t linux_setpriority(int which, int id, int wanted);
int64_t linux_getpriority(int which, int id);
int64_t linux_sched_getscheduler(int id);
int64_t linux_sched_setscheduler(int id, int class, uint64_t parameter);
int64_t linux_sched_setparam(int id, uint64_t parameter);
int64_t linux_sched_getparam(int id, uint64_t parameter);
int64_t linux_sched_get_priority_max(int class);
int64_t linux_sched_get_priority_min(int class);
int64_t linux_sched_rr_get_interval(int id, uint64_t user_at);
int64_t linux_sched_getattr(int id, uint64_t user_at, uint32_t bytes, uint32_t flags);
int64_t linux_sched_setattr(int id, uint64_t from, uint32_t flags);

/* priorities.c */
int64_t linux_ioprio_set(int which, int id, int priority);
int64_t linux_ioprio_get(int which, int id);
int64_t linux_membarrier(int command, unsigned flags);
int64_t linux_sched_getaffinity(int id, size_t bytes, uint64_t mask);
int64_t linux_sched_setaffinity(int id, size_t bytes, uint64_t mask);
int64_t linux_getcpu(uint64_t processor, uint64_t numa_node);

/* rlimit.c */
int64_t linux_prlimit64(int id, unsigned resource, uint64_t new, uint64_t old);
int64_t linux_getrlimit(unsigned resource, uint64_t old);
int64_t linux_setrlimit(unsigned resource, uint64_t new);

/* futex.c */
int64_t linux_futex(uint64_t word, int operation, uint32_t value, uint64_t timeout, uint64_t other,
                    uint32_t value3);
int64_t linux_set_robust_list(uint64_t head, uint64_t bytes);
int64_t linux_get_robust_list(int id, uint64_t head, uint64_t bytes);

/* signals/calls.c */
int64_t linux_rt_sigaction(int number, uint64_t new, uint64_t old, size_t set_bytes);
int64_t linux_rt_sigprocmask(int how, uint64_t new, uint64_t old, size_t set_bytes);
int64_t linux_rt_sigpending(uint64_t set, size_t set_bytes);
int64_t linux_rt_sigsuspend(uint64_t mask, size_t set_bytes);
int64_t linux_pause(void);
int64_t linux_rt_sigtimedwait(uint64_t set, uint64_t user_at, uint64_t timeout, size_t set_bytes);

/* handlers.c */
int64_t linux_rt_sigreturn(void);
int64_t linux_sigaltstack(uint64_t new, uint64_t old);

/* kill.c */
int64_t linux_kill(int id, int number);
int64_t linux_tgkill(int group, int id, int number);
int64_t linux_tkill(int id, int number);
int64_t linux_rt_sigqueueinfo(int id, int number, uint64_t user_at);
int64_t linux_rt_tgsigqueueinfo(int group, int id, int number, uint64_t user_at);
int64_t linux_pidfd_send_signal(int number, int signal, uint64_t user_at, uint32_t flags);

/* signalfd.c */
int64_t linux_signalfd4(int number, uint64_t mask, size_t bytes, uint32_t flags);
int64_t linux_signalfd(int number, uint64_t mask, size_t bytes);

/* group_lists.c */
int64_t linux_setgroups(uint32_t count, uint64_t groups);
int64_t linux_getgroups(int room, uint64_t groups);

/* pidfd.c */
#define PIDFD_THREAD 0200 /* a flag of the file; O_EXCL */
int64_t pidfd_number(int process, uint32_t flags);
/* Returns the id that the pidfd `number` refers to, or -errno. */
int64_t pidfd_process(int number);
int64_t linux_pidfd_open(int id, uint32_t flags);
int64_t linux_pidfd_getfd(int number, int wanted, uint32_t flags);

/* process_vm.c */
int64_t linux_process_vm_readv(int id, uint64_t own, uint64_t own_count, uint64_t other,
                               uint64_t other_count, uint64_t flags);
int64_t linux_process_vm_writev(int id, uint64_t own, uint64_t own_count, uint64_t other,
                                uint64_t other_count, uint64_t flags);
int64_t linux_kcmp(int id, int other_id, int what, uint64_t number, uint64_t other_number);

#endif
