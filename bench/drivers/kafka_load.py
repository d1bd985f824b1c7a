"""A load through librdkafka, by way of its Python package: the same as KafkaLoad.java, without latencies.

Arguments are NAME=VALUE; names that begin with "client." are settings of the producer or consumer. Prints "measuring"
when the warm-up is over, and "done RECORDS WRITTEN SECONDS" at the end, after which it waits until its input is closed.
"""

import sys
import time
from struct import Struct

from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaException, Producer, TopicPartition

CLOCK_INTERVAL = 256
FETCHED_MAX = 10_000
STALL_SECONDS = 60
NUMBER = Struct("<I")

options = dict(argument.split("=", 1) for argument in sys.argv[1:])
client_options = {name[len("client.") :]: value for name, value in options.items() if name.startswith("client.")}
topic = options["topic"]
partition_count = int(options["partitionCount"])
is_in_turn = options["placement"] == "in-turn"
value_bytes = int(options["valueBytes"])
warm_up_count = int(options["warmUpCount"])
record_count = int(options["recordCount"])


def main():
    {"produce": produce, "consume": consume}[options["kind"]]()


def measure():
    print("measuring", flush=True)
    return time.monotonic()


def done(records, written, started):
    print("done", records, written, time.monotonic() - started, flush=True)
    sys.stdin.read()


def produce():
    # No callbacks on success: they would cost more than sending.
    producer = Producer({**client_options, "delivery.report.only.error": True, "on_delivery": fail})
    with open(options["values"], "rb") as file:
        # The first bytes of a value are its number.
        tails = [value[NUMBER.size :] for value in iter(lambda: file.read(value_bytes), b"")]
    write(producer, tails, 0, 1)
    measured_from = write(producer, tails, 1, warm_up_count)
    started = measure()
    end = write(producer, tails, measured_from, measured_from + record_count - max(1, warm_up_count))
    done(end - measured_from, end, started)


def fail(error, _message):
    raise KafkaException(error)


def write(producer, tails, first, end):
    """Returns the number after the last record written: `end`, or less when the time was over."""
    deadline = time.monotonic() + float(options["secondsMax"])
    sequence = first
    while sequence < end:
        if sequence % CLOCK_INTERVAL == 0:
            producer.poll(0)
            if time.monotonic() > deadline:
                break
        value = NUMBER.pack(sequence) + tails[sequence % len(tails)]
        try:
            producer.produce(topic, value, partition=sequence % partition_count if is_in_turn else -1)
            sequence += 1
        except BufferError:
            producer.poll(0.001)
    producer.flush()
    return sequence


def consume():
    for left in range(int(options["uncountedReadings"]), -1, -1):
        consumer = Consumer(client_options)
        started = measure() if left == 0 else 0
        consumer.assign([TopicPartition(topic, partition, OFFSET_BEGINNING) for partition in range(partition_count)])
        read(consumer)
        if left == 0:
            done(record_count, record_count, started)
        consumer.close()


def read(consumer):
    """Checks that every record arrives once, with the right size, and in order within its partition."""
    seen = bytearray(record_count)
    last = [-1] * partition_count
    count = 0
    while count < record_count:
        # Returns when it has as many as it was asked for.
        wanted = min(FETCHED_MAX, record_count - count)
        messages = consumer.consume(wanted, STALL_SECONDS)
        if len(messages) < wanted:
            raise SystemExit(f"read {count + len(messages)} of {record_count} records, then no more")
        for message in messages:
            if message.error():
                raise KafkaException(message.error())
            value = message.value()
            partition = message.partition()
            (sequence,) = NUMBER.unpack_from(value)
            is_placed = not is_in_turn or sequence % partition_count == partition
            if not is_placed or seen[sequence] or sequence <= last[partition] or len(value) != value_bytes:
                raise SystemExit(f"record {sequence} in partition {partition} came after {last[partition]}")
            last[partition] = sequence
            seen[sequence] = 1
        count += len(messages)


main()
