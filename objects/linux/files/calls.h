/* File system calls, grouped by source file. Each returns a result or -errno. */
#ifndef OBJECTS_LINUX_FILES_CALLS_H
#define OBJECTS_LINUX_FILES_CALLS_H

#include <stddef.h>
#include <stdint.h>

/* splice.c */
int64_t linux_splice(int from, uint64_t from_at, int to, uint64_t to_at, size_t bytes,
                     unsigned flags);
int64_t linux_tee(int from, int to, size_t bytes, unsigned flags);
int64_t linux_vmsplice(int fd, uint64_t iovecs, uint64_t count, unsigned flags);

/* aio.c */
int64_t linux_io_setup(uint32_t results, uint64_t user_at);
int64_t linux_io_destroy(uint64_t context);
int64_t linux_io_submit(uint64_t context, int64_t count, uint64_t orders);
int64_t linux_io_cancel(uint64_t context, uint64_t at);
int64_t linux_io_getevents(uint64_t context, int64_t least, int64_t most, uint64_t to,
                           uint64_t timeout);
int64_t linux_io_pgetevents(uint64_t context, int64_t least, int64_t most, uint64_t to,
                            uint64_t timeout, uint64_t mask_and_bytes);

/* locks.c */
int64_t linux_flock(int fd, int operation);

/* file.c */
int64_t linux_read(int fd, uint64_t to, size_t bytes);
int64_t linux_write(int fd, uint64_t from, size_t bytes);
int64_t linux_readv(int fd, uint64_t iovecs, int count);
int64_t linux_writev(int fd, uint64_t iovecs, int count);
int64_t linux_close(int fd);
int64_t linux_close_range(unsigned first, unsigned last, unsigned flags);
int64_t linux_dup(int fd);
int64_t linux_dup2(int from, int to);
int64_t linux_dup3(int from, int to, uint32_t flags);
int64_t linux_fcntl(int fd, int command, uint64_t argument);
int64_t linux_fsync(int fd);
int64_t linux_syncfs(int fd);
int64_t linux_ioctl(int fd, uint64_t request, uint64_t argument);

/* content.c */
int64_t linux_pread64(int fd, uint64_t to, size_t bytes, uint64_t position);
int64_t linux_pwrite64(int fd, uint64_t from, size_t bytes, uint64_t position);
int64_t linux_preadv(int fd, uint64_t iovecs, int count, uint64_t position);
int64_t linux_pwritev(int fd, uint64_t iovecs, int count, uint64_t position);
int64_t linux_preadv2(int fd, uint64_t iovecs, int count, int64_t position, uint64_t high,
                      int flags);
int64_t linux_pwritev2(int fd, uint64_t iovecs, int count, int64_t position, uint64_t high,
                       int flags);
int64_t linux_fadvise64(int fd, int64_t offset, int64_t bytes, int advice);
int64_t linux_readahead(int fd, int64_t offset, int64_t bytes);
int64_t linux_sync_file_range(int fd, int64_t offset, int64_t bytes, unsigned flags);
int64_t linux_lseek(int fd, int64_t offset, int from);
int64_t linux_truncate(uint64_t path, uint64_t bytes);
int64_t linux_ftruncate(int fd, uint64_t bytes);
int64_t linux_fallocate(int fd, int mode, int64_t offset, int64_t bytes);

/* copy.c */
int64_t linux_sendfile(int to, int from, uint64_t offset, size_t bytes);
int64_t linux_copy_file_range(int from, uint64_t from_at, int to, uint64_t to_at, size_t bytes,
                              unsigned flags);

/* open.c */
int64_t linux_open(uint64_t path, uint32_t flags, uint32_t mode);
int64_t linux_openat(int from, uint64_t path, uint32_t flags, uint32_t mode);
int64_t linux_openat2(int from, uint64_t path, uint64_t user_at, size_t bytes);
int64_t linux_creat(uint64_t path, uint32_t mode);
int64_t linux_memfd_create(uint64_t name, unsigned flags);

/* getdents.c */
int64_t linux_getdents(int fd, uint64_t at, unsigned bytes);
int64_t linux_getdents64(int fd, uint64_t at, unsigned bytes);

