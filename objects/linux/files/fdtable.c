#include "objects/linux/files/fdtable.h"

#include <asm-generic/errno.h>
#include <stdlib.h>
#include <string.h>

#include "objects/linux/files/file.h"
#include "objects/linux/process/task.h"

#define ROOM_FIRST 64 /* as on Linux, where select looks no further */

struct fdtable_entry {
    struct file *file;
    bool closes;
};

struct file *number_file(const struct process *process, int number)
{
    const struct fdtable *table = &process->fdtable;
    return number >= 0 && number < table->room ? table->first[number].file : NULL;
}

int number_next(const struct process *process, int number)
{
    const struct fdtable *table = &process->fdtable;
    while (number < table->room && table->first[number].file == NULL)
        number++;
    return number < table->room ? number : -1;
}

bool number_closes(const struct process *process, int number)
{
    return number_file(process, number) != NULL && process->fdtable.first[number].closes;
}

void number_set_closes(struct process *process, int number, bool closes)
{
    if (number_file(process, number) != NULL)
        process->fdtable.first[number].closes = closes;
}

static bool make_room(struct fdtable *table, int number)
{
    int32_t room = table->room == 0 ? ROOM_FIRST : table->room;
    while (room <= number)
        room *= 2;
    if (room == table->room)
        return true;
    struct fdtable_entry *first = realloc(table->first, (size_t)room * sizeof *first);
    if (first == NULL)
        return false;
    memset(first + table->room, 0, (size_t)(room - table->room) * sizeof *first);
    table->first = first;
    table->room = room;
    return true;
}

int64_t number_set(struct process *process, int number, struct file *file, bool closes)
{
    struct fdtable *table = &process->fdtable;
    if (number < 0 || number >= FILES_MAX)
        return -EBADF;
    if (!make_room(table, number))
        return -ENOMEM;
    table->first[number] = (struct fdtable_entry){.file = file, .closes = closes};
    if (number == table->free)
        table->free = number + 1;
    return number;
}

int64_t number_give(struct process *process, struct file *file, int least, bool closes)
{
    const struct fdtable *table = &process->fdtable;
    uint64_t most = process_limit(process, RLIMIT_NOFILE);
    int number = least > table->free ? least : table->free;
    while (number < table->room && table->first[number].file != NULL)
        number++;
    if (number >= FILES_MAX || (uint64_t)number >= most)
        return -EMFILE;
    int64_t given = number_set(process, number, file, closes);
    if (given >= 0 && least <= process->fdtable.free)
        process->fdtable.free = number + 1;
    return given;
}

struct file *number_take(struct process *process, int number)
{
    struct fdtable *table = &process->fdtable;
    struct file *file = number_file(process, number);
    if (file == NULL)
        return NULL;
    table->first[number] = (struct fdtable_entry){0};
    if (number < table->free)
        table->free = number;
    return file;
}

bool fdtable_copy(struct process *process, const struct process *from)
{
    process->fdtable = (struct fdtable){0};
    int used = 0;
    for (int i = number_next(from, 0); i >= 0; i = number_next(from, i + 1))
        used = i + 1;
    if (used == 0)
        return true;
    if (!make_room(&process->fdtable, used - 1))
        return false;
    memcpy(process->fdtable.first, from->fdtable.first,
           (size_t)used * sizeof(struct fdtable_entry));
    process->fdtable.free = from->fdtable.free;
    for (int i = number_next(process, 0); i >= 0; i = number_next(process, i + 1))
        number_file(process, i)->references++;
    return true;
}

void fdtable_free(struct process *process)
{
    free(process->fdtable.first);
    process->fdtable = (struct fdtable){0};
}
