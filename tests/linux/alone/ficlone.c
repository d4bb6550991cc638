/* For test_ficlone.py: `ficlone CASE [SEED]` prints `ok`, or the first expectation that failed. */
#include <errno.h>
#include <fcntl.h>
#include <linux/aio_abi.h>
#include <linux/fs.h>
#include <linux/futex.h>
#include <sched.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/sysinfo.h>
#include <sys/wait.h>
#include <unistd.h>

#define PAGE 4096L
#define PAGE_UP(bytes) (((bytes) + PAGE - 1) / PAGE * PAGE)
#define READ_WRITE (PROT_READ | PROT_WRITE)
#define PUNCH (FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE)
#define EXPECT(condition) expect(condition, #condition, __LINE__)
#define FAILS(call, error) EXPECT((call) == -1 && errno == (error))

static void expect(bool holds, const char *condition, int line)
{
    if (holds)
        return;
    printf("line %d: %s (%s)\n", line, condition, strerror(errno));
    exit(1);
}

/* It is full of `x`. */
static int new_file(long bytes)
{
    char page[PAGE];
    const int file = open("/", O_TMPFILE | O_RDWR, 0666);
    memset(page, 'x', PAGE);
    for (; bytes > 0; bytes -= PAGE)
        EXPECT(write(file, page, (size_t)(bytes < PAGE ? bytes : PAGE)) > 0);
    return file;
}

static int new_clone(int source)
{
    const int file = new_file(0);
    EXPECT(ioctl(file, FICLONE, source) == 0);
    return file;
}

static int clone_range(int target, long to, int source, long from, long bytes)
{
    const struct file_clone_range range = {source, (__u64)from, (__u64)bytes, (__u64)to};
    return ioctl(target, FICLONERANGE, &range);
}

static int reopen(int file, int flags)
{
    char path[40];
    (void)snprintf(path, sizeof path, "/proc/self/fd/%d", file);
    return open(path, flags);
}

static char byte_at(int file, long at)
{
    char byte;
    EXPECT(pread(file, &byte, 1, at) == 1);
    return byte;
}

/* Of all files: Shmem in /proc/meminfo. */
static long used_pages(void)
{
    struct sysinfo info;
    EXPECT(sysinfo(&info) == 0);
    return (long)(info.sharedram * info.mem_unit / PAGE);
}

static void test_errors(void)
{
    const int source = new_file(3 * PAGE + 1), target = new_file(5 * PAGE);
    const int memfd = memfd_create("", 0), shm = open("/dev/shm", O_TMPFILE | O_RDWR, 0600);
    FAILS(ioctl(target, FICLONE, -1), EBADF);
    FAILS(ioctl(target, FICLONE, reopen(source, O_WRONLY)), EBADF);
    FAILS(ioctl(target, FICLONE, reopen(source, O_PATH)), EBADF);
    FAILS(ioctl(reopen(target, O_RDONLY), FICLONE, source), EBADF);
    FAILS(ioctl(reopen(target, O_RDWR | O_APPEND), FICLONE, source), EBADF);
    FAILS(ioctl(target, FICLONE, open("/", O_RDONLY)), EISDIR);
    FAILS(ioctl(target, FICLONE, shm), EXDEV);
    FAILS(ioctl(target, FICLONE, STDIN_FILENO), EXDEV);
    FAILS(ioctl(reopen(memfd, O_RDWR), FICLONE, source), EXDEV);
    FAILS(ioctl(memfd, FICLONE, memfd), EOPNOTSUPP);
    FAILS(ioctl(shm, FICLONE, shm), EOPNOTSUPP);
    FAILS(ioctl(target, FICLONERANGE, NULL), EFAULT);
    FAILS(clone_range(target, 1, source, 0, PAGE), EINVAL);
    FAILS(clone_range(target, 0, source, 1, PAGE), EINVAL);
    FAILS(clone_range(target, -PAGE, source, 0, PAGE), EINVAL);
    FAILS(clone_range(target, 0, source, PAGE, -PAGE), EINVAL);
    EXPECT(signal(SIGXFSZ, SIG_IGN) != SIG_ERR);
    EXPECT(setrlimit(RLIMIT_FSIZE, &(struct rlimit){PAGE, PAGE}) == 0);
    FAILS(clone_range(target, PAGE, source, 0, PAGE), EFBIG);
    FAILS(clone_range(target, 0, source, 0, 2 * PAGE), EINVAL);
}

static void test_attributes(void)
{
    const int source = new_file(1), target = new_file(0);
    struct stat status;
    EXPECT(fchmod(target, 06777) == 0 && futimens(target, (struct timespec[2]){{0}}) == 0);
    EXPECT(setuid(1000) == 0 && ioctl(target, FICLONE, source) == 0);
    EXPECT(fstat(target, &status) == 0);
    EXPECT(status.st_mode == (S_IFREG | 0777) && status.st_mtime != 0 && status.st_blocks == 8);
}

