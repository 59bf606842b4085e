#!/usr/bin/env bats
# netfault --lose-unsynced with programs in Go and JavaScript.
# bats file_tags=tool:netfault,tool:simtime,tier:long
# inputs: netfault simtime tests/fixtures/nodes/echo.c

load unsynced.bash

@test "nor one in Go, whose calls are its own" {
	cat >keep.go <<-'GO'
		package main

		import (
			"bufio"
			"fmt"
			"os"
			"strings"
		)

		func main() {
			in := bufio.NewScanner(os.Stdin)
			for in.Scan() {
				if _, value, found := strings.Cut(in.Text(), `"value":"`); found {
					f, _ := os.OpenFile("kept", os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o644)
					f.WriteString(value[:1] + ",")
					if len(os.Args) > 1 {
						f.Sync()
						here, _ := os.Open(".")
						here.Sync()
					}
					f.Close()
				}
				kept, _ := os.ReadFile("kept")
				fmt.Printf(`{"src":"n1","dest":"w","body":{"kept":"%s"}}`+"\n", strings.ReplaceAll(string(kept), "\x00", "-"))
			}
		}
	GO
	GO111MODULE=off GOFLAGS='' go build -o keep-go keep.go
	crashes "exec $PWD/keep-go flushes"
	assert_equal "$(cat kept)" '"kept":"a,b,c,"'
	crashes "exec $PWD/keep-go"
	[ "$(wc -l <kept)" -ge 2 ]
}

@test "nor one in node.js, whose files are written by threads of a pool" {
	# `node` is another one here.
	local javascript
	javascript=$(type -aP node | grep -v "^$BATS_FILE_TMPDIR" | head -n 1)
	cat >keep.js <<-'JS'
		const fs = require("fs").promises
		const lines = require("readline").createInterface({ input: process.stdin })
		async function flush(path) { const f = await fs.open(path); await f.sync(); await f.close() }
		async function take(line) {
		  const value = JSON.parse(line).body.value
		  if (value) {
		    await fs.appendFile("kept", value + ",")
		    if (process.argv[2]) { await flush("kept"); await flush(".") }
		  }
		  const kept = await fs.readFile("kept", "latin1").catch(() => "")
		  console.log(JSON.stringify({ src: "n1", dest: "w", body: { kept } }))
		}
		let last = Promise.resolve()
		lines.on("line", line => { last = last.then(() => take(line)) })
	JS
	seeds=2 crashes "exec $javascript $PWD/keep.js flushes"
	assert_equal "$(cat kept)" '"kept":"a,b,c,"'
	seeds=3 crashes "exec $javascript $PWD/keep.js"
	[ "$(wc -l <kept)" -ge 2 ]
}
