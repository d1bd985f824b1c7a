"""Transactions of librdkafka, for the failure suite: the same arguments, commands and responses as those of KafkaTransactions.java.

It has no consumer: send_offsets_to_transaction hangs when the group's coordinator goes away, whatever its timeout (librdkafka#5456, #5511).
"""

import base64
import queue
import sys
import threading

from confluent_kafka import KafkaException, Producer

CALL_SECONDS = 10
COMMIT_TRIES = 10
ANSWERING = threading.Lock()


def main(id_prefix, _topic, *arguments):
    settings = dict(argument.split("=", 1) for argument in arguments)
    lanes = {}
    for line in sys.stdin:
        words = line.split()
        name = words[1]
        if name not in lanes:
            lanes[name] = Lane(name, {**settings, "transactional.id": f"{id_prefix}-{name}"})
        lanes[name].orders.put(words)
    for lane in lanes.values():
        lane.orders.put(None)


def answer(*words):
    with ANSWERING:
        sys.stdout.write(" ".join(map(str, words)) + "\n")
        sys.stdout.flush()


class Lane(threading.Thread):
    def __init__(self, name, settings):
        super().__init__()
        self.lane = name
        self.settings = settings
        self.orders = queue.Queue()
        # None after the last producer failed fatally.
        self.producer = None
        # Why the transaction cannot be committed.
        self.failure = None
        self.start()

    def run(self):
        for kind, _, *words in iter(self.orders.get, None):
            {"begin": self.begin, "send": self.send, "commit": self.commit, "abort": self.abort}[kind](*words)

    def begin(self):
        self.failure = None
        try:
            if self.producer is None:
                self.producer = Producer(self.settings)
                self.producer.init_transactions(CALL_SECONDS)
            self.producer.begin_transaction()
        except KafkaException as exception:
            self.failure = exception.args[0].name()
            self.producer = None

    def send(self, topic, partition, value):
        if self.failure is not None:
            return
        try:
            self.producer.produce(topic, base64.b64decode(value), partition=int(partition))
            self.producer.poll(0)
        except BufferError:
            self.failure = "BUFFER_FULL"
        except KafkaException as exception:
            self.failure = exception.args[0].name()

    def commit(self):
        if self.failure is not None:
            self.abort(self.failure)
            return
        for _ in range(COMMIT_TRIES):
            try:
                self.producer.commit_transaction(CALL_SECONDS)
                answer("ended", self.lane, "ok")
                return
            except KafkaException as exception:
                error = exception.args[0]
                if error.retriable():
                    continue
                self.failed_commit(error)
                return
        answer("ended", self.lane, "unknown", "TIMED_OUT")
        self.producer = None

    def failed_commit(self, error):
        """According to librdkafka's documentation, a transaction that must be aborted was not committed."""
        print(error, file=sys.stderr)
        try:
            if not error.txn_requires_abort():
                raise KafkaException(error)
            self.producer.abort_transaction(CALL_SECONDS)
            answer("ended", self.lane, "failed", error.name())
        except KafkaException:
            answer("ended", self.lane, "unknown", error.name())
            self.producer = None

    def abort(self, why="ABORTED"):
        """Aborts a transaction whose commit was not requested."""
        try:
            if self.producer is not None:
                self.producer.abort_transaction(CALL_SECONDS)
        except KafkaException as exception:
            print(exception, file=sys.stderr)
            # The next producer has the same transactional id, so it ends this one's open transaction.
            self.producer = None
        answer("ended", self.lane, "failed", why)


main(*sys.argv[1:])