static void test_usage(void)
{
    const long before = used_pages();
    const int source = new_file(3000 * PAGE), target = new_clone(source);
    EXPECT(used_pages() >= before + 3000 && used_pages() < before + 3010);
    EXPECT(fallocate(target, 0, 0, 100 * PAGE) == 0 && used_pages() >= before + 3100);
    EXPECT(close(source) == 0 && used_pages() == before + 3000);
    EXPECT(close(target) == 0 && used_pages() == before);
}

static void test_padding(void)
{
    const int source = new_file(10);
    EXPECT(ftruncate(source, PAGE) == 0);
    const int target = new_clone(source);
    const long before = used_pages();
    EXPECT(ftruncate(target, 10) == 0);
    const char *mapped = mmap(NULL, PAGE, READ_WRITE, MAP_SHARED, target, 0);
    EXPECT(mapped[9] == 'x' && mapped[10] == 0 && used_pages() == before);
}

static void test_sparse(void)
{
    const int source = new_file(1);
    EXPECT(pwrite(source, "y", 1, 1L << 60) == 1 && ftruncate(source, 1L << 62) == 0);
    const int target = new_clone(source);
    EXPECT(lseek(target, PAGE, SEEK_DATA) == 1L << 60 && lseek(target, 0, SEEK_END) == 1L << 62);
}

static void test_many(void)
{
    const long before = used_pages(), end = 65536 * PAGE;
    const int file = new_file(PAGE);
    for (long bytes = PAGE; bytes < end; bytes *= 2)
        EXPECT(clone_range(file, bytes, file, 0, bytes) == 0);
    const long shared = used_pages();
    EXPECT(clone_range(file, end, file, 0, PAGE) == 0 && used_pages() == shared + 1);
    EXPECT(pwrite(file, "y", 1, 0) == 1 && byte_at(file, PAGE) == 'x' && byte_at(file, end) == 'x');
    EXPECT(close(file) == 0 && used_pages() == before);
}

static void test_full(void)
{
    const int source = new_file(4 * PAGE), target = new_clone(source), filler = new_file(0);
    const int empty = new_file(0);
    char *mapped = mmap(NULL, PAGE, READ_WRITE, MAP_SHARED, target, 0);
    int status;
    EXPECT(setuid(1000) == 0);
    for (long at = 0; pwrite(filler, "", 1, at) == 1;)
        at += PAGE;
    while (pwrite(new_file(0), "", 1, 0) == 1) {
    }
    FAILS(ioctl(empty, FICLONE, source), ENOSPC);
    FAILS(pwrite(target, "y", 1, 0), ENOSPC);
    FAILS(fallocate(target, PUNCH, 0, 1), ENOSPC);
    FAILS(fallocate(target, 0, 0, 1), ENOSPC);
    EXPECT(mapped[0] == 'x' && ftruncate(target, 3 * PAGE + 1) == 0);
    FAILS(ftruncate(target, 4 * PAGE), ENOSPC);
    if (fork() == 0) {
        EXPECT(write(open("/proc/self/oom_score_adj", O_WRONLY), "1000", 4) == 4);
        mapped[0] = 'y';
        _exit(0);
    }
    EXPECT(wait(&status) > 0 && status == SIGKILL && byte_at(source, 0) == 'x');
    EXPECT(close(source) == 0 && pwrite(target, "y", 1, 0) == 1 && mapped[0] == 'y');
}

static void test_too_large(void)
{
    const long end = 65536 * PAGE;
    const int file = new_file(16 * PAGE);
    for (long bytes = 16 * PAGE; bytes < end; bytes *= 2)
        EXPECT(clone_range(file, bytes, file, 0, bytes) == 0);
    const long before = used_pages();
    FAILS(fallocate(file, 0, 0, end), ENOSPC);
    EXPECT(used_pages() == before);
}

static void test_long_write(void)
{
    static char data[300 * PAGE];
    const int source = new_file(sizeof data), target = new_clone(source);
    const char *one = mmap(NULL, sizeof data, PROT_READ, MAP_SHARED, source, 0);
    const char *other = mmap(NULL, sizeof data - PAGE, PROT_READ, MAP_SHARED, target, PAGE);
    EXPECT(memcmp(one, other, sizeof data - PAGE) == 0);
    EXPECT(pwrite(target, data, sizeof data, 1) == sizeof data);
    EXPECT(memcmp(other, data, sizeof data - PAGE) == 0 && memchr(one, 0, sizeof data) == NULL);
}

static long count_waiters(const char *word)
{
    return syscall(SYS_futex, word, FUTEX_CMP_REQUEUE, 0, 1, word, 0x78787878);
}

