/* Which Compose files are of a project that a world knows. */
#include <string.h>

#include "cluster-sim/command/compose/identity.h"
#include "tests/unit/support/test.h"

#define AT(name, directory) "'name':'" name "','directory':'" directory "','file':'compose.yaml',"
#define NAMED "'is_named':true,"
#define SERVICES(list) "'services':{" list "}"
#define DB "'db':'postgres:16'"
#define SHOP SERVICES(DB ",'web':'shop:1'")
#define BLOG SERVICES(DB ",'web':'blog:1'")
#define KNOWN AT("shop", "/a/shop") SHOP

static json_t *parse(const char *members)
{
    char text[512];
    (void)snprintf(text, sizeof text, "{%s}", members);
    for (char *at = text; (at = strchr(at, '\'')) != NULL;) {
        *at = '"';
    }
    json_t *identity = json_loads(text, 0, NULL);
    assert_non_null(identity);
    return identity;
}

static bool matches(const char *known, const char *file)
{
    json_t *one = parse(known), *other = parse(file);
    const bool result = identity_matches(one, other);
    json_decref(one);
    json_decref(other);
    return result;
}

TEST(test_identity_of_a_moved_checkout_follows_services_and_image_names)
{
    assert_true(matches(KNOWN, AT("new", "/b/new") SHOP));
    assert_true(matches(KNOWN, AT("new", "/b/new") SERVICES(
                                   "'db':'docker.io/library/postgres@sha256:0','web':'shop'")));
    assert_true(matches(KNOWN, AT("new", "/b/new") "'inactive':['web']," SERVICES(DB)));
    assert_true(matches(KNOWN, AT("shop", "/b/shop") SERVICES(DB)));
    assert_false(matches(KNOWN, AT("new", "/b/new") SERVICES(DB)));
    assert_false(matches(KNOWN, AT("blog", "/a/blog") BLOG));
    assert_false(matches(KNOWN, AT("shop", "/b/shop") BLOG));
}

TEST(test_identity_does_not_take_a_port_or_a_path_for_a_tag)
{
    assert_true(
        matches(SERVICES("'a':'host:5000/a:1'"), AT("b", "/b") SERVICES("'a':'host:5000/a'")));
    assert_false(
        matches(SERVICES("'a':'host:5000/a'"), AT("b", "/b") SERVICES("'a':'host:5000/b'")));
    assert_false(matches(SERVICES("'a':'docker-archive:a.tar'"),
                         AT("b", "/b") SERVICES("'a':'docker-archive:b.tar'")));
}

TEST(test_identity_survives_edits_in_place_but_not_an_unrelated_file)
{
    assert_true(matches(KNOWN, AT("shop", "/a/shop") SERVICES("'x':'y'")));
    assert_true(matches(KNOWN, "'name':'shop','directory':'/a/shop','file':'next.yaml'," BLOG));
    assert_false(
        matches(KNOWN, "'name':'shop','directory':'/a/shop','file':'x.yaml'," SERVICES("'x':'y'")));
}

TEST(test_identity_is_decided_by_an_explicit_name)
{
    assert_false(matches(KNOWN, NAMED AT("staging", "/a/shop") SHOP));
    assert_false(matches(NAMED AT("staging", "/a/shop") SHOP, KNOWN));
    assert_true(matches(KNOWN, NAMED AT("shop", "/b/new") BLOG));
}

TEST(test_identity_of_an_earlier_release_is_its_services)
{
    assert_true(matches(SHOP, NAMED KNOWN));
    assert_true(matches(SERVICES(DB), KNOWN));
    assert_false(matches(BLOG, KNOWN));
    assert_false(matches(BLOG, NAMED KNOWN));
}

int main(void)
{
    return tests_run(NULL, NULL);
}
