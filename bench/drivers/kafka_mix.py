"""The clients of the workload `service-mix`, with librdkafka: the same commands and responses as those of KafkaMix.java."""

import base64
import itertools
import os
import sys
import threading
import time
import traceback
from pathlib import Path

from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaException, Producer, TopicPartition

POLL_SECONDS = 0.2
POLLED_MAX = 500
# Records that a writer sends between its checks of the turn and of the readers.
RUN_LENGTH = 100


def main(*arguments):
    settings = pairs_of(arguments)
    current = None
    for line in sys.stdin:
        command, *words = line.rstrip("\n").split("\t")
        match command:
            case "open":
                current = Case(settings, pairs_of(words))
            case "run":
                current.turn.set()
            case "pause":
                current.turn.clear()
            case "close":
                current.close()
        print(sum(current.counts), flush=True)


def pairs_of(words):
    return dict(word.split("=", 1) for word in words)


def lines_of(path):
    return [base64.b64decode(line) for line in Path(path).read_text().splitlines()]


class Case:
    def __init__(self, settings, options):
        self.settings = settings
        self.options = options
        self.topic = options["topic"]
        self.keys = lines_of(options["keys"]) or [None]
        self.values = lines_of(options["values"])
        self.turn = threading.Event()
        self.is_closed = False
        self.threads = []
        writer_count, reader_count = self.number("writerCount"), self.number("readerCount")
        self.counts = [0] * max(writer_count, reader_count)
        self.read_counts = [0] * reader_count
        match options["kind"]:
            case "stream":
                self.start(writer_count, self.stream)
                self.start(reader_count, self.follow)
            case "waiting":
                self.start(writer_count, self.wait_for_each)
            case "transactions":
                self.start(writer_count, self.transact)
            case "catch-up":
                self.fill()
                self.start(reader_count, self.catch_up)

    def number(self, name):
        return int(self.options[name])

    def start(self, count, work):
        def run(index):
            try:
                work(index)
            except Exception:
                traceback.print_exc()
                os._exit(1)

        for index in range(count):
            self.threads.append(threading.Thread(target=run, args=(index,), daemon=True))
            self.threads[-1].start()

    def close(self):
        self.is_closed = True
        self.turn.set()
        for thread in self.threads:
            thread.join()

    def await_turn(self):
        """Waits for this system's turn. Returns false when the case is closed."""
        self.turn.wait()
        return not self.is_closed

    def new_producer(self, own):
        settings = {**self.settings, "compression.type": self.options["compression"], **own}
        if "batchBytes" in self.options:
            settings["batch.size"] = self.options["batchBytes"]
        return Producer(settings)

    def new_consumer(self, index):
        consumer = Consumer({**self.settings, "group.id": f"{self.topic}-{index}"})
        self.rewind(consumer)
        return consumer

    def rewind(self, consumer):
        partitions = range(self.number("partitionCount"))
        consumer.assign([TopicPartition(self.topic, each, OFFSET_BEGINNING) for each in partitions])

    def send(self, producer, number, on_delivery):
        value, key = self.values[number % len(self.values)], self.keys[number % len(self.keys)]
        while True:
            try:
                return producer.produce(self.topic, value, key, on_delivery=on_delivery)
            except BufferError:
                producer.poll(POLL_SECONDS)

    def counter(self, index):
        def on_delivery(error, _message):
            raise_if(error)
            self.counts[index] += 1

        return on_delivery

    def stream(self, index):
        producer, on_delivery, lag_max = self.new_producer({}), self.counter(index), self.number("lagMax")
        sent_count = 0
        while self.await_turn():
            if any(read_count < sent_count - lag_max for read_count in self.read_counts):
                time.sleep(0.001)
            else:
                for number in range(sent_count, sent_count + RUN_LENGTH):
                    self.send(producer, number, on_delivery)
                sent_count += RUN_LENGTH
            producer.poll(0)
            if not self.turn.is_set():
                producer.flush()
        producer.flush()

    def follow(self, index):
        consumer = self.new_consumer(index)
        while self.await_turn():
            self.read_counts[index] += poll(consumer)
        consumer.close()

    def wait_for_each(self, index):
        producer, on_delivery = self.new_producer({"linger.ms": 0}), self.counter(index)
        numbers = numbers_of(index)
        while self.await_turn():
            self.send(producer, next(numbers), on_delivery)
            producer.flush()

    def transact(self, index):
        producer, record_count = self.new_producer({"transactional.id": f"{self.topic}-{index}"}), self.number("recordCount")
        producer.init_transactions()
        numbers = numbers_of(index)
        while self.await_turn():
            producer.begin_transaction()
            for _ in range(record_count):
                self.send(producer, next(numbers), raise_if)
            producer.commit_transaction()
            self.counts[index] += record_count

    def fill(self):
        producer = self.new_producer({})
        for number in range(self.number("recordCount")):
            self.send(producer, number, raise_if)
        producer.flush()

    def catch_up(self, index):
        consumer, read_count = self.new_consumer(index), 0
        while self.await_turn():
            polled_count = poll(consumer)
            self.counts[index] += polled_count
            read_count += polled_count
            if read_count >= self.number("rewindCount"):
                self.rewind(consumer)
                read_count = 0
        consumer.close()


def numbers_of(index):
    """Each writer begins at another record."""
    return itertools.count(index * 997)


def raise_if(error, _message=None):
    if error is not None:
        raise KafkaException(error)


def poll(consumer):
    messages = consumer.consume(POLLED_MAX, POLL_SECONDS)
    for message in messages:
        raise_if(message.error())
    return len(messages)


if __name__ == "__main__":
    main(*sys.argv[1:])
