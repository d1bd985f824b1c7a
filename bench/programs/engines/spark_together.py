"""Runs programs one after another in one Spark session, which is slow to start, and prints the rows of Parquet directories.

Standard input is JSON: {"runs": [[PROGRAM, ARGUMENT...]...], "folders": [FOLDER...]}. A row is a line "row FOLDER PARTITION OFFSET VALUE".
"""

import json
import runpy
import sys

from pyspark.sql import SparkSession

work = json.load(sys.stdin)
for run in work["runs"]:
    sys.argv = run
    runpy.run_path(run[0])
spark = SparkSession.builder.getOrCreate()
for folder in work["folders"]:
    for row in spark.read.parquet(folder).selectExpr("partition", "offset", "cast(value as string) value").collect():
        print("row", folder, row.partition, row.offset, row.value)
