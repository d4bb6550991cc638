/* Reading and writing whose results are fetched later: io_setup and its like.
 *
 * Files are memory, so all is done when io_submit returns, as on Linux with a tmpfs. A context is a
 * ring of results in Linux's form, mapped at the address that names it: libraries look into it.
 * The ring is a file without a name, and ends with its mapping. */
#include <asm-generic/errno.h>
#include <linux/aio_abi.h>
#include <linux/fcntl.h>
#include <linux/stat.h>

#include "objects/core/abi_calls.h"
#include "objects/core/gates.h"
#include "objects/linux/events/poll.h"
#include "objects/linux/files/calls.h"
#include "objects/linux/files/file.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/lib/sysctl.h"
#include "objects/linux/lib/table_use.h"
#include "objects/linux/memory/program_memory.h"
#include "objects/linux/memory/space.h"
#include "objects/linux/process/census.h"
#include "objects/linux/process/shortage.h"

#define AIO_RING_MAGIC 0xa10a10a1
#define ONE_TIME_FLAGS (RWF_HIPRI | RWF_DSYNC | RWF_SYNC | RWF_NOWAIT | RWF_APPEND)

/* The program may write here: none of it is trusted. Results follow, each of the same size. */
struct ring_head {
    uint32_t id, places, first, end;
    uint32_t magic, features, needed_features, head_bytes;
};

_Static_assert(sizeof(struct ring_head) == sizeof(struct io_event), "it takes one place");

static uint32_t results_wanted; /* by all contexts; each has its part in inode->item */

static void ring_end(struct inode *ring)
{
    results_wanted -= (uint32_t)ring->item;
    shortage_released(SHORTAGE_AIO, results_wanted, sysctl_get(SYSCTL_AIO_MAX_NR));
}

KEPT(182)
static const struct file_operations ring_kind = {.mode = S_IFREG, .evict = ring_end};

/* --- Rings ------------------------------------------------------------------------------------ */

bool aio_is_ring(const struct inode *inode)
{
    return inode != NULL && inode->device == &ring_kind;
}

/* NULL: there is none. */
static struct inode *ring_of(uint64_t context)
{
    const struct region *region = space_region(process_current()->space, context);
    bool is_one = region != NULL && region->first == context && region->offset == 0 &&
                  aio_is_ring(region->inode);
    return is_one ? region->inode : NULL;
}

static uint32_t lookups_of(const struct inode *ring)
{
    return (uint32_t)(ring->size / sizeof(struct io_event) - 1);
}

/* Only the indexes. Each takes a single access: a thread may fetch results on another core. */
static struct ring_head head_of(const struct inode *ring)
{
    const volatile struct ring_head *head = (void *)pages_find(&ring->pages, 0);
    if (head == NULL)
        return (struct ring_head){0};
    return (struct ring_head){.first = head->first % lookups_of(ring),
                              .end = head->end % lookups_of(ring)};
}

static void set_index(struct inode *ring, size_t offset, uint32_t index)
{
    const uint64_t frame = inode_page(ring, 0, true);
    if (frame != 0)
        __atomic_store_n((uint32_t *)(frame + offset), index, __ATOMIC_RELEASE);
}

static uint32_t results_of(const struct inode *ring)
{
    const struct ring_head head = head_of(ring);
    return (head.end + lookups_of(ring) - head.first) % lookups_of(ring);
}

/* With all its pages. NULL: there is no memory. */
static struct inode *ring_new(uint32_t results)
{
    struct inode *ring = inode_new(S_IFREG);
    if (ring == NULL || !inode_set_target(ring, "[aio]", sizeof "[aio]" - 1)) {
        inode_release(ring);
        return NULL;
    }
    ring->size = PAGE_UP((results + 2) * sizeof(struct io_event));
    for (uint64_t i = 0; i < ring->size / PAGE_BYTES; i++) {
        if (inode_page(ring, i, true) == 0) {
            inode_release(ring);
            return NULL;
        }
    }
    const struct ring_head head = {.places = lookups_of(ring),
                                   .magic = AIO_RING_MAGIC,
                                   .features = 1,
                                   .head_bytes = sizeof head};
    (void)inode_write(ring, 0, &head, sizeof head);
    ring->device = &ring_kind;
    ring->item = (int)results;
    results_wanted += results;
    return ring;
}

static uint64_t weigh_rings(const struct process *process)
{
    uint64_t results = 0;
    const struct region *region = process->space == NULL ? NULL : space_region(process->space, 0);
    for (; region != NULL; region = region->next) {
        if (region->offset == 0 && aio_is_ring(region->inode))
            results += (uint32_t)region->inode->item;
    }
    return results;
}

