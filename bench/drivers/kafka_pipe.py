"""librdkafka at the end of a pipe, for the failure suite: the same commands and responses as those of KafkaPipe.java."""

import base64
import sys
import threading

from confluent_kafka import Consumer, KafkaError, KafkaException, Producer, TopicPartition

POLL_SECONDS = 0.1
POLLED_MAX = 500
CLOSE_SECONDS = 30
ANSWERING = threading.Lock()
REFUSALS = {KafkaError.MSG_SIZE_TOO_LARGE, KafkaError.INVALID_TIMESTAMP}


def main(kind, *settings):
    {"produce": produce, "consume": consume}[kind](dict(setting.split("=", 1) for setting in settings))


def answer(*words):
    with ANSWERING:
        sys.stdout.write(" ".join(map(str, words)) + "\n")
        sys.stdout.flush()


def produce(settings):
    producer = Producer(settings)
    is_open = True

    def serve():
        while is_open:
            producer.poll(POLL_SECONDS)

    def on_delivery(order_id):
        def answered(error, message):
            if error is None:
                # The broker reports no offset for a duplicate.
                answer("ok", order_id, -1 if message.offset() is None else message.offset())
            elif error.fatal() or error.code() == KafkaError._FATAL:
                answer("fatal", order_id, error.name())
            else:
                answer("fail" if error.code() in REFUSALS else "info", order_id, error.name())

        return answered

    server = threading.Thread(target=serve)
    server.start()
    for line in sys.stdin:
        _, order_id, topic, partition, value = line.split()
        try:
            producer.produce(topic, base64.b64decode(value), partition=int(partition), on_delivery=on_delivery(order_id))
        except BufferError:
            answer("fail", order_id, "BUFFER_FULL")
        except KafkaException as exception:
            error = exception.args[0]
            answer("fail" if error.code() in REFUSALS else "fatal", order_id, error.name())
    is_open = False
    server.join()
    producer.flush(CLOSE_SECONDS)


def consume(settings):
    consumer = Consumer(settings)
    positions = {}
    has_moved = False
    for line in sys.stdin:
        order, *words = line.split()
        if order == "seek":
            topic, partition, offset = words
            positions[topic, int(partition)] = int(offset)
            has_moved = True
            continue
        if has_moved:
            # Also drops what was fetched before.
            consumer.assign([TopicPartition(*place, offset) for place, offset in positions.items()])
            has_moved = False
        poll(consumer, positions)
    consumer.close()


def poll(consumer, positions):
    for message in consumer.consume(POLLED_MAX, POLL_SECONDS):
        error = message.error()
        topic, partition, offset = message.topic(), message.partition(), message.offset()
        if error is not None:
            is_gone = error.code() in (KafkaError._AUTO_OFFSET_RESET, KafkaError.OFFSET_OUT_OF_RANGE)
            answer("error", "OFFSET_OUT_OF_RANGE" if is_gone else error.name(), topic or "-", partition, error.str())
            return
        positions[topic, partition] = offset + 1
        answer("record", topic, partition, offset, message.leader_epoch(), base64.b64encode(message.value()).decode())
    answer("end")


main(*sys.argv[1:])
