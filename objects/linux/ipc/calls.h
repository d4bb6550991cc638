/* System V and POSIX IPC: system calls and /proc files. Errors are negative error numbers. */
#ifndef OBJECTS_LINUX_IPC_CALLS_H
#define OBJECTS_LINUX_IPC_CALLS_H

#include <stddef.h>
#include <stdint.h>

struct file;
struct inode;
struct process;
struct text;

/* shm.c */
int64_t linux_shmget(int32_t key, uint64_t bytes, int flags);
int64_t linux_shmat(int number, uint64_t at, int flags);
int64_t linux_shmdt(uint64_t at);
int64_t linux_shmctl(int number, int command, uint64_t user_at);
int64_t proc_fill_segments(struct text *text, const struct inode *inode, uint64_t *next);

/* sem.c */
int64_t linux_semget(int32_t key, int count, int flags);
int64_t linux_semtimedop(int number, uint64_t user_at, size_t count, uint64_t timeout);
int64_t linux_semop(int number, uint64_t operations, size_t count);
int64_t linux_semctl(int number, int which, int command, uint64_t argument);
/* The process has ended: what it did with SEM_UNDO is undone. */
void semaphores_end(const struct process *process);
int64_t proc_fill_semaphores(struct text *text, const struct inode *inode, uint64_t *next);

/* msg.c */
int64_t linux_msgget(int32_t key, int flags);
int64_t linux_msgsnd(int number, uint64_t from, size_t bytes, int flags);
int64_t linux_msgrcv(int number, uint64_t to, size_t room, int64_t type, int flags);
int64_t linux_msgctl(int number, int command, uint64_t user_at);
int64_t proc_fill_queues(struct text *text, const struct inode *inode, uint64_t *next);

/* mqueue.c */
int64_t linux_mq_open(uint64_t name, uint32_t flags, uint32_t mode, uint64_t sizes);
int64_t linux_mq_unlink(uint64_t name);
int64_t linux_mq_timedsend(int number, uint64_t from, size_t bytes, uint32_t priority,
                           uint64_t until);
int64_t linux_mq_timedreceive(int number, uint64_t to, size_t room, uint64_t priority,
                              uint64_t until);
int64_t linux_mq_notify(int number, uint64_t event);
int64_t linux_mq_getsetattr(int number, uint64_t new, uint64_t old);

struct table_use table_use_shm_segments(void);
struct table_use table_use_message_queues(void);
struct table_use table_use_semaphores(void);
struct table_use table_use_message_bytes(void);

#endif