static uint64_t count_results(uint32_t user)
{
    return census_sum(user, weigh_rings);
}

int64_t linux_io_setup(uint32_t results, uint64_t user_at)
{
    uint64_t context;
    if (!program_take(&context, user_at, sizeof context))
        return -EFAULT;
    if (context != 0 || results == 0 || results > INT32_MAX)
        return -EINVAL;
    if (results > AIO_RESULTS_MAX || !shortage_admits(SHORTAGE_AIO, results_wanted, results,
                                                      sysctl_get(SYSCTL_AIO_MAX_NR), count_results))
        return -EAGAIN;
    const struct region what = {.inode = ring_new(results),
                                .shared = true,
                                .prot = PROT_READ | PROT_WRITE,
                                .at_fork = FORK_LEAVES_OUT};
    if (what.inode == NULL)
        return -ENOMEM;
    int64_t at = space_map(process_current()->space, 0, what.inode->size, false, &what);
    if (at < 0) {
        inode_release(what.inode);
        return at;
    }
    if (program_give(user_at, &at, sizeof at))
        return 0;
    (void)linux_io_destroy((uint64_t)at);
    return -EFAULT;
}

int64_t linux_io_destroy(uint64_t context)
{
    const struct inode *ring = ring_of(context);
    if (ring == NULL)
        return -EINVAL;
    task_event(ring);
    return space_unmap(process_current()->space, context, ring->size);
}

/* --- Orders ----------------------------------------------------------------------------------- */

static bool is_writing(const struct iocb *order)
{
    return order->aio_lio_opcode == IOCB_CMD_PWRITE || order->aio_lio_opcode == IOCB_CMD_PWRITEV;
}

static bool has_pieces(const struct iocb *order)
{
    return order->aio_lio_opcode == IOCB_CMD_PREADV || order->aio_lio_opcode == IOCB_CMD_PWRITEV;
}

static bool is_flush(const struct iocb *order)
{
    return order->aio_lio_opcode == IOCB_CMD_FSYNC || order->aio_lio_opcode == IOCB_CMD_FDSYNC;
}

/* What Linux refuses at once; other errors are results. */
static int64_t check_order(const struct iocb *order, const struct file *file)
{
    struct user_iovec *iovecs;
    if (is_flush(order))
        return order->aio_buf != 0 || order->aio_offset != 0 || order->aio_nbytes != 0 ||
                       order->aio_rw_flags != 0 || !file->kind->seeks
                   ? -EINVAL
                   : 0;
    if (order->aio_lio_opcode != IOCB_CMD_PREAD && !is_writing(order) && !has_pieces(order))
        return -EINVAL;
    if ((order->aio_rw_flags & ~ONE_TIME_FLAGS) != 0)
        return -EOPNOTSUPP;
    if (!file_allows(file, is_writing(order)))
        return -EBADF;
    if (file->kind == &file_directory || order->aio_offset < 0)
        return -EINVAL;
    if (has_pieces(order))
        return iovecs_import(order->aio_buf, (int64_t)order->aio_nbytes, &iovecs);
    return program_could_have(order->aio_buf, order->aio_nbytes) ? 0 : -EFAULT;
}

/* Of what has no positions it may wait. */
static int64_t carry_out(const struct iocb *order, const struct file *file)
{
    int number = (int)order->aio_fildes, flags = (int)order->aio_rw_flags;
    uint64_t at = order->aio_buf, bytes = order->aio_nbytes;
    int64_t position = file->kind->seeks ? order->aio_offset : -1;
    if (is_flush(order))
        return linux_fsync(number);
    if (has_pieces(order))
        return (is_writing(order) ? linux_pwritev2 : linux_preadv2)(number, at, (int)bytes,
                                                                    position, 0, flags);
    if (position < 0)
        return (is_writing(order) ? linux_write : linux_read)(number, at, bytes);
    if (is_writing(order) && (flags & RWF_APPEND) != 0)
        position = (int64_t)file->inode->size;
    return (is_writing(order) ? linux_pwrite64 : linux_pread64)(number, at, bytes,
                                                                (uint64_t)position);
}

static void put_result(struct inode *ring, const struct io_event *result)
{
    uint32_t end = head_of(ring).end, next = (end + 1) % lookups_of(ring);
    (void)inode_write(ring, (end + 1) * sizeof *result, result, sizeof *result);
    set_index(ring, offsetof(struct ring_head, end), next);
    task_event(ring);
}

