"""Reads a topic in parallel, and prints a line "row PARTITION OFFSET KEY" for each record whose value is intact.

Arguments: BOOTSTRAP TOPIC VALUE_BYTES. An intact value is the key and a space, repeated up to VALUE_BYTES.
"""

import sys

from pyspark.sql import SparkSession

bootstrap, topic, value_bytes = sys.argv[1:]
connector = "org.apache.spark:spark-sql-kafka-0-10_2.13:4.3.0"
spark = SparkSession.builder.config("spark.jars.packages", connector).getOrCreate()
options = {"kafka.bootstrap.servers": bootstrap, "subscribe": topic, "minPartitions": "8"}
records = spark.read.format("kafka").options(**options).load()
texts = records.selectExpr("partition", "offset", "cast(key as string) key", "cast(value as string) value")
intact = texts.where(f"value = rpad('', {value_bytes}, concat(key, ' '))")
for row in intact.select("partition", "offset", "key").collect():
    print("row", row.partition, row.offset, row.key)
