# build/page: the desktop's page as the world serves it, `index` names its files (objects/web/README.md).

page := $(build)/page/index

# The pinned Python compresses to the same bytes on every machine.
$(page): objects/web/bundle $(wildcard objects/web/page/*) \
		$(patsubst %,$(sources_dir)/%.stamp,xterm codemirror novnc esbuild python)
	$(call say,PAGE,'$(@D)')
	$(quiet)$(cpython_run) objects/web/bundle $(build)

.PHONY: page
page: $(page)
