#include "objects/linux/files/fdtable.h"

#include <asm-generic/errno.h>
#include <stdlib.h>
#include <string.h>

#include "objects/linux/files/file.h"
#include "objects/linux/process/task.h"

#define ROOM_FIRST 64 /* as on Linux, where select looks no further */

struct numbered {
    struct file *file;
    bool closes;
};

struct file *number_file(const struct process *process, int number)
{
    const struct numbers *numbers = &process->numbers;
    return number >= 0 && number < numbers->room ? numbers->first[number].file : NULL;
}

int number_next(const struct process *process, int number)
{
    const struct numbers *numbers = &process->numbers;
    while (number < numbers->room && numbers->first[number].file == NULL)
        number++;
    return number < numbers->room ? number : -1;
}

bool number_closes(const struct process *process, int number)
{
    return number_file(process, number) != NULL && process->numbers.first[number].closes;
}

void number_set_closes(struct process *process, int number, bool closes)
{
    if (number_file(process, number) != NULL)
        process->numbers.first[number].closes = closes;
}

static bool make_room(struct numbers *numbers, int number)
{
    int32_t room = numbers->room == 0 ? ROOM_FIRST : numbers->room;
    while (room <= number)
        room *= 2;
    if (room == numbers->room)
        return true;
    struct numbered *first = realloc(numbers->first, (size_t)room * sizeof *first);
    if (first == NULL)
        return false;
    memset(first + numbers->room, 0, (size_t)(room - numbers->room) * sizeof *first);
    numbers->first = first;
    numbers->room = room;
    return true;
}

int64_t number_set(struct process *process, int number, struct file *file, bool closes)
{
    struct numbers *numbers = &process->numbers;
    if (number < 0 || number >= FILES_MAX)
        return -EBADF;
    if (!make_room(numbers, number))
        return -ENOMEM;
    numbers->first[number] = (struct numbered){.file = file, .closes = closes};
    if (number == numbers->free)
        numbers->free = number + 1;
    return number;
}

int64_t number_give(struct process *process, struct file *file, int least, bool closes)
{
    const struct numbers *numbers = &process->numbers;
    uint64_t most = process_limit(process, RLIMIT_NOFILE);
    int number = least > numbers->free ? least : numbers->free;
    while (number < numbers->room && numbers->first[number].file != NULL)
        number++;
    if (number >= FILES_MAX || (uint64_t)number >= most)
        return -EMFILE;
    int64_t given = number_set(process, number, file, closes);
    if (given >= 0 && least <= process->numbers.free)
        process->numbers.free = number + 1;
    return given;
}

struct file *number_take(struct process *process, int number)
{
    struct numbers *numbers = &process->numbers;
    struct file *file = number_file(process, number);
    if (file == NULL)
        return NULL;
    numbers->first[number] = (struct numbered){0};
    if (number < numbers->free)
        numbers->free = number;
    return file;
}

bool numbers_copy(struct process *process, const struct process *from)
{
    process->numbers = (struct numbers){0};
    int used = 0;
    for (int i = number_next(from, 0); i >= 0; i = number_next(from, i + 1))
        used = i + 1;
    if (used == 0)
        return true;
    if (!make_room(&process->numbers, used - 1))
        return false;
    memcpy(process->numbers.first, from->numbers.first, (size_t)used * sizeof(struct numbered));
    process->numbers.free = from->numbers.free;
    for (int i = number_next(process, 0); i >= 0; i = number_next(process, i + 1))
        number_file(process, i)->references++;
    return true;
}

void numbers_free(struct process *process)
{
    free(process->numbers.first);
    process->numbers = (struct numbers){0};
}
