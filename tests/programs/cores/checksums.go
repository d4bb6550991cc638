// Goroutines compute, allocate and share a lock. It prints a checksum after each phase.
//
//	checksums PHASES
package main

import (
	"fmt"
	"log"
	"os"
	"strconv"
	"sync"
)

const workers, rounds, steps = 3, 400, 20000

var (
	lock     sync.Mutex
	checksum uint64
)

func work(state uint64, results chan<- uint64) {
	var kept [16][]uint64
	for round := 0; round < rounds; round++ {
		for step := 0; step < steps; step++ {
			state ^= state << 13
			state ^= state >> 7
			state ^= state << 17
		}
		slot := &kept[state%16]
		for _, word := range *slot {
			state += word
		}
		*slot = make([]uint64, 64)
		(*slot)[state%64] = state
		lock.Lock()
		checksum += state
		lock.Unlock()
	}
	results <- state
}

func main() {
	phases, err := strconv.Atoi(os.Args[1])
	if err != nil {
		log.Fatal(err)
	}
	results := make(chan uint64)
	for ; phases > 0; phases-- {
		total := checksum
		for i := uint64(1); i <= workers; i++ {
			go work(total+i, results)
		}
		for i := 0; i < workers; i++ {
			total += <-results
		}
		checksum += total
		fmt.Printf("%016x\n", checksum)
	}
}
