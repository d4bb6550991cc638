#include "objects/linux/files/fdtable.h"

#include <asm-generic/errno.h>
#include <stdlib.h>
#include <string.h>

#include "objects/linux/files/file.h"
#include "objects/linux/namespaces/context.h"

#define ROOM_FIRST 64 /* as on Linux, where select looks no further */

struct fdtable_entry {
    struct file *file;
    bool closes;
};

static struct fdtable *table_of(struct process *process)
{
    return process->context == NULL ? &process->fdtable : &context_of(process)->files->table;
}

const struct fdtable *fdtable_of(const struct process *process)
{
    return process->context == NULL ? &process->fdtable : &context_of(process)->files->table;
}

struct file *fdtable_file(const struct fdtable *table, int number)
{
    return number >= 0 && number < table->room ? table->first[number].file : NULL;
}

struct file *number_file(const struct process *process, int number)
{
    return fdtable_file(fdtable_of(process), number);
}

int number_next(const struct process *process, int number)
{
    const struct fdtable *table = fdtable_of(process);
    while (number < table->room && table->first[number].file == NULL)
        number++;
    return number < table->room ? number : -1;
}

bool number_closes(const struct process *process, int number)
{
    return number_file(process, number) != NULL && fdtable_of(process)->first[number].closes;
}

void number_set_closes(struct process *process, int number, bool closes)
{
    if (number_file(process, number) != NULL)
        table_of(process)->first[number].closes = closes;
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
    struct fdtable *table = table_of(process);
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
    const struct fdtable *table = fdtable_of(process);
    uint64_t most = process_limit(process, RLIMIT_NOFILE);
    int number = least > table->free ? least : table->free;
    while (number < table->room && table->first[number].file != NULL)
        number++;
    if (number >= FILES_MAX || (uint64_t)number >= most)
        return -EMFILE;
    int64_t given = number_set(process, number, file, closes);
    if (given >= 0 && least <= table->free)
        table_of(process)->free = number + 1;
    return given;
}

struct file *number_take(struct process *process, int number)
{
    struct fdtable *table = table_of(process);
    struct file *file = number_file(process, number);
    if (file == NULL)
        return NULL;
    table->first[number] = (struct fdtable_entry){0};
    if (number < table->free)
        table->free = number;
    return file;
}

bool fdtable_copy(struct fdtable *table, const struct fdtable *from)
{
    *table = (struct fdtable){0};
    int used = from->room;
    while (used > 0 && from->first[used - 1].file == NULL)
        used--;
    for (int i = 0; i < used; i++) { /* many large tables could overflow a count */
        if (from->first[i].file != NULL && from->first[i].file->references > INT32_MAX)
            return false;
    }
    if (used > 0 && !make_room(table, used - 1))
        return false;
    table->free = from->free;
    for (int i = 0; i < used; i++) {
        table->first[i] = from->first[i];
        if (table->first[i].file != NULL)
            table->first[i].file->references++;
    }
    return true;
}

void fdtable_free(struct process *process)
{
    free(process->fdtable.first);
    process->fdtable = (struct fdtable){0};
}
