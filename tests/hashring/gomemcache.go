// Keys, an empty line, a fleet a line: who owns each key by Go's gomemcache.
package main

import (
	"bufio"
	"fmt"
	"os"
	"strings"

	"github.com/bradfitz/gomemcache/memcache"
)

func main() {
	var keys []string
	in := bufio.NewScanner(os.Stdin)
	in.Buffer(nil, 1<<20)
	for in.Scan() && in.Text() != "" {
		keys = append(keys, in.Text())
	}
	out := bufio.NewWriter(os.Stdout)
	defer out.Flush()
	for in.Scan() {
		var names []string
		for _, server := range strings.Fields(in.Text()) {
			names = append(names, server[:strings.LastIndex(server, "=")])
		}
		var servers memcache.ServerList
		if err := servers.SetServers(names...); err != nil {
			panic(err)
		}
		for _, key := range keys {
			address, err := servers.PickServer(key)
			if err != nil {
				panic(err)
			}
			fmt.Fprintln(out, address)
		}
	}
}
