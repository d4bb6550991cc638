/* What an old world tells of its objects (legacy/migration_words.h), also where it is no such
 * thing. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "cluster-sim/command/legacy/migration_words.h"

/* Objects from the answer `text` to a question after one with the key 1. */
static enum status take(struct migration_objects *objects, const char *text, uint32_t to)
{
    *objects = (struct migration_objects){.file = tmpfile()};
    assert_non_null(objects->file);
    assert_int_equal(fputs(text, objects->file) >= 0, 1);
    assert_true(migration_add(objects, 1, 0));
    objects->text = text;
    return migration_take(objects, 0, to);
}

static void drop(struct migration_objects *objects)
{
    fclose(objects->file);
    free(objects->list);
    free(objects->table);
}

static void test_renewal_take_numbers_each_key_once(void **state)
{
    (void)state;
    struct migration_objects objects;
    assert_int_equal(take(&objects, "l @2 @3 @2 i7 @1\n", 1), STATUS_OK);
    assert_int_equal(objects.count, 3);
    assert_int_equal(objects.list[0].kind, 'l');
    assert_int_equal(objects.list[1].key, 2);
    assert_int_equal(objects.list[2].parent, 0);
    drop(&objects);
}

static void test_renewal_take_counts_what_is_left_out(void **state)
{
    (void)state;
    struct migration_objects objects;
    assert_int_equal(take(&objects, "? socket\r\n", 1), STATUS_OK);
    assert_int_equal(objects.left_out, 1);
    drop(&objects);
}

static void test_renewal_take_refuses_what_is_cut_short(void **state)
{
    (void)state;
    struct migration_objects objects;
    assert_int_equal(take(&objects, "l @2 @3", 1), STATUS_CORRUPT);
    drop(&objects);
    assert_int_equal(take(&objects, "", 1), STATUS_CORRUPT);
    drop(&objects);
}

static void test_renewal_take_refuses_another_answer(void **state)
{
    (void)state;
    struct migration_objects objects;
    assert_int_equal(take(&objects, "Traceback (most recent call last):\n", 1), STATUS_CORRUPT);
    drop(&objects);
    assert_int_equal(take(&objects, " \n", 1), STATUS_CORRUPT);
    drop(&objects);
}

static void test_renewal_take_keeps_many_keys_apart(void **state)
{
    (void)state;
    enum { KEYS = 20000 };
    static char text[KEYS * 12];
    struct migration_objects objects;
    size_t bytes = (size_t)sprintf(text, "t");
    for (unsigned key = 2; key < KEYS; key++) {
        bytes += (size_t)sprintf(text + bytes, " @%x", key * 32);
    }
    text[bytes] = '\n';
    assert_int_equal(take(&objects, text, 1), STATUS_OK);
    assert_int_equal(objects.count, KEYS - 1);
    for (unsigned key = 2; key < KEYS; key++) {
        char word[12];
        uint32_t number;
        struct migration_word found = {word, (size_t)sprintf(word, "@%x", key * 32)};
        assert_true(migration_find(&objects, found, &number));
        assert_int_equal(number, key - 1);
    }
    drop(&objects);
}

static void test_renewal_words_are_taken_one_by_one(void **state)
{
    (void)state;
    struct migration_objects objects;
    struct migration_word word;
    assert_int_equal(take(&objects, "p @2 n\r\ns x616263\n", 2), STATUS_OK);
    struct migration_line line = migration_line(&objects, 0);
    assert_true(migration_next_word(&line, &word));
    assert_int_equal(word.bytes, 2);
    assert_true(migration_next_word(&line, &word));
    assert_int_equal(word.bytes, 1);
    assert_false(migration_next_word(&line, &word));
    drop(&objects);
}

static void test_renewal_text_is_cut_to_its_room(void **state)
{
    (void)state;
    struct migration_objects objects;
    char text[3];
    assert_int_equal(take(&objects, "p @2 n\ns x616263\n", 2), STATUS_OK);
    assert_true(migration_text(&objects, 1, text, sizeof text));
    assert_string_equal(text, "ab");
    assert_false(migration_text(&objects, 0, text, sizeof text));
    drop(&objects);
}

static void test_renewal_word_key_takes_keys_only(void **state)
{
    (void)state;
    static const char *const others[] = {"", "@", "@g", "@-1", "i5", "@12345678901234567", "x12"};
    uint64_t key = 0;
    assert_true(migration_word_key((struct migration_word){"@fe", 3}, &key));
    assert_int_equal(key, 0xfe);
    for (unsigned at = 0; at < sizeof others / sizeof others[0]; at++) {
        assert_false(
            migration_word_key((struct migration_word){others[at], strlen(others[at])}, &key));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_renewal_take_numbers_each_key_once),
        cmocka_unit_test(test_renewal_take_counts_what_is_left_out),
        cmocka_unit_test(test_renewal_take_refuses_what_is_cut_short),
        cmocka_unit_test(test_renewal_take_refuses_another_answer),
        cmocka_unit_test(test_renewal_take_keeps_many_keys_apart),
        cmocka_unit_test(test_renewal_words_are_taken_one_by_one),
        cmocka_unit_test(test_renewal_text_is_cut_to_its_room),
        cmocka_unit_test(test_renewal_word_key_takes_keys_only),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
