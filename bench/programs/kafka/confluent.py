"""Writes or reads with confluent-kafka, which is librdkafka: see README.md."""
import os
import select
import sys
import threading
import time
from confluent_kafka import Consumer, KafkaError, Producer

mode, brokers, topic, *rest = sys.argv[1:]
connection = {"bootstrap.servers": brokers, "client.id": "confluent"}
mechanism, password = os.environ.get("KAFKA_MECHANISM"), os.environ.get("KAFKA_PASSWORD")
if mechanism:
    connection |= {"security.protocol": "SASL_SSL", "ssl.ca.location": os.environ["KAFKA_CA"], "sasl.mechanism": mechanism}
if mechanism == "OAUTHBEARER":
    connection["oauth_cb"] = lambda _: (password, time.time() + 600)
elif mechanism:
    connection |= {"sasl.username": os.environ["KAFKA_USER"], "sasl.password": password}


def write(count):
    failures = []
    producer = Producer({**connection, "acks": "all", "compression.type": "gzip"})
    for number in range(count):
        producer.produce(topic, key=f"key-{number}", value=f"confluent-{number}", on_delivery=lambda error, _: failures.append(error))
        producer.flush()
    failures = [error for error in failures if error is not None]
    if failures:
        raise RuntimeError(failures[0])


def read(group):
    settings = {"group.id": group, "auto.offset.reset": "earliest", "enable.partition.eof": True, "enable.auto.commit": False}
    consumer = Consumer({**connection, **settings})
    consumer.subscribe([topic])
    while True:
        message = consumer.poll(60)
        if message is None:
            raise TimeoutError("no record and no end of the partition within a minute")
        if message.error() is None:
            print(message.offset(), message.value().decode())
        elif message.error().code() == KafkaError._PARTITION_EOF:
            break
        else:
            raise RuntimeError(message.error())
    consumer.commit(asynchronous=False)
    consumer.close()


def resume(group):
    consumer = Consumer({**connection, "group.id": group})
    consumer.subscribe([topic])
    while not select.select([sys.stdin], [], [], 0)[0]:
        message = consumer.poll(0.1)
        if message is not None and message.error() is not None:
            raise RuntimeError(message.error())
        if message is not None:
            print(message.partition(), message.offset(), message.value().decode(), flush=True)
    consumer.close()


def follow(group):
    def report(line):
        os.write(1, f"{line}\n".encode())

    def write_lines():
        producer = Producer({**connection, "enable.idempotence": True, "message.timeout.ms": 20_000})
        for line in sys.stdin:
            value = line.strip()
            producer.produce(topic, key=value, value=value, on_delivery=lambda error, _: report(f"{'failed' if error else 'acked'} {value}"))
            producer.flush()

    writer = threading.Thread(target=write_lines)
    writer.start()
    consumer = Consumer({**connection, "group.id": group, "auto.offset.reset": "earliest"})
    consumer.subscribe([topic])
    while writer.is_alive():
        message = consumer.poll(0.1)
        if message is not None and message.error() is not None:
            print(message.error(), file=sys.stderr)
        elif message is not None:
            report(f"read {message.value().decode()}")
    consumer.close()


def pipe(transactional_id=None):
    settings = {"enable.idempotence": True, "batch.num.messages": 1, "sticky.partitioning.linger.ms": 0}
    if transactional_id:
        settings["transactional.id"] = transactional_id
    producer = Producer({**connection, **settings})
    if transactional_id:
        producer.init_transactions()
    for line in sys.stdin:
        errors = []
        if transactional_id:
            producer.begin_transaction()
        for value in line.split():
            producer.produce(topic, value=value, on_delivery=lambda error, _: errors.append(error))
        producer.flush()
        if failures := [error for error in errors if error is not None]:
            raise RuntimeError(failures[0])
        if transactional_id:
            producer.commit_transaction()
        print("acked", flush=True)


if mode == "write":
    write(int(rest[0]))
elif mode == "follow":
    follow(rest[0])
elif mode == "pipe":
    pipe(*rest)
elif mode == "resume":
    resume(rest[0])
else:
    read(rest[0])
