# What `make install`, `make deb` and `make dist` do. The command finds its files from its own place
# (cluster-sim/command/base/own_files.h), so no path is compiled in and an installed tree can be moved.
#
#   bin/eidolon                    the command
#   lib/eidolon/kernel.elf         the kernel, with the world in it
#   lib/eidolon/qemu-system-x86_64 QEMU with our patch
#   lib/eidolon/python3.*.tar      the Pythons of worlds with a system
#   lib/eidolon/small.tar          the system of `create --system small`
#   lib/eidolon/desktop.deb        what `create --system desktop` adds to a Debian
#   lib/eidolon/container          the runtime that `up` sends into a world
#   lib/eidolon/relay              what `object grant` and `object link` send into a world
#   lib/eidolon/demo/              `eidolon demo`
#   lib/systemd/system/            the unit of `backup --follow`
#   include/eidolon.h, lib/libeidolon.a, lib/pkgconfig/eidolon.pc     the C library for objects
#   lib/python3*/*-packages/eidolon/   the Python package, for tests and type checks
#   share/man, share/bash-completion, share/zsh     the first is made of `eidolon help`
#   share/doc/eidolon/             manual, examples, licences, and how our QEMU is built

# An empty PREFIX is /usr/local, too.
PREFIX ?=
ZSH_FUNCTIONS ?= share/zsh/site-functions
prefix = $(DESTDIR)$(or $(PREFIX),/usr/local)
# Where the system's Python looks below PREFIX; if nowhere, it needs PYTHONPATH.
PYTHON_PACKAGES ?= $(shell /usr/bin/python3 -c 'import site, sys; top = sys.argv[1].rstrip("/") + "/"; \
	print(next((one[len(top):] for one in (*site.getsitepackages(), site.getusersitepackages()) \
	if one.startswith(top + "lib")), "lib/python3/dist-packages"))' "$(or $(PREFIX),/usr/local)")

release := $(subst $(space),.,$(strip $(shell sed -n 's/^#define RELEASE_M[AI][JN]OR //p; s/^#define RELEASE_PATCH //p' include/release.h)))
manual_page := $(build)/packaging/eidolon.1
completions := $(addprefix $(build)/packaging/completion.,bash zsh)
demo_files := cluster-sim/demo cluster-sim/demo_cluster.py

# The texts that third-party/LICENCES.md names for what is compiled in.
licence_texts = $(addprefix $(sources_dir)/,$(shell sed '/^## Used/q' third-party/LICENCES.md | awk -F'|' '/^\| [a-zA-Z0-9]+ \| [0-9]/ { print $$5 }' | tr -d '`,'))

$(manual_page): $(build)/eidolon packaging/from_help
	$(call say,MAKE,'$@')
	@mkdir -p $(@D)
	$(quiet)set -o pipefail; $< help --all | packaging/from_help $(release) >$@

# Also for a shell that uses the command of the build directory.
all: $(completions)
$(completions): $(build)/%: %
	$(quiet)install -D -m 644 $< $@

$(build)/packaging/copyright: LICENSE third-party/LICENCES.md $(sources_dir)/unpacked.mk $(qemu)
	@mkdir -p $(@D)
	$(quiet)for text in LICENSE third-party/LICENCES.md $(licence_texts) $(build)/qemu-licences/*; do \
		printf '\n==== %s\n\n' "$$text" && cat "$$text" || exit 1; \
	done >$@

.PHONY: install uninstall deb dist

install: $(qemu) $(build)/eidolon $(build)/kernel.elf $(manual_page) $(build)/packaging/copyright
install: $(completions)
	$(call say,INSTALL,'$(prefix)')
	$(quiet)install -d "$(prefix)"/{bin,lib/eidolon/demo,share/man/man1,share/doc/eidolon}
	$(quiet)install -d "$(prefix)"/{share/bash-completion/completions,$(ZSH_FUNCTIONS)}
	$(quiet)install -s $(build)/eidolon "$(prefix)/bin/eidolon"
	$(quiet)install $(qemu) "$(prefix)/lib/eidolon"
	$(quiet)install -m 644 $(build)/kernel.elf "$(prefix)/lib/eidolon/kernel.elf"
	$(quiet)install -m 644 $(python_archives) $(build)/{desktop.deb,container,relay} "$(prefix)/lib/eidolon"
	$(quiet)[ ! -f $(build)/small.tar ] || install -m 644 $(build)/small.tar "$(prefix)/lib/eidolon/small.tar"
	$(quiet)for file in $(libeidolon_files); do \
		install -D -m 644 $(build)/libeidolon/$$file "$(prefix)/$$file" || exit 1; \
	done
	$(quiet)install -m 644 $(demo_files) "$(prefix)/lib/eidolon/demo"
	$(quiet)install -D -m 644 packaging/eidolon-follow@.service -t "$(prefix)/lib/systemd/system"
	$(quiet)install -m 644 $(manual_page) "$(prefix)/share/man/man1/eidolon.1"
	$(quiet)install -m 644 $(build)/packaging/completion.bash "$(prefix)/share/bash-completion/completions/eidolon"
	$(quiet)install -m 644 $(build)/packaging/completion.zsh "$(prefix)/$(ZSH_FUNCTIONS)/_eidolon"
	$(quiet)install -m 644 $(build)/packaging/copyright "$(prefix)/share/doc/eidolon"
	$(quiet)packaging/python "$(prefix)/$(PYTHON_PACKAGES)" $(release)
	$(quiet)packaging/manual "$(prefix)/share/doc/eidolon" "$(DESTDIR)"

# By name, never a whole tree: with PREFIX=/var, lib/eidolon also holds the disks of nodes.
uninstall:
	rm -f "$(prefix)"/lib/eidolon/{$(notdir $(qemu)),kernel.elf,python3.1{1,3}.tar,small.tar,desktop.deb,container,relay}
	rm -f $(foreach file,$(notdir $(demo_files)),"$(prefix)/lib/eidolon/demo/$(file)")
	rm -f "$(prefix)"/lib/eidolon/demo/__pycache__/demo_cluster.*.pyc
	rm -f $(foreach file,$(libeidolon_files),"$(prefix)/$(file)")
	packaging/python "$(prefix)/$(PYTHON_PACKAGES)"
	rm -f "$(prefix)/lib/systemd/system/eidolon-follow@.service"
	rm -rf "$(prefix)/share/doc/eidolon"
	$(quiet)for directory in "$(prefix)"/lib/eidolon{/demo/__pycache__,/demo,}; do \
		[ ! -d "$$directory" ] || rmdir --ignore-fail-on-non-empty "$$directory"; \
	done
	rm -f "$(prefix)"/{bin/eidolon,share/man/man1/eidolon.1,share/bash-completion/completions/eidolon,$(ZSH_FUNCTIONS)/_eidolon}

# What is installed for the package goes into a folder that packaging/deb takes away again.
deb: override DESTDIR := $(CURDIR)/$(build)/deb/root
deb: override PREFIX := /usr
deb: override ZSH_FUNCTIONS := share/zsh/vendor-completions
deb: install
	@third-party/setup.sh packages-deb
	@packaging/deb $(build) $(release)

dist:
	@third-party/setup.sh packages-dist
	@packaging/dist $(build) $(release)
