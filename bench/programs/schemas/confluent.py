"""Uses the serializers and the registry client of confluent-kafka: see README.md."""
import json
import os
import sys
from datetime import datetime, timedelta, timezone
from decimal import Decimal
from functools import cache
from pathlib import Path

import grpc_tools.protoc
from confluent_kafka import Consumer, Producer, TopicPartition
from confluent_kafka.schema_registry import (
    Schema,
    SchemaReference,
    SchemaRegistryClient,
    SchemaRegistryError,
    header_schema_id_serializer,
)
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.schema_registry.json_schema import JSONDeserializer, JSONSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer, ProtobufSerializer
from confluent_kafka.serialization import MessageField, SerializationContext
from google.protobuf import descriptor_pb2, message_factory

EPOCH = datetime.fromtimestamp(0, timezone.utc)
MILLISECOND = timedelta(milliseconds=1)

job = json.load(sys.stdin)
topic, schema_type = job["topic"], job["schemaType"]
registry = SchemaRegistryClient({"url": ",".join(job["registryUrls"])})


@cache
def message_classes(directory):
    includes = Path(grpc_tools.__file__).parent / "_proto"
    output = Path(directory) / f"descriptors-{os.getpid()}"
    arguments = [f"-I{directory}", f"-I{includes}", "--include_imports", f"-o{output}", "order.proto"]
    assert grpc_tools.protoc.main(["protoc", *arguments]) == 0
    pool = message_factory.descriptor_pool.DescriptorPool()
    for file in descriptor_pb2.FileDescriptorSet.FromString(output.read_bytes()).file:
        pool.Add(file)
    return [message_factory.GetMessageClass(pool.FindMessageTypeByName(name)) for name in ("shop.Order", "shop.Archive.Entry")]


def schema_of(record):
    """Registers the reference, and returns the schema that uses it."""
    reference = record["reference"]
    registry.register_schema(reference["subject"], Schema(reference["schema"], schema_type))
    version = registry.get_versions(reference["subject"])[-1]
    references = [SchemaReference(reference["name"], reference["subject"], version)]
    return Schema(record["schema"], schema_type, references)


def serialize(record, context):
    order = record["order"]
    config = {"schema.id.serializer": header_schema_id_serializer} if record["isIdInHeader"] else {}
    value = {**order, "id": int(order["id"]), "customer": {"name": order["customer"]}}
    if schema_type == "JSON":
        return JSONSerializer(schema_of(record), registry, conf=config)(value, context)
    placed_at = EPOCH + order["placedAt"] * MILLISECOND
    if schema_type == "AVRO":
        value |= {"placedAt": placed_at, "total": Decimal(order["total"])}
        return AvroSerializer(registry, schema_of(record), conf=config)(value, context)
    message_class = message_classes(record["directory"])[record["isNested"]]
    if record["isNested"]:
        value["placedAt"] = placed_at
    return ProtobufSerializer(message_class, registry, config)(message_class(**value), context)


def deserialize(record, data, context):
    if schema_type == "PROTOBUF":
        message_class = message_classes(record["directory"])[record["isNested"]]
        message = ProtobufDeserializer(message_class, {}, registry)(data, context)
        value = {field.name: content for field, content in message.ListFields()}
        placed_at = message.placedAt.ToMilliseconds() if record["isNested"] else message.placedAt
        value |= {"customer": {"name": message.customer.name}, "placedAt": placed_at}
    elif schema_type == "AVRO":
        value = AvroDeserializer(registry)(data, context)
        value |= {"placedAt": (value["placedAt"] - EPOCH) // MILLISECOND, "total": str(value["total"])}
    else:
        value = JSONDeserializer(None, schema_registry_client=registry)(data, context)
    return {**value, "id": str(value["id"]), "customer": value["customer"]["name"]}


def write():
    producer = Producer({"bootstrap.servers": job["brokers"]})
    for record in job["records"]:
        context = SerializationContext(topic, MessageField.VALUE, [])
        try:
            value = serialize(record, context)
        except SchemaRegistryError as error:
            print("rejected", error.http_status_code)
            continue
        producer.produce(topic, value, headers=context.headers, on_delivery=lambda error, _: print(error or "written"))
        producer.flush()


def read():
    consumer = Consumer({"bootstrap.servers": job["brokers"], "group.id": topic})
    consumer.assign([TopicPartition(topic, 0, 0)])
    for record in job["records"]:
        message = consumer.poll(60)
        assert message is not None and message.error() is None, "no record within a minute"
        context = SerializationContext(topic, MessageField.VALUE, message.headers())
        print(json.dumps(deserialize(record, message.value(), context)))
    consumer.close()


def error_code_of(call):
    try:
        call()
    except SchemaRegistryError as error:
        return error.error_code


def admin():
    subject = f"{topic}-value"
    first, second, incompatible = (schema_of(record) for record in job["records"])
    assert error_code_of(lambda: registry.get_versions(subject)) == 40401
    first_id = registry.register_schema(subject, first)
    assert registry.test_compatibility(subject, second)
    second_id = registry.register_schema(subject, second, normalize_schemas=True)
    assert not registry.test_compatibility_all_versions(subject, incompatible)
    registry.clear_caches()
    assert subject in registry.get_subjects()
    assert registry.get_versions(subject) == [1, 2]
    assert registry.lookup_schema(subject, first).schema_id == first_id
    latest = registry.get_latest_version(subject)
    assert latest.schema_id == second_id
    registry.clear_caches()
    assert registry.get_schema_by_guid(latest.guid).references == second.references
    assert subject in registry.get_subjects_by_schema_id(first_id)
    assert (subject, 2) in [(each.subject, each.version) for each in registry.get_schema_versions(second_id)]
    assert second_id in registry.get_referenced_by(second.references[0].subject, second.references[0].version)
    assert schema_type in registry.get_schema_types()
    assert registry.get_contexts() == ["."]
    registry.set_compatibility(subject, "NONE")
    assert registry.get_compatibility(subject) == "NONE"
    assert registry.test_compatibility(subject, incompatible)
    registry.delete_config(subject)
    assert registry.get_compatibility() == "BACKWARD"
    assert registry.update_mode(subject, "READONLY") == registry.get_mode(subject) == "READONLY"
    assert error_code_of(lambda: registry.delete_version(subject, 1)) == 42205
    registry.delete_mode(subject)
    assert registry.delete_version(subject, 1) == 1
    assert registry.get_versions(subject, deleted=True) == [1, 2]
    assert registry.delete_subject(subject) == [2]
    assert registry.delete_subject(subject, permanent=True) == [1, 2]


{"write": write, "read": read, "admin": admin}[sys.argv[1]]()
