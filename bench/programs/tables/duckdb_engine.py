"""Reads tables with DuckDB, whose extensions come from Python packages. See engine.py."""

import base64
import importlib.resources
import os

import duckdb
from engine import S3_ENDPOINT, S3_REGION, credentials_of, serve

db = duckdb.connect(config={"autoinstall_known_extensions": False, "autoload_known_extensions": False})
for name in ["avro", "httpfs", "iceberg"]:
    db.load_extension(str(next(importlib.resources.files(f"duckdb_extension_{name}").rglob("*.duckdb_extension"))))
db.sql("set enable_external_file_cache = false")
endpoint = S3_ENDPOINT.removeprefix("http://")
db.execute(
    f"create secret (type s3, endpoint '{endpoint}', region '{S3_REGION}', url_style 'path', use_ssl false, key_id ?, secret ?)",
    [os.environ["AWS_ACCESS_KEY_ID"], os.environ["AWS_SECRET_ACCESS_KEY"]],
)


def connect():
    """Each request needs its own connection. One that has detached a catalog may send the next one's requests there."""
    connection = db.cursor()
    connection.sql("set enable_progress_bar = false")
    return connection


def attach(connection, catalog):
    authorization = "authorization_type 'none'"
    scheme, user, password = credentials_of(catalog)
    if scheme == "oauth2":
        authorization = f"client_id '{user}', client_secret '{password}', oauth2_server_uri '{catalog['uri']}/v1/oauth/tokens'"
    if scheme == "basic":
        encoded = base64.b64encode(f"{user}:{password}".encode()).decode()
        authorization += f", extra_http_headers map {{'Authorization': 'Basic {encoded}'}}"
    connection.sql("detach database if exists log")
    connection.sql(f"attach '' as log (type iceberg, endpoint '{catalog['uri']}', {authorization}, access_delegation_mode 'none')")


def read(query):
    connection = connect()
    snapshot_id = query.get("snapshotId")
    if "path" in query:
        source = f"iceberg_scan('{query['path']}'{f', snapshot_from_id = {snapshot_id}' if snapshot_id else ''})"
    else:
        attach(connection, query["catalog"])
        source = f"log.topics.\"{query['table']}\"{f' at (version => {snapshot_id})' if snapshot_id else ''}"
    return connection.sql(f"select * from {source} where {query.get('where', 'true')}").to_arrow_table()


def list_tables(catalog):
    connection = connect()
    attach(connection, catalog)
    return [name for (name,) in connection.sql("show tables from log.topics").fetchall()]


serve(read=read, list=list_tables)
