#include "objects/linux/process/capabilities.h"

#include <asm-generic/errno.h>
#include <linux/prctl.h>
#include <string.h>

#include "objects/linux/files/tree.h"
#include "objects/linux/files/xattr.h"
#include "objects/linux/memory/program_memory.h"
#include "objects/linux/namespaces/pid_namespace.h"
#include "objects/linux/process/calls.h"

#define LOCK_BITS                                                                     \
    (SECBIT_NOROOT_LOCKED | SECBIT_NO_SETUID_FIXUP_LOCKED | SECBIT_KEEP_CAPS_LOCKED | \
     SECBIT_NO_CAP_AMBIENT_RAISE_LOCKED)

/* --- Of programs' files ------------------------------------------------------------------------- */

struct of_file {
    uint32_t form;
    struct {
        uint32_t permitted, inheritable;
    } words[2];
    uint32_t root; /* in the third form: the user for whose name space they count */
};

bool capabilities_fit_file(const void *value, size_t bytes)
{
    uint32_t form = 0;
    if (bytes >= sizeof form)
        memcpy(&form, value, sizeof form);
    form &= ~(uint32_t)VFS_CAP_FLAGS_EFFECTIVE;
    return (form == VFS_CAP_REVISION_2 && bytes == offsetof(struct of_file, root)) ||
           (form == VFS_CAP_REVISION_3 && bytes == sizeof(struct of_file));
}

static bool take_of_file(const struct inode *program, struct of_file *reported)
{
    const struct attribute *attribute =
        program == NULL ? NULL : attributes_find(program->xattrs, XATTR_NAME_CAPS);
    if (attribute == NULL || !capabilities_fit_file(attribute->value, attribute->bytes))
        return false;
    memcpy(reported, attribute->value, attribute->bytes);
    return reported->root == 0;
}

void capabilities_begin(struct credentials *cred, const struct inode *program, bool no_new_privs)
{
    struct of_file file = {0};
    bool has_own = take_of_file(program, &file),
         at_once = has_own && (file.form & VFS_CAP_FLAGS_EFFECTIVE) != 0;
    const uint32_t *users = cred->uids;
    uint64_t permitted = 0;
    for (unsigned i = 0; has_own && i < 2; i++)
        permitted |= ((uint64_t)file.words[i].permitted << 32 * i & cred->bounding) |
                     ((uint64_t)file.words[i].inheritable << 32 * i & cred->inheritable);
    if ((cred->secure_bits & SECBIT_NOROOT) == 0 &&
        (users[REAL] == 0 || (users[EFFECTIVE] == 0 && !has_own))) {
        permitted = cred->bounding | cred->inheritable;
        at_once = at_once || users[EFFECTIVE] == 0;
    }
    if (no_new_privs)
        permitted &= cred->permitted;
    if (has_own || users[EFFECTIVE] != users[REAL] || cred->gids[EFFECTIVE] != cred->gids[REAL])
        cred->ambient = 0;
    cred->has_gained = users[REAL] != 0 && (at_once || permitted != 0);
    cred->not_dumpable = cred->not_dumpable || cred->has_gained;
    cred->permitted = permitted | cred->ambient;
    cred->effective = at_once ? cred->permitted : cred->ambient;
    cred->secure_bits &= (uint8_t)~SECBIT_KEEP_CAPS;
}

/* --- prctl -------------------------------------------------------------------------------------- */

static int64_t control_ambient(struct credentials *cred, const uint64_t values[4])
{
    bool clears = values[0] == PR_CAP_AMBIENT_CLEAR_ALL;
    if (values[1] > (clears ? 0 : CAPABILITY_LAST) || values[2] != 0 || values[3] != 0)
        return -EINVAL;
    uint64_t bit = 1ull << values[1];
    if (values[0] == PR_CAP_AMBIENT_IS_SET)
        return (cred->ambient & bit) != 0;
    if (clears || values[0] == PR_CAP_AMBIENT_LOWER)
        cred->ambient &= clears ? 0 : ~bit;
    else if (values[0] != PR_CAP_AMBIENT_RAISE)
        return -EINVAL;
    else if ((cred->permitted & cred->inheritable & bit) == 0 ||
             (cred->secure_bits & SECBIT_NO_CAP_AMBIENT_RAISE) != 0)
        return -EPERM;
    else
        cred->ambient |= bit;
    return credentials_changed();
}

static int64_t set_secure_bits(struct credentials *cred, uint64_t bits)
{
    unsigned locks = cred->secure_bits & LOCK_BITS;
    if (bits > UINT8_MAX || ((bits ^ cred->secure_bits) & (locks | locks >> 1)) != 0)
        return -EPERM;
    cred->secure_bits = (uint8_t)bits;
    return credentials_changed();
}

