# packaging: the Debian packages and the container image. The Makefile includes this file.

.PHONY: deb image

DEB          = build/deb/faultline
DEB_DATE     = $(or $(SOURCE_DATE_EPOCH),$(shell git log -1 --format=%ct 2>/dev/null || stat -c %Y Makefile))
# A package is reproducible only with a compiler from Debian.
DEB_CC       = $(if $(wildcard /usr/bin/gcc-16),gcc-16,$(CLANG))
DEB_PACKAGES = build-essential debhelper $(DEB_CC)

# The packages contain code from libxxhash's header, so they must reproduce its licence.
XXHASH_NOTICE = printf '\nhashring and libfaultline.a contain code from xxHash:\n\n' && \
	sed -n 's/^ \* \?//; /^Copyright/,$$p; /SUCH DAMAGE/q' /usr/include/xxhash.h

# dpkg-buildpackage needs debian/ at the top, so it runs in a copy of the sources.
deb:  ## build Debian packages into build/deb
	@tests/tools/packages $(PACKAGES) $(DEB_PACKAGES)
	rm -rf build/deb
	mkdir -p $(DEB)
	cp -r Makefile cmd lib man $(DEB)
	mv $(DEB)/lib/share/debian $(DEB)/debian
	{ cat LICENSE && $(XXHASH_NOTICE); } >$(DEB)/debian/copyright
	sed "s/@VERSION@/$(VERSION)/; s/@DATE@/$$(date -u -R -d @$(DEB_DATE))/" $(DEB)/debian/changelog.in >$(DEB)/debian/changelog
	cd $(DEB) && env -u MAKEFLAGS -u BUILD -u SAN -u DESTDIR CC=/usr/bin/$(DEB_CC) DEB_BUILD_OPTIONS=noautodbgsym \
		dpkg-buildpackage -b -uc
	rm -rf $(DEB)

ENGINE = $(shell command -v podman || command -v docker)
BASE   =
# compose.yaml and kubernetes.yaml use the second name, so that an engine never looks for a missing image in a public registry.
IMAGE  = faultline localhost/faultline

# The context is a copy of the sources, without build/ and .git.
image:  ## build the container image and print its size; ENGINE=podman|docker, BASE=debian:12-slim, IMAGE=NAME, IMAGE_FLAGS=OPTIONS
	@[ -n $(call q,$(ENGINE)) ] || { echo 'make image needs podman or docker' >&2; exit 1; }
	@rm -rf $(BUILD)/image
	@mkdir -p $(BUILD)/image/tests/tools
	@cp -R Makefile LICENSE cmd lib man $(BUILD)/image
	@cp tests/tools/packages $(BUILD)/image/tests/tools
	$(ENGINE) build $(IMAGE:%=-t %) $(BASE:%=--build-arg BASE=%) $(IMAGE_FLAGS) \
		-f $(BUILD)/image/lib/share/container/Containerfile $(BUILD)/image
	@rm -rf $(BUILD)/image
	@bytes=$$($(ENGINE) image inspect --format '{{.Size}}' $(firstword $(IMAGE))) && \
		echo "image $(firstword $(IMAGE)): $$((bytes / 1000000)) MB"
