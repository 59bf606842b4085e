// The commands that address every member.

package main

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"sync"
)

// saveSnapshot does what `etcdctl snapshot save` does.
func saveSnapshot(endpoint, path string) {
	stream, err := connect(endpoint).Snapshot(background)
	check(err)
	file, err := os.Create(path)
	check(err)
	_, err = io.Copy(file, stream)
	check(err)
	check(file.Sync())
	check(file.Close())
}

func saveSnapshots(endpoints []string) {
	var running sync.WaitGroup
	for number, endpoint := range endpoints {
		running.Add(1)
		go func(endpoint, name string) {
			defer running.Done()
			saveSnapshot(endpoint, filepath.Join(*directory, name))
		}(endpoint, fmt.Sprintf("snapshot%d.db", number+1))
	}
	running.Wait()
}

func printTerm(endpoints []string) {
	var term uint64
	for _, endpoint := range endpoints {
		status, err := connect(endpoint).Status(background, endpoint)
		check(err)
		if status.RaftTerm > term {
			term = status.RaftTerm
		}
	}
	fmt.Println(term)
}
