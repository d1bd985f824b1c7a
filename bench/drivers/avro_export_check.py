"""Compares Parquet exports of the benchmark's orders with DuckDB, and prints their totals as JSON.

Usage: avro_export_check.py REFERENCE_FILE FILES...
Exits with an error unless each pattern in FILES has the reference's columns, with the same types and rows.
"""
import json
import sys

import duckdb

TOTALS = """
    select count(*) as count, sum(id) as id, (sum(total) * 100)::hugeint as total, sum(points) as points,
        sum(epoch_us(placed_at)) as placed_at, sum(len(items)) as items, count(labels) as labels
    from reference
"""


def main():
    reference_path, *patterns = sys.argv[1:]
    reference = duckdb.read_parquet(reference_path)
    for pattern in patterns:
        export = duckdb.read_parquet(pattern).select(*reference.columns)
        if export.types != reference.types:
            sys.exit(f"{pattern} has the types {export.types}, not {reference.types}")
        for first, second in (("export", "reference"), ("reference", "export")):
            [(count,)] = duckdb.sql(f"select count(*) from (from {first} except all from {second})").fetchall()
            if count > 0:
                sys.exit(f"{pattern}: {count} rows of the {first} are not in the {second}")
    totals = duckdb.sql(TOTALS)
    print(json.dumps(dict(zip(totals.columns, map(str, totals.fetchall()[0])))))


main()
