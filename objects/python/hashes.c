#include "objects/python/version.h"

#include <stddef.h>
#include <sys/mman.h>
#include <sys/random.h>

#include "objects/python/hashes.h"
#include "objects/python/limits.h"

#pragma GCC diagnostic ignored "-Wdeprecated-declarations" /* the hash of bytes */

/* How CPython looks for a place: Objects/dictobject.c, Objects/setobject.c. */
#define PERTURB_SHIFT 5
#define SET_LINEAR_PROBES 9

#define FREED ((uintptr_t)1)
#define LIST_BYTES (HASHES_BLOCKS_MAX * sizeof(void *))

extern char __data_start[], _end[];

static PyMemAllocatorEx plain;
static uintptr_t *blocks; /* a table of all addresses that objects have had; FREED: has none now */
static size_t block_count;
static PyObject **found;
static size_t found_count;
static const char *obstacle;

/* --- All blocks of objects -------------------------------------------------------------------- */

static void *note(void *block, uintptr_t freed)
{
    size_t at = (uintptr_t)block / 16 * 2654435761u % HASHES_BLOCKS_MAX;
    if (block == NULL || block_count > HASHES_BLOCKS_MAX / 4 * 3)
        return block;
    while (blocks[at] != 0 && (blocks[at] & ~FREED) != (uintptr_t)block)
        at = (at + 1) % HASHES_BLOCKS_MAX;
    block_count += blocks[at] == 0;
    blocks[at] = (uintptr_t)block | freed;
    return block;
}

/* No text and no dict is so small. */
static uintptr_t state_of(size_t bytes)
{
    return bytes < offsetof(PyBytesObject, ob_sval) ? FREED : 0;
}

static void *new_block(void *context, size_t bytes)
{
    return note(plain.malloc(context, bytes), state_of(bytes));
}

static void *new_zeros(void *context, size_t count, size_t bytes)
{
    return note(plain.calloc(context, count, bytes), state_of(count * bytes));
}

static void *resize_block(void *context, void *block, size_t bytes)
{
    void *moved = plain.realloc(context, block, bytes);
    if (moved != NULL)
        (void)note(block, FREED);
    return note(moved, state_of(bytes));
}

static void free_block(void *context, void *block)
{
    plain.free(context, note(block, FREED));
}

