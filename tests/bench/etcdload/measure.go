// The closed loop: each client starts its next operation when the previous one has completed.

package main

import (
	"context"
	"errors"
	"fmt"
	"os/signal"
	"sort"
	"syscall"
	"time"
)

// repeat returns the latencies of the operations that complete after start, and before the context ends.
func repeat(running context.Context, perform operation, start time.Time) []time.Duration {
	var latencies []time.Duration
	for {
		before := time.Now()
		check(perform())
		after := time.Now()
		if running.Err() != nil {
			return latencies
		}
		if after.After(start) {
			latencies = append(latencies, after.Sub(before))
		}
	}
}

func prepareClients(targets []string, prepare workload) []operation {
	var operations []operation
	total := *connections * len(targets)
	for first := 0; first < total && first < *clients; first++ {
		connection := connect(targets[first%len(targets)])
		for client := first; client < *clients; client += total {
			operations = append(operations, prepare(connection, client))
		}
	}
	return operations
}

func percentileMs(sorted []time.Duration, percent int) float64 {
	return sorted[(len(sorted)-1)*percent/100].Seconds() * 1000
}

func measure(endpoints []string, prepare workload) {
	targets := []string{findLeader(endpoints)}
	if *anyMember {
		targets = endpoints
	}
	operations := prepareClients(targets, prepare)
	events := startWatchers(endpoints)
	start := time.Now().Add(*warmup)
	limited, cancel := context.WithDeadline(background, start.Add(*duration))
	defer cancel()
	running, stop := signal.NotifyContext(limited, syscall.SIGTERM)
	defer stop()
	results := make(chan []time.Duration)
	for _, perform := range operations {
		go func(perform operation) {
			results <- repeat(running, perform, start)
		}(perform)
	}
	<-running.Done()
	elapsed, delivered := time.Since(start), events.Load()
	var latencies []time.Duration
	for range operations {
		latencies = append(latencies, <-results...)
	}
	if len(latencies) == 0 {
		check(errors.New("no operation completed during the measurement"))
	}
	sort.Slice(latencies, func(i, j int) bool { return latencies[i] < latencies[j] })
	perSecond := float64(len(latencies)) / elapsed.Seconds()
	fmt.Printf("%.0f %.3f %.3f %.3f %d\n", perSecond, percentileMs(latencies, 50), percentileMs(latencies, 99),
		percentileMs(latencies, 100), delivered)
}
