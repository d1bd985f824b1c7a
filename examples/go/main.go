package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/resolver"
	"google.golang.org/grpc/resolver/manual"
	"google.golang.org/grpc/status"

	pb "worker/stratalog/v1"
)

const topic, group = "orders", "billing"

var security = []grpc.DialOption{grpc.WithTransportCredentials(insecure.NewCredentials())}

// connect uses the first broker that responds.
func connect(brokers string) *grpc.ClientConn {
	addresses := manual.NewBuilderWithScheme("brokers")
	var state resolver.State
	for _, address := range strings.Split(brokers, ",") {
		state.Addresses = append(state.Addresses, resolver.Address{Addr: address, ServerName: address})
	}
	addresses.InitialState(state)
	options := append([]grpc.DialOption{grpc.WithResolvers(addresses)}, security...)
	return must(grpc.NewClient("brokers:///stratalog", options...))
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

// retrying retries for ten seconds while brokers restart or elect leaders.
func retrying[In, Out any](call func(context.Context, In, ...grpc.CallOption) (Out, error), request In) (Out, error) {
	for attempt := 0; ; attempt++ {
		ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
		response, err := call(ctx, request)
		cancel()
		if status.Code(err) != codes.Unavailable || attempt == 19 {
			return response, err
		}
		time.Sleep(500 * time.Millisecond)
	}
}

// retriable reports a retriable error, and exits on any other.
func retriable(failed *pb.ErrorDetail) bool {
	if failed != nil && !failed.Retriable {
		log.Fatalf("%s: %s %s", failed.Reason, failed.Message, failed.Hint)
	}
	return failed != nil
}

func send(broker *grpc.ClientConn, records []*pb.Record) {
	for len(records) > 0 {
		request := &pb.ProduceRecordsRequest{Topic: topic, Records: records}
		response := must(retrying(pb.NewProduceClient(broker).ProduceRecords, request))
		var again []*pb.Record
		for i, ack := range response.Acks {
			if retriable(ack.Error) {
				again = append(again, records[i])
			}
		}
		records = again
	}
}

type place struct {
	topic     string
	partition int32
}

// member is a group member. positions has the next offset of each assigned partition.
type member struct {
	broker, coordinator *grpc.ClientConn
	id                  string
	epoch               int32
	beatAt              time.Time
	owned               *pb.GroupAssignment
	positions           map[place]int64
}

func (m *member) leave() {
	m.epoch, m.beatAt, m.owned, m.positions = 0, time.Time{}, &pb.GroupAssignment{}, map[place]int64{}
}

// ask calls the group coordinator, and looks it up again after a failure.
func ask[In, Out any](
	m *member, method func(pb.GroupsClient, context.Context, In, ...grpc.CallOption) (Out, error), request In,
) (Out, error) {
	return retrying(func(ctx context.Context, request In, _ ...grpc.CallOption) (response Out, err error) {
		if m.coordinator == nil {
			found, err := pb.NewGroupsClient(m.broker).FindCoordinator(ctx, &pb.FindCoordinatorRequest{GroupId: group})
			if err != nil {
				return response, err
			}
			at := found.Coordinator.Endpoint
			m.coordinator = connect(fmt.Sprintf("%s:%d", at.Host, at.Port))
		}
		response, err = method(pb.NewGroupsClient(m.coordinator), ctx, request)
		if err != nil {
			m.coordinator.Close()
			m.coordinator = nil
		}
		return response, err
	}, request)
}

// heartbeat accepts new assignments. No record is in flight here, so revocation is safe.
func (m *member) heartbeat() error {
	for !time.Now().Before(m.beatAt) {
		response, err := ask(m, pb.GroupsClient.Heartbeat, &pb.GroupHeartbeatRequest{
			GroupId: group, MemberId: m.id, MemberEpoch: m.epoch, Owned: m.owned,
			Subscription: &pb.GroupSubscription{Topics: []string{topic}},
		})
		if err != nil {
			return err
		}
		m.epoch = response.MemberEpoch
		if response.Assignment == nil {
			m.beatAt = time.Now().Add(time.Duration(response.HeartbeatIntervalMs) * time.Millisecond)
			continue
		}
		m.owned = response.Assignment
		if err := m.findPositions(); err != nil {
			return err
		}
	}
	return nil
}

// findPositions starts new partitions at their committed offsets, and drops revoked ones.
func (m *member) findPositions() error {
	before := m.positions
	m.positions = map[place]int64{}
	if len(m.owned.Partitions) == 0 {
		return nil
	}
	response, err := ask(m, pb.GroupsClient.FetchOffsets, &pb.FetchOffsetsRequest{
		GroupId: group, MemberId: m.id, MemberEpoch: m.epoch, Partitions: m.owned.Partitions,
	})
	if err != nil {
		return err
	}
	for _, committed := range response.Offsets {
		at := place{committed.Topic, committed.Partition}
		m.positions[at] = committed.Offset
		if offset, had := before[at]; had {
			m.positions[at] = offset
		}
	}
	return nil
}

// poll waits up to a second for records.
func (m *member) poll() (records []*pb.FetchedRecord, err error) {
	request := &pb.FetchRecordsRequest{MaxWaitMs: 1000}
	for at, offset := range m.positions {
		query := &pb.RecordQuery{Topic: at.topic, Partition: at.partition}
		query.Position = &pb.RecordQuery_Offset{Offset: offset}
		if offset < 0 {
			query.Position = &pb.RecordQuery_Anchor{Anchor: pb.OffsetAnchor_OFFSET_ANCHOR_EARLIEST}
		}
		request.Partitions = append(request.Partitions, query)
	}
	if len(request.Partitions) == 0 {
		time.Sleep(200 * time.Millisecond)
		return nil, nil
	}
	response, err := retrying(pb.NewFetchClient(m.broker).FetchRecords, request)
	if err != nil {
		return nil, err
	}
	for _, part := range response.Partitions {
		if !retriable(part.Error) {
			m.positions[place{part.Topic, part.Partition}] = part.NextOffset
			records = append(records, part.Records...)
		}
	}
	return records, nil
}

func (m *member) commit() error {
	request := &pb.CommitOffsetsRequest{GroupId: group, MemberId: m.id, MemberEpoch: m.epoch}
	for at, offset := range m.positions {
		if offset >= 0 {
			committed := &pb.CommittedOffset{Topic: at.topic, Partition: at.partition, Offset: offset, LeaderEpoch: -1}
			request.Offsets = append(request.Offsets, committed)
		}
	}
	response, err := ask(m, pb.GroupsClient.CommitOffsets, request)
	for _, committed := range response.GetOffsets() {
		retriable(committed.Error)
	}
	return err
}

// work reads, processes and commits once.
func (m *member) work() error {
	if err := m.heartbeat(); err != nil {
		return err
	}
	records, err := m.poll()
	if err != nil || len(records) == 0 {
		return err
	}
	for _, record := range records {
		fmt.Println(string(record.Key), string(record.Value))
	}
	return m.commit()
}

func main() {
	broker := connect(os.Args[1]) // such as 10.0.0.1:9400,10.0.0.2:9400
	var records []*pb.Record
	for i := range 100 {
		key, value := fmt.Sprintf("order-%d", i), fmt.Sprintf("%d cents", i)
		records = append(records, &pb.Record{Key: []byte(key), Value: []byte(value)})
	}
	send(broker, records)
	m := &member{broker: broker, id: fmt.Sprintf("worker-%d-%d", os.Getpid(), time.Now().UnixNano())}
	m.leave()
	stop, _ := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	for stop.Err() == nil {
		err := m.work()
		if status.Code(err) == codes.FailedPrecondition {
			m.leave() // The session expired: rejoin.
		} else if err != nil {
			log.Fatal(err)
		}
	}
	must(ask(m, pb.GroupsClient.Heartbeat, &pb.GroupHeartbeatRequest{GroupId: group, MemberId: m.id, MemberEpoch: -1}))
}