/* Only the first order of a call may wait: a call that is taken back has done nothing then. */
static int64_t submit(uint64_t context, uint64_t at, bool is_first)
{
    struct iocb order;
    if (!program_take(&order, at, sizeof order))
        return -EFAULT;
    if (order.aio_reserved2 != 0 || (int64_t)order.aio_nbytes < 0)
        return -EINVAL;
    struct inode *ring = ring_of(context);
    if (ring == NULL || results_of(ring) + 1 == lookups_of(ring))
        return -EAGAIN;
    const struct file *file = file_of((int)order.aio_fildes);
    bool counts = (order.aio_flags & IOCB_FLAG_RESFD) != 0;
    int64_t error = file == NULL ? -EBADF : counts ? eventfd_add((int)order.aio_resfd, 0) : 0;
    if (error == 0 &&
        !program_give(at + offsetof(struct iocb, aio_key), &(uint32_t){0}, sizeof order.aio_key))
        error = -EFAULT;
    if (error == 0)
        error = check_order(&order, file);
    if (error != 0 || (!file->kind->seeks && !is_first))
        return error != 0 ? error : -EAGAIN;
    int64_t done = carry_out(&order, file);
    if (done < 0 && task_current()->record.is_unwinding)
        return done;
    const struct io_event result = {
        .data = order.aio_data, .obj = at, .res = done == -ERESTARTSYS ? -EINTR : done};
    ring = ring_of(context);
    if (ring != NULL)
        put_result(ring, &result);
    if (counts)
        (void)eventfd_add((int)order.aio_resfd, 1);
    return 0;
}

int64_t linux_io_submit(uint64_t context, int64_t count, uint64_t orders)
{
    if (count < 0 || ring_of(context) == NULL)
        return -EINVAL;
    for (int64_t i = 0; i < count; i++) {
        uint64_t at;
        int64_t error = program_take(&at, orders + (uint64_t)i * sizeof at, sizeof at)
                            ? submit(context, at, i == 0)
                            : -EFAULT;
        task_drop_scratch(task_current());
        if (error != 0)
            return i > 0 ? i : error;
        if (i + 1 < count && thread_yield_is_due())
            thread_yield();
        if (task_current()->ends || process_current()->ending)
            return i + 1;
    }
    return count;
}

/* None is under way any more. */
int64_t linux_io_cancel(uint64_t context, uint64_t at)
{
    uint32_t key;
    (void)context;
    return program_take(&key, at + offsetof(struct iocb, aio_key), sizeof key) ? -EINVAL : -EFAULT;
}

/* --- Results ---------------------------------------------------------------------------------- */

static int64_t give_results(struct inode *ring, int64_t most, uint64_t to)
{
    int64_t given = 0;
    for (struct io_event result; given < most && results_of(ring) > 0; given++) {
        uint32_t first = head_of(ring).first, next = (first + 1) % lookups_of(ring);
        (void)inode_read(ring, (first + 1) * sizeof result, &result, sizeof result);
        if (!program_give(to + (uint64_t)given * sizeof result, &result, sizeof result))
            return given > 0 ? given : -EFAULT;
        set_index(ring, offsetof(struct ring_head, first), next);
    }
    return given;
}

int64_t linux_io_getevents(uint64_t context, int64_t least, int64_t most, uint64_t to,
                           uint64_t timeout)
{
    uint64_t deadline_ns;
    int64_t error = poll_deadline(timeout, &deadline_ns);
    if (error != 0 || least < 0 || least > most)
        return error != 0 ? error : -EINVAL;
    struct inode *ring;
    while ((ring = ring_of(context)) != NULL && error == 0 && results_of(ring) < least &&
           results_of(ring) + 1 < lookups_of(ring) && abi_clock() < deadline_ns)
        error = task_wait(ring, deadline_ns);
    if (ring == NULL || (error != 0 && task_current()->record.is_unwinding))
        return ring == NULL ? -EINVAL : error;
    int64_t given = give_results(ring, most, to);
    return given != 0 ? given : error;
}

int64_t linux_io_pgetevents(uint64_t context, int64_t least, int64_t most, uint64_t to,
                            uint64_t timeout, uint64_t mask_and_bytes)
{
    uint64_t mask[2] = {0};
    if (mask_and_bytes != 0 && !program_take(mask, mask_and_bytes, sizeof mask))
        return -EFAULT;
    int64_t error = poll_block(mask[0], mask[1]);
    return error != 0 ? error : linux_io_getevents(context, least, most, to, timeout);
}

struct table_use table_use_aio_events(void)
{
    return (struct table_use){results_wanted, sysctl_get(SYSCTL_AIO_MAX_NR)};
}
