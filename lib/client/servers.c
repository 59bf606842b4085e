/* servers: see servers.h */
#include "lib/client/servers.h"
#include "lib/base/cli/start.h"
#include "lib/base/err.h"

#include <stdlib.h>

void servers_add(struct buf *list, const char *argument)
{
	buf_puts(list, list->len ? "," : "");
	buf_puts(list, argument);
}

size_t servers_parse(struct buf *list, struct address address[static SERVERS_MAX])
{
	const char *environment = getenv("FAULTLINE_SERVER"), *why;
	size_t count = 0;
	char *rest, *text;

	start_require_server(list->len);
	if (!list->len && environment)
		buf_puts(list, environment);
	buf_putc(list, '\0');
	if (!strcmp(list->at, "-"))
		return 0;
	rest = must_strdup(list->at);   /* the addresses keep it */
	while ((text = strsep(&rest, ","))) {
		if (count == SERVERS_MAX)
			die_usage("more than %d servers", SERVERS_MAX);
		if (address_parse(&address[count++], text, &why))
			die_usage("server '%s': %s", text, why);
	}
	return count;
}