static void test_futex(void)
{
    const int source = new_file(PAGE), target = new_clone(source);
    char *one = mmap(NULL, PAGE, READ_WRITE, MAP_SHARED, source, 0);
    char *other = mmap(NULL, PAGE, READ_WRITE, MAP_SHARED, target, 0);
    int status;
    if (fork() == 0)
        _exit(syscall(SYS_futex, one, FUTEX_WAIT, 0x78787878, NULL) != 0 || one[0] != 'y');
    while (count_waiters(one) == 0)
        sched_yield();
    EXPECT(syscall(SYS_futex, other, FUTEX_WAKE, 1) == 0);
    one[0] = 'y';
    EXPECT(syscall(SYS_futex, one, FUTEX_WAKE, 1) == 1);
    EXPECT(wait(&status) > 0 && status == 0 && other[0] == 'x');
}

static void test_private(void)
{
    const int source = new_file(2 * PAGE), target = new_clone(source);
    char *mapped = mmap(NULL, 2 * PAGE, READ_WRITE, MAP_PRIVATE, target, 0);
    mapped[0] = 'p';
    EXPECT(ioctl(target, FICLONE, source) == 0 && mapped[PAGE] == 'x' && byte_at(source, 0) == 'x');
    EXPECT(fallocate(target, PUNCH, PAGE, PAGE) == 0 && pwrite(source, "y", 1, PAGE) == 1);
    EXPECT(pwrite(target, "y", 1, 0) == 1 && mapped[0] == 'p' && mapped[PAGE] == 0);
}

static void test_own_buffer(void)
{
    const int source = new_file(2 * PAGE);
    EXPECT(pwrite(source, "y", 1, 0) == 1);
    const int target = new_clone(source);
    const char *mapped = mmap(NULL, PAGE, PROT_READ, MAP_SHARED, target, 0);
    EXPECT(pwrite(target, mapped, 1, 9) == 1 && mapped[9] == 'y' && byte_at(source, 9) == 'x');
}

/* --- Random operations against a model -------------------------------------------------------- */

#define MODEL_FILES 3
#define MODEL_PAGES 8
#define MODEL_BYTES (MODEL_PAGES * PAGE)
#define MODEL_STEPS 4000

struct model {
    int file;
    long size;
    char *shared, *private;
    char bytes[MODEL_BYTES]; /* zeros from `size` on */
};

static int own_memory, pipe_ends[2];
static aio_context_t aio;

static long below(long end)
{
    return labs(random()) % end;
}

static void grow(struct model *model, long size)
{
    model->size = size > model->size ? size : model->size;
}

static void random_clone(struct model *target, const struct model *source)
{
    const long from = below(source->size / PAGE + 2) * PAGE, to = below(MODEL_PAGES) * PAGE;
    const long asked = below(2) == 0 ? 0 : below(4) * PAGE + (below(10) == 0);
    const long bytes = asked == 0 ? source->size - from : asked;
    if (to + bytes > MODEL_BYTES)
        return;
    const int result = clone_range(target->file, to, source->file, from, asked);
    if (bytes < 0 || from + bytes > source->size || (target == source && labs(to - from) < bytes) ||
        (bytes % PAGE != 0 && (from + bytes < source->size || to + bytes < target->size))) {
        FAILS(result, EINVAL);
        return;
    }
    EXPECT(result == 0);
    memcpy(target->bytes + to, source->bytes + from, (size_t)bytes);
    grow(target, bytes == 0 ? 0 : to + bytes);
}

static void write_by_aio(int file, const char *data, size_t count, long at)
{
    struct iocb request = {.aio_lio_opcode = IOCB_CMD_PWRITE,
                           .aio_fildes = (__u32)file,
                           .aio_buf = (__u64)data,
                           .aio_nbytes = count,
                           .aio_offset = at};
    EXPECT(syscall(SYS_io_submit, aio, 1, &(struct iocb *){&request}) == 1);
    EXPECT(syscall(SYS_io_getevents, aio, 1, 1, &(struct io_event){0}, NULL) == 1);
}

