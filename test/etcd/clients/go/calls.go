package main

import (
	"context"
	"errors"
	"fmt"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// checkCalls makes each kind of call once, while no member fails.
func checkCalls(ctx context.Context, client *clientv3.Client, prefix string) {
	checkKeys(ctx, client, prefix)
	checkTransaction(ctx, client, prefix+"txn/")
	checkTimeToLive(ctx, client, prefix+"ttl")
	checkExpiry(ctx, client, prefix+"lease")
	checkCompaction(ctx, client, prefix+"compacted")
	members, err := client.MemberList(ctx)
	check("list members", err)
	expect(len(members.Members) == 3, "members: %v", members.Members)
}

func checkKeys(ctx context.Context, client *clientv3.Client, prefix string) {
	for n := range 10 {
		_, err := client.Put(ctx, fmt.Sprintf("%s%d", prefix, n), fmt.Sprint(9-n))
		check("put", err)
	}
	put, err := client.Put(ctx, prefix+"0", "new", clientv3.WithPrevKV())
	check("put with the previous value", err)
	expect(string(put.PrevKv.Value) == "9", "previous value: %v", put.PrevKv)

	page, err := client.Get(ctx, prefix, clientv3.WithPrefix(), clientv3.WithLimit(3),
		clientv3.WithSort(clientv3.SortByValue, clientv3.SortAscend))
	check("get a page", err)
	expect(page.Count == 10 && page.More && len(page.Kvs) == 3, "page: %v", page)
	for n, kv := range page.Kvs {
		expect(string(kv.Value) == fmt.Sprint(n), "sorted by value: %v", page.Kvs)
	}
	before, err := client.Get(ctx, prefix+"0", clientv3.WithRev(put.Header.Revision-1))
	check("get at a revision", err)
	expect(string(before.Kvs[0].Value) == "9", "value before the last put: %v", before.Kvs)

	deleted, err := client.Delete(ctx, prefix, clientv3.WithPrefix(), clientv3.WithPrevKV())
	check("delete a prefix", err)
	expect(deleted.Deleted == 10 && len(deleted.PrevKvs) == 10, "deleted: %v", deleted)
	count, err := client.Get(ctx, prefix, clientv3.WithPrefix(), clientv3.WithCountOnly())
	check("count", err)
	expect(count.Count == 0, "left after the delete: %v", count)
}

func checkTransaction(ctx context.Context, client *clientv3.Client, prefix string) {
	create := func() *clientv3.TxnResponse {
		answer, err := client.Txn(ctx).
			If(clientv3.Compare(clientv3.CreateRevision(prefix+"a"), "=", 0)).
			Then(clientv3.OpPut(prefix+"a", "1"), clientv3.OpTxn(nil, []clientv3.Op{clientv3.OpPut(prefix+"b", "2")}, nil)).
			Else(clientv3.OpGet(prefix, clientv3.WithPrefix())).
			Commit()
		check("transaction", err)
		return answer
	}
	expect(create().Succeeded, "the first transaction did not create the keys")
	second := create()
	expect(!second.Succeeded, "the second transaction created the keys again")
	kvs := second.Responses[0].GetResponseRange().Kvs
	expect(len(kvs) == 2 && kvs[0].ModRevision == kvs[1].ModRevision, "keys of one transaction: %v", kvs)
}

// A lease reports its TTL and its keys. The TTL is long, so that the lease outlasts these calls on a busy machine.
func checkTimeToLive(ctx context.Context, client *clientv3.Client, key string) {
	const ttl = 600
	lease, err := client.Grant(ctx, ttl)
	check("grant a lease", err)
	_, err = client.Put(ctx, key, "", clientv3.WithLease(lease.ID))
	check("put with a lease", err)
	left, err := client.TimeToLive(ctx, lease.ID, clientv3.WithAttachedKeys())
	check("time to live", err)
	expect(left.GrantedTTL == ttl && len(left.Keys) == 1 && string(left.Keys[0]) == key,
		"the lease has a granted TTL of %d s and the keys %q", left.GrantedTTL, left.Keys)
}

// A lease that nobody keeps alive ends, and its key is deleted.
func checkExpiry(ctx context.Context, client *clientv3.Client, key string) {
	lease, err := client.Grant(ctx, 2)
	check("grant a lease", err)
	put, err := client.Put(ctx, key, "", clientv3.WithLease(lease.ID))
	check("put with a lease", err)

	watching, cancel := context.WithCancel(ctx)
	defer cancel()
	for answer := range client.Watch(watching, key, clientv3.WithRev(put.Header.Revision+1)) {
		check("watch a key with a lease", answer.Err())
		if len(answer.Events) > 0 {
			expect(answer.Events[0].Type == clientv3.EventTypeDelete, "event of an expired key: %v", answer.Events)
			break
		}
	}
	_, err = client.Revoke(ctx, lease.ID)
	expect(errors.Is(err, rpctypes.ErrLeaseNotFound), "revoke of an expired lease: %v", err)
}

func checkCompaction(ctx context.Context, client *clientv3.Client, key string) {
	first, err := client.Put(ctx, key, "1")
	check("put", err)
	last, err := client.Put(ctx, key, "2")
	check("put", err)
	_, err = client.Compact(ctx, last.Header.Revision)
	check("compact", err)
	_, err = client.Get(ctx, key, clientv3.WithRev(first.Header.Revision))
	expect(errors.Is(err, rpctypes.ErrCompacted), "get of a compacted revision: %v", err)
	answer := <-client.Watch(ctx, key, clientv3.WithRev(first.Header.Revision))
	expect(errors.Is(answer.Err(), rpctypes.ErrCompacted) && answer.CompactRevision == last.Header.Revision,
		"watch from a compacted revision: %v", answer)
}
