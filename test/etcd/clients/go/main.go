// Uses an etcd as programs in Go do, while members of the cluster fail, and checks what it was answered.
//
//	program ENDPOINTS PREFIX
//
// Prints "under way" when all workloads have made progress. Goes on until its standard input ends, then checks the
// results. The exit code is 1 if one of them is wrong.
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"sync"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

const (
	// Longer than an election on a busy machine.
	callTimeout = 10 * time.Second
	runTimeout  = 150 * time.Second
)

// workload works until stopped is closed, then does one thing more, and checks its results.
type workload func(ctx context.Context, client *clientv3.Client, prefix string, run *run) string

// run is what the workloads share.
type run struct {
	stopped  chan struct{}
	underWay sync.WaitGroup
}

// goesOn is false when the workload has to end. Called before each step.
func (r *run) goesOn() bool {
	select {
	case <-r.stopped:
		return false
	default:
		return true
	}
}

func main() {
	if len(os.Args) != 3 {
		fail("usage: %s ENDPOINTS PREFIX", os.Args[0])
	}
	endpoints, prefix := strings.Split(os.Args[1], ","), os.Args[2]
	ctx, cancel := context.WithTimeout(context.Background(), runTimeout)
	defer cancel()
	connect := func() *clientv3.Client {
		client, err := clientv3.New(clientv3.Config{Endpoints: endpoints, DialTimeout: callTimeout, Logger: zap.NewNop()})
		check("connect", err)
		return client
	}

	checkCalls(ctx, connect(), prefix+"calls/")

	workloads := map[string]workload{
		"log": appendToLogs, "mutex": takeLocks, "election": campaign, "stm": transferMoney, "lease": keepLease,
	}
	shared := &run{stopped: make(chan struct{})}
	shared.underWay.Add(len(workloads))
	var all sync.WaitGroup
	for name, work := range workloads {
		all.Go(func() { fmt.Printf("%s: %s\n", name, work(ctx, connect(), prefix+name+"/", shared)) })
	}
	shared.underWay.Wait()
	fmt.Println("under way")
	_, _ = io.Copy(io.Discard, os.Stdin)
	close(shared.stopped)
	all.Wait()
}

func fail(format string, values ...any) {
	fmt.Fprintf(os.Stderr, format+"\n", values...)
	os.Exit(1)
}

func check(what string, err error) {
	if err != nil {
		fail("%s: %v (%v)", what, err, codeOf(err))
	}
}

func expect(holds bool, format string, values ...any) {
	if !holds {
		fail(format, values...)
	}
}

// retry repeats a call that a change of leader refused or left without an answer. Other errors end the program.
func retry[T any](ctx context.Context, what string, call func(context.Context) (T, error)) T {
	for {
		limited, cancel := context.WithTimeout(ctx, callTimeout)
		result, err := call(limited)
		cancel()
		if err == nil {
			return result
		}
		expect(mayRetry(err) && ctx.Err() == nil, "%s: %v (%v)", what, err, codeOf(err))
	}
}

func mayRetry(err error) bool {
	code := codeOf(err)
	return code == codes.Unavailable || code == codes.DeadlineExceeded
}

func codeOf(err error) codes.Code {
	if answered, ok := errors.AsType[rpctypes.EtcdError](err); ok {
		return answered.Code()
	}
	if errors.Is(err, context.DeadlineExceeded) {
		return codes.DeadlineExceeded
	}
	return status.Code(err)
}
