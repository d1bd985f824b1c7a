"""Exports the benchmark's Avro orders to one Parquet file, and prints the elapsed and CPU time as JSON.

Usage: avro_export.py BOOTSTRAP TOPIC FILE
"""
import gc
import json
import os
import sys
import time
from io import BytesIO
from urllib.request import ProxyHandler, build_opener

import pyarrow as pa
import pyarrow.parquet as pq
from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaError, KafkaException, TopicPartition
from fastavro import parse_schema, schemaless_reader

ROW_GROUP_ROWS = 131_072
CONSUME_COUNT = 10_000
ITEM = pa.struct([("sku", pa.string()), ("quantity", pa.int32()), ("price", pa.decimal128(9, 2))])
ROW = pa.struct([
    ("_partition", pa.int32()),
    ("_offset", pa.int64()),
    ("_timestamp", pa.timestamp("ms", "UTC")),
    ("_key", pa.string()),
    ("id", pa.int64()),
    ("placed_at", pa.timestamp("us", "UTC")),
    ("status", pa.string()),
    ("total", pa.decimal128(20, 2)),
    ("points", pa.int64()),
    ("customer", pa.struct([("name", pa.string()), ("country", pa.string()), ("is_member", pa.bool_())])),
    ("items", pa.list_(ITEM)),
    ("due_on", pa.date32()),
    ("note", pa.string()),
    ("labels", pa.map_(pa.string(), pa.string())),
])


def fetch_schema(bootstrap, schema_id):
    with build_opener(ProxyHandler({})).open(f"http://{bootstrap}/schemas/ids/{schema_id}") as response:
        return parse_schema(json.loads(json.load(response)["schema"]))


def read_rows(consumer, partition_count, bootstrap):
    """Yields the rows of each consumed batch, until the end of every partition."""
    schemas = {}
    finished = set()
    while len(finished) < partition_count:
        rows = []
        for message in consumer.consume(CONSUME_COUNT, 0.05):
            error = message.error()
            if error is not None:
                if error.code() != KafkaError._PARTITION_EOF:
                    raise KafkaException(error)
                finished.add(message.partition())
                continue
            value = BytesIO(message.value())
            prefix = value.read(5)
            schema = schemas.get(prefix)
            if schema is None:
                schema = schemas[prefix] = fetch_schema(bootstrap, int.from_bytes(prefix[1:], "big"))
            row = schemaless_reader(value, schema)
            row["_partition"] = message.partition()
            row["_offset"] = message.offset()
            row["_timestamp"] = message.timestamp()[1]
            row["_key"] = message.key()
            rows.append(row)
        yield rows


def export(bootstrap, topic, path):
    consumer = Consumer({
        "bootstrap.servers": bootstrap,
        "group.id": "avro-export",
        "enable.auto.commit": False,
        "enable.partition.eof": True,
        # By default, fetching pauses for a second whenever the local queue is full.
        "fetch.queue.backoff.ms": 10,
    })
    partitions = consumer.list_topics(topic).topics[topic].partitions
    consumer.assign([TopicPartition(topic, partition, OFFSET_BEGINNING) for partition in partitions])
    schema = pa.schema(ROW)
    with open(path, "wb") as file:
        with pq.ParquetWriter(file, schema, compression="zstd", compression_level=3) as writer:
            batches = []
            for rows in read_rows(consumer, len(partitions), bootstrap):
                batches.append(pa.RecordBatch.from_struct_array(pa.array(rows, ROW)))
                if sum(map(len, batches)) >= ROW_GROUP_ROWS:
                    writer.write_table(pa.Table.from_batches(batches, schema))
                    batches = []
            writer.write_table(pa.Table.from_batches(batches, schema))
        file.flush()
        os.fsync(file.fileno())
    return consumer


def main():
    # The rows have no reference cycles, so the cycle collector would only cost time.
    gc.disable()
    started_at, cpu_at_start = time.perf_counter(), time.process_time()
    consumer = export(*sys.argv[1:])
    print(json.dumps({"seconds": time.perf_counter() - started_at, "cpuSeconds": time.process_time() - cpu_at_start}))
    consumer.close()


main()
