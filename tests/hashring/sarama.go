// Prints 100000 random binary keys in hex, each with its partition by sarama's default partitioner.
// The argument is the number of partitions.
package main

import (
	"bufio"
	"fmt"
	"math/rand"
	"os"
	"strconv"

	"github.com/Shopify/sarama"
)

func main() {
	partitions, err := strconv.Atoi(os.Args[1])
	if err != nil {
		panic(err)
	}
	partitioner := sarama.NewConfig().Producer.Partitioner("topic")
	random := rand.New(rand.NewSource(int64(partitions)))
	out := bufio.NewWriter(os.Stdout)
	defer out.Flush()
	for i := 0; i < 100000; i++ {
		key := make([]byte, random.Intn(40))
		random.Read(key)
		partition, err := partitioner.Partition(&sarama.ProducerMessage{Key: sarama.ByteEncoder(key)}, int32(partitions))
		if err != nil {
			panic(err)
		}
		fmt.Fprintf(out, "%x\t%d\n", key, partition)
	}
}
