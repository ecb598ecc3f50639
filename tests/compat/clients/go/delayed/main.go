// go-zookeeper's part of delays/delays.full.test.ts. It runs each load of the arguments in its own session, and prints
// what happens to it. The load `watch,COUNT,CALLERS` reconnects with that many watches and busy callers, and counts events.
package main

import (
	"fmt"
	"net"
	"os"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/go-zookeeper/zk"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

type session struct {
	*zk.Conn
	socket atomic.Pointer[net.Conn]
}

func open(load string) *session {
	s := &session{}
	dial := func(network, address string, timeout time.Duration) (net.Conn, error) {
		socket, err := net.DialTimeout(network, address, timeout)
		s.socket.Store(&socket)
		return socket, err
	}
	report := func(event zk.Event) {
		if event.State == zk.StateDisconnected {
			fmt.Println(load, "disconnected")
		}
	}
	timeout := time.Duration(must(strconv.Atoi(os.Args[2]))) * time.Millisecond
	conn, _, err := zk.Connect(strings.Split(os.Args[1], ","), timeout, zk.WithDialer(dial), zk.WithEventCallback(report))
	s.Conn = must(conn, err)
	must(0, s.AddAuth("digest", []byte("go "+load+":x")))
	return s
}

func request(load, op string, count, size int, answered *atomic.Int64) {
	s := open(load)
	path, value := fmt.Sprint("/", size), make([]byte, size)
	call := func() {
		var err error
		if op == "set" {
			_, err = s.Set(path, value, -1)
		} else {
			_, _, err = s.Get(path)
		}
		if err == zk.ErrConnectionClosed || err == zk.ErrSessionExpired {
			fmt.Println(load, "failed")
		} else if err != nil {
			fmt.Println(load, "refused")
		} else {
			answered.Add(1)
		}
	}
	for i := 0; i < count; i++ {
		if op == "wait" {
			call()
		} else {
			go call()
		}
	}
}

// The paths are long, so that the client restores the watches in many batches, between the calls of the application.
func watch(load string, count, callers int) (fired int) {
	s, writer := open(load), open("writer")
	paths, events := make([]string, count), make([]<-chan zk.Event, count)
	for i := range paths {
		paths[i] = fmt.Sprintf("/%04000d", i)
		for events[i] == nil {
			_, _, events[i], _ = s.ExistsW(paths[i])
		}
	}
	var isOver atomic.Bool
	for i := 0; i < callers; i++ {
		go func() {
			for !isOver.Load() {
				s.Exists("/")
			}
		}()
	}
	time.Sleep(time.Second)
	(*s.socket.Load()).Close()
	time.Sleep(4 * time.Second)
	isOver.Store(true)
	for _, path := range paths {
		for {
			if _, err := writer.Create(path, nil, 0, zk.WorldACL(zk.PermAll)); err == nil {
				break
			}
		}
	}
	over := time.After(time.Duration(must(strconv.Atoi(os.Args[3]))) * time.Millisecond)
	for _, event := range events {
		select {
		case got := <-event:
			if got.Type == zk.EventNodeCreated {
				fired++
			}
		case <-over:
			return fired
		}
	}
	return fired
}

func main() {
	loads := os.Args[4:]
	answers := make([]atomic.Int64, len(loads))
	for i, load := range loads {
		parts := strings.Split(load, ",")
		count, size := must(strconv.Atoi(parts[1])), must(strconv.Atoi(parts[2]))
		if parts[0] == "watch" {
			fmt.Println(load, "fired", watch(load, count, size))
			return
		}
		go request(load, parts[0], count, size, &answers[i])
	}
	time.Sleep(time.Duration(must(strconv.Atoi(os.Args[3]))) * time.Millisecond)
	for i, load := range loads {
		fmt.Println(load, "answered", answers[i].Load())
	}
}
