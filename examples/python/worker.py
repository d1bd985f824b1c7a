import signal, sys, time, uuid
import grpc
from stratalog.v1 import fetch_pb2 as fetch, fetch_pb2_grpc, groups_pb2 as groups, groups_pb2_grpc
from stratalog.v1 import produce_pb2 as produce, produce_pb2_grpc

BROKERS = sys.argv[1]  # such as ipv4:10.0.0.1:9400,10.0.0.2:9400: uses the first that responds
TOPIC, GROUP = "orders", "billing"


def connect(addresses):
    return grpc.insecure_channel(addresses)


broker = connect(BROKERS)


def retrying(call, request):
    """Retries for ten seconds while brokers restart or elect leaders."""
    for attempt in range(20):
        try:
            return call(request, timeout=60)
        except grpc.RpcError as error:
            if error.code() != grpc.StatusCode.UNAVAILABLE or attempt == 19:
                raise
            time.sleep(0.5)


def check(error):
    """Returns True for a retriable error, and raises any other."""
    if error.code and not error.retriable:
        raise RuntimeError(f"{error.reason}: {error.message} {error.hint}")
    return error.code != 0


def send(orders):
    records = [produce.Record(key=key.encode(), value=value.encode()) for key, value in orders.items()]
    while records:
        request = produce.ProduceRecordsRequest(topic=TOPIC, records=records)
        acks = retrying(produce_pb2_grpc.ProduceStub(broker).ProduceRecords, request).acks
        records = [record for record, ack in zip(records, acks) if check(ack.error)]


class Member:
    """A group member. `positions` has the next offset of each assigned partition."""

    def __init__(self):
        self.id, self.coordinator = str(uuid.uuid4()), None
        self.leave()

    def leave(self):
        self.epoch, self.beat_at, self.owned, self.positions = 0, 0, groups.GroupAssignment(), {}

    def ask(self, method, request):
        """Calls the group coordinator, and looks it up again after a failure."""
        def call(request, timeout):
            if self.coordinator is None:
                find = groups.FindCoordinatorRequest(group_id=GROUP)
                at = groups_pb2_grpc.GroupsStub(broker).FindCoordinator(find, timeout=timeout).coordinator.endpoint
                self.coordinator = connect(f"{at.host}:{at.port}")
            try:
                return getattr(groups_pb2_grpc.GroupsStub(self.coordinator), method)(request, timeout=timeout)
            except grpc.RpcError:
                self.coordinator = None
                raise
        request.group_id, request.member_id, request.member_epoch = GROUP, self.id, self.epoch
        return retrying(call, request)

    def heartbeat(self):
        """Accepts new assignments. No record is in flight here, so revocation is safe."""
        while time.monotonic() >= self.beat_at:
            subscription = groups.GroupSubscription(topics=[TOPIC])
            response = self.ask("Heartbeat", groups.GroupHeartbeatRequest(subscription=subscription, owned=self.owned))
            self.epoch = response.member_epoch
            if not response.HasField("assignment"):
                self.beat_at = time.monotonic() + response.heartbeat_interval_ms / 1000
                continue
            self.owned = response.assignment
            owned = {(each.topic, number) for each in self.owned.partitions for number in each.partitions}
            self.positions = {place: at for place, at in self.positions.items() if place in owned}
            if owned - self.positions.keys():
                request = groups.FetchOffsetsRequest(partitions=self.owned.partitions)
                for committed in self.ask("FetchOffsets", request).offsets:
                    self.positions.setdefault((committed.topic, committed.partition), committed.offset)

    def poll(self):
        """Waits up to a second for records."""
        if not self.positions:
            time.sleep(0.2)
            return []
        request = fetch.FetchRecordsRequest(max_wait_ms=1000)
        for (topic, partition), at in self.positions.items():
            start = {"offset": at} if at >= 0 else {"anchor": fetch.OFFSET_ANCHOR_EARLIEST}
            request.partitions.add(topic=topic, partition=partition, **start)
        parts = retrying(fetch_pb2_grpc.FetchStub(broker).FetchRecords, request).partitions
        parts = [part for part in parts if not check(part.error)]
        self.positions.update({(part.topic, part.partition): part.next_offset for part in parts})
        return [record for part in parts for record in part.records]

    def commit(self):
        offsets = [groups.CommittedOffset(topic=topic, partition=partition, offset=at, leader_epoch=-1)
                   for (topic, partition), at in self.positions.items() if at >= 0]
        for committed in self.ask("CommitOffsets", groups.CommitOffsetsRequest(offsets=offsets)).offsets:
            check(committed.error)


send({f"order-{number}": f"{number} cents" for number in range(100)})
member, stopping = Member(), []
signal.signal(signal.SIGTERM, lambda *_: stopping.append(True))
while not stopping:
    try:
        member.heartbeat()
        records = member.poll()
        for record in records:
            print(record.key.decode(), record.value.decode(), flush=True)
        if records:
            member.commit()
    except grpc.RpcError as error:
        if error.code() != grpc.StatusCode.FAILED_PRECONDITION:
            raise
        member.leave()  # The session expired: rejoin.
member.epoch = -1
member.ask("Heartbeat", groups.GroupHeartbeatRequest())
