"""Runs each line of the standard input as a DuckDB query, and prints its rows as one line of JSON.

The Iceberg extension is loaded from its Python package, so nothing is downloaded.
"""
import json
import sys
from importlib.resources import files

import duckdb


def main():
    connection = duckdb.connect(config={"autoinstall_known_extensions": False})
    for name in ("avro", "iceberg"):
        directory = files(f"duckdb_extension_{name}") / "extensions" / f"v{duckdb.__version__}"
        connection.load_extension(str(directory / f"{name}.duckdb_extension"))
    connection.execute("set enable_progress_bar = false")
    for query in sys.stdin:
        print(json.dumps(connection.execute(query).fetchall()), flush=True)


main()
