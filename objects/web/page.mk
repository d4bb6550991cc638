# build/page: the desktop's page as the world serves it, `index` names its files (objects/web/README.md).

page := $(build)/page/index

$(page): objects/web/bundle $(wildcard objects/web/page/*) $(addprefix $(sources_dir)/,xterm.stamp codemirror.stamp esbuild.stamp)
	$(call say,PAGE,'$(@D)')
	$(quiet)objects/web/bundle $(build)

.PHONY: page
page: $(page)