bool hashes_watch(void)
{
    blocks = mmap(NULL, 2 * LIST_BYTES, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    if (blocks == MAP_FAILED)
        return false;
    found = (PyObject **)(blocks + HASHES_BLOCKS_MAX);
    PyMem_GetAllocator(PYMEM_DOMAIN_OBJ, &plain);
    PyMem_SetAllocator(PYMEM_DOMAIN_OBJ, &(PyMemAllocatorEx){plain.ctx, new_block, new_zeros,
                                                             resize_block, free_block});
    return true;
}

/* --- What has hashes -------------------------------------------------------------------------- */

static Py_hash_t *hash_place(PyObject *text)
{
    return PyUnicode_Check(text) ? &((PyASCIIObject *)text)->hash
                                 : &((PyBytesObject *)text)->ob_shash;
}

static Py_hash_t hash_of(PyObject *text)
{
    return PyUnicode_Check(text) ? _Py_HashBytes(PyUnicode_DATA(text),
                                                 PyUnicode_GET_LENGTH(text) * PyUnicode_KIND(text))
                                 : _Py_HashBytes(PyBytes_AS_STRING(text), PyBytes_GET_SIZE(text));
}

/* NULL: it has none. Instances share the table of their class. */
static PyDictKeysObject *table_of(PyObject *object)
{
    if (PyDict_Check(object))
        return ((PyDictObject *)object)->ma_keys;
    bool is_class =
        PyType_Check(object) && PyType_HasFeature((PyTypeObject *)object, Py_TPFLAGS_HEAPTYPE);
    return is_class ? ((PyHeapTypeObject *)object)->ht_cached_keys : NULL;
}

/* Is its hash right as soon as those of all texts are? It calls itself as deep as tuples are. */
static void check_key(PyObject *key)
{
    hashfunc how = Py_TYPE(key)->tp_hash;
    if (how == PyTuple_Type.tp_hash) {
        for (Py_ssize_t i = 0; i < PyTuple_GET_SIZE(key); i++)
            check_key(PyTuple_GET_ITEM(key, i));
        return;
    }
    if (PyWeakref_CheckRefExact(key))
        how = Py_TYPE(PyWeakref_GET_OBJECT(key))->tp_hash;
    bool is_plain = how == PyBaseObject_Type.tp_hash || how == PyLong_Type.tp_hash ||
                    how == PyFloat_Type.tp_hash || how == PyCFunction_Type.tp_hash ||
                    key == Py_None;
    if (!is_plain && !PyUnicode_CheckExact(key) && !PyBytes_CheckExact(key))
        obstacle = Py_TYPE(key)->tp_name;
}

/* Ordered dicts and caches of bounded size keep hashes beside their tables. */
static void check_container(PyObject *object)
{
    PyObject *key, *value;
    Py_hash_t hash;
    Py_ssize_t at = 0;
    while (PyAnySet_Check(object) && _PySet_NextEntry(object, &at, &key, &hash))
        check_key(key);
    while (PyDict_Check(object) && PyDict_Next(object, &at, &key, &value)) {
        check_key(key);
        if (PyODict_Check(object))
            obstacle = Py_TYPE(object)->tp_name;
        if (strcmp(Py_TYPE(value)->tp_name, "functools._lru_list_elem") == 0)
            obstacle = Py_TYPE(value)->tp_name;
    }
}

static void look_at(PyObject *object)
{
    bool is_text = PyUnicode_Check(object) || PyBytes_Check(object);
    if (is_text ? *hash_place(object) == -1 : table_of(object) == NULL && !PyAnySet_Check(object))
        return;
    check_container(object);
    if (found_count < HASHES_BLOCKS_MAX)
        found[found_count++] = object;
}

static void look_at_list(PyGC_Head *list)
{
    for (PyGC_Head *at = _PyGCHead_NEXT(list); at != list; at = _PyGCHead_NEXT(at))
        look_at((PyObject *)(at + 1));
}

/* For what the collector does not list: texts, bytes, and dicts that have no containers. */
static void look_at_block(PyGC_Head *block)
{
    PyObject *bare = (PyObject *)block, *behind_head = (PyObject *)(block + 1);
    if (PyUnicode_CheckExact(bare) || PyBytes_CheckExact(bare))
        look_at(bare);
    else if (block->_gc_next == 0 && PyDict_CheckExact(behind_head) && Py_REFCNT(behind_head) > 0)
        look_at(behind_head);
}

/* Names and constants of CPython itself stand among its variables. Their hashes prove them. */
static void look_at_variables(void)
{
    for (char *at = __data_start; at + sizeof(PyUnicodeObject) <= _end; at += sizeof(void *)) {
        PyObject *object = (PyObject *)(void *)at;
        bool may_be = PyUnicode_CheckExact(object) ? PyUnicode_IS_COMPACT(object) != 0
                                                   : PyBytes_CheckExact(object);
        size_t length = (size_t)((PyVarObject *)object)->ob_size;
        size_t room = (size_t)(_end - at) - sizeof(PyUnicodeObject);
        if (may_be && length <= room / 8 && *hash_place(object) == hash_of(object))
            look_at(object);
    }
}

const char *hashes_find(void)
{
    struct _gc_runtime_state *collector = &PyInterpreterState_Main()->gc;
    PyMem_SetAllocator(PYMEM_DOMAIN_OBJ, &plain);
    for (size_t i = 0; i < HASHES_BLOCKS_MAX; i++) {
        if (blocks[i] != 0 && (blocks[i] & FREED) == 0)
            look_at_block((PyGC_Head *)blocks[i]);
    }
    explicit_bzero(blocks, LIST_BYTES); /* pages of zeros are none of a world's image */
    (void)munmap(blocks, LIST_BYTES);
    look_at_variables();
    look_at_list(&collector->permanent_generation.head);
    for (int generation = 0; generation < NUM_GENERATIONS; generation++)
        look_at_list(&collector->generations[generation].head);
    bool are_all = block_count <= HASHES_BLOCKS_MAX / 4 * 3 && found_count < HASHES_BLOCKS_MAX;
    return are_all ? obstacle : "object";
}

/* --- Rehashing -------------------------------------------------------------------------------- */

static void put_index(PyDictKeysObject *table, Py_hash_t hash, Py_ssize_t index)
{
    size_t mask = (size_t)DK_SIZE(table) - 1, perturb = (size_t)hash, at = perturb & mask;
    size_t width = (size_t)1 << (table->dk_log2_index_bytes - table->dk_log2_size);
    while (table->dk_indices[at * width + width - 1] != DKIX_EMPTY) { /* its highest byte */
        perturb >>= PERTURB_SHIFT;
        at = (at * 5 + perturb + 1) & mask;
    }
    for (size_t i = 0; i < width; i++)
        table->dk_indices[at * width + i] = (char)(index >> 8 * i);
}

/* Entries keep their places, which compiled code remembers. */
static void order_dict(PyDictKeysObject *table)
{
    if (table->dk_nentries == 0)
        return;
    memset(table->dk_indices, DKIX_EMPTY, (size_t)1 << table->dk_log2_index_bytes);
    for (Py_ssize_t i = 0; i < table->dk_nentries; i++) {
        bool is_general = !DK_IS_UNICODE(table);
        PyObject *key =
            is_general ? DK_ENTRIES(table)[i].me_key : DK_UNICODE_ENTRIES(table)[i].me_key;
        if (key == NULL)
            continue;
        Py_hash_t hash = is_general ? PyObject_Hash(key) : *hash_place(key);
        if (is_general)
            DK_ENTRIES(table)[i].me_hash = hash;
        put_index(table, hash, i);
    }
}

static setentry *free_entry(const PySetObject *set, Py_hash_t hash)
{
    size_t mask = (size_t)set->mask, perturb = (size_t)hash, at = perturb & mask;
    for (;;) {
        size_t last = at + SET_LINEAR_PROBES <= mask ? at + SET_LINEAR_PROBES : at;
        for (size_t i = at; i <= last; i++) {
            if (set->table[i].key == NULL)
                return &set->table[i];
        }
        perturb >>= PERTURB_SHIFT;
        at = (at * 5 + perturb + 1) & mask;
    }
}

static void order_set(PySetObject *set)
{
    PyObject **keys = PyMem_RawMalloc((size_t)set->used * sizeof(void *)), *key;
    Py_ssize_t at = 0, count = 0;
    Py_hash_t hash;
    if (keys == NULL)
        Py_FatalError("there is no memory to order a set");
    while (_PySet_NextEntry((PyObject *)set, &at, &key, &hash))
        keys[count++] = key;
    memset(set->table, 0, (size_t)(set->mask + 1) * sizeof *set->table);
    for (Py_ssize_t i = 0; i < count; i++) {
        hash = PyObject_Hash(keys[i]);
        *free_entry(set, hash) = (setentry){.key = keys[i], .hash = hash};
    }
    set->fill = count;
    set->hash = -1;
    PyMem_RawFree(keys);
}

void hashes_reseed(void)
{
    if (getrandom(&_Py_HashSecret, sizeof _Py_HashSecret, 0) != sizeof _Py_HashSecret)
        Py_FatalError("there is no seed for hashes");
    for (size_t i = 0; i < found_count; i++) {
        if (PyUnicode_Check(found[i]) || PyBytes_Check(found[i]))
            *hash_place(found[i]) = hash_of(found[i]);
    }
    for (size_t i = 0; i < found_count; i++) {
        if (PyAnySet_Check(found[i]))
            order_set((PySetObject *)found[i]);
        else if (table_of(found[i]) != NULL)
            order_dict(table_of(found[i]));
    }
    version_rehash();
    (void)munmap(found, LIST_BYTES);
}