int64_t capabilities_control(int what, const uint64_t values[4])
{
    struct credentials *cred = &task_current()->cred;
    uint64_t value = values[0];
    bool may_set = credentials_capable(cred, CAP_SETPCAP);
    switch (what) {
    case PR_GET_KEEPCAPS:
        return (cred->secure_bits & SECBIT_KEEP_CAPS) != 0;
    case PR_SET_KEEPCAPS:
        if (value > 1 || (cred->secure_bits & SECBIT_KEEP_CAPS_LOCKED) != 0)
            return value > 1 ? -EINVAL : -EPERM;
        return set_secure_bits(cred, (cred->secure_bits & ~(unsigned)SECBIT_KEEP_CAPS) |
                                         value * SECBIT_KEEP_CAPS);
    case PR_GET_SECUREBITS:
        return cred->secure_bits;
    case PR_SET_SECUREBITS:
        return may_set ? set_secure_bits(cred, value) : -EPERM;
    case PR_CAPBSET_READ:
        return value > CAPABILITY_LAST ? -EINVAL : (int64_t)(cred->bounding >> value & 1);
    case PR_CAPBSET_DROP:
        if (!may_set || value > CAPABILITY_LAST)
            return may_set ? -EINVAL : -EPERM;
        cred->bounding &= ~(1ull << value);
        return credentials_changed();
    case PR_CAP_AMBIENT:
        return control_ambient(cred, values);
    default:
        return -ENOSYS;
    }
}

/* --- capget and capset -------------------------------------------------------------------------- */

struct capabilities {
    uint32_t effective, permitted, inheritable;
};

struct capability_header {
    uint32_t version;
    int32_t id; /* of a task; 0: the current one */
};

/* How many words of 32 capabilities the program has room for, or an error. */
static int64_t take_header(uint64_t from, struct capability_header *header)
{
    const uint32_t newest = _LINUX_CAPABILITY_VERSION_3;
    if (!program_take(header, from, sizeof *header))
        return -EFAULT;
    if (header->version == _LINUX_CAPABILITY_VERSION_1)
        return 1;
    if (header->version == _LINUX_CAPABILITY_VERSION_2 ||
        header->version == _LINUX_CAPABILITY_VERSION_3)
        return 2;
    return program_give(from, &newest, sizeof newest) ? -EINVAL : -EFAULT;
}

int64_t linux_capget(uint64_t from, uint64_t user_at)
{
    struct capability_header header;
    struct capabilities words[2];
    int64_t count = take_header(from, &header);
    if (count < 0)
        return user_at == 0 && count == -EINVAL ? 0 : count;
    if (user_at == 0)
        return 0;
    if (header.id < 0)
        return -EINVAL;
    const struct task *task = pid_to_task(header.id);
    const struct process *zombie = task == NULL ? process_of(pid_to_id(header.id)) : NULL;
    if (task == NULL && zombie == NULL)
        return -ESRCH;
    const struct credentials *cred = task != NULL ? &task->cred : &zombie->cred;
    for (int64_t i = 0; i < 2; i++)
        words[i] = (struct capabilities){.effective = (uint32_t)(cred->effective >> (32 * i)),
                                         .permitted = (uint32_t)(cred->permitted >> (32 * i)),
                                         .inheritable = (uint32_t)(cred->inheritable >> (32 * i))};
    return program_give(user_at, words, (size_t)count * sizeof *words) ? 0 : -EFAULT;
}

int64_t linux_capset(uint64_t from, uint64_t wanted)
{
    struct credentials *cred = &task_current()->cred;
    struct capability_header header;
    struct capabilities words[2] = {{0}};
    int64_t count = take_header(from, &header);
    if (count < 0)
        return count;
    if (header.id != 0 && header.id != pid_of(task_current()->id))
        return -EPERM;
    if (!program_take(words, wanted, (size_t)count * sizeof *words))
        return -EFAULT;
    uint64_t effective = words[0].effective | (uint64_t)words[1].effective << 32;
    uint64_t permitted = words[0].permitted | (uint64_t)words[1].permitted << 32;
    uint64_t inheritable = words[0].inheritable | (uint64_t)words[1].inheritable << 32;
    effective &= ALL_CAPABILITIES;
    permitted &= ALL_CAPABILITIES;
    inheritable &= ALL_CAPABILITIES;
    uint64_t can_pass = credentials_capable(cred, CAP_SETPCAP) ? UINT64_MAX : cred->permitted;
    if ((permitted & ~cred->permitted) != 0 || (effective & ~permitted) != 0 ||
        (inheritable & ~(cred->inheritable | (can_pass & cred->bounding))) != 0)
        return -EPERM;
    cred->effective = effective;
    cred->permitted = permitted;
    cred->inheritable = inheritable;
    cred->ambient &= permitted & inheritable;
    return credentials_changed();
}
