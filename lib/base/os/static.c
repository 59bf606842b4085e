/*
 * static: linked only into the tools of `make static`.
 *
 * Even in a static program, glibc loads the shared libraries that /etc/nsswitch.conf names, and those of another glibc
 * version can crash it.  The services `files` and `dns` are built in, so the tools use only these.
 */
#include <stdlib.h>

#ifdef __GLIBC__

#include <nss.h>

[[gnu::constructor]] static void use_built_in_name_services(void)
{
	__nss_configure_lookup("hosts", "files dns");
	__nss_configure_lookup("services", "files");
	__nss_configure_lookup("passwd", "files");
}

#endif
