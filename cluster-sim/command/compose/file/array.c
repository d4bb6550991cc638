#include "cluster-sim/command/compose/file/array.h"

void array_add_unique(json_t *array, json_t *value)
{
    for (size_t index = 0; index < json_array_size(array); index++) {
        if (json_equal(json_array_get(array, index), value)) {
            json_decref(value);
            return;
        }
    }
    json_array_append_new(array, value);
}

void array_sort(json_t *array, int (*compare)(const json_t *, const json_t *))
{
    for (size_t index = 1; index < json_array_size(array); index++) {
        json_t *value = json_array_get(array, index);
        size_t place = index;
        while (place > 0 && compare(json_array_get(array, place - 1), value) > 0) {
            place--;
        }
        json_array_insert(array, place, value);
        json_array_remove(array, index + 1);
    }
}