static void random_write(struct model *model, long at, long bytes)
{
    const size_t count = (size_t)bytes;
    const char *data = memset(model->bytes + at, (int)below(256), count);
    switch (below(at + bytes <= model->size ? 7 : 3)) {
    case 0:
        EXPECT(pwrite(model->file, data, count, at) == bytes);
        break;
    case 1:
        EXPECT(write(pipe_ends[1], data, count) == bytes);
        EXPECT(splice(pipe_ends[0], NULL, model->file, &(loff_t){at}, count, 0) == bytes);
        break;
    case 2:
        write_by_aio(model->file, data, count, at);
        break;
    case 3:
        EXPECT(write(pipe_ends[1], data, count) == bytes);
        EXPECT(read(pipe_ends[0], model->shared + at, count) == bytes);
        break;
    case 4: /* as a debugger does */
        EXPECT(pwrite(own_memory, data, count, (long)model->shared + at) == bytes);
        break;
    case 5:
        EXPECT(mprotect(model->shared, MODEL_BYTES, below(2) == 0 ? PROT_READ : PROT_NONE) == 0);
        EXPECT(mprotect(model->shared, MODEL_BYTES, READ_WRITE) == 0);
        __attribute__((fallthrough));
    default:
        memcpy(model->shared + at, data, count);
    }
    grow(model, at + bytes);
}

static void random_fallocate(struct model *model, long at, long bytes)
{
    const int mode = (int[]){0, FALLOC_FL_KEEP_SIZE, FALLOC_FL_ZERO_RANGE, PUNCH}[below(4)];
    EXPECT(fallocate(model->file, mode, at, bytes) == 0);
    if ((mode & ~FALLOC_FL_KEEP_SIZE) != 0)
        memset(model->bytes + at, 0, (size_t)bytes);
    if ((mode & FALLOC_FL_KEEP_SIZE) == 0)
        grow(model, at + bytes);
    if (mode == PUNCH) /* what a private mapping shows of a new hole is unspecified */
        EXPECT(madvise(model->private, MODEL_BYTES, MADV_DONTNEED) == 0);
}

/* Mappings are read only now and then, because that fills holes and clears stale tails. */
static void compare(const struct model *model)
{
    static char found[MODEL_BYTES + 1];
    EXPECT(pread(model->file, found, sizeof found, 0) == model->size);
    EXPECT(memcmp(found, model->bytes, (size_t)model->size) == 0);
    if (below(8) == 0)
        EXPECT(memcmp(model->shared, model->bytes, (size_t)PAGE_UP(model->size)) == 0);
    if (below(8) == 0)
        EXPECT(memcmp(model->private, model->bytes, (size_t)PAGE_UP(model->size)) == 0);
}

static void test_model(void)
{
    static struct model models[MODEL_FILES];
    own_memory = open("/proc/self/mem", O_RDWR);
    EXPECT(pipe(pipe_ends) == 0 && syscall(SYS_io_setup, 1, &aio) == 0);
    const long before = used_pages();
    for (struct model *model = models; model < models + MODEL_FILES; model++) {
        model->file = new_file(0);
        model->shared = mmap(NULL, MODEL_BYTES, READ_WRITE, MAP_SHARED, model->file, 0);
        model->private = mmap(NULL, MODEL_BYTES, PROT_READ, MAP_PRIVATE, model->file, 0);
    }
    for (int step = 0; step < MODEL_STEPS; step++) {
        struct model *model = &models[below(MODEL_FILES)];
        const long at = below(MODEL_BYTES - 2 * PAGE), bytes = 1 + below(2 * PAGE);
        const long choice = below(10);
        if (choice < 6) {
            random_clone(model, &models[below(MODEL_FILES)]);
        } else if (choice < 8) {
            random_write(model, at, bytes);
        } else if (choice < 9) {
            random_fallocate(model, at, bytes);
        } else {
            model->size = below(4) == 0 ? at / PAGE * PAGE : at;
            EXPECT(ftruncate(model->file, model->size) == 0);
            memset(model->bytes + model->size, 0, (size_t)(MODEL_BYTES - model->size));
        }
        for (int i = 0; i < MODEL_FILES; i++)
            compare(&models[i]);
    }
    for (const struct model *model = models; model < models + MODEL_FILES; model++) {
        EXPECT(munmap(model->shared, MODEL_BYTES) == 0 && munmap(model->private, MODEL_BYTES) == 0);
        EXPECT(close(model->file) == 0);
    }
    EXPECT(used_pages() == before);
}

int main(int count, char **arguments)
{
    static const struct {
        const char *name;
        void (*run)(void);
    } cases[] = {{"errors", test_errors},       {"attributes", test_attributes},
                 {"usage", test_usage},         {"padding", test_padding},
                 {"sparse", test_sparse},       {"many", test_many},
                 {"full", test_full},           {"futex", test_futex},
                 {"private", test_private},     {"own_buffer", test_own_buffer},
                 {"too_large", test_too_large}, {"long_write", test_long_write},
                 {"model", test_model}};
    srandom(count > 2 ? (unsigned)strtoul(arguments[2], NULL, 10) : 0);
    for (size_t i = 0; count > 1 && i < sizeof cases / sizeof *cases; i++) {
        if (strcmp(arguments[1], cases[i].name) == 0) {
            cases[i].run();
            puts("ok");
        }
    }
    return 0;
}
