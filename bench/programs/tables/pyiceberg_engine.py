"""Reads tables with PyIceberg. See engine.py."""

from engine import S3_ENDPOINT, S3_REGION, credentials_of, serve
from pyiceberg.catalog.rest import RestCatalog
from pyiceberg.table import StaticTable

STORAGE = {"s3.endpoint": S3_ENDPOINT, "s3.region": S3_REGION}


def open_catalog(catalog):
    options = {"uri": catalog["uri"], **STORAGE}
    scheme, user, password = credentials_of(catalog)
    if scheme == "oauth2":
        options |= {"credential": f"{user}:{password}", "oauth2-server-uri": f"{catalog['uri']}/v1/oauth/tokens"}
    if scheme == "basic":
        options["auth"] = {"type": "basic", "basic": {"username": user, "password": password}}
    return RestCatalog("log", **options)


def read(query):
    if "path" in query:
        table = StaticTable.from_metadata(query["path"], STORAGE)
    else:
        table = open_catalog(query["catalog"]).load_table(("topics", query["table"]))
    snapshot_id = int(query["snapshotId"]) if "snapshotId" in query else None
    return table.scan(row_filter=query.get("where", "true"), snapshot_id=snapshot_id).to_arrow()


def list_tables(catalog):
    return [name for _, name in open_catalog(catalog).list_tables("topics")]


serve(read=read, list=list_tables)
