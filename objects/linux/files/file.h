/* Open file descriptions and their operations, like Linux's struct file. `read` and `write` never
 * block: on -EAGAIN the caller sleeps on `awaited`, unless the file is non-blocking. */
#ifndef OBJECTS_LINUX_FILES_FILE_H
#define OBJECTS_LINUX_FILES_FILE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "objects/linux/events/observers.h"
#include "objects/linux/process/task.h"

struct file;
struct inode;
struct text;

struct file_operations {
    const char *name; /* shown in /proc if there is no inode; NULL: use the type */
    bool seeks;       /* it is seekable */
    bool has_no_end;  /* lseek(2) refuses SEEK_END */
    /* `write` is safe while another core changes the data. If not, its writers are recalled. `read`
     * must never depend on what its buffer holds, nor use it as scratch space. */
    bool tolerates_races;
    int64_t (*open)(struct file *file); /* optional */
    uint32_t mode;                      /* st_mode if there is no inode */
    int64_t (*read)(struct file *file, void *buffer, size_t bytes);
    int64_t (*write)(struct file *file, const void *data, size_t bytes);
    /* Returns POLLIN, POLLOUT, ... NULL: always ready, and epoll refuses the file. */
    unsigned (*poll)(struct file *file);
    uint64_t (*due_ns)(const struct file *file); /* when it becomes ready by itself; NULL: never */
    /* Optional. `argument` is the program's raw value. */
    int64_t (*ioctl)(struct file *file, uint64_t request, uint64_t argument);
    void (*close)(struct file *file);
    void (*flush)(struct file *file, const struct process *process); /* on each close(2) */
    void (*evict)(struct inode *inode);                              /* the inode is being freed */
    void (*show_fdinfo)(const struct file *file, struct text *text);

    /* The rest may be NULL, and may wait. These replace the generic read(2), and (both or neither)
     * readv(2) and writev(2). Addresses are the program's. */
    int64_t (*read_call)(struct file *file, uint64_t to, size_t bytes);
    int64_t (*readv_call)(struct file *file, uint64_t iov, int count);
    int64_t (*writev_call)(struct file *file, uint64_t iov, int count);
    /* If the first returns true, close(2) calls the second after it has freed the descriptor. */
    bool (*must_linger)(const struct file *file);
    void (*linger)(struct file *file);
};

struct file {
    const struct file_operations *kind;
    unsigned references;
    uint32_t flags; /* access mode and status flags, as for F_GETFL */
    uint64_t position;
    struct inode *inode;     /* NULL: an anonymous file */
    void *state;             /* Linux's private_data */
    const void *awaited;     /* wait channel; file_await sets both */
    const void *awaited_too; /* wait channel for writers, if not NULL */
    struct observer *observers;
    uint64_t reported;                          /* epoll: the last event reported to observers */
    struct awaiting awaiting[2];                /* links it to both channels while it is observed */
    uint64_t read_timeout_ns, write_timeout_ns; /* 0: no timeout */
    bool no_sigpipe;
    struct listener *listener; /* for signal-driven I/O; may be NULL */
    struct mount *mount;       /* the mount it was opened through, or NULL */
    uint64_t due_search;       /* epoll: the last search for its due time */
    uint64_t found_due_ns;     /* the cached result of that search */
};

struct user_iovec {
    uint64_t base, bytes;
};

extern const struct file_operations file_regular, file_directory, file_terminal, file_pipe;

/* `state` is also the wait channel. NULL: out of memory. */
struct file *file_new(const struct file_operations *kind, uint32_t flags, void *state);
void file_release(struct file *file);
/* Look up a file descriptor. NULL: not open, or (file_of only) opened with O_PATH. */
struct file *file_of(int number);
struct file *file_or_path_of(int number);
bool file_is_path(const struct file *file);
/* Checks the access mode. Mode 3 allows neither reading nor writing. */
bool file_allows(const struct file *file, bool writes);
/* Whether it counts in its inode's `writers`. */
bool file_is_writer(const struct file *file);
/* Returns the inode, creating one for an anonymous file. NULL: out of memory. */
struct inode *file_inode(struct file *file);
/* As file_inode, with the mount. 0, -ENOMEM, or -EBADF: `file` is NULL. */
int64_t file_location(struct file *file, struct path *location);
/* Returns the lowest free descriptor >= `least`, -EMFILE, -ENFILE, or -ENOMEM (also for a NULL
 * `file`). Consumes the reference, even on failure. */
int64_t file_install_fd(struct file *file, int least, bool cloexec);
/* Call when the process closes a descriptor: drops its record locks and calls `flush`. */
void file_leave(struct file *file, const struct process *process);
void files_close_all(struct process *process);
void files_close_for_exec(struct process *process);
/* In a process's last exiting task: closes the files of an unshared table. May yield. */
void files_close_for_exit(void);

/* Transfer to and from user memory, blocking if the file's flags allow it. */
int64_t file_read(struct file *file, uint64_t to, size_t bytes);
int64_t file_write(struct file *file, uint64_t from, size_t bytes);
/* Writes from the Linux layer's memory, which must not change while the call blocks. */
int64_t file_write_own(struct file *file, const void *data, size_t bytes);
/* Copies at most 1,024 iovecs from user memory. The copy lasts until the system call ends. */
int64_t iovecs_import(uint64_t at, int64_t count, struct user_iovec **iovecs);
/* Stores an ioctl's result in user memory. 0 or -EFAULT. */
int64_t ioctl_put_int(uint64_t argument, int32_t value);
/* Keeps the file open until the call ends, whoever closes it. A call can hold two files. */
void file_hold(struct file *file);
/* Call after transferring `moved` more bytes, `done` in all. May hold the file and yield, every
 * READ_CHUNK_BYTES or sooner for a character device. False: the task must exit. */
bool file_pause(struct file *file, uint64_t done, uint64_t moved);
/* Holds the file and calls task_wait. 0, -ERESTARTSYS, or -EAGAIN under RWF_NOWAIT. */
int64_t file_wait(struct file *file, const void *what, uint64_t deadline_ns);
/* Waits until the file's observers are notified of a change. */
int64_t file_wait_for_change(struct file *file, uint64_t deadline_ns);
/* Drops the references of file_hold, at the end of a system call. */
void files_release_held(struct task *task);
uint64_t file_deadline(uint64_t timeout_ns);
unsigned file_ready(struct file *file);
uint64_t file_due_ns(const struct file *file);

/* How many of the bytes RLIMIT_FSIZE allows at `position`. If none, the task gets SIGXFSZ. */
size_t file_limit_write(uint64_t position, size_t bytes);
/* The content has changed: sets the times, and clears set-ID bits and file capabilities. */
void file_note_write(struct inode *inode);
int64_t file_truncate(struct inode *inode, uint64_t bytes);
/* F_ADD_SEALS and F_GET_SEALS. */
int64_t file_control_seals(const struct file *file, bool adds, uint32_t seals);
/* Open without a permission check and return a descriptor. inode_open needs no mount. */
int64_t path_open(struct path location, uint32_t flags);
int64_t inode_open(struct inode *inode, uint32_t flags);

/* Adds to an eventfd's counter, if it has room. 0, -EBADF, or -EINVAL: not an eventfd. */
int64_t eventfd_add(int number, uint64_t more);

/* Whether it is the ring of an AIO context. `inode` may be NULL. */
bool aio_is_ring(const struct inode *inode);

/* Creates the device files. */
void devices_init(void);
const struct file_operations *device_of(uint32_t number);

#endif
