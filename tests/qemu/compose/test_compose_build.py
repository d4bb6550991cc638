"""`build`, with the real buildah and a stand-in for docker's command line."""

import json
import os
import shutil
import subprocess
import tomllib

import lab
from compose_project import Project, layers
from container_images import configuration
from container_registry import Registry
from lab import FAILED, OK
from sets import release

DOCKER = """#!/bin/sh
printf '%s\\n' "$@" >>"$XDG_CACHE_HOME/calls"
[ "$1" = save ] && exec /bin/cat "$XDG_CACHE_HOME/web.tar"
{ /bin/cat; echo " $EIDOLON_SECRET_0"; } >"$XDG_CACHE_HOME/given"
"""
BUILDAH = """#!/bin/sh
/bin/cp "${1#--registries-conf=}" "$XDG_CACHE_HOME/given"
exit 1
"""
DOCKERFILE = """FROM base AS wanted
ARG WORD
ENV WORD=$WORD
COPY page /page
HEALTHCHECK CMD true
FROM scratch
"""


@release
class Build(lab.TestCase):
    def setUp(self):
        self.project = Project(self.folder())
        self.top = self.project.directory
        self.app = lab.Cluster(str(self.top / "c"), self.project.environment)
        self.addCleanup(self.remove_cluster, self.app)
        self.environment = self.project.environment | {"EIDOLON_BUILDER": ""}

    def command(self, *words, code=OK, says=()):
        result = lab.eidolon(*words, folder=self.top, environment=self.environment, timeout_s=600)
        self.assertExit(result, code, *says)
        return result

    def use_buildah(self, registry):
        """Its store is in the project's directory, and the registry stands in for Docker Hub."""
        subprocess.run([f"{lab.ROOT}/third-party/setup.sh", "packages-compose"], check=True)
        self.project.write("storage.conf", f'[storage]\ndriver = "vfs"\n'
                           f'graphroot = "{self.top}/graph"\nrunroot = "{self.top}/run"\n')
        self.project.write("registries.conf", 'short-name-mode = "enforcing"\n'
                           'unqualified-search-registries = ["localhost", "docker.io"]\n'
                           '[[registry]]\nprefix = "docker.io"\n'
                           f'location = "{registry.address}"\ninsecure = true\n')
        self.environment |= {"CONTAINERS_STORAGE_CONF": f"{self.top}/storage.conf",
                             "CONTAINERS_REGISTRIES_CONF": f"{self.top}/registries.conf",
                             "BUILDAH_ISOLATION": "chroot", "EIDOLON_BUILDER": "buildah"}

    def shown(self, service):
        return self.app.command("shell", "--service", service, "--", "sh", "-c",
                                "echo $WORD; cat /page").split()

    def test_an_image_is_built_if_it_is_missing_or_on_request(self):
        registry = self.enterContext(Registry())
        config = json.loads(configuration(layers(), Cmd=["serve"]))
        config["history"] = [{"created": "2020-01-01T00:00:00Z"} for _ in layers()]
        registry.put_image("library/base:latest", layers(), json.dumps(config).encode())
        base = f"{registry.address}/library/base"
        self.use_buildah(registry)
        self.project.write("src/Custom", DOCKERFILE)
        self.project.write("src/page", "one")
        web = {"image": None, "build": {"context": "src", "dockerfile": "Custom",
                                        "target": "wanted", "args": ["WORD=file"]}}
        self.project.describe({
            "web": web, "pulled": {"image": base, "build": {"context": "absent", "later": 1}},
            "inline": {"image": f"{registry.address}/absent", "build": {
                "context": "src", "dockerfile_inline": "FROM base\nCOPY page /"}}}, name="shop")
        self.command("compose", "c", "build", "--build-arg", "WORD=option", "web")
        self.command("up", "c", "--nodes=1", "--size=256M", "--memory=256", says=["web: healthy"])
        self.assertEqual((self.shown("web"), self.shown("inline")), (["option", "one"], ["one"]))

        self.project.write("src/page", "two")
        self.assertNotIn("building", self.command("compose", "c", "up", "-d").stderr)
        self.command("compose", "c", "build", "web")
        self.command("compose", "c", "up", "-d")
        self.assertEqual(self.shown("web"), ["file", "two"])

        self.project.describe({"web": web}, name="shop")
        self.assertNotIn("creating", self.command("up", "c", "--build", says=["building"]).stderr)
        self.project.write("src/page", "three")
        self.project.describe({"web": web | {"pull_policy": "build"}}, name="shop")
        self.command("compose", "c", "up", "-d")
        (self.top / "src/page").unlink()
        self.command("compose", "c", "up", "-d", code=FAILED, says=["`buildah build` ended"])
        self.assertEqual(self.shown("web"), ["file", "three"])

    def stand_in(self, name, script):
        self.project.write(f"bin/{name}", script)
        (self.top / "bin" / name).chmod(0o755)

    def test_buildah_searches_only_docker_hub(self):
        self.project.describe({"web": {"image": None, "build": "."}})
        self.project.write("registries.conf", 'unqualified-search-registries = [\n"a", "b"]\n'
                           '[[registry]]\nlocation = "mirror"\n')
        self.stand_in("buildah", BUILDAH)
        self.environment |= {"PATH": f"{self.top}/bin",
                             "CONTAINERS_REGISTRIES_CONF": f"{self.top}/registries.conf"}
        self.command("compose", "c", "build", code=FAILED, says=["`buildah build` ended"])
        given = tomllib.loads((self.top / "given").read_text())
        self.assertEqual((given["unqualified-search-registries"], given["registry"]),
                         (["docker.io"], [{"location": "mirror"}]))

    def test_docker_is_preferred_and_needs_no_file_of_the_cache(self):
        self.project.describe(
            {"web": {"image": None, "build": {"args": {"A": "b c"}, "secrets": ["token"],
                                              "dockerfile_inline": "FROM scratch"}}},
            name="shop", secrets={"token": {"environment": "TOKEN"}})
        (self.top / "bin").mkdir()
        (self.top / "bin/skopeo").symlink_to(shutil.which("skopeo"))
        self.environment |= {"PATH": f"{self.top}/bin", "TOKEN": "hidden"}
        self.command("up", "c", code=FAILED, says=["compose.yaml:", "apt-get install buildah"])
        self.assertFalse(os.path.exists(self.app.directory))
        self.stand_in("docker", DOCKER)
        self.stand_in("buildah", BUILDAH)
        self.project.write("lab/other/node1/boot.conf", "")
        self.project.write(".dockerignore", "*\n!lab\n")
        self.command("compose", "c", "build", code=FAILED, says=["add the line `lab/other`"])
        self.project.write(".dockerignore", "/lab/\n")
        self.command("compose", "c", "build", "--no-cache", "--pull", says=["built shop-web"])
        self.assertRegex(";".join((self.top / "calls").read_text().splitlines()),
                         "^build;--tag=shop-web;--build-arg=A=b c;--no-cache;--pull;"
                         "--platform=linux/amd64;--file=-;--secret=id=token,env=EIDOLON_SECRET_0;"
                         f"{self.top};save;shop-web:latest$")
        self.assertEqual((self.top / "given").read_text(), "FROM scratch hidden\n")
