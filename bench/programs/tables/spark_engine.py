"""Reads and changes tables with Spark. See engine.py.

Arguments: the class path of Iceberg and of Hadoop's S3 connector; the directory of the Hadoop catalog `lake`.
"""

import json
import sys

from engine import S3_ENDPOINT, S3_REGION, credentials_of, serve
from pyspark.sql import SparkSession

class_path, warehouse = sys.argv[1:]
settings = {
    "spark.driver.extraClassPath": class_path,
    "spark.sql.extensions": "org.apache.iceberg.spark.extensions.IcebergSparkSessionExtensions",
    "spark.sql.session.timeZone": "UTC",
    "spark.ui.showConsoleProgress": "false",
    # A table that is opened by path is read through Hadoop's file systems.
    "spark.hadoop.fs.s3.impl": "org.apache.hadoop.fs.s3a.S3AFileSystem",
    "spark.hadoop.fs.s3a.endpoint": S3_ENDPOINT,
    "spark.hadoop.fs.s3a.endpoint.region": S3_REGION,
    "spark.hadoop.fs.s3a.path.style.access": "true",
    "spark.hadoop.fs.s3a.aws.credentials.provider": "software.amazon.awssdk.auth.credentials.EnvironmentVariableCredentialsProvider",
}
spark = SparkSession.builder.config(map=settings).getOrCreate()
catalog_names = {}


def define_catalog(name, options):
    spark.conf.set(f"spark.sql.catalog.{name}", "org.apache.iceberg.spark.SparkCatalog")
    for option, value in {**options, "cache-enabled": "false"}.items():
        spark.conf.set(f"spark.sql.catalog.{name}.{option}", value)


def name_of(catalog):
    # The catalog provides the endpoint of a table whose location names one.
    options = {"type": "rest", "uri": catalog["uri"]}
    scheme, user, password = credentials_of(catalog)
    if scheme == "oauth2":
        options |= {"credential": f"{user}:{password}", "oauth2-server-uri": f"{catalog['uri']}/v1/oauth/tokens"}
    if scheme == "basic":
        options |= {"rest.auth.type": "basic", "rest.auth.basic.username": user, "rest.auth.basic.password": password}
    name = catalog_names.setdefault(json.dumps(catalog), f"log{len(catalog_names)}")
    define_catalog(name, options)
    return name


def read(query):
    reader = spark.read.options(**({"versionAsOf": query["snapshotId"]} if "snapshotId" in query else {}))
    if "path" in query:
        frame = reader.format("iceberg").load(query["path"])
    else:
        frame = reader.table(f"{name_of(query['catalog'])}.topics.`{query['table']}`")
    return frame.where(query.get("where", "true")).toArrow()


def list_tables(catalog):
    return [row.tableName for row in spark.sql(f"show tables in {name_of(catalog)}.topics").collect()]


define_catalog("lake", {"type": "hadoop", "warehouse": warehouse})
serve(read=read, list=list_tables, sql=lambda statement: spark.sql(statement).toArrow())