/* stat.c */
int64_t linux_stat(uint64_t path, uint64_t to);
int64_t linux_lstat(uint64_t path, uint64_t to);
int64_t linux_fstat(int fd, uint64_t to);
int64_t linux_newfstatat(int from, uint64_t path, uint64_t to, int flags);
int64_t linux_statx(int from, uint64_t path, int flags, unsigned mask, uint64_t to);
int64_t linux_access(uint64_t path, int mode);
int64_t linux_faccessat(int from, uint64_t path, int mode);
int64_t linux_faccessat2(int from, uint64_t path, int mode, int flags);
int64_t linux_fchmod(int fd, uint32_t mode);
int64_t linux_chmod(uint64_t path, uint32_t mode);
int64_t linux_fchmodat2(int from, uint64_t path, uint32_t mode, int flags);
int64_t linux_fchmodat(int from, uint64_t path, uint32_t mode);
int64_t linux_fchownat(int from, uint64_t path, uint32_t user, uint32_t group, int flags);
int64_t linux_fchown(int fd, uint32_t user, uint32_t group);
int64_t linux_chown(uint64_t path, uint32_t user, uint32_t group);
int64_t linux_lchown(uint64_t path, uint32_t user, uint32_t group);
int64_t linux_utimensat(int from, uint64_t path, uint64_t at, int flags);
int64_t linux_futimesat(int from, uint64_t path, uint64_t at);
int64_t linux_utimes(uint64_t path, uint64_t at);
int64_t linux_utime(uint64_t path, uint64_t at);

/* paths.c */
int64_t linux_readlink(uint64_t path, uint64_t to, int bytes);
int64_t linux_readlinkat(int from, uint64_t path, uint64_t to, int bytes);
int64_t linux_getcwd(uint64_t to, size_t bytes);
int64_t linux_chdir(uint64_t path);
int64_t linux_fchdir(int fd);
int64_t linux_chroot(uint64_t path);
int64_t linux_mkdir(uint64_t path, uint32_t mode);
int64_t linux_mkdirat(int from, uint64_t path, uint32_t mode);
int64_t linux_mknod(uint64_t path, uint32_t mode, uint32_t device);
int64_t linux_mknodat(int from, uint64_t path, uint32_t mode, uint32_t device);
int64_t linux_link(uint64_t path, uint64_t new_path);
int64_t linux_linkat(int from, uint64_t path, int to, uint64_t new_path, int flags);
int64_t linux_symlink(uint64_t text, uint64_t path);
int64_t linux_symlinkat(uint64_t text, int from, uint64_t path);
int64_t linux_umask(uint32_t mask);

/* xattr_calls.c */
int64_t linux_setxattr(uint64_t path, uint64_t name, uint64_t value, size_t bytes, int flags);
int64_t linux_lsetxattr(uint64_t path, uint64_t name, uint64_t value, size_t bytes, int flags);
int64_t linux_fsetxattr(int fd, uint64_t name, uint64_t value, size_t bytes, int flags);
int64_t linux_getxattr(uint64_t path, uint64_t name, uint64_t to, size_t bytes);
int64_t linux_lgetxattr(uint64_t path, uint64_t name, uint64_t to, size_t bytes);
int64_t linux_fgetxattr(int fd, uint64_t name, uint64_t to, size_t bytes);
int64_t linux_listxattr(uint64_t path, uint64_t to, size_t bytes);
int64_t linux_llistxattr(uint64_t path, uint64_t to, size_t bytes);
int64_t linux_flistxattr(int fd, uint64_t to, size_t bytes);
int64_t linux_removexattr(uint64_t path, uint64_t name);
int64_t linux_lremovexattr(uint64_t path, uint64_t name);
int64_t linux_fremovexattr(int fd, uint64_t name);

/* names.c */
int64_t linux_unlink(uint64_t path);
int64_t linux_unlinkat(int from, uint64_t path, int flags);
int64_t linux_rmdir(uint64_t path);
int64_t linux_rename(uint64_t path, uint64_t new_path);
int64_t linux_renameat(int from, uint64_t path, int to, uint64_t new_path);
int64_t linux_renameat2(int from, uint64_t path, int to, uint64_t new_path, unsigned flags);

/* pipes.c */
int64_t linux_pipe(uint64_t numbers);
int64_t linux_pipe2(uint64_t numbers, uint32_t flags);

struct table_use table_use_aio_events(void);

#endif
