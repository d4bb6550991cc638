#include "objects/linux/files/uses.h"

#include "objects/linux/files/file.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/memory/space.h"

bool uses_write(const struct volume *volume, const struct mount *mount)
{
    for (const struct process *process = processes_next(NULL); process != NULL;
         process = processes_next(process)) {
        for (int i = number_next(process, 0); i >= 0; i = number_next(process, i + 1)) {
            const struct file *file = number_file(process, i);
            if (file_is_writer(file) && file->mount->volume == volume &&
                (mount == NULL || file->mount == mount))
                return true;
        }
    }
    return false;
}

/* Any file of the volume; or, if that is NULL, this one for writing. */
static bool is_mapped(const struct volume *volume, const struct inode *inode)
{
    for (const struct process *process = processes_next(NULL); process != NULL;
         process = processes_next(process)) {
        const struct region *region =
            process->space == NULL ? NULL : space_region(process->space, 0);
        for (; region != NULL; region = region->next) {
            bool writes = region->shared && (region->refused & PROT_WRITE) == 0;
            if (region->inode != NULL && (volume != NULL ? region->inode->volume == volume
                                                         : region->inode == inode && writes))
                return true;
        }
    }
    return false;
}

bool uses_map(const struct volume *volume)
{
    return is_mapped(volume, NULL);
}

bool uses_map_to_write(const struct inode *inode)
{
    return is_mapped(NULL, inode);
}
