/* Reading and writing by io_submit. */
#include <fcntl.h>
#include <linux/aio_abi.h>
#include <pthread.h>
#include <stdint.h>
#include <sys/eventfd.h>
#include <sys/syscall.h>
#include <sys/uio.h>

#include "apart.h"

static aio_context_t context;
static struct io_event results[4];
static struct iocb order;
static char text[20];

static long submit(int file, uint16_t what, const void *at, uint64_t bytes, int64_t position)
{
    struct iocb *orders[] = {&order, NULL};
    order.aio_data++;
    order.aio_fildes = (uint32_t)file;
    order.aio_lio_opcode = what;
    order.aio_buf = (uint64_t)at;
    order.aio_nbytes = bytes;
    order.aio_offset = position;
    return syscall(SYS_io_submit, context, 2, orders);
}

static void *fetch(void *least)
{
    long count = syscall(SYS_io_getevents, context, least, 4, results, NULL);
    for (long i = 0; i < count; i++)
        printf("  %llu: %lld, %d\n", results[i].data, results[i].res,
               results[i].obj == (uint64_t)&order);
    return NULL;
}

static void of_a_child(void)
{
    SAY(syscall(SYS_io_destroy, context));
}

int main(void)
{
    const char *folder = enter_memory();
    int file = open("file", O_CREAT | O_RDWR, 0644), counter = eventfd(0, 0), ends[2];
    SAY(syscall(SYS_io_setup, 0, &context));
    SAY(syscall(SYS_io_setup, 1, nowhere));
    SAY(syscall(SYS_io_setup, 10, &context));
    SAY(syscall(SYS_io_setup, 10, &context));
    printf("%x\n", ((const uint32_t *)context)[4]);
    in_child(of_a_child);
    SAY(submit(99, IOCB_CMD_PREAD, text, 1, 0));
    SAY(submit(file, 99, text, 1, 0));
    SAY(submit(file, IOCB_CMD_PREAD, text, 1, -1));
    SAY(submit(open("file", O_RDONLY), IOCB_CMD_PWRITE, text, 1, 0));
    SAY(submit(file, IOCB_CMD_PREADV, nowhere, 1, 0));
    SAY(submit(file, IOCB_CMD_PWRITE, "some bytes", 10, 5));
    SAY(submit(file, IOCB_CMD_PREAD, nowhere, 1, 0));
    SAY(submit(file, IOCB_CMD_PREADV, (struct iovec[]){{text, 2}, {text + 2, 9}}, 2, 10));
    fetch((void *)3);
    printf("%s\n", text);
    SAY(syscall(SYS_io_cancel, context, &order, results));
    SAY(syscall(SYS_io_getevents, context, 2, 1, results, NULL));
    SAY(syscall(SYS_io_getevents, context, 1, 1, results, &(struct timespec){0, 1000}));
    pthread_t waiter;
    pthread_create(&waiter, NULL, fetch, (void *)1);
    order.aio_flags = IOCB_FLAG_RESFD;
    order.aio_resfd = (uint32_t)file;
    SAY(submit(file, IOCB_CMD_FSYNC, NULL, 0, 0));
    order.aio_resfd = (uint32_t)counter;
    if (submit(file, IOCB_CMD_FSYNC, NULL, 0, 0) != 1 || pthread_join(waiter, NULL) != 0)
        return 1;
    eventfd_t count;
    SAY(eventfd_read(counter, &count) + (long)count);
    SAY(pipe(ends) + submit(ends[1], IOCB_CMD_PWRITE, "abc", 3, 0));
    SAY(read(ends[0], text, sizeof text));
    long taken = 0;
    while (submit(file, IOCB_CMD_PREAD, text, 1, 0) == 1)
        taken++;
    printf("full: %s %d\n", strerrorname_np(errno), taken >= 9);
    SAY(syscall(SYS_io_destroy, context));
    SAY(syscall(SYS_io_getevents, context, 0, 1, results, NULL));
    return leave_memory(folder);
}
