// The closed loop: each client starts its next operation when the previous one has completed.

package main

import (
	"errors"
	"fmt"
	"sort"
	"time"
)

// repeat returns the latencies of the operations that complete between start and end.
func repeat(perform operation, start, end time.Time) []time.Duration {
	var latencies []time.Duration
	for {
		before := time.Now()
		check(perform())
		after := time.Now()
		if after.After(end) {
			return latencies
		}
		if after.After(start) {
			latencies = append(latencies, after.Sub(before))
		}
	}
}

func prepareClients(leader string, prepare workload) []operation {
	var operations []operation
	for first := 0; first < *connections && first < *clients; first++ {
		connection := connect(leader)
		for client := first; client < *clients; client += *connections {
			operations = append(operations, prepare(connection, client))
		}
	}
	return operations
}

func percentileMs(sorted []time.Duration, percent int) float64 {
	return sorted[(len(sorted)-1)*percent/100].Seconds() * 1000
}

func measure(leader string, prepare workload) {
	operations := prepareClients(leader, prepare)
	start := time.Now().Add(*warmup)
	results := make(chan []time.Duration)
	for _, perform := range operations {
		go func(perform operation) {
			results <- repeat(perform, start, start.Add(*duration))
		}(perform)
	}
	var latencies []time.Duration
	for range operations {
		latencies = append(latencies, <-results...)
	}
	if len(latencies) == 0 {
		check(errors.New("no operation completed during the measurement"))
	}
	sort.Slice(latencies, func(i, j int) bool { return latencies[i] < latencies[j] })
	perSecond := float64(len(latencies)) / duration.Seconds()
	fmt.Printf("%.0f %.3f %.3f\n", perSecond, percentileMs(latencies, 50), percentileMs(latencies, 99))
}
